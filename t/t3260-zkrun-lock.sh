#!/bin/sh
test_description='zkrun lock: options, statuses, signals and tokens, and what the mount tells about locks'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR
. "$srcdir/t/lib/zkrun.sh"

holders () {
	getfattr --only-values -n user.zk.holders "$1"
}

test_expect_success 'the command has the input, the output and the exit status' - <<\EOT
	start_server && mount_zkfs m1 && mount_zkfs m2 stale,watch=nodes &&
	test_equal text "$(echo text | zkrun lock m1/f cat)" &&
	test_status 7 zkrun lock m1/f -- sh -c 'exit 7' &&
	test_status 137 zkrun lock m1/f sh -c 'kill -9 $$' &&
	test_equal "$(ls /proc/self/fd)" "$(zkrun lock m1/f ls /proc/self/fd)" &&
	signals='env --list-signal-handling true' &&
	test_equal "$(nohup $signals 2>&1)" "$(nohup zkrun lock m1/f $signals 2>&1)" &&
	test_status 7 env --ignore-signal=CHLD zkrun lock m1/f sh -c 'exit 7' <&- >&-
EOT

test_expect_success 'mistakes are refused with one line' - <<\EOT
	refused 64 'must be lock' zkrun &&
	refused 64 'needs a file and a command' zkrun lock m1/f &&
	refused 64 'needs a file, a value' zkrun register m1/f true &&
	refused 64 'needs one path' zkrun wait m1/f true &&
	refused 64 'no option --gone' zkrun lock --gone m1/f true &&
	refused 64 'before the path' zkrun lock m1/f -n true &&
	refused 64 'seconds' zkrun lock -w nan m1/f true &&
	refused 64 'from 1 to 256' zkrun lock --holders 257 m1/f true &&
	refused 69 'cannot run absent' zkrun lock m1/f absent &&
	refused 66 'not on a zkfs mount' zkrun lock local true && ! test -e local &&
	ln -s ../local m1/out && refused 66 'Permission denied' zkrun lock m1/out true &&
	ln -s loop m1/loop && refused 66 'symbolic link' zkrun lock m1/loop true &&
	refused 66 'No such file' zkrun lock m1/no/f true &&
	mkdir m1/dir && refused 66 'a directory cannot' zkrun lock m1/dir true &&
	refused 66 'a directory cannot' zkrun lock m1 true &&
	mount_for_now ro ro && refused 66 'Read-only' zkrun lock ro/f true
EOT

test_expect_success 'it is the lock of flock and kazoo, with -n, -w, -E and -s' - <<\EOT
	spawn a lock m1/f idle && runs a &&
	test_status 1 flock -n m2/f true &&
	echo 'assert not zk.Lock("/f").acquire(blocking=False)' | zk run &&
	test_status 1 zkrun lock -n m2/f true &&
	test_status 9 zkrun lock -s -w 0.1 -E 9 m1/f true &&
	contenders 1 /f && tell a TERM && ends a 143 &&
	flock -w 10 -s m1/f zkrun lock -n -s m2/f true &&
	test_status 1 flock -s m1/f zkrun lock -n m2/f true
EOT

test_expect_success 'a signal ends a wait, and reaches a running command' - <<\EOT
	script trapping <<-\END &&
	for signal in HUP INT QUIT USR1 USR2; do trap "echo $signal >>signals" $signal; done
	trap 'exit 5' TERM
	echo $$ >"$ME/command"
	while :; do sleep 300 & wait; done
	END
	spawn a lock m1/f trapping && runs a &&
	spawn b lock m2/f idle && contenders 2 /f && tell b INT && ends b 130 && contenders 1 /f &&
	for signal in HUP INT QUIT USR1 USR2
	do
		tell a $signal && wait_for 10 "grep $signal signals" || return 1
	done &&
	kill "$(reaper_of a)" && ends a 5 && ! test -e b/command
EOT

