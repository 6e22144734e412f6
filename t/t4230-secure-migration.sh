#!/bin/sh
test_description='a TLS-only ensemble of Apache 3.10 becomes one of zkfsd under load, is reconfigured, and goes back'
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"
TEST_APACHE=3.10
test_with_recent_apache

test_skip_file_without APACHE,KAZOO,OPENSSL

export no_proxy='*' TEST_TLS="$TEST_WORK/tls/client.pem" TEST_TLS_ONLY=1
export SERVER_JVMFLAGS=-Dcom.sun.net.ssl.checkRevocation=true

# The helpers for ensembles use this function.
mode_of () {
	if test -n "${TEST_TLS_ONLY-}"
	then
		tls_word "$(cat "$1/port")" srvr client
	else
		four_letter "$(cat "$1/port")" srvr
	fi | sed -n 's/^Mode: //p'
}

cli () {
	ZKCLI_AUTH=digest:super:secret timeout 60 "$builddir/zkcli" -q \
		-client-configuration client.properties -server "$(address_of "$(leader)")" "$@"
}

# issue NAME PURPOSE
issue () {
	printf '%s\n' "extendedKeyUsage=$2" subjectAltName=DNS:localhost,IP:127.0.0.1 \
		"crlDistributionPoints=URI:http://127.0.0.1:$crl_port/ca.der" >tls/extensions &&
	make_certificate "$1" "" -extfile tls/extensions
}

# stores PREFIX
stores () {
	tls_lines "$1" server && echo "$1client.keyStore.location=$TEST_WORK/tls/member.pem"
}

# listening N: the TCP ports on which that server listens, except its quorum and election ports.
listening () {
	ss -H -l -t -n -p | grep "pid=$(cat "$1/pid")," | awk '{ sub(/.*:/, "", $4); print $4 }' |
		grep -v -x -e "$(cat "$1/quorum_port")" -e "$(cat "$1/election_port")"
}

all_are_secure () {
	for secure_at in $members
	do
		serves "$secure_at" &&
		test_equal "$(cat "$secure_at/port")" "$(listening "$secure_at")" &&
		! tls_word "$(cat "$secure_at/port")" ruok revoked || return 1
	done
}

replace () {
	stop_member "$1" &&
	start_member "$2" "$1" &&
	all_are_secure
}

# move N: a reconfig gives that server another TLS port, and every server stores all the lines.
move () {
	sed -i "/^server.$1=/s/:[0-9]*\$/:$(cat "$1/next_port")/" servers.cfg &&
	cli reconfig -add "$(line_of "$1")" &&
	mv "$1/next_port" "$1/port" &&
	for move_at in $members
	do
		wait_for 30 "grep ^server \"\$(sed -n 's/^dynamicConfigFile=//p' $move_at/zoo.cfg)\" |
			cmp - servers.cfg" || return 1
	done &&
	all_are_secure
}

# For as long as the load runs, the revoked certificate keeps asking all servers for a session.
cat >intruder.py <<\END
import signal, socket, ssl, struct, sys, time
context = ssl.create_default_context(cafile="tls/ca.pem")
context.load_cert_chain("tls/revoked.pem")
signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
while True:
    for member in "123":
        try:
            port = int(open(member + "/port").read())
            with socket.create_connection(("127.0.0.1", port), 2) as plain:
                with context.wrap_socket(plain, server_hostname="localhost") as link:
                    link.sendall(struct.pack(">iiqiqi", 45, 0, 0, 30000, 0, 16) + bytes(17))
                    print("admitted" if link.recv(99) else "refused", flush=True)
        except ssl.SSLError:
            print("refused", flush=True)
        except OSError:
            pass
        time.sleep(0.05)
END

test_expect_success 'three Apache servers with single-purpose certificates and a CRL' - <<\EOT
	make_authority && free_port && crl_port=$ret_port &&
	issue server serverAuth && issue member clientAuth &&
	issue client clientAuth && issue revoked clientAuth &&
	openssl ca -config tls/ca.cnf -revoke tls/revoked.crt &&
	openssl ca -config tls/ca.cnf -gencrl | openssl crl -outform DER -out tls/ca.der &&
	mkdir web && launch web "$PYTHON" -m http.server --bind 127.0.0.1 --directory tls "$crl_port" &&
	printf 'zookeeper.%s\n' client.secure=true "ssl.client.keyStore.location=$TEST_TLS" \
		"ssl.trustStore.location=$PWD/tls/ca.pem" >client.properties &&
	client_parts=yes make_ensemble 3 reconfigEnabled=true sslQuorum=true $(stores ssl.) \
		$(stores ssl.quorum.) "DigestAuthenticationProvider.superDigest=$super" &&
	sed -i -e '/^clientPort=/d' -e '/^server\./s/;/;;/' servers.cfg ?/zoo.cfg &&
	start_member apache 1 2 3 &&
	all_are_secure &&
	mkdir intruder && launch intruder "$PYTHON" intruder.py &&
	for member in $members
	do
		free_port && echo $ret_port >$member/next_port &&
		hosts="$hosts 127.0.0.1:$ret_port" || return 1
	done &&
	start_load 4
EOT

test_expect_success 'the strict check passes on each' - <<\EOT
	for member in $members
	do
		"$builddir/zkfsd" --check --strict $member/zoo.cfg || return 1
	done
EOT

test_expect_success "Apache's leader moves the port of a zkfsd" - <<\EOT
	first=$(leader) && second=$(all_but $first | head -n 1) && third=$(all_but $first | tail -n 1) &&
	replace $second zkfsd &&
	move $second &&
	test_equal $first "$(leader)"
EOT

test_expect_success "a zkfsd leader moves the port of Apache's server, which restarts with it" - <<\EOT
	replace $third zkfsd &&
	replace $first apache &&
	test_equal zkfsd "$(cat "$(leader)/kind")" &&
	move $first &&
	replace $first apache
EOT

test_expect_success 'all are zkfsd, and then Apache servers again' - <<\EOT
	replace $first zkfsd &&
	was=$(leader) &&
	for member in $(all_but $was) $was
	do
		replace $member apache || return 1
	done
EOT

test_expect_success 'no write or session is lost, and the revoked certificate never had a session' - <<\EOT
	end_load &&
	test_equal 0 "$(loaded expired)" &&
	hosts=$(address_of $members) &&
	prove_load &&
	stop_server intruder &&
	test_equal refused "$(sort -u intruder/log)"
EOT

test_expect_success 'zkcli lets a plain ensemble with Apache 3.10 get its first TLS port' - <<\EOT
	stop_ensemble && rm -r 1 2 3 &&
	unset TEST_TLS_ONLY &&
	client_parts=yes make_ensemble 2 reconfigEnabled=true $(stores ssl.) \
		"DigestAuthenticationProvider.superDigest=$super" &&
	launch_member apache 1 && start_member zkfsd 2 && serves 1 &&
	free_port && : >client.properties &&
	cli reconfig -add "$(line_of 1);$ret_port" &&
	wait_for 30 "grep ';0.0.0.0:$ret_port' 1/zoo.cfg.dynamic.*[0-9a-f]"
EOT

test_done
