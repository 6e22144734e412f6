#!/bin/sh
test_description='the extensions of ClickHouse Keeper in an ensemble'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/keeper.sh"

# all_go_on N...: the model at each of these members completes three more rounds.
all_go_on () {
	for go_at
	do
		go_count=$(($(wc -l <"rounds.$go_at") + 3)) &&
		wait_while_alive "$(cat "model.$go_at")" 60 "grep -x $go_count rounds.$go_at" || return 1
	done
}

test_expect_success 'replies, events and recalls are right through handovers and a killed leader' '
	observers=4 &&
	make_watched 4 maxSessionTimeout=60000 &&
	sed -i "s/^syncLimit=.*/syncLimit=20/" ?/zoo.cfg &&
	start_member zkfsd $members &&
	touch running rounds.1 rounds.2 rounds.4 &&
	test_when_finished "rm -f running" &&
	for at in 1 2 4
	do
		keeper_model "$(port_of $at)" $at 1 &
		echo $! >model.$at
	done &&
	for target in 1 2 3
	do
		all_go_on 1 2 4 && hand_over $target || return 1
	done &&
	all_go_on 1 2 4 &&
	kill_member 3 &&
	all_go_on 1 2 4 &&
	rm running &&
	for at in 1 2 4
	do
		wait "$(cat model.$at)" || return 1
	done
'

test_expect_success 'long xids pass the values that are special in 32 bits' '
	keeper "$(port_of 4)" <<-\EOF
		zk = Client(port, xid_64=True)
		for zk.xid in 2 ** 31 - 10, 2 ** 32 - 10, 2 ** 62:
		    paths = [f"/x{zk.xid}-{n}" for n in range(20)]
		    equal(zk.pipeline(*map(ensure, paths)), paths)
		zk.xid = 2 ** 63 - 2
		equal(zk((-11, b"")), None)
	EOF
'

test_expect_success 'the checks of a forwarded multi do not count towards jute.maxbuffer' '
	keeper "$(port_of 4)" <<-\EOF
		zk.flags()
		paths = [f"/{n:022}" for n in range((1048575 - 17) // 40)]
		zk.make(*paths)
		equal(set(zk(multi(*map(check_stat, paths), *map(delete, paths)))), {(504, None), (2, None)})
	EOF
'

test_expect_success 'a large removal works while a member is down' '
	drops 4
'

test_expect_success 'a leader that has disabled the features still serves those of the other members' '
	echo disabledKeeperFeatures=all >>3/zoo.cfg &&
	start_member zkfsd 3 &&
	hand_over 3 &&
	keeper_model "$(port_of 1)" 5 10
'

test_expect_success 'a removal may be only as large as leaderTimeoutMs allows' '
	stop_member 3 &&
	echo leaderTimeoutMs=400 >>3/zoo.cfg &&
	start_member zkfsd 3 &&
	hand_over 3 &&
	keeper "$(port_of 1)" <<-\EOF &&
		zk.make_directory("/under", 2989), zk.make_directory("/over", 2990)
		assert zk.drop("/under") and not zk.drop("/over")
	EOF
	soon_says 1 disabledKeeperFeatures=remove_recursive
'

offers_writes_in_vain () {
	wait_for 30 "mode_of 1 | grep read-only" &&
	keeper "$(port_of 1)" <<-\EOF
		equal(zk.flags(), READ_FLAGS | WRITE_FLAGS)
		equal(zk.pipeline(ensure("/a"), multi(remove_all("/a")), exists("/a")), [NOTREADONLY] * 2 + [NONODE])
	EOF
}

test_expect_success 'read-only mode keeps the flags, also after a restart' '
	restart_for_read_only 1 &&
	kill_member 2 && kill_member 3 && kill_member 4 &&
	offers_writes_in_vain &&
	stop_member 1 && launch_member zkfsd 1 &&
	offers_writes_in_vain
'

test_expect_success 'a large removal is refused while the release of a member is unknown' '
	start_member zkfsd 2 &&
	wait_for 30 "leader && a_follower" &&
	keeps 2
'

test_done
