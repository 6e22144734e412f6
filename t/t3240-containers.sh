#!/bin/sh
test_description='bind mounts, refused system calls and a pid namespace take no guarantee away silently'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT,ROOT

prereq_NAMESPACES () {
	unshare -m -p -f true 2>/dev/null || { echo "no namespaces"; return 1; }
}

# refuse.py ERRNO NUMBER COMMAND...: runs COMMAND, for which that system call fails.
cat >refuse.py <<\EOF
import ctypes, errno, os, struct, sys
error, number = getattr(errno, sys.argv[1]), int(sys.argv[2])
LOAD, JUMP_IF_EQUAL, RETURN, FAIL, ALLOW = 0x20, 0x15, 0x06, 0x50000, 0x7fff0000
steps = [(LOAD, 0, 0, 0), (JUMP_IF_EQUAL, 0, 1, number), (RETURN, 0, 0, FAIL | error),
         (RETURN, 0, 0, ALLOW)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
program = struct.pack("HP", len(steps), ctypes.addressof(code))
PR_SET_SECCOMP, SECCOMP_MODE_FILTER = 22, 2
assert ctypes.CDLL(None).prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, program, 0, 0) == 0
os.execvp(sys.argv[3], sys.argv[3:])
EOF
open_tree=428
openat2=437

# mount_by NAME COMMAND...: mounts the server at NAME, with COMMAND before zkfs.
mount_by () {
	by_name=$1 &&
	shift &&
	mkdir -p "$by_name" &&
	rm -f "$by_name.log" &&
	{ TEST_MOUNT=$TEST_WORK/$by_name "$@" "$builddir/zkfs" -f "$server_addr" \
		"$TEST_WORK/$by_name" >"$by_name.log" 2>&1 & } &&
	wait_for 30 "grep 'is mounted at' $by_name.log"
}

# is_told FILE: the watcher that writes to FILE hears of a new file in /conf/deep.
is_told () {
	told_name=new-$(now_ms) &&
	zk create "/conf/deep/$told_name" x &&
	wait_for 10 "grep 'CLOSE_WRITE.*/$told_name' $1"
}

test_expect_success 'a server' - <<\EOT
	start_server &&
	zk create /conf &&
	zk create /conf/deep
EOT

for error in ENOSYS EPERM
do
	test_expect_success "events come where openat2 is $error" - <<-\EOT
		mount_by m1 "$PYTHON" refuse.py $error $openat2 &&
		watch out -e close_write m1/conf/deep &&
		is_told out &&
		unwatch &&
		umount_zkfs m1
	EOT
done

for how in 'with a clone' 'without open_tree'
do
	test_expect_success "a bind mount gets events after the first mount point is gone, $how" - <<-\EOT
		case $how in
		*clone) mount_by m1 env ;;
		*) mount_by m1 "$PYTHON" refuse.py EPERM $open_tree ;;
		esac &&
		mkdir -p "bound here" &&
		mount --bind m1/conf "bound here" &&
		test_when_finished 'umount -l "bound here" 2>/dev/null || :' &&
		watch out -e close_write "bound here/deep" &&
		umount m1 &&
		is_told out &&
		unwatch &&
		wait_for 10 'umount "bound here"' &&
		wait_for 10 'test -z "$(mount_pids m1)"'
	EOT
done

test_expect_success NAMESPACES 'so does one in another mount namespace, whose end ends the mount' - <<\EOT
	mount_by m1 env &&
	{ unshare -m inotifywait -m --format '%e %w%f' -e close_write m1/conf/deep \
		>out 2>err & } &&
	container=$! &&
	wait_for 10 'grep established err' &&
	umount m1 &&
	is_told out &&
	kill "$container" &&
	wait_for 10 'test -z "$(mount_pids m1)"'
EOT

test_expect_success NAMESPACES 'a mount that cannot be reached any more says so once' - <<\EOT
	mount_by m1 "$PYTHON" refuse.py EPERM $open_tree &&
	{ unshare -m inotifywait -m m1/conf/deep >out2 2>err2 & } &&
	container=$! &&
	wait_for 10 'grep established err2' &&
	umount m1 &&
	zk create /conf/deep/unheard x &&
	wait_for 10 "grep '^inotify off: ' /proc/$container/cwd/m1/.zkfs/status" &&
	test_equal 1 "$(grep -c 'no longer raise inotify events' m1.log)" &&
	kill "$container"
EOT

test_expect_success NAMESPACES 'with hidden callers a redirection is one version, and the mount warns once' - <<\EOT
	mount_by sidecar unshare -p -f &&
	for shell in sh bash
	do
		$shell -c '{ /bin/echo a; /bin/true; echo b; } >"$0"' sidecar/$shell &&
		test_equal "$(printf 'a\nb')" "$(zk get /$shell)" &&
		test_equal 0 "$(zk stat /$shell version)" || return 1
	done &&
	status_of sidecar callers | grep '^hidden: ' &&
	test_equal 1 "$(grep -c 'callers are hidden' sidecar.log)"
EOT

test_expect_success NAMESPACES,XATTR 'with hidden callers a new file takes over an ACL, but no lifetime' - <<\EOT
	echo old >sidecar/.ephemeral/replaced &&
	setfattr -n user.zk.acl -v ip:127.0.0.1:rw sidecar/replaced &&
	install /etc/passwd sidecar/replaced &&
	test_equal ip:127.0.0.1:rw "$(getfattr --only-values -n user.zk.acl sidecar/replaced)" &&
	test_equal 0 "$(zk stat /replaced ephemeralOwner)"
EOT

test_expect_success NAMESPACES 'with hidden callers the close of the writer still reports a failed commit' - <<\EOT
	zk run <<-\EOF
	import os, subprocess
	handle = os.open("sidecar/sh", os.O_RDWR)
	os.write(handle, os.read(handle, 9))
	subprocess.run(["true"], stdout=handle)
	zk.set("/sh", b"rival")
	try:
	    os.close(handle)
	    raise SystemExit("the close has not waited for the commit")
	except OSError as error:
	    assert error.strerror == "Stale file handle", error
	EOF
EOT

test_done
