#!/bin/sh
test_description='one server becomes three, five, and one again under load, with zkfsd alone and mixed with Apache'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
test_with_recent_apache
# Members 2 and 4 are of the kind that the run is for; the others are zkfsd.
test_on_both_servers
test_skip_file_without KAZOO

SERVER_JVMFLAGS="-Dzookeeper.DigestAuthenticationProvider.superDigest=$super"

# goes_on: the voters are those of $voters, and commit what the load writes.
goes_on () {
	all_have_voters "$voters" "$voters" &&
	wait_for 30 'seen=$(zxid_of "$(leader)") && test -n "$seen"' &&
	wait_for 30 'now=$(zxid_of "$(leader)") && test $((${now:-0} - seen)) -gt 200'
}

# add EVEN ODD: these two start, and become voters in one step.
# shellcheck disable=SC2086 # one word a member
add () {
	configure "$1" $voters "$1" && start_member "$TEST_SERVER" "$1" &&
	configure "$2" $voters "$2" && start_member zkfsd "$2" &&
	reconfigure 1 "$(line_of "$1"),$(line_of "$2")" "" &&
	voters="$voters $1 $2" &&
	goes_on
}

# remove_leader: and one of its followers with it. Both go on without a vote.
# shellcheck disable=SC2086 # one word a member
remove_leader () {
	old=$(leader) &&
	printf '%s\n' $voters | grep -vx "$old" >others &&
	reconfigure "$old" "" "$old,$(tail -n 1 others)" &&
	voters=$(sed '$d' others | paste -s -d ' ') &&
	wait_for 30 'now=$(leader) && test "$now" != "$old"' &&
	goes_on
}

test_expect_success 'one serves, and sessions write' '
	client_parts=yes make_ensemble 5 reconfigEnabled=true standaloneEnabled=false \
		"DigestAuthenticationProvider.superDigest=$super" &&
	voters=1 && configure 1 1 &&
	start_member zkfsd 1 &&
	start_load 4
'

test_expect_success 'it grows to three, and to five' '
	add 2 3 &&
	add 4 5
'

test_expect_success 'it shrinks to three, and to one, each time without its leader' '
	remove_leader &&
	remove_leader
'

test_expect_success 'nothing that was answered is lost, and no session' '
	end_load &&
	test_equal 0 "$(loaded expired)" &&
	prove_load &&
	no_mismatch
'

test_done
