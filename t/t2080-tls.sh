#!/bin/sh
test_description='clients by TLS: zkfsd and Apache with the same zoo.cfg serve the same, and refuse the same'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

test_on_both_servers
test_skip_file_without KAZOO,OPENSSL

# secure_lines: the secure port is in secure_port.
secure_lines () {
	free_port && secure_port=$ret_port &&
	echo "secureClientPort=$secure_port" &&
	echo "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory" &&
	tls_lines
}

# secured COMMAND...: zk, on the secure port.
secured () {
	server_addr=127.0.0.1:$secure_port zk "$@"
}

test_expect_success 'certificates' '
	make_authority &&
	for name in server alice bob root
	do
		make_certificate $name || return 1
	done &&
	make_certificate expired "" $expired &&
	make_certificate coming "" $coming
'

test_expect_success 'each port serves its clients' '
	secure_lines >lines &&
	start_server server "$(cat lines)" client.portUnification=true \
		"X509AuthenticationProvider.superUser=CN=root,O=Example" &&
	zk create /plain one &&
	test_equal one "$(as alice secured get /plain)" &&
	as alice secured set /plain two &&
	test_equal two "$(zk get /plain)"
'

test_expect_success 'zkcli takes the options of Java clients, and their file' '
	flags="-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location=$PWD/tls/alice.pem
		-Dzookeeper.ssl.trustStore.location=$PWD/tls/ca.pem" &&
	test_equal two "$(CLIENT_JVMFLAGS=$flags "$builddir/zkcli" -q -server "localhost:$secure_port" get /plain)" &&
	printf "%s\n" $flags | sed "s/^-D//" >client.properties &&
	"$builddir/zkcli" -q -client-configuration client.properties -server "localhost:$secure_port" whoami >out &&
	test_grep "^x509: CN=alice,O=Example$" out &&
	test_fails_with "ConnectionLoss for /" "$builddir/zkcli" -q -server "localhost:$secure_port" ls /
'

test_expect_success 'a certificate is an identity, which ACLs name' '
	as alice secured run <<-END &&
		from kazoo.security import make_acl
		alice = make_acl("x509", "CN=alice,O=Example", all=True)
		zk.create("/hers", b"secret", acl=[alice])
		zk.create("/mine", b"secret", acl=[make_acl("auth", "", all=True)])
		assert zk.get_acls("/mine")[0] == [alice]
	END
	test_equal secret "$(as alice secured get /hers)" &&
	test_fails_with NoAuthError as bob secured get /hers &&
	test_fails_with NoAuthError zk get /hers &&
	test_equal secret "$(as root secured get /hers)"
'

test_expect_success 'the name is written as Java writes it' '
	cat >expected <<-\END &&
		OU=m+CN=\ x\+y \<z\>\#,O=A\, B\;\"C\",1.2.840.113549.1.9.1=#1603614062,UID=u,DC=org
	END
	subject="/DC=org/UID=u/emailAddress=a@b/O=A, B;\"C\"/CN= x\\+y <z>#+OU=m" \
		make_certificate odd "" -preserveDN &&
	as odd secured run <<-END >actual &&
		from kazoo.security import make_acl
		zk.create("/odd", b"", acl=[make_acl("auth", "", all=True)])
		print(zk.get_acls("/odd")[0][0].id.id)
	END
	test_cmp expected actual
'

test_expect_success 'an ACL is for a name that a certificate can have' '
	zk run <<-END
		from kazoo.exceptions import InvalidACLError
		from kazoo.security import make_acl
		good = ["CN=a", "cn = a , O=b+OU=c", "1.2.3=#0c0161", "CN=\"a,b\"", "CN=a\\\\,b", "CN="]
		bad = ["a", "XX=a", "CN=a,", "CN=<", "CN=a\\\\", "1.2.3=#0", "CN=\"a\"b", "=a"]
		for name in good:
		    zk.create("/acl-", b"", acl=[make_acl("x509", name, all=True)], sequence=True)
		for name in bad:
		    try:
		        zk.create("/acl-", b"", acl=[make_acl("x509", name, all=True)], sequence=True)
		    except InvalidACLError:
		        continue
		    raise SystemExit("%r was taken" % name)
	END
'

test_expect_success 'the client port takes both, when it is told to' '
	test_equal secret "$(as alice zk get /hers)"
'

