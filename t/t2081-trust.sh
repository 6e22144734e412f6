#!/bin/sh
test_description='what a TLS port trusts, how that stays current, and which configurations it refuses'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

prereq_KEYTOOL () { needs_program keytool; }
prereq_CC () { needs_program cc; }
prereq_RC2 () {
	openssl list -provider legacy -cipher-algorithms 2>/dev/null | grep -q 'RC2-40.* @ legacy' ||
	{ echo "this system's OpenSSL lacks RC2"; return 1; }
}
prereq_DHE () {
	openssl ciphers -s -tls1_2 DHE-RSA-AES256-GCM-SHA384 2>/dev/null | grep -q DHE ||
	{ echo "this system's OpenSSL lacks DHE"; return 1; }
}
prereq_NO_DHE () {
	! openssl ciphers DHE-RSA-AES256-GCM-SHA384 >/dev/null 2>&1 ||
	{ echo "this system's OpenSSL has DHE"; return 1; }
}
test_skip_file_without OPENSSL

free_port
secure_port=$ret_port
export no_proxy=127.0.0.1

# configure KEY-STORE TRUST-STORE [LINE...]: stops the server and writes a new configuration.
configure () {
	test ! -e server/pid || stop_server server || return 1
	rm -rf server &&
	key_store=$1 trust_store=$2 && shift 2 &&
	write_zoo_cfg server "secureClientPort=$secure_port" secureClientPortAddress=127.0.0.1 \
		"ssl.keyStore.location=tls/$key_store" ssl.keyStore.password=secret \
		"ssl.trustStore.location=tls/$trust_store" ssl.trustStore.password=secret "$@"
}

serve () {
	configure "$@" && start_zkfsd server
}

admits () {
	tls_word "$secure_port" ruok "$1"
}

# The server and alice have certificates of tls/ca.pem; member has one of tls/team.crt.
test_expect_success 'certificates of two CAs' '
	make_authority && make_certificate server && make_certificate alice &&
	set -- -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 &&
	openssl req "$@" -subj /CN=team -keyout tls/team.key -out tls/team.crt &&
	openssl req "$@" -subj /CN=member -CA tls/team.crt -CAkey tls/team.key \
		-addext basicConstraints=CA:FALSE -keyout tls/member.pem -out tls/member.crt &&
	cat tls/member.crt >>tls/member.pem &&
	openssl pkcs12 -export -in tls/server.pem -certfile tls/ca.pem -passout pass:secret \
		-out tls/bundle.p12
'

for type in JKS PKCS12
do
	test_expect_success KEYTOOL "only the trusted entries of Java's $type store are trusted" '
		keytool -importkeystore -srckeystore tls/bundle.p12 -srcstorepass secret \
			-destkeystore tls/$type -deststoretype $type -deststorepass secret &&
		configure $type $type &&
		refused 2 "has no trusted entry" "$builddir/zkfsd" -f server/zoo.cfg &&
		serve $type $type ssl.clientAuth=want &&
		test_grep "WARN.*has no trusted entry, so no client certificate" server/log &&
		tls_word "$secure_port" ruok && ! admits alice &&
		keytool -importcert -noprompt -alias team -file tls/team.crt -keystore tls/$type \
			-storepass secret &&
		serve $type $type &&
		admits member && ! admits alice
	'

	test_expect_success KEYTOOL "zkcli does not trust the chain of a key in $type either" '
		test_fails_with ConnectionLoss env CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true
			-Dzookeeper.ssl.keyStore.location=tls/member.pem
			-Dzookeeper.ssl.trustStore.location=tls/$type
			-Dzookeeper.ssl.trustStore.password=secret" \
			"$builddir/zkcli" -q -timeout 1000 -server "localhost:$secure_port" ls /
	'

	test_expect_success KEYTOOL "--status accepts the server's own certificate in $type" '
		configure $type $type ssl.clientAuth=none &&
		sed -i /^clientPort/d server/zoo.cfg &&
		launch server "$builddir/zkfsd" -f server/zoo.cfg &&
		wait_for 20 "\"$builddir/zkfsd\" --status server/zoo.cfg"
	'
done

