#!/bin/sh
test_description='Kerberos: clients and servers know each other by GSSAPI, as Apache servers and clients do'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
PATH=$PATH:/usr/sbin
prereq_KDC () { needs_program krb5kdc && needs_program kadmin.local && needs_program kinit; }
test_skip_file_without APACHE,KAZOO,KDC

REALM=ZKFS.TEST
PROVIDER=authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider

# A KDC of our own, on loopback.
free_port
kdc_port=$ret_port
cat >krb5.conf <<EOF
[libdefaults]
	default_realm = $REALM
	dns_lookup_kdc = false
	dns_lookup_realm = false
	dns_canonicalize_hostname = false
	rdns = false
[realms]
	$REALM = {
		kdc = 127.0.0.1:$kdc_port
	}
EOF
cat >kdc.conf <<EOF
[kdcdefaults]
	kdc_listen = 127.0.0.1:$kdc_port
	kdc_tcp_listen = 127.0.0.1:$kdc_port
[realms]
	$REALM = {
		database_name = $TEST_WORK/principal
		key_stash_file = $TEST_WORK/stash
		acl_file = $TEST_WORK/acl
	}
[logging]
	kdc = STDERR
EOF
KRB5_CONFIG=$TEST_WORK/krb5.conf
KRB5_KDC_PROFILE=$TEST_WORK/kdc.conf
KRB5CCNAME=FILE:$TEST_WORK/tickets
KRB5RCACHEDIR=$TEST_WORK
export KRB5_CONFIG KRB5_KDC_PROFILE KRB5CCNAME KRB5RCACHEDIR

# section NAME PRINCIPAL: of a JAAS file.
section () {
	cat <<-END
		$1 {
			com.sun.security.auth.module.Krb5LoginModule required
			useKeyTab=true keyTab="$TEST_WORK/keytab" storeKey=true useTicketCache=false
			principal="$2@$REALM";
		};
	END
}

SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/jaas.conf -Djava.security.krb5.conf=$KRB5_CONFIG"
export SERVER_JVMFLAGS

test_expect_success 'a KDC' '
	kdb5_util create -s -P master >/dev/null &&
	for name in zookeeper/127.0.0.1 zkquorum/127.0.0.1 zkquorum/127.0.0.2 zkquorum/elsewhere client
	do
		kadmin.local -q "addprinc -randkey $name" &&
		kadmin.local -q "ktadd -k $TEST_WORK/keytab $name" || return 1
	done >kadmin.out 2>&1 &&
	mkdir kdc && launch kdc krb5kdc -n &&
	wait_for 10 "kinit -k -t keytab client" &&
	{
		section Server zookeeper/127.0.0.1
		section QuorumServer zkquorum/127.0.0.1
		section QuorumLearner zkquorum/127.0.0.1
		section Client client
	} >jaas.conf
'

# whoami [LINE...]: what a new server with these LINEs says of the clients, into NAME.who.
whoami () {
	for name in apache ours
	do
		test ! -e $name/pid || stop_server $name || return 1
	done
	rm -rf apache ours &&
	JAVA_TOOL_OPTIONS="$SERVER_JVMFLAGS -Dzookeeper.server.principal=zookeeper/127.0.0.1@$REALM" &&
	export JAVA_TOOL_OPTIONS &&
	start_apache apache "$PROVIDER" "$@" &&
	unset KRB5_CONFIG && # the Java option says it
	start_zkfsd ours "$PROVIDER" "$@" &&
	KRB5_CONFIG=$TEST_WORK/krb5.conf && export KRB5_CONFIG &&
	for name in apache ours
	do
		timeout 60 "$PYTHON" client.py "127.0.0.1:$(cat $name/port)" >$name.who || return 1
	done
	cat ours.who &&
	test_cmp apache.who ours.who
}

test_expect_success 'kazoo is who its ticket says' '
	cat >client.py <<-\END &&
	import sys
	from kazoo.client import KazooClient
	from kazoo.security import make_acl
	zk = KazooClient(sys.argv[1], timeout=5, sasl_options={"mechanism": "GSSAPI"})
	zk.start(timeout=10)
	zk.create("/hers", b"", acl=[make_acl("auth", "", all=True)])
	print(zk.get_acls("/hers")[0])
	zk.stop()
	END
	whoami && test_grep "client@$REALM" ours.who &&
	whoami kerberos.removeRealmFromPrincipal=true kerberos.removeHostFromPrincipal=true &&
	! grep "@$REALM" ours.who
'

test_expect_success 'the client of Apache logs in by its keytab' '
	java_client -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.ZooKeeperMain \
		-server "$server_addr" whoami >out 2>&1 &&
	test_grep "sasl: client" out
'

test_expect_success 'zkcli logs in by its keytab, or has a ticket, at both servers' '
	cat >ticket.conf <<-END &&
	Client {
		com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true;
	};
	END
	for name in apache ours
	do
		for file in jaas.conf ticket.conf
		do
			CLIENT_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/$file" &&
			export CLIENT_JVMFLAGS &&
			timeout 60 "$builddir/zkcli" -q -server "127.0.0.1:$(cat $name/port)" whoami >out &&
			test_grep "sasl: client" out || return 1
		done
	done &&
	unset CLIENT_JVMFLAGS
'

