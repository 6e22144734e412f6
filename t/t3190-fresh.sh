#!/bin/sh
test_description='a finished write is visible on every mount: read leases, and close-to-open without them'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/fresh.sh"
test_with_recent_apache
test_on_both_servers
test_skip_file_without FUSE,KAZOO

prereq_LEASES () {
	test "$TEST_SERVER" = zkfsd || { echo "Apache's server has no read leases"; return 1; }
}

zkcli () {
	"$builddir/zkcli" -server "$server_addr" "$@" >/dev/null
}

# shows CHANGE READ BEFORE AFTER [OPTIONS]: a new mount b has cached what READ prints. Its link then
# becomes slow, and the mount a makes the change. Both commands run in the same new directory.
shows () {
	dir=d$((case_count += 1)) && case_count=${dir#d} &&
	mkdir "a/$dir" && (cd "a/$dir" && echo old >f && ln -s f link && mkdir sub) &&
	rm -f link/delay && mount_in_background b "${5-}" "$(cat link/addr)" &&
	test_when_finished '! is_mounted b || umount_zkfs b' &&
	(
		cd "b/$dir" && test_equal "$3" "$(eval "$2")" &&
		echo 0.1 >"$TEST_WORK/link/delay" &&
		(cd "$TEST_WORK/a/$dir" && eval "$1") &&
		test_equal "$4" "$(eval "$2")"
	) &&
	rm link/delay && umount_zkfs b
}
case_count=0

test_expect_success 'a writer, and a link for the readers' '
	start_server server maxSessionTimeout=60000 && start_slow_link link "$server_port" &&
	mount_zkfs a auth=digest:writer:secret && echo old >a/f &&
	case $TEST_SERVER in
	zkfsd) test_equal current "$(status_of a reads)" ;;
	*) test_equal close-to-open "$(status_of a reads)" ;;
	esac
'

test_expect_success 'an open, a listing and a missing name show a finished write' - <<\EOT
	shows 'echo new >f' 'cat f' old new &&
	shows 'echo new >t && mv t f' 'cat f' old new &&
	shows 'rm f' 'cat f || echo none' old none &&
	shows 'echo new >g' 'echo *' 'f link sub' 'f g link sub' &&
	shows 'echo new >g' 'ls >/dev/null; test -e g; echo $?' 1 0 &&
	shows 'rmdir sub && mkdir sub && : >sub/new' 'echo sub/*' 'sub/*' sub/new &&
	shows 'ln -sfn sub link' 'readlink link' f sub &&
	shows 'echo new >f' 'cat f' old new watch=nodes
EOT

test_expect_success 'so they do for a znode that the reader may not read' - <<\EOT
	shows '(umask 077 && echo new >g)' 'echo *' 'f link sub' 'f g link sub' &&
	shows 'zkcli create "/$dir/g" x digest:a:b:a' 'ls >/dev/null; echo *' 'f link sub' 'f g link sub'
EOT

test_expect_success LEASES 'attributes and removed names show it too' - <<\EOT
	shows 'echo longer >f' 'stat -c %s f' 4 7 &&
	shows 'echo longer >f' 'stat -c %s f' 4 7 watch=nodes &&
	shows 'rm f' 'test -r f; echo $?' 0 1 &&
	shows 'chmod 755 f' 'stat -c %a f' 644 755 &&
	shows 'echo new >sub/.data' 'getfattr --only-values -n user.zk.version sub' 0 1
EOT

test_expect_success LEASES 'so does the name of a file that is open there' - <<\EOT
	mount_for_now c && notifier=$(helper_pid c zkfs-notifier) && echo old >a/open &&
	test_when_finished "kill -s CONT $notifier" &&
	(
		exec 3<c/open && kill -s STOP "$notifier" && test -e c/open && rm a/open &&
		test ! -e c/open && test_equal "4 4" "$(stat -L -c %s - /dev/fd/3 <&3 | xargs)"
	)
EOT

test_expect_success LEASES 'a write of zkcli shows, and so does its setAcl' - <<\EOT
	shows 'zkcli set "/$dir/f" new' 'cat f' old new &&
	shows 'zkcli setAcl "/$dir/f" digest:a:b:a' 'cat f || echo refused' old refused
EOT

test_expect_success LEASES 'a descriptor that reads from the start again shows it' - <<\EOT
	mount_for_now c '' "$(cat link/addr)" && test_when_finished 'rm -f link/delay' &&
	"$PYTHON" - <<-\EOF
	import os, pathlib, time
	fd = os.open("c/f", os.O_RDONLY)
	assert os.pread(fd, 99, 0) == b"old\n"
	pathlib.Path("link/delay").write_text("1.5")
	pathlib.Path("a/f").write_text("new\n")
	assert os.pread(fd, 99, 0) == b"new\n"
	EOF
EOT

