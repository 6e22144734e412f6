#!/bin/sh
test_description='a close outlasts an outage, keeps later values, and saves the draft that it drops'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,FDINFO_INO

cat >outage.py <<\EOF
import time
from writers import *
# Each writes "new" to $0, and pauses before a close whose error it can't see.
UNSEEN = ['{ echo new; PAUSE; } >"$0"', 'exec 3>"$0"; echo new >&3; PAUSE',
          'exec sh -c "echo new; PAUSE" >"$0"']
def python(text):
    start = 'import os, sys; f = open(sys.argv[1], "w"); print("new", file=f, flush=True); ' \
            'os.write(7, b"\\n"); os.read(8, 1)'
    return f"""exec "$PYTHON" -c '{start}; {text}' "$0" 2>/dev/null"""
BY_EXEC, BY_CLOSE, BY_DEL = map(python, ['os.execv("/bin/true", ["true"])', "f.close()", "del f"])
def start(text, path, shell="dash"):
    script = Script(shell, text.replace("PAUSE", PAUSE), path)
    script.await_pause()
    return script
def until(condition, seconds=30):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError(condition)
        time.sleep(0.05)
def status(key):
    return dict(line.split(" ", 1) for line in open("m1/.zkfs/status"))[key].strip()
def saved(znode):
    """The contents of the files that the log names."""
    marker = f" {znode}: its draft is saved as "
    return [open(line.split(marker)[1].strip()).read() for line in open("m1.log") if marker in line]
class Outage:
    """The network of m1 drops all packets."""
    def __enter__(self):
        sync("m1")
        self.marker = f"/alive{os.getpid()}-{next(numbers)}"
        open("m1/.ephemeral" + self.marker, "w").close()
        self.proxy = int(open("p1/pid").read())
        os.kill(self.proxy, signal.SIGSTOP)
        return self
    def await_expiry(self):
        until(lambda: not zk.exists(self.marker))
    def __exit__(self, *_):
        os.kill(self.proxy, signal.SIGCONT)
        until(lambda: status("state") == "CONNECTED")
def outlast_timeout(checked):
    """A close(2) reports the delay after the timeout."""
    checked.resume()
    expect(1, checked.end())
EOF

outage () {
	cat outage.py - >steps.py &&
	with_lib timeout 120 "$PYTHON" "$srcdir/t/lib/zk_run.py" "$server_addr" <steps.py
}

test_expect_success 'a mount whose sessions last 4 seconds, by way of a proxy' - <<\EOT
	start_server &&
	start_proxy p1 &&
	mount_zkfs m1 timeout=4 "$(cat p1/addr)" &&
	echo $! >m1.pid
EOT

test_expect_success 'each close waits through an expired session, and its value is stored once' - <<\EOT
	outage <<-\EOF
	writers = [(shell, form) for shell in SHELLS for form in UNSEEN] + [("dash", BY_EXEC)]
	files = [File(zk, value) for value in ("old\n", None) for _ in writers]
	scripts = [start(form, file.path, shell) for file, (shell, form) in zip(files, writers * 2)]
	checked_file, unchecked_file, log, queue = File(zk), File(zk), File(zk), Queue(zk)
	checked, unchecked = start(BY_CLOSE, checked_file.path), start(BY_DEL, unchecked_file.path)
	scripts.append(start(UNSEEN[0], queue.path))
	scripts += [start('{ echo new; PAUSE; } >>"$0"', log.path) for _ in range(3)]
	with Outage() as outage:
	    # The first request of a silent connection could still arrive.
	    until(lambda: status("state") != "CONNECTED")
	    for script in scripts + [unchecked]:
	        script.resume()
	    outlast_timeout(checked)
	    expect(0, unchecked.end())
	    outage.await_expiry()
	    expect([], [script.what for script in scripts[:-3] if script.process.poll() is not None])
	for script in scripts:
	    expect(0, script.end(), script.what)
	expect([("new\n", 1)] * len(writers) + [("new\n", 0)] * len(writers),
	       [file.stored() for file in files])
	expect([("new\n", 1)] * 2, [checked_file.settled(), unchecked_file.settled()])
	expect("old\nnew\nnew\nnew\n", log.stored()[0])
	expect([("new\n", 0)], queue.settled())
	expect(("1", "0"), (status("expired"), status("drafts_saved")))
	EOF
EOT

