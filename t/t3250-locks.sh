#!/bin/sh
test_description='locks: flock and fcntl locks hold across mounts, and with the lock recipes of kazoo'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

prereq_SQLITE3 () { needs_program sqlite3; }

rounds=${TEST_LOCK_ROUNDS:-100}
test -z "${TEST_LONG-}" || rounds=1000

# hold_lock FILE [FLOCK-OPTION...]: holder has it, until let_it_go.
hold_lock () {
	hold_file=$1
	shift
	rm -f held
	flock "$@" "$hold_file" sh -c 'echo $$ >held; exec sleep 60' &
	test_when_finished 'kill "$(cat held)" 2>/dev/null || :'
	wait_for 10 'test -s held'
}

let_it_go () {
	kill "$(cat held)"
}

# is_locked FILE [FLOCK-OPTION...]
is_locked () {
	locked_file=$1
	shift
	test_status 1 flock -n "$@" "$locked_file" true
}

test_expect_success 'flock excludes others on the same mount and on another; unlocking lets them in' - <<\EOT
	start_server server maxSessionTimeout=60000 &&
	mount_zkfs m1 && mount_zkfs m2 &&
	echo value >m1/f &&
	wait_for 5 'test -e m2/f' &&
	hold_lock m1/f &&
	is_locked m1/f && is_locked m2/f && is_locked m2/f -s &&
	test_equal value "$(cat m2/f)" &&
	test_equal 'f zookeeper' "$(echo $(ls m2))" &&
	let_it_go &&
	flock -w 5 m2/f true &&
	hold_lock m2/f -s &&
	flock -n -s m1/f true && is_locked m1/f &&
	let_it_go
EOT

test_expect_success 'a wait ends by a signal, and leaves nothing behind' - <<\EOT
	hold_lock m1/f &&
	test_status 1 flock -w 0.3 m2/f true &&
	{ flock m2/f true & } &&
	waiting=$! &&
	wait_for 5 'test "$(zk ls /f | wc -l)" = 2' &&
	kill -9 "$waiting" &&
	wait_for 5 'test "$(zk ls /f | wc -l)" = 1' &&
	let_it_go &&
	wait_for 5 'test -z "$(zk ls /f)"'
EOT

test_expect_success 'an unlock or a close by one thread does not end the wait of another' - <<\EOT
	hold_lock m1/f &&
	zk run m2/f "$(cat held)" <<-\EOF
	import fcntl, os, signal, threading
	file = open(args[0], "r+")
	def take(how):
	    how(file, fcntl.LOCK_EX)
	    how(file, fcntl.LOCK_UN)
	threads = [threading.Thread(target=take, args=[how], daemon=True)
	           for how in (fcntl.flock, fcntl.lockf)]
	for thread in threads:
	    thread.start()
	wait_for(5, lambda: len(zk.get_children("/f")) == 3)
	fcntl.flock(file, fcntl.LOCK_UN)
	open(args[0]).close()
	os.kill(int(args[1]), signal.SIGTERM)
	for thread in threads:
	    thread.join(10)
	    assert not thread.is_alive()
	EOF
EOT

test_expect_success 'who share a descriptor wait for its lock together; a signal to one leaves the others waiting' - <<\EOT
	hold_lock m1/f &&
	{ exec 9>>m2/f; } &&
	{ flock 9 & } && first=$! &&
	wait_for 5 'test "$(zk ls /f | wc -l)" = 2' &&
	{ flock 9 & } && second=$! &&
	{ flock 9 & } && third=$! &&
	wait_for 5 "grep '(flock) S' /proc/$second/stat && grep '(flock) S' /proc/$third/stat" &&
	test_status 1 flock -n 9 &&
	kill "$first" && test_status 143 wait "$first" &&
	kill "$third" && test_status 143 wait "$third" &&
	test_equal 2 "$(zk ls /f | wc -l)" &&
	let_it_go &&
	wait "$second" &&
	is_locked m1/f &&
	{ exec 9>&-; } &&
	flock -w 5 m1/f true
EOT

