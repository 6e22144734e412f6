#!/bin/sh
test_description='the extensions of ClickHouse Keeper beside Apache servers'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/keeper.sh"
test_with_recent_apache

test_skip_file_without APACHE,KAZOO

offers_no_writes () {
	keeper "$(port_of "$1")" <<-\EOF
		equal(zk.flags(), READ_FLAGS)
		equal(zk(multi_read(exists("/none"), descendants("/", 0))), [(3, NONODE), (507, [])])
		equal(zk(multi(ensure("/none"))), MARSHALLING)
		equal(zk(ensure("/none")), UNIMPLEMENTED)
		assert closes(zk.frame)
	EOF
}

test_expect_success 'both follow the new writes, with equal digests' '
	observers=4 &&
	make_ensemble 4 maxSessionTimeout=60000 &&
	free_port && echo "observerMasterPort=$ret_port" | tee -a 2/zoo.cfg >>4/zoo.cfg &&
	launch_member apache 1 && launch_member apache 2 &&
	start_member zkfsd 3 && serves 1 && serves 2 &&
	let_lead 3 &&
	keeper_model "$(port_of 3)" 1 100 &&
	start_member zkfsd 4 &&
	same_trees && never_a_mismatch
'

test_expect_success 'an observer behind an Apache server offers only the reads' '
	offers_no_writes 4 &&
	stop_member 4 &&
	members="1 2 3" && hosts=$(address_of $members)
'

# zkcli has no setACLIf there.
test_expect_success 'through an Apache follower, a setACL keeps attributes, and setAcl -D drops them' - <<\EOT
	server_addr=$(address_of 1) && cli="$builddir/zkcli -q -server $server_addr" &&
	$cli create /link target 'world:anyone:cdrwa,digest:zkfs=1;type=link:0:' &&
	zk run <<-\EOF &&
	from kazoo.security import OPEN_ACL_UNSAFE
	zk.set_acls("/link", OPEN_ACL_UNSAFE)
	EOF
	$cli getAcl /link >acl && test_grep type=link acl &&
	$cli setAcl -D /link world:anyone:cdrwa &&
	$cli getAcl /link >acl && test_grep anyone acl && ! grep zkfs= acl &&
	same_trees && never_a_mismatch
EOT

test_expect_success 'both read those transactions from their own logs' '
	kill_member 1 && start_member apache 1 &&
	kill_member 2 && start_member apache 2 &&
	same_trees && never_a_mismatch
'

test_expect_success 'a connection that was offered the writes ends when Apache leads' '
	let_lead 3 &&
	test_when_finished "kill -CONT $(cat 3/pid)" &&
	{
		keeper "$(port_of 3)" <<-\EOF &
			assert zk.flags() >= WRITE_FLAGS
			open("offered", "w").close()
			assert closes(zk.frame)
		EOF
	} &&
	client_pid=$! &&
	wait_for 30 "test -e offered" &&
	kill -STOP "$(cat 3/pid)" &&
	wait_for 40 "{ mode_of 1; mode_of 2; } | grep leader" &&
	kill -CONT "$(cat 3/pid)" &&
	wait $client_pid &&
	wait_for 40 "mode_of 3 | grep follower" &&
	offers_no_writes 3
'

test_expect_success 'a follower of an Apache leader offers only the reads, and keeps an equal digest' '
	let_lead 3 &&
	stop_member 2 &&
	keeper_model "$(port_of 3)" 2 5 &&
	stop_member 3 &&
	start_member apache 2 &&
	start_member zkfsd 3 &&
	test_equal 1 "$(leader)" &&
	offers_no_writes 3 &&
	no_mismatch
'

test_expect_success 'read-only mode keeps the flags of that leader' '
	restart_for_read_only 3 &&
	kill_member 2 && kill_member 1 &&
	wait_for 40 "mode_of 3 | grep read-only" &&
	echo "equal(zk.flags(), READ_FLAGS)" | keeper "$(port_of 3)"
'

test_done
