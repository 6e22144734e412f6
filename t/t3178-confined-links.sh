#!/bin/sh
test_description='the mount follows a symbolic link only if its target is within the mount'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_skip_file_without FUSE,ROOT,MOUNT_NAMESPACE

prereq_PID_NAMESPACE () {
	unshare -p -f --mount-proc true 2>/dev/null || { echo "no PID namespaces"; return 1; }
}

prereq_IO_URING () {
	"$PYTHON" "$srcdir/t/lib/uring.py" 2>/dev/null || { echo "no io_uring"; return 1; }
}

# The program calls readlink(2) on its argument, then creat(2), and exits with a bit for each success.
prereq_I386 () {
	cat >i386.c <<-\EOF
	static int call(int number, const void *a, long b, long c)
	{
		__asm__ volatile("int $0x80" : "+a"(number) : "b"(a), "c"(b), "d"(c) : "memory");
		return number;
	}
	void _start(const char *program, const char *path)
	{
		char text[99];
		long reads = call(85, path, (long)text, sizeof(text)) > 0;
		call(1, (void *)(reads + 2 * (call(8, path, 0600, 0) >= 0)), 0, 0);
	}
	EOF
	cc -m32 -O -fno-pie -fno-stack-protector -nostdlib -static -o i386 i386.c 2>/dev/null &&
	{ ./i386 i386.new; test $? = 2; } || { echo "no 32-bit programs"; return 1; }
}

is_refused () {
	test_fails_with 'Permission denied' "$@"
}

# reads LINK...: each leads to a file with the text "inside".
reads () {
	for link
	do
		test_equal inside "$(cat "$link")" || return 1
	done
}

# bind SOURCE DIR: for this body alone.
bind () {
	mkdir -p "$2" && mount --bind "$1" "$2" && test_when_finished "umount '$PWD/$2'"
}

# with_bind SOURCE DIR COMMAND...: in a mount namespace that has this bind mount instead of b.
with_bind () {
	mkdir -p "$2" &&
	unshare -m sh -c 'mount --bind "$1" "$2" && umount -l b && shift 2 && exec "$@"' sh "$@"
}

# mount_by NAME COMMAND...: for this body alone, with COMMAND before zkfs.
mount_by () {
	by_name=$1 &&
	shift &&
	mkdir -p "$by_name" &&
	{ TEST_MOUNT=$PWD/$by_name "$@" "$builddir/zkfs" -f "$server_addr" "$PWD/$by_name" \
		>"$by_name.log" 2>&1 & } &&
	test_when_finished "umount_zkfs $by_name" &&
	wait_for 30 "grep 'is mounted at' $by_name.log"
}

test_expect_success 'two mounts, and links that another client has made' - <<\EOT
	chmod a+x . && start_zkfsd && mount_zkfs a && mount_zkfs b &&
	echo local >file && mkdir -p a/app/deep && echo inside >a/file && echo inside >a/app/own &&
	ln -s own a/app/plain && ln -s ../file a/app/climbs && ln -s .//.././own a/app/deep/climbs &&
	ln -s "$PWD/b/file" a/app/absolute && ln -s "/.$PWD//b/./app/plain" a/app/untidy &&
	ln -s .. a/app/up && ln -s "$PWD/b" a/app/top && ln -s up/app/top/file a/app/chain &&
	mkdir a/out && ln -s "$PWD/file" a/out/absolute && ln -s ../../file a/out/climbs &&
	ln -s .. a/out/up && ln -s up/../file a/out/turns && ln -s "$PWD/b/../file" a/out/back &&
	ln -s "$PWD/b.log" a/out/prefix && ln -s "$PWD/a/file" a/out/other && ln -s "$PWD" a/out/dir &&
	ln -s dir/file a/out/chain && ln -s "$PWD/new" a/out/dangling &&
	sync b
EOT

test_expect_success 'relative and absolute links inside the mount are followed' - <<\EOT
	reads b/app/plain b/app/climbs b/app/deep/climbs b/app/absolute b/app/untidy b/app/chain &&
	test_equal inside "$(other cat b/app/absolute)" &&
	! grep links=any b.log
EOT

test_expect_success 'no link leads a write to a local file, not even after a readlink' - <<\EOT
	for link in absolute climbs turns back prefix other chain dangling
	do
		readlink b/out/$link && is_refused tee b/out/$link </dev/null || return 1
	done &&
	test_equal local "$(cat file)" && ! test -e new
EOT

