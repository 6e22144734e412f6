# shellcheck shell=sh
# For the tests of zkrun. The commands that it runs are scripts in the test's directory.
PATH=$TEST_WORK/bin:$builddir:$PATH
mkdir -p bin

# script NAME: saves standard input as that command.
script () {
	{ echo '#!/bin/sh' && cat; } >"bin/$1" && chmod +x "bin/$1"
}

# spawn NAME ARGUMENT...: starts zkrun in a process group of its own, for this body. Its command
# finds NAME in $ME.
spawn () {
	spawn_name=$1
	shift
	rm -rf "$spawn_name" && mkdir "$spawn_name" &&
	launch "$spawn_name" env --default-signal ME="$spawn_name" setsid zkrun "$@" &&
	test_when_finished "! alive $! || { kill -s KILL $!; wait $!; :; }"
}

# ends NAME STATUS: that zkrun exits with STATUS.
ends () {
	wait_for 20 "! alive $(cat "$1/pid")" && test_status "$2" wait "$(cat "$1/pid")"
}

# tell NAME SIGNAL
tell () {
	kill -s "$2" "$(cat "$1/pid")"
}

# runs NAME: its command, idle or family, has started.
runs () {
	wait_for 30 "test -s $1/command"
}

reaper_of () {
	pgrep -x -P "$(cat "$1/pid")" zk-reaper
}

# contenders COUNT ZNODE: so many hold that lock, or wait for it.
contenders () {
	wait_for 20 "test \$(zkcli -q -server $server_addr ls $2 | grep -o lock__ | wc -l) = $1"
}

# stop_mount NAME: sends it SIGTERM, and waits for its end.
stop_mount () {
	kill "$(mount_pid "$1")" && wait_for 20 "test -z \"\$(mount_pids $1)\""
}

script idle <<\END
echo $$ >"$ME/command"
exec sleep 300
END

# Its child is an orphan in another session, and survives SIGTERM. All its processes hold the local
# lock "alive", so that "flock -n alive true" succeeds only after they have ended.
script family <<\END
exec 9>>alive && flock -n 9 || exit
(COMMAND=$$ setsid sh -c '
	trap ": >$ME/term" TERM
	echo $COMMAND >"$ME/command"
	while :; do sleep 300 & wait; done' &)
exec sleep 300
END
