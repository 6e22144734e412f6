#!/bin/sh
test_description='the simulator of the mount catches deliberate bugs'
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/sim.sh"
test_skip_file_without MOUNTSIM

mutate () {
	"$PYTHON" -B "$srcdir/t/model/mutate.py" "$@"
}

test_expect_success 'each bug applies to the source' '
	names=$(mutate list-simulated)
'

for name in $names
do
	test_expect_success "a seed catches $name" '
		mutate catch "$name"
	'
done

test_done
