# shellcheck shell=sh
# Runs the programs of zkfs-recipes(7). A machine is a directory, and uses the mount m1 or m2.

mount=m1
address=''
lock=leader
page_tree=$srcdir

# block NAME: that recipe of the tree $page_tree, for $mount, $address and the election $lock.
# Its pauses are shortened.
block () {
	(srcdir=$page_tree && recipe "$1") |
	sed "s|/zk\\>|$TEST_WORK/$mount|g; s|/srv/|$TEST_WORK/srv/|g; s|/etc/nginx|$TEST_WORK/nginx|
		s|--settle 3|--settle 0.05|; s|--retry 5|--retry 0.2|; s|sleep 5|sleep 0.2|
		s|\"zk1:2181[^\"]*\"|\"$address\", timeout=4|
		s|zk1:2181[^ ]*|$address|; s|app/leader|app/$lock|g"
}

# own NAME COMMAND: what that word of the page stands for, in scripts and, with a job on stdin, in
# Python. It runs in the directory of its machine, $HOST.
own () {
	printf '#!/bin/sh\n%s\n' "$2" >"bin/$1" &&
	chmod +x "bin/$1"
}

# program MACHINE NAME: writes it to that machine's directory, beside the module app.py.
program () {
	mkdir -p "$1" && cp app.py "$1" &&
	block "$2" >"$1/$2" &&
	test -s "$1/$2"
}

# start MACHINE NAME: the program of that name runs there, in a process group of its own.
start () {
	program "$1" "$2" &&
	case $2 in
	*.py) start_with=$PYTHON ;;
	*) start_with="sh" ;;
	esac &&
	launch "$1" env -C "$1" HOST="$1" PATH="$TEST_WORK/bin:$builddir:$PATH" setsid "$start_with" "$2"
}

# ends MACHINE: its program does, by itself; returns its status.
ends () {
	ends_pid=$(cat "$1/pid") &&
	wait_for 10 "! alive $ends_pid" &&
	wait "$ends_pid"
}

# crash MACHINE: all that it has started is gone at once.
crash () {
	kill -9 "-$(cat "$1/pid")" &&
	! wait "$(cat "$1/pid")"
}

# on MOUNT COMMAND...: for the other one.
on () {
	mount=$1
	shift
	"$@"
	on_status=$?
	mount=m1
	return "$on_status"
}

# zkcli COMMAND...: quicker than zk.
zkcli () {
	"$builddir/zkcli" -q -server "$server_addr" "$@"
}

# contenders N PATH: so many hold, or wait for, that lock.
contenders () {
	wait_for 10 "test \"\$(zkcli ls $2 | grep -o __lock__ | wc -l)\" = $1"
}

as_nobody () { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
prereq_NOBODY () { as_nobody test -x "$TEST_WORK"; }

# set_up: a server, m1 as the page mounts it, and m2 through a proxy.
set_up () {
	mkdir bin && own hostname 'echo "$HOST"' &&
	cat >app.py <<-\EOF &&
	import os, socket, subprocess, time
	def own(name):
	    return lambda job=b"": subprocess.run([name], input=job).returncode == 0
	healthy, reload, backup, handle, restart = map(own, "healthy reload backup handle restart".split())
	def check(file):
	    return subprocess.run(["check", file]).returncode == 0
	def lead():
	    open("leads", "w").close()
	    time.sleep(60)
	socket.gethostname = lambda: os.environ["HOST"]
	EOF
	start_server && start_proxy proxy &&
	address=$server_addr &&
	mount () {
		mount_zkfs "${4##*/}" rw "$3"
	} &&
	block setup.sh >setup && . ./setup &&
	mount_zkfs m2 hard,timeout=4 "$(cat proxy/addr)"
}
