#!/bin/sh
test_description='attributes: xattrs, times, modes, df, and the files of .zkfs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR

# zk_xattr NAME FILE
zk_xattr () {
	getfattr --only-values -n "user.zk.$1" "$2"
}

test_expect_success 'two mounts of one server' - <<\EOT
	start_server &&
	mount_zkfs m1 &&
	mount_zkfs m2 &&
	mkdir m1/d &&
	echo 12345 >m1/d/f &&
	echo 123456 >m1/d/f
EOT

test_expect_success 'each field of the Stat is an xattr, with the value that other clients see' - <<\EOT
	for node in /d /d/f
	do
		for field in czxid mzxid pzxid ctime mtime version cversion aversion \
			ephemeralOwner dataLength numChildren
		do
			zk_xattr "$field" "m1$node" >/dev/null || return 1
		done &&
		zk run "$node" >expected <<-\EOF || return 1
		s = zk.exists(args[0])
		print(s.version, s.cversion, s.aversion, s.dataLength, s.numChildren)
		EOF
		echo "$(zk_xattr version "m1$node") $(zk_xattr cversion "m1$node")" \
			"$(zk_xattr aversion "m1$node") $(zk_xattr dataLength "m1$node")" \
			"$(zk_xattr numChildren "m1$node")" >actual &&
		test_cmp expected actual || return 1
	done
EOT

test_expect_success 'path, acl and stat' - <<\EOT
	test_equal /d/f "$(zk_xattr path m1/d/f)" &&
	test_equal world:anyone:cdrwa "$(zk_xattr acl m1/d/f)" &&
	zk_xattr stat m1/d/f >stat &&
	test_grep '^cZxid = 0x' stat &&
	test_grep '^dataVersion = 1$' stat &&
	test_grep '^dataLength = 7$' stat
EOT

test_expect_success 'they follow changes by others' - <<\EOT
	test_equal 1 "$(zk_xattr version m1/d/f)" &&
	zk set /d/f other &&
	wait_for 5 'test "$(zk_xattr version m1/d/f)" = 2'
EOT

test_expect_success 'they are not listed, so that nothing copies them' - <<\EOT
	test -z "$(getfattr -d -m - m1/d/f)"
EOT

test_expect_success 'they are read-only but for acl; a name that is not there is ENODATA' - <<\EOT
	test_fails_with 'Operation not permitted' setfattr -n user.zk.version -v 9 m1/d/f &&
	test_fails_with 'No such attribute' getfattr -n user.zk.nonsense m1/d/f &&
	test_fails_with 'No such attribute' getfattr -n security.capability m1/d/f
EOT

test_expect_success 'setting acl is setACL, in the text form of zkCli' - <<\EOT
	setfattr -n user.zk.acl -v world:anyone:cdra m1/d/f &&
	zk run <<-\EOF &&
	acls, stat = zk.get_acls("/d/f")
	assert [(a.id.scheme, a.id.id, a.perms) for a in acls] == [("world", "anyone", 1 + 4 + 8 + 16)], acls
	assert stat.aversion == 1
	EOF
	test_equal world:anyone:cdra "$(zk_xattr acl m1/d/f)" &&
	test_fails_with 'Invalid argument' setfattr -n user.zk.acl -v nonsense m1/d/f
EOT

test_expect_success 'what the ACL refuses is EACCES' - <<\EOT
	test_fails_with 'Permission denied' dd if=/dev/null of=m1/d/f conv=notrunc oflag=append &&
	test_fails_with 'Permission denied' sh -c 'echo x >m1/d/f' &&
	zk run <<-\EOF &&
	from kazoo.security import make_acl
	zk.create("/unreadable", b"secret", acl=[make_acl("world", "anyone", write=True, delete=True)])
	EOF
	sync m1 &&
	test_fails_with 'Permission denied' cat m1/unreadable &&
	echo known >m1/withdrawn &&
	cat m1/withdrawn &&
	setfattr -n user.zk.acl -v world:anyone:cdwa m1/withdrawn &&
	test_fails_with 'Permission denied' cat m1/withdrawn
EOT

test_expect_success 'auth and authfile: who the session is for ACLs; what the server refuses ends the mount' - <<\EOT
	printf '# who we are\n\ndigest:me:secret\n' >auth &&
	mount_zkfs m3 authfile=auth,acl=auth::cdrwa &&
	echo mine >m3/mine && umount_zkfs m3 &&
	wait_for 5 'cat m1/mine 2>&1 | grep "Permission denied"' &&
	mount_zkfs m3 auth=digest:me:secret && test_equal mine "$(cat m3/mine)" && umount_zkfs m3 &&
	refused 32 'refuses' "$builddir/zkfs" -o auth=nonsense:x "$server_addr" m3 &&
	refused 1 'authfile=FILE' "$builddir/zkfs" -o authfile=missing "$server_addr" m3
EOT

