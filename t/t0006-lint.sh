#!/bin/sh
test_description='CI gives clang-tidy the files that differ from the latest release, unless exempt'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

prereq_GIT () { needs_program git; }
test_skip_file_without GIT

commit () {
	git add . && git -c user.name=a -c user.email=a@b commit -q -m "$1"
}

# lints LINTER FILE...: that linter passes, and has seen exactly those files.
lints () {
	: >linted &&
	scripts/lint "$1" build &&
	shift &&
	test_equal "$*" "$(sort linted | xargs)"
}

test_expect_success 'nothing is linted again at a release, except by the full check' - <<\EOT
	mkdir bin scripts &&
	printf '%s\n' '#!/bin/sh' 'echo "$2" >>linted; ! grep fault "$2"' >bin/clang-tidy-22 &&
	chmod +x bin/clang-tidy-22 && PATH=$PWD/bin:$PATH &&
	cp "$srcdir/scripts/lint" "$srcdir/scripts/common.sh" scripts &&
	git init -q && echo exempt >exempt.c && : >.clang-tidy && commit first &&
	sed -i "s/^tidied_since=.*/tidied_since=$(git rev-parse HEAD)/" scripts/lint &&
	for name in a b c d
	do
		echo $name >$name.c || return 1
	done &&
	commit release &&
	echo "1.0.0 $(git rev-parse HEAD)" >scripts/releases &&
	lints tidy-changed &&
	lints tidy a.c b.c c.c d.c
EOT

test_expect_success 'changed, moved and new files are linted, also after further commits' '
	echo more | tee -a a.c exempt.c && git mv b.c moved.c && git rm c.c && commit one &&
	echo new >new.c && commit two &&
	lints tidy-changed a.c moved.c new.c
'

test_expect_success 'a change to the checks lints every file' '
	test_when_finished "git checkout .clang-tidy" &&
	echo more >.clang-tidy &&
	lints tidy-changed a.c d.c moved.c new.c
'

test_expect_success 'a finding fails the linter, also before its commit' '
	echo fault >d.c &&
	test_status 123 scripts/lint tidy-changed build
'

test_done
