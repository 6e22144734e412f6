#!/bin/sh
test_description='scripts/test --explore reports each failure with a command that replays it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# stub PATH COMMANDS: a program in the build directory "stubs".
stub () {
	mkdir -p "$(dirname "stubs/$1")" &&
	printf '#!/bin/sh\n%s\n' "$2" >"stubs/$1" &&
	chmod +x "stubs/$1"
}

outside () {
	env -u TEST_STATE -u TEST_WORK -u TEST_SERVER -u TEST_FLAGS -u builddir "$@"
}

# explore SECONDS PARTS: writes the file "report", and has the status of scripts/test.
explore () {
	rm -rf results &&
	outside TEST_ONLY="$2" "$srcdir/scripts/test-explore" "$1" results stubs stubs >report &&
	"$srcdir/scripts/test-report" results >>report
}

# replay_fails: the command in the report fails, with its output in the file "replayed".
replay_fails () {
	test_grep "^0 passed, 1 failed, 0 skipped$" report &&
	test_status 1 outside sh -c "$(sed -n 's/^    repeat: //p' report) >replayed 2>&1"
}

test_expect_success 'bad minutes and other options are refused' '
	for minutes in "" 0 -1 08 1.5 ten --ci 99999999999999999999
	do
		test_fails_with "number of minutes" "$srcdir/scripts/test" --explore $minutes ||
			return 1
	done &&
	test_fails_with usage "$srcdir/scripts/test" --explore 1 --resume &&
	test_fails_with usage "$srcdir/scripts/test" --ci --explore 1
'

test_expect_success 'each run has new seeds of every story, and counts them' - <<\EOT
	stub t/sim/zabsim 'echo "$* " >>calls; echo "$4 seeds: fine"' &&
	explore 0 zabsim &&
	test_grep "zabsim: $(wc -l <stubs/calls) new seeds" report &&
	stories=$(sed -n 's/.*\.name = "\([a-z-]*\)".*/\1/p' "$srcdir/t/sim/scenario/story.c" |
		grep -vx any) &&
	for story in $stories
	do
		test_grep "--story $story " stubs/calls || return 1
	done &&
	explore 0 zabsim &&
	test_equal "" "$(sort stubs/calls | uniq -d)"
EOT

test_expect_success 'a part that explores nothing fails, and so does a choice of no part' '
	stub t/sim/zabsim true &&
	test_status 1 explore 0 zabsim-any &&
	test_grep "^FAILED .* it explored nothing" report &&
	test_fails_with "matches no part" explore 0 nothing
'

test_expect_success 'a deliberate bug in the core is found, and replayed with the same message' '
	stub t/sim/zabsim "exec \"$builddir/t/sim/zabsim\" --mutation ack-early \"\$@\"" &&
	test_status 1 explore 200 zabsim-new &&
	replay_fails &&
	test -s replayed &&
	tail -n 3 results/explore/zabsim-new.log | grep -qxF "$(tail -n 1 replayed)"
'

test_expect_success 'the input that breaks a fuzzer is kept and replayed' - <<\EOT
	stub t/fuzz/fuzz-txn '
		for word
		do
			case $word in
			-artifact_prefix=*) echo poison >"${word#*=}crash-1f"
				echo "Test unit written to ${word#*=}crash-1f" ;;
			*crash-1f) cat "$word" ;;
			esac
		done
		exit 1' &&
	test_status 1 explore 0 fuzz-txn &&
	replay_fails &&
	test_equal poison "$(cat replayed)"
EOT

test_done
