#!/bin/sh
test_description='the runner of scripts/test: what gets a second try, what is resumed, and what is reported'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

new_run () {
	rm -rf run && mkdir -p run/t && : >list
}

# add_script NAME BODY...: a script with a point for each body. It counts its tries in run/NAME.tries,
# and the command "again" succeeds from its second try on.
add_script () {
	script=$1 &&
	shift &&
	echo "t/$script.sh sh t/$script.sh" >>list &&
	{
		cat <<-END &&
			test_description=inner
			. '$srcdir/t/lib/test-lib.sh'
			echo >>'$PWD/run/$script.tries'
			again () { test "\$(wc -l <'$PWD/run/$script.tries')" -gt 1; }
		END
		printf 'test_expect_success "the claim" - <<\\BODY\n%s\nBODY\n' "$@" &&
		echo test_done
	} >"run/t/$script.sh"
}

# add_program NAME COMMANDS: the same for a test that does not use the harness.
add_program () {
	echo "t/$1 sh t/$1" >>list &&
	printf '%s\n' "echo >>$1.tries" "$2" >"run/t/$1"
}

outside () {
	env -C run -u TEST_STATE -u TEST_WORK -u TEST_SERVER -u TEST_FLAGS -u builddir "$@"
}

runner () {
	outside "$srcdir/scripts/test-run" "$PWD/run/results" "$@"
}

# reports STATUS: the report exits with STATUS. The file "end" gets its last 40 lines.
reports () {
	test_status "$1" "$srcdir/scripts/test-report" run/results >report.out &&
	tail -n 40 report.out >end
}

run_ends_with () {
	runner suite s <list && reports "$1"
}

# has_tries NAME COUNT
has_tries () {
	test_equal "$2" "$(wc -l <"run/$1.tries")"
}

# is_final REASON BODY...: that script fails the run for that reason, without a second try.
is_final () {
	reason=$1 &&
	shift &&
	new_run && add_script a "$@" && run_ends_with 1 &&
	has_tries a 1 &&
	test_grep "^FAILED s/a: .*$reason" end
}

# is_flaky BODY...: that script passes in its second try, and is reported.
is_flaky () {
	new_run && add_script a "$@" && run_ends_with 0 &&
	has_tries a 2 &&
	test_grep "^FLAKY s/a: .*a deadline passed" end
}

test_expect_success 'a run without a failure passes, and one without a result does not' - <<\EOT
	new_run && mkdir run/results && reports 1 &&
	add_script a true true && add_program p 'echo 1..1; echo "not ok 1 # SKIP it"' &&
	run_ends_with 0 &&
	test_equal '2 passed, 0 failed, 1 skipped' "$(tail -n 1 end)" &&
	! grep FLAKY report.out
EOT

test_expect_success 'a deadline that is missed once is flaky, and the first log and files are kept' - <<\EOT
	is_flaky ': >evidence && wait_for 0 again && : >prepared' 'test -e prepared' &&
	test_grep '^not ok 1' "$(sed -n 's/^FLAKY.*; see //p' end)" &&
	test -e run/results/s/a.first/files/work/evidence
EOT

test_expect_success 'timeout, a time limit, a Python timeout and a wait in a loop are deadlines' - <<\EOT
	is_flaky '{ again || timeout 0.1 tail -f /dev/null; }' &&
	is_flaky '{ again || test_took_less_than 1 0; }' &&
	is_flaky '{ again || "$PYTHON" -c "raise TimeoutError(\"timed out\")"; }' &&
	is_flaky 'for i in 1 2; do wait_for 0 again || return 1; done'
EOT

test_expect_success 'the time limit of a whole script is a deadline' - <<\EOT
	new_run && add_script a '{ again || timeout 100 tail -f /dev/null; }' &&
	sed -i '1i test -e a.tries || TEST_TIMEOUT=5' run/t/a.sh &&
	run_ends_with 0 &&
	test_grep '^FLAKY s/a: .*the file has 5 s' end
EOT

test_expect_success 'a deadline that is missed twice fails the run, also when that is resumed' - <<\EOT
	new_run && add_script a 'wait_for 0 false' && run_ends_with 1 && run_ends_with 1 &&
	has_tries a 2 &&
	test_grep '^FAILED s/a: 1 - the claim: a deadline passed: waited 0 seconds in vain for: false$' end &&
	! grep FLAKY report.out
EOT

test_expect_success 'second tries come after the other scripts, one at a time, and only three' - <<\EOT
	new_run &&
	for name in a b c
	do
		add_script $name "wait_for 0 again && echo $name >>../../../order" \
			"echo $name >>../../../order" || return 1
	done &&
	add_script z 'echo z >>../../../order' &&
	run_ends_with 0 &&
	test_equal 'z a a b b c c' "$(xargs <run/order)" &&
	test_equal 3 "$(grep -c ^FLAKY end)" &&
	add_script d 'wait_for 0 again' && run_ends_with 1 &&
	test_grep '^FAILED s/d: .*more than 3 scripts' end
EOT

test_expect_success 'a wrong value is final, also before a missed deadline or after an expected one' - <<\EOT
	wrong='{ again || test_equal right wrong; }' &&
	is_final 'expected: right | got: *wrong$' "$wrong" &&
	is_final 'got: *wrong' "$wrong" 'wait_for 0 again' &&
	is_final 'got: *wrong' "! wait_for 0 false && $wrong" &&
	is_final 'got: *wrong' "test_when_finished 'wait_for 0 again' && $wrong" &&
	is_final deadline 'echo AssertionError && wait_for 0 again' &&
	is_final 'Errno 110' '"$PYTHON" -c "raise OSError(110, \"of the mount\")"'
