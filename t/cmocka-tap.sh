#!/bin/bash
# cmocka-tap.sh PROGRAM [ARG...]: runs a test program, and exits as it does. cmocka 1.1.5 writes
# "not ok" for a test that was skipped, which in TAP is a failure; that becomes "ok".
set -o pipefail
"$@" | sed -u 's/^not \(ok [0-9]* # SKIP \)/\1/'