test_expect_success LEASES 'so does a copy from it' - <<\EOT
	mount_for_now c '' "$(cat link/addr)" && test_when_finished 'rm -f link/delay' &&
	"$PYTHON" - <<-\EOF
	import ctypes, os, pathlib
	with open("c/f") as source, open("c/copy", "w") as target:
	    os.pread(source.fileno(), 99, 0)
	    pathlib.Path("link/delay").write_text("1.2")
	    pathlib.Path("a/f").write_text("two\n")
	    os.unlink("link/delay")
	    start = ctypes.byref(ctypes.c_int64(0))
	    ctypes.CDLL(None).copy_file_range(source.fileno(), start, target.fileno(), None, 99, 0)
	assert pathlib.Path("a/copy").read_text() == "two\n"
	EOF
EOT

test_expect_success LEASES 'a mount that is stopped still lets its writer wait' - <<\EOT
	mount_zkfs w && mount_for_now c '' "$(cat link/addr)" && echo old >a/f &&
	test_when_finished "kill -s CONT $(cat link/pid)" &&
	zk run "$(cat link/pid)" "$(mount_pid w)" <<-\EOF
	import concurrent.futures, os, pathlib, signal, subprocess
	os.stat("c/f"), os.stat("c/f")
	os.kill(int(args[0]), signal.SIGSTOP)
	pool = concurrent.futures.ThreadPoolExecutor()
	write = pool.submit(pathlib.Path("w/f").write_text, "stopped\n")
	wait_for(10, lambda: zk.get("/f")[0] == b"stopped\n")
	os.kill(int(args[1]), signal.SIGTERM)
	write.exception(10)
	old = subprocess.run(["timeout", "0.3", "stat", "c/f"], capture_output=True)
	assert old.returncode == 124, old
	EOF
EOT

test_expect_success 'a signal with a handler does not fail a call that waits for a slow sync' - <<\EOT
	mount_for_now c '' "$(cat link/addr)" && test_when_finished 'rm -f link/delay' &&
	cat c/f && echo 0.3 >link/delay && "$PYTHON" - <<-\EOF
	import os, signal, time
	top = os.open("c", os.O_PATH)
	file = os.open("f", os.O_PATH, dir_fd=top)
	time.sleep(1)
	signal.signal(signal.SIGALRM, lambda *_: None)
	signal.setitimer(signal.ITIMER_REAL, 0.05)
	os.stat(f"/proc/self/fd/{file}")
	EOF
EOT

test_expect_success LEASES 'a name that has another type now is not refused by the old one' - <<\EOT
	stop='kill -s STOP $(cd "$TEST_WORK" && helper_pid b zkfs-notifier)' &&
	resume='kill -s CONT $(cd "$TEST_WORK" && helper_pid b zkfs-notifier)' &&
	shows "$stop && zkcli create /\$dir/f/g new" "cat f/g f 2>/dev/null | head -n 1; $resume" old new &&
	shows "$stop && rm f && mkdir f && echo new >f/g" "cat f/g f 2>/dev/null | head -n 1; $resume" old new
EOT

test_expect_success 'a plain client writes without a wait, and a mount shows that within a second' - <<\EOT
	mount_for_now c '' "$(cat link/addr)" && cat c/f &&
	silence "$(cat link/pid)" && test_when_finished "kill -s CONT $(cat link/pid)" &&
	zk run <<-\EOF
	import subprocess, time
	zk.set("/f", b"of kazoo\n")
	time.sleep(1)
	old = subprocess.run(["timeout", "1", "stat", "c/f"], capture_output=True)
	assert old.returncode == 124, old
	EOF
EOT

test_expect_success 'a mount that is cut off waits and fails, and then fails at once' - <<\EOT
	start_proxy proxy && mount_for_now c timeout=2 "$(cat proxy/addr)" && cat c/f &&
	stop_proxy proxy && echo new >a/f &&
	test_fails_with 'timed out' cat c/f &&
	begun=$(now_ms) && test_fails_with 'timed out' cat c/f && test_took_less_than 1000 "$begun" &&
	cat c/.zkfs/status &&
	start_proxy proxy && wait_for 20 'test "$(cat c/f)" = new'
EOT

test_expect_success 'with nocto, the cache answers without the server, and nobody waits for it' - <<\EOT
	mount_for_now c nocto,timeout=60 "$(cat link/addr)" && echo old >a/f && sync -d c && cat c/f &&
	test_equal cached "$(status_of c reads)" &&
	silence "$(cat link/pid)" && test_when_finished "kill -s CONT $(cat link/pid)" &&
	test_equal 0 "$(fresh writes 1 a/f | count_slow 500)" &&
	test_equal old "$(timeout 10 cat c/f)"
EOT

