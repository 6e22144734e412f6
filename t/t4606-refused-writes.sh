#!/bin/sh
test_description='the second line of status says when writes are refused, why, and what helps'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"

# add N SIZE COUNT: creates znodes with values of that size, until one is refused or all are there.
add () {
	greedy "$(cat "$1/port")" "$2" "$3" <<-\END
	client = Session()
	for _ in range(int(args[1])):
	    if client.call(create(b"/leak/n", bytes(int(args[0])), 2)) != 0:
	        break
	client.do((CLOSE, b""))
	END
}

refuses_nothing () {
	status_at "$1" && ! says "are refused"
}

test_expect_success 'a nearly full server does not claim to refuse writes' '
	start_zkfsd one memoryLimitMb=32 && cli_at one create /leak && add one 1000000 16 &&
	soon_says one "The tree takes 15 of the 16 MiB" && refuses_nothing one
'

test_expect_success 'while only large writes are refused, it gives their size' '
	add one 1000000 1 &&
	second_line_says one "^Writes that add 1000[0-9]\{3\} bytes or more are refused: .* of this server" &&
	cli_at one create /leak/small
'

test_expect_success 'a full server says so, and keeps its grade and exit status' - <<\EOT
	top_up one &&
	second_line_says one "^Writes that add data are refused: .*memory limit.*delete znodes" &&
	test_equal 0 $status && head -n 1 out | grep -x "Status: healthy for [0-9.]*s, with [0-9] warnings" &&
	test_equal 1 "$(grep -c "are refused" out)" &&
	head -n 1 out | grep "with $(grep -c "^!" out) warnings" &&
	test_fails_with "out of memory" cli_at one create /leak/empty &&
	test_grep "are refused: the tree has reached the memory limit" one/log
EOT

test_expect_success 'it says so at the last limit, where no session can be opened' - <<\EOT
	greedy "$(cat one/port)" "$zkcli" <<-\END
	import subprocess
	def second_line():
	    command = [args[0], "-server", "127.0.0.1:%d" % port, "status"]
	    return subprocess.run(command, stdout=subprocess.PIPE, text=True).stdout.splitlines()[1]
	clients = []
	try:
	    while True:
	        clients.append(Session())
	        clients[-1].call(create(b"/leak/lock", bytes(3000), 3))
	except (ConnectionError, EOFError):
	    pass
	wait_until(lambda: "new locks and sessions, are refused" in second_line())
	assert "through a session that is still open" in second_line()
	for client in clients:
	    client.do((CLOSE, b""))
	END
EOT

test_expect_success 'the statement ends with the refusal' '
	cli_at one delete /leak/n0000000000 && wait_for 10 "refuses_nothing one" &&
	cli_at one create /leak/empty && stop_zkfsd one
'

test_expect_success 'it does not advise a deletion if watches take the memory' - <<\EOT
	start_zkfsd watched memoryLimitMb=32 && cli_at watched create /leak && add watched 1000000 11 &&
	greedy "$(cat watched/port)" <<-\END &&
	client = Session()
	while metric("tree_memory_limit_bytes") > metric("tree_memory_bytes"):
	    first = metric("watch_count")
	    client.do(watch_missing([b"/missing/%d" % at for at in range(first, first + 500)]))
	wait_until(lambda: b"Stop the clients with the most watches" in word("ensv"))
	assert b"deleteall PATH" not in word("ensv")
	client.do((CLOSE, b""))
	END
	wait_for 10 "refuses_nothing watched" && cli_at watched create /fits && stop_zkfsd watched
EOT

quorum_is_short='Writes that add data are refused: the tree has reached the memory limit of servers 1 and 2\.'

test_expect_success 'all members name the voters that are short, wherever status is shown' - <<\EOT
	observers=4 && make_watched 4 && echo "4lw.commands.whitelist=*" >>1/zoo.cfg &&
	echo memoryLimitMb=32 | tee -a 1/zoo.cfg 2/zoo.cfg 4/zoo.cfg &&
	echo memoryLimitMb=128 >>3/zoo.cfg &&
	start_member zkfsd $members && hand_over 3 && cli_at 1 create /leak && top_up 1 &&
	for at in $members
	do
		second_line_says $at "^$quorum_is_short" && test_equal 0 $status &&
		status_at $at --json && test_grep "\"summary\": \"$quorum_is_short" out &&
		page_at $at / && test_grep "^<p>$quorum_is_short" page &&
		page_at $at /metrics &&
		test_grep '^zkfs_member_warning{member="3",kind="writes_refused"} 1$' page || return 1
	done
EOT

test_expect_success FUSE 'a mount shows it' '
	mount_for_now mnt "" "$(address_of 2)" && test_grep "^! $quorum_is_short" mnt/.zkfs/members
'

test_expect_success RELEASED 'a follower of the latest release passes it on' '
	stop_member 1 && start_member released 1 && second_line_says 1 "^$quorum_is_short"
'

test_expect_success 'it does not outlive the leader that made it' '
	kill_member 1 && kill_member 3 &&
	second_line_says 2 "has no leader, and accepts no writes. Start or reconnect servers 1 and 3\." &&
	refuses_nothing 2
'

test_done