test_expect_success 'mtime is that of the znode; ctime moves with each change of value or ACL, and is the same on all mounts' - <<\EOT
	echo now >m1/timed &&
	test_equal "$(($(zk stat /timed mtime) / 1000))" "$(stat -c %Y m1/timed)" &&
	test_equal "$(($(zk stat /timed mtime) / 1000))" "$(stat -c %Y m2/timed)" &&
	stat -c %z m1/timed >ctimes &&
	setfattr -n user.zk.acl -v world:anyone:cdra m1/timed &&
	stat -c %z m1/timed >>ctimes &&
	setfattr -n user.zk.acl -v world:anyone:cdrwa m1/timed &&
	stat -c %z m1/timed >>ctimes &&
	zk run <<-\EOF &&
	t = zk.transaction()
	t.set_data("/timed", b"not")
	t.set_data("/timed", b"one")
	t.commit()
	EOF
	wait_for 5 'test "$(cat m1/timed)" = one' &&
	stat -c %z m1/timed >>ctimes &&
	sort -u ctimes >sorted &&
	test_cmp ctimes sorted &&
	test_equal 4 "$(wc -l <sorted)" &&
	umount_zkfs m2 && mount_zkfs m2 &&
	test_equal "$(stat -c %z m1/timed)" "$(stat -c %z m2/timed)"
EOT

test_expect_success "a directory's mtime moves when an entry comes, goes or is renamed, here or elsewhere" - <<\EOT
	mkdir m1/dated &&
	wait_for 5 'test -e m2/dated' &&
	for change in 'echo x >m1/dated/a' 'mv m1/dated/a m1/dated/b' 'rm m1/dated/b' \
		'zk create /dated/c x' 'zk delete /dated/c'
	do
		was1=$(stat -c %y m1/dated) was2=$(stat -c %y m2/dated) &&
		now=$(date +%s) &&
		eval "$change" &&
		wait_for 5 'test "$(stat -c %y m1/dated)" \> "$was1" && test "$(stat -c %y m2/dated)" \> "$was2"' &&
		test "$(stat -c %Y m1/dated)" -ge "$now" || return 1
	done
EOT

test_expect_success 'touch of an existing file is setData of the same value' - <<\EOT
	echo same >m1/touched &&
	touch m1/touched &&
	test_equal 1 "$(zk stat /touched version)" &&
	test_equal same "$(zk get /touched)"
EOT

test_expect_success 'explicit times, chmod and chown succeed and change nothing' - <<\EOT
	echo same >m1/unchanged &&
	touch -d 2001-01-01 m1/unchanged &&
	chmod 600 m1/unchanged &&
	chown 1:1 m1/unchanged &&
	chmod 700 m1/d &&
	test_equal 0 "$(zk stat /unchanged version)"
EOT

test_expect_success 'df and statfs show the mount' - <<\EOT
	df m1 >out &&
	test_grep "$server_addr .*$TEST_WORK/m1" out &&
	test_equal 255 "$(stat -f -c %l m1)"
EOT

test_expect_success 'df in a quota shows its limits, and what is left of them' - <<\EOT
	mkdir m1/quoted &&
	zk run <<-\END &&
	zk.create("/zookeeper/quota/quoted")
	zk.create("/zookeeper/quota/quoted/zookeeper_limits", b"count=5,bytes=40960")
	zk.create("/zookeeper/quota/quoted/zookeeper_stats", b"count=0,bytes=0")
	END
	head -c 8192 /dev/zero >m1/quoted/f &&
	test_equal "10 8 5 3" "$(stat -f -c "%b %f %c %d" m1/quoted/f)"
EOT

test_expect_success 'df reads a quota as servers do: by whole names, and the last of each' - <<\EOT
	mkdir m1/requoted &&
	zk run <<-\END &&
	zk.create("/zookeeper/quota/requoted")
	zk.create("/zookeeper/quota/requoted/zookeeper_limits", b"discount=3,count=4,count=7,bytes=-1")
	zk.create("/zookeeper/quota/requoted/zookeeper_stats", b"count=0,bytes=0")
	END
	test_equal 7 "$(stat -f -c %c m1/requoted)"
EOT

test_expect_success 'st_blksize is 1 MiB' - <<\EOT
	test_equal 1048576 "$(stat -c %o m1/d/f)"
EOT

test_expect_success '.zkfs/status has a key and a value a line' - <<\EOT
	cat m1/.zkfs/status >status &&
	cat status &&
	test_equal 0 "$(grep -cv '^[a-z_-]* [^ ]' status)" &&
	for key in session state server mode timeout zxid
	do
		test_grep "^[a-z_-]*$key[a-z_-]* " status || return 1
	done &&
	test_grep "$server_addr" status
EOT

