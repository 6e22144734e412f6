#!/bin/sh
test_description='ensembles, mounts and zkcli go on while DNS fails or is slow, and follow a name that moves'
. "${srcdir:-$(dirname "$0")/..}/t/lib/names.sh"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"

test_skip_file_without OWN_NAMES

# by_name N...: a list of servers for a client.
by_name () {
	for by_at
	do
		echo "zk$by_at.test:$(cat "$by_at/port")"
	done | paste -s -d ,
}

# restart N...: with the name server up, since a new process knows no addresses.
restart () {
	dns_is up &&
	start_member zkfsd "$@" &&
	for restart_at
	do
		has_answers "$(cat "$restart_at/pid")" || return 1
	done
}

# fails_over: the leader is killed, and the others serve long before a silent look-up ends.
fails_over () {
	old=$(leader) &&
	kill_member "$old" &&
	wait_for 15 "modes_are_good $(all_but "$old" | paste -s -d ' ')"
}

test_expect_success 'a member whose name does not exist yet is reported as that' '
	start_names &&
	make_ensemble 3 &&
	name_members &&
	set_name zk1.test 127.0.0.11 &&
	set_name zk3.test 127.0.0.13 &&
	touch 1/data/initialize 3/data/initialize &&
	start_member zkfsd 1 3 &&
	wait_for_modes 1 3 &&
	wait_for 10 "grep \"server 2: its name, zk2.test, can.t be resolved: \" 1/log" &&
	test_grep "server 2 can.t be reached: its name does not resolve" 1/log
'

test_expect_success 'while look-ups fail, the survivors of a killed leader elect another' '
	set_name zk2.test 127.0.0.12 &&
	restart 2 &&
	wait_for 10 "grep \"zk2.test, now resolves to 127.0.0.12\" 1/log" &&
	wait_for 10 "grep \"zk2.test, now resolves to 127.0.0.12\" 3/log" &&
	dns_is failing &&
	fails_over &&
	wait_for 10 "grep \"can.t be resolved: .*; its last known address, 127.0.0.1., is used\" ?/log" &&
	restart "$old"
'

test_expect_success 'the same holds when the names no longer exist' '
	cp dns/zone zone &&
	: >dns/zone &&
	fails_over &&
	cp zone dns/zone &&
	restart "$old"
'

test_expect_success 'the same holds when the name server is silent, and a server then stops at once' '
	dns_is silent &&
	fails_over &&
	began=$(now_ms) &&
	for at in $(all_but "$old")
	do
		stop_member "$at" || return 1
	done &&
	test_took_less_than 15000 "$began" &&
	restart 1 2 3
'

test_expect_success 'a leader that has moved is found, although every answer is late' '
	let_lead 3 &&
	stop_member 3 &&
	stop_member 2 &&
	set_name zk3.test 127.0.0.23 &&
	dns_is 1 &&
	start_member zkfsd 3 &&
	wait_for_modes 1 3 &&
	test_grep "zk3.test, now resolves to 127.0.0.23" 1/log &&
	restart 2
'

test_expect_success FUSE 'a mount goes on to a server that it has never used while DNS is silent' '
	mount_zkfs m "" "$(by_name 1 2 3)" &&
	has_answers "$(mount_pid m)" &&
	used=$(status_of m server | sed "s/^zk\(.\).*/\1/") &&
	dns_is silent &&
	kill_member "$used" &&
	wait_for 15 "status_of m server | grep -v ^zk$used && test \$(status_of m state) = CONNECTED" &&
	wait_for 15 "echo 1 >m/after" &&
	umount_zkfs m &&
	restart "$used"
'

test_expect_success 'zkcli connects to another server of its list while look-ups fail' '
	mkfifo lines &&
	{ "$builddir/zkcli" -server "$(by_name 1 2 3)" <lines >out 2>&1 & } &&
	zkcli_pid=$! &&
	exec 7>lines &&
	test_when_finished "exec 7>&-" &&
	echo "create /first" >&7 &&
	wait_for 20 "grep \"Created /first\" out" &&
	has_answers "$zkcli_pid" &&
	dns_is failing &&
	for at in 1 2 3
	do
		printf "%s\n" "connect $(by_name $at)" "create /at-$at" >&7 &&
		wait_for 15 "grep \"Created /at-$at\" out" || return 1
	done
'

test_expect_success 'zkcli says that a name does not resolve, also if the name server is silent' '
	dns_is up &&
	test_fails_with "nowhere.test:2181: the name can'\''t be resolved: Name or service not known" \
		"$builddir/zkcli" -timeout 1500 -server nowhere.test ls / &&
	dns_is silent &&
	test_fails_with "the name can'\''t be resolved: The name server has not answered" \
		timeout 15 "$builddir/zkcli" -timeout 1000 -server "$(by_name 1)" ls /
'

test_expect_success VETH 'an address that drops all packets does not hide the next one of the same name' '
	dns_is up &&
	ip link add near type veth peer name far &&
	ip addr add 10.213.8.1/24 dev near &&
	ip link set near up &&
	ip link set far up &&
	ip neigh add 10.213.8.2 lladdr 02:00:00:00:00:02 dev near &&
	printf "precedence ::ffff:10.213.8.2/128 100\nprecedence ::/0 10\n" >gai.conf &&
	{ ! test -e /etc/gai.conf || mount -n --bind gai.conf /etc/gai.conf; } &&
	set_name both.test 10.213.8.2 10.213.8.1 &&
	timeout 20 "$builddir/zkcli" -server "both.test:$(cat 1/port)" ls /
'

test_expect_success KAZOO 'a member can be removed while its name is being looked up' '
	stop_ensemble &&
	rm -r 1 2 3 &&
	client_parts=yes make_ensemble 3 reconfigEnabled=true \
		"DigestAuthenticationProvider.superDigest=$super" &&
	sed -i "s/^server.3=127.0.0.1/server.3=gone.test/" 1/zoo.cfg 2/zoo.cfg &&
	touch 1/data/initialize 2/data/initialize &&
	dns_is 3 &&
	start_member zkfsd 1 2 &&
	reconfigure 1 "" 3 &&
	has_answers "$(cat 1/pid)" &&
	has_answers "$(cat 2/pid)" &&
	all_have_voters "1 2" "1 2" &&
	stop_member 1 &&
	stop_member 2
'

test_done