test_expect_success 'a request that was sent into the silence is repeated, but not over a later value' - <<\EOT
	outage <<-\EOF
	quiet, busy, taken, queue = File(zk), File(zk), File(zk, None), Queue(zk)
	scripts = [start(UNSEEN[0], file.path) for file in (quiet, busy, taken, queue)]
	with Outage() as outage:
	    for script in scripts:
	        script.resume()
	    outage.await_expiry()
	    zk.set(busy.znode, b"later")
	    zk.create(taken.znode, b"later")
	for script in scripts:
	    script.end()
	expect([("new\n", 1), ("later", 1), ("later", 0)], [f.stored() for f in (quiet, busy, taken)])
	expect([("new\n", 0)], queue.settled())
	until(lambda: status("drafts_saved") == "2")
	expect([["new\n"], ["new\n"], []], [saved(f.znode) for f in (busy, taken, quiet)])
	EOF
EOT

test_expect_success 'each shell and tool that begins with the outage either fails or stores its value' - <<\EOT
	outage <<-\EOF
	import refusals
	ways = list(itertools.product(SHELLS, refusals.WAYS + refusals.APPENDS))
	files = [File(zk, "") for _ in ways]
	shells = [refusals.start(*way, file.path) for way, file in zip(ways, files)]
	for file in files:
	    os.close(os.open(file.path, os.O_WRONLY))
	with Outage() as outage:
	    for shell in shells:
	        shell.stdin.write(b"\n")
	        shell.stdin.close()
	    outage.await_expiry()
	    until(lambda: status("state") != "CONNECTED")
	succeeded = [(way, file) for way, file, shell in zip(ways, files, shells) if shell.wait(30) == 0]
	assert succeeded
	for (shell, way), file in succeeded:
	    expect(refusals.LINE, file.stored()[0], f"{shell}: {way[-30:]}")
	EOF
EOT

test_expect_success 'a file that stays open through the expiry is stored only if it is whole' - <<\EOT
	outage <<-\EOF
	whole, half, busy, locked = File(zk), File(zk), File(zk), File(zk)
	scripts = [start(UNSEEN[0], whole.path), start(UNSEEN[0], busy.path),
	           start('{ echo new; PAUSE; echo more; } >"$0" 2>/dev/null', half.path),
	           start('{ flock 1; echo new; PAUSE; } >"$0"', locked.path)]
	with Outage() as outage:
	    outage.await_expiry()
	zk.set(busy.znode, b"later")
	for script in scripts:
	    script.resume()
	expect([0, 0, 1], [script.end() for script in scripts[:3]])
	scripts[3].end()
	expect(["new\n", "later", "old\n"], [file.settled()[0] for file in (whole, busy, half)])
	assert locked.settled()[0] != "new\n"
	until(lambda: all(saved(file.znode) == ["new\n"] for file in (busy, half, locked)))
	EOF
EOT

test_expect_success 'a command that fails because of the outage does not empty its file' - <<\EOT
	outage <<-\EOF
	source, copy, echoed, reopened = File(zk), File(zk), File(zk), File(zk)
	scripts = [start(f'{{ PAUSE; cat {source.path}; }} >"$0" 2>/dev/null', copy.path),
	           start('{ PAUSE; echo new; } >"$0" 2>/dev/null', echoed.path)]
	lasting = start('{ PAUSE; echo new; PAUSE; } >"$0" 2>/dev/null', reopened.path)
	with Outage() as outage:
	    until(lambda: status("state") != "CONNECTED")
	    for script in scripts + [lasting]:
	        script.resume()
	    expect([1, 1], [script.end() for script in scripts])
	    lasting.await_pause()
	lasting.end()
	expect([("old\n", 0)] * 3, [file.settled() for file in (copy, echoed, reopened)])
	EOF
EOT

test_expect_success 'a mount that gives up after the expiry lets its closes return' - <<\EOT
	mount_for_now m2 timeout=4,onexpire=fail "$(cat p1/addr)" &&
	outage <<-\EOF
	file, other = File(zk), File(zk)
	sync("m2")
	script, checked = start(UNSEEN[0], file.elsewhere), start(BY_CLOSE, other.elsewhere)
	with Outage() as outage:
	    until(lambda: "state CONNECTED" not in open("m2/.zkfs/status").read())
	    script.resume()
	    outlast_timeout(checked)
	    outage.await_expiry()
	script.process.wait(20)
	expect(("old\n", 0), file.stored())
	EOF
