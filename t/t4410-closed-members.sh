#!/bin/sh
test_description='a closed ensemble admits only servers with a member row, and keeps its quorum'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/closed.sh"

test_skip_file_without OPENSSL

# close_with ROW...: and the rows of the first two members.
close_with () {
	cli 1 grants -enforce --force server-1 member server-2 member "$@"
}

# A server's view of the ensemble can lag.
hand_over () {
	wait_for 30 "cli $1 handover $1; test \"\$(leader)\" = $1"
}

test_expect_success 'closing needs every member to be known, and to have a row' '
	make_certified 4 commitLogCount=1 &&
	configure 1 1 2 3 && configure 2 1 2 3 && configure 3 1 2 3 &&
	: >1/data/initialize && : >2/data/initialize &&
	start_member zkfsd 1 2 &&
	test_fails_with "server 3 has not been in contact" close_with &&
	start_member zkfsd 3 && stop_member 3 &&
	test_fails_with "zkcli grant server-3 member" close_with
'

test_expect_success 'closing needs a row for a joiner too' '
	start_member zkfsd 4 &&
	test_fails_with "zkcli grant server-4 member" close_with server-3 member &&
	stop_member 4 && rm -r 4/data/zkfs-1
'

test_expect_success 'a member that was down during the closing comes back, and is closed' '
	close_with server-3 member &&
	test_equal 1 "$(format_of 3/data)" &&
	start_member zkfsd 3 &&
	test_equal "100 100 100" "$(for at in 1 2 3; do format_of $at/data; done | xargs)"
'

test_expect_success 'a joiner without a row gets nothing, and the log names the grant' '
	launch_member zkfsd 4 &&
	logs "$(leader)" "lacks a grant: zkcli grant server-4 member" &&
	stays_without 4 first-secret &&
	test_fails_with "zkcli grant server-4 member" cli 1 reconfig -add "$(line_of 4)"
'

test_expect_success 'with the row it gets a snapshot, which closes its store' '
	lead=$(leader) && down=$(all_but "$lead" | head -n 1) && stop_member "$down" &&
	wait_for 20 "tree_is_written $lead" &&
	cli "$lead" grant server-4 member && serves 4 &&
	test_grep "is sent a snapshot" "$lead/log" &&
	test_equal 100 "$(format_of 4/data)" &&
	cli 4 reconfig -add "$(line_of 4)"
'

test_expect_success 'a member whose table lacks the new row follows the new member' '
	hand_over 4 &&
	start_member zkfsd "$down" &&
	test_equal 4 "$(leader)" && cli "$down" get /first-secret
'

test_expect_success 'neither the leader nor the working quorum can be revoked' '
	test_fails_with "server 4 is the leader" cli 1 revoke server-4 &&
	test_fails_with "would be no quorum" cli 1 revoke server-1 server-2 &&
	stop_member 3 &&
	wait_for 20 "four_letter $(cat 4/port) mntr | grep \"synced_followers.2\"" &&
	test_fails_with "would be no quorum" cli 1 revoke server-2 &&
	start_member zkfsd 3
'

test_expect_success 'a voter loses its row only by a revocation' '
	test_fails_with "could still vote" cli 1 revoke server-3 member
'

test_expect_success 'a renewed certificate of the same name is admitted' '
	stop_member 3 && certify 3 server-3 && start_member zkfsd 3
'

test_expect_success 'a revoked member is dropped at once, and its votes are refused' '
	forget_log 1 2 4 &&
	cli 1 revoke server-3 && began=$(now_ms) &&
	logs 4 "server 3 is refused, because it has the certificate of server-3, which is revoked" &&
	test_took_less_than 2000 "$began" &&
	stays_without 3 second-secret &&
	logs 1 "server 3 has the certificate of server-3, which is revoked; closed"
'

test_expect_success 'it makes no quorum after restarts, even with a renewed certificate' '
	stop_ensemble && certify 3 server-3 && forget_log 1 2 &&
	for at in 1 2 3; do launch_member zkfsd $at || return 1; done &&
	logs 1 "server-3, which is revoked; closed" && logs 2 "server-3, which is revoked; closed" &&
	wait_for 20 "four_letter $(cat 2/port) srvr | grep -i \"not currently serving\"" &&
	test -z "$(leader)" &&
	start_member zkfsd 4 && serves 1 && serves 2 &&
	stays_without 3 third-secret
'

test_expect_success 'its host comes back under a new name' '
	stop_member 3 && certify 3 server-5 &&
	cli 1 grant server-5 member && start_member zkfsd 3 &&
	cli 3 get /third-secret
'

test_expect_success 'a removed member follows until its row goes' '
	hand_over 1 &&
	cli 1 reconfig -remove 4 && stop_member 4 &&
	sed -i /^dynamicConfigFile/d 4/zoo.cfg && configure 4 1 2 3 4 && start_member zkfsd 4 &&
	cli 1 revoke server-4 member &&
	logs 1 "server 4 is refused, because it lacks a grant" &&
	stays_without 4 fourth-secret
'

test_expect_success 'a leader is not followed if it shows a revoked certificate on its quorum port' '
	stop_member 3 && cp tls/3.pem tls/dialer.pem && certify 3 server-3 && forget_log 1 &&
	echo "ssl.quorum.client.keyStore.location=$PWD/tls/dialer.pem" >>3/zoo.cfg &&
	start_member zkfsd 3 &&
	wait_for 30 "cli 1 handover 3; grep \"not followed\" 1/log" &&
	logs 1 "server 3 is not followed, because it has the certificate of server-3" &&
	stop_member 3 && certify 3 server-5 && start_member zkfsd 3 && serves 1 && serves 2
'

test_expect_success 'after an opening it is admitted, and all stores have the old format' '
	cli 1 grants -open --force && serves 4 &&
	for at in $members; do wait_for 10 "test \$(format_of $at/data) = 1" || return 1; done
'

# Each server has an address of its own, because observerMasterPort is the same on all.
server_line () {
	line_role=participant
	! observes "$1" || line_role=observer
	echo "server.$1=127.0.0.$1:$(cat "$2/quorum_port"):$(cat "$2/election_port"):$line_role"
}

test_expect_success 'an observer master drops an observer whose row goes, and it gets no vote' '
	stop_ensemble && rm -r 1 2 3 4 tls && free_port && observers=4 &&
	make_certified 4 "observerMasterPort=$ret_port" enforce.auth.enabled=true \
		enforce.auth.schemes=grants "grants.initial=$(printf "server-%s member " 1 2 3 4)" &&
	start_member zkfsd 1 2 3 4 &&
	master=$(four_letter "$(cat 4/port)" mntr | sed -n "s/^zk_observer_master_id.//p") &&
	test_equal follower "$(mode_of "$master")" &&
	cli 1 revoke server-4 member &&
	logs "$master" "server 4 is refused, because it lacks a grant" &&
	stays_without 4 fifth-secret &&
	test_fails_with "zkcli grant server-4 member" \
		cli 1 reconfig -add "$(line_of 4 | sed s/observer/participant/)" &&
	cli 1 grant server-4 member && serves 4
'

test_expect_success "root on a member needs no client's certificate for the status and a backup" '
	"$builddir/zkfsd" --status 1/zoo.cfg &&
	"$builddir/zkfsd" --backup copy 1/zoo.cfg && test_equal 100 "$(format_of copy)"
'

test_done
