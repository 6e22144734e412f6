#!/bin/sh
test_description='zkrun: while the lock is safe, processes get time to finish, and a stop is reported'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT
. "$srcdir/t/lib/zkrun.sh"
. "$srcdir/t/lib/stops.sh"

# leave STATUS: starts that program in the background, and exits.
script leave <<\END
setsid patient &
until test -s "$ME/command"; do sleep 0.01; done
exit "$1"
END

# successor: "b" waits for the lock on the other mount, and succeeds if "a" has saved.
successor () {
	spawn b lock m2/f test -e a/saved && contenders 2 /f
}

test_expect_success 'a remaining process finishes under the lock, without a signal or a message' - <<\EOT
	start_server && start_proxy proxy && mount_zkfs m1 && mount_zkfs m2 &&
	spawn a lock --grace 60 m1/f leave 3 && runs a && successor &&
	: >a/done && ends a 3 && ends b 0 && ! test -e a/terms && test_cmp /dev/null a/log
EOT

# Its child has the same name between fork and exec, and is then counted: "(pid 42 and 1 more)".
test_expect_success 'one that stays is stopped and named, and fails no job if it has its own session' - <<\EOT
	spawn a lock --grace 0.2 m1/f leave 0 && runs a && ends a 0 &&
	test -s a/terms && ! alive "$(cat a/command)" &&
	named="patient (pid $(cat a/command)\( and [0-9]* more\)\{0,1\})" &&
	test_grep "SIGTERM to $named.*left running; see --keep" a/log &&
	test_grep "SIGKILL to $named" a/log
EOT

test_expect_success '--keep leaves it running after a success, and not after a failure' - <<\EOT
	spawn a lock --keep --grace 60 m1/f leave 0 && ends a 0 && flock -n m2/f true &&
	kill "$(cat a/command)" && gets_term a && saves a && test_cmp /dev/null a/log &&
	spawn a lock --keep --grace 0 m1/f leave 1 && ends a 1 && ! alive "$(cat a/command)"
EOT

test_expect_success 'a daemon below a start script gets one SIGTERM, whoever is signalled' - <<\EOT
	for victim in '$(cat a/pid)' '-$(cat a/pid)' '$(reaper_of a)'
	do
		spawn a lock --grace 60 m1/f sh -c 'patient; :' && runs a && successor &&
		eval "kill -s TERM -- $victim" && gets_term a && passes 300 &&
		saves a && ends a 143 && ends b 0 || return 1
	done
EOT

test_expect_success 'so does a command when systemd signals every process' - <<\EOT
	spawn a lock m1/f setsid patient && runs a && stop_unit "$(cat a/command)" &&
	saves a && ends a 0
EOT

test_expect_success CGROUP 'even if the command has left the unit' - <<\EOT
	scope=$(mktemp -d "$cgroups/zkfs-test.XXXXXX") &&
	test_when_finished "wait_for 10 'rmdir $scope'" &&
	spawn a lock m1/f patient && runs a && cat a/command >"$scope/cgroup.procs" && stop_unit &&
	saves a && ends a 0
EOT

test_expect_success 'or when each process of the executable zkrun is signalled' - <<\EOT
	for verb in lock watch
	do
		spawn a $verb m1/f patient && runs a && kill "$(cat a/pid)" $(pgrep -P "$(cat a/pid)") &&
		gets_term a && passes 700 && saves a && wait_for 10 "! alive $(cat a/pid)" || return 1
	done
EOT

test_expect_success 'a stopping mount renews the lease for longer than its timeout, if asked to' - <<\EOT
	mount_zkfs short timeout=2 && spawn a lock --grace 60 short/f patient && runs a && successor &&
	mount=$(mount_pid short) && kill "$mount" && gets_term a && passes 3000 && alive "$mount" &&
	test_status 1 zkrun lock -w 0.3 short/other true &&
	saves a && ends a 75 && ends b 0 && wait_for 10 "! alive $mount" &&
	test_grep 'for up to 62.0 s' short.log && ! grep 'left to expire' short.log
EOT

test_expect_success 'without --grace, the command is killed while the mount still waits' - <<\EOT
	mount_zkfs short timeout=4 && spawn a lock short/f patient && runs a &&
	stop_mount short && ends a 75 && test_grep 'SIGKILL to patient.*--grace' a/log &&
	test_grep 'for up to 2.0 s' short.log && ! grep 'left to expire' short.log
EOT

test_expect_success 'a silence during a planned stop ends the command before the next one starts' - <<\EOT
	mount_zkfs short timeout=2 "$(cat proxy/addr)" &&
	spawn a lock --grace 60 short/f family && runs a &&
	spawn b lock m2/f flock -n alive true && contenders 2 /f &&
	kill "$(mount_pid short)" && wait_for 10 'test -e a/term' &&
	test_when_finished "kill -s CONT $(cat proxy/pid)" && silence "$(cat proxy/pid)" &&
	ends b 0 && ends a 75 && test_grep 'not confirmed in time' a/log
