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

# ---- a mount within a unit ----

# application SOURCE OPTIONS: mounts that and $ENSEMBLE, and saves its state after "patient" has.
script application <<\END
for name in first second
do
	mkdir -p $name && TEST_MOUNT=$TEST_WORK/$name zkfs -f -o "$2" "$1" "$TEST_WORK/$name" 2>$name.log &
	until test -e $name/.zkfs/status; do sleep 0.02; done
	set -- "$ENSEMBLE" "$2"
done
trap : TERM
patient &
until test -e "$ME/saved"; do sleep 0.05 & wait $!; done
echo "$$" >first/state
END

# start_unit COMMAND...: runs it in a new control group, which is $unit.
start_unit () {
	unit=$(mktemp -d "$cgroups/zkfs-test.XXXXXX") && rm -rf a && mkdir a &&
	test_when_finished "wait_for 20 'kill -s KILL \$(cat $unit/cgroup.procs); rmdir $unit'" &&
	export TEST_WORK ENSEMBLE="$server_addr" &&
	launch a env ME=a sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$unit" "$@" && runs a
}

# stop_all: a process named systemd signals the whole unit, and stays while that has processes.
stop_all () {
	rm -f bin/systemd && cp /bin/sh bin/systemd && {
		bin/systemd -c 'kill $(cat "$0/cgroup.procs")
			while grep -qs . "$0/cgroup.procs"; do sleep 0.05; done' "$unit" &
	}
}

mounts_end () {
	wait_for 20 'test -z "$(mount_pids first)$(mount_pids second)"'
}

# last_write_arrives: both mounts have waited for the service, and not for each other.
last_write_arrives () {
	wait_for 10 'grep "waits for its service" first.log' && gets_term a && saves a &&
	mounts_end && ! test -e first/state && ! grep 'ends before' first.log second.log
}

test_expect_success CGROUP 'a mount serves until its service has ended' - <<\EOT
	start_unit application "$server_addr" timeout=60 && stop_all && last_write_arrives &&
	test_equal "$(cat a/pid)" "$(zk get /state)"
EOT

test_expect_success CGROUP 'so does one whose own server was signalled too' - <<\EOT
	start_unit application "$PWD/data/" timeout=60 && stop_all && last_write_arrives &&
	mount_zkfs again '' "$PWD/data" && test_equal "$(cat a/pid)" "$(cat again/state)"
EOT

test_expect_success CGROUP 'it waits for half of its timeout, and names what it leaves' - <<\EOT
	start_unit application "$server_addr" timeout=2 && stop_all && mounts_end &&
	alive "$(cat a/command)" && test_grep 'WARN.*ends before .* of its service' first.log
EOT

test_expect_success CGROUP 'an unmount or a signal from anybody else ends that wait' - <<\EOT
	start_unit application "$server_addr" timeout=60 && stop_all &&
	wait_for 10 'grep "waits for" first.log && grep "waits for" second.log' &&
	umount first && kill "$(mount_pid second)" && mounts_end
EOT

test_expect_success CGROUP 'such a signal begins no wait, even if it goes to every process' - <<\EOT
	start_unit application "$server_addr" timeout=60 && { kill $(cat "$unit/cgroup.procs") || :; } &&
	mounts_end && alive "$(cat a/command)" && ! grep 'waits for' first.log
EOT

test_expect_success CGROUP,MOUNT_NAMESPACE 'in a PID namespace, a unit waits, and a container does not' - <<\EOT
	set -- unshare -pf --mount-proc application "$server_addr" timeout=60 &&
	start_unit env INVOCATION_ID=1 "$@" && stop_all && last_write_arrives &&
	test_equal 1 "$(zk get /state)" &&
	start_unit env -u INVOCATION_ID "$@" && stop_all && mounts_end && ! grep 'waits for' first.log
EOT

test_expect_success "the mount's own server does not report to the service's manager" - <<\EOT
	"$PYTHON" - "$builddir/zkfs" <<-\EOF
	import os, socket, subprocess, sys
	manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
	name = f"zkfs-test-{os.getpid()}"
	manager.bind("\0" + name)
	os.mkdir("notifying")
	subprocess.run([sys.argv[1], "notifying-data/", "notifying"], check=True,
	               env=os.environ | {"NOTIFY_SOCKET": "@" + name})
	subprocess.run(["umount", "notifying"], check=True)
	manager.sendto(b"first", "\0" + name)
	assert (message := manager.recv(100)) == b"first", message
	EOF
EOT

test_done