test_expect_success KEYTOOL 'the quorum ports do not trust the chain of a key either' '
	free_port && quorum_port=$ret_port && free_port && election_port=$ret_port &&
	configure server.pem ca.pem sslQuorum=true standaloneEnabled=false \
		"server.1=127.0.0.1:$quorum_port:$election_port" \
		"$(sed -n "s/^ssl.\\(.*Store\\)/ssl.quorum.\\1/p" server/zoo.cfg)" &&
	echo 1 >server/data/myid &&
	start_zkfsd server &&
	! tls_word "$election_port" ruok alice 2>err &&
	test_grep UNKNOWN_CA err
'

# trusts_pkcs12 [OPTION...]: the server trusts a store that openssl exports with these options.
trusts_pkcs12 () {
	openssl pkcs12 -export -nokeys -in tls/team.crt "$@" -passout pass:secret -out tls/team.p12 &&
	serve bundle.p12 team.p12 &&
	admits member && ! admits alice &&
	! grep "no trusted entry" server/log
}

test_expect_success 'a PKCS12 trust store of openssl is trusted, also without a MAC' '
	trusts_pkcs12 && trusts_pkcs12 -nomac && trusts_pkcs12 -nomac -certpbe NONE
'

test_expect_success RC2 'a PKCS12 trust store with legacy encryption is trusted' '
	trusts_pkcs12 -legacy
'

test_expect_success 'one PKCS12 file of openssl serves as both stores, with a warning' '
	serve bundle.p12 bundle.p12 &&
	admits alice && ! admits member &&
	test_grep "WARN.*bundle.p12 has a private key and no trusted entry" server/log
'

suite=ssl.ciphersuites=TLS_DHE_RSA_WITH_AES_256_GCM_SHA384

test_expect_success NO_DHE 'a suite that OpenSSL lacks is refused alone, and ignored beside another' '
	configure server.pem ca.pem $suite &&
	refused 2 "OpenSSL lacks every suite" "$builddir/zkfsd" --check server/zoo.cfg &&
	refused 2 "OpenSSL lacks every suite" "$builddir/zkfsd" -f server/zoo.cfg &&
	serve server.pem ca.pem $suite,TLS_AES_256_GCM_SHA384 &&
	admits alice
'

test_expect_success DHE 'a DHE suite works with an RSA key, and is refused with another' '
	configure server.pem ca.pem $suite &&
	refused 2 "no client could connect" "$builddir/zkfsd" --check server/zoo.cfg &&
	refused 2 "no client could connect" "$builddir/zkfsd" -f server/zoo.cfg &&
	openssl req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=rsa -keyout tls/rsa.pem \
		-out tls/rsa.crt &&
	cat tls/rsa.crt >>tls/rsa.pem &&
	serve rsa.pem ca.pem $suite ssl.clientAuth=none &&
	timeout 20 openssl s_client -cipher DHE -connect "127.0.0.1:$secure_port" </dev/null >out &&
	test_grep "Cipher is DHE-RSA-AES256-GCM-SHA384" out
'

# expiry_metric PORT CERTIFICATE: the metric of that kind of port has the certificate's date.
expiry_metric () {
	end=$(date -d "$(openssl x509 -in "$2" -noout -enddate | cut -d= -f2)" +%s) &&
	curl -sS --cacert tls/ca.pem "https://localhost:$http_port/metrics" >metrics &&
	test_grep "^zkfs_certificate_expiry_timestamp_seconds{port=\"$1\",} $end.0$" metrics
}

test_expect_success 'a certificate that expires soon gets a warning and a metric' '
	make_certificate short "" -days 13 &&
	free_port && http_port=$ret_port &&
	serve short.pem ca.pem client.certReload=true admin.enableServer=true admin.forceHttps=true \
		admin.serverAddress=127.0.0.1 "admin.serverPort=$http_port" \
		"$(tls_lines ssl.quorum.)" &&
	test_grep "WARN.*short.pem: certificate CN=short,O=Example expires on" server/log &&
	! grep "server.pem: certificate" server/log &&
	if grep "serves the AdminServer" server/log
	then
		expiry_metric client tls/short.crt && expiry_metric http tls/server.crt &&
		curl -sS --cacert tls/ca.pem "https://localhost:$http_port/" >page &&
		test_grep "client port, or its CA, expires within 1[34] days" page &&
		make_certificate short "" -days 60 &&
		wait_for 20 "expiry_metric client tls/ca.pem"
	fi
