#!/usr/bin/env bash
# zkServer.sh: starts and stops a ZooKeeper server, as Apache's script of that name does, with zkfsd
# as the server.
#
#	zkServer.sh [--config DIR] {start|start-foreground|stop|restart|status|version|print-cmd} [zoo.cfg]
#
# A configuration without a directory in its name (zoo.cfg, or $ZOOCFG, if none is named) is looked
# for in DIR or $ZOOCFGDIR; else beside this script's folder, in ../conf; else in ./conf, /etc/zkfs
# and /etc/zookeeper/conf. zkEnv.sh says which files have options for the server. The process id is in
# $ZOOPIDFILE, or dataDir/zookeeper_server.pid. What the server says in the background goes to syslog
# and to a file in $ZOO_LOG_DIR.
#
# A node is a server with its mount. stop ends both, start brings both back, and restart keeps the mount.

if test "${1-}" = --config
then
	ZOOCFGDIR=${2-}
	shift
	test $# = 0 || shift
fi

usage () {
	echo "Usage: $0 [--config <conf-dir>] {start|start-foreground|stop|restart|status|version|print-cmd} [zoo.cfg]" >&2
	exit 1
}

case $# in
1 | 2) ;;
*) usage ;;
esac

here=$(dirname "$(readlink -f "$0")")
zoo_bin=$(dirname "$0")
zoo_name=${2-}
# shellcheck source=scripts/zkEnv.sh
. "$here/zkEnv.sh"

# The server beside this script, or where programs are.
if test -z "${ZKFSD-}"
then
	ZKFSD=$here/zkfsd
	test -x "$ZKFSD" || ZKFSD=zkfsd
fi

# find_node: sets node_script for a node of zkfs-install, and node_unit for a node under systemd.
find_node () {
	node_script='' node_unit=''
	node_dir=$(dirname "$(readlink -f "$config")")
	test "$config" -ef "$node_dir/zoo.cfg" && test -e "$node_dir/start" || return 0
	if grep -qsxF '# Installed by zkfs-install.' "$node_dir/start"
	then
		node_script=$node_dir/start
		ZOOPIDFILE=/run/zkfs-node.pid
	fi
	test -d /run/systemd/system || return 0
	for unit in zkfs-node.service "$node_dir"/zkfs-node-[0-9]*.service
	do
		program=$(systemctl show -p ExecStart "${unit##*/}" | sed -n 's/.* path=\([^ ]*\) .*/\1/p')
		if test "$program" -ef "$node_dir/start"
		then
			node_unit=${unit##*/}
		fi
	done
}

find_pid_file () {
	pid_file=${ZOOPIDFILE-}
	test -z "$pid_file" || { mkdir -p "$(dirname "$pid_file")"; return; }
	test -r "$config" || { echo "$config: can't be read" >&2; exit 1; }
	data=$(value_of dataDir) || exit 1
	pid_file=${data:-.}/zookeeper_server.pid
}

# With runAs, the server's user can write the pid file, but must not make root signal another process.
is_pid_foreign () {
	test -r "$config" || return 1
	run_as=$(value_of runAs) || exit 1
	test -n "$run_as" && owner=$(stat -c %u "$pid_file") &&
		test "$owner" != 0 && test -e "/proc/$pid" &&
		! grep -qs "^Uid:[[:blank:]]*${owner}[[:blank:]]" "/proc/$pid/status"
}

# The pid in the file, if it is a process's, also one that this user may not signal. The server writes
# the file, so a file of this user that names another user's process is stale.
running_pid () {
	test -n "$node_unit" && pid=$(systemctl show -p MainPID --value "$node_unit") && test "$pid" != 0 && return
	test -s "$pid_file" && pid=$(cat "$pid_file") && test "$pid" -gt 0 2>/dev/null || return 1
	! is_pid_foreign || return 1
	case $(LC_ALL=C; kill -0 "$pid" 2>&1) in
	'') return 0 ;;
	*'not permitted'*) test -O "$pid_file" || return 0 ;;
	esac
	return 1
}

# A server that was started in another way has no pid file, but it holds the lock of its databases.
# A user who can't see that lock asks the port.
server_runs () {
	test -r "$config" || return 1
	data=$(value_of dataDir) || exit 1
	if test -d "$data/zkfs-1" && test -r "$data/zkfs-1"
	then
		flock -n -s -E 75 "$data/zkfs-1" true
		test $? = 75
	elif test -d "$data" && { test -d "$data/zkfs-1" || test ! -x "$data"; }
	then
		"$ZKFSD" --status "$config" 2>/dev/null | grep -q -e '^Mode: ' -e '^The server is running'
	else
		return 1
	fi
}

fail_to_stop () {
	echo "FAILED TO STOP: $1"
	exit 1
}

# The unit in a folder of zkfs-init is active before it has mounted.
start_unit () {
	if systemctl start "$node_unit"
	then
		mount_point=$(sed -n 's,^exec .* ,,p' "$node_dir/start")
		deadline=$((SECONDS + 900))
		while test "$SECONDS" -lt "$deadline" && systemctl -q is-active "$node_unit"
		do
			! stat -f -c %T "$mount_point" 2>/dev/null | grep -q ^fuse || return 0
			sleep 0.1
		done
	fi
	echo "see 'journalctl -u $node_unit'" >&2
	return 1
}

# zkfs leaves the directory in which it was started, and keeps the name in a file in memory. It writes
# none if that directory was unusable.
workdir_of_node () {
	for file in "/proc/$pid/fd/"*
	do
		test "$(readlink "$file")" != '/memfd:zkfs-workdir (deleted)' || { cat "$file"; return; }
	done
	readlink "/proc/$pid/cwd"
}

