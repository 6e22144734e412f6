# shellcheck shell=sh
# An ensemble whose last writes are on few disks, beside ensemble.sh and restore.sh.

cli () {
	cli_at=$1
	shift
	timeout 30 "$builddir/zkcli" -q -server "$(address_of "$cli_at")" "$@"
}

# write_at N: writes the next value to /last.
write_at () {
	last=$((${last:-0} + 1)) &&
	{ cli "$1" stat /last >/dev/null || cli "$1" create /last; } &&
	cli "$1" set /last "$last"
}

# have_last N...: they have one leader, and that value.
have_last () {
	wait_for_modes "$@" &&
	for last_at
	do
		cli "$last_at" sync / && test_equal "$last" "$(cli "$last_at" get /last)" || return 1
	done
}

# each COMMAND N...: runs COMMAND N for each of them.
each () {
	each_command=$1
	shift
	for each_at
	do
		$each_command "$each_at" || return 1
	done
}

# boot N: starts it with an empty log, and does not wait for a leader.
boot () {
	: >"$1/log" && launch_member zkfsd "$1" && wait_for 20 "answers $1 ruok imok"
}

# all_wait PATTERN N...: each has given that reason for having no leader, and none serves.
all_wait () {
	waits_for=$1
	shift
	for waits_at
	do
		wait_for 30 "says $waits_at \"$waits_for\"" && test -z "$(mode_of "$waits_at")" || return 1
	done
}

# status_says N PATTERN
status_says () {
	wait_for 30 "cli $1 status | tr -s ' \n' '  ' | grep -e \"$2\""
}