test_expect_success 'who has no certificate that counts is sent away' '
	tls_word $secure_port ruok alice &&
	! tls_word $secure_port ruok expired &&
	! tls_word $secure_port ruok coming &&
	! tls_word $secure_port ruok &&
	test_equal secret "$(as alice secured get /hers)"
'

test_expect_success 'words are answered by TLS, too' '
	test_equal imok "$(tls_word $secure_port ruok alice)" &&
	tls_word $secure_port conf alice >out &&
	test_grep "^secureClientPort=$secure_port$" out
'

test_expect_success 'a key store may be PKCS12, its password in a file' '
	stop_server server &&
	openssl pkcs12 -export -in tls/server.pem -passout pass:secret -out tls/server.p12 &&
	echo secret >tls/password &&
	sed -i -e "/^ssl.keyStore/s/pem$/p12/" server/zoo.cfg &&
	echo "ssl.keyStore.passwordPath=$TEST_WORK/tls/password" >>server/zoo.cfg &&
	start_server server &&
	test_equal secret "$(as alice secured get /hers)"
'

prereq_KEYTOOL () { needs_program keytool; }

test_expect_success KEYTOOL "key and trust store may be Java's own" '
	stop_server server &&
	keytool -importkeystore -srckeystore tls/server.p12 -srcstorepass secret \
		-destkeystore tls/server.jks -deststoretype JKS -deststorepass secret &&
	keytool -importcert -noprompt -alias ca -file tls/ca.pem \
		-keystore tls/ca.jks -storetype JKS -storepass trusted &&
	sed -i -e "/^ssl.keyStore.location/s/p12$/jks/" \
		-e "/^ssl.trustStore.location/s/pem$/jks/" server/zoo.cfg &&
	echo "ssl.trustStore.password=trusted" >>server/zoo.cfg &&
	start_server server &&
	test_equal secret "$(as alice secured get /hers)"
'

test "$TEST_SERVER" = zkfsd || test_done

