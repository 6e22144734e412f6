#!/bin/sh
test_description='SASL: the users of a JAAS file get in as at an Apache server, with its clients and kazoo'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without APACHE

PROVIDER=authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider

cat >jaas.conf <<\EOF
Server {
	org.apache.zookeeper.server.auth.DigestLoginModule required
	user_super="adminsecret" // the operator
	user_bob="bobsecret"
	"user_jürg"="pass";
};
Client {
	org.apache.zookeeper.server.auth.DigestLoginModule required
	username="bob"
	password="bobsecret";
};
EOF
SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/jaas.conf"
export SERVER_JVMFLAGS

# both [LINE...]: new servers, with these LINEs in each configuration.
both () {
	for name in apache ours
	do
		test ! -e $name/pid || stop_server $name || return 1
	done
	rm -rf apache ours &&
	JAVA_TOOL_OPTIONS="$SERVER_JVMFLAGS -Dfile.encoding=UTF-8" &&
	export JAVA_TOOL_OPTIONS &&
	start_apache apache "$@" && start_zkfsd ours "$@"
}

same_answers () {
	timeout 200 "$PYTHON" -B "$srcdir/t/lib/same-answers.py" sasl "$(cat apache/port)" "$(cat ours/port)"
}

test_expect_success 'good, bad and odd exchanges, and who one is then' '
	both "$PROVIDER" && same_answers
'

test_expect_success 'without the provider nobody has an ACL by it' '
	both && same_answers
'

test_expect_success 'who fails may stay, if that is allowed' '
	both "$PROVIDER" allowSaslFailedClients=true && same_answers
'

test_expect_success 'who does not authenticate is sent away, if that is required' '
	both "$PROVIDER" sessionRequireClientSASLAuth=true allowSaslFailedClients=true &&
	same_answers
'

test_expect_success 'superusers, and an id that stands for all' '
	both "$PROVIDER" superUser=super superUser.2=bob letAnySaslUserDoX=all && same_answers
'

# With sanitizers what is freed is kept for a while, and would count as memory in use.
ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}quarantine_size_mb=1"
export ASAN_OPTIONS

test_expect_success 'exchanges that never end cost little, and the others are served on' '
	both "$PROVIDER" allowSaslFailedClients=true &&
	raw "$(cat ours/port)" "$(cat ours/pid)" <<-\END &&
	def rss():
	    status = open(f"/proc/{args[0]}/status").read()
	    return int(status.split("VmRSS:")[1].split()[0])
	def sasl(client, token):
	    client.send_frame(request(1, SASL, string(token)))
	    return client.frame()
	clients = []
	before = rss()
	for _ in range(500):
	    client = Client(port)
	    client.connect(timeout_ms=10000)
	    assert b"nonce" in sasl(client, b"")
	    clients.append(client)
	for at in range(5000):
	    sasl(clients[-1], b"," * 500000 if at % 100 == 0 else b"again")
	print(rss() - before, "KiB more")
	assert rss() - before < 32 * 1024
	END
	zk create /served x &&
	test "$(grep -c "failed to authenticate" ours/log)" -le 2
'

test_expect_success 'kazoo gets in by SASL, and not without the password' '
	both "$PROVIDER" sessionRequireClientSASLAuth=true &&
	cat >client.py <<-\END &&
	import sys
	from kazoo.client import KazooClient
	user, password = sys.argv[2:]
	zk = KazooClient(sys.argv[1], timeout=5, sasl_options={
	    "mechanism": "DIGEST-MD5", "username": user, "password": password})
	zk.start(timeout=10)
	print(zk.get_children("/"))
	zk.stop()
	END
	timeout 60 "$PYTHON" client.py "$server_addr" bob bobsecret >out &&
	test_grep zookeeper out &&
	! timeout 60 "$PYTHON" client.py "$server_addr" bob adminsecret
'

test_expect_success FUSE 'a mount, which has no SASL, is refused with the cause' '
	mkdir d &&
	! timeout 60 "$builddir/zkfs" -o timeout=2 "$server_addr" d 2>err &&
	test_grep "^zkfs: .*requires an authentication scheme" err
'

# zkcli PORT WORD...: as whoever CLIENT_JVMFLAGS say.
zkcli () {
	timeout 60 "$builddir/zkcli" -q -timeout 5000 -server "127.0.0.1:$1" "$2"
}

