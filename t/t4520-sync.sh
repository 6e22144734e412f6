#!/bin/sh
test_description='sync: answered in the order of the requests, and only by a leader with a quorum'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_with_recent_apache

test_skip_file_without KAZOO

# The arguments are the observer's port and the follower's pid. While the follower is stopped,
# neither the leader nor the observer may answer a sync. The leader still answers reads, so it has
# not stepped down: several round trips to it show that the syncs have had their turn.
cat >unconfirmed.py <<\END
import os
import signal

from kazoo.client import KazooClient

observer, follower = args[0], int(args[1])
far, reader = KazooClient("127.0.0.1:" + observer), KazooClient("127.0.0.1:%d" % zk.hosts[0][1])
far.start()
reader.start()
os.kill(follower, signal.SIGSTOP)
try:
    wait_for(10, lambda: all(
        open("/proc/%d/task/%s/stat" % (follower, task)).read().rsplit(")")[-1].split()[0] == "T"
        for task in os.listdir("/proc/%d/task" % follower)))
    syncs = [zk.sync_async("/"), far.sync_async("/")]
    for _ in range(100):
        reader.exists("/")
    assert not any(sync.ready() for sync in syncs), "a sync was answered without a quorum"
finally:
    os.kill(follower, signal.SIGCONT)
for sync in syncs:
    sync.get(10)
far.stop()
reader.stop()
END

# follows KIND: server 1 is the only follower of the zkfsd leader 2, which server 3 observes.
follows () {
	rm -rf 1 2 3 &&
	observers=3 &&
	make_ensemble 3 syncLimit=100 &&
	launch_member "$1" 1 &&
	start_member zkfsd 2 3 &&
	serves 1 &&
	test_equal 2 "$(leader)"
}

for kind in zkfsd released apache
do
	case $kind in
	zkfsd) needs=KAZOO ;;
	released) needs=RELEASED ;;
	apache) needs=APACHE ;;
	esac

	test_expect_success $needs "a sync waits until the $kind follower confirms the leader" '
		follows $kind &&
		zk_at 2 run "$(cat 3/port)" "$(cat 1/pid)" <unconfirmed.py
	'

	test_expect_success $needs "the $kind follower answers pipelined requests as the others do" '
		"$PYTHON" "$srcdir/t/lib/pipelined.py" 1 $(cat 1/port 2/port 3/port) &&
		stop_ensemble
	'
done

test_done
