#!/bin/sh
test_description='the view of an ensemble with enforced logins, with TLS alone, and beside Apache'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/tls.sh"
test_with_recent_apache

ok='in sync'

test_expect_success 'enforced authentication hides the members from a client without a login' '
	make_watched 3 enforce.auth.enabled=true enforce.auth.schemes=digest &&
	echo "4lw.commands.whitelist=*" >>1/zoo.cfg &&
	echo "4lw.commands.whitelist=ensv" >>2/zoo.cfg &&
	start_member zkfsd 1 2 3 &&
	wait_for 30 "status_at 2 && test \$status = 0" &&
	status_at 1 && test_equal 1 $status &&
	says "enforces authentication" &&
	! grep "$(cat 2/quorum_port)" out &&
	as_super 1 status &&
	grep "$(cat 2/quorum_port)" out
'

test_expect_success OPENSSL 'with TLS alone it works, also without a quorum' '
	make_authority && make_certificate server && make_certificate client &&
	make_watched 3 sslQuorum=true $(tls_lines) $(tls_lines ssl.quorum.) \
		enforce.auth.enabled=true enforce.auth.schemes=x509 &&
	sed -i s/^clientPort/secureClientPort/ [123]/zoo.cfg &&
	test_when_finished "unset CLIENT_JVMFLAGS" &&
	export CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true $(tls_lines -Dzookeeper.ssl. client)" &&
	launch_zkfsd 1 2 3 &&
	all_say "1 2 3" healthy 1 "$ok" "$ok" "$ok" &&
	kill_member 2 && kill_member 3 &&
	all_say 1 "not serving" - looking unreachable unreachable
'

# Server 3 is Apache's. It leads first, then follows.
test_expect_success APACHE 'beside Apache, what is not known is unknown' - <<\EOT
	make_watched 3 &&
	launch_member apache 3 &&
	wait_for 60 "status_at 3 && says \"accepts no writes\"" &&
	start_member zkfsd 1 2 && serves 3 &&
	let_lead 3 &&
	all_say 1 unknown - "follower:$ok" unknown leader:serving &&
	status_at 3 && test_equal 1 $status &&
	grep "^-  *leader  *yes  *serving  *0x" out &&
	test_fails_with "does not offer handovers" as_super 1 handover &&
	kill_member 3 &&
	wait_for_modes 1 2 &&
	test_status 1 "$zkcli" -server "$(address_of 3),$(address_of 1)" status &&
	start_member apache 3 &&
	all_say "1 2" healthy 1 "$ok" "$ok" "follower:$ok" &&
	status_at 1 && grep "^3 .*Apache" out &&
	test_fails_with "cannot take over" as_super 1 handover 3 &&
	test_fails_with "connect to a member that" as_super 3 handover 1 &&
	hand_over 1 && hand_over 2 && hand_over 1 &&
	all_say "1 2" healthy 1 "leader:$ok" "follower:$ok" "follower:$ok" &&
	as_super 3 create /through-3 &&
	! grep -i "unknown packet\|unexpected quorum packet\|Len error\|frame of more than" 3/log
EOT

test_done
