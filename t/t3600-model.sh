#!/bin/sh
test_description='a model of the mount: with rivals and lost frames, each change takes effect once or reports that it may not have'
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=7200}"
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# MODEL_SEED and MODEL_ROUNDS choose another run; t/model/play.py says what a seed decides.
seed=${MODEL_SEED-1}
rounds=${MODEL_ROUNDS-${TEST_LONG:+500}}
: "${rounds:=30}"

# play SEED PORT...
play () {
	play_seed=$1
	play_unknown=logged
	test "$TEST_SERVER" = apache || play_unknown=never
	shift
	"$PYTHON" -B "$srcdir/t/model/play.py" "$builddir/zkfs" "$play_seed" "$rounds" \
		"$play_unknown" "$@"
}

test_expect_success 'the checker rejects lost updates, double writes and false errors' '
	"$PYTHON" -B "$srcdir/t/model/history.py"
'

test_expect_success 'every history of three mounts of one server keeps the promises' '
	start_server server maxSessionTimeout=60000 &&
	play "$seed" "$server_port"
'

test_expect_success 'so does every history with a login and nocto' '
	(export MODEL_OPTIONS=auth=digest:tester:secret,nocto && play "$((seed + 2))" "$server_port") &&
	stop_server
'

# Here a late request reaches another server than the one that has the session.
if test "$TEST_SERVER" = zkfsd || test -n "${TEST_LONG-}"
then
	test_expect_success 'so does every history in an ensemble' '
		make_ensemble 3 maxSessionTimeout=60000 &&
		start_member "$TEST_SERVER" 1 2 3 &&
		play "$((seed + 1))" $(cat 1/port 2/port 3/port)
	'
fi

test_done