# remember_node: writes a script that repeats the command of the running node. The command of another
# user's process must never run as this user.
remember_node () (
	umask 077
	set -o noclobber
	rm -f "$config.start" && {
		echo "# 'zkServer.sh start' runs this script once, to bring back the mount that 'stop' ended."
		if grep -q "^Uid:[[:blank:]]*${UID}[[:blank:]]" "/proc/$pid/status"
		then
			mapfile -d '' words <"/proc/$pid/cmdline"
			printf 'cd %q || { cd /; export ZKFS_RESTART=1; }\n' "$(workdir_of_node)"
			printf 'PATH=$PATH:%q\nexec' "$(dirname "$(readlink "/proc/$pid/exe")")"
			printf ' %q' "${words[@]}"
			echo
		else
			echo 'echo "another user had mounted this node; remove $0, and mount it again" >&2; exit 1'
		fi
	} >"$config.start"
)

launch () {
	if test -n "$node_unit"
	then
		start_unit
	elif test -n "$node_script"
	then
		"$node_script"
	elif test -O "$config.start" && test ! -L "$config.start"
	then
		bash "$config.start" && rm "$config.start"
	elif test -e "$config.start"
	then
		echo "$config.start belongs to another user, who stopped this node; remove it, and mount again" >&2
		return 1
	else
		! grep -qs '^exec zkfs ' "$node_dir/start" ||
			echo "(without a mount: $node_dir/start starts the whole node)" >&2
		"$ZKFSD" --pid-file "$pid_file" "$config"
	fi
}

start () {
	printf 'Starting zookeeper ... '
	if running_pid
	then
		echo "already running as process $pid."
		exit 1
	fi
	find_log_dir
	if launch
	then
		echo STARTED
	else
		status=$?
		echo "FAILED TO START"
		exit "$status"
	fi
}

# Until it has ended: what it was asked to write is on disk then.
stop () {
	printf 'Stopping zookeeper ... '
	test ! -e "$pid_file" || test -r "$pid_file" || fail_to_stop "$pid_file can't be read"
	if test -n "$node_unit"
	then
		systemctl stop "$node_unit" || fail_to_stop "systemd did not stop $node_unit"
	elif test -z "$node_script" && is_node && kill -0 "$pid" 2>/dev/null
	then
		remember_node || echo "'start' will not mount this node again" >&2
	fi
	# A node waits up to 4 minutes for the commands of zkrun lock --grace.
	if is_node; then patience=3000; else patience=600; fi
	if running_pid
	then
		kill "$pid" 2>/dev/null || ! running_pid ||
			fail_to_stop "user $(id -un) may not signal process $pid"
		waited=0
		while kill -0 "$pid" 2>/dev/null && test "$waited" -lt "$patience"
		do
			sleep 0.1
			waited=$((waited + 1))
		done
		! kill -0 "$pid" 2>/dev/null || fail_to_stop "process $pid does not end"
	elif server_runs
	then
		fail_to_stop "the server is running, but $pid_file does not name it or can't be read; was it started by systemd or in the foreground?"
	elif test ! -e "$pid_file" && test -z "$node_unit"
	then
		echo "no zookeeper to stop (could not find file $pid_file)"
		return
	fi
	rm -f "$pid_file"
	echo STOPPED
}

# The pid file of a node names zkfs, which runs the server as its child.
is_node () {
	running_pid && grep -qs 'zkfs$' "/proc/$pid/comm"
}

server_of_node () {
	grep -ls "^PPid:[[:blank:]]*$pid\$" /proc/[0-9]*/status | cut -d/ -f3 |
	while read -r child
	do
		! grep -aqs -e --mount-fd= "/proc/$child/cmdline" || echo "$child"
	done
}

# zkfs starts the next server, so the mount stays. A server that fails ends within a moment.
restart_in_node () {
	printf 'Stopping zookeeper ... '
	kill -0 "$pid" 2>/dev/null || fail_to_stop "user $(id -un) may not signal process $pid"
	old=$(server_of_node)
	test -z "$old" || kill "$old" 2>/dev/null
	deadline=$((SECONDS + 60))
	while test -n "$old" && kill -0 "$old" 2>/dev/null
	do
		test "$SECONDS" -lt "$deadline" || fail_to_stop "process $old does not end"
		sleep 0.1
	done
	echo STOPPED
	printf 'Starting zookeeper ... '
	deadline=$((SECONDS + 60))
	while test "$SECONDS" -lt "$deadline" && is_node
	do
		new=$(server_of_node)
		sleep 1
		if test -n "$new" && server_runs && kill -0 "$new" 2>/dev/null
		then
			echo STARTED
			return
		fi
	done
	echo "FAILED TO START: see replica_last_exit in the node's .zkfs/status"
	exit 1
}

case $1 in
version)
	exec "$ZKFSD" --version
	;;
start | start-foreground | stop | restart | status | print-cmd) ;;
*)
	usage
	;;
esac

echo "ZooKeeper JMX enabled by default" >&2
echo "Using config: $config" >&2
find_node

case $1 in
start)
	find_pid_file
	start
	;;
start-foreground)
	test -z "$node_script" || exec "$node_script" -f
	exec "$ZKFSD" -f "$config"
	;;
stop)
	find_pid_file
	stop
	;;
restart)
	find_pid_file
	if is_node
	then
		restart_in_node
	else
		stop
		start
	fi
	;;
status)
	exec "$ZKFSD" --status "$config"
	;;
print-cmd)
	echo "SERVER_JVMFLAGS=\"$SERVER_JVMFLAGS\" \"$ZKFSD\" \"$config\""
	;;
esac
