#!/bin/sh
test_description='modes, owners and times are stored, enforced, and the same on every mount'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT,KAZOO,XATTR

test_expect_success 'two mounts, and two with a login' - <<\EOT
	start_both &&
	mount_zkfs c auth=digest:owner:word && mount_zkfs d auth=digest:owner:word
EOT

test_expect_success 'a new file or directory has its maker and umask from its first transaction' - <<\EOT
	mkdir -m 1777 a/tmp &&
	other sh -c 'umask 027 && echo value >a/tmp/f && mkdir a/tmp/d && set -C && : >a/tmp/excl' &&
	both_show '640 1234 1234' '%a %u %g' tmp/f &&
	both_show '640 1234 1234' '%a %u %g' tmp/excl &&
	both_show '750 1234 1234' '%a %u %g' tmp/d &&
	test_equal '0 0' "$(zk_field version a/tmp/f) $(zk_field aversion a/tmp/f)"
EOT

test_expect_success '.zkfs/locks shows another user only the paths that the user can list' - <<\EOT
	mkdir -m 711 a/unlisted && mkdir a/unlisted/below && test_when_finished 'exec 7>&- 8>&-' &&
	{ exec 7>a/unlisted/below/lock 8>a/tmp/lock; } && flock 7 && flock 8 &&
	test_equal 2 "$(wc -l <a/.zkfs/locks)" &&
	zk create /unlisted/uncached && sync a &&
	test_equal /tmp/lock "$(other cut -d ' ' -f 7 a/.zkfs/locks)"
EOT

test_expect_success 'a setgid directory passes its group on' - <<\EOT
	mkdir a/shared && chgrp 4000 a/shared && chmod 2775 a/shared &&
	other sh -c 'umask 022 && echo value >a/shared/f && mkdir a/shared/d' &&
	both_show '644 4000' '%a %g' shared/f &&
	both_show '2755 4000' '%a %g' shared/d
EOT

test_expect_success 'chmod and chown reach the other mounts, and change no data, children or mtime' - <<\EOT
	echo secret >a/key && sync b &&
	other cat b/key &&
	before=$(stat -c %y b/key) &&
	chmod 640 a/key && chown 77:88 a/key &&
	both_show "640 77 88 $before" '%a %u %g %y' key &&
	test_fails_with 'Permission denied' other cat b/key &&
	chgrp 4000 b/key && sync a &&
	other cat a/key &&
	test_equal 'secret 0 ' "$(zk get /key) $(zk stat /key version) $(zk ls /key)"
EOT

test_expect_success 'so does a chmod of an ephemeral, of the root, and with watch=nodes' - <<\EOT
	mount_for_now nodes watch=nodes &&
	echo 1 >a/.ephemeral/member && echo 1 >a/watched &&
	sync b nodes && stat b/member nodes/watched &&
	chmod 600 a/member a/watched && chmod 751 a &&
	both_show 1600 %a member &&
	both_show 751 %a . &&
	chmod 755 a &&
	test_fails_with 'not permitted' chmod 700 a/zookeeper/quota &&
	sync nodes &&
	test_equal 600 "$(stat -c %a nodes/watched)"
EOT

test_expect_success INOTIFYWAIT 'a chmod on another mount raises IN_ATTRIB alone' - <<\EOT
	mkdir a/seen && echo 1 >a/seen/f && sync b &&
	watch earlier -e create,delete b/seen && after_a_marker earlier b/seen && unwatch &&
	watch events -e attrib,modify,create,delete b/seen &&
	chmod 600 a/seen/f &&
	after_a_marker events b/seen &&
	test_equal 'ATTRIB b/seen/f' "$(cat events.before)"
EOT

test_expect_success 'changes of different attributes on two mounts do not undo each other' - <<\EOT
	echo 1 >a/raced && sync b &&
	"$PYTHON" - <<-\EOF &&
	import os, threading
	owner = threading.Thread(target=lambda: [os.chown("a/raced", n, -1) for n in range(1, 31)])
	owner.start()
	for n in range(1, 31):
	    os.utime("b/raced", (n, n))
	owner.join()
	EOF
	sync a &&
	both_show '30 30' '%u %Y' raced