test_expect_success "kazoo's Lock, ReadLock and WriteLock exclude flock, and the other way round" - <<\EOT
	zk run m1/f <<-\EOF
	import fcntl
	from kazoo.exceptions import LockTimeout
	f = open(args[0])
	def flock(how):
	    try:
	        fcntl.flock(f, how | fcntl.LOCK_NB)
	    except BlockingIOError:
	        return False
	    fcntl.flock(f, fcntl.LOCK_UN)
	    return True
	def acquire(lock):
	    acquired = lock.acquire(blocking=False)
	    lock.release()
	    return acquired
	# kazoo's Lock doesn't look for readers; its WriteLock does.
	for kind, shared, beside_reader in ((zk.Lock, False, True), (zk.WriteLock, False, False),
	                                    (zk.ReadLock, True, True)):
	    with kind("/f", "me"):
	        assert flock(fcntl.LOCK_SH) == shared, kind
	        assert not flock(fcntl.LOCK_EX), kind
	    fcntl.flock(f, fcntl.LOCK_EX)
	    assert not acquire(kind("/f")), kind
	    assert "pid" in zk.Lock("/f").contenders()[0]
	    fcntl.flock(f, fcntl.LOCK_SH)
	    assert acquire(kind("/f")) == beside_reader, kind
	    fcntl.flock(f, fcntl.LOCK_UN)
	EOF
EOT

test_expect_success 'fcntl locks: exclusive, released by close; whom F_GETLK names; with flock, no process waits for itself' - <<\EOT
	timeout 60 "$PYTHON" - <<-\EOF
	import errno, fcntl, mailbox, os, struct
	def is_free(file):
	    try:
	        fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
	    except OSError as error:
	        assert error.errno == errno.EAGAIN, error
	        return False
	    fcntl.lockf(file, fcntl.LOCK_UN)
	    return True
	def getlk(file):
	    lock = struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0)
	    return struct.unpack("hhqqi4x", fcntl.fcntl(file, fcntl.F_GETLK, lock))
	one, other = open("m1/f", "r+"), open("m2/f", "r+")
	fcntl.lockf(one, fcntl.LOCK_EX)
	assert not is_free(other)
	child = os.fork()
	if child == 0:
	    assert getlk(one)[0] == fcntl.F_WRLCK and getlk(one)[4] == os.getppid(), getlk(one)
	    os._exit(0)
	assert os.waitpid(child, 0)[1] == 0
	fcntl.flock(one, fcntl.LOCK_EX | fcntl.LOCK_NB)
	open("m1/f").close()
	assert not is_free(other), "the close ended flock, too"
	fcntl.flock(one, fcntl.LOCK_UN)
	assert is_free(other)
	try:
	    fcntl.lockf(one, fcntl.LOCK_EX, 1, 100)
	    raise SystemExit("a range was locked")
	except OSError as error:
	    assert error.errno == errno.ENOLCK, error
	EOF
EOT

test_expect_success 'who locks by mkdir or by O_EXCL reads what others have written under that lock' - <<\EOT
	"$PYTHON" - m1/named m2/named <<-\EOF &&
	import os, sys
	mine, theirs = sys.argv[1:]
	open(mine, "w").write("old")
	file = os.open(mine, os.O_RDWR)
	assert os.pread(file, 2, 1) == b"ld"
	for value, lock in (("new", lambda: os.mkdir(mine + ".lock")),
	                    ("own", lambda: (os.rmdir(mine + ".lock"), open(mine + ".lock", "x")))):
	    open(theirs, "w").write(value)
	    lock()
	    assert os.pread(file, 2, 1) == value[1:].encode()
	os.pwrite(file, b"O", 0)
	os.fsync(file)
	EOF
	test_equal Own "$(zk get /named)"
EOT

test_expect_success 'another sibling, such as FILE.d, is no lock: the compare-and-set still fails' - <<\EOT
	"$PYTHON" - m1/hosts m2/hosts <<-\EOF &&
	import errno, os, sys
	mine, theirs = sys.argv[1:]
	open(mine, "w").write("old")
	file = os.open(mine, os.O_RDWR)
	assert os.read(file, 9) == b"old"
	open(theirs, "w").write("new")
	os.mkdir(mine + ".d")
	assert os.read(file, 9) == b""
	try:
	    os.pwrite(file, b"O", 0)
	    os.close(file)
	    sys.exit("it has overwritten the other value")
	except OSError as error:
	    assert error.errno == errno.ESTALE
	EOF
	test_equal new "$(zk get /hosts)"
EOT

