#!/bin/sh
test_description='stale while members still believe in a silent leader'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without FUSE,INOTIFYWAIT

# A mount gives up its connection after 4 s, and the members give up their leader after 10.5 s.
options=stale,hard,timeout=6

changes_do () {
	test "$(status_of "$1" stale_changes)" = "$2"
}

test_expect_success 'a node and a client mount use a follower' - <<\EOT
	client_parts=yes make_ensemble 3 tickTime=500 syncLimit=21 &&
	launch_member zkfsd 3 && launch_member zkfsd 2 &&
	mount_zkfs node "$options,bg" 1/zoo.cfg && wait_for_modes 1 2 3 &&
	while test "$leader" = 1
	do
		old=$(status_of node replica_pid) && kill "$old" &&
		wait_for 60 "! alive $old && modes_are_good 1 2 3" || return 1
	done &&
	mount_zkfs client "$options" "$(address_of 1)" &&
	mkdir client/a client/b client/c client/d client/e &&
	for name in sent locked unread
	do
		echo old >"client/$name" || return 1
	done &&
	wait_for 20 'sync node'
EOT

test_expect_success 'a silent leader fails no call, and the node reads meanwhile' - <<\EOT
	exec 9<node/locked && flock 9 &&
	silence "$(cat "$leader/pid")" &&
	{ mkdir node/a/sent & calls=$!; } &&
	{ mkdir client/b/sent & calls="$calls $!"; } &&
	wait_for 20 'changes_do node wait && changes_do client wait' &&
	for call in "echo new >node/c/f" "echo new >client/d/f" "flock node/sent true" "cat <&9 >held"
	do
		timeout 60 sh -c "$call" &
		calls="$calls $!"
	done &&
	test_equal old "$(cat node/unread)" &&
	changes_do node wait && test ! -s held &&
	for call in $calls
	do
		wait "$call" || return 1
	done &&
	test_equal "old new new" "$(echo $(cat held node/c/f client/d/f))" &&
	exec 9<&-
EOT

test_expect_success 'without a quorum, only a change that was sent waits' - <<\EOT
	wait_for 20 'test "$(status_of node server)" = "$(address_of 1)" && sync node' &&
	other=$((5 - leader)) && silence "$(cat "$other/pid")" &&
	{ mkdir node/e/sent & call=$!; } &&
	wait_for 10 'test "$(status_of node pending)" -gt 0' &&
	kill_member "$other" &&
	wait_for 30 'changes_do node fail' &&
	test_fails_with Read-only mkdir node/new &&
	test_equal old "$(cat node/unread)" &&
	kill -s CONT "$(cat "$leader/pid")" &&
	wait "$call" && test -d node/e/sent
EOT

test_expect_success 'a listing without a session hides no deletion from watchers' - <<\EOT
	umount_zkfs client && umount_zkfs node && stop_member "$leader" &&
	rm -r 1 2 3 && client_parts=yes make_ensemble 3 maxSessionTimeout=90000 &&
	sed -i "/^server.3/s/;.*/;$(address_of 2)/" 1/zoo.cfg &&
	launch_member zkfsd 3 && launch_member zkfsd 2 &&
	mount_zkfs node stale,timeout=90 1/zoo.cfg && server_addr=$(address_of 3) &&
	zk create /d '' && zk create /d/gone x && zk create /d/kept x &&
	wait_for 20 'test "$(status_of node server)" = "$(address_of 1)" && sync node' &&
	watch events node/d && ls node/d &&
	: the session hangs at member 2, the only other one that it knows &&
	silence "$(cat 2/pid)" && kill "$(status_of node replica_pid)" &&
	wait_for 20 'test -n "$(status_of node stale_since)" && test -n "$(mode_of 1)"' &&
	zk delete /d/gone &&
	wait_for 10 'test "$(ls node/d)" = kept' &&
	kill -s CONT "$(cat 2/pid)" &&
	wait_for 60 'grep "DELETE node/d/gone" events'
EOT

test_done