EOT

test_expect_success 'a stored time holds through chmod and locks, until any client writes' - <<\EOT
	echo 1 >a/dated &&
	touch -d '1969-07-20 20:17:40.123456789' a/dated &&
	chmod 600 a/dated && flock a/dated true &&
	both_show '1969-07-20 20:17:40.123456789 +0000' %y dated &&
	zk set /dated 22 && sync a &&
	both_show "$(($(zk stat /dated mtime) / 1000))" %Y dated &&
	touch -d @5 a/dated && touch a/dated &&
	both_show "$(($(zk stat /dated mtime) / 1000))" %Y dated
EOT

test_expect_success 'the stored time of a directory holds until a name comes or goes' - <<\EOT
	mkdir a/dir && echo 1 >a/dir/f &&
	chmod 750 a/dir && touch -d @1000 a/dir && chmod 700 a/dir && echo 2 >a/dir/f &&
	both_show 1000 %Y dir &&
	: >a/dir/g && rm a/dir/g && sync b &&
	test "$(stat -c %Y b/dir)" -gt 1000
EOT

test_expect_success 'a chmod of a file does not date its directory' - <<\EOT
	mkdir a/quiet && echo 1 >a/quiet/.ephemeral/f && sync b &&
	before=$(stat -c %.3Y b/quiet) &&
	chmod 600 a/quiet/f && sync b &&
	test_equal "$before" "$(stat -c %.3Y b/quiet)"
EOT

test_expect_success 'attributes set on an open file commit no part of its value' - <<\EOT
	"$PYTHON" - <<-\EOF
	import os
	def sync():
	    os.fsync(os.open("b", os.O_RDONLY))
	for name, flags in ("unborn", 0), ("exclusive", os.O_EXCL), ("dated", os.O_TRUNC):
	    fd = os.open("a/" + name, os.O_WRONLY | os.O_CREAT | flags, 0o644)
	    os.write(fd, b"first ")
	    os.utime(fd, (1, 1))
	    os.write(fd, b"second")
	    assert os.fstat(fd).st_mtime > 1
	    os.utime(fd, (2, 2))
	    os.fchmod(fd, 0o600)
	    os.fchown(fd, 7, 8)
	    assert os.fstat(fd).st_mtime == 2
	    sync()
	    if name != "unborn":
	        assert b"first" not in open("b/" + name, "rb").read()
	        assert os.stat("b/" + name).st_mode & 0o777 == 0o600, "the secret comes first"
	    os.close(fd)
	    sync()
	    for mount in "ab":
	        got = os.stat(f"{mount}/{name}")
	        assert (got.st_mode & 0o777, got.st_uid, got.st_mtime, got.st_size) == (0o600, 7, 2, 12), got
	EOF
EOT

test_expect_success 'fchmod does not break a compare-and-set' - <<\EOT
	echo 1 >a/counter &&
	"$PYTHON" - <<-\EOF &&
	import os
	fd = os.open("a/counter", os.O_RDWR)
	os.read(fd, 10)
	os.fchmod(fd, 0o600)
	os.pwrite(fd, b"2", 0)
	os.close(fd)
	EOF
	test_equal 2 "$(zk get /counter)"
EOT

