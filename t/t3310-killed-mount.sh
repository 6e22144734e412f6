#!/bin/sh
test_description='a mount is killed or stopped: what becomes of its ephemerals and its open files'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO
. "$srcdir/t/lib/zkrun.sh"

test_expect_success 'two mounts; the first has a session of 3 seconds, and ephemerals' - <<\EOT
	start_server &&
	mount_zkfs m1 timeout=3 &&
	mount_zkfs m2 &&
	touch m1/.ephemeral/x m1/.ephemeral/y &&
	echo stays >m1/lasting &&
	sync m2 &&
	test -e m2/x
EOT

test_expect_success 'kill -9: they are gone from the other within the timeout and a tick' - <<\EOT
	kill -9 "$(mount_pid m1)" &&
	killed=$(now_ms) &&
	wait_for 10 '! test -e m2/x && ! test -e m2/y' &&
	took=$(($(now_ms) - killed)) &&
	echo "took $took ms" &&
	test "$took" -gt 1000 &&
	test_took_less_than 4500 "$killed" &&
	test_equal stays "$(cat m2/lasting)"
EOT

test_expect_success 'all processes of the killed mount have ended' - <<\EOT
	wait_for 5 'test -z "$(mount_pids m1)"'
EOT

test_expect_success 'while a mount lives, its session does, however idle it is' - <<\EOT
	mount_zkfs m1 timeout=1 &&
	touch m1/.ephemeral/idle &&
	session=$(status_of m1 session) &&
	begun=$(now_ms) &&
	wait_for 5 "test \"\$((\$(now_ms) - $begun))\" -gt 3000" &&
	test -e m2/idle &&
	test_equal "$session" "$(status_of m1 session)"
EOT

test_expect_success 'uncommitted bytes of a killed mount are not there, committed ones are' - <<\EOT
	echo committed >m1/file &&
	{ timeout 60 "$PYTHON" - m1/file <<-\EOF & } &&
	import os, signal, sys
	fd = os.open(sys.argv[1], os.O_WRONLY | os.O_TRUNC)
	os.write(fd, b"partial")
	open("go", "w").close()
	signal.pause()
	EOF
	wait_for 5 'test -e go' &&
	kill -9 "$(mount_pid m1)" &&
	test_equal committed "$(zk get /file)"
EOT

prereq_PIDNS () { unshare -pf true; }

cat >writer.py <<\EOF
import errno, os, signal, socket, subprocess
from pathlib import Path
top, mount = args[0], int(args[1])
def begin(name, flags, data=b"half"):
    fd = os.open(f"{top}/{top}/{name}", os.O_WRONLY | flags)
    os.write(fd, data)
    return fd
def old(*names):
    for name in names:
        Path(top, top, name).write_text("old")
def values():
    return {name: zk.get(f"/{top}/{name}")[0].decode() for name in zk.get_children(top)}
def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return error.errno
def await_end():
    wait_for(30, lambda: not os.path.exists(f"/proc/{mount}/cwd"))
def freeze(pid):
    os.kill(pid, signal.SIGSTOP)
    wait_for(30, lambda: "State:\tT" in Path(f"/proc/{pid}/status").read_text())
# This shell starts first, because a later child would inherit and close the descriptors.
helper = subprocess.Popen("sh", stdin=subprocess.PIPE, text=True)
def shell(command):
    helper.communicate(f"m={top} pid={mount}; {command}")
os.mkdir(f"{top}/{top}")
EOF

# writer MOUNT [ARG...]: runs Python from standard input, with the names of writer.py.
writer () {
	writer_mount=$1
	shift
	cat writer.py - | zk run "$writer_mount" "$(mount_pid "$writer_mount")" "$@"
}