EOT

test_expect_success 'an abort is final, also if the test only expects some failure' - <<\EOT
	is_final Aborted '{ again || sh -c "kill -ABRT \$\$"; }' &&
	is_final 'no program crashes: .*Aborted' '! sh -c "kill -ABRT \$\$"' &&
	is_final 'no program crashes: .*Aborted' '! sh -c "kill -ABRT \$\$" 2>err' &&
	is_final 'no program crashes: .*Aborted' 'echo "kill -ABRT \$\$" >abort && wait_for 9 "! sh abort"'
EOT

test_expect_success 'a deadline that is missed after a server has crashed is final' - <<\EOT
	start="builddir='$builddir' start_zkfsd" &&
	kill='kill -s ABRT $(cat server/pid) && wait_for 20 "! test -e /proc/$(cat server/pid)"' &&
	is_final 'no program crashes: .*Aborted' "$start && $kill" 'wait_for 0 again' &&
	is_final 'no program crashes: zkfsd, .*Aborted' "($start) && $kill" 'wait_for 0 again'
EOT

test_expect_success 'so is one after an assertion, a sanitizer report or a failed background job' - <<\EOT
	is_final 'bug: ' 'echo "a.c:1: f: bug: x does not hold" >m.log && wait_for 0 again' &&
	is_final AddressSanitizer 'echo AddressSanitizer >"$TEST_STATE/sanitizer.1" && wait_for 0 again' &&
	is_final deadline '{ false & } && wait_for 20 "! alive $!" && wait_for 0 again'
EOT

test_expect_success 'simulators and test programs get no second try' - <<\EOT
	is_final deadline '. "$srcdir/t/lib/sim.sh" && wait_for 0 again' &&
	new_run &&
	add_program wrong 'printf "%s\n" 1..1 "not ok 1 - sum" "# 1 != 2"; exit 1' &&
	add_program aborts 'echo 1..1; echo "a.c:1: f: bug: x" >&2; kill -ABRT $$' &&
	run_ends_with 1 &&
	has_tries wrong 1 && has_tries aborts 1 &&
	test_grep '^FAILED s/wrong: 1 - sum: 1 != 2$' end &&
	test_grep '^FAILED s/aborts: .*status 134.*: bug: x$' end &&
	add_program hangs 'exec tail -f /dev/null' &&
	(export TEST_TIMEOUT=1 && run_ends_with 1) &&
	test_grep '^FAILED s/hangs: .*status 124' end
EOT

test_expect_success 'the end of the report has the machine, and a command that repeats the failure' - <<\EOT
	is_final 'test 1 = 2 failed$' 'seq 1000 && test 1 = 2' &&
	test_grep "$(uname -r).* load [0-9].* MiB of free disk space" end &&
	test_status 1 outside sh -c "cd / && $(sed -n 's/^ *repeat: //p' end)" &&
	has_tries a 2
EOT

test_expect_success 'the last 40 lines name every failed point, however many there are' - <<\EOT
	new_run &&
	for i in $(seq 45)
	do
		add_program p$i 'printf "%s\n" 1..3 "not ok 1 - one" "ok 2" "not ok 3 - three"' || return 1
	done &&
	run_ends_with 1 &&
	test_equal 45 "$(grep -o 's/p[0-9]* (1,3)' end | sort -u | wc -l)"
EOT

# interrupt_when FILE: starts the run, and ends it once that file exists.
interrupt_when () {
	{ outside TEST_JOBS=1 setsid sh -c 'echo $$ >group && exec "$0" "$PWD/results" suite s' \
		"$srcdir/scripts/test-run" <list & } &&
	wait_for 60 "test -s $1" &&
	kill -s TERM -- "-$(cat run/group)" &&
	wait_for 60 '! pgrep -r R,S,D -g "$(cat run/group)"'
}

test_expect_success 'an interruption gives a wrong value no second try' - <<\EOT
	new_run && add_script a again 'echo >../../../hangs && { again || tail -f /dev/null; }' &&
	interrupt_when run/hangs &&
	run_ends_with 1 && has_tries a 1 &&
	test_grep '^FAILED s/a: 1 - the claim' end &&
	runner forget-failed && run_ends_with 0
EOT

test_expect_success 'an interrupted run is resumed with the tests that have no result' - <<\EOT
	new_run &&
	add_script passes true && add_script fails again &&
	add_script interrupted '{ again || tail -f /dev/null; }' && add_script waits true &&
	interrupt_when run/interrupted.tries &&
	run_ends_with 1 &&
	has_tries passes 1 && has_tries fails 1 && has_tries interrupted 2 && has_tries waits 1 &&
	test_equal '3 passed, 1 failed, 0 skipped' "$(tail -n 1 end)"
EOT

test_expect_success 'after forget-failed, only what failed runs again' - <<\EOT
	runner forget-failed && run_ends_with 0 &&
	has_tries passes 1 && has_tries fails 2 && has_tries interrupted 2 &&
	test_equal '4 passed, 0 failed, 0 skipped' "$(tail -n 1 end)"
EOT

test_expect_success 'a step is reported, resumed and repeated as a test is' - <<\EOT
	new_run &&
	runner step absent sh -c 'echo no tool; exit 77' &&
	test_status 1 runner step lint sh -c "echo 'a.c:1: error: bad'; echo done; exit 3" &&
	test_status 1 runner step lint true &&
	reports 1 &&
	test_grep '^skipped: absent .*no tool' end &&
	test_grep '^FAILED lint: .*a.c:1: error: bad$' end &&
	test_status 3 sh -c "$(sed -n 's/^ *repeat: //p' end)" &&
	runner forget-failed && runner step lint true && reports 0
EOT

test_done
