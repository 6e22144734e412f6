#!/bin/sh
test_description='when a draft is committed: nested redirections, killed writers, truncations, pid files'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,FDINFO_INO

# writers: runs Python from standard input, with the names of writers.py.
writers () {
	{ echo 'import fcntl, time; from writers import *' && cat; } | with_lib zk run
}

test_expect_success 'two mounts' - <<\EOT
	start_server &&
	ZKFS_CHECK=1 mount_zkfs m1 &&
	mount_zkfs m2
EOT

test_expect_success 'a nested redirection commits nothing early, and the last close commits' - <<\EOT
	writers <<-\EOF
	FORMS = ['{ echo first; echo noise >/dev/null; PAUSE; echo second; } >"$0"',
	         '{ echo first; echo progress >&2; PAUSE; echo second; } >"$0" 2>/dev/null',
	         '{ /bin/echo first; { { :; } >&2; } >/dev/null; PAUSE; echo second; } >"$0" 2>&1',
	         '{ echo first; : >/dev/null; PAUSE; echo second; } 1<>"$0"',
	         'exec 3>"$0"; echo first >&3; PAUSE; echo second >&3; exec 3>&-',
	         'exec 9>"$0"; { echo first; : >/dev/null; PAUSE; echo second; } >"$0"']
	for shell, form in itertools.product(SHELLS, FORMS):
	    file = File(zk)
	    script = Script(shell, f"{form}; PAUSE".replace("PAUSE", PAUSE), file.path)
	    for state in ("old\n", 0), ("first\nsecond\n", 1):
	        script.await_pause()
	        expect(state, file.stored(), script.what)
	        script.resume()
	    expect((0, state), (script.end(), file.settled()), script.what)
	EOF
EOT

test_expect_success 'children that outlive the opener, or its close, publish no half either' - <<\EOT
	writers <<-\EOF
	FORMS = ['sh -c \'{ { read -r go <&8; /bin/echo first; PAUSE; echo second; } & } >"$0"\' "$0"; '
	         'echo >&7',
	         '{ { echo first; echo >&7; exec <"$1"; read -r go; echo second; } & read -r go <&8; } '
	         '>"$0"; PAUSE; echo >"$1"; wait']
	os.mkfifo("fifo")
	for shell, form in itertools.product(SHELLS, FORMS):
	    file = File(zk)
	    script = Script(shell, "set fifo; " + form.replace("PAUSE", PAUSE), file.path)
	    for _ in range(2):
	        script.await_pause()
	        expect(("old\n", 0), file.settled(), script.what)
	        script.resume()
	    script.end()
	    wait_for(10, lambda: file.stored() == ("first\nsecond\n", 1))
	EOF
EOT

test_expect_success 'a daemon that has only inherited the file does not delay its value' - <<\EOT
	writers <<-\EOF
	for shell in SHELLS:
	    file = File(zk)
	    script = Script(shell, '{ echo whole; cat <&8 & } >"$0"; echo >&7', file.path)
	    script.await_pause()
	    expect(("whole\n", 1), file.stored(), script.what)
	    script.end()
	EOF
EOT

test_expect_success 'a close commits although the process has the file open once more, here or elsewhere' - <<\EOT
	writers <<-\EOF
	from kazoo.security import make_acl
	for mount in "path", "elsewhere":
	    file = File(zk)
	    sync("m2")
	    other = os.open(getattr(file, mount), os.O_WRONLY)
	    own = os.open(file.path, os.O_WRONLY | os.O_TRUNC)
	    os.write(own, b"refused")
	    zk.set_acls(file.znode, [make_acl("world", "anyone", read=True)])
	    expect("EACCES", error_of(os.close, own), mount)
	    os.close(other)
	EOF
EOT

