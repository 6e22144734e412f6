#!/bin/sh
test_description='the consensus core in a simulated world that breaks: seeds, and faults that must be found'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/sim.sh"

simulator=$builddir/t/sim/zabsim

# How many seeds: a number of ones own, or many with TEST_LONG.
seeds=${ZABSIM_SEEDS:-1000}
test -z "${TEST_LONG:-}" || seeds=6000

test_expect_success 'seeds of three and five voters, with and without observers' '
	holds "$seeds"
'

test_expect_success 'seeds of one voter, of two, and of four' '
	holds $((seeds / 2)) --servers 1+1 &&
	holds $((seeds / 10)) --servers 2+1 &&
	holds $((seeds / 10)) --servers 4+0
'

test_expect_success 'seeds in which things break for long' '
	holds $((seeds / 20)) --seed 100001 --ms 30000
'

# tells STORY: a tenth of the seeds, with what lies behind the ensemble in all of them.
tells () {
	holds $((seeds / 10)) --story "$1"
}

test_expect_success 'a leader serves within ticks of a quorum being started, and all others follow' '
	tells starts
'

test_expect_success 'a leader whose disk does not write gives up the lead in syncLimit' '
	tells stalled
'

test_expect_success 'a connected quorum writes in time, whatever the rest of the network does' '
	tells severed &&
	holds $((seeds / 5)) --story severed --servers 5+0
'

test_expect_success 'it does so too if followers lose their leader at different times' '
	holds $((seeds / 5)) --story severed-twice --servers 5+0
'

# The bound allows for one election. In this seed the second fault lets a server win that too few
# can follow, and two more candidates then withdraw in turn. No safety rule is broken.
test_expect_success 'a known seed of that story misses the bound' '
	test_status 1 "$simulator" --seed 5458 --story severed-twice --servers 5+0 >out &&
	test_grep "a quorum is connected, and has not written" out
'

test_expect_success 'no lease outlasts its leader' '
	tells failovers
'

test_expect_success 'static server lines change one server at a time, and there is one history' '
	tells resized
'

test_expect_success 'disks of an earlier ensemble never serve, and end no epoch' '
	tells earlier
'

test_expect_success 'a server whose addresses lead to another ensemble changes nothing on either side' '
	tells misdirected
'

test_expect_success 'an ensemble grows from a single server, and has its data' '
	tells grown
'

test_expect_success 'an ensemble is restored from copies' '
	tells copies
'

test_expect_success 'a copy does not count as a member because its vote is late' '
	"$simulator" --seed 954 --story copies --servers 5+0 --trace >out &&
	test_grep "has not voted yet" out
'

test_expect_success 'a minority that lost the others does not serve what it has' '
	tells survivors
'

test_expect_success 'damaged members get their data back from a sound quorum, or wait' '
	tells damaged && tells mostly-damaged
'

test_expect_success 'a member that has dropped a commit waits for all voters, but not for long' '
	tells torn
'

test_expect_success 'an old copy of a voter elects no leader, and moved voters keep every write' '
	tells old-copy && tells moved
'

test_expect_success 'voters without their logs get data from a quorum, or wait for those logs' '
	tells logless
'

test_expect_success 'two single servers with data are no ensemble, and keep it' '
	tells two-alone
'

test_expect_success 'members change again and again, and nothing is lost' '
	tells reconfigured
'

test_expect_success 'the pauses after failed elections do not keep the voters apart' '
	"$simulator" --seed 679462130 --story reconfigured
'

test_expect_success 'a paused observer may enter an epoch whose leader has since truncated its log' '
	"$simulator" --seed 935874232 --story new
'

test_expect_success 'a run of no seeds is refused' '
	test_fails_with usage "$simulator" --seeds 0
'

test_expect_success 'the same seed is the same run, byte for byte' '
	seed_is_a_run
'

test_expect_success 'there are mutations, and one that does not exist is refused' '
	has_mutations 20
'

# The story that is about what a mutation undoes.
story_of () {
	case $1 in
	ignore-marks) echo earlier ;;
	follow-any-leader|admit-any-learner) echo misdirected ;;
	damaged-form|damaged-is-member) echo mostly-damaged ;;
	torn-votes-at-once) echo torn ;;
	old-copy-votes) echo old-copy ;;
	logless-form) echo logless ;;
	lagging-leads) echo survivors ;;
	yield-to-old-disk|forming-ends-early|replace-alone) echo left-out ;;
	wait-for-gone) echo starts ;;
	never-withdraw) echo severed ;;
	ignore-election) echo severed-twice --servers 5+0 ;;
	lease-without-quorum|trunc-to-applied|keep-old-tail|skip-own-promise) echo failovers ;;
	new-lines-suffice) echo resized ;;
	stalled-leads) echo stalled ;;
	old-quorum-suffices|activate-early|reconfig-before-logged) echo reconfigured ;;
	*) echo new ;;
	esac
}

for mutation in $(mutations_to_find)
do
	test_expect_success "a core with the fault $mutation is found out" "
		finds 600 $mutation --story $(story_of "$mutation")
	"
done

test_expect_success 'the world breaks enough for broken promises to lose data' '
	finds 60 minority --story new --consequences &&
	finds 60 observer-counts --story new --consequences &&
	finds 2000 empty-votes --seed 501 --story new --consequences &&
	finds 60 apply-tail-at-restart --story new --consequences
'

test_expect_success 'what a seed finds is found again by the command that it prints' '
	finds_again ack-early
'

test_done
