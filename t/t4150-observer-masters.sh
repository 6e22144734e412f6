#!/bin/sh
test_description='observerMasterPort: observers follow followers, of either kind'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_with_recent_apache

test_skip_file_without KAZOO

# Each server has an address of its own, as the port is the same on all.
server_line () {
	line_role=participant
	! observes "$1" || line_role=observer
	echo "server.$1=127.0.0.$1:$(cat "$2/quorum_port"):$(cat "$2/election_port"):$line_role"
}

# master_of N: whom the observer follows.
master_of () {
	four_letter "$(cat "$1/port")" mntr | sed -n 's/^zk_observer_master_id	//p'
}

# follows_a_follower N
follows_a_follower () {
	follows_master=$(master_of "$1") &&
	test -n "$follows_master" &&
	test "$(mode_of "$follows_master")" = follower
}

# What a client of an observer does: it writes, has an ephemeral, syncs and watches, and moves to the
# other observer. Arguments: the ports of both.
cat >client.py <<\END
import time

from kazoo.client import KazooClient

one, other = args
name = "/o-%s" % time.time()
seen = []
zk.create(name, b"1")
zk.get(name, watch=lambda event: seen.append(event.type))
zk.create(name + "/own", b"", ephemeral=True)
for i in range(200):
    pending = zk.set_async(name, b"%d" % i)
pending.get(10)
zk.sync(name)
assert zk.get(name)[0] == b"199"
assert seen == ["CHANGED"], seen

moving = KazooClient("127.0.0.1:" + other, timeout=2, client_id=zk.client_id)
moving.start()
assert moving.client_id[0] == zk.client_id[0]
moving.sync(name)
assert moving.get_children(name) == ["own"]
moving.set(name, b"moved")
time.sleep(3.5)
assert moving.get_children(name) == ["own"], "it expired"
moving.stop()
END

# clients_of N M: all of that works.
clients_of () {
	zk_at "$1" run "$(cat "$1/port")" "$(cat "$2/port")" <client.py &&
	same_trees
}

make_watched_ensemble () {
	rm -rf 1 2 3 4 5 &&
	free_port &&
	observers="4 5" &&
	make_ensemble 5 "observerMasterPort=$ret_port"
}

test_expect_success 'observers follow followers, and their clients notice nothing' '
	make_watched_ensemble &&
	start_member zkfsd 1 2 3 4 5 &&
	follows_a_follower 4 &&
	follows_a_follower 5 &&
	clients_of 4 5 &&
	never_a_mismatch
'

test_expect_success 'one whose follower dies follows another' '
	lost=$(master_of 4) &&
	kill_member "$lost" &&
	wait_for 30 "follows_a_follower 4" &&
	zk_at 4 create /after-one "" &&
	start_member zkfsd "$lost" &&
	zk_at 5 create /after-two "" &&
	same_trees &&
	stop_ensemble
'

test_expect_success 'a leader without followers serves them itself' '
	rm -rf 1 2 &&
	free_port &&
	observers=2 &&
	make_ensemble 2 "observerMasterPort=$ret_port" standaloneEnabled=false &&
	start_member zkfsd 1 2 &&
	test "$(master_of 2)" = 1 &&
	zk_at 2 create /alone "" &&
	stop_ensemble
'

# both_follow N: the observers do, and their clients notice nothing.
both_follow () {
	wait_for 60 "test \"\$(master_of 4)\" = $1 && test \"\$(master_of 5)\" = $1" &&
	"$PYTHON" "$srcdir/t/lib/pipelined.py" "$1" "$(cat "$1/port")" "$(cat 4/port)" "$(cat 5/port)" &&
	clients_of 4 5 &&
	clients_of 5 4
}

test_expect_success APACHE 'an Apache follower serves observers of both kinds, as do ours' '
	make_watched_ensemble &&
	launch_member apache 1 &&
	start_member zkfsd 2 3 &&
	serves 1 &&
	let_lead 3 &&
	stop_member 2 &&
	members="1 3 4 5" hosts=$(address_of 1 3 4 5) &&
	start_member zkfsd 4 &&
	start_member apache 5 &&
	both_follow 1 &&
	start_member zkfsd 2 &&
	stop_member 1 &&
	members="2 3 4 5" hosts=$(address_of 2 3 4 5) &&
	both_follow 2
'

test_expect_success APACHE 'so it is where an Apache server leads' '
	start_member apache 1 &&
	stop_member 3 &&
	start_member apache 3 &&
	members="1 2 3 4 5" &&
	let_lead 3 &&
	stop_member 1 &&
	members="2 3 4 5" &&
	both_follow 2
'

test_done
