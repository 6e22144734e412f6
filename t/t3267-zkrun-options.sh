#!/bin/sh
test_description='zkrun: --once, --settle, --retry, --no-initial, -v and -c'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO
. "$srcdir/t/lib/zkrun.sh"

# show FILE: logs the value, and fails if that is "bad".
script show <<\END
value=$(cat "$1")
echo "$value" >>"$ME/runs"
test "$value" != bad
END

# ran WORD...: the runs of "a" have seen these values.
ran () {
	wait_for 20 "test \"\$(xargs <a/runs)\" = '$*'"
}

test_expect_success '--once runs the command for each new key, on any mount' - <<\EOT
	start_server && start_proxy proxy && mount_zkfs m1 && mount_zkfs m2 &&
	test_equal ran "$(zkrun lock --once 'a long key' m1/f echo ran)" &&
	zkrun lock --once 'a long key' m2/f false &&
	test_status 7 zkrun lock --once a m2/f sh -c 'exit 7' &&
	test_status 1 zkrun lock --once 'a long key too' m2/f false &&
	version=$(zk stat /f version) && zkrun lock --once b m2/f true &&
	test_equal $((version + 1)) "$(zk stat /f version)" && echo b | test_cmp - m2/f &&
	zkrun lock --once b m1/f false
EOT

test_expect_success 'it ignores white space at the end, and none at the start' - <<\EOT
	zk set /f key && zkrun lock --once 'key ' m1/f false &&
	printf 'key \r\n\n' >m2/f && zkrun lock --once key m1/f false &&
	zk set /f ' key' && test_status 1 zkrun lock --once key m1/f false &&
	printf 'key%5000sx' '' >m2/f && test_status 1 zkrun lock --once key m1/f false
EOT

test_expect_success 'a waiter sees the key that the holder has stored' - <<\EOT
	exec 8>gate && flock 8 && spawn a lock --once today m1/f flock gate true && contenders 1 /f &&
	spawn b lock --once today m2/f false && contenders 2 /f &&
	flock -u 8 && ends a 0 && ends b 0
EOT

test_expect_success 'it stores no key after a stop signal, or without the lock' - <<\EOT
	spawn a lock --once new m1/f sh -c 'trap "exit 0" TERM; idle & wait' && runs a &&
	kill -s TERM -- "-$(cat a/pid)" && ends a 0 && test_grep 'key is not stored' a/log &&
	! zkrun lock --once new m1/f sh -c \
		'zkcli -server $0 delete "/f/$(zkcli -q -server $0 ls /f | tr -d "[]")"' "$server_addr" &&
	test_equal today "$(zk get /f)"
EOT

test_expect_success 'a job whose worker zkrun had to stop fails, and stores no key' - <<\EOT
	for wrapper in env setsid
	do
		test_status 75 zkrun lock --grace 0.1 m1/f $wrapper sh -c 'sleep 300 &' &&
		test_status 75 zkrun lock --grace 0.1 --once new m1/f $wrapper sh -c 'sleep 300 &' 2>err &&
		test_grep 'key is not stored' err && test_equal today "$(zk get /f)" || return 1
	done &&
	test_status 75 zkrun lock --grace 0.1 m1/f bash -mc 'sleep 300 &' &&
	test_status 3 zkrun lock --grace 0.1 m1/f sh -c 'sleep 300 & exit 3'
EOT

test_expect_success 'a worker that ends in time, and a daemon with its child, fail no job' - <<\EOT
	zkrun lock --grace 60 --once worker m1/done \
		sh -c '{ while kill -0 $$; do sleep 0.01; done; : >finished; } &' &&
	test -e finished && test_equal worker "$(zk get /done)" && mkfifo detached &&
	zkrun lock --grace 0.1 --once daemon m1/done \
		sh -c 'setsid sh -c "sleep 300 & echo >detached; wait" & read -r line <detached' 2>err &&
	test_grep 'sent SIGTERM to sh' err && test_equal daemon "$(zk get /done)"
EOT

test_expect_success 'a command that a stop signal has asked to end keeps its status' - <<\EOT
	spawn a lock m1/f sh -c 'trap "exit 0" TERM; idle & wait' && runs a &&
	tell a TERM && ends a 0 && test_grep 'sent SIGTERM' a/log
EOT

test_expect_success 'waiters see an edit that has replaced the file' - <<\EOT
	for editor in m1 m2
	do
		echo monday >m1/edited && rm -f runs && exec 8<$editor/edited && flock 8 &&
		spawn a lock --once monday m1/edited sh -c 'echo a >>runs' 8<&- && contenders 2 /edited &&
		spawn b lock --once monday m1/edited sh -c 'echo b >>runs' 8<&- && contenders 3 /edited &&
		sed -i s/monday/redo/ $editor/edited && exec 8<&- &&
		ends a 0 && ends b 0 && test_equal a "$(cat runs)" &&
		test_equal monday "$(zk get /edited)" || return 1
	done
EOT

test_expect_success 'the key is stored although the file has changed during the job' - <<\EOT
	for file in m1/edited m2/edited
	do
		for change in 'touch $0' 'echo a longer value >$0' 'echo more >>$0' 'sed -i s/old/new/ $0' \
			'echo new >$0.new && mv $0.new $0'
		do
			echo old >m1/edited && zkrun lock --once key m1/edited sh -c "$change" $file &&
			echo key | test_cmp - m2/edited || return 1
		done
	done
