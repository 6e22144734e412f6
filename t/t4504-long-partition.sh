#!/bin/sh
test_description='after a long partition that loses all packets, servers do not wait for TCP to retransmit'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

test_skip_file_without VETH

# Each member has a network namespace, and another one routes between them.
space=$TEST_NETNS

inside () {
	inside_name=$1
	shift
	nsenter --net="/run/netns/$space-$inside_name" "$@"
}

add_member () {
	ip netns add "$space-$1" &&
	ip -n "$space-router" link add "port$1" type veth peer name eth0 netns "$space-$1" &&
	ip -n "$space-router" addr add 10.213.9.254 peer "10.213.9.$1" dev "port$1" &&
	ip -n "$space-router" link set "port$1" up &&
	ip -n "$space-$1" addr add "10.213.9.$1" peer 10.213.9.254 dev eth0 &&
	ip -n "$space-$1" link set lo up &&
	ip -n "$space-$1" link set eth0 up &&
	ip -n "$space-$1" route add default via 10.213.9.254 &&
	write_zoo_cfg "$1" server.1=10.213.9.1:2888:3888 server.2=10.213.9.2:2888:3888 \
		server.3=10.213.9.3:2888:3888 &&
	echo "$1" >"$1/data/myid" &&
	launch "$1" nsenter --net="/run/netns/$space-$1" "$builddir/zkfsd" -f "$1/zoo.cfg"
}

# forward 0|1: without forwarding the router drops packets, and tells nobody.
forward () {
	inside router sh -c "echo $1 >/proc/sys/net/ipv4/ip_forward"
}

mode_of () {
	inside "$1" timeout 5 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf srvr >&3 && cat <&3' \
		"$(cat "$1/port")" | sed -n 's/^Mode: //p'
}

test_expect_success 'three members serve' '
	ip netns add "$space-router" &&
	forward 1 &&
	add_member 1 && add_member 2 && add_member 3 &&
	wait_for_modes 1 2 3
'

# The first lost votes are retransmitted after 13 s, 26 s, 52 s and 105 s. The partition ends just
# after one of these times, so its length is the input of the test and no wait for a condition.
test_expect_success 'they serve again within seconds after the network is back' '
	forward 0 &&
	wait_for 30 "test -z \"\$(mode_of 1; mode_of 2; mode_of 3)\"" &&
	if test -n "${TEST_LONG-}"; then sleep 58; else sleep 15; fi &&
	forward 1 &&
	wait_for 8 "modes_are_good 1 2 3"
'

test_done
