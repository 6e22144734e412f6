#!/bin/sh
test_description='mv: files, directories, ephemerals, into .data and into a sequence; each one transaction'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

test_expect_success 'two mounts of one server' - <<\EOT
	start_server &&
	mount_zkfs m1 &&
	mount_zkfs m2
EOT

test_expect_success 'a directory moves with all that is below it, in one transaction' - <<\EOT
	mkdir -p m1/tree/a/b m1/tree/empty &&
	echo 1 >m1/tree/a/1 &&
	echo 2 >m1/tree/a/b/2 &&
	touch m1/tree/.ephemeral/e &&
	zk set /tree value &&
	mv m1/tree m1/moved &&
	! zk exists /tree &&
	test_equal 1 "$(zk get /moved/a/1)" &&
	test_equal 2 "$(zk get /moved/a/b/2)" &&
	test_equal value "$(zk get /moved)" &&
	zk null /moved/a &&
	zk null /moved/empty &&
	test "$(zk stat /moved/e ephemeralOwner)" != 0 &&
	for node in /moved/a /moved/a/1 /moved/a/b /moved/a/b/2 /moved/empty /moved/e
	do
		test_equal "$(zk stat /moved czxid)" "$(zk stat $node czxid)" || return 1
	done &&
	test_equal "$(zk stat /moved czxid)" "$(zk stat / pzxid)"
EOT

test_expect_success 'here it stays what it was: inodes, open files, who works in it' - <<\EOT
	ls -Ri m1/moved | sed 's/^m1\/[a-z]*//' >before &&
	{ exec 4>>m1/moved/a/1; } &&
	test_when_finished 'exec 4>&-' &&
	(
		cd m1/moved/a &&
		mv ../../moved ../../again &&
		test_equal "$TEST_WORK/m1/again/a" "$(pwd -P)" &&
		test_equal 1 "$(cat 1)"
	) &&
	ls -Ri m1/again | sed 's/^m1\/[a-z]*//' >after &&
	test_cmp before after &&
	echo more >&4 &&
	exec 4>&- &&
	wait_for 5 'test "$(zk get /again/a/1)" = "$(printf "1\nmore")"'
EOT

test_expect_success 'the other mount sees the new names, and the old ones no more' - <<\EOT
	test_equal 2 "$(cat m2/again/a/b/2)" &&
	! test -e m2/moved
EOT

test_expect_success 'what was not committed in it yet goes along' - <<\EOT
	mkdir m1/fresh &&
	{ exec 4>m1/fresh/new; } &&
	test_when_finished 'exec 4>&-' &&
	mv m1/fresh m1/fresher &&
	zk exists /fresher/new &&
	echo late >&4 &&
	exec 4>&- &&
	wait_for 5 'test "$(zk get /fresher/new)" = late'
EOT

test_expect_success 'over an empty directory it goes, over any other thing not' - <<\EOT
	mkdir m1/empty m1/full &&
	touch m1/full/x m1/file &&
	mv -T m1/again m1/empty &&
	test_equal 2 "$(cat m1/empty/a/b/2)" &&
	test_fails_with 'Directory not empty' mv -T m1/empty m1/full &&
	test_fails_with 'cannot overwrite non-directory' mv -T m1/empty m1/file &&
	test_fails_with 'subdirectory of itself' mv m1/empty m1/empty/a &&
	test_equal 2 "$(cat m1/empty/a/b/2)" &&
	zk exists /full/x
EOT

test_expect_success 'ACLs go along' - <<\EOT
	zk run <<-\EOF &&
	from kazoo.security import make_acl
	acl = [make_acl("world", "anyone", read=True, delete=True, create=True)]
	zk.create("/guarded", None, acl=acl)
	zk.create("/guarded/f", b"x", acl=acl)
	zk.create("/lone", b"x", acl=acl)
	EOF
	mv m1/guarded m1/guarded2 &&
	mv m1/lone m1/lone2 &&
	for node in guarded2 guarded2/f lone2
	do
		test_equal world:anyone:cdr "$(getfattr --only-values -n user.zk.acl m1/$node)" ||
			return 1
	done
EOT

test_expect_success 'a tree that is larger than a request arrives by copy' - <<\EOT
	mkdir m1/big &&
	for i in 1 2 3 4
	do
		head -c 400000 /dev/zero >m1/big/$i || return 1
	done &&
	mv m1/big m1/big2 &&
	! zk exists /big &&
	test_equal 1600000 "$(cat m2/big2/* | wc -c)" &&
	rm -r m1/big2
EOT

