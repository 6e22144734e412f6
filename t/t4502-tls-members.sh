#!/bin/sh
test_description='TLS between servers while the members change: joining servers, moved ports, absolute names'
. "${srcdir:-$(dirname "$0")/..}/t/lib/names.sh"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OWN_NAMES,KAZOO,OPENSSL

# Every connection comes from 127.0.0.1, and every server line ends its name in a dot.
test_expect_success 'a server with a certificate for its name alone starts' '
	start_names &&
	make_authority &&
	client_parts=yes make_ensemble 3 sslQuorum=true reconfigEnabled=true \
		standaloneEnabled=false "DigestAuthenticationProvider.superDigest=$super" &&
	name_members . &&
	for at in 1 2 3
	do
		set_name zk$at.test 127.0.0.1 &&
		make_certificate $at DNS:zk$at.test &&
		tls_lines ssl.quorum. $at >>$at/zoo.cfg || return 1
	done &&
	configure 1 1 && configure 2 1 2 && configure 3 1 2 3 &&
	start_member zkfsd 1
'

# is_refused TEXT: server 2 starts, server 1 refuses it with TEXT, and it does not serve.
is_refused () {
	launch_member zkfsd 2 &&
	wait_for 20 "grep \"refused: .*$1\" 1/log" &&
	test -z "$(mode_of 2)" &&
	stop_member 2 &&
	! grep "server 2 is not configured" 1/log
}

test_expect_success 'a joining server is refused if the name in its certificate is at another address' '
	set_name other.test 127.0.0.9 &&
	make_certificate 2 DNS:other.test &&
	is_refused "is not valid for 127.0.0.1 ("
'

test_expect_success 'it is refused if that name does not resolve, and the log says so' '
	make_certificate 2 DNS:nowhere.test &&
	is_refused "its name nowhere.test can.t be resolved"
'

test_expect_success 'a common name is not looked up if the certificate has other names' '
	subject=/CN=zk2.test make_certificate 2 "DNS:*.other.test" &&
	unset subject &&
	is_refused "CN=zk2.test, is not valid for 127.0.0.1"
'

test_expect_success 'it is refused if another authority has signed its certificate' '
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=own \
		-addext subjectAltName=DNS:zk2.test -keyout own.key -out own.crt &&
	cat own.key own.crt >tls/2.pem &&
	is_refused "self-signed"
'

test_expect_success 'it joins if one of its names resolves to its address, even slowly' '
	make_certificate 2 DNS:nowhere.test,DNS:other.test,DNS:zk2.test &&
	dns_is 0.3 &&
	start_member zkfsd 2 &&
	dns_is up &&
	reconfigure 1 "$(line_of 2)" "" &&
	start_member zkfsd 3 &&
	reconfigure 1 "$(line_of 3)" "" &&
	all_have_voters "1 2 3" "1 2 3"
'

# greets PORT: the port answers a TLS handshake with a certificate.
greets () {
	timeout 10 openssl s_client -connect "127.0.0.1:$1" -CAfile tls/ca.pem -cert tls/3.pem \
		</dev/null 2>&1 | grep "^subject="
}

# move_election_port N: by reconfig. Sets ret_port.
move_election_port () {
	free_port &&
	reconfigure 3 "$(line_of "$1" | sed "s/:$(cat "$1/election_port"):/:$ret_port:/")" ""
}

test_expect_success 'an election port that moves still speaks TLS, and a restarted member returns' '
	for at in 1 2
	do
		move_election_port $at &&
		wait_for 20 "greets $ret_port" &&
		wait_for_modes 1 2 3 || return 1
	done &&
	stop_member 3 &&
	start_member zkfsd 3
'

test_expect_success 'a port that has moved refuses plain text' '
	! grep "does not use TLS" 2/log &&
	wait_for 20 "four_letter $ret_port plain; grep \"does not use TLS\" 2/log"
'

test_expect_success 'a server whose port moves does not wait for a silent name server' '
	has_answers "$(cat 3/pid)" &&
	dns_is silent &&
	began=$(now_ms) &&
	move_election_port 3 &&
	wait_for 20 "greets $ret_port" &&
	test_took_less_than 20000 "$began" &&
	stop_ensemble
'

test_done
