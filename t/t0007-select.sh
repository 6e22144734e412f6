#!/bin/sh
test_description='scripts/test --changed runs the tests of the folders that differ from a commit'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

prereq_GIT () { needs_program git; }
prereq_PYTHON () { needs_program python3; }
test_skip_file_without GIT,PYTHON

commit () {
	git -C top add . && git -C top -c user.name=a -c user.email=a@b commit -q -m "$1"
}

# append FILE TEXT
append () {
	mkdir -p "$(dirname "top/$1")" && echo "$2" >>"top/$1"
}

# change FILE...: only these files differ from the commit "base".
change () {
	git -C top reset -q --hard base && git -C top clean -qfd || return 1
	for file
	do
		append "$file" '# changed' || return 1
	done
}

# selects NAME...: exactly these tests, and the one that covers everything.
selects () {
	top/scripts/test-select base >selected 2>said &&
	test_equal "t1-always${1:+ $*}" "$(xargs <selected)"
}

test_expect_success 'without a change, nothing is selected' - <<\EOT
	git init -q top && mkdir top/scripts top/t && cp "$srcdir/scripts/test-select" top/scripts &&
	cat >top/t/catalog <<-\END &&
		# A comment.
		t1-always   quick      1  ---  everything
		t2-mount    basic     10  ---  fs
		t3-lock     ci       100  ---  fs/lock scripts/zk*.sh
		t4-lock     changed  170  ---  fs/lock src/io
		t5-long     all      900  ---  fs/lock
		t6-package  package  900  ---  fs/lock
		unit/store  quick      2  ---  replica/store
	END
	append .gitignore /build && append fs/lock/a.c text &&
	append t/t3-lock.sh '. "$srcdir/t/lib/locks.sh"' && append t/t4-lock.sh '# See t/lib/locks.sh.' &&
	append t/lib/locks.sh 'run holders.py' && append t/lib/holders.py 'import sys, raw' &&
	commit first && git -C top tag base &&
	change build/output && top/scripts/test-select base >selected 2>said &&
	test_cmp /dev/null selected && test_grep "nothing has changed" said
EOT

test_expect_success 'a folder selects its own tests, and the long ones are only named' '
	change fs/lock/a.c && selects t3-lock t4-lock &&
	test_grep "only --all .*: t5-long t6-package$" said &&
	change fs/a.c && selects t2-mount &&
	change replica/store/a.h scripts/zkEnv.sh && selects t3-lock unit/store
'

test_expect_success 'committed, deleted, moved and oddly named files count' '
	change fs/a.c && commit one && append replica/store/a.c text && selects t2-mount unit/store &&
	change && rm top/fs/lock/a.c && selects t3-lock t4-lock &&
	change && git -C top mv fs/lock/a.c fs && selects t2-mount t3-lock t4-lock &&
	change "fs/\"é\" b.c" && selects t2-mount
'

test_expect_success 'a shared folder and an unknown file select the sample, and a README does not' '
	change src/base/a.c && selects t2-mount unit/store && test_grep "sample.*: src/base$" said &&
	change src/io/a.c && selects t2-mount t4-lock unit/store &&
	change fs/new/a.c && selects t2-mount unit/store &&
	change t/README && selects
'

test_expect_success 'a changed test selects itself, unless it builds the package' '
	change t/t5-long.sh t/t6-package.sh t/unit/store/test-a.c && selects t5-long unit/store
'

test_expect_success 'a file of t/lib selects the scripts that use it, also indirectly' '
	change t/lib/locks.sh && selects t3-lock &&
	change t/lib/raw.py && selects t3-lock
'

test_expect_success 'the estimate allows for parallel scripts, and for the longest one' '
	change fs/lock/a.c &&
	(export TEST_JOBS=1 && selects t3-lock t4-lock) && test_grep "3 scripts .* about 5 minutes" said &&
	(export TEST_JOBS=9 && selects t3-lock t4-lock) && test_grep "about 3 minutes" said
'

test_expect_success 'a wrong commit, option or line of the catalog is refused' '
	test_fails_with "is not a commit" top/scripts/test-select fs &&
	test_fails_with "needs a commit" "$srcdir/scripts/test" --changed &&
	test_fails_with "needs a commit" "$srcdir/scripts/test" --changed --failed &&
	test_fails_with usage "$srcdir/scripts/test" --changed HEAD --ci &&
	test_fails_with usage "$srcdir/scripts/test" --all --changed HEAD &&
	append t/catalog "t7-new slow 1 --- fs" &&
	test_fails_with "t/catalog:9: expected" top/scripts/test-select base
'

# runs FILE PATH...: make's suite for a change to that file has those tests, and not all scripts.
runs () {
	change "$1" && shift && top/scripts/test-select base >selected &&
	env -u MAKEFLAGS -u TEST_ONLY make -s -C "$builddir" -o Makefile suite-list SUITE=changed \
		SELECTED="$PWD/selected" >suite &&
	test "$(grep -c '\.sh$' suite)" -lt $(($(grep -c '^t[0-9]' top/t/catalog) / 2)) || return 1
	for path
	do
		test_grep "^t/$path" suite || return 1
	done
}

prereq_CMOCKA () {
	grep -q '^S\["HAVE_CMOCKA_TRUE"\]=""' "$builddir/config.status"
}

test_expect_success CMOCKA 'with the real catalog, make runs the tests that check these files' '
	change && cp -R "$srcdir/t/catalog" "$srcdir"/t/t[0-9]*.sh "$srcdir/t/lib" top/t &&
	commit real && git -C top tag -f base &&
	runs replica/server/budget.c unit/server/ t4172 &&
	runs replica/zab/duplicate.c unit/zab/ t4314 &&
	runs replica/store/store_triage.c unit/store/ sim/store/ t4212 t4216 t4674 &&
	runs fs/names/edit.c t3152 &&
	runs src/run/task_lock.c t3260 &&
	runs src/base/mem.c unit/base/ fuzz/ t2001 t3100 t4000 &&
	runs t/lib/test-lib.sh t0000 t3100 &&
	runs t/lib/local.mk t3100 &&
	runs t/lib/others.py t2030 t3100
'

test_done