EOT

test_expect_success 'or has got a child, or keeps changing' - <<\EOT
	zkrun lock --once key m1/parent zkcli -server "$server_addr" create /parent/child &&
	test_equal key "$(zk get /parent)" &&
	{ while :; do touch m2/edited || :; done & } && test_when_finished "kill $!" &&
	for key in 1 2 3 4 5 6 7 8 9
	do
		zkrun lock --once $key m1/edited true && test_equal $key "$(zk get /edited)" || return 1
	done
EOT

test_expect_success '--once fails if the server refuses the key' - <<\EOT
	test_status 74 zkrun lock --once new m1/readable \
		zkcli -server "$server_addr" setAcl /readable world:anyone:cdra 2>err &&
	test_grep 'key may not be stored: Permission denied' err
EOT

test_expect_success 'mistakes are refused with one line' - <<\EOT
	refused 64 'excludes -s and --holders' zkrun lock --once key -s m1/f true &&
	refused 64 'excludes -s and --holders' zkrun lock --holders 2 --once key m1/f true &&
	refused 64 'not empty' zkrun lock --once ' ' m1/f true &&
	refused 64 'grace needs a number' zkrun lock --grace -1 m1/f true &&
	refused 64 'retry needs a positive number' zkrun watch --retry 0 m1/f true &&
	refused 64 'no option --keep' zkrun register --keep m1/r value true &&
	refused 64 'no option --settle' zkrun lock --settle 1 m1/f true &&
	refused 64 'exactly one argument' zkrun lock m1/f -c true extra
EOT

test_expect_success '-c runs a line with the shell' - <<\EOT
	test_equal /bin/sh "$(env -u SHELL zkrun lock m1/f -c 'echo $0')" &&
	test_equal '-c line' "$(SHELL=/bin/echo zkrun lock m1/f --command line)"
EOT

test_expect_success '-v reports the holder, the wait, the grant and the release' - <<\EOT
	spawn a lock -v m1/f idle && runs a && holder="$(uname -n) pid $(reaper_of a)" &&
	spawn b lock -v m2/f printenv ZKFS_LOCK_TOKEN && contenders 2 /f &&
	tell a TERM && ends a 143 && ends b 0 && ! grep waiting a/log &&
	cat >expected <<-END &&
	held by $holder
	waiting for the lock
	got the lock, with token $(grep -x '[0-9]*' b/log)
	released the lock
	END
	sed -n 's/^zkrun: [^ ]* //p' b/log | test_cmp expected -
EOT

test_expect_success '--no-initial skips the first run' - <<\EOT
	echo 1 >m1/w && spawn a watch -v --no-initial m1/w show m1/w &&
	wait_for 10 'grep "waiting for a change" a/log' && echo 2 >m2/w && ran 2
EOT

test_expect_success '--retry repeats a failed run until one succeeds' - <<\EOT
	echo bad >m1/w && spawn a watch --retry 0.1 m1/w show m1/w &&
	wait_for 20 'test "$(grep -c bad a/runs)" -ge 3' &&
	echo good >m2/w && wait_for 10 'grep good a/runs' &&
	test_status 1 zkrun wait -w 0.5 m1/absent && test_equal 1 "$(grep -c good a/runs)"
EOT

test_expect_success '--settle merges a burst of changes, and does not delay the first run' - <<\EOT
	echo 0 >m1/w && spawn slow watch --settle 1000 m1/w show m1/w && wait_for 10 'test -s slow/runs' &&
	spawn a watch --settle 1.5 m1/w show m1/w && ran 0 &&
	for i in 1 2 3 4 5; do echo $i >m2/w && ! zkrun wait -w 0.05 m1/absent || return 1; done &&
	ran 0 5 && test_equal 0 "$(cat slow/runs)"
EOT

test_expect_success 'endless changes do not prevent a run' - <<\EOT
	spawn a watch --settle 0.2 m1/w show m1/w && ran 5 &&
	{ while :; do date +%N >m2/w; done & } && test_when_finished "kill $!" &&
	wait_for 20 'test "$(wc -l <a/runs)" -ge 2'
EOT

# User-mode QEMU refuses this call. Only the first process makes it, and tolerates a failure.
test_expect_success STRACE 'a wait needs no subreaper' '
	ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -e trace=prctl zkrun wait m1 &&
	test_equal 1 "$(grep -c PR_SET_CHILD_SUBREAPER trace)"
'

test_expect_success STRACE 'a wait sets no watch for a path that exists, and does not sleep after an event' - <<\EOT
	ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -e trace=inotify_init1 zkrun wait m1/w &&
	! grep inotify_init1 trace &&
	{ ASAN_OPTIONS=detect_leaks=0 strace -f -o trace -e 'trace=/^p?poll$' zkrun wait m1/awaited & } &&
	wait_for 20 'grep POLLPRI trace' && mkdir m2/awaited && wait $! &&
	! grep -E 'poll[(]NULL, 0, ([1-9]|[{]tv_sec=0, tv_nsec=[1-9])' trace
EOT

test_expect_success STRACE 'lock refuses a mount that lacks the ioctl of 1.3.0, before it runs the command' '
	test_fails_with "the mount is older than 1.3.0; restart it" env ASAN_OPTIONS=detect_leaks=0 \
		strace -f -o trace -e trace=ioctl -e inject=ioctl:error=ENOTTY zkrun lock m1/old touch started &&
	test ! -e started
'

test_done
