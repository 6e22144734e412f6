#!/bin/sh
test_description='a release installs without root, and each build says which commit it is'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# This make has nothing to do with the one that runs the tests.
make_in_build () {
	env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -s -C "$builddir" DESTDIR="$TEST_WORK/root" "$@"
}

made_with () {
	sed -n "s/^$1 = //p" "$builddir/Makefile"
}

prefix=$(made_with prefix)
helper_dir=$(made_with mounthelperdir)

prereq_HELPER () {
	test -n "$helper_dir" || { echo 'configured without the mount helper'; return 1; }
}

test_expect_success HELPER "without access to the helper's directory, the rest is installed" - <<\EOT
	mkdir -p "root$helper_dir" &&
	: >root/closed &&
	make_in_build install-exec mounthelperdir=/closed 2>err &&
	test_grep "sudo ln -s .*/closed/mount.zkfs" err &&
	test -x "root$prefix/bin/zkfs"
EOT

test_expect_success HELPER "make uninstall leaves another installation's helper" - <<\EOT
	ln -s /elsewhere/zkfs "root$helper_dir/mount.zkfs" &&
	make_in_build uninstall &&
	test -L "root$helper_dir/mount.zkfs"
EOT

# ---------------------------------------------------------------- the version

revision=$srcdir/scripts/revision

prereq_GIT () { needs_program git; }

test_expect_success 'the programs, NEWS, the RPM spec and the manifest name one version' - <<\EOT
	version=$(made_with PACKAGE_VERSION) &&
	commit=$(sed -n 's/^#define REVISION "\(.*\)"/\1/p' "$builddir/src/zk/revision.h") &&
	"$builddir/zkfsd" --version | grep -F "zkfsd $version (Zookeeper version: 3.9.5-zkfs-$version-$commit, " &&
	"$builddir/zkcli" --version | grep -F "zkcli 3.9.5-zkfs-$version-$commit, " &&
	"$builddir/zkfs" --version | grep -F "zkfs $version ($commit, " &&
	test_equal "zkfs $version" "$(grep -m 1 '^zkfs [0-9]' "$srcdir/NEWS")" &&
	test_grep "^Version: *$version$" "$srcdir/scripts/rpm/zkfs.spec" &&
	test_grep "image: .*:$version$" "$srcdir/scripts/container/maintenance.yaml" &&
	test_grep "image: .*:$version$" "$srcdir/scripts/container/sidecar.yaml" &&
	test_grep "image: .*:$version$" "$srcdir/scripts/container/kubernetes.yaml"
EOT

test_expect_success GIT 'a checkout is known by its commit, and the header changes only with that' - <<\EOT
	unset SOURCE_DATE_EPOCH &&
	mkdir -p source/src/zk &&
	echo '$Format:%H %ct$' >source/src/zk/revision &&
	cp "$srcdir/src/zk/.gitattributes" source/src/zk &&
	: >source/configure.ac &&
	git -C source init -q &&
	git -C source add . &&
	GIT_COMMITTER_DATE='1700000000 +0100' git -C source -c user.name=a -c user.email=a@b commit -q -m one &&
	commit=$(git -C source rev-parse HEAD | cut -c 1-7) &&
	"$revision" source --header header &&
	test_grep "\"$commit\"" header &&
	test_grep '"2023-11-14 22:13 UTC"' header &&
	inode=$(stat -c %i header) &&
	"$revision" source --header header &&
	test_equal "$inode" "$(stat -c %i header)" &&
	echo change >source/configure.ac &&
	test_equal "$commit-dirty 1700000000" "$("$revision" source)"
EOT

test_expect_success GIT "no commit changes the header of a developer's build" - <<\EOT
	test_when_finished 'git -C source reset -q $commit' &&
	"$revision" source --developer-header header &&
	test_grep '"dev"' header &&
	inode=$(stat -c %i header) &&
	git -C source -c user.name=a -c user.email=a@b commit -q -a -m two &&
	"$revision" source --developer-header header &&
	test_equal "$inode" "$(stat -c %i header)"
EOT

test_expect_success GIT 'an archive keeps its commit, also inside another checkout; a copy has none' - <<\EOT
	mkdir source/archive copy &&
	git -C source archive HEAD | tar -x -C source/archive &&
	test_equal "$commit 1700000000" "$("$revision" source/archive)" &&
	echo '1234567-dirty 5' >source/archive/src/zk/revision &&
	test_equal '1234567-dirty 5' "$("$revision" source/archive)" &&
	cp -r source/src source/configure.ac copy &&
	"$revision" copy | grep '^unknown [0-9]'
EOT

test_done
