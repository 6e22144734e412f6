#!/bin/sh
test_description="the README's nodes and the manual's procedures, on four hosts without systemd"
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/day-hosts.sh"
. "$srcdir/t/lib/day.sh"
test_done
