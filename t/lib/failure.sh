# shellcheck shell=sh
# The part of the harness that finds out why a script failed.
#
# A missed deadline may mean a slow machine, so scripts/test runs that script once more. Every other
# failure is final, and so is one whose cause is unknown. A point has missed a deadline if the command
# that ended its body did:
#
#	- It returned 124, as timeout(1), wait_for and test_took_less_than do.
#	- It was Python, and ended with a TimeoutError, KazooTimeoutError or TimeoutExpired.
#
# The script stops at that point, because later points would fail for lack of what it prepares. The
# scripts test-run and test-report read two kinds of comment in the TAP:
#
#	#: reason: TEXT				after each "not ok"
#	#: only a deadline was missed		at the end

DEADLINE_MISSED=124

# Each line of a trace shows the status of the previous command, unless that is 0.
PS4='+${?#0} '

crash_names='(Aborted|Segmentation fault|Bus error|Illegal instruction|Floating point exception)'

# test_forbid_second_try REASON: a missed deadline is final in this script.
test_forbid_second_try () {
	echo "$1" >"$TEST_STATE/final"
}

# last_step: the end of the body's trace, from its last command that is not a return.
last_step () {
	test ! -e "$TEST_STATE/output" || tail -n 500 "$TEST_STATE/output" | awk '
		/^\++[0-9]* / && $2 != "return" { step = "" }
		{ step = step $0 "\n" }
		END { printf "%s", step }'
}

without_returns () {
	grep -aEv '^(\++[0-9]* return.*)?$'
}

# missed_deadline STATUS: the body that has just failed with STATUS missed a deadline. The trace shows
# the status that "|| return 1" has replaced. A TimeoutError with an errno is a result of the mount.
missed_deadline () {
	test "$1" = "$DEADLINE_MISSED" ||
	last_step | grep -qE "^\++$DEADLINE_MISSED return" ||
	last_step | without_returns | tail -n 1 |
		grep -qE '^(TimeoutError: [^[]|[a-z.]*(KazooTimeoutError|TimeoutExpired))'
}

# note_missed_deadline: Python may hang after a failed assertion, while its other threads run.
note_missed_deadline () {
	: >"$TEST_STATE/late"
	! grep -qs ^AssertionError "$TEST_STATE/output" || test_forbid_second_try "an assertion failed"
}

# failure_reason: one line with the last command and the end of its output. The messages of the
# harness's own checks need no command.
failure_reason () {
	last_step | without_returns | cut -c 1-140 | awk '
		NR == 1 && sub(/^\++[0-9]* /, "") { command = $0; next }
		{ before = last; last = $0 }
		END {
			output = (before == "" || last ~ /^waited /) ? last : before " | " last
			if (output == "")
				print (command == "" ? "the body" : command) " failed"
			else if (command ~ /^(echo|printf|wait_for) /)
				print output
			else
				print command ": " output
		}'
}

# note_crashes_in FILE: notes the failed assertions in FILE, and the crashes that a shell or zkfs reported.
note_crashes_in () {
	test -f "$1" && test -s "$1" || return 0
	grep -asE -e "^[^ ]*:[0-9]+: [^ ]*: bug: " -e "^([^ ]*: line [0-9]+: +[0-9]+ )?$crash_names" \
		-e "was killed by signal (4|6|7|8|11)\b" "$1" >>"$TEST_STATE/crashes" || :
}

# note_jobs: notes how the background jobs ended that the shell still lists. A job that failed, such as
# a checker that saw a wrong value, may be the cause of a missed deadline.
note_jobs () {
	jobs -l >"$TEST_STATE/jobs"
	sed -nE "s/^[^ ]*[-+ ]*([0-9]+) ($crash_names|Done\(13[24569]\)).*/process \1: \2/p" \
		"$TEST_STATE/jobs" >>"$TEST_STATE/crashes"
	! grep -qE 'Done\(([0-9]{1,2}|255)\)' "$TEST_STATE/jobs" ||
	test_forbid_second_try "a background job failed"
}

# report_missed_deadline: says whether the script, which has missed one, may get a second try.
report_missed_deadline () {
	echo "# the points after the missed deadline did not run"
	test "$(wc -l <"$TEST_STATE/failed")" = 1 || test_forbid_second_try "another point failed"
	test -e "$TEST_STATE/jobs" || test_forbid_second_try "it is unknown how the background jobs ended"
	if test -e "$TEST_STATE/final"
	then
		echo "# there is no second try, because $(cat "$TEST_STATE/final")"
	else
		echo "#: only a deadline was missed"
	fi
}
