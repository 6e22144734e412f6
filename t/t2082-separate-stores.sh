#!/bin/sh
test_description='the TLS settings of Apache 3.10: separate stores for the two ends, and the default of ssl.crl'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OPENSSL
test_with_recent_apache

free_port
secure_port=$ret_port
tls=$TEST_WORK/tls
export no_proxy=127.0.0.1

# issue NAME CA PURPOSE [DAYS]: tls/NAME.pem is a key and a certificate with only that purpose.
issue () {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days "${4:-20}" \
		-subj "/CN=$1" -CA "tls/$2.pem" -CAkey "tls/$2.key" -addext basicConstraints=CA:FALSE \
		-addext "extendedKeyUsage=$3" -addext subjectAltName=DNS:localhost,IP:127.0.0.1 \
		-keyout tls/new.key -out tls/new.crt &&
	cat tls/new.key tls/new.crt >tls/new.pem &&
	mv tls/new.pem "tls/$1.pem"
}

configure () {
	test ! -e server/pid || stop_server server || return 1
	rm -rf server &&
	write_zoo_cfg server "secureClientPort=$secure_port" secureClientPortAddress=127.0.0.1 \
		"ssl.keyStore.location=$tls/server.pem" "ssl.trustStore.location=$tls/ca.pem" "$@"
}

admits () {
	tls_word "$secure_port" ruok "$@"
}

# status_has MEMBER PATTERN
status_has () {
	wait_for 20 "\"$builddir/zkcli\" -q -server $(address_of "$1") status 2>&1 | tr -s '\n ' ' ' |
		grep '$2'"
}

# is_unapplied MEMBER KEY: the check fails, and the running server warns in its log and status.
is_unapplied () {
	test_status 2 "$builddir/zkfsd" --check "$1/zoo.cfg" 2>err &&
	test_grep "would start without $2" err &&
	test_grep "WARN.*$2 can't be applied: .*missing" "$1/log" &&
	status_has "$1" "could not apply $2"
}

# tls/ca.pem signs the servers and the stranger, and tls/clients.pem signs the other clients.
test_expect_success 'two CAs, and certificates with one purpose each' '
	make_authority &&
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
		-subj /CN=clients -keyout tls/clients.key -out tls/clients.pem &&
	issue server ca serverAuth && issue stranger ca clientAuth &&
	issue alice clients clientAuth && issue bob clients clientAuth &&
	openssl pkcs12 -export -in tls/alice.pem -passout pass:hidden -out tls/alice.p12 &&
	openssl pkcs12 -export -nokeys -in tls/clients.pem -passout pass:hidden -out tls/clients.p12 &&
	echo hidden >tls/password
'

for kind in apache zkfsd
do
	prereq=$(test $kind = zkfsd || echo APACHE)
	test_expect_success $prereq "$kind: the server's trust store replaces the common one" '
		configure "ssl.server.trustStore.location=$tls/clients.pem" &&
		start_$kind server &&
		wait_for 20 "admits alice" && ! admits stranger
	'
done

test_expect_success 'it has its own password, which stays secret, and needs no common store' '
	configure ssl.trustStore.location= ssl.clientAuth=want ssl.trustStore.password=hidden \
		"ssl.server.trustStore.location=$tls/clients.p12" &&
	test_status 2 "$builddir/zkfsd" --check server/zoo.cfg &&
	echo ssl.server.trustStore.password=hidden >>server/zoo.cfg &&
	"$builddir/zkfsd" --check server/zoo.cfg >out &&
	test_grep "^# ssl.server.trustStore.password is set" out && ! grep hidden out &&
	start_zkfsd server &&
	admits && admits alice && ! admits stranger
'

test_expect_success 'it is reloaded' '
	cp tls/clients.pem tls/trusted.pem &&
	configure ssl.trustStore.location= ssl.server.trustStore.location=tls/trusted.pem \
		client.certReload=true &&
	start_zkfsd server &&
	! admits stranger &&
	cat tls/ca.pem >>tls/trusted.pem &&
	admits stranger
'

# identity FLAG...: what the server knows of a zkcli with these flags.
identity () {
	CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=tls/ca.pem $*" \
		"$builddir/zkcli" -q -timeout 2000 -server "127.0.0.1:$secure_port" whoami |
		sed -n 's/^x509: //p'
}