test_expect_success 'zkcli has its section of the file, as zkCli.sh has, at both servers' '
	sed s/bobsecret/wrongsecret/ jaas.conf >wrong.conf &&
	for name in apache ours
	do
		port=$(cat $name/port) &&
		CLIENT_JVMFLAGS=$SERVER_JVMFLAGS zkcli "$port" whoami >out &&
		test_grep "sasl: bob" out &&
		CLIENT_JVMFLAGS="-Djava.security.auth.login.config=wrong.conf" &&
		export CLIENT_JVMFLAGS &&
		test_fails_with "SASL login" zkcli "$port" whoami &&
		CLIENT_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.sasl.clientconfig=None" &&
		test_fails_with "has no section None: continuing without SASL" zkcli "$port" whoami &&
		CLIENT_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.sasl.client=false" &&
		test_fails_with "failed to authenticate" zkcli "$port" whoami || return 1
	done &&
	unset CLIENT_JVMFLAGS
'

test_expect_success FUSE 'a mount has it by an option, and authenticates anew when it comes back' '
	for name in apache ours
	do
		server=127.0.0.1:$(cat $name/port) &&
		refused 32 "refuses this client.s SASL login" \
			"$builddir/zkfs" -o sasl,jaas=wrong.conf "$server" d &&
		mount_for_now $name.mnt "sasl,jaas=$TEST_WORK/jaas.conf,acl=auth::cdrwa" "$server" &&
		echo one >$name.mnt/f &&
		test_equal "sasl:bob:cdrwa" "$(getfattr --only-values -n user.zk.acl $name.mnt/f)" ||
			return 1
	done &&
	cat ours.mnt/.zkfs/status >said && ps -ww -o args= -p "$(mount_pids ours.mnt | head -n 1)" >>said &&
	test_grep zkfs said && ! grep secret said &&
	stop_server ours && start_zkfsd ours &&
	wait_for 20 "test_equal one \"\$(cat ours.mnt/f)\""
'

test_expect_success FUSE 'what is wrong with the options of SASL is told' '
	refused 1 "need option .sasl" "$builddir/zkfs" -o jaas=jaas.conf "$server_addr" d &&
	refused 1 "principal=SERVICE/HOST" "$builddir/zkfs" -o sasl,principal=a/b/c "$server_addr" d &&
	refused 2 "missing.conf can.t be read" "$builddir/zkfs" -o sasl,jaas=missing.conf \
		"$server_addr" d &&
	printf "Server {\n};\n" >other.conf &&
	refused 2 "other.conf has no section Client" "$builddir/zkfs" -o sasl,jaas=other.conf \
		"$server_addr" d
'

test_expect_success 'the client of Apache has its section of the same file' '
	java_client -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.ZooKeeperMain \
		-server "$server_addr" whoami >out 2>&1 &&
	test_grep "sasl: bob" out
'

test_expect_success 'no secret is in a log, an answer or what --check says' '
	four_letter "$(cat ours/port)" conf >said &&
	four_letter "$(cat ours/port)" envi >>said &&
	SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.SASLAuthenticationProvider.superPassword=hush" \
		"$builddir/zkfsd" --check ours/zoo.cfg >>said 2>&1 &&
	cat ours/log >>said &&
	ps -ww -o args= -p "$(cat ours/pid)" >>said &&
	test_grep "# SASLAuthenticationProvider.superPassword is set" said &&
	! grep -e secret -e hush said
'

test_expect_success 'a property has the password of super' '
	stop_server ours && rm -rf ours &&
	SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dzookeeper.SASLAuthenticationProvider.superPassword=hush" &&
	start_zkfsd ours "$PROVIDER" &&
	timeout 60 "$PYTHON" client.py "$server_addr" super hush &&
	! timeout 60 "$PYTHON" client.py "$server_addr" super adminsecret
'

test_expect_success 'a file with a mistake is refused with its line' '
	printf "Server {\n\tnonsense\n};\n" >jaas.conf &&
	refused 2 jaas.conf:3 "$builddir/zkfsd" -f ours/zoo.cfg &&
	printf "Server { org.example.Login required; };\n" >jaas.conf &&
	refused any org.example.Login "$builddir/zkfsd" -f ours/zoo.cfg &&
	rm jaas.conf &&
	refused 2 "jaas.conf: can.t be read" "$builddir/zkfsd" -f ours/zoo.cfg
'

test_done
