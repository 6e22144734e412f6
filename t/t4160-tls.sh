#!/bin/sh
test_description='servers that speak TLS to each other: with Apache, with who may not, and from plain to TLS under load'
: "${TEST_TIMEOUT:=400}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without KAZOO,OPENSSL

test_expect_success 'certificates' '
	make_authority &&
	for name in 1 2 3 client
	do
		make_certificate $name || return 1
	done &&
	make_certificate elsewhere "DNS:*.elsewhere.invalid"
'

# own_stores N...: each has its own certificate.
own_stores () {
	for own_at
	do
		tls_lines ssl.quorum. "$own_at" >>"$own_at/zoo.cfg" || return 1
	done
}

test_expect_success APACHE 'servers of both kinds are one ensemble, whoever leads' '
	make_ensemble 3 sslQuorum=true &&
	own_stores 1 2 3 &&
	launch_member apache 3 &&
	start_member zkfsd 1 2 &&
	serves 3 &&
	for at in 2 3
	do
		let_lead $at &&
		for writer in 1 2 3
		do
			zk_at $writer create /by-$writer-with-$at x || return 1
		done
	done &&
	same_trees &&
	never_a_mismatch
'

test_expect_success APACHE 'who has the certificate of another host, or none, takes no part' '
	stop_member 1 &&
	cp 1/zoo.cfg 1/before.cfg &&
	sed -i "s|tls/1.pem|tls/elsewhere.pem|" 1/zoo.cfg &&
	launch_member zkfsd 1 &&
	wait_for 20 "grep \"CN=elsewhere,O=Example, is not valid for 127.0.0.1\" 2/log" &&
	sed "/^ssl/d" 1/before.cfg >1/zoo.cfg &&
	stop_member 1 &&
	launch_member zkfsd 1 &&
	wait_for 20 "grep \"does not use TLS\" 2/log" &&
	test -z "$(mode_of 1)" &&
	zk_at 2 create /without-1 x &&
	stop_member 1 &&
	cp 1/before.cfg 1/zoo.cfg &&
	start_member zkfsd 1 &&
	same_trees &&
	stop_ensemble
'

# change N COMMAND...: it is restarted, COMMAND edits its configuration, and it serves again.
change () {
	change_at=$1
	shift
	stop_member "$change_at" &&
	"$@" &&
	start_member zkfsd "$change_at" &&
	wait_for 30 "test -n \"\$(leader)\""
}

take_both () {
	printf "%s\n" portUnification=true client.portUnification=true >>"$1/zoo.cfg" &&
	tls_lines ssl. "$1" >>"$1/zoo.cfg" &&
	own_stores "$1"
}

take_tls_alone () {
	sed -i -e "/portUnification/d" -e "s/^clientPort=/secureClientPort=/" "$1/zoo.cfg"
}

# A port that takes TLS alone is asked by it.
four_letter () {
	if grep -qs "^secureClientPort=$1$" ./*/zoo.cfg
	then
		tls_word "$1" "$2" client
	else
		timeout 5 bash -c 'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf %s "$1" >&3 && cat <&3' \
			"$1" "$2"
	fi
}

test_expect_success 'a running ensemble goes from plain to TLS, with its clients, and loses nothing' '
	rm -rf 1 2 3 &&
	make_ensemble 3 &&
	start_member zkfsd 1 2 3 &&
	export TEST_TLS="$TEST_WORK/tls/client.pem" &&
	start_load 4 &&
	for at in 1 2 3
	do
		change $at take_both $at || return 1
	done &&
	kill -s USR1 "$load_pid" &&
	for at in 1 2 3
	do
		change $at sed -i "\$a sslQuorum=true" $at/zoo.cfg || return 1
	done &&
	for at in 1 2 3
	do
		change $at take_tls_alone $at || return 1
	done &&
	end_load &&
	test "$(loaded acknowledged)" -gt 100 &&
	test "$(loaded expired)" = 0 &&
	prove_load &&
	never_a_mismatch &&
	test_fails_with "" env -u TEST_TLS "$PYTHON" "$srcdir/t/lib/zk.py" "$(address_of 1)" ls / &&
	stop_ensemble
'

test_done