'

test_expect_success FUSE 'a mount warns of its own certificate' '
	make_certificate soon "" -days 13 &&
	mount_zkfs mnt "tls,ca=$PWD/tls/ca.pem,cert=$PWD/tls/soon.pem" "localhost:$secure_port" &&
	wait_for 20 "grep \"WARN.*soon.pem: certificate CN=soon,O=Example expires on\" mnt.log" &&
	umount_zkfs mnt
'

# The server's calendar is ahead by as many minutes as the file "minutes" has bytes.
cat >later.c <<\END
#include <sys/stat.h>
#include <time.h>

time_t time(time_t *ret)
{
	struct timespec now;
	struct stat minutes;

	clock_gettime(CLOCK_REALTIME, &now);
	if (stat("minutes", &minutes) == 0)
		now.tv_sec += 60 * minutes.st_size;
	return ret ? *ret = now.tv_sec : now.tv_sec;
}
END

cat >authority.py <<\END
import http.server, sys
class Authority(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with open("authority" + self.path, "rb") as file:
            body = file.read()
        self.send_response(200)
        self.send_header("Content-Type", "application/ocsp-response")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
    do_POST = do_GET
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Authority).serve_forever()
END

publish () {
	openssl ca -config tls/ca.cnf -gencrl | openssl crl -outform DER -out authority/crl &&
	openssl ocsp -issuer tls/ca.pem -cert tls/asked.crt -no_nonce -reqout question &&
	openssl ocsp -index tls/index -CA tls/ca.pem -rsigner tls/ca.pem -rkey tls/ca.key -ndays 7 \
		-reqin question -respout authority/ocsp
}

# was_fetched COUNT: the list and the answer, each at least so often.
was_fetched () {
	test "$(grep -c "GET /crl" authority/log)" -ge "$1" &&
	test "$(grep -c "POST /ocsp" authority/log)" -ge "$1"
}

test_expect_success CC 'a timer refreshes revocation data while no client comes' '
	cc -shared -fPIC -o later.so later.c &&
	free_port && mkdir authority && url=http://127.0.0.1:$ret_port &&
	launch authority "$PYTHON" authority.py "$ret_port" &&
	echo "crlDistributionPoints=URI:$url/crl" >tls/extension &&
	make_certificate listed "" -extfile tls/extension &&
	echo "authorityInfoAccess=OCSP;URI:$url/ocsp" >tls/extension &&
	make_certificate asked "" -extfile tls/extension &&
	publish &&
	configure server.pem ca.pem ssl.ocsp=true &&
	launch server env LD_PRELOAD="$PWD/later.so" \
		ASAN_OPTIONS="$ASAN_OPTIONS:verify_asan_link_order=0" \
		"$builddir/zkfsd" -f server/zoo.cfg &&
	wait_for 30 "admits listed" && wait_for 30 "admits asked" &&
	truncate -s 4 minutes &&
	wait_for 20 "was_fetched 2" &&
	admits listed && admits asked &&
	! grep "out of date" server/log
'

test_expect_success CC 'old revocation data is used only with a warning' '
	rm authority/crl authority/ocsp &&
	truncate -s 20 minutes &&
	wait_for 20 "admits listed && grep \"WARN.*$url/crl is out of date\" server/log" &&
	wait_for 20 "admits asked && grep \"WARN.*$url/ocsp is out of date\" server/log"
'

test_expect_success CC 'a revocation takes effect when the source answers again' '
	openssl ca -config tls/ca.cnf -revoke tls/listed.crt &&
	openssl ca -config tls/ca.cnf -revoke tls/asked.crt &&
	publish &&
	truncate -s 21 minutes &&
	for name in listed asked
	do
		wait_for 20 "! admits $name 2>err && grep CERTIFICATE_REVOKED err" || return 1
	done &&
	stop_server server &&
	test_grep "shut down cleanly" server/log
'

test_done
