#!/bin/sh
test_description="zkfsd joins Apache's running ensemble in each role; t4100 adds faults and load"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_with_recent_apache
test_skip_file_without APACHE,KAZOO

# takes_part N ROLE: that member has the role, and a write through it reaches every member.
takes_part () {
	test_equal "$2" "$(mode_of "$1")" &&
	zk_at "$1" create "/by-$2" value &&
	same_trees
}

test_expect_success 'as a follower and as an observer' '
	observers=4 && make_ensemble 4 &&
	start_member apache 1 2 && zk_at 1 create /earlier value &&
	start_member zkfsd 3 4 &&
	takes_part 3 follower && takes_part 4 observer
'

test_expect_success 'as the leader' '
	let_lead 3 && takes_part 3 leader &&
	test_equal value "$(zk_at 3 get /earlier)"
'

test_done
