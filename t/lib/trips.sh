# shellcheck shell=sh
# Counts the serial round trips that a command costs a mount. The count uses no clock (t/lib/trips.py).

# mount_counted NAME [OPT[,OPT...] [CHROOT]]: mounts the server at NAME, through a counting proxy.
# It takes no read leases, because their renewals would make the counts depend on the clock.
mount_counted () {
	start_counter "$1" &&
	mount_zkfs "$1" "nocto${2:+,$2}" "$counter_addr${3-}"
}

# start_counter NAME: starts the proxy for the mount NAME, unless it runs, and sets counter_addr.
start_counter () {
	if ! test -p "$1.counter/answers"
	then
		mkdir -p "$1.counter" && free_port && echo "127.0.0.1:$ret_port" >"$1.counter/addr" &&
		launch "$1.counter" "$PYTHON" "$srcdir/t/lib/trips.py" "$ret_port" "$server_port" "$1.counter" &&
		wait_for 30 "test -p $1.counter/answers" || return 1
	fi &&
	counter_addr=$(cat "$1.counter/addr")
}

# count_trips NAME COMMAND...: runs COMMAND in a subshell. Sets trips to the round trips of the mount
# NAME that it waited for, and requests to the number of requests that the mount sent. If
# COMMAND waits for a process that it has not started, counted_too must have that pid.
count_trips () {
	counter=$TEST_WORK/$1.counter
	counted_pids=$(mount_pids "$1" | tr '\n' ' ')${counted_too-}
	counted_status=0
	shift
	(
		read -r counted_pid _ </proc/self/stat &&
		echo "count $counted_pid $counted_pids" >"$counter/orders" &&
		read -r _ <"$counter/answers" &&
		"$@"
	) || counted_status=$?
	read -r trips requests <"$counter/answers" &&
	echo "$trips round trips, $requests requests: $*" >&2 &&
	return "$counted_status"
}

# at_most_trips N NAME COMMAND...: COMMAND succeeds, and waits for at most N round trips.
at_most_trips () {
	trips_max=$1
	shift
	count_trips "$@" &&
	test "$trips" -le "$trips_max"
}

# hold_replies NAME: the mount receives nothing, not even events, until the next count_trips.
hold_replies () {
	echo hold >"$1.counter/orders" &&
	read -r _ <"$1.counter/answers"
}
