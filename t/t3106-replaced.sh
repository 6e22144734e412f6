#!/bin/sh
test_description='a mv on another mount looks like a mv: to open files, running programs and watchers'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT

events='-e create -e modify -e close_write -e delete -e moved_to -e moved_from -e delete_self'

# story MOUNT: runs Python from stdin, in which m1 makes the changes and MOUNT sees them.
story () {
	cat - >story.py &&
	cat - story.py <<-\EOF | zk run "$1"
	import ctypes, errno, fcntl, mmap, os, pathlib, subprocess
	here = args[0]
	name = here + "-" + str(os.getpid())
	path = here + "/" + name
	def sync():
	    root = os.open(here, os.O_RDONLY)
	    os.fsync(root)
	    os.close(root)
	def write(value):
	    pathlib.Path("m1", name).write_bytes(value)
	    sync()
	def replace(value):
	    pathlib.Path("m1/new").write_bytes(value)
	    os.rename("m1/new", "m1/" + name)
	    sync()
	def sent(handle, offset=0, size=1 << 20):
	    out = ctypes.CDLL(None).memfd_create(b"out", 0)
	    os.sendfile(out, handle, offset, size)
	    return os.pread(out, size, 0)
	EOF
}

# raised FILE DIR LINE...: the watcher of DIR that writes to FILE has these events, and no other.
raised () {
	raised_file=$1 &&
	after_a_marker "$1" "$2" &&
	shift 2 &&
	printf '%s\n' "$@" >raised-expected &&
	test_cmp raised-expected "$raised_file.before"
}

test_expect_success 'mounts of one server' - <<\EOT
	start_server &&
	mount_zkfs m1 &&
	mount_zkfs tree fmode=0755 &&
	mount_zkfs nodes fmode=0755,watch=nodes &&
	mkdir m1/w m1/other
EOT

for mount in tree nodes
do

test_expect_success "$mount: open handles keep the old file, and later ones have the new one" - <<\EOT
	story $mount <<-\EOF
	old, new = b"1" * 400000, b"2" * 9000
	replace(old)
	early, writer = os.open(path, os.O_RDONLY), os.open(path, os.O_WRONLY)
	mapped = mmap.mmap(early, 0, mmap.MAP_PRIVATE, mmap.PROT_READ)
	assert sent(early, 0, 4096) == old[:4096]
	replace(new)
	late = os.open(path, os.O_RDONLY)
	assert sent(late) == new and os.read(late, 1 << 20) == new
	assert sent(early) == old and os.pread(early, 1 << 20, 0) == old and mapped[:] == old
	assert os.fstat(early).st_size == len(old) and os.fstat(late).st_size == len(new)
	assert os.fstat(early).st_ino != os.fstat(late).st_ino == os.stat(path).st_ino
	fcntl.flock(early, fcntl.LOCK_EX | fcntl.LOCK_NB)
	try:
	    os.write(writer, b"lost")
	    raise SystemExit("the old file took a write")
	except OSError as error:
	    assert error.errno == errno.ESTALE, error
	EOF
EOT

test_expect_success "$mount: a write in place keeps the inode, and a later handle has no old byte" - <<\EOT
	story $mount <<-\EOF
	old, new = b"1" * 300000, b"2" * 400000
	write(old)
	early = os.open(path, os.O_RDONLY)
	assert sent(early, 0, 4096) == old[:4096]
	write(new)
	os.mkdir("m1/unrelated")
	os.rmdir("m1/unrelated")
	late = os.open(path, os.O_RDONLY)
	sent(early, 4096)
	assert os.fstat(late).st_size == len(new) and sent(late) == new
	assert os.fstat(early).st_ino == os.fstat(late).st_ino
	assert os.pread(early, 1 << 20, 1) == old[1:]
	EOF
EOT

