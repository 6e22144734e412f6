#!/bin/sh
test_description='zkrun lock treats a command as flock and tini do, or zkrun(1) says why not'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers

prereq_TINI () { needs_program tini; }
test_skip_file_without FUSE,TINI
. "$srcdir/t/lib/zkrun.sh"

# compared PART: checks that part of the table in compared.py.
compared () {
	env --default-signal "$PYTHON" "$srcdir/t/lib/compared.py" "$@"
}

test_expect_success 'the table and the manual name the same differences' '
	compared manual
'

test_expect_success 'jobs, daemons and start scripts end as the table says' '
	start_server && mount_zkfs m1 && compared commands
'

test_expect_success 'each signal arrives once, whether it is sent to the process or to its group' '
	compared signals
'

test_expect_success 'job control works in an interactive shell' '
	compared terminal
'

test_done
