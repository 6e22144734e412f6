#!/bin/sh
test_description="mv keeps kinds and counters on a follower and an observer, under zkfsd's and Apache's leader"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/kinds.sh"
test_skip_file_without FUSE,KAZOO
test_with_recent_apache

# keeps_all_on NAME: another client's TTL znode and queue are renamed through that server.
keeps_all_on () {
	server_addr=127.0.0.1:$(cat "$1/port") &&
	mount_for_now "on-$1" &&
	zk run "/$1" <<-\EOF &&
	zk.create(args[0])
	create_ttl(args[0] + "/timed", 600000)
	EOF
	queue "/$1/queue" 5 2 && sync "on-$1" &&
	mv "on-$1/$1" "on-$1/$1.moved" && next_is 5 "/$1.moved/queue" &&
	raw "$(cat "$1/port")" "/$1.moved/timed" <<-\EOF
	import struct
	from session import open_session
	body = open_session([f"127.0.0.1:{port}"], 10).do(GET_ACL, string(args[0].encode()) + b"zkk1")
	assert body.endswith(b"zkk1" + struct.pack(">?q", False, 600000)), body
	EOF
}

test_expect_success 'a follower and an observer of a zkfsd' - <<\EOT
	observers=3 && write_ensemble a b c -- $KEEPING history.retain=0 &&
	launch_zkfsd a b c && wait_for_modes a b c &&
	keeps_all_on $followers && keeps_all_on c &&
	stop_server a && stop_server b && stop_server c
EOT

test_expect_success APACHE "an observer of Apache's leader, which refuses the raise of a counter" - <<\EOT
	observers=3 && write_ensemble x y z -- $KEEPING &&
	launch_apache x && launch_apache y && launch_zkfsd z && wait_for_modes x y z &&
	keeps_all_on z
EOT

test_expect_success APACHE "Apache's server ignores the question for the kind" - <<\EOT
	raw "$(cat x/port)" <<-\EOF
	from session import open_session
	session = open_session([f"127.0.0.1:{port}"], 10)
	assert session.do(GET_ACL, string(b"/") + b"zkk1") == session.do(GET_ACL, string(b"/"))
	EOF
EOT

test_done
