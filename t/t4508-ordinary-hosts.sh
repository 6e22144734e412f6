#!/bin/sh
test_description='secure nodes on hosts whose own name is 127.0.1.1, with two interfaces, or with only IPv6'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

for feature in VETH BRIDGE MOUNT_NAMESPACE FUSE OPENSSL
do
	test_skip_file_without $feature
done

export no_proxy='*'
space=$TEST_NETNS

# each COMMAND...: runs it with the number of each host as its last argument.
each () {
	"$@" 1 && "$@" 2 && "$@" 3
}

# on N COMMAND...: in the network and with the files of that host.
on () {
	on_pid=$(cat "host$1/pid")
	shift
	timeout 60 nsenter -t "$on_pid" -n -m -w "$@"
}

make_host () {
	mkdir "host$1" "m$1" && : >"host$1/hosts" && echo "hosts: files" >"host$1/nsswitch.conf" &&
	launch "host$1" unshare -n -m sh -c 'mount -n --bind $0/hosts /etc/hosts &&
		mount -n --bind $0/nsswitch.conf /etc/nsswitch.conf && touch $0/up && exec sleep infinity' "host$1" &&
	wait_for 20 "test -e host$1/up" &&
	on "$1" ip link set lo up || return 1
	for link in eth0 eth1
	do
		ip -n "$space-hub" link add "$link-$1" type veth peer name $link netns "$(cat "host$1/pid")" &&
		ip -n "$space-hub" link set "$link-$1" master hub up &&
		on "$1" ip link set $link up || return 1
	done
}

# write_hosts PREFIX N: as Debian's installer does for the host's own name.
write_hosts () {
	printf '%s\n' "127.0.0.1 localhost" "::1 localhost" "${1}1 zk1" "${1}2 zk2" "${1}3 zk3" |
		sed "s/.* zk$2/127.0.1.1 zk$2/" >"host$2/hosts"
}

# The names belong to eth0, but connections to other hosts come from the address of eth1.
use_ipv4 () {
	write_hosts 192.0.2. "$1" &&
	on "$1" sh -c 'for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$file; done' &&
	on "$1" ip addr add "192.0.2.$1/32" dev eth0 &&
	on "$1" ip addr add "198.51.100.$1/24" dev eth1 &&
	on "$1" ip route add 192.0.2.0/24 dev eth1 src "198.51.100.$1"
}

# Here too, connections come from an address that no name and no certificate has.
use_ipv6 () {
	write_hosts 2001:db8:: "$1" &&
	on "$1" ip -4 addr flush scope global &&
	on "$1" ip addr add "2001:db8::$1/64" dev eth0 nodad preferred_lft 0 &&
	on "$1" ip addr add "2001:db8::a$1/64" dev eth0 nodad
}

# init LISTENS-EVERYWHERE HOST...: nodeN is a link to the folder of each.
init () {
	everywhere=$1
	shift
	rm -rf e node1 node2 node3 &&
	"$srcdir/scripts/zkfs-init" --secure e "$@" >/dev/null &&
	hosts=$* && servers=$(printf '%s:2281,' "$@") || return 1
	for config in e/*/zoo.cfg
	do
		echo "quorumListenOnAllIPs=$everywhere" >>"$config" &&
		ln -s "${config%/*}" "node$(cat "${config%/*}/data/myid")" || return 1
	done
}

start_node () {
	launch "node$1" nsenter -t "$(cat "host$1/pid")" -n -m -w "$builddir/zkfs" -f \
		-o "stale,bg,tls,ca=$PWD/node$1/ca.pem,cert=$PWD/node$1/client.pem" \
		"$PWD/node$1/zoo.cfg" "$PWD/m$1"
}

stop_node () {
	node_pid=$(cat "node$1/pid") &&
	kill "$node_pid" && wait_for 60 "! alive $node_pid" && rm "node$1/pid"
}

status_on () {
	on "$1" "$builddir/zkcli" -client-configuration "node$1/client.properties" -server "$servers" status
}

check_node () {
	wait_for 60 "status_on $1 >status && on $1 test -d m$1/.zkfs" && ! grep loopback status "node$1/log" &&
	wait_for 30 "on $1 touch m$1/from$1" && wait_for 30 "on 1 test -e m1/from$1" &&
	on "$1" "$builddir/zkfsd" --status "node$1/zoo.cfg" &&
	on "$1" "$builddir/zkfsd" --check "node$1/zoo.cfg" >out 2>&1 && ! grep loopback out &&
	echo "$hosts" | tr ' ' '\n' | while read -r host
	do
		wait_for 20 "on $1 curl -gsSf --cacert e/ca.pem 'https://$host:8080/ready'" &&
		on "$1" "$builddir/zkcli" -q -client-configuration "node$1/client.properties" \
			-server "$host:2281" ls / || return 1
	done
}

works () {
	init true "$@" && test_when_finished 'each stop_node' && each start_node && each check_node
}

test_expect_success 'three hosts' - <<\EOT
	ip netns add "$space-hub" &&
	ip -n "$space-hub" link add hub type bridge && ip -n "$space-hub" link set hub up &&
	each make_host && each use_ipv4
EOT

test_expect_success 'servers on loopback say so in --check, the log, status and the page' - <<\EOT
	init false zk1 zk2 zk3 &&
	cause="only on the loopback address 127.0.1.1" &&
	on 1 "$builddir/zkfsd" --check node1/zoo.cfg 2>err && test_grep "$cause" err &&
	test_when_finished 'each stop_node' && each start_node &&
	wait_for 30 'status_on 1 >status; test "$(grep -c loopback status)" = 3' &&
	test_grep "not serving" status &&
	on 2 curl -sS --cacert e/ca.pem https://zk1:8080/ >page && test_grep "$cause.*restart it" page &&
	test_equal 1 "$(grep -c "WARN.*$cause" node1/log)"
EOT

test_expect_success 'an ensemble that is all on loopback causes no warning' - <<\EOT
	init false zk1 localhost:10 127.0.0.2 &&
	on 1 "$builddir/zkfsd" --check node1/zoo.cfg 2>err && ! grep loopback err
EOT

test_expect_success 'with quorumListenOnAllIPs, nodes work by name' - <<\EOT
	works zk1 zk2 zk3
EOT

test_expect_success 'they work by IPv4 address' - <<\EOT
	works 192.0.2.1 192.0.2.2 192.0.2.3
EOT

test_expect_success IPV6 'they work by name with only IPv6' - <<\EOT
	each use_ipv6 && works zk1 zk2 zk3
EOT

test_expect_success IPV6 'they work by IPv6 address' - <<\EOT
	works "[2001:db8::1]" "[2001:db8::2]" "[2001:db8::3]"
EOT

test_done
