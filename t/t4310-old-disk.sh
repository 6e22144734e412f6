#!/bin/sh
test_description='the disk of an earlier ensemble comes back beside a new one: what the new one answered stays'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

# begin_anew N...: as an operator does it.
begin_anew () {
	for anew_at
	do
		ZKFSD=$builddir/zkfsd "$srcdir/scripts/zkServer-initialize.sh" --configfile="$anew_at/zoo.cfg" \
			--myid="$anew_at" --force || return 1
	done
}

# has PATH N...: each of them has that znode, once it has caught up.
has () {
	has_path=$1
	shift
	for has_at
	do
		zk_at "$has_at" sync "$has_path" &&
		zk_at "$has_at" get "$has_path" >/dev/null || return 1
	done
}

# says N TEXT: its log has that.
says () {
	grep -q "$2" "$1/log"
}

# times_led N: how many epochs it has led.
times_led () {
	grep -c "leads epoch" "$1/log"
}

test_expect_success 'an ensemble comes to its fourth epoch, and ends' '
	make_ensemble 3 &&
	for life in 1 2 3 4
	do
		start_member zkfsd 1 2 3 &&
		zk_at 1 create "/old-$life" "" &&
		stop_ensemble || return 1
	done
'

test_expect_success 'two of its servers begin anew, and answer writes' '
	begin_anew 1 2 &&
	start_member zkfsd 1 2 &&
	zk_at 1 create /new value &&
	has /new 1 2 &&
	! zk_at 1 get /old-1
'

test_expect_success 'the third comes back with its disk: the leader stays, and both say what to do' '
	first=$(leader) &&
	led=$(times_led "$first") &&
	launch_member zkfsd 3 &&
	wait_for 30 "says 3 \"zkfs-1 in its dataDir\"" &&
	wait_for 30 "says $first \"server 3 .*zkfs-1 in its dataDir\"" &&
	test_equal "$first" "$(leader)" &&
	test_equal "$led" "$(times_led "$first")" &&
	test -z "$(mode_of 3)" &&
	zk_at "$first" create /newer "" &&
	has /new 1 2 &&
	has /newer 1 2
'

test_expect_success 'it wins none of the next elections either' '
	for life in 1 2 3 4 5
	do
		next=$(leader) &&
		kill_member "$next" &&
		start_member zkfsd "$next" &&
		test -z "$(mode_of 3)" &&
		zk_at 1 create "/life-$life" "" &&
		has /new 1 2 || return 1
	done
'

test_expect_success 'all are started at once: it does not lead, nor follow' '
	stop_ensemble &&
	launch_member zkfsd 3 &&
	start_member zkfsd 1 2 &&
	has /life-5 1 2 &&
	test -z "$(mode_of 3)"
'

test_expect_success 'what they say helps: without that data it is one of them' '
	stop_member 3 &&
	mv 3/data/zkfs-1 3/given-up &&
	start_member zkfsd 3 &&
	has /new 3 &&
	same_trees
'

test_done
