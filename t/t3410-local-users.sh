#!/bin/sh
test_description='other local users: the port of an embedded replica, and the credentials of a mount'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,XATTR

# The virtual environment is in the source tree, which other users may be unable to enter.
python=$(realpath "$PYTHON")

as_nobody () {
	setpriv --reuid=65534 --regid=65534 --clear-groups "$@"
}

# client.py MODE PORT PATH creates the znode. "hang-up" sends everything and closes at once; "mapped"
# connects from an IPv6 socket, as Java does. It is read from stdin: nobody can't read this directory.
cat >client.py <<'END'
import socket, struct, sys
mode, port, path = sys.argv[1], int(sys.argv[2]), sys.argv[3].encode()
def sized(data):
    return struct.pack(">i", len(data)) + data
hello = sized(struct.pack(">iqiq", 0, 0, 5000, 0) + sized(bytes(16)) + b"\0")
acl = struct.pack(">ii", 1, 31) + sized(b"world") + sized(b"anyone")
create = sized(struct.pack(">ii", 1, 1) + sized(path) + sized(b"x") + acl + bytes(4))
peer = socket.create_connection(("::ffff:127.0.0.1" if mode == "mapped" else "127.0.0.1", port), 10)
peer.sendall(hello + create)
sys.exit(mode != "hang-up" and path not in peer.makefile("rb").read(41 + 24 + len(path)))
END

port_of () {
	status_of "$1" server | sed 's/.*://'
}

test_expect_success 'an embedded replica serves its own user, and refuses another' - <<\EOT
	mount_zkfs m fmode=0600,dmode=0700 data/ &&
	"$PYTHON" - plain "$(port_of m)" /by-root <client.py &&
	test -e m/by-root &&
	! as_nobody "$python" - plain "$(port_of m)" /by-nobody <client.py &&
	! test -e m/by-nobody &&
	wait_for 5 "grep \"refused: .* option 'public'\" m.log"
EOT

test_expect_success IPV6 'the owner of an IPv6 socket is found, too' - <<\EOT
	"$PYTHON" - mapped "$(port_of m)" /mapped <client.py &&
	! as_nobody "$python" - mapped "$(port_of m)" /mapped-by-nobody <client.py
EOT

test_expect_success 'a connection that was closed before it was accepted does not pass as that of root' - <<\EOT
	port=$(port_of m) && replica=$(status_of m replica_pid) &&
	wait_for 10 'echo later >m/later && "$PYTHON" - hang-up $port /noise <client.py &&
		silence $replica && as_nobody "$python" - hang-up $port /hung-up <client.py &&
		kill -s CONT $replica && sync m && grep "user of this connection is unknown" m.log' &&
	! test -e m/hung-up
EOT

test_expect_success 'the port stays reserved while the replica is down, and stays closed to others' - <<\EOT
	pid=$(mount_pid m) &&
	silence "$pid" &&
	test_when_finished "kill -s CONT $pid" &&
	kill -9 "$replica" && wait_for 10 "! alive $replica" &&
	test_fails_with "in use" as_nobody "$python" - "$port" <<-\END &&
		import socket, sys
		other = socket.socket()
		other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
		other.bind(("127.0.0.1", int(sys.argv[1])))
	END
	kill -s CONT "$pid" &&
	wait_for 20 'sync m' &&
	test_equal "$port" "$(port_of m)" &&
	! as_nobody "$python" - plain "$port" /by-nobody <client.py
EOT

test_expect_success 'with public it serves all local users' - <<\EOT
	umount_zkfs m &&
	mount_zkfs m public data &&
	as_nobody "$python" - plain "$(port_of m)" /by-nobody <client.py &&
	test -e m/by-nobody &&
	umount_zkfs m
EOT

test_expect_success STRACE,IPV6 'without netlink, /proc shows who connects' - <<\EOT
	mkdir traced &&
	launch traced env ASAN_OPTIONS=detect_leaks=0 strace -f -o traced/calls -e trace=sendto \
		-e inject=sendto:error=EPERM "$builddir/zkfsd" --embedded traced/data --port-fd 1 &&
	wait_for 20 'grep "^127" traced/log' &&
	port=$(sed -n 's/^127.*://p' traced/log) &&
	"$PYTHON" - plain "$port" /plain <client.py &&
	"$PYTHON" - mapped "$port" /mapped <client.py &&
	! as_nobody "$python" - plain "$port" /by-nobody <client.py &&
	test_grep INJECTED traced/calls
EOT

test_expect_success 'a node serves all users at its client port, and only its own at the port of its mount' - <<\EOT
	write_zoo_cfg node &&
	mount_zkfs m '' node/zoo.cfg &&
	as_nobody "$python" - plain "$(cat node/port)" /at-client-port <client.py &&
	inode=$(stat -L -c %i "/proc/$(status_of m replica_pid)/fd/5") &&
	port=$((0x$(awk -v inode="$inode" '$10 == inode { print substr($2, 10) }' /proc/net/tcp))) &&
	"$PYTHON" - plain "$port" /by-root <client.py &&
	! as_nobody "$python" - plain "$port" /at-mount-port <client.py
EOT

test_expect_success 'a mount does not lend its login to other users' - <<\EOT
	server_addr=127.0.0.1:$(cat node/port) &&
	mount_for_now open auth=digest:bob:secret,acl=auth::cdrwa && echo value >open/lent &&
	(cd open && test_fails_with 'Permission denied' as_nobody cat lent)
EOT

test_expect_success 'only root and the mounting user see the hash of a digest' - <<\EOT
	mount_for_now open auth=digest:bob:secret,acl=auth::cdrwa &&
	echo value >open/guarded && chmod 644 open/guarded &&
	getfattr --only-values -n user.zk.acl open/guarded | grep '^digest:bob:.\{28\}:cdrwa$' &&
	test_equal digest:bob:x:cdrwa \
		"$(cd open && as_nobody getfattr --only-values -n user.zk.acl guarded)"
EOT

test_done