test_expect_success 'mv keeps the attributes of a file and of a whole tree' - <<\EOT
	make_sample a/tree && (umask 027 && echo new >a/tree/etc/undated) && chown -hR 5 a/tree/* a/tree &&
	describe a/tree >expected &&
	mv a/tree a/moved && sync b &&
	describe b/moved >actual &&
	test_cmp expected actual &&
	echo 1 >a/from && chmod 600 a/from && before=$(stat -c '%a %y' a/from) &&
	mv a/from a/to &&
	both_show "$before" '%a %y' to
EOT

test_expect_success 'mv over a file with the same mode and owner keeps the znode, and the time' - <<\EOT
	echo old >a/target && chmod 755 a/target && czxid=$(zk_field czxid a/target) &&
	echo new >a/source && chmod 755 a/source && before=$(stat -c %y a/source) &&
	mv a/source a/target &&
	both_show "$before" %y target &&
	test_equal "$czxid new" "$(zk_field czxid b/target) $(cat b/target)"
EOT

test_expect_success 'with other attributes it creates the target again, with its ACL, in one transaction' - <<\EOT
	setfattr -n user.zk.acl -v ip:127.0.0.1:cdrwa a/target && acl=$(zk_field acl a/target) &&
	echo newer >a/source && chmod 600 a/source && touch -d @7 a/source &&
	mv a/source a/target &&
	both_show '600 7' '%a %Y' target &&
	test_equal "$(zk stat / pzxid) $acl" "$(($(zk_field czxid b/target))) $(zk_field acl b/target)"
EOT

test_expect_success 'mv keeps a mode that its mount has not heard of yet' - <<\EOT
	mkdir a/late && echo 1 >a/late/f && echo 1 >a/late-f && cat a/late/f a/late-f &&
	zk run /late/f /late-f <<-\EOF &&
	from kazoo.security import ACL, Id, OPEN_ACL_UNSAFE
	for path in args:
	    zk.set_acls(path, OPEN_ACL_UNSAFE + [ACL(0, Id("digest", "zkfs=1;mode=0600:0"))])
	EOF
	mv a/late a/later && mv a/late-f a/later-f &&
	both_show 600 %a later/f &&
	both_show 600 %a later-f
EOT

test_expect_success 'the time that a mv stores does not undo a later chmod' - <<\EOT
	free_port && mkdir delay &&
	launch delay "$PYTHON" "$srcdir/t/lib/trips.py" $ret_port $server_port delay 20 &&
	test_when_finished 'stop_server delay KILL' &&
	wait_for 10 'test -p delay/answers' &&
	mount_for_now slow noinotify 127.0.0.1:$ret_port &&
	echo old >slow/overtaken && echo new >slow/overtaking && touch -d @1 slow/overtaking &&
	zk run <<-\EOF &&
	import subprocess, threading
	from kazoo.security import ACL, Id, OPEN_ACL_UNSAFE
	moved = threading.Event()
	zk.get("/overtaken", watch=lambda event: moved.set())
	mv = subprocess.Popen(["mv", "slow/overtaking", "slow/overtaken"])
	assert moved.wait(30)
	zk.set_acls("/overtaken", OPEN_ACL_UNSAFE + [ACL(0, Id("digest", "zkfs=1;mode=0600:0"))])
	assert mv.wait() == 0
	EOF
	umount_zkfs slow && sync a &&
	both_show 600 %a overtaken
EOT

test_expect_success 'chmod stores a mode again that another client has just removed' - <<\EOT
	echo secret >a/stripped && chmod 600 a/stripped && cat a/stripped &&
	"$builddir/zkcli" -q -server "$server_addr" setAcl -D /stripped world:anyone:cdrwa &&
	chmod 600 a/stripped &&
	both_show 600 %a stripped
EOT

test_expect_success 'a locked target takes another time, but not another mode' - <<\EOT
	echo old >a/locked && echo new >a/source && touch -d @9 a/source && sync b &&
	flock b/locked mv a/source a/locked &&
	both_show 9 %Y locked &&
	echo newer >a/source && chmod 600 a/source &&
	test_fails_with busy flock b/locked mv a/source a/locked
EOT

test_expect_success 'user.zk.acl neither shows nor removes the attributes' - <<\EOT
	test_equal world:anyone:cdrwa "$(zk_field acl a/to)" &&
	setfattr -n user.zk.acl -v world:anyone:rwa b/to && sync a &&
	both_show 600 %a to
EOT

test_expect_success 'a new file inherits the ACL of its directory, unless acl= is given' - <<\EOT
	mount_for_now given auth=digest:owner:word,acl=world:anyone:cdrwa &&
	mkdir c/safe && setfattr -n user.zk.acl -v auth::cdrwa c/safe &&
	mkdir c/safe/sub && echo secret >c/safe/sub/f && sed -i.bak s/s/S/ c/safe/sub/f &&
	test_equal "$(zk_field acl c/safe)" "$(zk_field acl c/safe/sub/f)" &&
	! zk get /safe/sub/f && ! zk get /safe/sub/f.bak &&
	sync given && echo public >given/safe/open &&
	zk get /safe/open
EOT

test_expect_success 'a new file inherits an ACL that another mount has just set' - <<\EOT
	mkdir c/tightened && sync d && ls -la d/tightened &&
	setfattr -n user.zk.acl -v auth::cdrwa c/tightened &&
	echo secret >d/tightened/f &&
	test_equal "$(zk_field acl c/tightened)" "$(zk_field acl d/tightened/f)"
EOT

test_expect_success 'only the owner and root set an ACL' - <<\EOT
	mkdir -m 777 a/common &&
	test_fails_with 'not permitted' other setfattr -n user.zk.acl -v world:anyone:cdrw a/common &&
	other mkdir a/common/mine &&
	other setfattr -n user.zk.acl -v world:anyone:cdrw a/common/mine
EOT

test_expect_success 'without the admin permission, only the own digest can be inherited' - <<\EOT
	mkdir c/own c/foreign &&
	setfattr -n user.zk.acl -v auth::cdrw c/own &&
	setfattr -n user.zk.acl -v auth::cdrw,digest:admin:hash:cdrwa c/foreign &&
	echo secret >c/own/f && ! zk get /own/f &&
	echo secret >c/foreign/f && zk_field acl c/foreign/f | grep -x 'digest:owner:[^:]*:cdrwa' &&
	test_grep '/foreign: new files lack the entries of other users' c.log
EOT

test_expect_success 'a mode directory and .data obey the mode of their directory' - <<\EOT
	mkdir -m 755 a/closed && echo secret >a/closed/.data && chmod 711 a/closed && sync b &&
	test_fails_with 'Permission denied' other cat b/closed/.data &&
	test_fails_with 'Permission denied' other touch b/closed/.ephemeral/f &&
	test_fails_with 'not permitted' chmod 644 b/closed/.data &&
	other touch b/tmp/.ephemeral/mine
EOT

test_expect_success 'a user cannot write to a private file by creating it at the same time' - <<\EOT
	mkfifo -m 666 opened go &&
	{ other sh -c 'exec 3>>b/tmp/contested && echo >opened && read x <go && /bin/echo mine >&3' & } &&
	read x <opened &&
	(umask 077 && echo secret >a/tmp/contested) &&
	echo >go && { wait $! || :; } &&
	sync b && test_equal secret "$(zk get /tmp/contested)"
EOT

test_expect_success 'a private value goes into no file that has more readers' - <<\EOT
	"$PYTHON" - <<-\EOF &&
	import errno, os
	fd = os.open("a/tmp/planted", os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
	os.close(os.open("b/tmp/planted", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644))
	os.write(fd, b"secret")
	try:
	    os.close(fd)
	    raise SystemExit("committed")
	except OSError as error:
	    assert error.errno == errno.EACCES, error
	EOF
	test_equal '' "$(zk get /tmp/planted)" &&
	other mkdir -m 700 a/tmp/theirs && (umask 077 && echo secret >a/tmp/ours) &&
	test_fails_with 'Permission denied' mv a/tmp/ours a/tmp/theirs/.data
EOT

test_expect_success LONG 'a user who keeps trying reads no new private file, and none in a swapped directory' - <<\EOT
	mkdir a/new a/public && mkdir -m 700 a/private &&
	echo public >a/public/f && echo secret >a/private/f && sync b &&
	"$PYTHON" - <<-\EOF
	import contextlib, ctypes, itertools, mmap, os, time
	def create(path):
	    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_SYNC, 0o600)
	    for _ in range(3):
	        os.write(fd, b"secret")
	    os.close(fd)
	def swap(path):
	    assert ctypes.CDLL(None).renameat2(-100, b"a/public", -100, b"a/private", 2) == 0
	for change, name in (create, "new/{}"), (swap, "public/f"):
	    turn = memoryview(mmap.mmap(-1, 8)).cast("q")
	    if os.fork() == 0:
	        os.setgid(1234), os.setuid(1234)
	        while turn[0] >= 0:
	            with contextlib.suppress(OSError), open("b/" + name.format(turn[0])) as file:
	                if file.read() != "public\n":
	                    os._exit(1)
	        os._exit(0)
	    end = time.monotonic() + 20
	    try:
	        for turn[0] in itertools.takewhile(lambda _: time.monotonic() < end, itertools.count()):
	            change("a/" + name.format(turn[0]))
	    finally:
	        turn[0] = -1
	    assert os.wait()[1] == 0, name
	EOF
EOT

test_expect_success '.zkfs/events names nothing in a directory that its reader may not list' - <<\EOT
	mkdir -p a/hidden/sub a/open && chmod 700 a/hidden &&
	mount_for_now fresh &&
	{ other sh -c 'exec 3<fresh/.zkfs/events && echo ready && timeout 60 sed /last/q <&3' >lines & } &&
	wait_for 10 'grep ready lines' &&
	echo 1 >a/hidden/sub/name && echo 1 >a/open/first &&
	wait_for 10 'test -e fresh/open/first' &&
	chmod 700 a/open && echo 1 >a/open/name && echo 1 >a/last &&
	wait $! &&
	test_grep 'CREATED /open/first' lines &&
	! grep -e name -e rlock lines
EOT

test_expect_success 'the options posix and default_permissions are accepted' - <<\EOT
	mount_for_now older posix,default_permissions && test_equal 600 "$(stat -c %a older/to)"
EOT

test_expect_success 'the mount warns once of a private file that is open to world' - <<\EOT
	test_equal 1 "$(grep -c 'lets world:anyone read it' a.log)"
EOT

test_expect_success 'malformed attributes are ignored with a warning' - <<\EOT
	zk run <<-\EOF &&
	from kazoo.security import ACL, Id, OPEN_ACL_UNSAFE
	for n, text in enumerate(["zkfs=2;mode=0600", "zkfs=1;mode=060644", "zkfs=1;type=chr;mode=0600"]):
	    zk.create(f"/bad{n}", b"x", acl=OPEN_ACL_UNSAFE + [ACL(0, Id("digest", text + ":0"))])
	EOF
	sync a &&
	for n in 0 1 2
	do
		both_show '-rw-r--r--' %A bad$n && test_grep "/bad$n: ignoring" b.log || return 1
	done &&
	chmod 600 a/bad0 &&
	both_show 600 %a bad0
EOT

test_expect_success 'setuid bits and devices take no effect' - <<\EOT
	cp /usr/bin/id a/id && chmod 6755 a/id && sync b &&
	test_equal 1234 "$(other b/id -u)" &&
	cp -p a/id a/written && chmod 6777 a/written && other sh -c 'echo >>a/written' &&
	both_show 777 %a written &&
	chown 1 a/id &&
	both_show 755 %a id &&
	test_fails_with 'not permitted' mknod a/null c 1 3
EOT

test_expect_success 'each kind of truncation clears the setuid bit, except for root' - <<\EOT
	for truncate in ': >a/cut' 'truncate -s 1 a/cut' 'perl -e "truncate q(a/cut), 1 or die"'
	do
		echo program >a/cut && chmod 4777 a/cut &&
		sh -c "$truncate" && sync a && both_show 4777 %a cut &&
		other sh -c "$truncate" && sync a && both_show 777 %a cut || return 1
	done
EOT

test_done