test_expect_success 'a principal with a blank is not the principal without it' '
	kadmin.local -q "addprinc -randkey \"client \"" &&
	kadmin.local -q "ktadd -k $TEST_WORK/keytab \"client \"" &&
	section Client "client " >blank.conf &&
	CLIENT_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/blank.conf" \
		timeout 60 "$builddir/zkcli" -q -server "127.0.0.1:$(cat ours/port)" whoami >out &&
	test_grep "^sasl: client $" out
'

test_expect_success FUSE 'a mount has the ticket of its user, and says what is wrong without one' '
	mount_for_now mnt sasl,acl=auth::cdrwa &&
	echo one >mnt/f &&
	getfattr --only-values -n user.zk.acl mnt/f >out && test_grep "^sasl:client" out &&
	mkdir d &&
	refused 32 "can.t authenticate by SASL" env KRB5CCNAME=FILE:none "$builddir/zkfs" -o sasl \
		"$server_addr" d &&
	refused 32 "can.t authenticate by SASL" "$builddir/zkfs" -o sasl,principal=other/host \
		"$server_addr" d
'

test_expect_success FUSE 'a mount whose ticket is gone says so, and goes on with the next one' '
	mount_for_now mnt sasl &&
	mv tickets ended && stop_server ours && start_zkfsd ours &&
	wait_for 20 "grep \"^error .*can.t authenticate by SASL\" mnt/.zkfs/status" &&
	mv ended tickets &&
	wait_for 20 "test_equal one \"\$(cat mnt/f)\""
'

test_expect_success FUSE 'relative names of Kerberos files keep their meaning in the background' '
	sed "s,$TEST_WORK/,," jaas.conf >relative.conf &&
	write_zoo_cfg relative "$PROVIDER" && mkdir by-keytab by-ticket &&
	test_when_finished "unmount by-keytab; unmount by-ticket; stop_server relative KILL" &&
	start_relative () {
		SERVER_JVMFLAGS="-Djava.security.auth.login.config=relative.conf -Djava.security.krb5.conf=krb5.conf" \
			"$builddir/zkfsd" --pid-file relative/pid relative/zoo.cfg
	} &&
	start_relative && address=127.0.0.1:$(cat relative/port) &&
	KRB5_CONFIG=krb5.conf "$builddir/zkfs" -o sasl,jaas=relative.conf,acl=auth::cdrwa $address by-keytab &&
	KRB5_CONFIG=krb5.conf KRB5CCNAME=FILE:tickets "$builddir/zkfs" -o sasl $address by-ticket &&
	stop_server relative KILL && start_relative &&
	wait_for 20 "/bin/echo one >by-keytab/f" &&
	wait_for 20 "grep one by-ticket/f"
'

QUORUM_SASL="quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true
	quorum.auth.serverRequireSasl=true quorum.auth.kerberos.servicePrincipal=zkquorum/_HOST"

test_expect_success 'whoever joins by a reconfig is known by its host' '
	client_parts=yes make_ensemble 3 $QUORUM_SASL reconfigEnabled=true \
		"DigestAuthenticationProvider.superDigest=$super" &&
	sed -i "s/^server.3=127.0.0.1/server.3=127.0.0.2/" servers.cfg &&
	configure 1 1 2 && configure 2 1 2 && configure 3 1 2 3 &&
	start_member zkfsd 1 2 &&
	reconfigure 1 "$(line_of 3)" "" &&
	sed "/Quorum/,\$s,zkquorum/127.0.0.1,zkquorum/127.0.0.2," jaas.conf >other.conf &&
	(
		SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/other.conf" &&
		start_member zkfsd 3
	) &&
	stop_ensemble && rm -r 1 2 3
'

test_expect_success 'servers know each other by it, whoever leads' '
	unset JAVA_TOOL_OPTIONS &&
	make_ensemble 3 $QUORUM_SASL &&
	launch_member zkfsd 1 && launch_member apache 2 && launch_member zkfsd 3 &&
	serves 1 && serves 2 && serves 3 &&
	test_equal 3 "$(leader)" &&
	stop_member 3 && wait_for 30 "test -n \"\$(leader)\"" && start_member zkfsd 3 &&
	test_equal 2 "$(leader)" &&
	zk_at 1 create /a x && same_trees
'

test_expect_success 'who is of no host of theirs stays outside' '
	stop_member 1 &&
	sed "/QuorumLearner/,\$s,zkquorum/127.0.0.1,zkquorum/elsewhere," jaas.conf >other.conf &&
	(
		SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/other.conf" &&
		launch_member zkfsd 1
	) &&
	wait_for 20 "grep -q \"does not belong to a host of the ensemble\" 3/log" &&
	test -z "$(mode_of 1)"
'

test_expect_success 'without a KDC the others are served on' '
	stop_server kdc && stop_member 1 && launch_member zkfsd 1 &&
	wait_for 20 "grep -q \"can.t authenticate to it by SASL\" 1/log" &&
	zk_at 3 create /b x
'

# Of a principal that it does not find, MIT's library leaks the name.
test_expect_success 'a keytab without the principal is a sentence at the start' '
	section Server zookeeper/nowhere >jaas.conf &&
	refused any "section Server" env ASAN_OPTIONS=detect_leaks=0 "$builddir/zkfsd" -f ours/zoo.cfg
'

test_done
