#!/bin/sh
test_description='zkrun lock: a command and its descendants have ended before the next holder starts'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT
. "$srcdir/t/lib/zkrun.sh"

# lead: "a" holds the lock through m1 and a proxy. "b" waits, and succeeds if "a" has left no process.
lead () {
	{ test -e m1/.zkfs/status || mount_zkfs m1 timeout=4 "$(cat proxy/addr)"; } &&
	spawn a lock m1/f family && runs a &&
	spawn b lock m2/f flock -n alive true && contenders 2 /f
}

hands_over () {
	ends b 0 && test -e a/term
}

# freeze PID: stops it until the end of the body.
freeze () {
	test_when_finished "! alive $1 || kill -s CONT $1" && silence "$1"
}

test_expect_success 'the command exits' - <<\EOT
	start_server && start_proxy proxy && mount_zkfs m2 &&
	lead && kill -s USR1 "$(cat a/command)" && hands_over && ends a 138
EOT

test_expect_success 'zkrun is killed, alone or with its process group' - <<\EOT
	lead && tell a KILL && hands_over &&
	lead && kill -9 "-$(cat a/pid)" && hands_over
EOT

test_expect_success 'a script that gets SIGKILL does not go on, also under a nested lock' - <<\EOT
	script stubborn <<-\END &&
	trap '' TERM
	exec 9>>alive && flock 9
	for _ in $(seq 50); do (sleep 300; : >went-on) & done
	idle
	END
	spawn a lock m1/f zkrun lock m2/inner stubborn && runs a &&
	spawn b lock m2/inner flock -n alive true && contenders 2 /inner &&
	tell a KILL && ends b 0 && ! test -e went-on
EOT

test_expect_success 'the reaper is killed: zkrun kills the processes and says so' - <<\EOT
	lead && kill -9 "$(reaper_of a)" && ends a 75 && flock -w 10 alive true &&
	test_grep 'was killed' a/log
EOT

test_expect_success 'a short silence stops nothing, and a long one stops even a suspended job' - <<\EOT
	lead && freeze "$(cat proxy/pid)" && test_status 124 timeout 0.5 sync m1 &&
	kill -s CONT "$(cat proxy/pid)" && sync m1 && ! test -e a/term &&
	kill -STOP "-$(cat a/pid)" && freeze "$(cat proxy/pid)" && hands_over &&
	tell a CONT && ends a 75 && test_grep 'not confirmed in time' a/log
EOT

test_expect_success 'the mount hangs: zkrun exits meanwhile, and a signal ends a wait' - <<\EOT
	lead && spawn c lock m1/f idle && contenders 3 /f && freeze "$(mount_pid m1)" &&
	tell c TERM && ends c 143 && hands_over && ends a 75
EOT

test_expect_success 'the mount is stopped: it closes its session, and a waiter uses the next mount' - <<\EOT
	lead && spawn c lock m1/f true && contenders 3 /f && touch m1/.ephemeral/e &&
	stop_mount m1 && sync m2 && ! test -e m2/e && hands_over && ends a 75 &&
	test_grep 'the mount is stopping' a/log && wait_for 10 'grep waiting c/log' &&
	mount_zkfs m1 timeout=4 "$(cat proxy/addr)" && ends c 0
EOT

test_expect_success 'the mount is detached: neither a holder nor a waiter keeps it alive' - <<\EOT
	lead && spawn d lock m2/g idle && runs d && spawn c lock m1/g true && contenders 2 /g &&
	umount -l m1 && hands_over && ends a 75 && wait_for 10 'test -z "$(mount_pids m1)"'
EOT

test_expect_success 'the mount is killed' - <<\EOT
	lead && kill_mount m1 && hands_over && ends a 75
EOT

test_expect_success 'the mount is unmounted by force' - <<\EOT
	lead && umount -fl m1 && hands_over && ends a 75 && test_grep 'left to expire' m1.log
EOT

# plain_lock: flock(1) holds m1/plain.
plain_lock () {
	{ flock -F m1/plain sleep 300 & } && test_when_finished "kill $!" && contenders 1 /plain
}

test_expect_success 'a stopping mount leaves a lease to expire after the grace, and no other lock' - <<\EOT
	lead && plain_lock && freeze "$(reaper_of a)" && stop_mount m1 &&
	test_status 1 flock -n m2/f true && alive "$(cat b/pid)" && flock -n m2/plain true &&
	kill -s CONT "$(reaper_of a)" && ends a 75
EOT

test_expect_success 'a stopping mount does not wait for a plain lock' - <<\EOT
	rm m1.log && mount_zkfs m1 && plain_lock && stop_mount m1 &&
	flock -n m2/plain true && ! grep 'waits for the holder' m1.log
EOT

# The proxy delays a request of the lock NAME, and all later ones, until the mount gives up.
cat >delay.py <<\END
import pathlib, sys, time
from proxy import frames, listen, opcode_of, serve
port, server_port, opcode = map(int, sys.argv[1:4])
name = sys.argv[4]

def requests(source):
    contends = False
    for frame in frames(source):
        contends |= f"/{name}/".encode() in frame
        if contends and opcode_of(frame) == opcode:
            print("delaying", flush=True)
            while "left to expire" not in pathlib.Path("m1.log").read_text():
                time.sleep(0.01)
        yield frame

serve(listen(port), server_port, requests)
END

# interrupt NAME OPCODE REDIRECTION: m1 ends with a lease while a flock of NAME awaits that reply.
# The file changes after the open, so that a writer has to read it again.
interrupt () {
	rm m1.log && mkdir "$1" && touch "m2/$1" && free_port &&
	launch "$1" env PYTHONPATH="$srcdir/t/lib" "$PYTHON" delay.py "$ret_port" "$server_port" "$2" "$1" &&
	mount_zkfs m1 rw "127.0.0.1:$ret_port" && spawn a lock "m1/$1.leased" idle && runs a &&
	{ sh -c "exec 9$3m1/$1 && echo new >m2/$1 && sync m1 && ! flock 9" & } &&
	wait_for 10 "grep delaying $1/log" &&
	umount -fl m1 && wait_for 20 'test -z "$(mount_pids m1)"' &&
	test_status 1 flock -n "m2/$1.leased" true
}

test_expect_success 'a mount that leaves a lease withdraws a lock that is being created' - <<\EOT
	interrupt creating 15 '<' && flock -n m2/creating true
EOT

test_expect_success 'it withdraws a lock whose contenders are being listed' - <<\EOT
	interrupt listing 12 '<' && flock -n m2/listing true
EOT

test_expect_success 'it withdraws a lock that is about to watch its predecessor' - <<\EOT
	spawn b lock -s m2/watching idle && runs b &&
	interrupt watching 4 '<' && flock -ns m2/watching true
EOT

test_expect_success 'it releases a lock that is won, and whose file is being read' - <<\EOT
	interrupt reading 4 '<>' && flock -n m2/reading true
EOT

test_done
