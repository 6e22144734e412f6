#!/bin/sh
test_description='zkrun and the mount when systemd signals every process of their unit'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT
. "$srcdir/t/lib/zkrun.sh"
. "$srcdir/t/lib/stops.sh"

test_expect_success 'a worker in another process group gets one SIGTERM, after its command has ended' - <<\EOT
	start_zkfsd && mount_zkfs m1 &&
	spawn a lock --grace 60 m1/f sh -c 'setsid patient; :' && runs a &&
	stop_unit $(pgrep -P "$(reaper_of a)") "$(cat a/command)" && saves a && ends a 143
EOT

# In a PID namespace, the sender has no name. Only systemd adds SIGCONT, and signals the command.
test_expect_success MOUNT_NAMESPACE 'so does a command in a PID namespace, with and without systemd' - <<\EOT
	for sender in systemd killall
	do
		rm -rf a && mkdir a &&
		launch a env ME=a unshare -pf --kill-child --mount-proc zkrun lock m1/f patient &&
		test_when_finished "! alive $! || kill -s KILL $!" && runs a && passes 200 &&
		front=$(pgrep -P $!) && all="$front $(pgrep -P "$front")" &&
		if test $sender = killall
		then
			kill $all
		else
			all="$all $(pgrep -P "$(pgrep -x -P "$front" zk-reaper)")" &&
			kill $all && kill -s CONT $all
		fi &&
		gets_term a && passes 700 && saves a && ends a 0 || return 1
	done
EOT

test_done