# keeps_old_values MOUNT COMMAND: that command ends the mount while files are open.
keeps_old_values () {
	mount_zkfs "$1" && writer "$1" "$2" <<-\EOF
	old("begun", "emptied", "patched", "synced", "log")
	fds = [begin("begun", os.O_TRUNC), begin("emptied", os.O_TRUNC, b""), begin("patched", 0),
	       begin("new", os.O_CREAT), begin("empty", os.O_CREAT, b""),
	       begin("synced", os.O_TRUNC, b"synced")]
	os.close(os.dup(fds[1]))  # as a shell does in a redirection
	os.fsync(fds[-1]), os.write(fds[-1], b"half")
	scratch = begin("unlinked", os.O_CREAT)
	os.unlink(f"{top}/{top}/unlinked"), os.write(scratch, b"more")
	begin("log", os.O_APPEND, b"+line"), begin("newlog", os.O_CREAT | os.O_APPEND, b"line")
	shell(args[2]), await_end()
	assert values() == dict(begun="old", emptied="old", patched="old", synced="synced",
	                        log="old+line", newlog="line"), values()
	assert all(error_of(os.close, fd) for fd in fds)
	assert Path(top + ".log").read_text().count("are discarded") == len(fds)
	EOF
}

test_expect_success 'a stopping mount commits appends, and no unfinished file' - <<\EOT
	keeps_old_values term 'kill $pid' && keeps_old_values int 'kill -s INT $pid'
EOT

test_expect_success ROOT 'so does a mount that is unmounted by force' - <<\EOT
	keeps_old_values busy 'umount -f $m' &&
	if grep -q '^ino:' /proc/self/fdinfo/0; then keeps_old_values forced 'umount -fl $m'; fi
EOT

test_expect_success 'during the last commits, a write fails and its close commits nothing' - <<\EOT
	start_proxy proxy && test_when_finished 'stop_proxy proxy' &&
	mount_zkfs late '' "$(cat proxy/addr)" && writer late "$(cat proxy/pid)" <<-\EOF
	old("f", "log")
	fd, log = begin("f", os.O_TRUNC), begin("log", os.O_APPEND, b"")
	freeze(int(args[2])), os.write(log, b"+line"), os.kill(mount, signal.SIGTERM)
	wait_for(30, lambda: error_of(os.write, fd, b"more"))
	assert error_of(os.write, log, b"+late")
	assert error_of(os.close, os.dup(fd)) and error_of(os.fsync, fd) and error_of(os.close, fd)
	os.kill(int(args[2]), signal.SIGCONT), await_end()
	assert values() == dict(f="old", log="old+line"), values()
	EOF
EOT

test_expect_success 'after the last commits, a commit fails, and then the close of each copy of its descriptor' - <<\EOT
	start_proxy proxy && test_when_finished 'stop_proxy proxy' &&
	mount_zkfs later '' "$(cat proxy/addr)" && writer later "$(cat proxy/pid)" <<-\EOF
	old("f", "synced", "probe")
	fd, synced, probe = begin("f", os.O_TRUNC), begin("synced", os.O_TRUNC), begin("probe", 0)
	freeze(int(args[2])), os.kill(mount, signal.SIGTERM)
	wait_for(30, lambda: error_of(os.write, probe, b"more"))
	assert not error_of(os.close, os.dup(fd)) and error_of(os.close, fd)
	assert error_of(os.fsync, synced)
	assert error_of(os.close, os.dup(synced)) and error_of(os.close, synced)
	os.kill(int(args[2]), signal.SIGCONT), await_end()
	assert values() == dict(f="old", synced="old", probe="old"), values()
	EOF
EOT