test_expect_success 'open and stat of a file that others replace all the time: always one of them' - <<\EOT
	echo value >m1/replaced &&
	mount_for_now m3 watch=nodes &&
	wait_for 5 'test -e m2/replaced && test -e m3/replaced' &&
	timeout 60 "$PYTHON" - "$server_addr" <<-\EOF
	import multiprocessing, os, sys, time
	from kazoo.client import KazooClient
	multiprocessing.set_start_method("fork")
	def replace_by_mv(mount):
	    while time.monotonic() < end:
	        with open(mount + "/new-" + mount, "w") as file:
	            file.write("value\n")
	        os.rename(mount + "/new-" + mount, mount + "/replaced")
	def replace_by_multi(server):
	    client = KazooClient(server)
	    client.start()
	    while time.monotonic() < end:
	        multi = client.transaction()
	        multi.delete("/replaced")
	        multi.create("/replaced", b"value\n")
	        multi.commit()
	    client.stop()
	def read(mount):
	    os.nice(10)  # to be overtaken between the requests of one system call
	    while time.monotonic() < end:
	        assert open(mount + "/replaced").read() == "value\n"
	        assert os.stat(mount + "/replaced").st_size == 6
	for replace, places in (replace_by_mv, ["m1", "m2"]), (replace_by_multi, sys.argv[1:] * 2):
	    end = time.monotonic() + 2
	    with multiprocessing.Pool(14) as pool:
	        writers = pool.map_async(replace, places, 1)
	        pool.map(read, ["m1", "m2", "m3"] * 4, 1)
	        writers.get()
	EOF
EOT

test_expect_success 'a file that others remove and create all the time opens, or is missing' - <<\EOT
	mount_for_now m3 watch=nodes &&
	timeout 60 "$PYTHON" - "$server_addr" <<-\EOF
	import contextlib, multiprocessing, os, sys, time
	from kazoo.client import KazooClient
	multiprocessing.set_start_method("fork")
	end = time.monotonic() + 3
	def replace(server):
	    client = KazooClient(server)
	    client.start()
	    while time.monotonic() < end:
	        client.delete("/replaced")
	        client.create("/replaced", b"value\n")
	    client.stop()
	def read(mount):
	    os.nice(10)
	    values = set()
	    while time.monotonic() < end:
	        with contextlib.suppress(FileNotFoundError):
	            values.add(open(mount + "/replaced").read())
	        with contextlib.suppress(FileNotFoundError):
	            os.close(os.open(mount + "/replaced", os.O_WRONLY))
	    return values
	with multiprocessing.Pool(13) as pool:
	    writer = pool.apply_async(replace, sys.argv[1:])
	    assert set().union(*pool.map(read, ["m1", "m2", "m3"] * 4, 1)) == {"value\n"}
	    writer.get()
	EOF
EOT

test_expect_success 'a directory that is being renamed lists whole, or is an error' - <<\EOT
	mkdir m1/dir0 && for i in $(seq 100); do echo x >m1/dir0/f$i || return 1; done &&
	wait_for 5 'test "$(ls m2/dir0 | wc -l)" = 100' &&
	timeout 60 "$PYTHON" - <<-\EOF
	import multiprocessing, os, time
	multiprocessing.set_start_method("fork")
	end = time.monotonic() + 2
	def lister(mount):
	    seen = set()
	    while time.monotonic() < end:
	        try:
	            seen.add(len(os.listdir(mount + "/dir0")))
	        except OSError:
	            pass
	    assert seen <= {100}, (mount, seen)
	with multiprocessing.Pool(2) as pool:
	    listers = pool.map_async(lister, ["m1", "m2"])
	    here, there = "m1/dir0", "m1/dir1"
	    while time.monotonic() < end:
	        os.rename(here, there)
	        here, there = there, here
	    listers.get()
	EOF
EOT

test_expect_success 'nothing of /zookeeper is removed or moved: EPERM, which rm -rf tells' - <<\EOT
	test_fails_with 'Operation not permitted' rm -rf m1/zookeeper &&
	test_fails_with 'Operation not permitted' rmdir m1/zookeeper &&
	test_fails_with 'Operation not permitted' mv m1/zookeeper/quota m1/quota &&
	zk exists /zookeeper/quota
EOT

test_expect_success 'an ephemeral moves within the session that owns it, and stays one' - <<\EOT
	echo me >m1/.ephemeral/member &&
	mv m1/member m1/member2 &&
	test "$(zk stat /member2 ephemeralOwner)" != 0 &&
	test_equal me "$(cat m2/member2)" &&
	test_fails_with 'Operation not permitted' mv m2/member2 m2/member3 &&
	zk exists /member2
