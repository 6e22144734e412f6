#!/bin/sh
test_description='the mount of a node returns to its own server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/fresh.sh"
. "$srcdir/t/lib/status.sh"
test_skip_file_without FUSE,INOTIFYWAIT

is_at () {
	test "$(status_of node server) $(status_of node state)" = "$(address_of "$1") CONNECTED"
}

# send_away: the node's server stays down until 1/zoo.cfg is back.
send_away () {
	mv 1/zoo.cfg saved.cfg && kill "$(status_of node replica_pid)" &&
	wait_for 30 '{ is_at 2 || is_at 3; } && sync node other'
}

# churn DIR: names come and go until the file "stop" exists. It prints each name.
churn () {
	"$PYTHON" - "$1" <<-\END
		import os, sys
		n = 0
		while not os.path.exists("stop"):
		    n += 1
		    path = f"{sys.argv[1]}/{n}"
		    with open(path, "w") as file:
		        file.write("x")
		    os.unlink(path)
		    print(n)
	END
}

test_expect_success 'the move fails no call, and loses no lock and no event' - <<\EOT
	client_parts=yes make_ensemble 3 &&
	launch_member zkfsd 3 && launch_member zkfsd 2 &&
	mount_zkfs node timeout=10 1/zoo.cfg &&
	mount_zkfs other timeout=10 "$(address_of 2),$(address_of 3)" &&
	mkdir node/ours node/theirs && echo x >node/locked &&
	exec 9<node/locked && flock 9 &&
	send_away &&
	exec 8<node/.zkfs/events && { cat <&8 >lines 9<&- & reader=$!; } && exec 8<&- &&
	test_when_finished "touch stop; kill $reader; wait $reader || :" &&
	{ churn node/ours >ours & first=$!; } &&
	{ churn other/theirs >theirs & second=$!; } &&
	mv saved.cfg 1/zoo.cfg &&
	wait_for 60 'is_at 1' &&
	touch stop && wait "$first" && wait "$second" &&
	mkdir other/end && wait_for 20 'grep /end lines' &&
	for dir in ours theirs
	do
		sed -n "s|.* DELETED .*/$dir/||p" lines >seen && test_cmp "$dir" seen || return 1
	done &&
	test_status 1 flock -n other/locked true &&
	test_equal x "$(cat <&9)" && exec 9<&-
EOT

test_expect_success 'a mount that reads leaves no lease for which a writer must wait' - <<\EOT
	send_away && keep_reading node/locked && wait_for 10 'has_lease node locked' &&
	echo x >other/written && waits=$(long_waits 2 3) &&
	rm stop && test_when_finished 'touch stop' &&
	{ churn other/theirs >theirs & writer=$!; } &&
	mv saved.cfg 1/zoo.cfg && wait_for 60 'is_at 1' &&
	echo x >other/written && touch stop && wait "$writer" &&
	test_equal "$waits" "$(long_waits 2 3)"
EOT

test_expect_success 'one-shot watches move too' - <<\EOT
	umount_zkfs node && mount_zkfs node stale,watch=nodes,timeout=10 1/zoo.cfg &&
	watch events node/theirs &&
	send_away && mv saved.cfg 1/zoo.cfg &&
	wait_for 60 'is_at 1' &&
	echo x >other/theirs/new &&
	wait_for 20 'grep "CREATE node/theirs/new" events'
EOT

test_done
