#!/bin/sh
test_description='what another mount has removed or replaced gives the errors of a local disk'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT,ROOT

# A stopped notifier leaves the old names in the kernel. Runs Python from stdin, where "there" is a
# new directory on a, and "here" the same on $mount.
with_old_names () {
	dir_count=$((${dir_count-0} + 1)) && mkdir a/$dir_count && sync "$mount" &&
	hold_notifier "$mount" &&
	cat prelude.py - | timeout 120 "$PYTHON" - "$PWD/a/$dir_count" "$PWD/$mount/$dir_count"
}

cat >prelude.py <<\EOF
import ctypes, errno, os, pathlib, shutil, sys
there, here = map(pathlib.Path, sys.argv[1:])
libc = ctypes.CDLL(None, use_errno=True)
def sync():
    os.fsync(os.open(here, os.O_RDONLY))
def hear():
    "The reply to a write follows the events of all earlier changes."
    (here / "heard").write_text("yes")
def result(call, *args, **options):
    try:
        call(*args, **options)
    except OSError as error:
        return errno.errorcode[error.errno]
    return "ok"
def add_watch(path):
    if libc.inotify_add_watch(libc.inotify_init(), bytes(path), 2) < 0:
        raise OSError(ctypes.get_errno(), path)
def make_dir():
    (there / "d").mkdir()
    (there / "d/f").write_text("value")
EOF

test_expect_success 'a server and its mounts' - <<\EOT
	start_server server maxSessionTimeout=120000 && start_proxy way &&
	mount_zkfs a timeout=120 &&
	mount_zkfs b timeout=120 "$(cat way/addr)" &&
	mount_zkfs nodes timeout=120,watch=nodes "$(cat way/addr)"
EOT

for mount in b nodes
do
	test_expect_success "$mount: a removed directory that is held has no names" - <<-\EOT
		with_old_names <<-\EOF
		for remover, returns in (there, False), (here, False), (there, True):
		    make_dir(), sync()
		    fd = os.open(here / "d", os.O_RDONLY)
		    assert os.listdir(fd) == ["f"]
		    shutil.rmtree(remover / "d")
		    os.fsync(os.open(there, os.O_RDONLY))
		    if returns:
		        make_dir()
		    sync()
		    assert os.fstat(fd).st_nlink == 0
		    assert result(os.fchmod, fd, 0o700) == result(os.getxattr, fd, "user.zk.acl") == "ENOENT"
		    assert os.listdir(fd) == []
		    os.fchdir(fd)
		    got = [result(open, "f"), result(os.stat, "f", dir_fd=fd), result(os.mkdir, "new"),
		           result(open, "new", "w"), result(os.rename, "f", "g"), result(os.unlink, "f")]
		    assert got == ["ENOENT"] * 6, got
		    assert (here / "d/f").exists() == returns
		EOF
	EOT

	test_expect_success "$mount: its cached names do not lead into its successor" - <<-\EOT
		with_old_names <<-\EOF
		(here / "d").mkdir(), os.chdir(here / "d")
		pathlib.Path("f").write_text("old")
		sync(), os.stat("f")
		with open("f"):
		    os.fsync(os.open(there, os.O_RDONLY))
		    (there / "d").rename(there / "e"), make_dir(), sync()
		    os.stat(".")
		    assert result(os.stat, "f") == result(open, "f") == "ENOENT"
		EOF
	EOT

	test_expect_success "$mount: a directory that is renamed after opendir lists whole" - <<-\EOT
		with_old_names <<-\EOF
		make_dir(), sync()
		fd = os.open(here / "d", os.O_RDONLY)
		(there / "d").rename(there / "e"), sync()
		assert os.listdir(fd) == ["f"]
		EOF
	EOT

	test_expect_success "$mount: after a reconnection and a sync, no name has its old type" - <<-\EOT
		mkdir -p a/$mount/dir/below && echo value >a/$mount/file && sync $mount &&
		umount_zkfs $mount &&
		case $mount in b) by=tree ;; *) by=nodes ;; esac &&
		mount_zkfs $mount timeout=120,watch=$by "$(cat way/addr)" &&
		stat $mount/$mount/dir $mount/$mount/file && hold_notifier $mount &&
		stop_proxy way && exchange a/$mount/dir a/$mount/file && start_proxy way &&
		sync $mount/$mount && test -d $mount/$mount/file/below && unlink $mount/$mount/dir
	EOT
