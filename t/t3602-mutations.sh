#!/bin/sh
test_description='the generated test catches deliberate bugs in the mount'
: "${TEST_TIMEOUT:=3000}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_with_recent_apache
test_skip_file_without APACHE,FUSE,KAZOO,NETNS,TMPFS

mutate () {
	"$PYTHON" -B "$srcdir/t/model/mutate.py" "$@"
}

test_expect_success 'each bug applies to the source' '
	names=$(mutate list)
'

for name in $names
do
	test_expect_success "a seed catches $name" '
		mutate catch "$name"
	'
done

test_done
