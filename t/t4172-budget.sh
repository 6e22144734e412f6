#!/bin/sh
test_description='a leader refuses growth at the memory budget, and everything else goes on'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"

# set_budget N MIB: a budget this small gives half to the tree.
set_budget () {
	sed -i /^memoryLimitMb/d "$1/zoo.cfg" && echo "memoryLimitMb=$2" >>"$1/zoo.cfg"
}

test_expect_success 'the warning comes before the first refusal, and top names the leak' - <<\EOT
	start_zkfsd one memoryLimitMb=64 && mount_zkfs mnt &&
	cli_at one create /lock && echo 9 | tee mnt/counter && echo value | tee mnt/old &&
	status_at one && ! says "The tree takes" &&
	leak one kilobytes && top_up one 1 && is_full one &&
	soon_says one "of the 32 MiB of memory" &&
	grep -E 'the tree takes|limit=memory' one/log >lines && head -n 1 lines | grep "takes 2. of" &&
	wait_for 30 "cli_at one top | grep -A 1 'most memory' | grep -E '^ *3[0-9]{7} .* /leak$'"
EOT

test_expect_success 'an old client keeps its session after a refusal' - <<\EOT
	zk_at one run <<-\END
	from kazoo.exceptions import SystemZookeeperError
	try:
	    zk.create("/more", bytes(5000))
	    assert False
	except SystemZookeeperError:
	    pass
	both = zk.transaction()
	both.check("/lock", 0), both.create("/more", bytes(5000)), both.delete("/old")
	assert [result.code for result in both.commit()] == [0, -1, -2]
	assert zk.exists("/old") and not zk.exists("/more")
	END
EOT

test_expect_success 'the mount says ENOSPC, but can lock, count, rename and delete' '
	printf %05000d 0 >large && test_fails_with "No space left" cp large mnt/new &&
	test_fails_with "No space left" cp large mnt/old && test_equal value "$(cat mnt/old)" &&
	flock mnt/counter sh -c "echo 10 | tee mnt/counter" &&
	mv mnt/old mnt/a-longer-name && rm mnt/a-longer-name
'

test_expect_success 'a leak of ephemerals leaves memory for locks' '
	leak one ephemerals flock mnt/counter true
'

test_expect_success 'writes resume after the cleanup' '
	cli_at one deleteall /leak && cp large mnt/new &&
	wait_for 30 "status_at one && ! says \"The tree takes\"" && umount mnt
'

test_expect_success 'ACLs are part of the budget, and watches have a warning' - <<\EOT
	leak one acls && test "$(metric_at one znode_count)" -lt 6000 &&
	greedy "$server_port" <<-\END
	client = Session()
	while metric("client_memory_bytes") < 0.8 * metric("client_memory_limit_bytes"):
	    first = metric("watch_count")
	    client.do(watch_missing([b"/%d" % at for at in range(first, first + 1000)]))
	assert metric("client_memory_limit_bytes") < 8 << 20
	wait_until(lambda: b"Watches take" in word("ensv"))
	END
EOT

test_expect_success 'a server above its budget allows the cleanup' '
	stop_zkfsd one && set_budget one 32 && start_zkfsd one && is_full one && lock_works one &&
	cli_at one deleteall /leak && stop_zkfsd one
'

start_capped () {
	launch one prlimit --data=$((128 << 20)) "$builddir/zkfsd" -f one/zoo.cfg && serves one
}

test_expect_success OWN_MEMORY 'a tree that grew without a budget gets one allowance' - <<\EOT
	set_budget one -1 && start_zkfsd one && test_equal 0 "$(metric_at one tree_memory_limit_bytes)" &&
	greedy "$server_port" <<-\END &&
	Session().do(create(b"/leak"), *[create(b"/leak/n", bytes(MB), 2)] * 72, (CLOSE, b""))
	END
	stop_zkfsd one && set_budget one 0 && start_capped &&
	top_up one && test_equal 72 "$(tree_mib one)" &&
	stop_zkfsd one && start_capped && is_full one &&
	stop_zkfsd one && echo 900000000 999999999 >one/data/zkfs-1/memory-baseline && start_capped &&
	test "$(metric_at one tree_memory_limit_bytes)" -lt $((80 << 20)) &&
	top_up one && stop_zkfsd one && start_capped && is_full one &&
	cli_at one deleteall /leak && wait_for 30 "! test -e one/data/zkfs-1/memory-baseline" &&
	stop_zkfsd one
EOT

test_expect_success 'a leader protects a quorum, but not one small member' - <<\EOT
	observers=4 && make_ensemble 4 &&
	set_budget 1 32 && set_budget 2 64 && set_budget 3 128 && set_budget 4 16 &&
	start_member zkfsd 3 2 1 4 && let_lead 3 && cli_at 1 create /lock && cli_at 1 create /leak &&
	top_up 1 && test_equal 31 "$(tree_mib 1)" && is_full 4 &&
	soon_says 3 "of the 16 MiB" && soon_says 3 "of the 8 MiB"
EOT

test_expect_success 'it protects the small member once the quorum needs it' - <<\EOT
	cli_at 1 delete /leak/n0000000000 && stop_member 2 && wait_for 10 "is_full 3" && lock_works 1 &&
	start_member zkfsd 2 && cli_at 3 create /fits && stop_ensemble
EOT

test_expect_success 'a client whose local session cannot be upgraded is disconnected' - <<\EOT
	rm -r 1 2 3 4 && observers= &&
	make_ensemble 3 memoryLimitMb=32 maxSessionTimeout=60000 localSessionsEnabled=true \
		localSessionsUpgradingEnabled=true &&
	start_member zkfsd 1 2 3 && cli_at 1 create /leak && top_up 1 &&
	greedy "$(cat "$(a_follower)/port")" <<-\END &&
	try:
	    for _ in range(2000):
	        assert Session().call(create(b"/e", flags=3)) in (0, -1)
	    assert False
	except (ConnectionError, EOFError):
	    pass
	END
	test_grep limit=session_memory "$(leader)/log" && stop_ensemble
EOT

test_expect_success APACHE 'an Apache follower passes the refusal on' '
	rm -r 1 2 3 && make_ensemble 3 && set_budget 2 32 && set_budget 3 32 &&
	launch_member apache 1 && start_member zkfsd 2 3 && serves 1 && let_lead 3 &&
	leak 1 kilobytes && is_full 1 && test "$(tree_mib 3)" -le 16 &&
	same_trees && never_a_mismatch && stop_ensemble
'

test_done
