#!/bin/sh
test_description='the metrics port with HTTPS, as in Apache 3.10'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OPENSSL

free_port
https_port=$ret_port
free_port
http_port=$ret_port
export no_proxy=127.0.0.1

# serve [KEY=VALUE...]: starts a server with these keys of metricsProvider.*.
serve () {
	test ! -e server/pid || stop_server server || return 1
	rm -rf server &&
	start_zkfsd server "$(printf 'metricsProvider.%s\n' httpHost=127.0.0.1 "httpsPort=$https_port" \
		className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider \
		ssl.keyStore.location=tls/server.p12 ssl.keyStore.password=hidden \
		ssl.trustStore.location=tls/ca.pem "$@")"
}

# scrape SCHEME PORT [OPTION-OF-CURL...]
scrape () {
	url=$1://127.0.0.1:$2/metrics && shift 2 &&
	curl -sSf -m 20 --cacert tls/ca.pem -o metrics "$@" "$url" && grep -q ^znode_count metrics
}

# The HTTP ports of the running server, by the names of their keys.
open_ports () {
	sed -n 's/.*serves metrics (metricsProvider.\(.*\)) at port.*/\1/p' server/log | xargs
}

test_expect_success 'httpsPort alone opens no plain port, and requires a certificate' '
	make_authority && make_certificate server && make_certificate alice &&
	openssl pkcs12 -export -in tls/server.pem -passout pass:hidden -out tls/server.p12 &&
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=stranger \
		-keyout tls/stranger.key -out tls/stranger.crt &&
	cat tls/stranger.key tls/stranger.crt >tls/stranger.pem &&
	serve &&
	test_equal httpsPort "$(open_ports)" &&
	scrape https $https_port --cert tls/alice.pem &&
	test_grep "certificate_expiry.*http" metrics &&
	! scrape https $https_port &&
	! scrape https $https_port --cert tls/stranger.pem &&
	! scrape http $https_port &&
	"$builddir/zkfsd" --check server/zoo.cfg >out 2>err &&
	test ! -s err && ! grep hidden out
'

test_expect_success 'a changed key store is reloaded' '
	cp tls/server.p12 tls/before.p12 && test_when_finished "mv tls/before.p12 tls/server.p12" &&
	openssl pkcs12 -export -in tls/stranger.pem -passout pass:hidden -out tls/server.p12 &&
	test_status 60 scrape https $https_port --cert tls/alice.pem
'

test_expect_success 'a certificate can be optional, or not asked for' '
	serve ssl.need.client.auth=false &&
	scrape https $https_port && ! scrape https $https_port --cert tls/stranger.pem &&
	serve ssl.need.client.auth=false ssl.want.client.auth=false &&
	scrape https $https_port --cert tls/stranger.pem &&
	serve ssl.need.client.auth=false ssl.trustStore.location= &&
	scrape https $https_port --cert tls/stranger.pem
'

test_expect_success "the JVM's property for revocation applies" '
	make_certificate bob && openssl ca -config tls/ca.cnf -revoke tls/bob.crt &&
	openssl ca -config tls/ca.cnf -gencrl | cat tls/ca.pem - >tls/listed.pem &&
	serve ssl.trustStore.location=tls/listed.pem &&
	scrape https $https_port --cert tls/bob.pem &&
	stop_server server && echo com.sun.net.ssl.checkRevocation=true >>server/zoo.cfg &&
	start_zkfsd server &&
	scrape https $https_port --cert tls/alice.pem && ! scrape https $https_port --cert tls/bob.pem
'

test_expect_success 'the lists of protocols and suites apply' '
	serve ssl.need.client.auth=false ssl.enabledProtocols=TLSv1.2 \
		ssl.ciphersuites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384 &&
	scrape https $https_port &&
	! scrape https $https_port --tlsv1.3 &&
	! scrape https $https_port --ciphers ECDHE-ECDSA-AES128-GCM-SHA256
'

test_expect_success 'both keys open two ports, or one for both protocols; -1 opens none' '
	serve httpPort=$http_port &&
	scrape http $http_port && scrape https $https_port --cert tls/alice.pem &&
	! scrape http $https_port &&
	serve httpPort=$https_port &&
	scrape http $https_port && scrape https $https_port --cert tls/alice.pem &&
	! grep "WARN http" server/log &&
	serve httpPort=-1 && test_equal httpsPort "$(open_ports)" &&
	serve httpPort=$http_port httpsPort=-1 && test_equal httpPort "$(open_ports)" &&
	! grep "WARN tls" server/log
'

while read -r line reason
do
	test_expect_success "with $line, the server starts without a port and warns" '
		serve $line &&
		test_equal "" "$(open_ports)" &&
		test_grep "WARN.*httpsPort can.t be applied: .*$reason" server/log &&
		wait_for 20 "\"$builddir/zkcli\" -q -server $server_addr status 2>&1 | grep httpsPort" &&
		test_status 2 "$builddir/zkfsd" --check server/zoo.cfg 2>err &&
		test_grep "$reason" err
	' </dev/null
done <<END
ssl.keyStore.password=wrong password
ssl.keyStore.location= needs.metricsProvider.ssl.keyStore
ssl.trustStore.location= needs.metricsProvider.ssl.trustStore
httpsPort=70000 is.not.a.port
END

test_expect_success 'a plain port that is asked for opens even if HTTPS fails' '
	serve httpPort=$https_port ssl.keyStore.password=wrong &&
	scrape http $https_port
'

test_done
