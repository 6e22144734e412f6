#!/bin/sh
test_description='zkrun lock: real redis finishes a slow final save before its successor starts'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers

prereq_REDIS () { needs_program redis-server && needs_program redis-cli; }
test_skip_file_without FUSE,REDIS
. "$srcdir/t/lib/zkrun.sh"

# A case is named after what gets SIGTERM, and after the command. The four run at the same time.
# Each has a mount CASE.mount, a directory CASE.data, and a successor CASE.next on the mount "other".
cases='zkrun-redis zkrun-script mount-redis mount-script'

# redis DIRECTORY MILLISECONDS: it saves only when it stops, and needs that long for each key. The
# process title would overwrite the environment, by which the harness finds its processes.
script redis <<\END
cd "$1" && echo $$ >pid &&
exec redis-server --port 0 --unixsocket socket --save '3600 1000' --set-proc-title no \
	--rdb-key-save-delay $(($2 * 1000))
END

script script <<\END
redis "$@"
echo redis has ended
END

script successor <<\END
! test -e "/proc/$(cat "$1/pid")" || : >"$1/overlap"
cut -d ' ' -f 1 /proc/uptime | tr -d . >"$1/succeeded"
exec redis "$1" 0
END

# ask CASE COMMAND...: the path is relative, because that of a socket must be short.
ask () {
	ask_socket=$1.data/socket
	shift
	timeout 20 redis-cli -s "$ask_socket" "$@"
}

# for_each_case FUNCTION [ARGUMENT...]: calls it with the case in the variable "name".
for_each_case () {
	for name in $cases
	do
		"$@" || return
	done
}

# lead TIMEOUT [OPTION...]: redis runs with a value that is not saved yet, and the successor waits.
lead () {
	rm -rf "$name.data" && mkdir "$name.data" &&
	mount_for_now "$name.mount" "timeout=$1" && shift &&
	spawn "$name" lock "$@" "$name.mount/$name" "${name#*-}" "$name.data" "$save_ms" &&
	wait_for 20 "ask $name set key $name | grep -x OK" && ! test -e "$name.data/dump.rdb" &&
	spawn "$name.next" lock "other/$name" successor "$name.data" && contenders 2 "/$name"
}

terminate () {
	now_ms >"$name.data/terminated" &&
	case $name in
	zkrun-*) tell "$name" TERM ;;
	mount-*) kill "$(mount_pid "$name.mount")" ;;
	esac
}

has_handed_over () {
	case $name in
	zkrun-redis) ends "$name" 0 ;;
	zkrun-script) ends "$name" 143 ;;
	mount-*) ends "$name" 75 && wait_for 20 "test -z \"\$(mount_pids $name.mount)\"" ;;
	esac &&
	test_grep 'DB saved on disk' "$name/log" && ! grep SIGKILL "$name/log" &&
	wait_for 20 "ask $name ping | grep -x PONG" && test_equal "$name" "$(ask "$name" get key)" &&
	! test -e "$name.data/overlap" &&
	test $(($(cat "$name.data/succeeded")0 - $(cat "$name.data/terminated"))) -ge "$save_ms" &&
	tell "$name.next" TERM && ends "$name.next" 0
}

test_expect_success 'by default, a save may take longer than the 1.5 seconds of an emergency' '
	start_server && mount_zkfs other && save_ms=2200 &&
	for_each_case lead 10 && for_each_case terminate && for_each_case has_handed_over
'

test_expect_success 'with --grace, it may take longer than the whole timeout of the mount' '
	save_ms=6000 &&
	for_each_case lead 5 --grace 60 && for_each_case terminate && for_each_case has_handed_over
'

test_done
