#!/bin/sh
test_description='a connected majority elects a leader, whatever the rest of the network does'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without VETH,IP_RULES

# Each member has a network namespace. Another one routes between them, and drops packets silently.
space=$TEST_NETNS
net=10.213.10
members='1 2 3 4 5'

inside () {
	inside_name=$1
	shift
	nsenter --net="/run/netns/$space-$inside_name" "$@"
}

add_member () {
	ip netns add "$space-$1" &&
	ip -n "$space-router" link add "port$1" type veth peer name eth0 netns "$space-$1" &&
	ip -n "$space-router" addr add "$net.254" peer "$net.$1" dev "port$1" &&
	ip -n "$space-router" link set "port$1" up &&
	ip -n "$space-$1" addr add "$net.$1" peer "$net.254" dev eth0 &&
	ip -n "$space-$1" link set lo up &&
	ip -n "$space-$1" link set eth0 up &&
	ip -n "$space-$1" route add default via "$net.254" &&
	write_zoo_cfg "$1" &&
	for add_at in $members
	do
		echo "server.$add_at=$net.$add_at:2888:3888"
	done >>"$1/zoo.cfg" &&
	echo "$1" >"$1/data/myid"
}

run () {
	launch "$1" nsenter --net="/run/netns/$space-$1" "$builddir/zkfsd" -f "$1/zoo.cfg"
}

mode_of () {
	inside "$1" timeout 5 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf srvr >&3 && cat <&3' \
		"$(cat "$1/port")" | sed -n 's/^Mode: //p'
}

# cli N COMMAND...: through that member.
cli () {
	cli_at=$1
	shift
	inside "$cli_at" timeout 20 "$builddir/zkcli" -server "127.0.0.1:$(cat "$cli_at/port")" "$@"
}

# drop FROM TO [SELECTOR...]: packets in that direction are lost.
drop () {
	drop_from=$1 drop_to=$2
	shift 2
	ip -n "$space-router" rule add priority 100 from "$net.$drop_from" to "$net.$drop_to" "$@" blackhole
}

separate () {
	drop "$1" "$2" && drop "$2" "$1"
}

mend () {
	while ip -n "$space-router" rule del priority 100 2>/dev/null
	do
		:
	done
}

# stop_all: all members stop with equal histories, so that 5 has the best vote. The network is whole.
stop_all () {
	mend &&
	for stop_at in $members
	do
		test -e "$stop_at/pid" || run "$stop_at" || return 1
	done &&
	wait_for 60 "modes_are_good $members" &&
	for stop_at in $members
	do
		kill -STOP "$(cat "$stop_at/pid")" || return 1
	done &&
	for stop_at in $members
	do
		stop_server "$stop_at" KILL || return 1
	done
}

# run_all N...: 5 comes first, or the others might elect without it.
run_all () {
	run 5 &&
	wait_for 30 "inside 5 ss -ltn | grep -q :3888" &&
	for run_at
	do
		run "$run_at" || return 1
	done
}

# write_on N...: they serve, and have what was written in the first test.
write_on () {
	wait_for 30 "modes_are_good $*" &&
	cli "$1" set /kept again &&
	cli "$2" get /kept/child >out &&
	test_grep committed out
}

test_expect_success 'five members serve' '
	ip netns add "$space-router" &&
	inside router sh -c "echo 1 >/proc/sys/net/ipv4/ip_forward" &&
	for member in $members
	do
		add_member $member && run $member || return 1
	done &&
	wait_for 60 "modes_are_good $members" &&
	cli 1 create /kept && cli 1 create /kept/child committed
'

test_expect_success 'the member with the best vote reaches only one other' '
	stop_all &&
	separate 5 2 && separate 5 3 &&
	run_all 1 2 3 &&
	write_on 1 2 3 &&
	test_grep "lets another one lead" 5/log
'

test_expect_success 'nobody reaches the quorum ports of the two members with the best votes' '
	stop_all &&
	for member in $members
	do
		drop $member 4 ipproto tcp dport 2888 && drop $member 5 ipproto tcp dport 2888 || return 1
	done &&
	run_all 4 1 2 3 &&
	write_on 1 2 3
'

test_expect_success 'the quorum port of a leader is blocked while it serves' '
	mend &&
	wait_for 60 "modes_are_good $members" &&
	old=$(leader) &&
	for member in $(all_but "$old")
	do
		drop $member "$old" ipproto tcp dport 2888 || return 1
	done &&
	wait_for 30 "test \"\$(mode_of $old)\" != leader" &&
	write_on $(all_but "$old")
'

test_expect_success 'in a ring the leader and its neighbors serve' '
	stop_all &&
	separate 1 3 && separate 1 4 && separate 2 4 && separate 2 5 && separate 3 5 &&
	run_all 1 2 3 4 &&
	wait_for 30 "test -n \"\$(leader)\"" &&
	hub=$(leader) &&
	write_on "$hub" $((hub % 5 + 1)) $(((hub + 3) % 5 + 1))
'

test_done