done

mount=b

test_expect_success 'a watch can be set on a name that was just replaced or removed' - <<\EOT
	with_old_names <<-\EOF
	(here / "d").mkdir()
	for name in "source", "target":
	    (here / name).write_text(name)
	(here / "source").chmod(0o600)
	os.fsync(os.open(there, os.O_RDONLY))
	(there / "source").rename(there / "target"), (there / "d").rmdir(), hear()
	add_watch(here / "target")
	for name in "source", "d":
	    assert result(add_watch, here / name) in ("ok", "ENOENT")
	    assert result(os.stat, here / name) == "ENOENT"
	EOF
EOT

test_expect_success 'the removal of .data raises an event' - <<\EOT
	mkdir -p a/valued/child && echo value >a/valued/.data && sync b && watch out -e delete b/valued &&
	rm a/valued/.data && wait_for 30 'grep "DELETE b/valued/.data" out'
EOT

test_expect_success 'writes that were lost with a deleted lock are reported by one fsync' - <<\EOT
	echo old >b/locked && zk run <<-\EOF
	import errno, fcntl, os
	holder = os.open("b/locked", os.O_WRONLY)
	fcntl.flock(holder, fcntl.LOCK_EX)
	os.write(holder, b"lost")
	zk.delete("/locked/" + zk.get_children("/locked")[0])
	os.fsync(os.open("b", os.O_RDONLY))
	try:
	    os.fsync(holder)
	    assert False
	except OSError as error:
	    assert error.errno == errno.EIO, error
	os.fsync(os.open("b/locked", os.O_WRONLY))
	EOF
EOT

test_expect_success 'sync FILE reports them, but not the fsync of the next holder' - <<\EOT
	echo old >b/passed && zk run <<-\EOF &&
	import fcntl, os
	holder, successor = os.open("b/passed", os.O_WRONLY), os.open("b/passed", os.O_WRONLY)
	fcntl.flock(holder, fcntl.LOCK_EX)
	os.write(holder, b"lost")
	zk.delete("/passed/" + zk.get_children("/passed")[0])
	os.fsync(os.open("b", os.O_RDONLY))
	fcntl.flock(holder, fcntl.LOCK_UN)
	fcntl.flock(successor, fcntl.LOCK_EX)
	os.write(successor, b"new")
	os.fsync(successor)
	EOF
	test_equal new "$(cat b/passed)" && test_fails_with 'Input/output' sync b/passed
EOT

test_expect_success 'an open during a remote rm -r gets no ESTALE' - <<\EOT
	cat prelude.py - <<-\EOF | timeout 300 "$PYTHON" - a b
	import subprocess
	for number in range(400):
	    (there / f"gone-{number}").mkdir()
	    (there / f"gone-{number}/f").write_text("value")
	    sync()
	    with subprocess.Popen(["rm", "-r", there / f"gone-{number}"]):
	        while (outcome := result(open, f"b/gone-{number}/f", "rb")) == "ok":
	            pass
	    assert outcome == "ENOENT", (number, outcome)
	EOF
EOT

test_expect_success 'SIGTERM ends a mount that is dropping names in a busy directory' - <<\EOT
	mount_for_now ending noinotify,timeout=120 && zk run "$(mount_pid ending)" <<-\EOF
	import contextlib, ctypes, os, select, signal, threading
	pid = int(args[0])
	os.mkdir("ending/busy")
	busy, process = os.open("ending/busy", os.O_RDONLY), ctypes.CDLL(None).pidfd_open(pid, 0)
	def churn(name):
	    with contextlib.suppress(OSError):
	        while True:
	            os.fsync(busy)
	            os.mkdir(name, dir_fd=busy)
	            os.rmdir(name, dir_fd=busy)
	removal = zk.transaction()
	for number in range(2000):
	    os.mkdir(f"ending/busy/{number}")
	    removal.delete(f"/busy/{number}")
	for name in "abcdefghijklmnop":
	    threading.Thread(target=churn, args=[name], daemon=True).start()
	removal.commit()
	for _ in range(3):
	    os.fsync(busy)
	os.kill(pid, signal.SIGTERM)
	if not select.select([process], [], [], 30)[0]:
	    os.kill(pid, signal.SIGKILL)
	    assert False, "the mount hangs"
	EOF
EOT

test_done
