#!/bin/sh
test_description='a stale node reads although an earlier request waits for the quorum'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without FUSE,KAZOO

leads () {
	test "$(mode_of "$1")" = leader
}

hand_over () {
	printf 'addauth digest super:test\nhandover %s\n' "$1" |
	"$builddir/zkcli" -q -server "$(address_of 1)" && leads "$1"
}

# lead_by MEMBER: that member leads, and the node uses its own server.
lead_by () {
	wait_for 60 "leads $1 || hand_over $1" && wait_for_modes 1 2 3 &&
	wait_for 60 'test "$(status_of node server)" = "$(address_of 1)" && sync node'
}

# block COMMAND...: run the command as process $call, and wait until its request is overdue.
block () {
	"$@" &
	call=$!
	wait_for 10 'test "$(status_of node pending)" -gt 0' && wait_for_silence 500
}

wait_for_silence () {
	wait_for 20 "test \"\$(status_of node last_heard_ms)\" -gt $1"
}

# reads_during FILE COMMAND...: the node reads the file while the command waits for the others.
reads_during () {
	file=$1 && shift &&
	silence "$(cat 2/pid)" && silence "$(cat 3/pid)" &&
	block "$@" &&
	test_equal old "$(timeout 20 cat "$file")" &&
	alive "$call" &&
	kill -s CONT "$(cat 2/pid)" "$(cat 3/pid)" &&
	wait "$call"
}

# begin LINE...: member 1 of a new ensemble is a node, which has read none of its files.
begin () {
	client_parts=yes make_ensemble 3 "$@" maxSessionTimeout=90000 \
		DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU= &&
	launch_member zkfsd 3 && launch_member zkfsd 2 &&
	mount_zkfs node stale,timeout=90 1/zoo.cfg && server_addr=$(address_of 3) &&
	mkdir node/writes node/a node/b node/c &&
	zk create /a/f old && zk create /b/f old && zk create /c/f old
}

test_expect_success 'the members and the mount tolerate a minute of silence' - <<\EOT
	begin tickTime=500 syncLimit=120
EOT

test_expect_success 'the node keeps its connection while a majority answers' - <<\EOT
	lead_by 3 && silence "$(cat 3/pid)" &&
	block mkdir node/writes/a &&
	{ cat node/a/f >seen & reader=$!; } &&
	wait_for_silence 4500 &&
	test_equal CONNECTED "$(status_of node state)" &&
	kill -s CONT "$(cat 3/pid)" &&
	wait "$call" && wait "$reader" && test_equal old "$(cat seen)"
EOT

test_expect_success 'a follower reads during a change, which succeeds later' - <<\EOT
	reads_during node/b/f mkdir node/writes/b && test -d node/writes/b &&
	grep "is lost" node.log | tail -n 1 | grep -F "(no answer)"
EOT

test_expect_success 'a leader reads during a sync, and keeps its lock' - <<\EOT
	lead_by 1 && exec 9<node/a/f && flock 9 &&
	reads_during node/c/f sync node/writes &&
	test_equal old "$(cat <&9)" && exec 9<&-
EOT

test_expect_success 'with the packaged timing, a short outage fails no call' - <<\EOT
	umount_zkfs node && stop_member 2 && stop_member 3 && rm -r 1 2 3 &&
	begin tickTime=2000 syncLimit=5 && lead_by 3 &&
	silence "$(cat 2/pid)" && silence "$(cat 3/pid)" &&
	block sync node/writes &&
	test_equal old "$(cat node/a/f)" &&
	wait_for_silence 5500 &&
	kill -s CONT "$(cat 2/pid)" "$(cat 3/pid)" &&
	wait "$call"
EOT

test_done