test_expect_success 'the command reads the terminal, and gets Ctrl-C once' - <<\EOT
	timeout 30 "$PYTHON" - <<-\EOF
	import os, pty, signal, sys
	command = """
	import signal
	both = {signal.SIGINT, signal.SIGUSR1}
	signal.pthread_sigmask(signal.SIG_BLOCK, both)
	print(input().upper())
	print(signal.sigwait(both).name)
	print(signal.sigwait(both).name, "last")
	"""
	signal.signal(signal.SIGINT, signal.SIG_DFL)
	pid, terminal = pty.fork()
	if pid == 0:
	    os.execlp("zkrun", "zkrun", "lock", "m1/f", sys.executable, "-c", command)
	def read_until(word, text=b""):
	    return text if word in text else read_until(word, text + os.read(terminal, 99))
	os.write(terminal, b"typed\n")
	read_until(b"TYPED")
	os.kill(pid, signal.SIGSTOP)  # A forwarded signal must not merge with the terminal's.
	os.write(terminal, b"\3")
	read_until(b"SIGINT")
	os.kill(pid, signal.SIGCONT)
	os.kill(pid, signal.SIGUSR1)
	assert b"SIGUSR1" in read_until(b"last")
	assert os.wait() == (pid, 0)
	EOF
EOT

test_expect_success 'tokens grow, also after a removal, and each holder reads the last write' - <<\EOT
	script count <<-\END &&
	echo "$ZKFS_LOCK_TOKEN" >>tokens
	number=$(cat "$1/number") && rm "$1/number" && echo $((number + 1)) >"$1/number"
	END
	counts () { for _ in 1 2 3 4 5 6 7 8 9 10; do zkrun lock $1/f count $1 || return; done; } &&
	echo 0 >m1/number && { counts m1 & } && counts m2 && wait $! &&
	contenders 0 /f && sync m1 && rm m1/f && zkrun lock m2/f count m2 &&
	test_equal 21 "$(cat m2/number)" && sort -cnu tokens
EOT

test_expect_success 'a search for zkrun by name does not find the reaper' - <<\EOT
	spawn a lock m1/f idle && runs a && grep -q zkrun "/proc/$(cat a/pid)/cmdline" &&
	test_status 1 grep zkrun "/proc/$(reaper_of a)/comm" "/proc/$(reaper_of a)/cmdline"
EOT

test_expect_success 'a waiter follows a link that has changed meanwhile' - <<\EOT
	ln -s first m1/link && spawn a lock m1/link idle && runs a &&
	spawn b lock m1/link idle && contenders 2 /first &&
	ln -sfn second m1/link && tell a TERM && runs b &&
	test_status 1 zkrun lock -n m1/link true
EOT

test_expect_success '--holders admits that many, and a waiter takes whichever lock is released' - <<\EOT
	spawn a lock --holders 2 m1/s idle && runs a &&
	spawn b lock --holders 2 m2/s idle && runs b &&
	test_status 1 zkrun lock -n --holders 2 m1/s true &&
	spawn c lock --holders 2 m1/s idle && contenders 2 /s && contenders 2 /s.2 &&
	spawn d lock --holders 2 m2/s idle && contenders 3 /s && contenders 3 /s.2 &&
	! test -e c/command && tell b TERM && runs c && contenders 2 /s &&
	! test -e d/command && tell a TERM && runs d && contenders 1 /s.2
EOT

# The mount needs 0.1 s for each withdrawal, so 59 in a row would take 6 s.
test_expect_success 'the command does not wait until zkrun has left the other queues' - <<\EOT
	spawn a lock m1/many idle && runs a &&
	spawn others lock m1/f $(seq -f 'flock -F m1/many.%g' 2 60) idle && runs others &&
	spawn b lock --holders 60 m1/many idle &&
	wait_for 30 'test "$(grep -c ^waiting m1/.zkfs/locks)" = 60' &&
	begun=$(now_ms) && tell a TERM && runs b && test_took_less_than 4000 "$begun" &&
	wait_for 10 '! grep ^waiting m1/.zkfs/locks' && tell others TERM && contenders 0 /f
EOT

