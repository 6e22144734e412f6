#!/bin/sh
test_description='zkcli lists, changes and deletes large subtrees'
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

test_expect_success 'setAcl -R lists a znode under its new ACL, and reports failures in their order' - <<\EOT
	lines "create /mixed" "create /mixed/a" "create /mixed/b x world:anyone:r" \
		"create /mixed/c x world:anyone:ca" "create /mixed/c/below" "create /mixed/d x world:anyone:r" | cli &&
	cli setAcl -R /mixed ip:127.0.0.1:cdrwa >out &&
	test_equal "NoAuth for /mixed/b NoAuth for /mixed/d" "$(echo $(sed "s/.* = //" out))" &&
	cli getAcl /mixed/c/below | grep "'ip" &&
	test_fails_with "Insufficient permission : /mixed/c" cli setAcl -R /mixed/c world:anyone:a &&
	cli getAcl /mixed/c/below | grep "'ip"
EOT

# The proxy acts when the change of /top/20 is on its way, in the middle of those of its siblings.
test_expect_success 'setAcl -R and replaceId cope with a chmod, a delete and a lost connection' - <<\EOT
	with_lib zk run "$builddir/zkcli" "$server_port" "$TEST_SERVER" <<-\END
	import proxy, subprocess
	from kazoo.security import ACL, Id
	def acl(name, mode):
	    return [ACL(31, Id(*name.split(":"))), ACL(0, Id("digest", "zkfs=1;mode=%s:0" % mode))]
	def race(command, act):
	    zk.create("/top", acl=acl("world:anyone", "0644"))
	    for number in range(10, 30):
	        zk.create("/top/%d" % number, acl=acl("world:anyone", "06%02o" % number))
	    acts = [act]
	    def requests(client):
	        for frame in proxy.frames(client):
	            if proxy.opcode_of(frame) in (7, 10020) and b"/top/20" in frame and acts:
	                if acts.pop()() == "cut":
	                    return
	            yield frame
	    listener = proxy.listen()
	    proxy.spawn(proxy.serve, listener, int(args[1]), requests)
	    cli = subprocess.run([args[0], "-q", "-server", "%s:%d" % listener.getsockname(), *command.split()],
	                         capture_output=True, text=True)
	    acls = {int(name): zk.get_acls("/top/" + name)[0] for name in zk.get_children("/top")}
	    zk.delete("/top", recursive=True)
	    assert not acts
	    for number in acls.keys() - {20}:
	        assert acls[number] == acl("ip:127.0.0.1", "06%02o" % number), acls[number]
	    return cli, acls.get(20)
	def recreate():
	    zk.delete("/top/20")
	    zk.create("/top/20", acl=acl("world:anyone", "0400"))
	for command in "setAcl -R /top ip:127.0.0.1:cdrwa", "replaceId /top world:anyone ip:127.0.0.1":
	    cli, raced = race(command, lambda: zk.set_acls("/top/20", acl("world:anyone", "0400")))
	    assert (cli.returncode, cli.stdout, raced) == (0, "", acl("ip:127.0.0.1", "0400")), cli
	    cli, raced = race(command, lambda: zk.delete("/top/20"))
	    assert cli.returncode == 0 and ("NoNode for /top/20" in cli.stdout) == ("-R" in command), cli
	    cli, raced = race(command, recreate)
	    if args[2] == "apache":
	        assert cli.returncode == 1 and "/top/20 was replaced" in cli.stderr, cli
	    else:
	        assert (cli.returncode, raced) == (0, acl("ip:127.0.0.1", "0400")), cli
	    cli, raced = race(command, lambda: "cut")
	    assert raced == acl("ip:127.0.0.1", "0624"), cli
	    assert (cli.returncode, cli.stdout) == (0, ""), cli
	END
EOT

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
