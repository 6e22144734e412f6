#!/bin/sh
test_description='a few seeds of each simulator, for make quick; t2200 and t2210 run many'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/sim.sh"

simulator=$builddir/t/sim/zabsim
test_expect_success 'the consensus core keeps its invariants in 50 seeds' '
	holds 50
'

test_expect_success 'its simulator finds a deliberate bug' '
	finds 60 ack-early
'

simulator=$builddir/t/sim/replicasim
test_expect_success 'whole replicas and their clients keep their invariants in 50 seeds' '
	holds 50
'

test_expect_success 'they do so through failovers that keep the connections' '
	holds "${FAILOVER_SEEDS:-20}" --story failovers
'

test_expect_success 'no read lease hides a write that has returned' '
	holds 20 --readers
'

test_expect_success 'their simulator finds a deliberate bug' '
	finds 60 close-unapplied
'

test_done