test_expect_success 'a killed script replaces no value, keeps what it wrote to a new file, and queues no job' - <<\EOT
	writers <<-\EOF &&
	FORMS = ['{ echo first; CHILD; echo second; } >"$0"',
	         '{ /bin/echo first; CHILD; echo second; } >"$0" 2>&1']
	def kill(shell, form, path, number):
	    script = Script(shell, form.replace("CHILD", CHILD_PAUSE), path)
	    script.await_pause()
	    script.kill(number)
	    script.end()
	    return script.what
	for shell, form in itertools.product(SHELLS, FORMS):
	    old, empty, new, queue = File(zk), File(zk, ""), File(zk, None), Queue(zk)
	    for number in signal.SIGKILL, signal.SIGTERM, signal.SIGUSR1:
	        what = kill(shell, form, old.path, number)
	        kill(shell, form, queue.path, number)
	        expect((("old\n", 0), []), (old.settled(), queue.settled()), what)
	    for file in empty, new:
	        what = kill(shell, form, file.path, signal.SIGKILL)
	        wait_for(10, lambda: (file.settled() or [None])[0] == "first\n")
	EOF
	test_grep "WARN.*: unfinished changes are discarded, because a process .* was killed" m1.log
EOT

test_expect_success 'nor does a killed command whose shell survives; timeout keeps its status' - <<\EOT
	writers <<-\EOF
	COMMANDS = ["echo first; echo $$ >&7; read -r go <&8",
	            "/bin/echo first; echo $$ >&7; read -r go <&8",
	            "echo $$ >&7; read -r go <&8"]
	for shell, command in itertools.product(SHELLS, COMMANDS):
	    file = File(zk)
	    script = Script(shell, f"/usr/bin/timeout 60 sh -c '{command}' >\"$0\"; exit $?", file.path)
	    with open(f"/proc/{script.await_pause()}/stat") as stat:
	        os.kill(int(stat.read().split()[3]), signal.SIGALRM)  # the time is over
	    script.said.read()
	    expect((124, ("old\n", 0)), (script.end(), file.settled()), script.what)
	EOF
EOT

test_expect_success 'nor a crash, nor Ctrl-C in an interactive shell' - <<\EOT
	writers <<-\EOF
	for shell in SHELLS:
	    file = File(zk)
	    script = Script(shell, "ulimit -c 0; exec 2>/dev/null; "
	                           "sh -c 'echo first; kill -s SEGV $$' >\"$0\" 2>&1; :", file.path)
	    script.end()
	    expect(("old\n", 0), file.settled(), script.what)
	terminal, other_end = os.openpty()
	bash = subprocess.Popen(["setsid", "--ctty", "env", "--default-signal", "bash", "--norc", "-i"],
	                        stdin=other_end, stdout=other_end, stderr=other_end,
	                        env=os.environ | {"HISTFILE": ""})
	command = "sh -c ': >begun; exec sleep 60'"
	os.write(terminal, f"{{ echo first; {command}; echo second; }} >{file.path}\n".encode())
	wait_for(10, lambda: os.path.exists("begun"))
	os.write(terminal, b"\3")
	wait_for(10, lambda: os.write(terminal, b"exit\n") and bash.poll() is not None)
	expect(("old\n", 0), file.settled())
	EOF
EOT

test_expect_success 'a script whose helper is killed goes on as usual' - <<\EOT
	writers <<-\EOF
	FORMS = {'{ echo a; sh -c \'kill -s INT $$\' || :; } >"$0"': "a\n",
	         'exec 9>"$0"; flock 9; KILLED; flock -u 9; flock 9 && echo a >&9': "a\n",
	         '( flock 9; KILLED; echo a >>"$0" ) 9>"$0"': "a\n",
	         'exec >"$0"; KILLED; echo a >>"$0"; echo b': "b\n",
	         '( flock 9; sh -c \'echo half; kill $$\' >"$0"; : ) 9>"$0"': "old\n"}
	for form, value in FORMS.items():
	    file = File(zk)
	    script = Script("dash", form.replace("KILLED", "sh -c 'kill $$'"), file.path)
	    expect((0, value), (script.end(), file.settled()[0]), script.what)
	EOF
EOT

test_expect_success 'whoever writes on after the kill gets an error, and the next writer does not' - <<\EOT
	writers <<-\EOF
	file = File(zk)
	output = os.open(file.path, os.O_WRONLY | os.O_TRUNC)
	os.write(output, b"header\n")
	subprocess.run(["sh", "-c", "echo part; kill -s KILL $$"], stdout=output)
	expect("EIO", error_of(os.write, output, b"footer\n"))
	expect("EIO", error_of(os.close, output))
	expect(("old\n", 0), file.settled())
	with open(file.path, "r+") as again:
	    again.write("new")
	    again.flush()
	    os.fsync(again)
	expect(("new\n", 1), file.stored())
	EOF
EOT

