#!/bin/sh
test_description='a learner catches up, however much is written during its SNAP'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_with_recent_apache

# relay.py PORT TARGET: it passes on the beginning of a snapshot, and the rest when "go" exists.
cat >relay.py <<'EOF'
import os, proxy, socket, sys, time


def held(leader):
    leader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 18)
    size = 0
    while data := leader.recv(1 << 18):
        yield data
        size += len(data)
        while size > 100000 and not os.path.exists("go"):
            open("held", "w").close()
            time.sleep(0.02)


proxy.serve(proxy.listen(int(sys.argv[1])), int(sys.argv[2]), replies=held)
EOF

# write MB: overwrites 20 znodes with that many megabytes, between small transactions.
write () {
	greedy "$(cat "$lead/port")" "$1" <<-\END
	client = Session()
	for at in range(int(args[0])):
	    client.ask(set_data(b"/%d" % (at % 20), bytes([at % 256]) * MB),
	               *[create(b"/small/", flags=2)] * 5)
	    assert [client.reply()[1] for _ in range(6)] == [0] * 6
	client.do((CLOSE, b""))
	END
}

# begin_snap KIND N: the member starts without data, and its SNAP stands still.
begin_snap () {
	rm -rf go held "$2/data/zkfs-1" "$2/data/version-2" &&
	sed -i "s/:$(cat "$lead/quorum_port"):/:$relay_port:/" "$2/zoo.cfg" &&
	log_size=$(wc -c <"$lead/log") &&
	launch_member "$1" "$2" &&
	wait_for 60 "test -e held"
}

leader_said () {
	tail -c +$((log_size + 1)) "$lead/log"
}

# agrees N: it has the leader's last transaction, and after each one it had the leader's digest.
agrees () {
	write 1 &&
	wait_for 60 "test \"\$(zxid_of $1)\" = \"\$(zxid_of $lead)\"" &&
	four_letter "$(cat "$1/port")" mntr | grep "^zk_digest_mismatches_count.0$"
}

# joins KIND N MB: so much is written during its only SNAP, and some more while it catches up.
joins () {
	begin_snap "$1" "$2" &&
	write "$3" &&
	wait_for 60 "tree_is_written $lead" &&
	: >go &&
	write 5 &&
	serves "$2" 120 &&
	agrees "$2" &&
	test "$(leader_said | grep -c "learner $2: at .* SNAP(")" = 1 &&
	leader_said | grep "learner $2: catches up from the log on disk"
}

peak_mb () {
	awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$(cat "$1/pid")/status"
}

newest_segment () {
	find "$1/data/zkfs-1" -name 'log.*.0*.db' | sort | tail -n 1
}

# begin_ensemble [DISK_SIZE]: two of three voters serve a tree of 20 MB.
begin_ensemble () {
	rm -rf 1 2 3 4 relay &&
	for at in ${1:+1 2}
	do
		mkdir -p "$at/data" && mount -t tmpfs -o "size=$1" none "$at/data" || return 1
	done &&
	observers=4 &&
	make_ensemble 4 commitLogCount=10 initLimit=240 syncLimit=120 &&
	: >1/data/initialize && : >2/data/initialize &&
	members="1 2" &&
	start_member zkfsd 1 2 &&
	lead=$(leader) &&
	greedy "$(cat "$lead/port")" <<-\END &&
	Session().do(create(b"/small"), *[create(b"/%d" % at, bytes(MB)) for at in range(20)], (CLOSE, b""))
	END
	write 2 &&
	wait_for 60 "tree_is_written $lead" &&
	free_port && relay_port=$ret_port &&
	mkdir relay &&
	launch relay env PYTHONPATH="$srcdir/t/lib" "$PYTHON" -B relay.py \
		"$relay_port" "$(cat "$lead/quorum_port")"
}

end_ensemble () {
	kill "$(cat relay/pid)" &&
	members="1 2" &&
	stop_ensemble
}

# The short form fills a segment of the log; the long one writes more than a leader holds in memory.
written_mb=70
test -z "${TEST_LONG-}" || written_mb=300

test_expect_success "a follower joins although $written_mb MB are written during its SNAP" '
	begin_ensemble &&
	kept_segment=$(newest_segment "$lead") &&
	test -e "$kept_segment" &&
	joins zkfsd 3 "$written_mb"
'

test_expect_success LONG,OWN_MEMORY 'neither the leader nor the follower has held that in memory' '
	echo "peaks: $(peak_mb "$lead") MB and $(peak_mb 3) MB" &&
	test "$(peak_mb "$lead")" -lt 280 &&
	test "$(peak_mb 3)" -lt 280
'

test_expect_success 'the leader no longer keeps that log' '
	wait_for 60 "write 1 && ! test -e $kept_segment" &&
	stop_member 3
'

test_expect_success OWN_MEMORY 'after a broken snapshot, a learner reloads its tree without holding its loop' '
	greedy "$(cat "$lead/port")" <<-\END &&
	client = Session()
	client.do(create(b"/many"))
	for _ in range(400):
	    client.do(multi([create(b"/many/", flags=2)] * 500))
	END
	: >go &&
	start_member zkfsd 3 &&
	agrees 3 &&
	stop_member 3 &&
	write 20 &&
	wait_for 60 "tree_is_written $lead" &&
	rm -f go held &&
	head -c 8 /dev/zero >meter &&
	launch 3 env TURN_METER=meter LD_PRELOAD="$builddir/t/lib/turn-meter.so" \
		"$builddir/zkfsd" -f 3/zoo.cfg &&
	wait_for 60 "test -e held && answers 3 ruok imok" &&
	start_us=$(od -An -t d8 meter) &&
	head -c 8 /dev/zero | dd of=meter conv=notrunc &&
	kill "$(cat relay/pid)" &&
	wait_for 60 "grep \"reloaded the tree: 2[0-9]\{5\} znodes\" 3/log && answers 3 ruok imok" &&
	reload_us=$(od -An -t d8 meter) &&
	echo "the start held the loop for $start_us us, and the reload for $reload_us" &&
	test "$reload_us" -lt $((start_us / 3)) &&
	: >go &&
	launch relay env PYTHONPATH="$srcdir/t/lib" "$PYTHON" -B relay.py \
		"$relay_port" "$(cat "$lead/quorum_port")" &&
	serves 3 120 &&
	agrees 3 &&
	stop_member 3
'

test_expect_success 'an observer catches up from the log' '
	joins zkfsd 4 10 &&
	stop_member 4
'

test_expect_success 'a learner gives up a snapshot that does not move within initLimit' '
	sed -i "s/^initLimit=240/initLimit=4/" 4/zoo.cfg &&
	begin_snap zkfsd 4 &&
	wait_for 60 "grep \"snapshot has not moved within initLimit\" 4/log" &&
	stop_member 4
'

test_expect_success RELEASED 'a released follower catches up from the log' '
	joins released 3 10 &&
	stop_member 3
'

test_expect_success APACHE 'an Apache follower catches up from the log' '
	joins apache 3 10 &&
	stop_member 3
'

test_expect_success TMPFS 'a leader drops the learner before its own disk is full, and the learner joins later' '
	end_ensemble &&
	begin_ensemble 160m &&
	begin_snap zkfsd 3 &&
	wait_for 120 "write 20 && leader_said | grep \"learner 3: dropped, .* too little free space\"" &&
	: >go &&
	serves 3 120 &&
	agrees 3 &&
	test "$(leader)" = "$lead" &&
	stop_member 3
'

test_expect_success 'the servers stop' '
	end_ensemble
'

test_done
