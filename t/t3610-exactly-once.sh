#!/bin/sh
test_description='appends of a shell arrive exactly once while connections are cut and servers are killed'
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=1800}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without FUSE,KAZOO

rounds=300
kills=2
test -z "${TEST_LONG-}" || { rounds=10000; kills=20; }

# mount_by_relay NAME SEED PORT...: one of 40 requests breaks its connection.
mount_by_relay () {
	relay_mount=$1
	relay_seed=$2
	shift 2
	mkdir "relay-$relay_mount" &&
	launch "relay-$relay_mount" "$PYTHON" -B "$srcdir/t/model/relay.py" "$relay_seed" 40 "$@" &&
	wait_for 20 "grep 127.0.0.1 relay-$relay_mount/log" &&
	mount_zkfs "$relay_mount" timeout=30,nocto "$(cat "relay-$relay_mount/log")"
}

# append_lines MOUNT: the rounds, and more until there is a file "enough". MOUNT.sent lists them.
# The built-in echo ignores what close(2) reports, so a line that fails is missing in the end.
append_lines () (
	set +x
	i=0
	while test "$i" -lt "$rounds" || ! test -e enough
	do
		i=$((i + 1))
		echo "$i" >>"$1/log" || exit 1
		echo "$i" >>"$1.sent"
	done
)

start_appending () {
	rm -f enough &&
	appenders= &&
	for mount
	do
		: >"$mount.sent"
		append_lines "$mount" &
		appenders="$appenders $!"
	done
}

# goes_on MOUNT: it appends its share of the rounds between two kills.
goes_on () {
	goes_goal=$(($(wc -l <"$1.sent") + rounds / (kills + 1)))
	wait_for 280 "test \$(wc -l <$1.sent) -ge $goes_goal"
}

# end_appending MOUNT...: the log has each line as often as it was appended.
end_appending () {
	: >enough &&
	for pid in $appenders
	do
		wait "$pid" || return 1
	done &&
	sync "$1" &&
	sort -n "$1/log" >actual &&
	for mount
	do
		cat "$mount.sent" || return 1
	done | sort -n >expected &&
	test_cmp expected actual &&
	for mount
	do
		! grep 'outcome unknown\|new session' "$mount.log" &&
		umount_zkfs "$mount" &&
		stop_server "relay-$mount" &&
		cat "relay-$mount/log" &&
		test_grep '^reply [1-9]\|^cut [1-9]' "relay-$mount/log" || return 1
	done
}

test_expect_success 'three mounts append the same lines while leaders are killed' '
	make_ensemble 3 maxSessionTimeout=60000 &&
	start_member zkfsd 1 2 3 &&
	for at in 1 2 3
	do
		mount_by_relay "m$at" "$at" $(cat 1/port 2/port 3/port) || return 1
	done &&
	start_appending m1 m2 m3 &&
	for kill in $(seq "$kills")
	do
		goes_on m1 &&
		wait_for_modes 1 2 3 &&
		kill_member "$leader" &&
		start_member zkfsd "$leader" || return 1
	done &&
	end_appending m1 m2 m3 &&
	stop_ensemble
'

rounds=300
kills=4

# A server may forget replies at its second restart, so both mounts must be back before that.
test_expect_success 'so do two while their only server is killed or stopped' '
	start_zkfsd server maxSessionTimeout=60000 &&
	mount_by_relay s1 4 "$server_port" &&
	mount_by_relay s2 5 "$server_port" &&
	start_appending s1 s2 &&
	for signal in KILL TERM KILL TERM
	do
		goes_on s1 &&
		goes_on s2 &&
		stop_server server "$signal" &&
		start_zkfsd || return 1
	done &&
	end_appending s1 s2
'

test_done
