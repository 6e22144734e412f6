# shellcheck shell=sh
# Builds the Debian package for a test.

prereq_DEBOOTSTRAP () { needs_program debootstrap && needs_program nsenter; }

prereq_PACKAGE () {
	test -n "${TEST_PACKAGE-}${TEST_LONG-}" || { echo "only with TEST_PACKAGE=1"; return 1; }
}

# The package's make must not inherit the variables of the make that runs the tests.
unset MAKEFLAGS MFLAGS MAKELEVEL MAKEOVERRIDES TESTS

# build_package: sets package. Test files take turns, and share the package of an unchanged checkout.
build_package () {
	mkdir -p "$srcdir/build" &&
	(
		flock 7 && cd "$srcdir" || exit
		state=$({ git rev-parse HEAD && git diff HEAD || date; } | sha1sum)
		test "$state" = "$(cat build/package/state)" ||
			{ scripts/package && echo "$state" >build/package/state; } || exit
		cp build/package/zkfs_*.deb "$TEST_WORK"
	) 7>"$srcdir/build/package.lock" &&
	package=$(ls "$TEST_WORK"/zkfs_*.deb)
}