test_expect_success 'user.zk.holders names the holders on any mount, and no waiter' - <<\EOT
	test_equal "" "$(holders m2/f)" &&
	spawn a lock m1/f sh -c 'echo $ZKFS_LOCK_TOKEN >token; exec idle' && runs a &&
	child=$(zk ls /f) &&
	spawn b lock -s m2/f idle && spawn c lock -s m1/f idle && contenders 3 /f &&
	test_equal "exclusive $(cat token) $child $(uname -n) pid $(reaper_of a)" "$(holders m2/f)" &&
	zk set "/f/$child" "$(printf 'two\nlines\033')" &&
	test_equal 'two?lines?' "$(holders m2/f | cut -d ' ' -f 4)" &&
	zk delete "/f/$child" && ends a 75 && test_grep 'the lock is lost' a/log &&
	runs b && runs c && test_equal 'shared shared' "$(holders m1/f | cut -d ' ' -f 1 | xargs)"
EOT

test_expect_success 'any program can ask for the lease, and cannot remove the file then' - <<\EOT
	timeout 30 "$PYTHON" - <<-\EOF
	import errno, fcntl, os, struct
	def lease(fd):
	    return struct.unpack("qqq", fcntl.ioctl(fd, 0xC0187A01, bytes(24)))
	def error_of(function, argument):
	    try:
	        function(argument)
	    except OSError as error:
	        return error.errno
	held, other = (os.open("m1/leased", os.O_RDWR | os.O_CREAT) for _ in range(2))
	fcntl.lockf(held, fcntl.LOCK_EX)
	while not (answer := lease(held))[1]:
	    pass
	token, remaining, timeout = answer
	assert 0 < remaining <= timeout == 10000, answer
	assert int(os.getxattr(other, "user.zk.holders").split()[1]) == token
	assert error_of(lease, other) == errno.ENOLCK
	for path in "m1", "m1/.zkfs/status", "m1/.zkfs/locks":
	    assert error_of(lease, os.open(path, os.O_RDONLY)) == errno.ENOTTY, path
	assert error_of(os.unlink, "m1/leased") == errno.EBUSY
	EOF
EOT

test_expect_success 'the command starts in the directory that has replaced its own' - <<\EOT
	mkdir m1/cur && spawn a lock m2/deploy idle && runs a &&
	{ env -C m1/cur zkrun lock "$PWD/m1/deploy" cat version >seen & } && waiter=$! &&
	contenders 2 /deploy && rmdir m2/cur && mkdir m2/cur && echo 2 >m2/cur/version &&
	tell a TERM && wait $waiter && test_equal 2 "$(cat seen)"
EOT

test_expect_success 'a working directory on another mount that hangs does not delay the command' - <<\EOT
	spawn a lock m1/deploy idle && runs a &&
	{ env -C m2/cur zkrun lock "$PWD/m1/deploy" touch "$PWD/started" & } && waiter=$! &&
	contenders 2 /deploy && rm -r m1/cur && sync m2 &&
	test_when_finished "kill -s CONT $(mount_pid m2)" && silence "$(mount_pid m2)" &&
	tell a TERM && wait_for 10 'test -e started' && wait $waiter
EOT

# starts_after COMMAND...: it runs while a waiter stands in m1/here. err gets the waiter's messages.
starts_after () {
	mkdir m1/here && spawn a lock m2/deploy idle && runs a &&
	{ env -C m1/here zkrun lock "$PWD/m1/deploy" true 2>err & } && waiter=$! &&
	contenders 2 /deploy && "$@" && tell a TERM && wait $waiter
}

test_expect_success 'a removed working directory gets a warning, and a renamed one does not' - <<\EOT
	starts_after rmdir m2/here && test_grep 'cannot enter the working directory' err &&
	starts_after mv m1/here m1/there && test_cmp /dev/null err
EOT

test_expect_success ROOT 'an ordinary user needs only the permissions of the path' - <<\EOT
	mkdir -m 1777 m1/open && mkdir -m 700 m1/closed && cp "$builddir/zkrun" bin/copy &&
	chmod a+rx . && nobody='setpriv --reuid=65534 --regid=65534 --clear-groups bin/copy' &&
	$nobody lock m1/f true && $nobody lock m1/open/new true &&
	test_equal value "$($nobody register m1/open/me value cat m1/open/me)" &&
	$nobody wait --gone m1/open/me &&
	test_status 143 $nobody watch m1 sh -c 'kill $PPID' &&
	refused 66 'Permission denied' $nobody lock m1/new true &&
	refused 66 'Permission denied' $nobody wait --gone m1/closed/f
EOT

test_done
