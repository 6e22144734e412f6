#!/bin/sh
test_description='zkcli lists and deletes large subtrees'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"
. "$srcdir/t/lib/huge.sh"
test_skip_file_without KAZOO
test_on_both_servers

prereq_OURS () {
	test "$TEST_SERVER" = zkfsd || { echo "only zkfsd limits its lists"; return 1; }
}

is_deleted () {
	cli deleteall "$@" 2>err && ! grep Failed err && ! zk exists "$1"
}

test_expect_success 'deleteall takes wide directories at several depths, also with -b' '
	start_server server minSessionTimeout=3000 &&
	for option in "" "-b 70"
	do
		fill /wide 1500 500 && fill /wide/a 1500 500 && fill /wide/b 1500 500 &&
		fill /wide/b/c 1500 500 && is_deleted /wide $option || return 1
	done
'

test_expect_success OURS 'a limit cuts or withholds a list, and a malformed one is ignored' '
	huge limits "$server_port"
'

test_expect_success 'a znode that vanishes meanwhile is no failure' '
	fill /race 300 10 &&
	(export RACE=delete && raced /race/0000000150 1 deleteall /race -b 100 2>err) &&
	! grep Failed err && ! zk exists /race
'

test_expect_success 'deleteall ends and says so if another client keeps creating' '
	fill /race 20 50000 &&
	(export RACE=take && raced "/race/$(printf %050000d 0)" 0 deleteall /race -b 1 2>err) &&
	test_grep "Failed to delete" err && test_grep "^Deleted [0-9]* znodes$" err
'

test_expect_success 'deleteall fails if a batch loses the connection' '
	fill /cut 3 10 &&
	(export RACE=cut && ! raced /cut 1 -timeout 3000 deleteall /cut -b 2 2>err) &&
	test_grep "Failed to delete" err && test_grep "subtree may still exist" err
'

test_expect_success 'the root is refused before any delete' '
	count=$(cli getAllChildrenNumber /) &&
	cli deleteall / -b 1 2>err && test_grep "Failed to delete" err &&
	test_equal "$count" "$(cli getAllChildrenNumber /)"
'

test_expect_success 'so is an unreadable znode in the middle of a long list' '
	fill /acl 1500 500 && cli create /acl/b x world:anyone:c && fill /acl 1500 500 &&
	count=$(cli getAllChildrenNumber /) &&
	test_fails_with "Insufficient permission : /acl/b" cli deleteall /acl &&
	test_fails_with "Insufficient permission : /acl/b" cli deleteall / &&
	test_equal "$count" "$(cli getAllChildrenNumber /)"
'

test_expect_success 'a terminal shows the progress' '
	fill /shown 9 10 &&
	"$PYTHON" -c "import pty, sys; pty.spawn(sys.argv[1:])" \
		"$builddir/zkcli" -q -server "$server_addr" deleteall /shown -b 2 </dev/null >screen &&
	test_grep "Deleted 2 of at least 10 znodes" screen
'

test_expect_success 'ls waits for a reply that keeps arriving' '
	fill /slow 160 10000 && free_port && rm -f ready &&
	{ huge trickle "$ret_port" "$server_port" >ready & } &&
	wait_for 30 "test -s ready" &&
	(server_addr=127.0.0.1:$ret_port && cli -timeout 3000 ls /slow >names) &&
	test_equal 160 "$(wc -w <names)"
'

test_expect_success OURS 'a small subtree is deleted without a list' '
	start_zkfsd small clientMemoryLimitMb=8 && fill /few 100 100 && fill /few 100 100 &&
	is_deleted /few && test "$(largest_reply)" -lt 20000
'

test_expect_success OURS 'many wide siblings fit in little client memory' - <<\EOT
	cli create /siblings &&
	with_lib "$PYTHON" - "$server_port" <<-\END &&
	import sys, huge
	for number in range(128):
	    huge.fill(sys.argv[1], "/siblings/%d" % number, 50, 5000)
	END
	is_deleted /siblings -b 1000 &&
	four_letter "$server_port" mntr >metrics && test_grep "memory_closed_connections.0" metrics
EOT

test_expect_success OURS 'deleteall displaces no watcher' - <<\EOT
	fill /beside 700 5000 &&
	with_lib "$PYTHON" - "$server_port" "$builddir/zkcli" -server "$server_addr" <<-\END &&
	import subprocess, sys, huge, raw
	watcher = huge.connect(sys.argv[1])
	for number in range(60):
	    huge.call(watcher, raw.watch_missing([b"/%0100000d" % number]))
	subprocess.run([*sys.argv[2:], "deleteall", "/beside"], check=True)
	assert not huge.call(watcher, raw.read(raw.EXISTS, b"/beside"))
	END
	test "$(largest_reply)" -lt 600000
EOT

test_done
