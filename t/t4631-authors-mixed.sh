#!/bin/sh
test_description='the callers of writes in an ensemble: with TLS, the last release and Apache'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/authors.sh"
test_with_recent_apache
test_skip_file_without FUSE,ROOT,OPENSSL

on () {
	server_addr=$(address_of "$1")
}

# writes_through N PATH: zkcli and a mount write to that member through the tap.
writes_through () {
	start_tap "$(cat "$1/port")" &&
	(server_addr=$tap_addr && cli create "$2" old) &&
	mount_for_now m "" "$tap_addr" &&
	echo cut-here | tee "m$2" &&
	test_equal cut-here "$(cat "m$2")"
}

test_expect_success 'every member knows the caller of a write through any other' '
	make_authority && make_certificate server &&
	SERVER_JVMFLAGS=-Dzookeeper.$super_digest &&
	observers=4 &&
	make_ensemble 4 "$super_digest" &&
	free_port && secure_port=$ret_port &&
	{ echo "secureClientPort=$secure_port" && tls_lines; } >>4/zoo.cfg &&
	start_member zkfsd $members &&
	for writer in $members
	do
		on $writer && cli create /$writer || return 1
		for reader in $members
		do
			on $reader && has_callers /$writer "create root zkcli" || return 1
		done
	done
'

test_expect_success 'with TLS, a caller is beside the name of the certificate' '
	{ echo zookeeper.client.secure=true && tls_lines zookeeper.ssl.; } >client.properties &&
	server_addr=localhost:$secure_port &&
	cli -client-configuration client.properties create /tls &&
	on 1 && as super log /tls >out &&
	test_grep "as x509:CN=server,O=Example (claims host $host user root program zkcli)$" out
'

test_expect_success RELEASED 'a follower of the last release is sent no caller, and shows none as an id' '
	stop_member 2 && start_member released 2 && let_lead 3 &&
	writes_through 2 /through-old &&
	! grep -a zkcaller tap/requests &&
	on 3 && as alice create /beside-old &&
	has_callers /beside-old "create root zkcli" &&
	on 2 && as super log /beside-old >out &&
	test_grep "from 127.0.0.1 as digest:alice$" out &&
	as super log /1 >out &&
	test_grep "create .* from 127.0.0.1$" out
'

test_expect_success RELEASED 'as the leader it ignores callers, and its history opens again' '
	let_lead 2 &&
	writes_through 1 /under-old &&
	on 1 && has_callers /under-old "create None None" "setData None None" &&
	stop_member 2 && start_member zkfsd 2 &&
	on 2 && has_callers /1 "create root zkcli" &&
	has_callers /beside-old "create None None"
'

test_expect_success APACHE 'Apache as a follower is sent no caller by clients, and follows' '
	stop_member 2 && start_member apache 2 && let_lead 3 &&
	on 1 && cli create /beside-apache x && has_callers /beside-apache "create root zkcli" &&
	writes_through 2 /through-apache &&
	cat m/beside-apache &&
	! grep -a zkcaller tap/requests
'

test_expect_success APACHE 'nor as the leader, also by a session that has sent callers before' '
	start_tap "$(cat 1/port)" &&
	mount_for_now m timeout=10 "$tap_addr" &&
	mkdir m/before && grep -aq zkcaller tap/requests &&
	let_lead 2 &&
	: >tap/requests &&
	wait_for 30 "mkdir m/after" &&
	(server_addr=$tap_addr && cli create /under-apache) &&
	! grep -a zkcaller tap/requests &&
	never_a_mismatch
'

test_done
