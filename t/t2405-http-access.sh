#!/bin/sh
test_description='HTTP shows nothing that the client port would refuse'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without KAZOO

super='digest super:test'

# serve [LINE...]: restarts the server with these lines in its configuration.
serve () {
	{ ! test -e server/pid || stop_zkfsd server; } &&
	free_port && http_port=$ret_port &&
	write_zoo_cfg server "admin.serverPort=$http_port" "$@" \
		DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU= &&
	sed -i /admin.enableServer/d server/zoo.cfg &&
	start_zkfsd server &&
	wait_for 20 "grep forceHttps server/zoo.cfg || shows ready /ready"
}

# get PATH [AUTHORIZATION]: the body, in the file out.
get () {
	timeout 20 "$PYTHON" - "$http_port" "$@" >out <<-\EOF
		import http.client, sys
		connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]))
		connection.request("GET", sys.argv[2], None, dict(zip(["Authorization"], sys.argv[3:])))
		sys.stdout.buffer.write(connection.getresponse().read())
	EOF
}

# shows TEXT PATH [AUTHORIZATION], and its opposite.
shows () { text=$1 && shift && get "$@" && test_grep "$text" out; }
hides () { text=$1 && shift && get "$@" && test -s out && ! grep "$text" out; }

test_expect_success 'a value needs a login that can be verified, also from this machine' '
	serve &&
	zk_at server run <<-\EOF &&
		from kazoo.security import make_digest_acl
		zk.add_auth("digest", "me:mine")
		zk.create("/public", b"opensesame")
		zk.create("/closed", b"hidden", acl=[make_digest_acl("me", "mine", all=True)])
		zk.create("/closed/inner", b"within")
	EOF
	shows "path=/public" /tree &&
	hides opensesame "/tree?path=/public" &&
	test_grep "admin.showValues" out &&
	test_grep "href=\"/login" out &&
	hides opensesame "/tree?path=/public" "digest any:thing" &&
	shows opensesame "/tree?path=/public" "$super" &&
	hides hidden "/tree?path=/closed" "digest me:wrong" &&
	shows hidden "/tree?path=/closed" "digest me:mine"
'

test_expect_success 'admin.showValues shows what getData would' '
	serve admin.showValues=true &&
	shows opensesame "/tree?path=/public" &&
	hides "hidden\|inner" "/tree?path=/closed" &&
	shows within "/tree?path=/closed/inner"
'

test_expect_success "the package's configuration binds HTTP where it binds clients" '
	serve $(grep "^[A-Za-z.]*Address=" "$srcdir/scripts/debian/zoo.cfg") &&
	for port in "$(cat server/port)" "$http_port"
	do
		test_equal "127.0.0.1:$port" "$(ss -Hltn "sport = $port" | awk "{ print \$4 }")" || return 1
	done
'

# needs_super: names and sessions are for nobody else; health is still for everybody.
needs_super () {
	hides "path=/public" /tree &&
	test_grep "href=\"/login" out &&
	hides opensesame "/tree?path=/public" "digest me:mine" &&
	shows "needs a login" /sessions &&
	shows "Not authorized" /commands/dump &&
	shows "path=/public" /tree "$super" &&
	hides "Not authorized" /commands/dump "$super" &&
	shows znode_count /metrics
}

test_expect_success 'where clients must authenticate by SASL, names need the super user' '
	echo "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a=\"b\"; };" >jaas &&
	serve admin.showValues=true sessionRequireClientSASLAuth=true \
		"java.security.auth.login.config=$PWD/jaas" \
		authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider &&
	needs_super
'

test_expect_success OPENSSL 'with forceHttps one address has its limit, and browsers are told to keep to TLS' - <<\EOT
	make_authority && make_certificate server &&
	serve admin.forceHttps=true $(tls_lines ssl.quorum.) &&
	timeout 60 "$PYTHON" - "$http_port" <<-\EOF
		import http.client, ssl, sys
		context, served = ssl.create_default_context(cafile="tls/ca.pem"), []
		for i in range(40):
		    connection = http.client.HTTPSConnection("localhost", int(sys.argv[1]), context=context)
		    try:
		        connection.request("GET", "/ready")
		        answer = connection.getresponse()
		    except OSError:
		        continue
		    assert answer.getheader("Strict-Transport-Security").startswith("max-age=")
		    served.append((connection, answer))
		assert len(served) == 32, len(served)
	EOF
EOT

test_expect_success OPENSSL 'where clients are served only by mutual TLS, names need the super user' '
	stop_zkfsd server &&
	sed -i "/forceHttps/d; s/^clientPort/secureClientPort/" server/zoo.cfg &&
	tls_lines >>server/zoo.cfg &&
	launch_zkfsd server &&
	wait_for 20 "shows ^ready /ready" &&
	needs_super
'

test_done
