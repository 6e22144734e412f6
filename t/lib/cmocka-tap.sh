#!/bin/bash
# cmocka-tap.sh PROGRAM [ARG...]: runs a test program, and exits as it does. cmocka 1.1.5 writes
# "not ok" for a test that was skipped, which in TAP is a failure; that becomes "ok".
# A program that hangs fails after TEST_TIMEOUT seconds; the long forms have no limit.
set -o pipefail
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=0}"
timeout --foreground --verbose -k 10 "${TEST_TIMEOUT:-900}" "$@" |
	sed -u 's/^not \(ok [0-9]* # SKIP \)/\1/'
