#!/bin/sh
test_description='no request outlasts the timeout after which the kernel ends a mount'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,MOUNT_NAMESPACE

# The settings are those of the whole machine, so only this script's view of them changes.
# set_limits DEFAULT MAX: in seconds, for the next mounts.
set_limits () {
	echo "$1" >limits/fuse/default_request_timeout && echo "$2" >limits/fuse/max_request_timeout
}

contender_count () {
	zk ls "/$1" | grep -c lock__
}

# hold_lock NAME: until let_go, the mount free has the lock of that file.
hold_lock () {
	exec 9>"free/$1" && flock 9 && test_when_finished 'exec 9>&-' && sync m
}

let_go () {
	flock -u 9
}

# asks_kernel_for_timeout NAME: whether the reply to INIT of a new mount has the flag and 65535 s.
asks_kernel_for_timeout () {
	mkdir -p "$1" && test_when_finished "umount_zkfs $1" &&
	TEST_MOUNT=$PWD/$1 ASAN_OPTIONS=detect_leaks=0 strace -DDD -f -o "$1.trace" -xx -s 80 -e trace=write \
		"$builddir/zkfs" "$server_addr" "$1" &&
	wait_for 10 "grep ', 80) = 80' $1.trace" &&
	grep -E '"(\\x..){31}\\x[4-7].(\\x..){17}\\x.[4-7c-f](\\x..){6}\\xff\\xff' "$1.trace"
}

test_expect_success 'a mount without a limit, and one whose limit is a second' - <<\EOT
	mkdir -p limits/fuse && mount --bind limits /proc/sys/fs && start_zkfsd &&
	set_limits 0 0 && mount_zkfs free &&
	set_limits 0 1 && mount_zkfs m
EOT

test_expect_success 'without a server, calls of a hard mount end at the limit, and the mount lives on' - <<\EOT
	start_proxy way && mount_for_now hard hard,timeout=60 "$(cat way/addr)" &&
	exec 8>hard/file && test_when_finished 'exec 8>&-' && sync hard/file &&
	stop_proxy way &&
	test_fails_with 'timed out' timeout 10 cat hard/other &&
	test_fails_with 'timed out' timeout 10 flock 8 &&
	start_proxy way 8>&- && wait_for 20 'ls hard'
EOT

test_expect_success 'so does a change whose caller has survived a signal' - <<\EOT
	mount_for_now slow timeout=60 "$(cat way/addr)" && ls slow &&
	test_when_finished "kill -s CONT $(cat way/pid)" && silence "$(cat way/pid)" &&
	test_fails_with 'Input/output error' timeout 5 "$PYTHON" -c 'if 1:
		import os, signal
		signal.signal(signal.SIGALRM, lambda *_: None)
		signal.setitimer(signal.ITIMER_REAL, 0.1)
		os.unlink("slow/file")'
EOT

test_expect_success 'a reader of .zkfs/events reads on after the limit' - <<\EOT
	mount_zkfs traced debug && test_when_finished 'umount_zkfs traced' &&
	{ cat traced/.zkfs/events >events & } && reader=$! &&
	wait_for 10 'grep "READ .*Interrupted" traced.log' &&
	echo value >free/late && wait_for 10 'grep late events' &&
	kill "$reader" && ! wait "$reader"
EOT

test_expect_success 'flock(1) fails at the limit, and its place is given up although the file stays open' - <<\EOT
	hold_lock left && exec 8<m/left && test_when_finished 'exec 8<&-' &&
	test_fails_with 'timed out' flock 8 &&
	wait_for 10 'test "$(contender_count left)" = 1'
EOT

test_expect_success 'another kind of lock can be requested at once' - <<\EOT
	hold_lock kind && flock -s 9 && exec 8<m/kind && test_when_finished 'exec 8<&-' &&
	test_fails_with 'timed out' flock -x 8 && flock -n -s 8
EOT

test_expect_success 'zkrun keeps its place beyond the limit, and reports no outage' - <<\EOT
	mount_zkfs traced debug && test_when_finished 'umount_zkfs traced' &&
	hold_lock queue && sync traced &&
	{ "$builddir/zkrun" lock traced/queue sh -c 'echo first >>order' 2>err 9>&- & } && first=$! &&
	wait_for 10 'test "$(contender_count queue)" = 2' &&
	{ flock free/queue sh -c 'echo second >>order' 9>&- & } && second=$! &&
	wait_for 10 'test "$(contender_count queue)" = 3' && zk ls /queue | sort >before &&
	: >traced.log && wait_for 10 'test "$(grep -c "SETLKW .*timed out" traced.log)" -ge 2' &&
	zk ls /queue | sort | test_cmp before - &&
	let_go && wait "$first" && wait "$second" &&
	test_equal 2 "$(wc -l <order)" && test_cmp /dev/null err
EOT

test_expect_success 'a default timeout limits no wait' - <<\EOT
	set_limits 1 0 && mount_for_now usual && hold_lock default && sync usual &&
	test_status 42 flock -E 42 -w 1.5 usual/default true
EOT

test_expect_success STRACE 'the mount asks the kernel for the longest timeout, but only if it would get one anyway' - <<\EOT
	set_limits 1 0 && asks_kernel_for_timeout asking &&
	set_limits 0 0 && test_status 1 asks_kernel_for_timeout silent
EOT

test_done