test_expect_success 'a change that fails with ECONNABORTED may be applied, as zkfs(8) says' - <<\EOT
	sed -n '/may have been applied/,/^Then/p' "$srcdir/src/man/zkfs.8" | grep ECONNABORTED &&
	free_port && mkdir mute &&
	cat >mute.py <<-\EOF &&
	import sys
	from proxy import frames, listen, opcode_of, serve
	creates = []
	def requests(source):
	    for frame in frames(source):
	        if b"/applied" in frame and opcode_of(frame) in (1, 14, 15):
	            creates.append(frame)
	        yield frame
	serve(listen(int(sys.argv[1])), int(sys.argv[2]), requests,
	      lambda source: (frame for frame in frames(source) if not creates))
	EOF
	launch mute env PYTHONPATH="$srcdir/t/lib" "$PYTHON" mute.py "$ret_port" "$server_port" &&
	mount_zkfs aborted '' "127.0.0.1:$ret_port" && writer aborted <<-\EOF
	from concurrent.futures import ThreadPoolExecutor
	call = ThreadPoolExecutor().submit(error_of, os.mkdir, top + "/applied")
	wait_for(30, lambda: zk.exists("/applied"))
	os.kill(mount, signal.SIGKILL)
	assert call.result() == errno.ECONNABORTED, call.result()
	EOF
EOT

# generate DIR: a child is writing three files. At SIGTERM, the script saves a fourth.
script generate <<\END
trap 'wait; echo saved >"$1/state"; exit' TERM
(exec >"$1/f" 3>"$1/new" 4>>"$1/log" && echo line >&4 && echo half && idle; :) &
wait
END

# generating MOUNT: zkrun runs that script in MOUNT/MOUNT.
generating () {
	mount_zkfs "$1" && mkdir "$1/$1" && echo old >"$1/$1/f" &&
	spawn a lock "$1/$1.lock" generate "$1/$1" && runs a
}

test_expect_success 'a writer that the stop kills commits nothing, and a handler can still save' - <<\EOT
	generating run && stop_mount run && ends a 75 && sync m2 &&
	test_equal 'f:old log:line state:saved' "$(cd m2/run && grep . * | xargs)" && ! test -e m2/run/new
EOT

