#!/bin/sh
test_description="the README's three nodes form and take writes; t4391 continues from there"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/day-hosts.sh"
. "$srcdir/t/lib/day-start.sh"

test_expect_success 'every node has all acknowledged writes' '
	stop_writer &&
	all_is_well
'

test_done
