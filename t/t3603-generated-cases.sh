#!/bin/sh
test_description='a few seeds of the generated test, and the cases that it has found; t3601 runs more'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

model=$srcdir/t/model

test_expect_success 'the manual states each allowed difference from a local file system' '
	cat "$srcdir/src/man/zkfs.8" "$srcdir/src/man/zkfs-semantics.7" >manual &&
	"$PYTHON" -B "$model/differences.py" manual &&
	sed "/^Locks are granted in the order/d" manual >shortened &&
	test_fails_with "the manual lacks: Locks" "$PYTHON" -B "$model/differences.py" shortened
'

test_expect_success 'each deliberate bug still applies to the source' '
	"$PYTHON" -B "$model/mutate.py" list
'

test_skip_file_without FUSE,KAZOO,NETNS,TMPFS

generate () {
	"$PYTHON" -B "$model/generate.py" --counts counts "$@"
}

test_expect_success 'two seeds with one zkfsd pass, and one with several' '
	generate 4 11 1
'

test_expect_success 'watch=nodes raises the first new name in a directory that replaced a link' - <<\EOT
	cat >steps <<-\EOF &&
	'create', (0, 0), 'mkdir', '/d', 0o777,
	'create', (0, 0), 'mkdir', '/d/a', 0o777,
	'create', (1, 0), 'write', '/d/a/a', 'WRONLY|CREAT|TRUNC', 0o2775, b'',
	'create', (1, 1002), 'mkdir', '/c', 0o711,
	'program', (1, 1002), 'ln', '-sfn', 'a', '/c/a',
	'create', (0, 0), 'write', '/c/b', 'WRONLY|CREAT|EXCL', 0o660, b'v660',
	'call', (1, 0), 'rename', '/c', '/d', 'exchange',
	'program', (0, 1001), 'chmod', '-R', 'a+rwX', '/c/a/d/c',
	'compare_mirror', 0,
	'program', (1, 0), 'cp', '-aT', '/d/a', '/c/a/c',
	'compare_mirror', 0,
	EOF
	generate 464461806 --replay steps
EOT

test_expect_success 'a revert of a value and its counter may replace an open file' - <<\EOT
	cat >steps <<-\EOF &&
	'create', (0, 0), 'write', '/b', 'WRONLY|CREAT|EXCL', 0o400, b'',
	'edit', (2, 0), '/b', 'sed', '-i', 's/^v*/a/',
	'note_moment',
	'recreate', '/b', b'v1',
	'hold', (0, 0, 'y'), '/b', 'WRONLY|APPEND',
	'revert', '', 1,
	'write_held', (0, 0, 'y'), 'pwrite', b'v2', 0,
	EOF
	generate 151132292 --replay steps &&
	test_grep "^difference replaced by a multi: [1-9]" counts
EOT

test_expect_success 'a revert turns a locked file with an uncommitted write into a directory' - <<\EOT
	cat >steps <<-\EOF &&
	'create', (1, 0), 'mkdir', '/b', 0o777,
	'note_moment',
	'recreate', '/b', b'v1',
	'open_and_lock', (1, 1002, 'z'), '/b', 'RDWR', 'exclusive',
	'draft', (1, 1002, 'z'), b'v2',
	'revert', '', 1,
	EOF
	generate 603048935 --replay steps
EOT

test_expect_success 'a mirror follows a forgotten file that becomes a directory during an outage' - <<\EOT
	cat >steps <<-\EOF &&
	'create', (2, 0), 'mkdir', '/d', 0o1777,
	'create_znode', '/d/c', b'v1',
	'compare_mirror', 0,
	'leave', 0, True,
	'make_directory_of', '/d/c', None,
	'compare_mirror', 0,
	EOF
	generate 2 4 --replay steps
EOT

test_done
