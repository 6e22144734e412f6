#!/bin/sh
test_description='whole replicas and their clients in a simulated world that breaks: seeds, and faults that must be found'
: "${TEST_TIMEOUT:=1200}"
test -z "${TEST_LONG-}" || TEST_TIMEOUT=1800
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/sim.sh"

simulator=$builddir/t/sim/replicasim

# How many seeds: fewer where each takes long (a build with sanitizers), many with TEST_LONG.
seeds=${REPLICASIM_SEEDS:-1000}
test -z "${TEST_LONG:-}" || seeds=20000

# count WORD: how often the seeds that were run met it.
count () {
	sed -n "s/.* \([0-9][0-9]*\) $1[,;].*/\1/p" out
}

test_expect_success 'seeds of three and five voters, with and without observers' '
	holds "$seeds"
'

test_expect_success 'they meet what they are there for' '
	for word in writes reads events moves kept expired removed unknown resolved crashes leaderships \
		snapshots installed reloads truncations wipes
	do
		test "$(count "$word")" -ge 1 || { echo "no $word"; cat out; return 1; }
	done
'

test_expect_success 'seeds of one voter, of two, and of four' '
	holds $((seeds / 12)) --servers 1+1 &&
	holds $((seeds / 12)) --servers 2+1 &&
	holds $((seeds / 12)) --servers 4+0
'

test_expect_success 'seeds with damaged disks' '
	holds $((seeds / 12)) --story damaged &&
	holds $((seeds / 12)) --story torn
'

test_expect_success 'seeds with copied directories and missing logs' '
	holds $((seeds / 24)) --story old-copy &&
	holds $((seeds / 24)) --story moved &&
	holds $((seeds / 24)) --story logless
'

test_expect_success 'no commit is expected while every client sleeps or only pings' '
	"$simulator" --seed 642302627 --story mostly-damaged
'

test_expect_success 'seeds in which memory is short' '
	holds $((seeds / 8)) --story full && test "$(count "out of memory")" -ge 1
'

test_expect_success 'seeds in which things break for long' '
	holds $((seeds / 20)) --seed 100001 --ms 30000
'

test_expect_success 'a connected quorum serves in time, whatever the rest of the network does' '
	holds $((seeds / 20)) --story severed &&
	holds $((seeds / 40)) --story severed-twice --servers 5+0
'

test_expect_success 'connections survive elections, and end before their sessions expire' '
	holds $((seeds / 5)) --story failovers
'

test_expect_success 'a server whose addresses lead to another ensemble changes nothing on either side' '
	holds $((seeds / 40)) --story misdirected
'

test_expect_success 'members change again and again, and nothing is lost' '
	holds $((seeds / 10)) --story reconfigured
'

test_expect_success 'no read lease hides a write that has returned, and no writer waits in vain' '
	holds $((seeds / 4)) --readers &&
	for word in leases denials recalls barriers timeouts
	do
		test "$(count "$word")" -ge 1 || { echo "no $word"; cat out; return 1; }
	done &&
	holds $((seeds / 10)) --readers --story failovers &&
	holds $((seeds / 20)) --readers --story reconfigured &&
	holds $((seeds / 20)) --readers --servers 1+1
'

test_expect_success 'a lone voter that has granted a lease grows into an ensemble at once' '
	"$simulator" --seed 530 --readers
'

test_expect_success 'the same seed is the same run, byte for byte' '
	seed_is_a_run
'

test_expect_success 'there are mutations, and one that does not exist is refused' '
	has_mutations 12
'

# The rules of moves, holds and leases matter in few seeds, even of their own story.
finds_mutation () {
	case $1 in
	accept-ahead) finds 1000 "$1" --story new ;;
	move-unlogged|no-barrier|renew-unconfirmed|deposed-renews|report-once)
		finds 5000 "$1" --story failovers ;;
	no-confirmation|no-orphans|hold-ignored|no-inheritance|never-blind)
		finds 1000 "$1" --readers ;;
	*) finds 240 "$1" ;;
	esac
}

for mutation in $(mutations_to_find)
do
	test_expect_success "a server with the fault $mutation is found out" "
		finds_mutation $mutation
	"
done

test_expect_success 'what a seed finds is found again by the command that it prints' '
	finds_again close-unapplied
'

test_done