cat >catch.py <<\EOF
import os, signal, sys
def begin(name, data):
    fd = os.open("catch/" + name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    os.write(fd, data)
    return fd
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
fd = begin("caught", b"half")
print(os.getpid(), file=open("a/command", "w"), flush=True)
signal.sigwait([signal.SIGTERM])
for call in lambda: os.close(fd), lambda: os.rename("catch/caught", "catch/saved"):
    try:
        call(), sys.exit("a call has succeeded")
    except OSError:
        pass
os.close(begin("caught", b"whole")), os.rename("catch/caught", "catch/saved")
os.write(3, b"whole"), os.fsync(3)
begin("saved", b"half"), os.kill(os.getpid(), signal.SIGKILL)
EOF

test_expect_success 'a command that catches the signal publishes only the files that it finishes' - <<\EOT
	mount_zkfs catch && echo old >catch/caught &&
	{ spawn a lock catch/catch.lock "$PYTHON" catch.py && runs a && stop_mount catch; } 3>catch/outer &&
	ends a 75 && test_equal 'whole whole' "$(zk get /saved) $(zk get /outer)"
EOT

cat >finish.py <<\EOF
import ctypes, os, signal, sqlite3, subprocess
def begin(name):
    fd = os.open("finish/" + name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    os.write(fd, b"half")
    return fd
fds = [begin(name) for name in ("fsync", "sync", "dsync", "again")]
child = subprocess.Popen(["sleep", "300"], pass_fds=fds)
db = sqlite3.connect("finish/db")
db.execute("create table t(x)"), db.execute("insert into t values ('the row')")
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print(os.getpid(), file=open("a/command", "w"), flush=True)
signal.sigwait([signal.SIGTERM]), child.terminate(), child.wait()
os.write(fds[0], b"+1"), os.fsync(fds[0]), os.close(fds[0])
os.write(fds[1], b"+2"), subprocess.check_call(["sync", "finish/sync"])
text, RWF_DSYNC = ctypes.create_string_buffer(b"+3"), 2
vector = (ctypes.c_size_t * 2)(ctypes.addressof(text), 2)
assert ctypes.CDLL(None).pwritev64v2(fds[2], vector, 1, ctypes.c_int64(4), RWF_DSYNC) == 2
again = begin("again")
os.write(again, b"+4"), os.close(again)
db.commit()
EOF

test_expect_success 'a command that catches the signal can finish its files with fsync' - <<\EOT
	mount_zkfs finish && spawn a lock finish/finish.lock "$PYTHON" finish.py && runs a &&
	stop_mount finish && ends a 75 && cat a/log && sync m2 &&
	test_equal half+1half+2half+3half+4 "$(cat m2/fsync m2/sync m2/dsync m2/again)" &&
	grep 'the row' m2/db && ! test -e m2/db-journal
EOT

script quit <<\END
trap exit TERM
echo half
idle >/dev/null &
wait
END

# The command of b ignores SIGTERM, which keeps the mount serving.
test_expect_success 'the output of a stopped zkrun is not committed, redirected or piped' - <<\EOT
	mount_zkfs out && echo old | tee out/redirected out/piped && mkdir c d &&
	spawn b lock out/b.lock env --ignore-signal=TERM idle && runs b &&
	launch c sh -c 'ME=c zkrun lock out/c.lock quit >out/redirected; :' && runs c &&
	launch d sh -c 'ME=d zkrun lock out/d.lock quit | cat >out/piped; :' && runs d &&
	stop_mount out && ends c 0 && ends d 0 &&
	test_equal 'old old' "$(zk get /redirected) $(zk get /piped)"
EOT

test_expect_success ROOT 'a writer that a lazy unmount kills commits nothing' - <<\EOT
	generating lazy && umount -l lazy && ends a 75 && wait_for 20 'test -z "$(mount_pids lazy)"' &&
	test_equal old "$(zk get /lazy/f)"
EOT

test_expect_success 'a writer that is killed on a running mount leaves what it has written' - <<\EOT
	generating running && kill "$(cat a/command)" && ends a 0 && test_equal half "$(zk get /running/f)"
EOT

# mount_blind NAME: a mount that cannot see its callers, and so commits an emptied file at RELEASE.
mount_blind () {
	mkdir "$1" &&
	{ TEST_MOUNT=$TEST_WORK/$1 unshare -pf "$builddir/zkfs" -f -o noinotify "$server_addr" "$1" 2>"$1.log" & } &&
	wait_for 60 "test -e $1/.zkfs/status"
}

# commits_closed MOUNT COMMAND: that command ends the mount before it has read 100 RELEASEs.
commits_closed () {
	mount_blind "$1" && writer "$1" "$2" <<-\EOF
	ends = socket.socketpair()
	fds = [begin(number, os.O_CREAT, b"") for number in range(100)]
	socket.send_fds(ends[0], [b"x"], fds)  # the socket delays the RELEASEs
	for fd in fds:
	    os.close(fd)
	freeze(mount), ends[1].close(), shell(args[2]), os.kill(mount, signal.SIGCONT), await_end()
	assert len(values()) == len(fds), values()
	EOF
}

test_expect_success PIDNS 'files that were closed just before the end are committed' - <<\EOT
	commits_closed closed 'kill $pid' && commits_closed unmounted 'umount -ci "$PWD/$m"'
EOT

# keeps_open MOUNT COMMAND DATA: a file is redirected as in a shell, and DATA is written to it.
keeps_open () {
	mount_blind "$1" && writer "$@" <<-\EOF
	old("f")
	fd = begin("f", os.O_TRUNC, b"")
	os.close(os.dup(fd)), os.write(fd, args[3].encode()), shell(args[2]), await_end()
	assert values() == dict(f="old"), values()
	EOF
}

test_expect_success PIDNS 'open files of callers in other PID namespaces keep their values' - <<\EOT
	keeps_open blind1 'umount -l $m; kill $pid' '' && keeps_open blind2 'umount -f $m' '' &&
	keeps_open blind3 'umount -fl $m' half
EOT

test_done
