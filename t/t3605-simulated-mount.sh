#!/bin/sh
test_description='the real mount between simulated servers and a simulated kernel: seeds'
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=1800}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/sim.sh"
test_skip_file_without MOUNTSIM

simulator=$builddir/t/sim/mountsim

seeds=${MOUNTSIM_SEEDS:-100}
test -z "${TEST_LONG-}" || seeds=10000

# has_met WHAT...: the seeds that were run have counted each of these.
has_met () {
	for what
	do
		grep -q " [1-9][0-9]* ${what}[,;]" out || { echo "no $what"; cat out; return 1; }
	done
}

test_expect_success 'no read is old, no event is lost, each request is answered, and memory is bounded' '
	holds "$seeds"
'

test_expect_success 'the seeds meet the faults' '
	has_met "breaks in flight" outages silences pauses expiries crashes "server pauses" restores \
		"old copies" interrupts forgets prunes "barrier timeouts"
'

test_expect_success 'they make the changes and the checks, with both kinds of watches' '
	has_met creates sets deletes "ACL changes" "own changes" "seeds with watch=nodes" \
		"cached names" "cached attributes" retries "reads judged" events "copies compared" \
		"audits of a full cache"
'

test_expect_success 'the same seed is the same run, byte for byte' '
	seed_is_a_run
'

test_expect_success 'a seed does not depend on those before it' '
	"$simulator" --seed 7 --seeds 3 --hash | grep "^seed 9:" >expected &&
	"$simulator" --seed 9 --hash | grep "^seed 9:" >actual &&
	test_cmp expected actual
'

test_done
