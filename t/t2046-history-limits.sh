#!/bin/sh
test_description='history does not hurt the present, and survives a clock that jumps'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"

prereq_FAKETIME () {
	ls /usr/lib/*/faketime/libfaketimeMT.so.1 >faketime || { echo "no libfaketime"; return 1; }
}

start_capped () {
	launch capped prlimit --data=536870912 "$builddir/zkfsd" -f capped/zoo.cfg &&
	wait_until_it_serves
}

test_expect_success OWN_MEMORY 'under a cap of 512 MiB, 100,000 setACL of 1 MB write under 50 MB of history' - <<\EOT
	prepare_server capped &&
	start_capped &&
	greedy "$server_port" <<-\END &&
	client = Session()
	client.do(create(b"/big", b"x" * MB))
	for _ in range(50):
	    client.ask(*[(SET_ACL, string(b"/big") + acl(ANYONE) + number(-1))] * 2000)
	    assert {client.reply()[1] for _ in range(2000)} == {0}
	client.do(set_data(b"/big", b"small"))
	END
	stop_zkfsd capped KILL &&
	start_capped &&
	test "$(cli get /zookeeper/at/0x10/big | wc -c)" -ge 1000000 &&
	test "$(cat capped/data/zkfs-1/history.* | wc -c)" -lt 50000000 &&
	stop_zkfsd capped
EOT

test_expect_success 'a client that reads late gets all its old values, within clientMemoryLimitMb' - <<\EOT
	start_zkfsd reads clientMemoryLimitMb=16 &&
	greedy "$server_port" <<-\END &&
	late, gone, prompt = Session(), Session(), Session()
	prompt.do(create(b"/big", b"x" * MB))
	old = read(GET_DATA, b"/zookeeper/at/0x4/big")
	late.ask(*[old] * 100, set_data(b"/big", b""))
	gone.ask(*[old] * 100)
	# Clients take turns, so the others get as many chances to overflow.
	for _ in range(60):
	    prompt.do(old)
	gone.socket.close()
	for xid in range(1, 102):
	    assert late.reply() == (xid, 0)
	END
	! grep "closed: all connections" reads/log &&
	stop_zkfsd reads
EOT

set_clock () {
	echo "$1" >clock.new && mv clock.new clock
}

# start_with_clock NAME: a server whose wall clock follows set_clock.
start_with_clock () {
	launch "$1" env LD_PRELOAD="$(head -n 1 faketime)" FAKETIME_TIMESTAMP_FILE="$PWD/clock" \
		FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 \
		NO_FAKE_STAT=1 "$builddir/zkfsd" -f "$1/zoo.cfg" &&
	wait_until_it_serves
}

test_expect_success OWN_MEMORY,FAKETIME 'a step forward is logged, and expires nothing' - <<\EOT
	set_clock +0 &&
	prepare_server steps history.maxBytes=1M &&
	start_with_clock steps &&
	cli create /a old &&
	at=/zookeeper/at/$(now) &&
	for letter in a b c d
	do
		cli set /a "$(printf %40000s '' | tr ' ' $letter)" || return 1
	done &&
	test_equal old "$(cli get "$at/a")" &&
	set_clock +2d &&
	wait_for 30 "grep 'WARN history: the clock was set forward by 172' steps/log" &&
	stop_zkfsd steps &&
	start_with_clock steps &&
	test_equal old "$(cli get "$at/a")"
EOT

test_expect_success OWN_MEMORY,FAKETIME 'after a step back, only the ages that reach over it are refused' '
	cli set /a ahead &&
	set_clock +1d &&
	wait_for 30 "grep \"clock was set back\" steps/log" &&
	cli set /a corrected &&
	test_fails_with "clock was set back" cli revert -n /a 10m &&
	test_equal corrected "$(cli get /zookeeper/at/0s/a)"
'

test_expect_success OWN_MEMORY,FAKETIME 'one start with a slow clock costs no history' '
	for clock in -3d +1d
	do
		stop_zkfsd steps && set_clock $clock && start_with_clock steps || return 1
	done &&
	test_equal old "$(cli get "$at/a")"
'

test_expect_success OWN_MEMORY,FAKETIME 'a start reports what its clock expires' '
	stop_zkfsd steps &&
	set_clock +365d &&
	start_with_clock steps &&
	test_grep "have expired while the server was stopped" steps/log
'

test_expect_success OWN_MEMORY,FAKETIME 'files from the future expire' '
	lines "set /a hunter2" "set /a harmless" | cli &&
	stop_zkfsd steps &&
	grep -l hunter2 steps/data/zkfs-1/history.* &&
	set_clock +0 &&
	echo history.retain=1s >>steps/zoo.cfg &&
	start_with_clock steps &&
	wait_for 30 "! grep -l hunter2 steps/data/zkfs-1/history.*" &&
	stop_zkfsd steps
'

test_done