# AddressSanitizer's quarantine would keep the memory of the handshakes that have ended.
test_expect_success 'a thousand half handshakes take little memory, and keep nobody out' '
	stop_server server &&
	asan_options=$ASAN_OPTIONS &&
	ASAN_OPTIONS=$asan_options:quarantine_size_mb=1 &&
	start_server server &&
	ASAN_OPTIONS=$asan_options &&
	before=$(sed -n "s/^VmRSS:[^0-9]*\([0-9]*\).*/\1/p" /proc/$server_pid/status) &&
	cat >half.py <<-END &&
		import socket, sys, time
		halves = []
		for _ in range(1000):
		    halves.append(socket.create_connection(("127.0.0.1", int(sys.argv[1])), 10))
		    halves[-1].sendall(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03")
		print("begun", flush=True)
		time.sleep(2)
	END
	{ "$PYTHON" half.py "$secure_port" >half.out & half=$!; } &&
	wait_for 20 "grep begun half.out" &&
	test_equal two "$(zk get /plain)" &&
	test_equal secret "$(as alice secured get /hers)" &&
	after=$(sed -n "s/^VmRSS:[^0-9]*\([0-9]*\).*/\1/p" /proc/$server_pid/status) &&
	wait $half &&
	test $((after - before)) -lt 32768
'

# subject_of_server: whom the certificate is for that it shows now.
subject_of_server () {
	timeout 10 openssl s_client -connect "127.0.0.1:$secure_port" -cert tls/alice.pem \
		-key tls/alice.pem </dev/null | openssl x509 -noout -subject
}

test_expect_success 'renewed certificates count from the next connection on' '
	stop_server server &&
	sed -i "/^ssl.*tore/d" server/zoo.cfg &&
	cp tls/ca.pem tls/trusted.pem &&
	printf "%s\n" client.certReload=true ssl.keyStore.location="$TEST_WORK/tls/server.pem" \
		ssl.trustStore.location="$TEST_WORK/tls/trusted.pem" >>server/zoo.cfg &&
	start_server server &&
	subject_of_server | grep "CN *= *server" &&
	subject=/CN=renewed make_certificate server &&
	subject_of_server | grep "CN *= *renewed" &&
	grep "certificates have changed" server/log &&
	: >tls/trusted.pem &&
	test_equal secret "$(as alice secured get /hers)" &&
	grep "trusted.pem has no certificate; the previous certificates stay in use" server/log &&
	cp tls/ca.pem tls/trusted.pem
'

test_expect_success 'who is revoked is sent away, by a list that is here or at a URL' '
	free_port && mkdir web &&
	launch web "$PYTHON" -m http.server --bind 127.0.0.1 --directory tls "$ret_port" &&
	printf "crlDistributionPoints=URI:http://127.0.0.1:%s/ca.der\nsubjectAltName=IP:127.0.0.1\n" \
		"$ret_port" >tls/points &&
	make_certificate carol "" -extfile tls/points &&
	make_certificate dave "" -extfile tls/points &&
	openssl ca -config tls/ca.cnf -revoke tls/bob.crt &&
	openssl ca -config tls/ca.cnf -revoke tls/dave.crt &&
	openssl ca -config tls/ca.cnf -gencrl -out tls/ca.crl &&
	openssl crl -in tls/ca.crl -outform DER -out tls/ca.der &&
	stop_server server &&
	echo ssl.crl=true >>server/zoo.cfg &&
	start_server server &&
	! tls_word $secure_port ruok alice &&
	wait_for 20 "tls_word $secure_port ruok carol" &&
	! tls_word $secure_port ruok dave 2>err &&
	grep CERTIFICATE_REVOKED err &&
	cat tls/ca.pem tls/ca.crl >tls/trusted.pem &&
	tls_word $secure_port ruok alice &&
	! tls_word $secure_port ruok bob
'

# The authority's responder, on loopback: "openssl ocsp" listens at every address.
cat >responder.py <<\END
import http.server, subprocess, sys
class Responder(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("request.der", "wb") as file:
            file.write(self.rfile.read(int(self.headers["Content-Length"])))
        subprocess.run(["openssl", "ocsp", "-index", "tls/index", "-CA", "tls/ca.pem", "-rsigner",
                        "tls/ca.pem", "-rkey", "tls/ca.key", "-reqin", "request.der", "-respout",
                        "response.der", "-ndays", "1"], check=True)
        with open("response.der", "rb") as file:
            answer = file.read()
        self.send_response(200)
        self.send_header("Content-Type", "application/ocsp-response")
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Responder).serve_forever()
END

test_expect_success 'who is revoked is sent away, by the word of a responder' '
	free_port && mkdir ocsp &&
	launch ocsp "$PYTHON" responder.py "$ret_port" &&
	printf "authorityInfoAccess=OCSP;URI:http://127.0.0.1:%s/\nsubjectAltName=IP:127.0.0.1\n" \
		"$ret_port" >tls/responder &&
	make_certificate erin "" -extfile tls/responder &&
	make_certificate frank "" -extfile tls/responder &&
	openssl ca -config tls/ca.cnf -revoke tls/frank.crt &&
	stop_server server &&
	cp tls/ca.pem tls/trusted.pem &&
	sed -i "s/^ssl.crl=.*/ssl.ocsp=true/" server/zoo.cfg &&
	start_server server &&
	wait_for 20 "tls_word $secure_port ruok erin" &&
	wait_for 20 "! tls_word $secure_port ruok frank 2>err && grep CERTIFICATE_REVOKED err" &&
	! tls_word $secure_port ruok alice 2>err && ! grep CERTIFICATE_REVOKED err &&
	sed -i "/^ssl.ocsp=/d" server/zoo.cfg
'

test_expect_success 'a server for TLS alone tells its status' '
	stop_server server &&
	sed -i -e "/^clientPort/d" -e "/^client.portUnification/d" server/zoo.cfg &&
	launch server "$builddir/zkfsd" -f server/zoo.cfg &&
	wait_for 20 "$builddir/zkfsd --status server/zoo.cfg" &&
	"$builddir/zkfsd" --status server/zoo.cfg >out &&
	test_grep "Client port found: $secure_port. Client address: localhost. Client SSL: true." out &&
	test_grep "^Mode: standalone" out &&
	test_equal secret "$(as alice secured get /hers)" &&
	stop_server server
'

test_expect_success 'what is wrong with the files is said before anything is served' '
	write_zoo_cfg bad secureClientPort=0 "$(tls_lines)" &&
	"$builddir/zkfsd" --check bad/zoo.cfg &&
	printf "\316\316\316\316\0\0\0\2" >tls/server.jceks &&
	sed -i "/^ssl.keyStore/s/pem$/jceks/" bad/zoo.cfg &&
	refused 2 "keytool -importkeystore" "$builddir/zkfsd" --check bad/zoo.cfg &&
	refused 2 "keytool -importkeystore" "$builddir/zkfsd" -f bad/zoo.cfg
'

test_done
