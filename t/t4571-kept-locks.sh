#!/bin/sh
test_description='with the default timeouts, a holder keeps its lock when any one server fails'
: "${TEST_TIMEOUT:=1500}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/cluster.sh"

# faults KIND...: four faults of each kind.
faults () {
	for kind
	do
		echo "$kind:own $kind:leader $kind:own $kind:follower"
	done
}

test_expect_success 'zkrun keeps its command running through 20 kills and 20 silences' '
	in_cluster holders.py clients zkrun $(faults kill freeze kill cut kill sever kill freeze kill cut)
'

# A cut would take the mount of a node with it, and a node delays the restart after repeated kills.
test_expect_success 'it keeps its command running on nodes' '
	in_cluster holders.py nodes zkrun $(faults kill freeze sever)
'

test_expect_success 'flock -n keeps succeeding for the holder' '
	in_cluster holders.py clients flock $(faults kill freeze cut sever)
'

test_expect_success 'flock -n keeps succeeding on nodes' '
	in_cluster holders.py nodes flock $(faults kill freeze sever)
'

test_done