for vfs in unix unix-dotfile
do
	test_expect_success SQLITE3 "sqlite3 -vfs $vfs on two mounts: no write fails, and none is lost" - <<\EOT
	sqlite3 -vfs $vfs m1/$vfs.db 'create table t (a)' &&
	wait_for 5 "test -s m2/$vfs.db" &&
	inserters= &&
	for mount in m1 m2 m1 m2
	do
		{ yes 'insert into t select count(*) from t;' | head -n 25 |
			timeout 60 sqlite3 -bail -vfs $vfs -cmd '.timeout 30000' $mount/$vfs.db & } &&
		inserters="$inserters $!" || return 1
	done &&
	for inserter in $inserters; do wait "$inserter" || return 1; done &&
	test_equal 100 "$(sqlite3 -vfs $vfs m1/$vfs.db 'select count(distinct a) from t')" &&
	test_equal ok "$(sqlite3 -vfs $vfs m2/$vfs.db 'pragma integrity_check')"
EOT
done

test_expect_success SQLITE3 'the transaction of an sqlite3 that is killed is rolled back on another mount' - <<\EOT
	size=$(stat -c %s m1/unix.db) &&
	test_status 137 "$PYTHON" - <<-\EOF &&
	import os, sqlite3
	db = sqlite3.connect("m1/unix.db")
	db.execute("pragma cache_size = 1")
	db.execute("update t set a = zeroblob(4000)")
	os.kill(os.getpid(), 9)
	EOF
	wait_for 5 "test -s m2/unix.db-journal && test \$(stat -c %s m2/unix.db) -gt $size" &&
	test_equal 4950 "$(sqlite3 -cmd '.timeout 30000' m2/unix.db 'select sum(a) from t')" &&
	! test -e m2/unix.db-journal
EOT

test_expect_success 'a conversion by fcntl that fails leaves the lock; of two that would wait for each other one is told' - <<\EOT
	zk run <<-\EOF
	import errno, threading
	from fcntl import lockf, LOCK_EX, LOCK_NB, LOCK_SH
	def fails(file, how):
	    try:
	        lockf(file, how)
	    except OSError as error:
	        return error.errno
	one, other = open("m1/f", "r+"), open("m2/f", "r+")
	lockf(one, LOCK_SH)
	lockf(other, LOCK_SH)
	assert fails(one, LOCK_EX | LOCK_NB) == errno.EAGAIN
	assert fails(other, LOCK_EX | LOCK_NB) == errno.EAGAIN
	wait_for(5, lambda: len(zk.get_children("/f")) == 2)
	first = threading.Thread(target=lockf, args=[one, LOCK_EX], daemon=True)
	first.start()
	wait_for(5, lambda: len(zk.get_children("/f")) == 3)
	assert fails(other, LOCK_EX) == errno.EDEADLK
	other.close()
	first.join(10)
	assert not first.is_alive()
	assert fails(open("m2/f"), LOCK_SH | LOCK_NB) == errno.EAGAIN
	EOF
EOT

test_expect_success 'a lock that becomes shared lets no writer in between, and readers find what was written' - <<\EOT
	zk run <<-\EOF
	import fcntl, threading
	for lock in fcntl.flock, fcntl.lockf:
	    for kind in zk.ReadLock, zk.WriteLock:
	        found = []
	        def wait_and_read():
	            with kind("/down"):
	                found.append(zk.get("/down")[0])
	        with open("m1/down", "w+b", 0) as file:
	            lock(file, fcntl.LOCK_EX)
	            waiter = threading.Thread(target=wait_and_read, daemon=True)
	            waiter.start()
	            wait_for(5, lambda: len(zk.get_children("/down")) == 2)
	            file.write(b"new")
	            lock(file, fcntl.LOCK_SH)
	            if kind == zk.ReadLock:
	                waiter.join(10)
	            assert bool(found) == (kind == zk.ReadLock), (lock, kind)
	        waiter.join(10)
	        assert found == [b"new"], (lock, kind, found)
	EOF
EOT

test_expect_success 'a process that shares a file by flock can have it alone by fcntl, but not by a second flock' - <<\EOT
	timeout 60 "$PYTHON" - <<-\EOF
	import fcntl
	file = open("m1/f", "r+")
	fcntl.flock(file, fcntl.LOCK_SH)
	fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
	fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
	try:
	    fcntl.flock(open("m1/f"), fcntl.LOCK_EX | fcntl.LOCK_NB)
	    raise SystemExit("two descriptions have it")
	except BlockingIOError:
	    pass
	EOF
EOT

