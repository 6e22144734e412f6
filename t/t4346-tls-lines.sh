#!/bin/sh
test_description='server lines with a TLS port: the ports follow them, now and after a restart'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OPENSSL
# The system's server is older than 3.10.
unset APACHE_CLASSPATH

# Server 3 always has its plain port.
cli () {
	ZKCLI_AUTH=digest:super:secret timeout 60 "$builddir/zkcli" -q -server "$(address_of 3)" "$@"
}

# line N PLAIN TLS: a port may be empty.
line () {
	echo "$(line_of "$1" | sed 's/;.*//')${2:+;127.0.0.1:$2}${3:+$(test -n "$2" || echo ';');127.0.0.1:$3}"
}

dynamic_file () {
	sed -n 's/^dynamicConfigFile=//p' "$1/zoo.cfg"
}

# give N PLAIN TLS: a reconfig gives server N that line, and the server has stored it.
give () {
	cli reconfig -add "$(line "$@")" &&
	wait_for 30 "grep -Fx '$(line "$@")' \"\$(dynamic_file $1)\""
}

speaks_plain () { test "$(four_letter "$1" ruok)" = imok; }
speaks_tls () { test "$(tls_word "$1" ruok server)" = imok; }
is_closed () { ! timeout 5 bash -c ': <>"/dev/tcp/127.0.0.1/$0"' "$1"; }

is_up () {
	wait_while_alive "$(cat "$1/pid")" 40 "'$builddir/zkfsd' --status $1/zoo.cfg"
}

# holds N CONDITION: now, and after a restart of server N.
holds () {
	wait_for 10 "$2" &&
	stop_member "$1" && launch_member zkfsd "$1" && is_up "$1" &&
	eval "$2"
}

# Server 2 has no stores.
test_expect_success 'three servers begin with plain ports' - <<\EOT
	make_authority && make_certificate server &&
	client_parts=yes make_ensemble 3 reconfigEnabled=true "DigestAuthenticationProvider.superDigest=$super" &&
	tls_lines | tee -a 1/zoo.cfg >>3/zoo.cfg &&
	printf 'zookeeper.%s\n' client.secure=true $(tls_lines) >client.properties &&
	plain=$(cat 1/port) &&
	free_port && secure=$ret_port &&
	free_port && other=$ret_port &&
	start_member zkfsd 1 2 3 &&
	let_lead 3
EOT

test_expect_success APACHE "zkcli finds a member of Apache's that is too old" - <<\EOT
	stop_member 2 && start_member apache 2 &&
	test_fails_with 'server.2 runs Apache ZooKeeper 3.' give 1 $plain $secure &&
	give 1 $plain '' &&
	stop_member 2 && start_member zkfsd 2
EOT

# The second line is invalid, so that no reconfig takes effect.
test_expect_success 'zkcli warns of a member whose version it cannot ask' - <<\EOT
	asks_in_vain () {
		test_fails_with "the version of server.$1 is unknown" \
			cli reconfig -add "$(line 1 $plain $secure),8=no address"
	} &&
	stop_member 2 && asks_in_vain 2 && start_member zkfsd 2 &&
	cli reconfig -add "7=elsewhere.invalid:1:2:observer;$(address_of 3)" && asks_in_vain 7 &&
	cli reconfig -add "7=0.0.0.0:1:2:observer;0.0.0.0:$(cat 3/port)" && asks_in_vain 7 &&
	cli reconfig -remove 7
EOT

test_expect_success 'a reconfig opens a TLS port, where certificates are identities' - <<\EOT
	give 1 $plain $secure &&
	"$builddir/zkcli" -q -client-configuration client.properties -server localhost:$secure whoami >out &&
	test_grep '^x509: CN=server' out &&
	holds 1 'speaks_plain $plain && speaks_tls $secure'
EOT

test_expect_success 'config -c lists the plain ports' - <<\EOT
	test_equal "$(address_of 1 2 3 | paste -s -d ,)" "$(cli config -c | cut -d ' ' -f 2)"
EOT

test_expect_success 'a leader whose copy lacks a TLS port gets it from a member, and stores it' - <<\EOT
	stop_ensemble &&
	sed -i "s/;127.0.0.1:$secure\$//" "$(dynamic_file 2)" "$(dynamic_file 3)" &&
	start_member zkfsd 2 3 &&
	test_equal 0 "$(cli config | grep -c ":$secure")" &&
	start_member zkfsd 1 &&
	wait_for 30 "cli config | grep ':$secure'" &&
	wait_for 30 "cmp '$(dynamic_file 1)' '$(dynamic_file 2)'" &&
	speaks_tls $secure &&
	let_lead 3
EOT

test_expect_success 'the two ports can be swapped' - <<\EOT
	give 1 $secure $plain && holds 1 'speaks_plain $secure && speaks_tls $plain' &&
	give 1 $plain $secure && holds 1 'speaks_plain $plain && speaks_tls $secure'
EOT

test_expect_success 'a TLS port closes when the line drops it' - <<\EOT
	give 1 $plain '' && holds 1 'speaks_plain $plain && is_closed $secure'
EOT

test_expect_success KAZOO 'a plain port closes with its connections, and their sessions move' - <<\EOT
	give 1 $plain $secure &&
	server_addr=$(address_of 1) &&
	zk run "$(address_of 1 3 | paste -s -d ,)" "$(line 1 '' $secure)" <<-\EOF &&
		import queue
		from kazoo.client import KazooClient
		client = KazooClient(args[0], randomize_hosts=False)
		client.start()
		session, states = client.client_id, queue.Queue()
		client.add_listener(states.put)
		client.add_auth("digest", "super:secret")
		client.reconfig_async(args[1], None, None, -1)
		assert [states.get(timeout=30) for _ in "12"] == ["SUSPENDED", "CONNECTED"]
		assert client.client_id == session
		client.stop()
	EOF
	is_closed $plain && speaks_tls $secure
