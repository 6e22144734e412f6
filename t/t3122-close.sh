#!/bin/sh
test_description='close(2) means committed, also for a file that was only created or emptied'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# The server refuses the commit, so a close(2) that reports the error has waited for it.
cat >refused.py <<\EOF
import errno, os, subprocess
from kazoo.security import make_acl
def open_and_forbid(name, flags):
    zk.create("/" + name, None)
    zk.create("/" + name + "/old", b"value")
    handle = os.open("m1/%s/%s" % (name, "new" if flags & os.O_CREAT else "old"), flags)
    for path in "/" + name, "/" + name + "/old":
        zk.set_acls(path, [make_acl("world", "anyone", read=True)])
    return handle
def close_is_refused(handle):
    try:
        os.close(handle)
    except OSError as error:
        return error.errno == errno.EACCES
    return False
EOF

test_expect_success 'a mount' - <<\EOT
	start_server &&
	mount_zkfs m1
EOT

test_expect_success FDINFO_INO 'the last close of a new or emptied file commits it, no earlier one' - <<\EOT
	cat refused.py - <<-\EOF | zk run
	for flags in os.O_WRONLY | os.O_CREAT, os.O_RDONLY | os.O_CREAT, os.O_WRONLY | os.O_TRUNC:
	    handle = open_and_forbid("last%d" % flags, flags)
	    copy = os.dup(handle)
	    assert not close_is_refused(handle), flags
	    assert close_is_refused(copy), flags
	EOF
EOT

test_expect_success FDINFO_INO 'a child that has the last descriptor commits by closing it' - <<\EOT
	cat refused.py - <<-\EOF | zk run
	handle = open_and_forbid("child", os.O_WRONLY | os.O_TRUNC)
	child = subprocess.Popen(["sh", "-c", "read -r go; exec /bin/echo value"], text=True,
	                         stdin=subprocess.PIPE, stdout=handle, stderr=subprocess.PIPE)
	assert not close_is_refused(handle)
	assert "Permission denied" in child.communicate("go\n")[1]
	EOF
EOT

test_expect_success 'an fsync that commits sends nothing else that could fail' - <<\EOT
	zk run "$server_port" <<-\EOF
	import os, re, socket
	session = re.search("session (0x.*)", open("m1/.zkfs/status").read())[1]
	def last_operation():
	    with socket.create_connection(("127.0.0.1", int(args[0]))) as server:
	        server.sendall(b"cons")
	        return re.search("sid=%s,lop=([A-Z]*)" % session, server.makefile().read())[1]
	handle = os.open("m1/synced", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
	for _ in range(5):
	    os.write(handle, b"line")
	    os.fsync(handle)
	    assert last_operation() != "SYNC"
	def a_bare_fsync_syncs():
	    os.fsync(handle)
	    return last_operation() == "SYNC"
	wait_for(10, a_bare_fsync_syncs)
	EOF
EOT

test_expect_success 'a redirection is one version, in each shell' - <<\EOT
	for shell in sh bash
	do
		$shell -c 'echo x >"$0"; /bin/echo y >"$0"; { /bin/true; echo z; } >"$0"' m1/$shell &&
		test_equal 2 "$(zk stat /$shell version)" &&
		test_equal z "$(zk get /$shell)" || return 1
	done
EOT

test_expect_success 'what follows a close comes after the commit that the release begins' - <<\EOT
	zk run <<-\EOF
	import fcntl, os
	def mzxid(name):
	    return zk.exists("/" + name).mzxid
	def is_committed(name):
	    return zk.exists("/" + name).version == 1
	def close_unseen(name):
	    """A second open of the same kind hides from the mount that the close is the last one."""
	    handle = os.open("m1/" + name, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
	    zk.create("/" + name, b"")  # the commit takes three round trips then
	    os.open("m1/" + name, os.O_WRONLY | os.O_NONBLOCK)
	    os.close(handle)
	root = os.open("m1", os.O_RDONLY)
	open("m1/lock", "w").close()
	lock = os.open("m1/lock", os.O_RDONLY)
	for turn in range(10):
	    close_unseen("a%d" % turn)
	    os.mkdir("m1/dir%d" % turn)
	    assert is_committed("a%d" % turn) and mzxid("a%d" % turn) < mzxid("dir%d" % turn)
	    with open("m1/later", "w") as later:
	        later.write("x")
	        later.flush()
	        close_unseen("b%d" % turn)
	    assert is_committed("b%d" % turn) and mzxid("b%d" % turn) < mzxid("later")
	    fcntl.flock(lock, fcntl.LOCK_EX)
	    close_unseen("c%d" % turn)
	    fcntl.flock(lock, fcntl.LOCK_UN)
	    assert is_committed("c%d" % turn) and mzxid("c%d" % turn) < zk.exists("/lock").pzxid
	    close_unseen("d%d" % turn)
	    os.fsync(root)
	    assert is_committed("d%d" % turn)
	EOF
EOT

prereq_OLD_FDINFO () {
	! prereq_FDINFO_INO >/dev/null || { echo "this needs Linux before 5.14"; return 1; }
}

test_expect_success OLD_FDINFO 'the warning about hidden callers blames the kernel, not a container' - <<\EOT
	test_grep "WARN mount: callers are hidden: Linux before 5.14" m1.log && ! grep CONTAINERS m1.log
EOT

test_done
