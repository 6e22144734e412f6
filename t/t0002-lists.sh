#!/bin/sh
test_description='no test is forgotten: each is in a list of a local.mk, so make check runs it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# unlisted DIR: prints the tests in the tree at DIR that their folder's local.mk does not list.
unlisted () {
	for file in "$1"/t/t[0-9]*.sh "$1"/t/unit/*/test-*.c "$1"/t/fuzz/fuzz-*.c
	do
		name=${file##*/}
		grep -qE "%D%/${name%.c}( |\$)" "${file%/*}/local.mk" || echo "${file#"$1"/}"
	done
}

test_expect_success 'every script, unit test and fuzzer is listed' '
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

test_expect_success 'every script that t/suites.mk names exists' '
	for number in $(grep -ow "t[0-9]\{4\}" "$srcdir/t/suites.mk" | sort -u)
	do
		ls "$srcdir/t/$number"-*.sh || return 1
	done
'

test_expect_success 'a test that is not listed is found' '
	mkdir -p t/unit/zab t/fuzz &&
	touch t/t1000-a.sh t/t1001-b.sh t/unit/zab/test-c.c t/fuzz/fuzz-d.c &&
	echo %D%/t1000-a.sh >t/local.mk &&
	echo %D%/test-c-other >t/unit/zab/local.mk &&
	echo %D%/fuzz-d >t/fuzz/local.mk &&
	printf "%s\n" t/t1001-b.sh t/unit/zab/test-c.c >expected &&
	unlisted . >actual &&
	test_cmp expected actual
'

test_done