test_expect_success LEASES 'a mount in use never waits, and an idle one holds no lease' - <<\EOT
	mount_for_now c && "$PYTHON" - "$(mount_pid c)" <<-\EOF
	import os, pathlib, signal, sys, time
	status = os.open("c/.zkfs", os.O_PATH)
	def count_waits():
	    with open(os.open("status", os.O_RDONLY, dir_fd=status)) as file:
	        return int(dict(line.split(" ", 1) for line in file)["read_waits"])
	def use(call, seconds):
	    before, end = count_waits(), time.monotonic() + seconds
	    while time.monotonic() < end:
	        call("c/f")
	    return count_waits() - before
	pathlib.Path("c/f").read_text()
	# A busy machine can delay a renewal.
	assert any(use(os.stat, 1.2) == 0 for _ in range(10))
	time.sleep(1.1)
	os.kill(int(sys.argv[1]), signal.SIGSTOP)
	began = time.monotonic()
	pathlib.Path("a/f").write_text("new\n")
	took = time.monotonic() - began
	os.kill(int(sys.argv[1]), signal.SIGCONT)
	assert took < 0.5, took
	assert use(lambda path: open(path).close(), 0.1) == 1
	EOF
EOT

test_expect_success LEASES 'a frozen reader delays one write, and no lock or plain client' - <<\EOT
	mount_for_now c && : >a/lock && timeouts=$(metric read_lease_timeouts server) &&
	test_when_finished "kill -s CONT $(mount_pid c)" &&
	zk run "$(mount_pid c)" "$server_addr/chroot" <<-\EOF &&
	import concurrent.futures, fcntl, os, pathlib, signal, time
	chrooted = type(zk)(args[1])
	chrooted.start()
	lock = open("a/lock")
	pathlib.Path("c/f").read_text()
	os.kill(int(args[0]), signal.SIGSTOP)
	pool = concurrent.futures.ThreadPoolExecutor()
	write = pool.submit(pathlib.Path("a/f").write_text, "frozen\n")
	wait_for(10, lambda: zk.get("/f")[0] == b"frozen\n")
	fcntl.flock(lock, fcntl.LOCK_EX)
	fcntl.flock(lock, fcntl.LOCK_UN)
	zk.set("/f", b"plain\n")
	barrier = zk.sync_async("/zookeeper/visible")
	below_chroot = chrooted.sync_async("/zookeeper/visible")
	later = zk.set_async("/f", b"after the barrier\n")
	time.sleep(0.05)
	assert not write.done() and not barrier.ready() and not below_chroot.ready()
	write.result(10), barrier.get(10), below_chroot.get(10), later.get(10)
	EOF
	test_equal 0 "$(fresh writes 5 a/f | count_slow 500)" &&
	test_equal $((timeouts + 1)) "$(metric read_lease_timeouts server)"
EOT

# The count of revocations shows that it pays once. A stall of the disk can slow a few other writes.
test_expect_success LEASES 'a distant reader loses its lease, and the writer pays once' - <<\EOT
	echo 0.2 >link/delay && test_when_finished 'rm -f link/delay' &&
	mount_for_now c '' "$(cat link/addr)" && keep_reading c/f && wait_for 20 'has_lease c f' &&
	revocations=$(metric read_lease_revocations server) &&
	fresh writes 1500 a/f >times && test "$(count_slow 190 <times)" -le 15 &&
	test_equal $((revocations + 1)) "$(metric read_lease_revocations server)" &&
	test_equal 1499 "$(cat c/f)" &&
	wait_for 20 'has_lease c f'
EOT

test_expect_success LEASES 'two mounts write and read in one directory, and no wait ends by its limit' - <<\EOT
	mount_for_now c && mkdir a/both &&
	timeouts="$(metric read_lease_timeouts server) $(status_of a write_timeouts)" &&
	churn='for n in $(seq 100); do mkdir $0/x; ls -l $0; rmdir $0/x; echo $n >$0/$1; rm $0/$1; done >/dev/null 2>&1' &&
	{ sh -c "$churn" a/both a & } && sh -c "$churn" c/both c && wait $! &&
	test_equal "$timeouts 0" \
		"$(metric read_lease_timeouts server) $(status_of a write_timeouts) $(status_of c write_timeouts)"
EOT

test_expect_success LEASES 'nor does one if a name changes its type meanwhile' - <<\EOT
	mount_for_now c && timeouts=$(metric read_lease_timeouts server) &&
	"$PYTHON" - <<-\EOF &&
	import concurrent.futures, os, pathlib, time
	def change_types(path=pathlib.Path("a/both/f")):
	    for _ in range(60):
	        path.write_text("x"), os.path.exists("c/both/f"), path.unlink()
	        path.mkdir(), os.path.exists("c/both/f"), path.rmdir()
	changes = concurrent.futures.ThreadPoolExecutor().submit(change_types)
	while not changes.done():
	    os.mkdir("c/both/x"), os.rmdir("c/both/x"), time.sleep(0.001)
	changes.result()
	EOF
	test_equal "$timeouts" "$(metric read_lease_timeouts server)"
EOT

test_expect_success LEASES 'no read is old in a race' - <<\EOT
	mount_for_now c && mount_for_now d watch=nodes && mkdir a/race &&
	fresh race 600 a/race c/race d/race >counts && had_no_old_read counts && test_grep '^failed 0$' counts
EOT

test_done