EOT

test_expect_success 'the plain port returns only until the server restarts without it' - <<\EOT
	give 1 $plain $secure && wait_for 10 "speaks_plain $plain" &&
	give 1 '' $secure && holds 1 'is_closed $plain && speaks_tls $secure' &&
	give 1 $plain $secure && holds 1 'is_closed $plain && speaks_tls $secure'
EOT

test_expect_success 'a TLS-only server keeps its port if the line has only a plain one' - <<\EOT
	give 1 $plain '' && holds 1 'is_closed $plain && speaks_tls $secure' &&
	test_equal 2 "$(grep -c '^# server 1 keeps its' "$(dynamic_file 1)")"
EOT

test_expect_success 'a TLS port that is taken is opened once it is free' - <<\EOT
	give 1 '' "$(cat 2/port)" && holds 1 'speaks_tls $secure' &&
	stop_member 2 &&
	wait_for 20 "speaks_tls $(cat 2/port) && is_closed $secure && ! grep keeps \"\$(dynamic_file 1)\"" &&
	give 1 '' $secure &&
	start_member zkfsd 2
EOT

test_expect_success 'a server without stores keeps its plain port, and says why' - <<\EOT
	give 2 '' $other && holds 2 'speaks_plain $(cat 2/port) && is_closed $other' &&
	test_grep "TLS port $other needs ssl.keyStore.location" 2/log
EOT

test_expect_success 'with stores, it obeys its line after a restart' - <<\EOT
	stop_member 2 && tls_lines >>2/zoo.cfg && launch_member zkfsd 2 &&
	holds 2 'speaks_tls $other && is_closed $(cat 2/port)'
EOT

test_expect_success 'a plain port can become the TLS port' - <<\EOT
	port=$(cat 3/port) &&
	{ cli reconfig -add "$(line 3 '' $port)" || :; } &&
	holds 3 'speaks_tls $port && ! speaks_plain $port'
EOT

cli () {
	ZKCLI_AUTH=digest:super:secret timeout 60 "$builddir/zkcli" -q \
		-client-configuration client.properties -server "localhost:$secure" "$@"
}

test_expect_success 'config -c lists the TLS ports of a TLS-only ensemble' - <<\EOT
	is_up 1 &&
	test_equal "127.0.0.1:$secure,127.0.0.1:$other,127.0.0.1:$port" "$(cli config -c | cut -d ' ' -f 2)"
EOT

test_expect_success 'a line with which a server could not start is refused' - <<\EOT
	test_fails_with 'also its quorum or election port' cli reconfig -add '5=localhost:1:2;;2' &&
	test_fails_with 'is not a valid host' cli reconfig -add '5=localhost:1:2;;h :3' &&
	test_fails_with 'also its plain client port' cli reconfig -add '5=localhost:1:2;3;3' &&
	test_fails_with 'has an address and port of server' cli reconfig -add '5=h:1:2;;h:3,6=i:1:2;;h:3' &&
	test_fails_with 'the new line needs one too' cli reconfig -add "$(line 2 '' '')"
EOT

# join N [PLAIN]: server N starts with a clientPort, and is added with only a TLS port. With PLAIN, its
# first line has the plain port too.
join () {
	write_zoo_cfg "$1" reconfigEnabled=true && tls_lines >>"$1/zoo.cfg" && echo "$1" >"$1/data/myid" &&
	free_port && peer_ports=$ret_port && free_port && peer_ports=$peer_ports:$ret_port &&
	echo "server.$1=127.0.0.1:$peer_ports:observer" >>servers.cfg &&
	{ grep ^server "$(dynamic_file 1)" && line "$1" "${2:+$(cat "$1/port")}" ''; } >>"$1/zoo.cfg" &&
	start_member zkfsd "$1" &&
	free_port && give "$1" '' "$ret_port"
}

test_expect_success 'the plain port of a new server stays closed, although zoo.cfg had it too' - <<\EOT
	join 4 plain && holds 4 "is_closed $(cat 4/port) && speaks_tls $ret_port"
EOT

test_expect_success 'a plain port that was never in a line stays open, with a warning' - <<\EOT
	join 5 && holds 5 "speaks_plain $(cat 5/port) && speaks_tls $ret_port" &&
	test_grep "plain port $(cat 5/port) stays open" 5/log
EOT

test_expect_success 'a host can have the word version' - <<\EOT
	cli reconfig -members "$(cli config | grep ^server | paste -s -d ,),server.7=version=x:1:2:observer" &&
	wait_for 30 "grep ^server.7=version=x:1:2 \"\$(dynamic_file 1)\""
EOT

test_expect_success FUSE "a node's mount goes to the TLS ports of the other lines" - <<\EOT
	stop_member 2 && mkdir mount &&
	{
		TEST_MOUNT=$TEST_WORK/mount "$builddir/zkfs" -f -o "tls,cert=$PWD/tls/server.pem,ca=$PWD/tls/ca.pem" \
			"$PWD/2/zoo.cfg" "$PWD/mount" >mount.log 2>&1 &
	} &&
	wait_for 60 'is_mounted mount && echo one >mount/file' &&
	server=$(status_of mount replica_pid) &&
	sed -n '/^server.2=/d; s/.*;;//p' "$(dynamic_file 1)" >others &&
	silence $server &&
	wait_for 60 'status_of mount server | grep -Fx -f others && echo two >mount/file' &&
	kill -CONT $server &&
	test_equal two "$(cli get /file)" &&
	unmount mount
EOT

test_done
