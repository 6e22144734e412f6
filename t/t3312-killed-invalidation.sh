#!/bin/sh
test_description='no caller hangs if a mount ends while an invalidation waits for the lock of a directory'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,KAZOO

cat >scene.py <<\EOF
import errno, os, signal, subprocess, threading
from pathlib import Path
top, server, mount, invalidator = args[0], int(args[1]), int(args[2]), int(args[3])
everyone = [int(pid) for pid in args[4:]]
directory = f"{top}/{top}"
callers, errors = [], []

def states(pid):
    return [path.read_text().rpartition(") ")[2][0] for path in Path(f"/proc/{pid}/task").glob("*/stat")]

def freeze(pid):
    os.kill(pid, signal.SIGSTOP)
    wait_for(30, lambda: set(states(pid)) == {"T"})

def status(key):
    return int(dict(line.split(" ", 1) for line in open(f"{top}/.zkfs/status"))[key])

def make_directory(name):
    try:
        os.mkdir(f"{directory}/{name}")
    except OSError as error:
        errors.append(error.errno)

# The first caller holds the lock of the directory, and the others wait for it.
def start_callers():
    freeze(server)
    for name in "abcd":
        callers.append(threading.Thread(target=make_directory, args=name, daemon=True))
        callers[-1].start()
        wait_for(30, lambda: status("pending") > 0)
    wait_for(30, lambda: states(os.getpid()).count("D") >= 3)

# Closing this descriptor leaves a name in the kernel whose znode was never created.
def refused_file():
    fd = os.open(f"{directory}/refused", os.O_WRONLY | os.O_CREAT)
    try:
        os.pwrite(fd, b"x", 1 << 30)
    except OSError as error:
        assert error.errno == errno.EFBIG
        return fd

def close(fd):
    try:
        os.close(fd)
    except OSError as error:
        assert error.errno == errno.EFBIG
    status("pending")  # The mount has taken the RELEASE that precedes this read.

def block_invalidator():
    freeze(invalidator)
    close(refused_file())
    start_callers()
    os.kill(invalidator, signal.SIGCONT)
    if tuple(map(int, os.uname().release.split(".")[:2])) <= (6, 18):  # Later ones may not wait.
        wait_for(30, lambda: "D" in states(invalidator))

def all_callers_fail(*allowed):
    try:
        wait_for(20, lambda: len(errors) == len(callers))
    finally:
        os.kill(server, signal.SIGCONT)
        if len(errors) < len(callers):
            subprocess.run(["umount", "-f", top], check=False)
    assert set(errors) <= {errno.ECONNABORTED, errno.ENOTCONN, *allowed}, errors

os.mkdir(directory)
EOF

# scene MOUNT [OPTION]: mounts it, and runs Python from standard input with the names of scene.py.
# Afterwards the mount has no process left.
# shellcheck disable=SC2046 # one word a pid
scene () {
	mount_zkfs "$1" "hard${2:+,$2}" &&
	test_when_finished "kill -s CONT $server_pid" &&
	cat scene.py - | zk run "$1" "$server_pid" "$(mount_pid "$1")" "$(helper_pid "$1" zkfs-inval)" \
		$(mount_pids "$1") &&
	wait_for 20 "test -z \"\$(mount_pids $1)\""
}

test_expect_success 'a server' start_zkfsd

test_expect_success 'kill -9 of zkfs fails the holder of the lock and all who wait for it' - <<\EOT
	scene killed <<-\EOF &&
	block_invalidator()
	os.kill(mount, signal.SIGKILL)
	all_callers_fail()
	EOF
	mount_zkfs killed && umount_zkfs killed
EOT

test_expect_success 'so does kill -9 of all its processes while the server is silent' - <<\EOT
	scene all <<-\EOF
	fd = refused_file()
	start_callers()
	wait_for(30, lambda: status("last_heard_ms") > 200)
	close(fd)
	for pid in sorted(everyone, key=lambda pid: pid == mount):
	    os.kill(pid, signal.SIGKILL)
	all_callers_fail()
	EOF
EOT

test_expect_success 'SIGTERM ends them too, and unmounts' - <<\EOT
	scene stopped timeout=2 <<-\EOF &&
	block_invalidator()
	os.kill(mount, signal.SIGTERM)
	all_callers_fail(errno.EIO, errno.ESHUTDOWN)
	EOF
	! is_mounted stopped
EOT

test_expect_success 'a name that has waited for a silent server is invalidated when that answers' - <<\EOT
	scene resumed <<-\EOF
	fd = refused_file()
	start_callers()
	wait_for(30, lambda: status("last_heard_ms") > 200)
	writes = lambda: Path(f"/proc/{invalidator}/io").read_text().split("syscw: ")[1].split()[0]
	before = writes()
	close(fd)
	assert writes() == before
	os.kill(server, signal.SIGCONT)
	wait_for(30, lambda: writes() != before and not any(caller.is_alive() for caller in callers))
	assert not errors and sorted(os.listdir(directory)) == list("abcd")
	os.kill(mount, signal.SIGTERM)
	EOF
EOT

test_done
