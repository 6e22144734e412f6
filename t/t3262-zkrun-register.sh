#!/bin/sh
test_description='zkrun register: a file exists, with its value, exactly as long as a command runs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO
. "$srcdir/t/lib/zkrun.sh"

lists () {
	wait_for 20 "test \"\$(cat m2/web/a)\" = $1"
}

is_unlisted () {
	zkrun wait -w 10 --gone m2/web/a
}

test_expect_success 'the file is created with its value, and ends with the command' - <<\EOT
	start_server && start_proxy proxy && mount_zkfs m2 &&
	mount_zkfs m1 timeout=2 "$(cat proxy/addr)" && mkdir m1/web &&
	spawn a register m1/web/a a:80 idle && runs a &&
	test_equal 'a:80 0' "$(zk get /web/a) $(zk stat /web/a version)" &&
	tell a TERM && ends a 143 && is_unlisted &&
	zkrun register m1/web/a '' test -e m1/web/a && is_unlisted &&
	refused 66 'No such file' zkrun register m1/no/a value true
EOT

test_expect_success 'the file and the command end after SIGKILL for any of the processes' - <<\EOT
	for victim in '$(cat a/pid)' '-$(cat a/pid)' '$(reaper_of a) $(cat a/pid)'
	do
		spawn a register m1/web/a a:80 idle && runs a && eval "kill -9 $victim" &&
		is_unlisted && wait_for 10 "! alive $(cat a/command)" || return 1
	done
EOT

test_expect_success 'it waits for an entry of the same name, on any mount' - <<\EOT
	for mount in m1 m2
	do
		spawn a register m1/web/a first idle && runs a &&
		test_status 1 zkrun register -n $mount/web/a second true &&
		spawn b register $mount/web/a second idle && wait_for 10 'grep exists b/log' &&
		lists first && ! test -e b/command &&
		tell a TERM && runs b && lists second && tell b TERM || return 1
	done
EOT

test_expect_success 'it does not remove an entry that has replaced its own' - <<\EOT
	spawn a register m1/web/a mine idle && runs a && : >a/log &&
	zk run <<-\EOF &&
	with zk.transaction() as both:
	    both.delete("/web/a")
	    both.create("/web/a", b"other")
	EOF
	wait_for 10 'grep exists a/log' && tell a TERM && ends a 143 &&
	sync m1 && test_equal other "$(zk get /web/a)" && zk delete /web/a
EOT

test_expect_success 'the command starts in the directory that has replaced its own' - <<\EOT
	mkdir m1/cur && touch m2/web/a &&
	{ env -C m1/cur zkrun register "$PWD/m1/web/a" a:80 cat version >seen 2>said & } && waiter=$! &&
	wait_for 10 'grep waiting said' && rmdir m2/cur && mkdir m2/cur && echo 2 >m2/cur/version &&
	rm m2/web/a && wait $waiter && test_equal 2 "$(cat seen)" && is_unlisted
EOT

test_expect_success ROOT 'the file returns after a removal, an expiry and each kind of remount' - <<\EOT
	spawn a register m1/web/a a:80 idle && runs a &&
	lists a:80 && rm m2/web/a && lists a:80 &&
	stop_proxy proxy && is_unlisted && start_proxy proxy && lists a:80 &&
	for stop in stop_mount 'umount -l' kill_mount
	do
		$stop m1 && is_unlisted && mount_zkfs m1 timeout=2 && lists a:80 || return 1
	done &&
	alive "$(cat a/command)"
EOT

test_done
