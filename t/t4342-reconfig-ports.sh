#!/bin/sh
test_description='a reconfig explains its refusals, opens no plain port, and leaves servers able to start'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without KAZOO,OPENSSL

# ask N ARGUMENT...: zkcli reconfig at that member.
ask () {
	ask_at=$(address_of "$1") &&
	shift &&
	ZKCLI_AUTH=digest:super:secret timeout 60 "$builddir/zkcli" -q -server "$ask_at" reconfig "$@"
}

bare () {
	line_of "$1" | sed 's/;.*//'
}

# has_stored N LINE
has_stored () {
	wait_for 30 "grep -Fx '$2' \"\$(sed -n 's/^dynamicConfigFile=//p' $1/zoo.cfg)\""
}

restart () {
	stop_member "$1" && launch_member zkfsd "$1" &&
	wait_while_alive "$(cat "$1/pid")" 40 "'$builddir/zkfsd' --status $1/zoo.cfg"
}

# Server 3 leads. Server 2 has both kinds of client port, and the observer 4 is TLS-only.
test_expect_success 'a TLS-only server is added without a client port' - <<\EOT
	make_authority && make_certificate server &&
	observers=4 client_parts=yes &&
	make_ensemble 4 reconfigEnabled=true "DigestAuthenticationProvider.superDigest=$super" &&
	sed -i '/^server.4/s/;.*//' servers.cfg &&
	sed -i '/^clientPort=/d' ?/zoo.cfg &&
	for member in 2 4
	do
		free_port && echo "$ret_port" >$member/secure &&
		{ tls_lines && echo "secureClientPort=$ret_port"; } >>$member/zoo.cfg || return 1
	done &&
	free_port && admin=$ret_port &&
	sed -i "s/^admin.enableServer.*/admin.serverPort=$admin/" 2/zoo.cfg &&
	configure 1 1 2 3 && configure 2 1 2 3 && configure 3 1 2 3 && configure 4 1 2 3 4 &&
	start_member zkfsd 1 2 3 &&
	let_lead 3 &&
	launch_member zkfsd 4 &&
	ask 1 -add "$(bare 4)" &&
	has_stored 4 "$(bare 4)"
EOT

test_expect_success 'a refusal has its reason, at the leader and at a follower' - <<\EOT
	for member in 1 3
	do
		test_fails_with "server.5: 'x' is not a valid election port" ask $member -add 5=localhost:1:x &&
		test_fails_with "server.5: the role is 'a?b'" ask $member -members "$(printf 'server.5=localhost:1:2:a\033b')" &&
		test_fails_with "'x' is not a server ID" ask $member -remove x &&
		test_fails_with 'needs standaloneEnabled=false' ask $member -remove 1,2 &&
		test_fails_with 'also its quorum or election port' ask $member -add '5=localhost:1:2;2' &&
		test_fails_with "leader's clientPort" ask $member -add "5=127.0.0.1:1:$(cat 3/port)" &&
		test_fails_with 'the new line needs one too' ask $member -add "$(bare 1)" || return 1
	done &&
	test_status 1 ask 1 -remove 1,2 &&
	wait_for 10 "grep 'reconfig was refused: a single voter' 3/log"
EOT

stays_tls_only () {
	free_port && plain=$ret_port &&
	ask 1 -add "$(bare 4);$plain" &&
	has_stored 4 "$(bare 4);0.0.0.0:$plain" &&
	wait_for 10 "grep 'stays TLS-only and ignores port $plain' 4/log" &&
	! four_letter "$plain" ruok &&
	restart 4 &&
	! four_letter "$plain" ruok
}

test_expect_success 'a TLS-only server ignores a plain port, also after a restart' '
	stays_tls_only &&
	ask 1 -members "$(line_of 1),$(line_of 2),$(line_of 3),$(bare 4)" &&
	has_stored 4 "$(bare 4)" &&
	! grep "client port: closed" 4/zoo.cfg.dynamic.*
'

test_expect_success 'a server keeps a plain port that is only in its line, beside a secure one' '
	restart 2 && serves 2
'

test_expect_success 'a server that is given another of its ports or a foreign address starts at its old port' - <<\EOT
	for client in "0.0.0.0:$(cat 2/secure)" "0.0.0.0:$admin" "192.0.2.1:$(cat 2/port)"
	do
		ask 1 -add "$(bare 2);$client" &&
		has_stored 2 "$(bare 2);$client" &&
		restart 2 && serves 2 || return 1
	done &&
	test_grep "keeps port $(cat 2/port)" 2/log
EOT

test_expect_success 'a voter whose secure port becomes its election port keeps running, and starts' - <<\EOT
	line=$(line_of 2 | sed "s/:$(cat 2/election_port):/:$(cat 2/secure):/") &&
	ask 1 -add "$line" &&
	has_stored 2 "$line" &&
	serves 2 && restart 2 &&
	test_grep "client port $(cat 2/secure) is closed" 2/log &&
	ask 1 -add "$(line_of 2)" &&
	has_stored 2 "$(line_of 2)" &&
	restart 2 &&
	tls_word "$(cat 2/secure)" ruok server
