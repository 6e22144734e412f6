#!/bin/sh
test_description='zkfsd-operations(7) adds TLS and SASL to a running ensemble, and renews a certificate'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without OPENSSL,FUSE

page=zkfsd-operations.7

localize () {
	sed "s,/etc/zkfs,$PWD/$host,g; s|DNS:zk[123]|DNS:localhost,IP:127.0.0.1|; s, /zk\$, $PWD/zk,
		s,-q create,-server $(address_of 1) &,; s,zk1:2281,127.0.0.1:2281,
		s,2281,$(cat "$host/secure_port"),"
}

# round SED-SCRIPT: edits each configuration, and restarts one server after the other.
round () {
	for round_at in $members
	do
		sed -i -e "$1" "$round_at/zoo.cfg" &&
		on "$round_at" "zkServer.sh restart" &&
		wait_for_modes $members || return 1
	done
}

# step HEADING NUMBER: the sed command for that item of the subsection's numbered list.
step () {
	awk -v heading=".Ss $1" '/^\.S[sh] / { is_inside = $0 == heading } is_inside' "$srcdir/src/man/$page" |
	sed -n '/^\.Bl -enum/,/^\.El/ { /^Add$/ { n; s/^\.Li \(.*\) \.$/$a \1/p; }
		/^Remove$/ { n; s,^\.Li \(.*\) \.$,/^\1$/d,p; }; }' |
	sed -n "$2p"
}

test_expect_success 'an ensemble without any protection' '
	make_ensemble 3 &&
	install "$builddir/zkfsd" $members &&
	for host in $members
	do
		free_port && echo "$ret_port" >"$host/secure_port" || return 1
	done &&
	each "zkServer.sh start" $members &&
	wait_for_modes $members &&
	"$builddir/zkcli" -q -server "$(address_of 1)" create /value before &&
	mkdir zk
'

# The two procedures are independent, so they share their restarts here.
test_expect_success 'Enable TLS and Enable SASL: the servers' '
	run_example "Enable TLS" 1 &&
	for host in $members
	do
		cp ca.pem "$host/" && cp "zk$host.pem" "$host/server.pem" &&
		example "Enable SASL" 1 >"$host/jaas.conf" &&
		{ example "Enable TLS" 2 && example "Enable SASL" 2; } | localize >>"$host/zoo.cfg" ||
			return 1
	done &&
	for number in 1 2 3
	do
		round "$(step "Enable SASL" $number; step "Enable TLS" $number)" || return 1
	done &&
	test_grep "^sslQuorum=true" 1/zoo.cfg &&
	test_grep "^quorum.auth.serverRequireSasl=true" 1/zoo.cfg &&
	! grep portUnification 1/zoo.cfg
'

test_expect_success 'Enable TLS: a client and a mount' '
	host=1 &&
	example "Enable TLS" 3 >client.properties &&
	run_example "Enable TLS" 4 >out &&
	test_grep "x509: CN=app" out &&
	test_equal before "$(cat zk/value)" &&
	unmount zk
'

test_expect_success 'Enable SASL: a client and a mount' '
	example "Enable SASL" 3 >app.jaas &&
	run_example "Enable SASL" 4 &&
	"$builddir/zkfs" -o sasl,jaas=app.jaas "$(address_of 1)" zk &&
	test_equal secret "$(cat zk/private)" &&
	unmount zk &&
	test_fails_with "Insufficient permission" "$builddir/zkcli" -q -server "$(address_of 1)" get /private
'

test_expect_success 'Renew a certificate that has expired, without a restart' '
	make_authority &&
	cp ca.pem ca.key tls/ &&
	make_certificate old "" $expired &&
	mv tls/old.pem 1/server.pem &&
	test_fails_with "certificate has expired" tls_word "$(cat 1/secure_port)" ruok ../app &&
	cp zk1.pem 1/server.pem.new &&
	follow "Renew a certificate" 2 &&
	test_equal imok "$(tls_word "$(cat 1/secure_port)" ruok ../app)"
'

test_done
