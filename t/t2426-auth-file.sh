#!/bin/sh
test_description='zkcli and the mount read an auth file as people type it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

zkcli () {
	timeout 30 "$builddir/zkcli" -q -server "$server_addr" "$@"
}

# Each reader prints a znode with the logins of the file auth, and leaves its messages in err.
read_by_zkcli () {
	zkcli -authfile auth get "/$1" 2>err
}

read_by_mount () {
	timeout 30 "$builddir/zkfs" -o authfile=auth "$server_addr" m >err 2>&1 || return 1
	cat "m/$1"
	umount_zkfs m >&2
}

check_reader () {
	for text in '\0357\0273\0277digest:me:pw\r\n' ' \t\n  # note\n  digest:me:pw' '"digest:me:pw" \n' \
		'# note\rdigest:me:pw\r'
	do
		printf %b "$text" >auth &&
		test_equal 1 "$($1 plain)" && ! grep "warning: auth" err || return 1
	done &&
	printf '\r\ndigest:me:pw \r\n' >auth &&
	test_equal 2 "$($1 spaced)" && test_grep "auth:2: the space at the end" err &&
	echo '"digest:me:pw "' >auth &&
	test_equal 2 "$($1 spaced)" && ! grep "warning: auth" err &&
	echo 'digest:me:"hunter2"' >auth &&
	test_equal "" "$($1 plain)" && test_grep "auth:1: the quotes" err && ! grep hunter2 err &&
	echo hunter2 >auth &&
	! $1 plain && test_grep "auth:1: expected SCHEME" err && ! grep hunter2 err &&
	seq -f digest:me:%g 65 >auth &&
	! $1 plain && test_grep "auth:65: there are too many" err
}

test_expect_success 'a server with znodes for two passwords, one of which ends in a space' - <<\EOT
	start_zkfsd && mkdir m &&
	zkcli create /public 0 &&
	zkcli create /plain 1 "digest:$(echo pw | zkcli digest me):r" &&
	zkcli create /spaced 2 "digest:$(echo "pw " | zkcli digest me):r"
EOT

test_expect_success 'zkcli understands or names each form, and refuses an empty file' - <<\EOT
	check_reader read_by_zkcli &&
	: >auth && test_status 2 read_by_zkcli public && test_grep "auth has no login" err
EOT

test_expect_success FUSE 'the mount does the same, but only warns about an empty file' - <<\EOT
	check_reader read_by_mount &&
	: >auth && test_equal 0 "$(read_by_mount public)" && test_grep "warning: auth has no login" err
EOT

test_done