test_expect_success "zkcli prefers the client's key store" '
	common=-Dzookeeper.ssl.keyStore.location=tls/bob.pem own=-Dzookeeper.ssl.client.keyStore &&
	test_equal CN=alice "$(identity $common $own.location=tls/alice.p12 $own.password=hidden)" &&
	test_equal CN=bob "$(identity $common $own.location=)" &&
	printf "%s\n" "zkcli.server=127.0.0.1:$secure_port" zookeeper.client.secure=true \
		zookeeper.ssl.trustStore.location=ca.pem zookeeper.ssl.client.keyStore.location=alice.p12 \
		zookeeper.ssl.client.keyStore.passwordPath=password >tls/client.properties &&
	"$builddir/zkcli" -q -client-configuration tls/client.properties whoami >out 2>err &&
	test_grep "x509: CN=alice" out && test ! -s err
'

test_expect_success 'a PEM or password file from Windows is read, or the cause is named' - <<\EOT
	store=-Dzookeeper.ssl.keyStore &&
	sed 's/$/\r/' tls/bob.pem | iconv -t UTF-16 >wide.pem &&
	test_equal CN=bob "$(identity $store.location=wide.pem)" &&
	iconv -t UTF-16LE tls/bob.pem >wide.pem &&
	identity $store.location=wide.pem 2>&1 | grep 'save it as UTF-8' &&
	for form in 'hidden\r\n' '\357\273\277hidden' '\377\376h\0'
	do
		printf "$form" >windows &&
		identity $store.location=tls/alice.p12 $store.passwordPath=windows 2>&1 |
			grep 'a carriage return or a byte order mark' || return 1
	done
EOT

for auth in need want
do
	test_expect_success "clientAuth=$auth: an unusable trust store admits no certificate" '
		configure ssl.server.trustStore.location=tls/missing ssl.clientAuth=$auth &&
		SSL_CERT_FILE=$tls/ca.pem start_zkfsd server &&
		! admits stranger && ! admits alice &&
		! grep "no trusted entry" server/log &&
		is_unapplied server ssl.server.trustStore.location
	'
done

test_expect_success 'an unusable common key store still stops the start' '
	configure "ssl.server.trustStore.location=$tls/clients.pem" ssl.keyStore.location=tls/missing &&
	refused 2 "ssl.\*: .*missing" "$builddir/zkfsd" -f server/zoo.cfg
'

test_expect_success "zkfsd --status shows the client's key, or else the common one" '
	issue both ca serverAuth,clientAuth &&
	configure "ssl.server.trustStore.location=$tls/clients.pem" \
		ssl.client.keyStore.location=tls/alice.p12 ssl.client.keyStore.passwordPath=tls/password &&
	start_zkfsd server &&
	sed "/^clientPort/d" server/zoo.cfg >secure.cfg &&
	"$builddir/zkfsd" --status secure.cfg &&
	configure ssl.keyStore.location=tls/both.pem ssl.client.keyStore.location=tls/missing &&
	start_zkfsd server &&
	sed "/^clientPort/d" server/zoo.cfg >secure.cfg &&
	"$builddir/zkfsd" --status secure.cfg &&
	is_unapplied server ssl.client.keyStore.location
'

test_expect_success "the JVM's property for revocation is the default of both keys" '
	make_certificate good && make_certificate revoked &&
	openssl ca -config tls/ca.cnf -revoke tls/revoked.crt &&
	openssl ca -config tls/ca.cnf -gencrl | cat tls/ca.pem - >tls/lists.pem &&
	property=-Dcom.sun.net.ssl.checkRevocation=true &&
	configure ssl.server.trustStore.location=tls/lists.pem &&
	SERVER_JVMFLAGS=$property start_zkfsd server &&
	admits good && ! admits revoked &&
	SERVER_JVMFLAGS=$property "$builddir/zkfsd" --check server/zoo.cfg >out &&
	test_grep ^ssl.quorum.crl=true out &&
	for key in ssl.crl ssl.quorum.crl
	do
		SERVER_JVMFLAGS="-Dzookeeper.$key=false $property" \
			"$builddir/zkfsd" --check server/zoo.cfg >out &&
		test_equal $key=false "$(grep crl=false out)" || return 1
	done
