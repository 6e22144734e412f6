#!/bin/sh
test_description='stale without any server: the cache answers what it knows, and nothing else'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,INOTIFYWAIT

is_stale () {
	test -n "$(status_of "$1" stale_since)"
}

test_expect_success 'what was read stays readable' - <<\EOT
	start_zkfsd && start_proxy proxy &&
	mount_zkfs other timeout=10 &&
	mkdir other/d other/unseen && echo one >other/d/read && echo two >other/d/unread &&
	echo old >other/d/changed && echo x >other/d/locked && echo x >other/unseen/f &&
	ln -s read other/d/link && chmod 640 other/d/read &&
	mount_zkfs m stale,hard,timeout=2 "$(cat proxy/addr)" &&
	mount_zkfs nodes stale,watch=nodes,timeout=2 "$(cat proxy/addr)" &&
	mount_zkfs limited stale=3,timeout=2 "$(cat proxy/addr)" &&
	cat m/d/link m/d/changed nodes/d/read limited/d/read && ls m &&
	echo new >other/d/changed && echo x >other/d/added && sync m &&
	exec 8>>m/d/read 9<m/d/locked && flock 9 &&
	! is_stale m &&
	stop_proxy proxy &&
	wait_for 10 'is_stale limited' &&
	test_equal one "$(cat limited/d/read)" &&
	wait_for 10 'is_stale m && is_stale nodes' &&
	test_equal "one 640" "$(cat m/d/link) $(stat -L -c %a m/d/link)" &&
	test_equal one "$(cat nodes/d/read)" &&
	test_equal "d unseen zookeeper" "$(echo $(ls m))" &&
	test_equal cache "$(status_of m stale_source)" &&
	date -d "$(status_of m stale_since)"
EOT

test_expect_success 'what is unknown, or known to have changed, is an error, also with hard' - <<\EOT
	test_fails_with "timed out" cat m/d/unread &&
	test_fails_with "timed out" cat m/d/changed &&
	test_fails_with "timed out" cat m/d/added &&
	test_fails_with "timed out" cat m/never &&
	{ ! ls m/d >listed || test_grep added listed; }
EOT

test_expect_success 'writes, locks and sync fail without waiting, also with hard' - <<\EOT
	test_fails_with "Read-only" timeout 10 tee m/d/read </dev/null &&
	test_fails_with "Read-only" timeout 10 /bin/sh -c 'exec /bin/echo more >&8' &&
	test_fails_with "Read-only" timeout 10 rm m/d/read &&
	test_fails_with "Read-only" timeout 10 flock -s m/d/read true &&
	test_fails_with "Read-only" timeout 10 sync m &&
	test_fails_with "timed out" timeout 10 mkdir m/new
EOT

test_expect_success 'a lock is lost by the time that another mount can have it' - <<\EOT
	flock -w 20 other/d/locked true &&
	test_fails_with "Input/output error" cat <&9 &&
	exec 8>&- 9<&-
EOT

test_expect_success 'after the limit, reads fail' - <<\EOT
	wait_for 10 'test "$(status_of limited stale_source)" = none' &&
	test_fails_with "timed out" cat limited/d/read
EOT

test_expect_success 'when a server answers again, the differences are raised' - <<\EOT
	watch events m/d &&
	echo later >other/d/read && rm other/d/locked &&
	start_proxy proxy &&
	wait_for 20 'grep "CLOSE_WRITE.* m/d/read" events && grep "DELETE m/d/locked" events' &&
	test_equal later "$(cat m/d/read)" &&
	! is_stale m &&
	echo written >m/d/read &&
	wait_for 20 'test written = "$(cat nodes/d/read)" && test written = "$(cat limited/d/read)"'
EOT

test_expect_success 'a lock that is still being taken when the server is lost is refused' - <<\EOT
	echo x >other/d/twice && sync m && cat m/d/twice &&
	"$PYTHON" - "$(cat proxy/pid)" <<-\END
		import errno, fcntl, os, signal, sys, time
		first, second = (os.open("m/d/twice", os.O_RDWR) for _ in range(2))
		fcntl.flock(first, fcntl.LOCK_EX)
		os.kill(int(sys.argv[1]), signal.SIGKILL)
		while "state CONNECTED" in open("m/.zkfs/status").read():
		    time.sleep(0.01)
		try:
		    fcntl.lockf(second, fcntl.LOCK_EX)
		except OSError as error:
		    sys.exit(error.errno != errno.EROFS)
		sys.exit("the lock was granted")
	END
EOT

test_expect_success 'a lock whose session survives an outage of the ensemble is never given to another' - <<\EOT
	mount_zkfs holder stale,timeout=4 "$server_addr" &&
	echo x >holder/kept && exec 9<holder/kept && flock 9 &&
	stop_zkfsd && stopped=$(now_ms) &&
	wait_for 10 'is_stale holder' &&
	test_fails_with "Input/output error" cat <&9 &&
	test_equal x "$(cat holder/kept)" &&
	wait_for 10 'test $(($(now_ms) - stopped)) -gt 4000' &&
	start_zkfsd 9<&- &&
	wait_for 20 'sync holder other' &&
	test_status 1 flock -n other/kept true &&
	test_equal x "$(cat <&9)" &&
	exec 9<&- &&
	flock -w 10 other/kept true
EOT

test_done