EOT

test_expect_success 'mv FILE D/.data makes it the value of D' - <<\EOT
	mkdir m1/holder && wait_for 5 "test -d m2/holder" &&
	echo held >m1/value &&
	mv m1/value m1/holder/.data &&
	test_equal held "$(zk get /holder)" &&
	test_equal held "$(cat m1/holder/.data)" &&
	! zk exists /value &&
	echo newer >m1/value &&
	mv m1/value m1/holder/.data &&
	test_equal newer "$(cat m1/holder/.data)" &&
	sync m2 &&
	test_equal newer "$(cat m2/holder)"
EOT

test_expect_success 'a locked file is busy, and a contender is not to be moved' - <<\EOT
	zk run <<-\EOF
	import errno, os
	zk.create("/locked", b"x")
	wait_for(5, lambda: os.path.isfile("m1/locked"))
	lock = zk.Lock("/locked", "me")
	lock.acquire()
	for target in ("m1/elsewhere", "m1/kept"):
	    try:
	        os.rename("m1/locked", target)
	        raise SystemExit("a locked file was moved")
	    except OSError as error:
	        assert error.errno == errno.EBUSY, error
	lock.release()
	os.rename("m1/locked", "m1/elsewhere")
	EOF
EOT

test_expect_success 'a name in a sequence is a new one each time, whether or not it was seen' - <<\EOT
	mkdir m1/queue &&
	for i in 1 2 3
	do
		echo $i >m1/queue/.sequential/job- &&
		echo $i >m1/prepared &&
		mv m1/prepared m1/queue/.sequential/job- || return 1
	done &&
	test_equal 6 "$(zk ls /queue | wc -l)" &&
	test_equal "$(printf '1\n1\n2\n2\n3\n3')" "$(cat m1/queue/job-*)"
EOT

# For a moment after a rename the kernel has the moved file under the name that it was moved to.
test_expect_success 'a write right behind a mv to the same name is not one to the moved file' - <<\EOT
	mkdir m1/hurry m1/hurry/queue &&
	zk run <<-\EOF
	import os, pathlib
	os.chdir("m1/hurry")
	def move_and_write(target, stays_open):
	    pathlib.Path("prepared").write_text("moved")
	    with open("prepared") as moved:
	        if not stays_open:
	            moved.close()
	        os.rename("prepared", target)
	        pathlib.Path(target).write_text("written")
	for turn in range(100):
	    move_and_write("queue/.sequential/job-", turn % 2)
	    move_and_write(".data", turn % 2)
	    assert zk.get("/hurry")[0] == b"written", turn
	jobs = [job.read_text() for job in sorted(pathlib.Path("queue").iterdir())]
	assert jobs == ["moved", "written"] * 100, jobs
	EOF
EOT

test_expect_success 'a file that is moved into a sequence while it is open is written to there' - <<\EOT
	mkdir m1/later &&
	"$PYTHON" - m1 <<-\EOF &&
	import os, sys
	os.chdir(sys.argv[1])
	with open("prepared", "wb", buffering=0) as job:
	    job.write(b"before")
	    os.rename("prepared", "later/.sequential/job-")
	    os.fstat(job.fileno())
	    job.write(b" and after")
	EOF
	test_equal 'before and after' "$(zk get /later/job-0000000000)"
EOT

test_expect_success 'its descriptor has the attributes of the file in the sequence, and its name' - <<\EOT
	mkdir m1/queued &&
	"$PYTHON" - <<-\EOF
	import os
	job = os.open("m1/prepared", os.O_WRONLY | os.O_CREAT)
	os.write(job, b"before")
	inode = os.fstat(job).st_ino
	os.rename("m1/prepared", "m1/queued/.sequential/job-")
	os.write(job, b" and after")
	for step in os.fstat, os.fsync, os.utime, lambda job: os.fchmod(job, 0o600):
	    step(job)
	    stat = os.fstat(job)
	    assert (stat.st_size, stat.st_nlink, stat.st_ino) == (16, 1, inode), (step, stat)
	assert os.getxattr(job, "user.zk.path") == b"/queued/job-0000000000"
	os.ftruncate(job, 3)
	os.fsync(job)
	assert (os.fstat(job).st_size, os.fstat(job).st_ino) == (3, inode)
	os.unlink("m1/queued/job-0000000000")
	assert os.fstat(job).st_nlink == 0
	EOF
EOT

test_done
