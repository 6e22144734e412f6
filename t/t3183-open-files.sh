#!/bin/sh
test_description='open files count against the memory of a mount, and never end it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,KAZOO,OWN_MEMORY

limited () (
	# shellcheck disable=SC3045 # dash has it
	ulimit -d 131072 && mount_zkfs "$@"
)

# story: runs Python from stdin on a new mount, which must keep its lock and free its memory.
story () {
	limited m cache=8m && test_when_finished 'umount_zkfs m' &&
	cat >story.py &&
	cat - story.py <<-\EOF | zk run &&
	import errno, fcntl, os, pathlib
	big = b"x" * 1000000
	def status(key):
	    lines = pathlib.Path("m/.zkfs/status").read_text().splitlines()
	    return int(dict(line.split(" ", 1) for line in lines)[key])
	def until_refused(step):
	    for count in range(200):
	        try:
	            step(count)
	        except OSError as error:
	            assert error.errno == errno.ENOMEM, error
	            assert count > 5
	            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
	            assert pathlib.Path("m/small").read_text() == "small"
	            return count
	    raise AssertionError("nothing was refused")
	lock = os.open("m/lock", os.O_RDONLY)
	fcntl.flock(lock, fcntl.LOCK_EX)
	EOF
	test_grep "open files take" m.log && rm m.log &&
	wait_for 10 'test "$(status_of m cache_excess)" = 0' && cat m/big/199 >/dev/null
}

test_expect_success 'a server with more data than the mount may hold' - <<\EOT
	start_zkfsd server && zk run <<-\EOF
	for path, value in ("/lock", b""), ("/small", b"small"), ("/big", None), ("/new", None):
	    zk.create(path, value)
	for i in range(200):
	    zk.create(f"/big/{i}", b"x" * 1000000)
	    zk.create(f"/new/{i}", b"old")
	zk.create("/long", None)
	for i in range(10):
	    multi = zk.transaction()
	    for j in range(500):
	        multi.create(f"/long/{i}-{j}".ljust(200, "x"))
	    multi.commit()
	EOF
EOT

test_expect_success 'the values of open files show in the status, and are bounded' - <<\EOT
	story <<-\EOF
	count = until_refused(lambda i: os.open(f"m/big/{i}", os.O_RDONLY))
	assert status("cache_excess") > count * len(big) - status("cache_limit")
	EOF
EOT

test_expect_success 'so are drafts, and a refused write leaves the old value' - <<\EOT
	story <<-\EOF
	fds = []
	def write(i):
	    fds.append(os.open(f"m/new/{i}", os.O_WRONLY | os.O_TRUNC))
	    os.write(fds[i], b"begin")
	    os.write(fds[i], big)
	count = until_refused(write)
	for fd in fds:
	    os.close(fd)
	assert zk.get(f"/new/{count - 1}")[0] == b"begin" + big
	assert zk.get(f"/new/{count}")[0] == b"old"
	EOF
EOT

test_expect_success 'so are the values that open files have committed' - <<\EOT
	story <<-\EOF
	until_refused(lambda i: os.write(os.open(f"m/new/{i}", os.O_WRONLY | os.O_TRUNC | os.O_SYNC), big))
	EOF
EOT

test_expect_success 'so are values that grow after the open' - <<\EOT
	story <<-\EOF
	for i in range(200):
	    zk.set(f"/new/{i}", b"old")
	os.fsync(os.open("m", os.O_RDONLY))
	fds = [os.open(f"m/new/{i}", os.O_RDONLY) for i in range(200)]
	def read_again(i):
	    os.pread(fds[i], 1, 0)
	    zk.set(f"/new/{i}", big)
	    wait_for(10, lambda: os.pread(fds[i], 1, 0) == b"x")
	until_refused(read_again)
	EOF
EOT

test_expect_success 'so are the names of open directories' - <<\EOT
	story <<-\EOF
	until_refused(lambda i: os.open("m/long", os.O_RDONLY))
	EOF
EOT

test_expect_success 'a directory that has shrunk frees the memory of its names' - <<\EOT
	story <<-\EOF
	def change_all(verb):
	    multi = zk.transaction()
	    for i in range(4000):
	        getattr(multi, verb)(f"/queue/{i}")
	    multi.commit()
	    os.fsync(top)
	top = os.open("m", os.O_RDONLY)
	zk.create("/queue", None)
	for _ in range(10):
	    fds = []
	    change_all("create")
	    until_refused(lambda i: fds.append(os.open("m/queue", os.O_RDONLY)))
	    change_all("delete")
	    assert not any(map(os.listdir, fds))
	EOF
EOT

test_expect_success 'empty directories and the files of .zkfs are refused after the reserve' - <<\EOT
	story <<-\EOF
	import contextlib, resource
	resource.setrlimit(resource.RLIMIT_NOFILE, (16384, 16384))
	os.mkdir("m/empty")
	until_refused(lambda i: os.open(f"m/big/{i}", os.O_RDONLY))
	for path in "m/empty", "m/.zkfs", "m/.zkfs/status":
	    with contextlib.ExitStack() as stack:
	        try:
	            while True:
	                stack.callback(os.close, os.open(path, os.O_RDONLY))
	        except OSError as error:
	            assert error.errno == errno.ENOMEM, error
	EOF
EOT

for path in 'stale/big/{i}' stale/long 'at/0s/big/{i}' at/0s/long
do
	test_expect_success "so is what an open .zkfs/$path keeps" - <<-\EOT
	story <<-EOF
	until_refused(lambda i: os.open(f"m/.zkfs/$path", os.O_RDONLY))
	EOF
	EOT
done

test_expect_success 'so are the events that wait for their readers, who learn of the loss' - <<\EOT
	story <<-\EOF
	fds = [os.open("m/.zkfs/events", os.O_RDONLY | os.O_NONBLOCK) for _ in range(200)]
	top = os.open("m", os.O_RDONLY)
	path = zk.create("/new/" + "x" * 10000)
	for _ in range(120):
	    zk.set(path, b"")
	os.fsync(top)
	assert b"- LOST " in open(fds[0], "rb").read()
	EOF
EOT

test_expect_success 'so are the changes that were read ahead for .zkfs/since' - <<\EOT
	story <<-\EOF
	until_refused(lambda i: [os.open("m/.zkfs/since/0x1", os.O_RDONLY) for _ in range(4)])
	EOF
EOT

test_done