test_expect_success 'the log names each refused link once, and only ten of them' - <<\EOT
	is_refused cat b/out/absolute &&
	test_equal 1 "$(grep -c '/out/absolute: .*links=any' b.log)" &&
	mkdir a/many && (cd a/many && ln -s $(seq -f /no/%g 20) .) &&
	is_refused cat a/many/* &&
	test_equal '10 1' "$(grep -c links=any a.log) $(grep -c 'now pause' a.log)"
EOT

test_expect_success RSYNC 'ls, tar, cp and rsync see every link' - <<\EOT
	describe a/out >expected && test_grep 'up/../file' expected &&
	ls -l b/out >listing && test_grep "absolute -> $PWD/file" listing &&
	mkdir by-tar && tar -C b/out --format=posix -c . | tar -C by-tar -x &&
	cp -a b/out by-cp && rsync -a b/out/ by-rsync && cp -a by-cp b/by-cp && rsync -a by-cp/ b/by-rsync &&
	for copy in by-tar by-cp by-rsync b/by-cp b/by-rsync
	do
		diff -r --no-dereference a/out $copy || return 1
	done
EOT

test_expect_success 'readlink works for a caller that signals keep waking up' - <<\EOT
	seq 4 | xargs -P 4 -n 1 "$PYTHON" -c 'if 1:
		import os, signal
		signal.signal(signal.SIGALRM, lambda *_: None)
		signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)
		[os.readlink("b/out/climbs") for _ in range(300)]
		signal.setitimer(signal.ITIMER_REAL, 0)'
EOT

test_expect_success 'a refused link can be replaced and removed' - <<\EOT
	ln -sfn ../file b/by-cp/absolute && ln -sf ../file b/by-cp/dir &&
	echo inside >b/new && mv b/new b/by-cp/climbs &&
	reads b/by-cp/absolute b/by-cp/dir b/by-cp/climbs &&
	rm -r b/by-cp
EOT

test_expect_success 'links=any follows every link, and symfollow does not' - <<\EOT
	mount_for_now any links=any && mount_for_now usual links=any,links=inside,symfollow &&
	test_equal 'local local local' "$(echo $(cat any/out/absolute any/out/climbs any/out/turns))" &&
	is_refused cat usual/out/absolute &&
	refused 1 'links=inside or links=any' "$builddir/zkfs" -o links=all "$server_addr" by-cp
EOT

test_expect_success 'a link is judged where it is now, after any mv' - <<\EOT
	mkdir -p b/one/two && ln -s ../../file b/one/two/link && reads b/one/two/link &&
	mv b/one/two b/two && is_refused cat b/two/link &&
	mv b/two/link b/one/link && is_refused cat b/one/link &&
	sync a && mkdir a/one/two && mv a/one/link a/one/two && sync b && reads b/one/two/link &&
	mv a/one/two a/three && sync b && is_refused cat b/three/link
EOT

test_expect_success 'a replaced link that has moved with its directory does not answer for its old path' - <<\EOT
	mkdir -p a/old/dir && ln -s own a/old/dir/link && sync b && readlink b/old/dir/link &&
	inval=$(helper_pid b zkfs-inval) && test_when_finished "kill -s CONT $inval" &&
	hold_notifier b && silence "$inval" &&
	rm a/old/dir/link && mkdir a/old/seen && wait_for 10 'ls b/old | grep seen' &&
	mv b/old/dir b/moved &&
	wait_for 10 'mkdir a/old/dir' && ln -s ../../file a/old/dir/link &&
	mkdir a/old/again && wait_for 10 'ls b/old | grep again' &&
	test_fails_with 'No such file' cat b/moved/link
EOT

test_expect_success 'nor does a link that the kernel still has in .sequential' - <<\EOT
	mkdir -p b/old/dir && ln -s own b/old/dir/job &&
	inval=$(helper_pid b zkfs-inval) && test_when_finished "kill -s CONT $inval" &&
	hold_notifier b && silence "$inval" &&
	mv b/old/dir/job b/.sequential/job- && ln -s ../../file b/old/dir/job &&
	test_fails_with 'No such file' cat b/.sequential/job-
EOT

test_expect_success 'the root of a mount with a chroot is the limit' - <<\EOT
	mount_for_now app rw "$server_addr/app" &&
	reads app/deep/climbs && is_refused cat app/climbs
EOT

test_expect_success 'no link climbs out of the bind mount of a subdirectory' - <<\EOT
	reads b/app/climbs &&
	bind b/app part &&
	reads part/plain part/deep/climbs part/absolute && is_refused cat part/climbs &&
	test_equal ../file "$(readlink part/climbs)" &&
	mkdir b/application && ln -s ../file b/application/climbs && reads b/application/climbs
EOT

test_expect_success 'that holds after a late invalidation has dropped the name of the subdirectory' - <<\EOT
	mkdir a/again && mount_for_now quiet noinotify && ls quiet/again &&
	inval=$(helper_pid quiet zkfs-inval) && test_when_finished "kill -s CONT $inval" &&
	silence "$inval" && rmdir a/again && mkdir a/again && ln -s ../file a/again/climbs &&
	wait_for 10 'readlink quiet/again/climbs' && bind quiet/again part &&
	kill -s CONT "$inval" && wait_for 10 'grep /again//deleted /proc/self/mountinfo' &&
	is_refused cat part/climbs
EOT

test_expect_success 'a subdirectory that is bound to itself, as by ReadOnlyPaths, is no limit' - <<\EOT
	bind b/app b/app && reads b/app/climbs && is_refused cat b/app/up/out/climbs
EOT

test_expect_success 'in another mount namespace, its own mounts count' - <<\EOT
	reads b/app/climbs &&
	test_equal inside "$(with_bind b/app part cat part/deep/climbs)" &&
	is_refused with_bind b/app part cat part/climbs &&
	test_equal inside "$(with_bind b whole cat whole/app/climbs)" &&
	is_refused with_bind b whole cat whole/app/absolute &&
	ln -s "$PWD/whole/file" b/app/there && is_refused cat b/app/there &&
	test_equal inside "$(with_bind b whole cat whole/app/there)"
EOT

test_expect_success 'an absolute link does not lead into what covers the mount' - <<\EOT
	bind b covered/zk && ln -s "$PWD/covered/zk/file" b/app/covered && reads b/app/covered &&
	is_refused unshare -m sh -c 'mount -t tmpfs none covered && mkdir covered/zk &&
		echo local >covered/zk/file && cat b/app/covered'
EOT

test_expect_success 'after chroot(2), the new root counts' - <<\EOT
	bind b jail/zk && mkdir -p "jail$PWD/b" && echo local >"jail$PWD/b/file" &&
	ln -s /zk/file b/app/jailed &&
	in_jail='import os, sys; os.chroot("jail"); print(open(sys.argv[1]).read())' &&
	test_equal inside "$("$PYTHON" -c "$in_jail" /zk/app/jailed)" &&
	test_equal inside "$("$PYTHON" -c "$in_jail" /zk/app/climbs)" &&
	is_refused "$PYTHON" -c "$in_jail" /zk/app/absolute
EOT

test_expect_success 'a climb through a mount that the caller no longer has is refused' - <<\EOT
	is_refused unshare -m sh -c 'cd b && umount -l "$PWD" && cat app/climbs'
EOT

test_expect_success 'links in the past follow the same rule' - <<\EOT
	mkdir -p "a/nodes/$(uname -n)" && echo inside >a/.zkfs/local/file &&
	ln -s ../.zkfs/local/file a/app/local && ln -s ../../../../../file a/out/far && sync b &&
	then=b/.zkfs/at/$(zk_field pzxid a/out) &&
	reads b/app/local $then/app/local $then/app/climbs $then/app/absolute &&
	is_refused cat $then/out/absolute && is_refused cat $then/out/far &&
	test_equal "$PWD/file" "$(readlink $then/out/absolute)" &&
	is_refused with_bind $then/app part cat part/climbs &&
	test_equal inside "$(with_bind $then/app part cat part/deep/climbs)"
EOT

test_expect_success 'zkrun, which resolves links itself, obeys the mount' - <<\EOT
	"$builddir/zkrun" lock b/app/absolute true &&
	refused 66 'Permission denied' "$builddir/zkrun" lock b/out/other true
EOT

test_expect_success PID_NAMESPACE 'a caller in a child PID namespace is treated like any other' - <<\EOT
	test_equal inside "$(unshare -p -f --mount-proc cat b/app/climbs)" &&
	test_equal inside "$(unshare -p -f --mount-proc cat b/app/absolute)" &&
	test_equal ../../file "$(unshare -p -f --mount-proc readlink b/out/climbs)" &&
	is_refused unshare -p -f --mount-proc cat b/out/climbs
EOT

test_expect_success PID_NAMESPACE 'a caller that the mount cannot see gets the relative links within the mount' - <<\EOT
	mount_by hidden unshare -p -f &&
	reads hidden/app/plain hidden/app/climbs hidden/.zkfs/local/file &&
	is_refused cat hidden/out/climbs && is_refused cat hidden/out/absolute &&
	is_refused readlink -v hidden/out/absolute &&
	test_grep '/out/climbs: .*links=any' hidden.log
EOT

# The caller gets the number that this shell has in /proc.
test_expect_success PID_NAMESPACE 'the /proc of another PID namespace is not trusted' - <<\EOT
	mount_by hidden unshare -p -f && ln -s "$PWD/hidden/file" hidden/app/misjudged &&
	is_refused nsenter -p -t "$(mount_pid hidden)" sh -c '
		echo $(($1 - 1)) >/proc/sys/kernel/ns_last_pid && cat hidden/app/misjudged; exit' sh $$
EOT

test_expect_success 'a mount that may not trace a caller still follows its links inside' - <<\EOT
	mount_by weak setpriv --bounding-set -sys_ptrace && ln -s "$PWD/weak/file" weak/app/weak &&
	test_equal 'inside inside' "$(echo $(other cat weak/app/climbs weak/app/weak))" &&
	is_refused other cat weak/out/absolute && is_refused other readlink -v weak/out/absolute
EOT

test_expect_success IO_URING 'io_uring follows no link out, even with a worker that was made during readlink' - <<\EOT
	"$PYTHON" "$srcdir/t/lib/uring.py" b/app/climbs b/app/plain &&
	"$PYTHON" "$srcdir/t/lib/uring.py" b/app/absolute b/app/plain &&
	is_refused "$PYTHON" "$srcdir/t/lib/uring.py" b/out/absolute b/app/plain
EOT

test_expect_success I386 'a 32-bit program gets the links inside, and no others' - <<\EOT
	ln -s ../made b/app/made && test_status 3 ./i386 b/app/made && test -f b/made &&
	test_status 0 ./i386 b/out/absolute && test_equal local "$(cat file)"
EOT

test_done