'

test_expect_success 'zkcli has the same default' '
	configure ssl.keyStore.location=tls/revoked.pem && start_zkfsd server &&
	set -- -Dzookeeper.ssl.keyStore.location=tls/good.pem \
		-Dzookeeper.ssl.trustStore.location=tls/lists.pem $property &&
	test_equal CN=good,O=Example "$(identity "$@" -Dzookeeper.ssl.crl=false)" &&
	test_equal "" "$(identity "$@" 2>err)" &&
	test_grep "certificate revoked" err
'

test_expect_success FUSE "a node's mount needs a certificate that the server's trust store accepts" '
	configure "ssl.server.trustStore.location=$tls/clients.pem" &&
	mkdir not &&
	launch server "$builddir/zkfs" -f -o tls,ca=tls/ca.pem,cert=tls/stranger.pem server/zoo.cfg not &&
	wait_for 20 "grep \"certificate is refused\" server/log" &&
	stop_server server &&
	mount_for_now mnt tls,ca=tls/ca.pem,cert=tls/alice.pem server/zoo.cfg &&
	echo 1 >mnt/file
'

test_expect_success FUSE 'a node starts without the separate stores that its mount hides' '
	cp tls/alice.pem not/store.pem &&
	for store in server.trustStore client.keyStore
	do
		configure ssl.$store.location=not/store.pem &&
		mount_for_now not "" server/zoo.cfg &&
		status_has server "could not apply ssl.$store" &&
		umount_zkfs not || return 1
	done
'

# Each store is needed: neither certificate has the other purpose or the other CA.
test_expect_success 'members use the separate stores in both directions' '
	issue dialer clients clientAuth 10 &&
	make_ensemble 2 sslQuorum=true sslQuorumReloadCertFiles=true $(tls_lines ssl.quorum.) \
		"ssl.quorum.client.keyStore.location=$tls/dialer.pem" \
		"ssl.quorum.server.trustStore.location=$tls/clients.pem" &&
	start_member zkfsd 1 2
'

test_expect_success "the client's certificate is watched for its expiry, and reloaded" '
	test_grep "WARN.*dialer.pem.* expires" 1/log &&
	status_has 1 "certificate.* expires" &&
	issue dialer clients clientAuth &&
	wait_for 20 "grep \"certificates have changed\" 1/log"
'

test_expect_success APACHE "they form an ensemble with Apache's server" '
	stop_member 2 && start_member apache 2 && wait_for_modes 1 2 && stop_member 2
'

test_expect_success 'the admin server keeps the common trust store, as in Apache 3.10' '
	stop_member 1 && { test ! -e 2/pid || stop_member 2; } && free_port &&
	printf "%s\n" admin.enableServer=true admin.serverAddress=127.0.0.1 "admin.serverPort=$ret_port" \
		admin.forceHttps=true admin.needClientAuth=true >>1/zoo.cfg &&
	launch_member zkfsd 1 &&
	set -- curl -sSf --cacert tls/ca.pem "https://127.0.0.1:$ret_port/commands/ruok" --cert &&
	wait_for 20 "$* tls/stranger.pem" && ! "$@" tls/alice.pem &&
	stop_member 1
'

test_expect_success 'a member with an unusable client key shows the common one' '
	rm -rf 1 2 &&
	make_ensemble 2 sslQuorum=true $(tls_lines ssl.quorum. both) \
		ssl.quorum.client.keyStore.location=tls/missing &&
	start_member zkfsd 1 2 &&
	is_unapplied 1 ssl.quorum.client.keyStore.location
'

test_expect_success 'a member with an unusable trust store starts, and admits no other' '
	stop_member 1 &&
	echo ssl.quorum.server.trustStore.location=tls/missing >>1/zoo.cfg &&
	launch_member zkfsd 1 &&
	wait_for 20 "grep \"its certificate is refused\" 1/log" &&
	test_status 2 "$builddir/zkfsd" --check 1/zoo.cfg 2>err &&
	test_grep "without ssl.quorum.server.trustStore.location, ssl.quorum.client.keyStore" err &&
	stop_ensemble
'

test_done
