#!/bin/sh
test_description='no test is forgotten: t/catalog or a local.mk lists each, so make check runs it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# unlisted DIR: prints the programs in the tree at DIR that their folder's local.mk does not list.
unlisted () {
	for file in "$1"/t/unit/*/test-*.c "$1"/t/fuzz/fuzz-*.c
	do
		name=${file##*/}
		grep -qE "%D%/${name%.c}( |\$)" "${file%/*}/local.mk" || echo "${file#"$1"/}"
	done
}

test_expect_success 'every unit test and fuzzer is listed' '
	unlisted "$srcdir" >actual &&
	test_cmp /dev/null actual
'

test_expect_success 'every folder of t/unit is included' '
	for list in "$srcdir"/t/unit/*/local.mk
	do
		test_grep "^include %D%/${list#"$srcdir"/t/unit/}$" "$srcdir/t/unit/local.mk" ||
			return 1
	done
'

test_expect_success 'a test that is not listed is found' '
	mkdir -p t/unit/zab t/fuzz &&
	touch t/unit/zab/test-c.c t/fuzz/fuzz-d.c &&
	echo %D%/test-c-other >t/unit/zab/local.mk &&
	echo %D%/fuzz-d >t/fuzz/local.mk &&
	echo t/unit/zab/test-c.c >expected &&
	unlisted . >actual &&
	test_cmp expected actual
'

# lines_of LEVELS: the lines of t/catalog whose level matches that expression.
lines_of () {
	grep -E "^[^# ]+ +($1) +[1-9][0-9]* +[a-][t-][z-] +[^ ]" "$srcdir/t/catalog"
}

subjects_of () {
	lines_of "$1" | awk '/^t[0-9]/ { for (i = 5; i <= NF; i++) print $i }' | sort -u
}

seconds_of () {
	lines_of "$1" | awk '{ sum += $3 } END { print sum }'
}

test_expect_success 'the catalog has one valid line for each script and each folder of programs' - <<\EOT
	lines_of 'quick|basic|ci|changed|all|package' >valid &&
	grep '^[^#]' "$srcdir/t/catalog" | test_cmp - valid &&
	(cd "$srcdir/t" && ls t[0-9]*.sh && dirname unit/*/test-*.c sim/*/test-*.c fuzz/fuzz-*.c) |
		sed 's/\.sh$//' | sort -u >expected &&
	cut -d ' ' -f 1 valid | sort | test_cmp expected -
EOT

test_expect_success 'every folder and file that the catalog names exists' - <<\EOT
	subjects=$(awk '{ for (i = 5; i <= NF; i++) if ($i != "everything") print $i }' valid | sort -u) &&
	(cd "$srcdir" && ls -d $subjects) >/dev/null
EOT

test_expect_success 'plain scripts/test has a script for every source folder' - <<\EOT
	(cd "$srcdir" && dirname src/*/*.c replica/*/*.c fs/*.c fs/*/*.c) | sort -u >folders &&
	subjects_of 'quick|basic' >covered &&
	test_equal "" "$(comm -23 folders covered)"
EOT

# At these limits, give a slow script the level "changed". t/README has the times that they stand for.
test_expect_success 'scripts/test and CI stay within their budgets of seconds' '
	test "$(seconds_of "quick|basic")" -le 800 &&
	test "$(seconds_of "quick|basic|ci")" -le 1260
'

test_expect_success 'every script may take three times as long as the catalog says' - <<\EOT
	: >too-short &&
	awk '/^t[0-9]/ { print $1, $3 }' valid | while read -r name seconds
	do
		limit=$(sed -n 's/^: "${TEST_TIMEOUT:=\([0-9]*\)}"$/\1/p' "$srcdir/t/$name.sh")
		test "${limit:-300}" -ge $((3 * seconds)) || echo "$name" >>too-short
	done &&
	test_equal "" "$(cat too-short)"
EOT

test_done
