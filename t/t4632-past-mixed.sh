#!/bin/sh
test_description='authors and erases beside members that know neither'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
test_with_recent_apache
test_skip_file_without APACHE

on () {
	server_addr=$(address_of "$1")
}

test_expect_success 'the author of a write through an Apache follower is known' '
	SERVER_JVMFLAGS=-Dzookeeper.$super_digest &&
	make_ensemble 3 &&
	echo "$super_digest" | tee -a 1/zoo.cfg >>2/zoo.cfg &&
	launch_member zkfsd 1 && launch_member zkfsd 2 &&
	start_member apache 3 &&
	serves 1 && serves 2 &&
	let_lead 2 &&
	on 3 &&
	lines "create /key hunter2" "set /key harmless" | as alice &&
	on 1 &&
	as super log /key >out &&
	test_equal 2 "$(grep -c "from 127.0.0.1 as digest:alice$" out)"
'

test_expect_success 'Apache is asked without harm, and its clients cannot erase' '
	on 3 &&
	lines "log /key" "revert /key 1s" "erase /key" "get /key" | test_status 1 cli >out 2>err &&
	test_equal 3 "$(grep -c "keeps no history" err)" &&
	test_grep harmless out &&
	test_fails_with "nsufficient permission" cli create /zookeeper/erased
'

test_expect_success 'zkcli goes from Apache to a member with history' '
	server_addr=$(address_of 3),$(address_of 1) &&
	zxid=$(cli stat /key | sed -n "s/^cZxid = //p") &&
	wait_for 30 "cli get /zookeeper/at/$zxid/key >out 2>err && grep \"Using the history\" err" &&
	test_grep hunter2 out &&
	wait_for 30 "cli log /key >out 2>err && grep \"keeps no history\" err" &&
	test_equal 2 "$(grep -c /key out)"
'

test_expect_success 'Apache reads its log again, and an erase passes through it as the leader' '
	stop_member 3 &&
	start_member apache 3 &&
	let_lead 3 &&
	on 1 &&
	cli set /key hunter2 &&
	at=/zookeeper/at/$(now) &&
	as alice set /key later &&
	as super log /key >out &&
	head -n 1 out >newest &&
	test_grep "by session 0x[0-9a-f]*$" newest &&
	test_equal hunter2 "$(cli get "$at/key")" &&
	as super erase /key &&
	on 2 &&
	cli sync / &&
	test_fails_with "was erased" cli get "$at/key" &&
	never_a_mismatch
'

test_expect_success 'under an Apache leader, status shows the history of each listed zkfsd' '
	server_addr=$(address_of 1),$(address_of 2) &&
	test_equal 2 "$(cli status | grep -c "^History of server [12]: .*retention")"
'

test_done