test_expect_success "$mount: a running program survives a write in place" - <<\EOT
	story $mount <<-\EOF
	write(pathlib.Path("/bin/sh").read_bytes())
	shell = subprocess.Popen(["sh"], executable=path, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
	os.write(shell.stdin.fileno(), b"echo\n")
	shell.stdout.readline()
	write(b"short")
	assert pathlib.Path(path).read_bytes() == b"short"
	assert shell.communicate(b"echo $((6 * 7))\n")[0] == b"42\n"
	EOF
EOT

test_expect_success "$mount: a watcher of the file itself goes on, also where the file was open" - <<\EOT
	echo 0 >m1/w/$mount &&
	sync $mount &&
	watch out -e close_write -e delete_self $mount/w/$mount &&
	{ exec 4<$mount/w/$mount; } &&
	for step in 'mv m1/new m1/w/$mount' 'exec 4<&-; mv m1/new m1/w/$mount' \
		'echo 3 >m1/w/$mount' 'echo 4 >$mount/w/$mount'
	do
		echo new >m1/new &&
		count=$(wc -l <out) &&
		eval "$step" &&
		wait_for 10 "test \$(wc -l <out) -gt $count" &&
		sync $mount &&
		! grep DELETE_SELF out || return 1
	done &&
	rm m1/w/$mount &&
	wait_for 10 'grep DELETE_SELF out'
EOT

# Each of these multis leaves the same Stat as a mv.
for cause in child null
do

test_expect_success "$mount: watchers see a multi turn an open file into a directory ($cause)" - <<\EOT
	name=$mount-$cause &&
	echo value >m1/w/$name &&
	sync $mount &&
	watch before -e create -e delete $mount/w &&
	after_a_marker before $mount/w &&
	watch self -e delete_self $mount/w/$name &&
	watch out -e create -e delete $mount/w &&
	{ exec 4<$mount/w/$name; } &&
	zk run /w/$name $cause <<-\EOF &&
	from kazoo.protocol.serialization import SetData
	path, cause = args
	multi = zk.transaction()
	multi.operations.append(SetData(path, None if cause == "null" else b"other", -1))
	multi.create(f"{path}/{0:032}__lock__{0:010}" if cause == "null" else f"{path}/child")
	assert not any(isinstance(result, Exception) for result in multi.commit())
	EOF
	wait_for 10 'grep ISDIR out' &&
	raised out $mount/w "DELETE $mount/w/$name" "CREATE,ISDIR $mount/w/$name" &&
	test -d $mount/w/$name &&
	{ exec 4<&-; } &&
	wait_for 10 'grep DELETE_SELF self'
EOT

done
done

test_expect_success 'what sendfile has put into a socket is not changed by a shorter version' - <<\EOT
	story tree <<-\EOF
	import socket
	old = b"1" * 8000
	replace(old)
	sender, receiver = socket.socketpair()
	handle = os.open(path, os.O_RDONLY)
	assert os.sendfile(sender.fileno(), handle, 0, len(old)) == len(old)
	os.close(handle)
	replace(b"short")
	assert os.stat(path).st_size == 5
	assert receiver.recv(len(old), socket.MSG_WAITALL) == old
	EOF
EOT

test_expect_success ROOT 'after sync, stat shows the new file while the old one is open' - <<\EOT
	story tree <<-\EOF
	replace(b"")
	for size in range(1, 100):
	    handle = os.open(path, os.O_RDONLY)
	    replace(b"x" * size)
	    assert (os.stat(path).st_size, os.fstat(handle).st_size) == (size, size - 1)
	    os.close(handle)
	EOF
EOT

test_expect_success 'a multi that writes and deletes takes the file from no handle' - <<\EOT
	story tree <<-\EOF
	write(b"1")
	log = os.open(path, os.O_RDWR | os.O_APPEND)
	multi = zk.transaction()
	multi.set_data("/" + name, b"2")
	multi.delete(zk.create("/task"))
	multi.commit()
	sync()
	sync()
	os.write(log, b"3")
	os.fsync(log)
	assert os.pread(log, 9, 0) == b"23"
	EOF
EOT

test_expect_success 'who has the lock through a replaced file may remove the name' - <<\EOT
	story tree <<-\EOF
	write(b"old")
	handle = os.open(path, os.O_RDONLY)
	replace(b"new")
	fcntl.flock(handle, fcntl.LOCK_EX)
	os.unlink(path)
	assert not zk.exists("/" + name)
	EOF
EOT

test_expect_success 'a handle that is opened after a file has grown sends all of it' - <<\EOT
	story tree <<-\EOF
	write(b"short")
	name_only = os.open(path, os.O_PATH)
	for size in range(5000, 50000, 5000):
	    replace(b"x" * size)
	    assert len(sent(os.open("/proc/self/fd/%d" % name_only, os.O_RDONLY))) == size
	    os.closerange(name_only + 1, name_only + 9)
	EOF
EOT

test_expect_success 'a mv to a new name raises the moves, and the events of the single changes' - <<\EOT
	echo job >m1/w/part &&
	sync tree && ls -l tree/w &&
	watch out $events tree/w &&
	after_a_marker out tree/w && unwatch &&
	watch out $events tree/w &&
	mv m1/w/part m1/w/job &&
	raised out tree/w 'CREATE tree/w/job' 'MODIFY tree/w/job' 'CLOSE_WRITE,CLOSE tree/w/job' \
		'MOVED_FROM tree/w/part' 'MOVED_TO tree/w/job' 'DELETE tree/w/part' &&
	test_equal job "$(cat tree/w/job)" &&
	! test -e tree/w/part
EOT

test_expect_success 'so does a mv over a file that is open, from another directory' - <<\EOT
	echo newer >m1/other/part &&
	watch out $events tree/other &&
	after_a_marker out tree/other && unwatch &&
	{ exec 4<tree/w/job; } &&
	watch out $events tree/w tree/other &&
	mv m1/other/part m1/w/job &&
	raised out tree/other 'MODIFY tree/w/job' 'CLOSE_WRITE,CLOSE tree/w/job' \
		'MOVED_FROM tree/other/part' 'MOVED_TO tree/w/job' 'DELETE tree/other/part' &&
	test_equal 'job newer' "$(cat <&4) $(cat tree/w/job)" &&
	exec 4<&-
EOT

test_expect_success 'each mv of a burst is a move, and no write with a delete is one' - <<\EOT
	watch out -e moved_to -e create -e delete tree/w &&
	for i in $(seq 50)
	do
		echo $i >m1/w/part && mv m1/w/part m1/w/job$i &&
		echo $i >m1/w/scrap && echo $i >m1/w/job && rm m1/w/scrap || return 1
	done &&
	after_a_marker out tree/w &&
	seq 50 | sed 's,^,MOVED_TO tree/w/job,' >expected &&
	grep MOVED_TO out.before | test_cmp expected -
EOT

test_expect_success 'the transaction of another client, and the mv of a directory, are moves too' - <<\EOT
	mkdir -p m1/w/dir/below &&
	echo x >m1/w/dir/below/file &&
	watch out -e moved_to -e moved_from tree/w &&
	zk run <<-\EOF &&
	multi = zk.transaction()
	multi.set_data("/w/job", b"1")
	multi.delete("/w/job1")
	multi.commit()
	EOF
	wait_for 10 'grep MOVED_TO out' &&
	mv m1/w/dir m1/w/moved &&
	wait_for 10 'grep MOVED_TO,ISDIR out' &&
	printf '%s\n' 'MOVED_FROM tree/w/job1' 'MOVED_TO tree/w/job' 'MOVED_FROM,ISDIR tree/w/dir' \
		'MOVED_TO,ISDIR tree/w/moved' | test_cmp - out &&
	test_equal x "$(cat tree/w/moved/below/file)"
EOT

test_expect_success 'a client that watches the target sees one change of its data' - <<\EOT
	zk run <<-\EOF
	import os
	from kazoo.security import make_acl
	for path, acl in ("/seen", None), ("/childless", [make_acl("world", "anyone", True, True)]):
	    zk.create(path, b"old", acl=acl)
	    told = []
	    before = zk.get(path, told.append)[1]
	    with open("m1/new", "w") as new:
	        new.write("new")
	    os.rename("m1/new", "m1" + path)
	    wait_for(10, lambda: told)
	    value, after = zk.get(path)
	    assert (told[0].type, value, after.numChildren) == ("CHANGED", b"new", 0)
	    assert (after.czxid, after.version) == (before.czxid, before.version + 1)
	EOF
EOT

test_expect_success 'a mv from outside of the mount, or during a disconnection, leaves handles their file' - <<\EOT
	start_proxy proxy &&
	mount_zkfs part '' "$(cat proxy/addr)/w" &&
	for is_away in false true
	do
		echo old >part/kept &&
		{ exec 4<part/kept; } &&
		echo new >m1/new &&
		{ ! $is_away || stop_proxy proxy; } &&
		sync m1 && mv m1/new m1/w/kept &&
		{ ! $is_away || start_proxy proxy; } &&
		sync part &&
		test_equal new "$(cat part/kept)" &&
		test_equal old "$("$PYTHON" -c 'import os; os.read(4, 9); print(os.pread(4, 3, 0).decode())')" ||
			return 1
	done &&
	exec 4<&-
EOT

# replace_privately NAME: the target can't take the new mode in place, so it is created again.
replace_privately () {
	echo new >m1/new && chmod 600 m1/new && mv m1/new "m1/w/$1"
}

for mount in tree nodes
do
	test_expect_success "$mount: a target that is created again is deleted only for its own watchers" - <<-\EOT
		echo old >m1/w/$mount.conf && sync $mount && cat $mount/w/$mount.conf &&
		watch own -e delete_self $mount/w/$mount.conf &&
		watch out -e create,delete,close_write $mount/w && replace_privately $mount.conf &&
		wait_for 10 "grep CLOSE_WRITE out" && test_equal new "$(cat $mount/w/$mount.conf)" &&
		raised out $mount/w "CREATE $mount/w/$mount.conf" "CLOSE_WRITE,CLOSE $mount/w/$mount.conf" &&
		wait_for 10 "grep DELETE_SELF own" &&
		rm m1/w/$mount.conf && wait_for 10 "grep 'DELETE $mount/w/$mount.conf' out"
	EOT
done

test_expect_success 'so it is during a disconnection' - <<\EOT
	start_proxy way && mount_zkfs away '' "$(cat way/addr)" &&
	echo old >m1/w/held && echo old >m1/w/unheld && sync away && ls away/w && cat away/w/held &&
	watch out -e create,delete away/w && stop_proxy way &&
	replace_privately held && replace_privately unheld && start_proxy way && sync away &&
	after_a_marker out away/w && sort out.before >actual &&
	printf 'CREATE away/w/%s\n' held unheld >expected && test_cmp expected actual
EOT

test_expect_success 'and if the watcher may not read the new file' - <<\EOT
	mount_zkfs owner auth=digest:alice:secret && echo old >owner/w/secret &&
	sync tree && cat tree/w/secret && watch out -e create,delete tree/w &&
	echo new >owner/new && chmod 600 owner/new && mv owner/new owner/w/secret &&
	raised out tree/w "CREATE tree/w/secret" && test_fails_with denied cat tree/w/secret
EOT

test_done
