#!/bin/sh
test_description='the whole product keeps its promises in set-ups and steps that a seed chooses'
: "${TEST_TIMEOUT:=1200}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

model=$srcdir/t/model

test_skip_file_without FUSE,KAZOO,NETNS,TMPFS

# generate SEED...: appends the counts of their steps to the file counts.
generate () {
	"$PYTHON" -B "$model/generate.py" --counts counts "$@"
}

test_expect_success 'the seeds with one zkfsd pass' '
	generate 2 4 6 7 8 10 11 12 13 14 16 17 33 154
'

test_expect_success 'the seeds with an ensemble, nodes or an embedded server pass' '
	generate 1 20 24 27 28 31
'

test_expect_success 'those seeds have run every kind of step' '
	awk "/^step/ { sum[\$2] += \$3 } END { for (name in sum) print name, sum[name] }" counts >sums &&
	test_grep "^call: [1-9]" sums &&
	! grep " 0$" sums &&
	test_grep "^difference copied link: [1-9]" counts
'

test_with_recent_apache
test_expect_success APACHE "the seeds with Apache's server pass" '
	generate 3 5 9 15
'

test_done
