#!/bin/sh
test_description='the cost of a log grows with its output, and not with the depth of the tree'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"

# switches: how often the server's threads have gone to sleep. A reader does so for each lookup.
switches () {
	cat /proc/"$(cat server/pid)"/task/*/status | awk '/^voluntary_ctxt/ { sum += $2 } END { print sum }'
}

test_expect_success 'nested znodes cost a few lookups for each change, whatever their depth' - <<\EOT
	start_zkfsd server &&
	awk 'BEGIN { for (i = 0; i < 300; i++) print "create", path = path "/deep" }' >creates &&
	cli <creates >/dev/null 2>&1 &&
	sed "s/create \(.*\)/set \1 x/" creates | cli &&
	cli deleteall /deep &&
	before=$(switches) &&
	cli log -R /deep >out &&
	test_equal 900 "$(wc -l <out)" &&
	echo "$(($(switches) - before)) switches" &&
	test $(($(switches) - before)) -lt 9000
EOT

test_expect_success 'a page has many changes even if its first one has used up the time' - <<\EOT
	awk 'BEGIN { for (i = 0; i < 2000; i++) print "create", path = path "/d" }' | split -l 200 - part. &&
	for part in part.*
	do
		cli multi <"$part" >/dev/null 2>&1 || return 1
	done &&
	before=$(switches) &&
	cli log -R -n 30 /d >out &&
	test_equal 30 "$(wc -l <out)" &&
	echo "$(($(switches) - before)) switches" &&
	test $(($(switches) - before)) -lt 20000
EOT

test_done
