# shellcheck shell=sh
# The releases in scripts/releases, whose programs scripts/build-release builds.

releases=$(awk '/^[0-9]/ { print $1 }' "$srcdir/scripts/releases")
latest_release=$(echo "$releases" | tail -n 1)

# releases_after NAME
releases_after () {
	echo "$releases" | awk -v name="$1" 'is_later; $1 == name { is_later = 1 }'
}

# use_release NAME: from here on, the prerequisite RELEASED and members of the kind "released" mean
# that release. Sets release, release_commit, and release_dir, which has its zkfs and zkfsd.
use_release () {
	release=$1
	release_commit=$(awk -v name="$1" '$1 == name { print $2 }' "$srcdir/scripts/releases")
	release_dir=$srcdir/build/released/${release_commit:?scripts/releases has no $1}
}

prereq_RELEASED () {
	test -x "$release_dir/zkfsd" || { echo "run scripts/build-release $release first"; return 1; }
}

prereq_RELEASED_SOURCE () {
	git -C "$srcdir" cat-file -e "$release_commit" 2>/dev/null ||
		{ echo "no commit $release_commit of release $release"; return 1; }
}

# The default is the first release, with whose data and peers every later one has to work.
use_release 0.1.0-first
