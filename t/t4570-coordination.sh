#!/bin/sh
test_description='recipes and locks on three hosts under a few faults; t4571 and t4572 have the rest'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/cluster.sh"

test_expect_success 'zkrun keeps its lock on nodes whose leader loses the other servers' '
	in_cluster holders.py nodes zkrun sever:leader
'

test_expect_success XATTR,RSYNC 'the recipes keep their promises through an expiry during a stop, a remount and SIGKILL' '
	in_cluster recipes.py clients --options ,timeout=4 \
		--seed 2 --faults zkrun-stopped+expiry mount-stopped scripts-killed
'

test_done
