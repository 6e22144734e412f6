#!/bin/sh
test_description='a handle reads one version, and its commit compares with the version that it read'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# story: runs Python from stdin, with the words below and those of "zk run".
story () {
	cat - >story.py &&
	cat - story.py <<-\EOF | zk run
	import errno, fcntl, os, signal
	def sync():
	    root = os.open("m1", os.O_RDONLY)
	    os.fsync(root)
	    os.close(root)
	def rival_writes(name, value):
	    zk.set("/" + name, value) if zk.exists("/" + name) else zk.create("/" + name, value)
	    sync()
	def opened(name, value, flags=os.O_RDWR):
	    rival_writes(name, value)
	    return os.open("m1/" + name, flags)
	def commit_is_stale(handle):
	    try:
	        os.pwrite(handle, b"!", 0)
	        os.close(handle)
	    except OSError as error:
	        assert error.errno == errno.ESTALE, error
	        return True
	    return False
	EOF
}

test_expect_success 'a mount behind a proxy' - <<\EOT
	start_server &&
	start_proxy proxy &&
	mount_zkfs m1 '' "$(cat proxy/addr)"
EOT

test_expect_success 'a reader follows appends, and does not continue in another value' - <<\EOT
	story <<-\EOF
	log = opened("log", b"one", os.O_RDONLY)
	assert os.read(log, 99) == b"one" and os.read(log, 99) == b""
	rival_writes("log", b"one two")
	assert os.read(log, 99) == b" two" and os.read(log, 99) == b""
	rival_writes("log", b"something much longer")
	assert os.read(log, 99) == b"" and os.pread(log, 99, 4) == b"two"
	assert os.pread(log, 99, 0) == b"something much longer"
	EOF
EOT

test_expect_success 'reads at the end do not move the version that is compared' - <<\EOT
	story <<-\EOF
	handle = opened("end", b"aaaa")
	assert os.read(handle, 99) == b"aaaa" and os.read(handle, 99) == b""
	rival_writes("end", b"aaaabbbb")
	assert os.read(handle, 99) == b""
	assert commit_is_stale(handle)
	EOF
EOT

test_expect_success 'nor does an unrelated mkdir or exclusive create' - <<\EOT
	story <<-\EOF
	handle = opened("made", b"aaaa")
	assert os.read(handle, 2) == b"aa"
	rival_writes("made", b"bbbb")
	os.mkdir("m1/unrelated")
	open("m1/other.lock", "x").close()
	assert os.read(handle, 99) == b"aa"
	assert commit_is_stale(handle)
	EOF
EOT

test_expect_success 'a read from offset 0, a lock, and FILE.lock move it' - <<\EOT
	story <<-\EOF
	for step in (lambda: os.pread(handle, 1, 0), lambda: fcntl.flock(handle, fcntl.LOCK_EX),
	             lambda: os.mkdir("m1/moves.lock")):
	    handle = opened("moves", b"aaaa")
	    assert os.read(handle, 2) == b"aa"
	    rival_writes("moves", b"bbbb")
	    step()
	    assert os.read(handle, 99) == b"bb"
	    assert not commit_is_stale(handle)
	EOF
EOT

test_expect_success 'with O_TRUNC, what is read after the first commit is compared too' - <<\EOT
	story <<-\EOF
	handle = opened("emptied", b"old", os.O_RDWR | os.O_TRUNC)
	os.write(handle, b"mine")
	os.fsync(handle)
	assert os.pread(handle, 99, 0) == b"mine"
	rival_writes("emptied", b"theirs")
	assert commit_is_stale(handle)
	EOF
EOT

test_expect_success 'after own renames the version is compared, and not the bytes' - <<\EOT
	story <<-\EOF
	for has_rival in False, True:
	    os.mkdir("m1/dir")
	    handle = opened("first", b"5")
	    assert os.read(handle, 99) == b"5"
	    os.rename("m1/first", "m1/dir/second")
	    os.rename("m1/dir", "m1/dir%d" % has_rival)
	    if has_rival:
	        rival_writes("dir1/second", b"5")
	    assert commit_is_stale(handle) == has_rival
	EOF
EOT