test_expect_success 'each entry of .zkfs is what its listing says, and can be read' - <<\EOT
	cat >walk.py <<-\EOF &&
	import os, stat, sys
	for entry in os.scandir(sys.argv[1]):
	    status = os.lstat(entry.path)
	    assert status.st_ino == entry.inode(), entry
	    assert stat.S_ISLNK(status.st_mode) == entry.is_symlink(), entry
	    assert stat.S_ISDIR(status.st_mode) == entry.is_dir(follow_symlinks=False), entry
	    if entry.is_symlink():
	        os.readlink(entry.path)
	    elif entry.is_dir():
	        os.listdir(entry.path)
	    else:
	        with open(os.open(entry.path, os.O_RDONLY | os.O_NONBLOCK), "rb", 0) as file:
	            file.read(4096)
	    print(stat.filemode(status.st_mode)[0] + entry.name)
	EOF
	python3 walk.py m1/.zkfs >actual &&
	printf '%s\n' dat -events llocal -locks -members dsince dstale -status >expected &&
	test_cmp expected actual
EOT

test_expect_success '.zkfs is hidden, and cannot be changed' - <<\EOT
	ls -A m1 >names &&
	! grep '^\.zkfs$' names &&
	test_fails_with '' touch m1/.zkfs/new &&
	test_fails_with '' rm m1/.zkfs/status &&
	test_fails_with '' rmdir m1/.zkfs &&
	! zk exists /.zkfs
EOT

test_expect_success '.zkfs/events streams every change: zxid, kind, path' - <<\EOT
	{ timeout 60 cat m1/.zkfs/events >events & } &&
	stream=$! &&
	wait_for 5 'zk set /timed stirred && test -s events' &&
	zk run <<-\EOF &&
	zk.create("/ev", b"")
	zk.set("/ev", b"1")
	zk.delete("/ev")
	EOF
	echo own >m1/own-event &&
	wait_for 5 'grep "DELETED /ev$" events && grep "CREATED /own-event$" events' &&
	kill "$stream" &&
	cat events &&
	grep ' /ev$' events | sed 's/^[^ ]* //' >actual &&
	printf 'CREATED /ev\nCHANGED /ev\nDELETED /ev\n' >expected &&
	test_cmp expected actual
EOT

test_expect_success '.zkfs/events has many readers, and poll works' - <<\EOT
	timeout 60 "$PYTHON" - m1 <<-\EOF
	import os, select, sys
	streams = [os.open(sys.argv[1] + "/.zkfs/events", os.O_RDONLY | os.O_NONBLOCK) for i in range(3)]
	poll = select.poll()
	for s in streams:
	    poll.register(s, select.POLLIN)
	assert poll.poll(0) == [], "ready before there was a change"
	open(sys.argv[1] + "/polled", "w").write("x")
	seen = {s: b"" for s in streams}
	while not all(b"/polled" in v for v in seen.values()):
	    ready = poll.poll(5000)
	    assert ready, seen
	    for fd, events in ready:
	        seen[fd] += os.read(fd, 4096)
	EOF
EOT

test_expect_success 'sync FILE and sync DIR succeed' - <<\EOT
	sync m1/d/f &&
	sync m1/d
EOT

# traced MOUNT TEXT: the log has that request with its result. The line follows the answer.
traced () {
	wait_for 30 "grep 'DEBUG.* pid [0-9]* uid $(id -u) $2 ([0-9]* us)\$' $1.log"
}

test_expect_success 'debug traces requests with path, result and time, and no value or credential' - <<\EOT
	mount_zkfs t debug,auth=digest:me:SECRET && test_when_finished 'umount_zkfs t' &&
	mkdir t/traced && echo SECRET >t/traced/f && cat t/traced/f t/.zkfs/status &&
	ln -s SECRET t/traced/link && readlink t/traced/link &&
	mv t/traced/f t/moved && ! ln t/moved t/hard && ! rmdir t/traced &&
	setfattr -n user.zk.acl -v digest:SECRET:SECRET:r,world:anyone:cdrwa t/moved &&
	zk_xattr acl t/moved && touch t/.ephemeral/e && ls t/.zkfs/at &&
	! test -e "t/$(printf 'two\nlines')" &&
	traced t 'LOOKUP /two?lines: No such file or directory' &&
	test_grep 'MKDIR /traced: waits' t.log && traced t 'MKDIR /traced: ok' &&
	traced t 'CREATE /traced/f: ok' && traced t 'WRITE /traced/f: ok' &&
	traced t 'SYMLINK /traced/link: ok' && traced t 'RENAME2* /traced/f to /moved: ok' &&
	traced t 'LINK /hard: Operation not permitted' && traced t 'RMDIR /traced: .* not empty' &&
	traced t 'SETXATTR /moved: ok' && traced t 'OPEN /.zkfs/status: ok' &&
	traced t 'CREATE /.ephemeral/e: ok' && traced t 'OPENDIR (past) at: ok' &&
	! grep SECRET t.log
EOT

test_expect_success 'signals switch the trace on and off' - <<\EOT
	! grep fuse: m1.log &&
	kill -s USR1 "$(mount_pid m1)" &&
	wait_for 30 'cat m1/d/f && grep "OPEN /d/f: ok" m1.log' &&
	kill -s USR2 "$(mount_pid m1)" &&
	wait_for 30 ': >m1.log && cat m1/d/f && ! grep fuse: m1.log'
EOT

test_done