test_expect_success 'mailboxes that stay open on two mounts take messages in turn' - <<\EOT
	touch m1/mbox && wait_for 5 'test -e m2/mbox' &&
	timeout 60 "$PYTHON" - <<-\EOF
	import mailbox
	boxes = [mailbox.mbox(mount + "/mbox") for mount in ("m1", "m2")]
	for i in range(20):
	    box = boxes[i % 2]
	    box.lock()
	    box.add("Subject: %d\n\ntext\n" % i)
	    box.flush()
	    box.unlock()
	assert [int(message["Subject"]) for message in mailbox.mbox("m2/mbox")] == list(range(20))
	EOF
EOT

test_expect_success 'a lock that is taken right behind a close is a new one, and is held' - <<\EOT
	zk run <<-\EOF
	import fcntl, os, signal
	for i in range(20):
	    file = os.open("m1/again", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
	    fcntl.flock(file, fcntl.LOCK_EX)
	    before = zk.get_children("/again")
	    # What a child writes after the opener's close is committed only as the lock is released.
	    closed, tell = os.pipe()
	    child = os.fork()
	    if child == 0:
	        os.read(closed, 1)
	        os.write(file, b"x")
	        os.close(file)
	        fcntl.flock(os.open("m1/again", os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
	        os.kill(os.getpid(), signal.SIGSTOP)
	    os.close(file)
	    os.write(tell, b".")
	    assert os.WIFSTOPPED(os.waitpid(child, os.WUNTRACED)[1])
	    now = zk.get_children("/again")
	    os.kill(child, signal.SIGKILL)
	    os.waitpid(child, 0)
	    assert len(now) == 1 and now != before, (i, before, now)
	EOF
EOT

test_expect_success 'a wait ends behind a contender that this session may not read' - <<\EOT
	mount_for_now own 'auth=digest:me:mine,acl=auth::cdrwa' &&
	hold_lock own/f &&
	{ flock -w 10 m1/f true & } &&
	wait_for 5 'test "$(zk ls /f | wc -l)" = 2' &&
	let_it_go &&
	wait $!
EOT

test_expect_success 'a holder whose contender was deleted by hand learns it by flock' - <<\EOT
	(
		flock 8 && flock -n 8 &&
		zk delete "/f/$(zk ls /f)" &&
		test_fails_with 'Input/output error' flock -n 8
	) 8<m1/f
EOT

# break_lock PATH: deletes the only contender of that znode.
break_lock () {
	zk delete "$1/$(zk ls "$1")"
}

# loses_lock MOUNT PATH: the mount notices it by itself, and descriptor 8 fails.
loses_lock () {
	wait_for 30 "grep 'WARN.* $2: the exclusive lock of process [0-9]* is lost: its znode' $1.log" &&
	test_fails_with 'Input/output error' sh -c '/bin/echo late >&8' &&
	test_fails_with 'Input/output error' sh -c 'cat <&8'
}

for watch in tree nodes
do
	test_expect_success "watch=$watch: a holder whose znode is deleted loses the lock, also while disconnected" - <<\EOT
	start_proxy cut && test_when_finished 'stop_proxy cut' &&
	mount_zkfs $watch watch=$watch,timeout=40 "$(cat cut/addr)" &&
	test_when_finished "exec 7>&- 8>&-; umount_zkfs $watch" &&
	{ exec 7<>$watch/kept 8<>$watch/broken; } && flock 7 && flock 8 &&
	break_lock /broken && loses_lock $watch /broken &&
	flock -n $watch/broken true &&
	{ exec 8>&-; } && { exec 8<>$watch/away; } && flock 8 &&
	stop_proxy cut && break_lock /away && start_proxy cut 7>&- 8>&- &&
	loses_lock $watch /away &&
	{ exec 8>&-; } && flock -n 7 && echo good | dd conv=fsync >&7 &&
	{ exec 8<&7; } && break_lock /kept && loses_lock $watch /kept &&
	test_equal 3 "$(status_of $watch locks_lost)" &&
	test_equal good "$(zk get /broken)$(zk get /away)$(zk get /kept)"
EOT
done

test_expect_success 'removing a locked file is no loss, and a failed removal hides no later loss' - <<\EOT
	test_when_finished 'exec 8>&-' &&
	{ exec 8<>m1/removed; } && flock 8 && rm m1/removed && sync m1 &&
	/bin/echo more >&8 && ! grep /removed m1.log &&
	{ exec 8<>m1/wanted; } && flock 8 && holder=$(zk ls /wanted) &&
	zk create "/wanted/$(printf %032d 0)__lock__0000000009" '' &&
	test_fails_with busy rm m1/wanted &&
	zk delete "/wanted/$holder" && loses_lock m1 /wanted
EOT

test_expect_success 'a holder can write although the option acl does not let it read new znodes' - <<\EOT
	zk create /blind '' &&
	mount_for_now anonymous acl=world:anyone:cdw &&
	mount_for_now named auth=digest:me:mine,acl=auth::cdw &&
	zk run <<-\EOF
	import fcntl
	from kazoo.exceptions import NoAuthError
	for mount in "anonymous", "named":
	    with open(mount + "/blind", "a") as file:
	        fcntl.flock(file, fcntl.LOCK_EX)
	        file.write(mount[0])
	        try:
	            zk.get("/blind/" + zk.get_children("/blind")[0])
	            assert mount == "anonymous"
	        except NoAuthError:
	            assert mount == "named"
	assert zk.get("/blind")[0] == b"an"
	EOF
EOT

test_expect_success 'under a lock, the largest value that write accepts is committed' - <<\EOT
	zk run <<-\EOF
	import errno, fcntl, os
	def fill(file):
	    try:
	        while True:
	            os.write(file, b"x")
	    except OSError as error:
	        assert error.errno == errno.EFBIG, error
	    os.fsync(file)
	    return zk.exists("/large").dataLength
	file = os.open("m1/large", os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
	fcntl.flock(file, fcntl.LOCK_EX)
	os.write(file, bytes(1048000))
	locked = fill(file)
	fcntl.flock(file, fcntl.LOCK_UN)
	assert 0 < fill(file) - locked < 80
	EOF
EOT

test_expect_success '.zkfs/locks lists holders and waiters, and a znode names their host and process' - <<\EOT
	zk create /listed && mount_for_now listing '' "$server_addr/listed" &&
	zk run <<-\EOF
	import fcntl, os, re, subprocess, threading
	def locks():
	    with open("listing/.zkfs/locks") as file:
	        return re.sub(r" 2[-0-9]+T[0-9:.]+Z ", " TIME ", file.read()).splitlines()
	assert locks() == []
	me = os.getpid()
	held, wanted = open("listing/a b", "w"), open("listing/a b")
	taker = subprocess.Popen(["flock", "0"], stdin=held)
	assert taker.wait() == 0
	waiter = threading.Thread(target=fcntl.lockf, args=[wanted, fcntl.LOCK_SH], daemon=True)
	waiter.start()
	wait_for(30, lambda: len(zk.get_children("/listed/a b")) == 2)
	assert locks() == [f"held exclusive flock {taker.pid} {me} TIME /a b",
	                   f"waiting shared fcntl {me} {me} TIME /a b"], locks()
	host = os.uname().nodename
	assert zk.WriteLock("/listed/a b").contenders() == [f"{host} pid {taker.pid} opener {me}",
	                                                    f"{host} pid {me}"]
	fcntl.flock(held, fcntl.LOCK_UN)
	waiter.join()
	assert locks() == [f"held shared fcntl {me} {me} TIME /a b"], locks()
	os.unlink("listing/a b")
	assert locks() == []
	EOF
EOT

test_expect_success 'a counter that is read and written under the lock loses nothing' - <<\EOT
	echo 0 >m1/count &&
	wait_for 5 'test -e m2/count' &&
	for i in 1 2 3 4
	do
		{ timeout 100 "$PYTHON" - m$((i % 2 + 1))/count <<-\EOF & } && counters="${counters-} $!" || return 1
		import fcntl, sys
		with open(sys.argv[1], "r+") as file:
		    for i in range(25):
		        fcntl.flock(file, fcntl.LOCK_EX)
		        file.seek(0)
		        number = int(file.read())
		        file.seek(0)
		        file.write("%d\n" % (number + 1))
		        file.flush()
		        fcntl.flock(file, fcntl.LOCK_UN)
		EOF
	done &&
	wait $counters &&
	test_equal 100 "$(zk get /count)"
EOT

test_expect_success 'rm of a locked file: its holder removes both at once, others get EBUSY' - <<\EOT
	{ exec 9>m1/pid; } && flock 9 && echo $$ >&9 &&
	sync m2 &&
	test_fails_with busy setsid rm m2/pid &&
	rm m1/pid && ! zk exists /pid &&
	{ exec 9>&-; } &&
	touch m1/.ephemeral/mine &&
	test_fails_with 'No locks available' flock m1/mine true
EOT

test_expect_success 'a lock file can be removed right behind the close that releases it' - <<\EOT
	timeout 60 "$PYTHON" - <<-\EOF
	import os, subprocess
	for i in range(20):
	    with open("m1/pid", "w") as file:
	        file.write("old")
	    # The truncation is committed as the lock is released, which close doesn't wait for.
	    with open("m1/pid", "w") as file:
	        subprocess.check_call(["flock", "0"], stdin=file)
	    os.unlink("m1/pid")
	EOF
EOT

test_expect_success 'when the session of the holder ends, the next has it, and the holder gets EIO' - <<\EOT
	start_proxy proxy &&
	mount_zkfs m3 timeout=2 "$(cat proxy/addr)" &&
	{ exec 8>>m3/f; } && flock 8 && is_locked m1/f &&
	stop_proxy proxy &&
	flock -w 20 m1/f true &&
	start_proxy proxy 8>&- &&
	wait_for 20 "grep 'WARN.* /f: the exclusive lock of process [0-9]* is lost' m3.log" &&
	wait_for 20 'sync m3' && ! (echo new >m3/new) &&
	test_equal 1 "$(status_of m3 locks_lost)" && test_grep '^locks_lost_at 2.*Z$' m3/.zkfs/status &&
	test_fails_with 'Input/output error' sh -c '/bin/echo late >&8' &&
	test_fails_with 'Input/output error' flock 8 &&
	{ exec 8>&-; } &&
	echo new >m3/new && flock -n m3/f true &&
	umount_zkfs m3
EOT

test_expect_success 'a holder that is cut off learns it by flock before another has the lock' - <<\EOT
	mount_zkfs m3 timeout=4 "$(cat proxy/addr)" &&
	{ exec 8>>m3/f; } && flock 8 && flock -n 8 &&
	{ flock m1/f sh -c 'echo another >>heard' 8>&- & } &&
	wait_for 5 'test "$(zk ls /f | wc -l)" = 2' &&
	silence "$(cat proxy/pid)" &&
	wait_for 20 '! flock -n 8' && echo holder >>heard &&
	wait $! &&
	test_equal 'holder another' "$(echo $(cat heard))" &&
	{ exec 8>&-; } &&
	kill -s CONT "$(cat proxy/pid)" &&
	umount_zkfs m3
EOT

test_expect_success 'an fcntl lock of an expired session is not had again by opening the file anew' - <<\EOT
	mount_for_now m3 timeout=2 "$(cat proxy/addr)" &&
	zk run "$(cat proxy/pid)" <<-\EOF
	import fcntl, os, signal
	old = open("m3/f", "r+")
	fcntl.lockf(old, fcntl.LOCK_EX)
	os.kill(int(args[0]), signal.SIGSTOP)
	with zk.Lock("/f"):
	    os.kill(int(args[0]), signal.SIGCONT)
	    zk.create("/expired")
	    wait_for(20, lambda: os.path.exists("m3/expired"))
	    try:
	        fcntl.lockf(open("m3/f", "r+"), fcntl.LOCK_EX | fcntl.LOCK_NB)
	        fail("two have the lock")
	    except BlockingIOError:
	        pass
	EOF
EOT

test_expect_success "$rounds rounds of flock on two mounts and of two kazoo clients, while holders are killed: one at a time" - <<\EOT
	: >rounds &&
	{ cat >round <<-\EOF; } &&
	mkdir inside || { echo "two are inside" >>faults; exit 1; }
	echo $$ >>rounds
	test $(($$ % 7)) != 0 || { rmdir inside; kill -9 $PPID $$; }
	rmdir inside
	EOF
	{ cat >locker.py <<-\EOF; } &&
	import os, subprocess, sys
	from kazoo.client import KazooClient
	zk = KazooClient(sys.argv[1])
	zk.start()
	while len(open("rounds").readlines()) < int(sys.argv[2]):
	    with zk.Lock("/f"):
	        subprocess.run(["sh", "-c", "PPID=$$; . ./round"])
	zk.stop()
	EOF
	for mount in m1 m2
	do
		{ timeout 300 sh -c "while test \$(wc -l <rounds) -lt $rounds; do flock $mount/f sh ./round; done; true" & } &&
		workers="${workers-} $!" &&
		{ timeout 300 "$PYTHON" locker.py "$server_addr" "$rounds" & } &&
		workers="$workers $!" || return 1
	done &&
	for worker in $workers; do wait "$worker" || return 1; done &&
	! test -e faults &&
	wait_for 5 'test -z "$(zk ls /f)"'
EOT

test_done