test_expect_success 'a read of a file that the open has created is compared too' - <<\EOT
	story <<-\EOF
	for name, rivals, syncs in ("n1", b"1", False), ("n2", b"1", True), ("n3", b"", False):
	    handle = os.open("m1/" + name, os.O_RDWR | os.O_CREAT)
	    assert os.read(handle, 9) == b""
	    rival_writes(name, rivals)
	    if syncs:
	        os.fsync(handle)
	    assert commit_is_stale(handle) == bool(rivals), name
	    assert zk.get("/" + name)[0] == (rivals or b"!")
	EOF
EOT

test_expect_success 'with O_APPEND, a truncation compares, and an append mixes no versions' - <<\EOT
	story <<-\EOF
	handle = opened("both", b"AAAA", os.O_RDWR | os.O_APPEND)
	assert os.read(handle, 2) == b"AA"
	rival_writes("both", b"cccc")
	os.write(handle, b"z")
	os.fsync(handle)
	assert os.pread(handle, 99, 2) == b"AA"
	os.ftruncate(handle, 0)
	assert commit_is_stale(handle) and zk.get("/both")[0] == b"ccccz"
	EOF
EOT

test_expect_success 'tail goes on after a rewrite that is not shorter' - <<\EOT
	for follows in -f -F
	do
		echo old1 >m1/tailed &&
		{ tail -s 0.1 $follows m1/tailed >tailed$follows & } &&
		tail=$! &&
		wait_for 10 "grep old1 tailed$follows" &&
		zk set /tailed "$(printf 'new1\nnew2\n.')" &&
		wait_for 10 "grep new2 tailed$follows" &&
		sync m1 && echo more >>m1/tailed &&
		wait_for 10 "grep more tailed$follows" &&
		kill "$tail" &&
		printf '%s\n' old1 new1 new2 .more | test_cmp - tailed$follows || return 1
	done
EOT

# The mount has no connection from the first word of the script to the second.
commits_while_away () {
	rm -f said && mkfifo go && { exec 4<>go; } && rm go &&
	{ "$PYTHON" -c '
import os, sys
handle = os.open(sys.argv[1], os.O_RDWR | int(sys.argv[2]) * os.O_TRUNC)
os.read(handle, 99)
os.pwrite(handle, b"own", 0)
print("written", flush=True)
input()
try:
    os.close(handle)
    print("committed")
except OSError as error:
    print(error.strerror)' "m1/$1" "$2" <&4 >said & } &&
	writer=$! &&
	wait_for 10 'grep written said' &&
	stop_proxy proxy &&
	wait_for 10 'test "$(status_of m1 state)" = DISCONNECTED' &&
	zk run "/$1" &&
	echo >&4 &&
	wait_for 10 'test "$(status_of m1 pending)" != 0' &&
	start_proxy proxy &&
	wait "$writer"
}

for truncates in 0 1
do
	test_expect_success "a file that was created again during a disconnection stays ($truncates)" - <<-\EOT
		printf old >m1/away$truncates &&
		echo 'zk.delete(args[0]); zk.create(args[0], b"new")' >meanwhile &&
		commits_while_away away$truncates $truncates <meanwhile &&
		test_grep 'Stale file handle' said &&
		test_equal new "$(zk get /away$truncates)"
	EOT
done

test_expect_success 'a file that stayed the same during a disconnection is committed' - <<\EOT
	printf old >m1/stayed &&
	commits_while_away stayed 0 </dev/null &&
	test_grep committed said &&
	test_equal own "$(zk get /stayed)"
EOT

test_expect_success 'a commit that was lost with its connection is not sent to a file created since' - <<\EOT
	printf old >m1/lost &&
	{ exec 4<>m1/lost; } &&
	test_equal old "$(cat <&4)" &&
	sync m1 &&
	printf own >own &&
	silence "$(cat proxy/pid)" &&
	{ dd if=own conv=fsync 2>said >&4 & } &&
	writer=$! &&
	wait_for 10 'test "$(status_of m1 pending)" != 0' &&
	echo 'zk.delete("/lost"); zk.create("/lost", b"new")' | zk run &&
	stop_proxy proxy &&
	start_proxy proxy &&
	! wait "$writer" &&
	exec 4>&- &&
	test_equal new "$(zk get /lost)"
EOT

test_done