EOT

# It would otherwise begin files that the mount takes for last writes, and commits half-written.
test_expect_success 'a remaining process gets SIGTERM as soon as the mount stops' - <<\EOT
	mount_zkfs late && spawn a lock --grace 60 --once late late/f leave 0 && runs a &&
	wait_for 10 "! pgrep -x -P $(reaper_of a) leave" &&
	kill "$(mount_pid late)" && gets_term a && saves a && ends a 0 &&
	test_equal late "$(zk get /f)"
EOT

test_expect_success 'a lazy unmount is a planned stop too' - <<\EOT
	mount_zkfs lazy timeout=2 && spawn a lock --grace 60 lazy/f patient && runs a && successor &&
	umount -l lazy && gets_term a && passes 1000 && saves a && ends a 75 && ends b 0
EOT

test_expect_success 'only the new request renews a lease then, and the wait has a maximum' - <<\EOT
	mount_zkfs asked && timeout 30 "$PYTHON" - "$(mount_pid asked)" <<-\EOF &&
	import errno, fcntl, os, signal, struct, sys
	def hold(fd):
	    return struct.unpack("5q", fcntl.ioctl(fd, 0xC0287A02, struct.pack("24x2q", 2**62, 0)))
	def error_of(function, *arguments):
	    try:
	        function(*arguments)
	    except OSError as error:
	        return error.errno
	leased, plain = (os.open("asked/" + name, os.O_RDWR | os.O_CREAT) for name in "lp")
	assert error_of(hold, leased) == errno.ENOLCK
	fcntl.flock(leased, fcntl.LOCK_EX), fcntl.flock(plain, fcntl.LOCK_EX)
	while not (answer := hold(leased))[1]:
	    pass
	assert answer[4] == -1, answer
	os.kill(int(sys.argv[1]), signal.SIGTERM)
	while (answer := hold(leased))[4] < 0:
	    pass
	assert answer[1] > 0 and 210000 < answer[4] <= 240000, answer
	assert error_of(fcntl.ioctl, leased, 0xC0187A01, bytes(24)) == errno.ESHUTDOWN
	assert error_of(hold, plain) == errno.ESHUTDOWN
	EOF
	wait_for 10 'test -z "$(mount_pids asked)"'
EOT

# A new mount's lease has almost 10 seconds, and the command is stopped when 2 remain. The first
# lease of a mount that has been idle begins at an earlier ping, and can be too short for this pause.
test_expect_success 'a pause of the mount is subtracted from the lease once' - <<\EOT
	mount_zkfs paused && spawn a lock paused/f patient && runs a && mount=$(mount_pid paused) &&
	test_when_finished "kill -s CONT $mount" && silence "$mount" &&
	passes 4500 && kill -s CONT "$mount" && sync paused && passes 500 &&
	: >a/done && ends a 0 && ! test -e a/terms
EOT

test_expect_success 'register stops the server below its shell, and is unlisted meanwhile' - <<\EOT
	spawn a register --grace 60 m1/web a:80 sh -c 'patient; :' && runs a &&
	tell a TERM && gets_term a && zkrun wait -w 10 --gone m2/web && alive "$(cat a/pid)" &&
	saves a && ends a 143 && test_grep 'SIGTERM to patient' a/log
EOT

test_expect_success 'it leaves the daemon of a command that exits' - <<\EOT
	spawn a register m1/web a:80 leave 0 && ends a 0 &&
	: >a/done && wait_for 10 'test -e a/saved' && ! test -e a/terms
EOT

# The first run leaves a daemon. The second starts two, and then waits for a child.
script handler <<\END
daemon () { "$@" sh -c 'echo $$ >>"$ME/daemons"; exec sleep 300'; }
test -e "$ME/daemons" || { daemon & exit; }
daemon setsid &
(daemon &)
patient
:
END

test_expect_success 'watch ends its current run, and no daemon' - <<\EOT
	spawn a watch --grace 60 m1/watched handler && wait_for 10 'test -s a/daemons' &&
	test_when_finished 'kill $(cat a/daemons)' &&
	echo 1 >m2/watched && runs a && wait_for 10 'test "$(wc -l <a/daemons)" = 3' &&
	tell a TERM && gets_term a && alive "$(cat a/pid)" && saves a && ends a 143 &&
	for daemon in $(cat a/daemons); do alive "$daemon" || return 1; done
EOT

test_expect_success 'it ends a run under a nested lock, and waits for that' - <<\EOT
	for command in patient 'setsid patient'
	do
		spawn a watch --grace 60 m1/watched sh -c "zkrun lock m1/inner $command; :" && runs a &&
		passes 200 && tell a TERM && gets_term a && passes 700 && alive "$(cat a/pid)" &&
		saves a && ends a 143 || return 1
	done
EOT

test_done
