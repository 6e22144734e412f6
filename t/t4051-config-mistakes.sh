#!/bin/sh
test_description='mistakes in zoo.cfg and in a JAAS file are reported by the name of their key'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

SASL=authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider

# check LINE...: --check accepts a configuration with these lines; its warnings are in err.
check () {
	write_zoo_cfg server "$@" &&
	"$builddir/zkfsd" --check server/zoo.cfg >out 2>err
}

# is_refused WORDS LINE...: neither --check nor a start accepts it.
is_refused () {
	words=$1 && shift &&
	write_zoo_cfg server "$@" &&
	refused 2 "$words" "$builddir/zkfsd" --check server/zoo.cfg &&
	refused 2 "$words" "$builddir/zkfsd" -f server/zoo.cfg
}

test_expect_success OPENSSL 'the error for an empty value names the key' '
	make_authority && make_certificate server &&
	for key in clientPortAddress secureClientPortAddress dynamicConfigFile ssl.ciphersuites \
		ssl.enabledProtocols java.security.auth.login.config tickTime sslQuorum dataDir
	do
		is_refused ": $key: " secureClientPort=0 "$(tls_lines)" "$key=" || return 1
	done
'

test_expect_success 'an empty value that does no harm is accepted' '
	check dataLogDir= ssl.ciphersuites= ssl.keyStore.password= admin.serverAddress= &&
	test_cmp /dev/null err
'

test_expect_success 'a request for access control that would have no effect stops the start' '
	is_refused "enforce.auth.enabled: .yes. would leave" enforce.auth.enabled=yes &&
	is_refused "write clientPortAddress" clientPortAdress=127.0.0.1 &&
	write_zoo_cfg server &&
	refused 2 "@options: is not read" env JDK_JAVA_OPTIONS=@options \
		"$builddir/zkfsd" -f server/zoo.cfg
'

test_expect_success 'a comment or quotes do not start a server in a new, empty directory' '
	write_zoo_cfg server "dataDir=$PWD/server/data # on the SSD" &&
	refused 2 "dataDir: there is no directory .*comment" "$builddir/zkfsd" -f server/zoo.cfg &&
	write_zoo_cfg server "dataLogDir=\"$PWD/server/data\"" &&
	refused 2 "dataLogDir: there is no directory .*quotes" "$builddir/zkfsd" -f server/zoo.cfg &&
	mkdir "server/data # as Apache made it" &&
	check "dataDir=$PWD/server/data # as Apache made it"
'

test_expect_success 'an empty dynamic file is named' '
	: >members &&
	check dynamicConfigFile=members &&
	test_grep "members has no server.N line, so this server runs standalone" err &&
	sed -i /^clientPort/d server/zoo.cfg &&
	refused 2 "dynamicConfigFile: members has no server.N line" "$builddir/zkfsd" -f server/zoo.cfg
'

test_expect_success 'a misspelled ssl key gets a warning' '
	check ssl.keystore.location=a zookeeper.ssl.quorum.clientAuht=need ssl.sslProvider=JDK &&
	test_grep "ssl.keystore.location: .*is ssl.keyStore.location meant" err &&
	test_grep "clientAuht: .*is ssl.quorum.clientAuth meant" err &&
	test_equal 2 "$(wc -l <err)"
'

test_expect_success 'a superDigest that is no hash gets a warning, without its value' '
	key=DigestAuthenticationProvider.superDigest hash=D/InIHSb7yEEbrWz8b9l71RjZJU= &&
	check $key=super:$hash && test_cmp /dev/null err &&
	for value in super:hunter2 $hash super:${hash%=} "super:$hash
		DigestAuthenticationProvider.digestAlg=SHA-256"
	do
		check "$key=$value" &&
		test_grep "superDigest: is not USER:HASH" err &&
		! grep -e hunter2 -e InIHS out err || return 1
	done
'

test_expect_success 'required SASL without a section Server gets a warning' '
	echo "Other { a.Module required; };" >jaas.conf &&
	check $SASL java.security.auth.login.config=jaas.conf && test_cmp /dev/null err &&
	check $SASL java.security.auth.login.config=jaas.conf sessionRequireClientSASLAuth=true &&
	test_grep "no client can authenticate by SASL: .* section Server" err &&
	check $SASL enforce.auth.enabled=true enforce.auth.schemes=sasl &&
	test_grep "enforce.auth.schemes: no client can authenticate by SASL" err
'

cat >kafka.conf <<\END
Server {
	org.apache.kafka.common.security.plain.PlainLoginModule required
	username="ann" password="unused" user_ann="${ann.password}";
};
Client {
	org.apache.kafka.common.security.plain.PlainLoginModule required
	username="ann" password="${own.password}";
};
KafkaServer { a.Module required keyTab="${undefined}"; };
END

test_expect_success "Kafka's JAAS file works, with \${name} from -D" '
	is_refused "kafka.conf: Server: the value of user_ann has" \
		$SASL java.security.auth.login.config=kafka.conf &&
	SERVER_JVMFLAGS=-Dann.password=hunter2 && export SERVER_JVMFLAGS &&
	start_zkfsd server &&
	CLIENT_JVMFLAGS="-Djava.security.auth.login.config=kafka.conf -Down.password=hunter2" \
		"$builddir/zkcli" -q -server "$server_addr" whoami >out &&
	test_grep "^sasl: ann" out
'

test_expect_success 'the variables of a JVM define ${name} too, and may have quotes' - <<\EOT
	stop_zkfsd server &&
	unset SERVER_JVMFLAGS &&
	JDK_JAVA_OPTIONS="-Dann.password='hunter 2'" && export JDK_JAVA_OPTIONS &&
	refused 2 "the value of user_ann has" "$builddir/zkfsd" --check server/zoo.cfg &&
	JDK_JAVA_OPTIONS="-Dann.password='hunter3'" &&
	start_zkfsd server &&
	JAVA_TOOL_OPTIONS='"-Djava.security.auth.login.config=kafka.conf" -Down.password="hunter3"' \
		"$builddir/zkcli" -q -server "$server_addr" whoami >out &&
	test_grep "^sasl: ann" out
EOT

test_expect_success '--check warns when a start would go on without HTTPS' '
	write_zoo_cfg server admin.forceHttps=true ssl.quorum.keyStore.location=missing.pem &&
	sed -i /admin.enableServer/d server/zoo.cfg &&
	"$builddir/zkfsd" --check server/zoo.cfg >out 2>err &&
	test_grep "missing.pem.*without the AdminServer" err
'

test_done
