#!/bin/sh
test_description='a server with a new address is ready only when the other voters have found it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

test_skip_file_without VETH
test_skip_file_without BRIDGE

hub=$TEST_NETNS-hub
net=10.213.9

in_hub () {
	nsenter --net="/run/netns/$hub" "$@"
}

# resolve POD...: each learns the present addresses. Until then it has old ones, as from a cache.
resolve () {
	for resolve_at
	do
		for n in 1 2 3
		do
			echo "$(cat $n/address) pod$n"
		done >"$resolve_at/hosts" || return 1
	done
}

# place POD NUMBER: gives the pod a new network with that address, of which only the pod knows.
place () {
	! test -e "$1/address" || in_hub ip link delete "port$(cut -d . -f 4 "$1/address")" || return 1
	echo "$net.$2" >"$1/address" &&
	ip netns add "$TEST_NETNS-$2" &&
	in_hub ip link add "port$2" type veth peer name eth0 netns "$TEST_NETNS-$2" &&
	in_hub ip link set "port$2" master hub up &&
	in_pod "$1" ip link set lo up &&
	in_pod "$1" ip address add "$net.$2/24" dev eth0 &&
	in_pod "$1" ip link set eth0 up
}

network_of () {
	echo "/run/netns/$TEST_NETNS-$(cut -d . -f 4 "$1/address")"
}

in_pod () {
	in_network=$(network_of "$1")
	shift
	nsenter --net="$in_network" "$@"
}

# run POD [COMMAND...]
run () {
	run_at=$1
	shift
	test $# -gt 0 || set -- "$builddir/zkfsd" -f
	: >"$run_at/log" &&
	launch "$run_at" nsenter --net="$(network_of "$run_at")" unshare --mount sh -c \
		'mount -n --bind $0/hosts /etc/hosts && mount -n --bind nsswitch.conf /etc/nsswitch.conf &&
		cd $0 && exec "$@" zoo.cfg' "$run_at" "$@"
}

stop () {
	kill "$(cat "$1/pid")" && wait "$(cat "$1/pid")"
}

# move POD NUMBER: as Kubernetes replaces a pod.
move () {
	stop "$1" && place "$1" "$2" && resolve "$1" && run "$1"
}

# ready POD: prints the status and the text of /ready.
ready () {
	in_hub curl -sS --noproxy '*' --max-time 5 -o body -w '%{http_code} ' \
		"http://$(cat "$1/address"):8080/ready" && cat body
}

become_ready () {
	for ready_at
	do
		wait_for 20 "ready $ready_at | grep -x '200 ready'" || return 1
	done
}

# waits_for POD VOTER
waits_for () {
	wait_for 20 "ready $1 | grep '^503 not ready: server $2 has not reached this server'"
}

cli () {
	cli_server=$(cat "$1/address")
	shift
	in_hub env ZKCLI_AUTH=digest:super:test timeout 10 "$builddir/zkcli" -q -server "$cli_server" "$@"
}

lead () {
	wait_for 30 "cli $1 status" && cli "$1" handover "$1" && wait_for 30 "cli $1 status"
}

test_expect_success 'a new ensemble is ready' - <<\EOT
	ip netns add $hub &&
	in_hub ip link add hub type bridge &&
	in_hub ip address add $net.254/24 dev hub &&
	in_hub ip link set hub up &&
	echo 'hosts: files' >nsswitch.conf &&
	digest=$(echo test | "$builddir/zkcli" digest super) &&
	for pod in 1 2 3
	do
		mkdir -p $pod/data && echo $pod >$pod/data/myid && place $pod $pod &&
		printf '%s\n' dataDir=data tickTime=500 initLimit=20 syncLimit=10 \
			"DigestAuthenticationProvider.superDigest=$digest" \
			'server.1=pod1:2888:3888;2181' 'server.2=pod2:2888:3888;2181' \
			'server.3=pod3:2888:3888;2181' >$pod/zoo.cfg || return 1
	done &&
	resolve 1 2 3 && run 1 && run 2 && run 3 &&
	become_ready 1 2 3
EOT

test_expect_success 'the highest ID serves at once, but waits for each voter that could not follow it' '
	move 3 13 &&
	waits_for 3 "[12]" && cli 3 set / value &&
	test_equal "200 ready 200 ready" "$(ready 1) $(ready 2)" &&
	resolve 1 && waits_for 3 2 &&
	resolve 2 && become_ready 3 &&
	lead 3
'

test_expect_success 'a follower waits for the voter that cannot call it back, and the two then elect' '
	lead 1 &&
	move 2 12 && resolve 1 &&
	waits_for 2 3 && cli 2 set / value &&
	test_grep "server 3 has not reached this server at its configured address" 2/log &&
	resolve 3 && become_ready 2 &&
	stop 1 &&
	wait_for 10 "cli 2 set / value"
'

test_expect_success 'a voter that is down is not waited for, not even when it returns with an old address' '
	move 3 23 && resolve 2 && become_ready 3 2 &&
	wait_for 20 "cli 2 handover 2" &&
	run 1 &&
	wait_for 20 "cli 3 status" &&
	test_equal "200 ready" "$(ready 3)" &&
	resolve 1 && become_ready 1
'

test_expect_success 'a frozen voter is not waited for, although its port accepts connections' '
	lead 2 &&
	silence "$(cat 3/pid)" &&
	stop 1 && run 1 && become_ready 1 &&
	kill -s CONT "$(cat 3/pid)"
'

test_expect_success 'a server whose connections come from another address, as behind NAT, is ready' '
	for pod in 1 3
	do
		stop $pod &&
		in_pod $pod ip address add $net.10$pod/32 dev eth0 &&
		in_pod $pod ip route replace $net.0/24 dev eth0 src $net.10$pod &&
		run $pod && become_ready $pod || return 1
	done &&
	test_grep "/$net.103:" 2/log
'

test_expect_success 'a clone with the same zoo.cfg is not called back, even while the original is down' '
	lead 2 && stop 1 &&
	mkdir clone && cp -a 1/data 1/zoo.cfg clone && place clone 50 &&
	sed "s/.* pod1/$net.50 pod1/" 1/hosts >clone/hosts &&
	run clone &&
	wait_for 20 "ready clone | grep \"looks for a leader\"" &&
	run 1 && become_ready 1 &&
	wait_for 30 "grep \"Two servers have ID 1\" 2/log" &&
	! grep "is connected" clone/log &&
	stop clone
'

test_expect_success APACHE "a lower voter that runs Apache's server is not waited for" - <<\EOT
	lead 2 && stop 1 && mv 1/data 1/own && mkdir 1/data && cp 1/own/myid 1/data &&
	run 1 java -Xmx256m -XX:TieredStopAtLevel=1 -Dzookeeper.admin.enableServer=false \
		-cp "${APACHE_CLASSPATH-/usr/share/java/zookeeper.jar}" \
		org.apache.zookeeper.server.quorum.QuorumPeerMain &&
	wait_for 60 "cli 1 get /" &&
	move 3 43 && resolve 2 && become_ready 3 &&
	! stop 1 && rm -r 1/data && mv 1/own 1/data &&
	resolve 1 && run 1 && become_ready 1
EOT

test_expect_success 'a wrong address delays readiness for a minute, and no longer' '
	lead 1 &&
	move 2 22 && resolve 1 &&
	waits_for 2 3 &&
	wait_for 75 "ready 2 | grep -x \"200 ready\"" &&
	! grep "server 3 is connected" 2/log
'

test_done