test_expect_success 'a killed writer of a file that was empty or missing overwrites no later value' - <<\EOT
	writers <<-\EOF
	for file in File(zk, ""), File(zk, None):
	    script = Script("dash", f'{{ echo first; {CHILD_PAUSE}; :; }} >"$0"', file.path)
	    script.await_pause()
	    with open(file.elsewhere, "w") as later:
	        later.write("later")
	    script.kill(signal.SIGKILL)
	    script.end()
	    expect("later", file.settled()[0])
	EOF
EOT

test_expect_success "a killed holder's lock publishes nothing; appends, fsync and writes in place survive" - <<\EOT
	writers <<-\EOF
	def dies_after(statements):
	    file = File(zk)
	    subprocess.run([sys.executable, "-c", "from os import *; from fcntl import *; "
	                    f"p = {file.path!r}; {statements}; kill(getpid(), 9)"])
	    return file.settled()[0]
	for lock in "flock", "lockf":
	    expect("old\n", dies_after(f"{lock}(open(p, O_RDWR), LOCK_EX); "
	                               "write(open(p, O_WRONLY | O_TRUNC), b'half')"), lock)
	    expect("old\n", dies_after(f"f = open(p, O_RDWR); {lock}(f, LOCK_EX); read(f, 9); "
	                               "ftruncate(f, 0); pwrite(f, b'half', 0)"), lock)
	expect("old\nline", dies_after("write(open(p, O_WRONLY | O_APPEND), b'line')"))
	expect("line", dies_after("write(open(p, O_WRONLY | O_APPEND | O_TRUNC), b'line')"))
	expect("Old\n", dies_after("write(open(p, O_WRONLY), b'O')"))
	expect("ab", dies_after("f = open(p, O_WRONLY | O_TRUNC); write(f, b'a'); fsync(f); write(f, b'b')"))
	EOF
EOT

test_expect_success 'a truncation without bytes erases no later value, but an earlier one' - <<\EOT
	writers <<-\EOF &&
	def truncate_by_open(path):
	    return os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
	def truncate_by_call(path):
	    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT)
	    os.ftruncate(descriptor, 0)
	    return descriptor
	def by_mount(path):
	    subprocess.run(["sh", "-c", 'echo later >"$0"', path], check=True)
	WRITERS = [lambda file: by_mount(file.path), lambda file: by_mount(file.elsewhere),
	           lambda file: (zk.set if file.stored() else zk.create)(file.znode, b"later\n")]
	for truncate, write, value in itertools.product([truncate_by_open, truncate_by_call], WRITERS,
	                                                ["old\n", "", None]):
	    file = File(zk, value)
	    descriptor = truncate(file.path)
	    write(file)
	    os.close(descriptor)
	    expect("later\n", file.settled()[0], (truncate, WRITERS.index(write), value))
	    os.close(truncate(file.path))
	    expect("", file.stored()[0])
	EOF
	test_grep "not truncated, because somebody has written to it meanwhile" m1.log
EOT

test_expect_success 'the idiom of flock(1) keeps what is written under the lock' - <<\EOT
	writers <<-\EOF
	BODIES = {'echo own | tee "$0"': "own\n", 'echo own >"$0"': "own\n", "echo own >&9": "own\n",
	          'echo own | tee -a "$0"': "own\n", 'echo own >>"$0"': "own\n", ":": ""}
	for shell, body, value in itertools.product(SHELLS, BODIES, ["old\n", None]):
	    file = File(zk, value)
	    script = Script(shell, f'( flock 9 && {body} && cat "$0" >&7 ) 9>"$0"', file.path)
	    expect((BODIES[body], 0), (script.said.read(), script.end()), script.what)
	    expect(BODIES[body], file.settled()[0], script.what)
	for shell, where in itertools.product(SHELLS, ["path", "elsewhere"]):
	    file = File(zk)
	    holder = Script(shell, f'( flock 9; {PAUSE}; echo result >"$0" ) 9>"$0"', getattr(file, where))
	    holder.await_pause()
	    waiter = Script(shell, '( flock 9; cat "$0" >&7 ) 9>"$0"', file.path)
	    wait_for(10, lambda: "waiting" in open("m1/.zkfs/locks").read())
	    expect(("old\n", 0), file.stored(), "neither has emptied it yet")
	    expect((0, "result\n", 0), (holder.end(), waiter.said.read(), waiter.end()), waiter.what)
	    expect(("result\n", 1), file.settled(), waiter.what)
	EOF
