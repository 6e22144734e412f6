#!/bin/sh
test_description='zkcli handover moves the leadership without stopping a server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"

test_expect_success 'a single server has nobody to hand over to' '
	start_zkfsd single "$super_digest" &&
	test_fails_with "there is no other server" as_super single handover &&
	stop_server single
'

test_expect_success 'any member moves it to the server that is named' '
	observers=4 &&
	make_watched 4 &&
	start_member zkfsd $members &&
	hand_over 1 &&
	for move in 1:2 3:1 3:3 4:2
	do
		wait_for 30 "status_at ${move%:*} && test \$status = 0" &&
		as_super "${move%:*}" handover "${move#*:}" &&
		test_grep "^Server ${move#*:} leads in epoch" out &&
		test_equal "${move#*:}" "$(leader)" || return 1
	done
'

test_expect_success 'without an ID it goes to another voter; to the leader it changes nothing' '
	hand_over 2 &&
	(umask 077 && echo digest:super:test >super.auth) &&
	"$zkcli" -q -server "$(address_of 2)" -authfile super.auth handover >first &&
	test "$(leader)" != 2 &&
	as_super 2 handover "$(leader)" &&
	test_cmp first out
'

test_expect_success 'only the super user may' '
	hand_over 1 &&
	test_fails_with "only the super user" "$zkcli" -server "$(address_of 1)" handover 2 &&
	test_fails_with "only the super user" "$zkcli" -server "$(address_of 4)" handover 2 &&
	test_equal 1 "$(leader)"
'

test_expect_success 'an observer, a stranger and a word are refused' '
	test_fails_with "server 4 is an observer" as_super 2 handover 4 &&
	test_fails_with "server 9 is not a member" as_super 2 handover 9 &&
	test_fails_with "two is not a server ID" as_super 2 handover two
'

test_expect_success KAZOO 'under load no write is lost and no session expires' '
	start_load 3 &&
	for target in 2 3 1 3 2 1
	do
		hand_over $target || return 1
	done &&
	end_load && prove_load &&
	test_equal 0 "$(loaded expired)"
'

test_expect_success 'a frozen target does not take over, and that is reported' '
	hand_over 1 &&
	test_when_finished "kill -s CONT $(cat 3/pid)" &&
	silence "$(cat 3/pid)" &&
	test_fails_with "server 3 is not in sync" as_super 2 handover 3 &&
	test_equal 1 "$(leader)"
'

test_expect_success 'a dead target is refused, and the other follower takes over' '
	kill_member 3 &&
	wait_for 20 "status_at 2 && grep \"^3 .*unreachable\" out" &&
	test_fails_with "server 3 is not in sync: it is unreachable" as_super 2 handover 3 &&
	as_super 2 handover &&
	test_equal 2 "$(leader)"
'

test_expect_success 'without a quorum it fails' '
	kill_member 1 &&
	wait_for 20 "status_at 2 && test \$status = 2" &&
	test_fails_with "no server accepts a session" as_super 2 handover
'

test_done
