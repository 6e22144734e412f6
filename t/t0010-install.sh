#!/bin/sh
test_description='make install: what goes where, with DESTDIR; and make uninstall takes it back'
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

test_expect_success 'programs and manual pages are where they belong' - <<\EOT
	make_in_build install &&
	for program in zkfs zkfsd zkfs-init zkfs-install zkcli zkrun zkCleanup.sh zkCli.sh zkServer.sh zkServer-initialize.sh zkEnv.sh
	do
		test -x "root$prefix/bin/$program" || { echo "no $program" >&2; return 1; }
	done &&
	for page in man1/zkcli.1 man1/zkrun.1 man8/zkfs.8 man8/mount.zkfs.8 man8/zkfsd.8 man7/zkfs-recipes.7 man7/zkfsd-migrate.7 \
		man7/zkfs-access.7 man7/zkfsd-http.7 man7/zkfsd-operations.7 man5/zoo.cfg.5 man8/zkfs-init.8 man1/zkCli.sh.1 man8/zkServer.sh.8 \
		man7/zkfs-semantics.7
	do
		test -s "root$prefix/share/man/$page" || { echo "no $page" >&2; return 1; }
	done
EOT

test_expect_success 'the examples are installed, and are those that zkfs-recipes(7) names' - <<\EOT
	examples=root$prefix/share/doc/zkfs/examples &&
	diff -r "$srcdir/scripts/examples" "$examples" && test -x "$examples/work.sh" &&
	grep -v '^\.\\"' "$srcdir/src/man/zkfs-recipes.7" | grep -oE '[a-z]+\.(sh|py|service)' |
		grep -vx app.py | sort -u >named &&
	ls "$examples" | sort | test_cmp named -
EOT

test_expect_success 'the sample configuration is where zkServer.sh looks for zoo.cfg' - <<\EOT
	make_in_build install-sample DESTDIR="$TEST_WORK/own" prefix=/opt/zk &&
	test -s own/opt/zk/conf/zoo_sample.cfg &&
	make_in_build install-sample DESTDIR="$TEST_WORK/shared" prefix=/usr sysconfdir=/etc &&
	test -s shared/etc/zkfs/zoo_sample.cfg
EOT

test_expect_success HELPER 'mount(8) finds zkfs as mount.zkfs' - <<\EOT
	test_equal "$prefix/bin/zkfs" "$(readlink "root$helper_dir/mount.zkfs")"
EOT

test_expect_success 'what is installed runs' - <<\EOT
	"root$prefix/bin/zkfs" --version &&
	"root$prefix/bin/zkCli.sh" --version &&
	"root$prefix/bin/zkfsd" --version
EOT

test_expect_success 'the backup timer runs the installed script' - <<\EOT
	test -s "root$prefix/lib/systemd/system/zkfs-backup.timer" &&
	"root$(sed -n 's/^ExecStart=//p' "root$prefix/lib/systemd/system/zkfs-backup.service")" --help
EOT

test_expect_success 'bash finds the completions' - <<\EOT
	test_equal 'zkcli zkfs zkrun' "$(ls "root$prefix/share/bash-completion/completions" | xargs)"
EOT

test_expect_success 'nothing else is installed' - <<\EOT
	find root ! -type d | sed s,^root,, | sort >installed &&
	cat installed &&
	! grep -v -e "^$prefix/bin/zk" -e "^$prefix/share/man/man[1578]/" \
		-e "^$prefix/share/zkfs/monitoring/" -e "^$prefix/lib/systemd/system/zkfs-backup\." \
		-e "^$prefix/lib/systemd/system-generators/zkfs-generator$" \
		-e "^$prefix/share/bash-completion/completions/zk" -e "^$prefix/share/doc/zkfs/examples/" \
		-e "/zoo_sample\.cfg$" -e "^$helper_dir/mount\.zkfs$" installed
EOT

test_expect_success 'make uninstall removes it all' - <<\EOT
	make_in_build uninstall &&
	test -z "$(find root ! -type d)"
EOT

test_done
