#!/bin/sh
test_description='Apache followers that lose the end of an epoch (ZOOKEEPER-4541): prevention and repair'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/takeover.sh"
test_skip_file_without KAZOO
test_skip_file_without APACHE

# waits_for_apache COMMAND...: it takes the leader two seconds while member 1 acknowledges nothing.
waits_for_apache () {
	wait_for 60 "status_at 2 && test \$status = 0" &&
	kill -STOP "$(cat 1/pid)" &&
	as_super 2 set / unacknowledged &&
	began=$(date +%s%3N) &&
	"$@" &&
	ended=$(date +%s%3N) &&
	kill -CONT "$(cat 1/pid)" &&
	test $((ended - began)) -ge 1900
}

test_expect_success 'a handover waits for an Apache follower, but not for ever' '
	make_watched 3 preAllocSize=64 &&
	sed -i "s/^syncLimit=.*/syncLimit=60/" ?/zoo.cfg &&
	touch 2/data/initialize 3/data/initialize &&
	start_member zkfsd 2 3 &&
	start_member apache 1 &&
	test "$(leader)" = 3 &&
	waits_for_apache as_super 2 handover 2 &&
	test "$(mode_of 2)" = leader
'

test_expect_success 'so does a clean stop' '
	waits_for_apache stop_member 2 &&
	stop_member 1 &&
	start_member zkfsd 2
'

test_expect_success 'a takeover gets the znodes that the follower has lost, and status says so' '
	rm -r 1/data/version-2 &&
	start_member apache 1 &&
	seq -f "create /n%g" 10 29 | "$zkcli" -q -server "$(address_of 2)" &&
	hand_over $((5 - $(leader))) &&
	as_super 1 create /later &&
	stop_member 1 &&
	apache_data lose 1/data /n20 &&
	start_member zkfsd 1 &&
	test_grep "digest mismatch: from zxid" 1/log &&
	as_super 1 stat /n29 &&
	same_trees &&
	wait_for 30 "status_at 2 && test \$status = 0 && says replaced-tree"
'

test_done
