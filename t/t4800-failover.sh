#!/bin/sh
test_description='clients keep their connections when the leader fails or moves'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without KAZOO

# begin_writing ADDRESS...: each gets a client of failover.py.
begin_writing () {
	{
		writers_status=0
		"$PYTHON" -B "$srcdir/t/lib/failover.py" "$@" >writers.out 2>&1 || writers_status=$?
		echo $writers_status >writers.status
	} &
	writers_pid=$!
	wait_for 30 "test -e writing"
}

all_write () {
	: >probe &&
	wait_for 30 "! test -e probe"
}

# end_writing STATUS: it is 0 if the clients have noticed nothing.
end_writing () {
	all_write &&
	rm writing &&
	wait $writers_pid &&
	cat writers.out &&
	test_equal "$1" "$(cat writers.status)"
}

# shellcheck disable=SC2046 # one word for each address
begin_writing_at () {
	begin_writing $(for writing_at; do address_of "$writing_at"; done)
}

test_expect_success 'no client of any member notices a handover' '
	observers=4 &&
	make_watched 4 audit.enable=true &&
	sed -i "s/^syncLimit=.*/syncLimit=20/" ?/zoo.cfg &&
	start_member zkfsd $members &&
	begin_writing_at $members &&
	for target in 1 2 3
	do
		hand_over $target && all_write || return 1
	done &&
	end_writing 0
'

test_expect_success 'the audit log has each write once, and the page shows no failure' '
	test_equal "$(awk "{ sum += \$1 + 1 } END { print sum }" writers.out)" \
		"$(cat ?/log | grep -c "operation=create.*result=success")" &&
	! grep -E "result=(failure|invoked)" ?/log &&
	for at in $members
	do
		page_at $at / && ! grep "lost its" page || return 1
	done
'

test_expect_success 'the clients of the other members do not notice that the leader is killed' '
	begin_writing_at 1 2 4 &&
	kill_member 3 &&
	end_writing 0 &&
	start_member zkfsd 3
'

test_expect_success 'the log, the page and the metrics of each member agree on the failovers' '
	for at in 1 2 4
	do
		grep -o "failover took .*" $at/log >lines &&
		tail -n 1 lines >last &&
		test_grep "connections: [1-9] kept.*cause: .*server 3" last &&
		page_at $at / &&
		grep -qFf last page &&
		page_at $at /metrics &&
		test_grep "^failovers $(wc -l <lines).0" page &&
		kept=$(sed "s/.*connections: //" lines | awk "{ sum += \$1 } END { print sum }") &&
		test_grep "^failover_connections{key=\"kept\",} $kept.0" page || return 1
	done &&
	! grep -E "vote (to|from) server" ?/log
'

test_expect_success 'a leader that is replaced during a pause keeps its clients' '
	hand_over 1 &&
	begin_writing_at $members &&
	silence "$(cat 1/pid)" &&
	wait_for 30 "answers 2 srvr Mode:.leader || answers 3 srvr Mode:.leader" &&
	zk_at 2 create /meanwhile &&
	kill -CONT "$(cat 1/pid)" &&
	end_writing 0
'

test_expect_success 'the new epoch leaves the WAL of state.db soon afterwards' - <<\EOT
	epoch_in () {
		sqlite3 "file:2/data/zkfs-1/state.db?$1" "select current_epoch from state"
	} &&
	wait_for 30 'test "$(epoch_in mode=ro)" -eq "$(epoch_in immutable=1)"'
EOT

test_expect_success 'the others do not notice that it falls silent, and do not wait for syncLimit' '
	hand_over 1 &&
	begin_writing_at 2 3 4 &&
	silence "$(cat 1/pid)" &&
	end_writing 0 &&
	grep "leaderTimeoutMs is 2000" 2/log 3/log &&
	kill_member 1
'

test_expect_success 'with clientHoldMs=0 a member closes its connections, and the others keep theirs' '
	echo clientHoldMs=0 >>1/zoo.cfg &&
	start_member zkfsd 1 &&
	hand_over 2 &&
	begin_writing_at 1 2 &&
	hand_over 3 &&
	end_writing 1 &&
	test_equal "1 0" "$(cut -d " " -f 5 writers.out | xargs)"
'

test_expect_success 'all members close them when such a member becomes the leader' '
	begin_writing_at 2 &&
	hand_over 1 &&
	end_writing 1 &&
	test_grep " 1 disconnections$" writers.out &&
	test_grep "held client connections: a leader may not have logged" 2/log
'

test_expect_success OPENSSL 'connections with TLS and local sessions are kept too' '
	observers= &&
	make_authority &&
	make_certificate all IP:127.0.0.1 &&
	make_watched 3 sslQuorum=true client.portUnification=true localSessionsEnabled=true \
		"$(tls_lines ssl.quorum. all)" "$(tls_lines ssl. all)" &&
	start_member zkfsd $members &&
	hand_over 1 &&
	export TEST_TLS=$PWD/tls/all.pem &&
	begin_writing_at 1 2 &&
	unset TEST_TLS &&
	hand_over 3 &&
	kill_member 3 &&
	end_writing 0
'

test_done
