# shellcheck shell=sh
# The latest release in scripts/releases. It is the only one whose programs the tests run, and
# scripts/build-release builds them in release_dir. stored.sh has the data of the earlier ones.

releases=$(awk '/^[0-9]/ { print $1 }' "$srcdir/scripts/releases")

# commit_of RELEASE
commit_of () {
	awk -v name="$1" '$1 == name { print $2 }' "$srcdir/scripts/releases" | grep .
}

release=$(echo "$releases" | tail -n 1)
release_commit=$(commit_of "$release")
release_dir=$srcdir/build/released/$release_commit

prereq_RELEASED () {
	test -x "$release_dir/zkfsd" || { echo "run scripts/build-release $release first"; return 1; }
}

prereq_RELEASED_SOURCE () {
	git -C "$srcdir" cat-file -e "$release_commit" 2>/dev/null ||
		{ echo "no commit $release_commit of release $release"; return 1; }
}