EOT

status_at () {
	"$builddir/zkcli" -server "$(address_of "$1")" status | tr -s ' \n' ' '
}

test_expect_success 'a voter whose new election port is taken warns, and moves once it is free' - <<\EOT
	line=$(line_of 1 | sed "s/:$(cat 1/election_port):/:$(cat 4/secure):/") &&
	ask 3 -add "$line" &&
	wait_for 30 "status_at 3 | grep 'port $(cat 4/secure): .* before a restart'" &&
	serves 1 &&
	stop_member 4 &&
	wait_for 30 "grep 'listens for elections at .*$(cat 4/secure)' 1/log" &&
	wait_for 30 "status_at 3 >said; grep leader said && ! grep 'before a restart' said" &&
	ask 3 -add "$(line_of 1)" &&
	has_stored 1 "$(line_of 1)" &&
	launch_member zkfsd 4
EOT

test_expect_success "stored lines that only the leader's settings allow do not prevent a start" - <<\EOT
	for lines in "$(line_of 1) server.2=127.0.0.1:1:2|127.0.0.2:1:2" "$(line_of 1) $(bare 4)"
	do
		printf '%s\n' $lines | tee members.written >members.100000001 &&
		for file in written 100000001
		do
			sed "/^dynamicConfigFile=/s,=.*,=members.$file," 1/zoo.cfg >$file.cfg
		done &&
		test_status 2 "$builddir/zkfsd" --check written.cfg &&
		"$builddir/zkfsd" --check 100000001.cfg || return 1
	done
EOT

test_expect_success 'a server whose line loses its only client port keeps that port' - <<\EOT
	ask 3 -members "$(bare 1),$(line_of 2),$(line_of 3),$(bare 4)" &&
	has_stored 1 "$(bare 1)" &&
	restart 1 && serves 1
EOT

test_expect_success 'a server with a secure port warns when its line loses the plain one' - <<\EOT
	ask 3 -members "$(bare 1),$(bare 2),$(line_of 3),$(bare 4)" &&
	wait_for 10 "grep 'port $(cat 2/port) closes at the next restart' 2/log" &&
	ask 3 -add "$(line_of 2)" &&
	has_stored 2 "$(line_of 2)"
EOT

# lead_by KIND: server 3 is of that kind, and leads.
lead_by () {
	members='1 2 3' &&
	stop_member 3 && rm -rf 3/data/zkfs-1 3/data/version-2 &&
	start_member "$1" 3 &&
	let_lead 2 &&
	test_fails_with 'is its secureClientPort' ask 1 -add "$(bare 2);$(cat 2/secure)" &&
	test_fails_with 'gave no reason' ask 3 -remove 1,2 &&
	let_lead 3
}

test_expect_success APACHE "a server stays TLS-only under Apache's leader" '
	lead_by apache && stays_tls_only
'

test_expect_success 'clientPort opens the plain port at its own address, until the key is removed' - <<\EOT
	stays_tls_only &&
	printf '%s\n' "clientPort=$plain" clientPortAddress=127.0.0.1 >>4/zoo.cfg &&
	restart 4 && restart 4 &&
	test_equal imok "$(four_letter "$plain" ruok)" &&
	! grep "port $plain of all addresses" 4/log &&
	sed -i /^clientPort/d 4/zoo.cfg &&
	restart 4 &&
	! four_letter "$plain" ruok
EOT

test_expect_success 'no member gets the quorum port of another, but old duplicates can be repaired' - <<\EOT
	members='1 2 3 4' && stop_ensemble && rm -r 1 2 3 4 &&
	make_ensemble 2 reconfigEnabled=true "DigestAuthenticationProvider.superDigest=$super" \
		server.5=localhost:1:2:observer server.6=localhost:1:2:observer \
		server.7=localhost:1:2:observer &&
	start_member zkfsd 1 2 &&
	taken='has the host and quorum port of server' &&
	test_fails_with "server.8 $taken" ask 1 -add 8=LocalHost:1:3:observer &&
	test_fails_with "server.5 $taken.2" ask 1 -add "5=127.0.0.1:$(cat 2/quorum_port):2:observer" &&
	test_fails_with "server.8 $taken.2" ask 1 -members \
		"$(line_of 1),$(line_of 2),server.8=127.0.0.1:$(cat 2/quorum_port):2:observer" &&
	ask 1 -remove 7 &&
	ask 1 -add 6=127.0.0.2:1:2:observer &&
	ask 1 -add 5=0.0.0.0:1:2:observer,6=0.0.0.0:1:2:observer
EOT

test_done
