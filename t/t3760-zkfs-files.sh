#!/bin/sh
test_description='programs that copy with sendfile or splice can read the files of .zkfs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE

uutils_cat=/usr/lib/cargo/bin/coreutils/cat

prereq_BUSYBOX () { needs_program busybox; }
prereq_UUTILS () { needs_program $uutils_cat; }

# copies COMMAND...: it prints the file that is its last argument, whole and without padding.
copies () {
	"$@" m/.zkfs/status | cat >out && test_grep '^state CONNECTED' out &&
	test_equal 'gave_up 0' "$(tail -n 1 out)" &&
	"$@" m/.zkfs/members | cat >out && test_grep standalone out &&
	test_equal 0 "$(tr -dc '\0' <out | wc -c)" &&
	"$@" m/.zkfs/locks >out && test_cmp /dev/null out
}

# follows COMMAND...: it prints more of both streams than the size that they report.
follows () {
	for stream in events since/0s
	do
		rm -f pipe out && mkfifo pipe &&
		{ cat pipe >out & } && { "$@" m/.zkfs/$stream >pipe & reader=$!; } &&
		name=$(printf %0200d "$reader") &&
		wait_for 20 "seq 10 | xargs -I N touch m/N$name && rm m/*$name && test \$(grep -c $name out) -gt 400" &&
		kill "$reader" || return 1
	done
}

python_copy () {
	rm -f copy && "$PYTHON" -c 'import shutil, sys; shutil.copy(sys.argv[1], "copy")' "$1" && cat copy
}

test_expect_success 'a mount' '
	start_zkfsd && mount_zkfs m
'

test_expect_success BUSYBOX "BusyBox's cat and cp" '
	copies busybox cat && follows busybox cat &&
	rm -f copy && busybox cp m/.zkfs/status copy && test_grep "^state CONNECTED" copy
'

test_expect_success UUTILS "uutils' cat" '
	copies $uutils_cat && follows $uutils_cat
'

test_expect_success "Python's shutil.copy" - <<\EOT
	copies python_copy
EOT

test_expect_success 'the usual tools are not misled by the size' - <<\EOT
	copies cat && follows cat &&
	test_equal 0 "$(wc -c <m/.zkfs/locks)" &&
	test_equal 'gave_up 0' "$(tail -n 1 m/.zkfs/status)" &&
	cp -f m/.zkfs/locks copy && test ! -s copy && cp m/.zkfs/locks m/copy && test ! -s m/copy
EOT

test_expect_success 'tail finds the end of a text that is longer than that size' - <<\EOT
	long=$(printf %0250d 0) && mkdir -p m/$long/$long/$long/$long && : >out &&
	set -- && for n in $(seq $(($(getconf PAGESIZE) / 1000 + 2)))
	do
		set -- "$@" flock m/$long/$long/$long/$long/$n
	done &&
	"$@" sh -c 'cat m/.zkfs/locks >out && tail -n 1 m/.zkfs/locks' >last &&
	tail -n 1 out | test_cmp - last
EOT

test_done
