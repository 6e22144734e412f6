#!/bin/sh
test_description='a voter without a row forms a quorum on its configured host, and on no other'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/closed.sh"

test_skip_file_without OPENSSL

restore_all () {
	stop_ensemble &&
	for restore_at in 1 2 3
	do
		zkfsd --restore "$1" $restore_at/zoo.cfg >$restore_at/restored || return 1
	done
}

test_expect_success 'a backup is taken, and then a member is replaced' '
	make_certified 3 enforce.auth.enabled=true enforce.auth.schemes=grants \
		"grants.initial=server-1 member server-2 member server-3 member" &&
	sed -i "s/^server\.3 *= *[^:]*/server.3=127.0.0.3/" [1-3]/zoo.cfg &&
	start_member zkfsd 1 2 3 && cli 1 create /old value &&
	zkfsd --backup before 1/zoo.cfg &&
	stop_member 3 && wait_for 30 "leader | grep ." && serves 1 && serves 2 &&
	cli 1 revoke server-3 && cli 1 grant server-4 member &&
	zkfsd --backup after 1/zoo.cfg &&
	certify 3 server-4 && start_member zkfsd 3
'

test_expect_success 'the restored ensemble serves, although its table lacks that member' '
	restore_all before && test_grep "kept: server-3 revoked (a voter" 1/restored &&
	test_grep "repeat it: zkcli grant server-4 member$" 1/restored &&
	start_member zkfsd 1 2 3 &&
	test_equal value "$(cli 3 get /old)" &&
	cli 1 grants >table && ! grep server-4 table && test_grep "^server-3 *revoked" table
'

test_expect_success 'the grants can be changed while that member leads' '
	{ test "$(leader)" = 3 || cli 1 handover 3; } && wait_for 20 "test \"\$(leader)\" = 3" &&
	serves 1 && cli 1 grant web1 read /old &&
	test_fails_with "server 3 is the leader" cli 1 revoke server-4
'

test_expect_success 'the certificate of another host does not pass for a voter' '
	stop_member 3 && wait_for 30 "leader | grep ." && serves 1 && serves 2 && forget_log 1 &&
	subject=/CN=web1 make_certificate 3 IP:127.0.0.1 && launch_member zkfsd 3 &&
	logs 1 "server 3 lacks a grant: zkcli grant web1 member" &&
	stays_without 3 secret
'

test_expect_success 'a voter that has lost a revocation with its disk is refused until it is empty' '
	certify 3 server-4 && restore_all before &&
	wipe 3 && zkfsd --restore before 3/zoo.cfg >3/restored && forget_log 1 2 3 &&
	test_grep "must also keep the same revocations" 3/restored &&
	for at in 1 2 3; do launch_member zkfsd $at || return 1; done &&
	logs 1 "server 3 has another history" && logs 3 "server 1 has another history" &&
	test -z "$(mode_of 1)$(mode_of 2)$(mode_of 3)" &&
	stop_member 3 && wipe 3 && start_member zkfsd 3 &&
	cli 3 grants >table && test_grep "^server-3 *revoked" table
'

test_expect_success 'a restore warns if it revokes a member' '
	stop_ensemble && wipe 1 && zkfsd --restore before 1/zoo.cfg &&
	zkfsd --restore after 1/zoo.cfg >1/restored &&
	test_grep "The member server-3 is revoked in this data" 1/restored
'

test_done
