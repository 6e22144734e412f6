#!/bin/sh
test_description='a second server with the ID of a member gets neither its place nor its vote'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/clone.sh"
. "$srcdir/t/lib/tls.sh"

test_expect_success 'clones of the lowest voter, the leader, the highest voter and an observer stay out' '
	observers=4 &&
	make_watched 4 &&
	start_member zkfsd 1 2 3 4 &&
	hand_over 2 &&
	grep -c "follows server" ?/log >before &&
	launch_clone zkfsd 1 && launch_clone zkfsd 2 && launch_clone zkfsd 3 && launch_clone zkfsd 4 &&
	is_kept_out 1 2 && is_kept_out 2 1 && is_kept_out 2 3 &&
	is_kept_out 3 1 && is_kept_out 3 2 && is_kept_out 4 2 &&
	grep -c "follows server" ?/log >after &&
	test_cmp before after
'

test_expect_success 'each clone learns why, and is not told to recover' '
	for at in 1 2 3 4
	do
		soon_says clone$at "refused as a clone, because another server was running with ID $at" &&
		test_equal 2 $status && ! says "newest data" &&
		wait_for 30 "grep \"refused as a clone.*Refused by: server\" clone$at/log" &&
		! grep -e --recover out clone$at/log || return 1
	done &&
	! grep "refused as a clone" ?/log
'

test_expect_success 'a listed clone does not speak for the member' '
	wait_for 30 "\"$zkcli\" -server $(address_of 1),$(address_of clone1) status >out" &&
	says "$(address_of clone1) is not serving" &&
	says "Server 1: Two servers have ID 2"
'

test_expect_success 'a member that pauses keeps its place against a known clone' '
	silence "$(cat 3/pid)" &&
	soon_says 2 "Server 3 has stopped answering" &&
	kill -s CONT "$(cat 3/pid)" &&
	is_kept_out 3 2
'

test_expect_success 'the members elect a leader while their clones run' '
	kill_member clone2 && kill_member 2 &&
	wait_for 30 leader && serves 1 && serves 3 && serves 4 &&
	as_super 1 create /after &&
	is_kept_out 1 3 && is_kept_out 3 1 && is_kept_out 4 1
'

test_expect_success 'the second server joins when the first one is stopped' '
	kill_member clone1 && kill_member clone3 && kill_member 4 &&
	serves clone4
'

test_expect_success 'originals regain their places, with the writes that their clones acknowledged' '
	start_member zkfsd 4 &&
	wait_for 30 "test -z \"\$(mode_of clone4)\"" &&
	kill_member clone4 &&
	start_member zkfsd 2 && hand_over 2 &&
	launch_clone zkfsd 1 && kill_member 1 && serves clone1 &&
	kill_member 3 &&
	as_super 2 create /by-clone &&
	start_member zkfsd 1 &&
	wait_for 30 "as_super 1 stat /by-clone && test -z \"\$(mode_of clone1)\"" &&
	kill_member clone1
'

test_expect_success OPENSSL 'over TLS, members that went silent come back at other addresses' '
	observers= &&
	make_authority && make_certificate server &&
	make_watched 3 sslQuorum=true "$(tls_lines ssl.quorum.)" &&
	sed -i -e "s/^syncLimit=.*/syncLimit=1000/" -e "s/=127.0.0.1:/=localhost:/" ?/zoo.cfg &&
	start_member zkfsd 1 2 3 &&
	hand_over 2 &&
	for at in 1 3
	do
		silence "$(cat $at/pid)" &&
		launch_clone zkfsd $at empty && serves clone$at &&
		kill_member $at && kill_member clone$at &&
		start_member zkfsd $at || return 1
	done &&
	! grep "Two servers" ?/log
'

test_expect_success OPENSSL 'over TLS, clones without data stay out' '
	launch_clone zkfsd 1 empty && launch_clone zkfsd 3 empty &&
	is_kept_out 1 2 && is_kept_out 3 2 &&
	soon_says clone1 "refused as a clone" && soon_says clone3 "refused as a clone"
'

test_expect_success OPENSSL 'a member finds its leader although the clone of the leader connects first' '
	kill_member clone1 && kill_member clone3 &&
	hand_over 3 &&
	kill_member 1 && rm 1/log &&
	silence "$(cat 3/pid)" &&
	launch_member zkfsd 1 && launch_clone zkfsd 3 empty &&
	wait_for 30 "grep \"server 3 is connected\" 1/log" &&
	kill -s CONT "$(cat 3/pid)" &&
	serves 1 && test "$(leader)" = 3 &&
	test -z "$(mode_of clone3)"
'

test_done