EOT

test_expect_success 'a killed writer does not wait, and a stopping mount saves what waits' - <<\EOT
	outage <<-\EOF &&
	killed, waiting, other = File(zk, ""), File(zk), File(zk)
	victim, script = start(UNSEEN[0], killed.path), start(UNSEEN[0], waiting.path)
	checked = start(BY_CLOSE, other.path)
	mount = int(open("m1.pid").read())
	Outage().__enter__()
	until(lambda: status("state") != "CONNECTED")
	script.resume()
	victim.kill(signal.SIGKILL)
	outlast_timeout(checked)
	expect(-signal.SIGKILL, victim.process.wait(10))
	os.kill(mount, signal.SIGTERM)
	script.end()
	until(lambda: all(saved(file.znode) == ["new\n"] for file in (killed, waiting, other)))
	EOF
	kill -s CONT "$(cat p1/pid)" &&
	wait_for 20 '! is_mounted m1' &&
	mount_zkfs m1 timeout=4 "$(cat p1/addr)"
EOT

test "$TEST_SERVER" = zkfsd || test_done

test_expect_success 'a write that has timed out does not empty the file after a restart of the server' - <<\EOT
	echo old >m1/kept &&
	test_when_finished 'exec 7>&-' &&
	{ exec 7>m1/kept; } &&
	stop_server && ! echo new >&7 &&
	(exec 7>&- && start_server) &&
	wait_for 30 'test CONNECTED = "$(status_of m1 state)"' &&
	{ exec 7>&-; } && sync m1 &&
	test_equal old "$(zk get /kept)" &&
	test_grep '/kept: unfinished changes are discarded' m1.log
EOT

test_expect_success 'the history tells whether a file was created in a directory that has changed' - <<\EOT
	outage <<-\EOF &&
	file, queue = File(zk, None), Queue(zk)
	scripts = [start(UNSEEN[0], file.path), start(UNSEEN[0], queue.path)]
	with Outage() as outage:
	    for script in scripts:
	        script.resume()
	    outage.await_expiry()
	    zk.delete(zk.create(queue.znode + "/other"))
	for script in scripts:
	    script.end()
	expect((("new\n", 0), [("new\n", 0)]), (file.stored(), queue.settled()))
	EOF
	mkdir relay &&
	launch relay "$PYTHON" -B "$srcdir/t/model/relay.py" 0 0 "$server_port" &&
	wait_for 20 'grep 127.0.0.1 relay/log' &&
	mount_zkfs m3 timeout=4 "$(cat relay/log)" &&
	outage <<-\EOF
	# The create is applied, but its reply is lost, and a worker takes the file.
	relay = int(open("relay/pid").read())
	os.mkdir("m3/jobs")
	for n, name in enumerate([".sequential/job-", "plain"], 1):
	    open("m3/.ephemeral/relayed", "w").close()
	    script = start(UNSEEN[0], "m3/jobs/" + name)
	    os.kill(relay, signal.SIGUSR1)
	    until(lambda: open("relay/log").read().count("armed") == n)
	    script.resume()
	    until(lambda: not zk.exists("/relayed"))
	    [job] = zk.get_children("/jobs")
	    zk.delete("/jobs/" + job)
	    os.kill(relay, signal.SIGUSR2)
	    script.end()
	    sync("m3")
	    expect([], zk.get_children("/jobs"))
	EOF
EOT

test_expect_success 'the wait ends after a minute, and the drafts are saved during the outage' - <<\EOT
	outage <<-\EOF
	sent, unsent = File(zk), File(zk)
	scripts = [start(UNSEEN[0], file.path) for file in (sent, unsent)]
	with Outage():
	    begun = time.monotonic()
	    scripts[0].resume()
	    until(lambda: status("state") != "CONNECTED")
	    scripts[1].resume()
	    until(lambda: any(script.process.poll() is not None for script in scripts), 80)
	    assert time.monotonic() - begun >= 59
	    for script in scripts:
	        script.end()
	    until(lambda: saved(sent.znode) == saved(unsent.znode) == ["new\n"])
	expect([("old\n", 0)] * 2, [sent.settled(), unsent.settled()])
	expect([["new\n"]] * 2, [saved(sent.znode), saved(unsent.znode)])
	EOF
EOT

test_done
