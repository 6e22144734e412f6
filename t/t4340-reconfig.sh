#!/bin/sh
test_description='an ensemble is reconfigured while it serves: it grows and shrinks, its leader goes, and nothing is lost'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"

test_skip_file_without KAZOO

test_expect_success 'three serve, and two more follow them that are to join' '
	client_parts=yes make_ensemble 5 reconfigEnabled=true "DigestAuthenticationProvider.superDigest=$super" &&
	for member in 1 2 3
	do
		configure $member 1 2 3 || return 1
	done &&
	configure 4 1 2 3 4 && configure 5 1 2 3 5 &&
	start_member zkfsd 1 2 3 &&
	start_member zkfsd 4 5 &&
	all_have_voters "1 2 3" "1 2 3 4 5" &&
	start_load 4
'

test_expect_success 'nobody but super may do it, and not without a quorum, from another version, or what no server would start with' '
	test_fails_with NoAuthError zk_at 1 run <<-\EOF &&
		zk.reconfig(joining=None, leaving="3", new_members=None)
	EOF
	test_fails_with NewConfigNoQuorumError reconfigure 1 "server.6=127.0.0.1:1:2;3,server.7=127.0.0.1:4:5;6" "1,2" &&
	test_fails_with BadVersionError zk_at 1 run <<-\EOF &&
		zk.add_auth("digest", "super:secret")
		zk.reconfig(joining=None, leaving="3", new_members=None, from_config=5)
	EOF
	test_fails_with BadArgumentsError reconfigure 2 "" "2,3" &&
	test_fails_with BadArgumentsError reconfigure 2 "$(line_of 4 | sed "s/;/|127.0.0.2:1:2;/")" "" &&
	all_have_voters "1 2 3" "1 2 3"
'

test_expect_success 'zkcli warns of a new voter that is not running, and of no other' - <<\EOT
	test_status 1 env ZKCLI_AUTH=digest:super:secret "$builddir/zkcli" -q \
		-server "127.0.0.1:$(line_of 1 | sed 's/.*[;:]//')" reconfig -remove 1,2 -add \
		"$(line_of 4),6=127.0.0.1:1:2;3,7=127.0.0.1:4:5:participant;6,8=127.0.0.1:7:8:observer;9" 2>said &&
	test "$(sed -n 's/^warning: the voter \([^ ]*\) is not running.*/\1/p' said | paste -s -d ' ')" = "6 7"
EOT

test_expect_success 'it grows to five, asked of a follower' '
	reconfigure 4 "$(line_of 4),$(line_of 5)" "" &&
	all_have_voters "1 2 3 4 5" "1 2 3 4 5" &&
	answers 1 mntr "^zk_quorum_size	5$"
'

test_expect_success 'the files have it: those that are killed come back with it' '
	ls 1/zoo.cfg.dynamic.* &&
	test_grep "^dynamicConfigFile=" 1/zoo.cfg &&
	! grep "^server" 1/zoo.cfg &&
	test_grep "^tickTime" 1/zoo.cfg &&
	kill_member 1 && kill_member 5 &&
	start_member zkfsd 1 5 &&
	all_have_voters "1 2 3 4 5" "1 5"
'

# is_reached AT: does somebody listen at host/port?
is_reached () {
	bash -c 'exec 3<>"/dev/tcp/$0"' "$1"
}

test_expect_success 'a member moves, and listens at all addresses, and then at one again' '
	moved=$(a_follower) && old=$(cat $moved/port) &&
	free_port && quorum=$ret_port && free_port && election=$ret_port && free_port && client=$ret_port &&
	sed -i "s/^server.$moved=.*/server.$moved=127.0.0.1:$quorum:$election:participant;$client/" servers.cfg &&
	reconfigure "$(leader)" "$(line_of $moved)" "" &&
	echo "$client" >$moved/port &&
	wait_for 20 "is_reached 127.0.0.2/$client" &&
	! is_reached "127.0.0.1/$old" &&
	answers $moved conf "^electionPort=$election$" && answers $moved conf "^quorumPort=$quorum$" &&
	sed -i "s/;$client$/;127.0.0.1:$client/" servers.cfg &&
	reconfigure "$(leader)" "$(line_of $moved)" "" &&
	wait_for 20 "! is_reached 127.0.0.2/$client" &&
	serves $moved &&
	kill_member $moved && start_member zkfsd $moved
'

test_expect_success 'a client port that is taken is told, and had as soon as it is free' '
	free_port && taken=$ret_port && mkdir other &&
	launch other "$PYTHON" -c "
import signal, socket
held = socket.create_server((\"127.0.0.1\", $taken))
print(held, flush=True)
signal.pause()" &&
	wait_for 10 "test -s other/log" &&
	sed -i "s/^\(server.$moved=.*;\).*/\1127.0.0.1:$taken/" servers.cfg &&
	reconfigure "$(leader)" "$(line_of $moved)" "" &&
	wait_for 20 "grep -q \"port $taken: Address already in use; .* clients are served at\" $moved/log" &&
	serves $moved &&
	stop_server other &&
	wait_for 20 "is_reached 127.0.0.1/$taken" &&
	echo "$taken" >$moved/port && serves $moved
'

test_expect_success 'the leader is removed: another one leads at once' '
	old=$(leader) &&
	reconfigure "$old" "" "$old" &&
	wait_for 20 "test -n \"\$(leader)\" && test \"\$(leader)\" != $old" &&
	all_have_voters "$(all_but $old | paste -s -d " ")" "1 2 3 4 5" &&
	test_grep "no longer leads, according to the new configuration" $old/log
'

test_expect_success 'it shrinks to three, and nothing that was answered is lost' '
	three=$(all_but $old | tail -n 3 | paste -s -d " ") &&
	reconfigure "$(leader)" "" "" "$(for member in $three; do line_of "$member"; done | paste -s -d ,)" &&
	all_have_voters "$three" "$three" &&
	for member in 1 2 3 4 5
	do
		case " $three " in
		*" $member "*) ;;
		*) stop_member $member || return 1 ;;
		esac
	done &&
	members=$three && hosts=$(address_of $three) &&
	end_load && prove_load &&
	never_a_mismatch
'

test_done
