#!/bin/sh
test_description='real tools keep secrets secret and public files public, and applications keep their access'
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=1800}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,ROOT

prereq_EMACS () { needs_program emacs; }
prereq_GIT () { needs_program git; }

umask 022
seeds=${TEST_SEEDS-${TEST_LONG:+$(seq 30)}}
: "${seeds:=1}"

# tools MOUNT PREFIX SEED...
tools () {
	tools_mount=$1 && tools_prefix=$2 && shift 2 &&
	if test "$TEST_SERVER" = zkfsd
	then
		set -- --zkcli "$builddir/zkcli" "$@"
	fi &&
	"$PYTHON" -B "$srcdir/t/model/tools.py" --tools "$tools_prefix" "$server_addr" "$tools_mount" "$@"
}

test_expect_success 'a mount with a login' '
	start_server && mount_zkfs mnt auth=digest:tester:secret
'

for row in VIM:vim EMACS:emacs FUSE:sed RSYNC:rsync FUSE:tar FUSE:cp FUSE:install GIT:git
do
	tool=${row#*:}
	test_expect_success "${row%:*}" "$tool changes nobody's access" '
		tools mnt $tool $seeds
	'
done

test_expect_success 'the judge notices a mount that exposes secrets, and one that closes public files' '
	mount_zkfs open auth=digest:tester:secret,fmode=0644 &&
	test_fails_with "an anonymous client finds no secret" tools open cp-file 104 &&
	mount_for_now closed auth=digest:tester:secret,acl=auth::cdrwa &&
	test_fails_with "a public file stays public" tools closed cp-file 106
'

if test "$TEST_SERVER" = zkfsd
then
	test_expect_success VIM 'it finds the secret in a swap file that has been removed' '
		test_fails_with "finds no secret: /zookeeper/at/" tools open vim-rename 101
	'
fi

test_done