EOT

test_expect_success 'a log is emptied although it is being appended to' - <<\EOT
	writers <<-\EOF
	for where, command in ("path", ': >"$0"'), ("elsewhere", 'truncate -s 0 "$0"'):
	    file = File(zk, "")
	    sync("m2")
	    logger = Script("dash", 'n=0; while :; do echo $((n += 1)) >>"$0"; done', getattr(file, where))
	    for _ in range(30):
	        wait_for(10, lambda: file.stored()[0])
	        last = int(file.stored()[0].split()[-1])
	        expect(0, Script("dash", command, file.path).end())
	        assert all(int(line) > last for line in file.settled()[0].split()), command
	    logger.kill(signal.SIGKILL)
	    logger.end()
	file = File(zk)
	with open(file.path, "r+") as log:
	    log.truncate(0)
	    expect(0, Script("dash", 'echo line >>"$0"', file.path).end())
	expect("line\n", file.settled()[0])
	EOF
EOT

test_expect_success 'a second open by the same writer makes one version, and one job' - <<\EOT
	writers <<-\EOF
	def copy_like_uutils(path, order):
	    descriptors = [os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC) for _ in range(2)]
	    os.write(descriptors[1], b"new")
	    for index in order:
	        os.close(descriptors[index])
	        sync("m1")
	for order in (0, 1), (1, 0):
	    old, new, queue = File(zk), File(zk, None), Queue(zk)
	    for target in old, new, queue:
	        copy_like_uutils(target.path, order)
	    expect([("new", 1), ("new", 0), [("new", 0)]], [each.settled() for each in (old, new, queue)])
	file = File(zk)
	with open(file.path, "w+") as first, open(file.path, "w"):
	    expect("", first.read(), "the first still shows its truncation")
	queue = Queue(zk)
	with open(queue.path, "w") as first, open(queue.path, "w") as second:
	    first.write("a")
	    second.write("b")
	expect([("b", 0), ("a", 0)], queue.settled(), "both were written to")
	EOF
EOT

test_expect_success 'a redirection queues its job in one transaction' - <<\EOT
	writers <<-\EOF
	queue = Queue(zk)
	for shell in SHELLS:
	    Script(shell, 'echo job >"$0"; { : >&2; /bin/echo job; } >"$0"; : >"$0"', queue.path).end()
	expect([("job\n", 0), ("job\n", 0), ("", 0)] * len(SHELLS), queue.settled())
	EOF
EOT

test_expect_success "two writers of a new file do not publish each other's half" - <<\EOT
	writers <<-\EOF
	file = File(zk, None)
	slow = Script("dash", f'{{ echo first; {PAUSE}; echo second; }} >"$0"', file.path)
	slow.await_pause()
	expect(0, Script("dash", 'echo quick >"$0"', file.path).end())
	expect(("quick\n", 0), file.settled())
	expect((0, ("first\nsecond\n", 1)), (slow.end(), file.settled()))
	EOF
EOT

test_expect_success 'a locked pid file is committed while it is open, and no other slow write is' - <<\EOT
	writers <<-\EOF
	def hold(lock, *texts):
	    file = File(zk, "1234\n")
	    descriptor = os.open(file.path, os.O_RDWR)
	    lock(descriptor, fcntl.LOCK_EX)
	    os.ftruncate(descriptor, 0)
	    for text in texts:
	        os.write(descriptor, text)
	    return file
	waiting = [hold(fcntl.flock, b"4711\n", b"more\n"), hold(fcntl.flock, b"port 80\n"),
	           hold(fcntl.flock, b"47\00011"), hold(fcntl.flock), hold(lambda *_: None, b"4711\n")]
	scripted = File(zk, "1234\n")
	script = Script("dash", f'exec 9>"$0"; echo 4711 >&9; flock 9; {PAUSE}', scripted.path)
	script.await_pause()
	for file in scripted, hold(fcntl.flock, b"4711\n"), hold(fcntl.lockf, b"      4711\n"):
	    wait_for(10, lambda: file.stored()[0].strip() == "4711")
	expect([("1234\n", 0)] * len(waiting), [file.settled() for file in waiting])
	script.end()
	EOF
EOT

test_done
