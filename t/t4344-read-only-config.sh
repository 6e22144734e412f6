#!/bin/sh
test_description='members that are stored in dataDir, because zoo.cfg is read-only and so has outdated lines'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without ROOT,KAZOO,MOUNT_NAMESPACE,TMPFS

# lose N...: these members, which are down, lose all of dataDir but myid.
lose () {
	for lose_at
	do
		find "/mnt/$lose_at" -mindepth 1 ! -name myid -delete || return 1
	done
}

stop () {
	for stop_each
	do
		stop_member "$stop_each" || return 1
	done
}

newest_in () {
	printf '%s\n' "$1"/zoo.cfg.dynamic.[0-9]*[0-9a-f] | tail -n 1
}

# form_with_value N...: these members start, are the voters, and have the data.
form_with_value () {
	start_member zkfsd "$@" && all_have_voters "$*" "$*" && all_have /value kept "$@"
}

# The test's own directory may be closed to other users, so the servers' files are in /mnt.
launch_zkfsd () {
	install -m 644 "$1/zoo.cfg" "/mnt/etc/$1" &&
	launch "$1" "$builddir/zkfsd" -f "/mnt/etc/$1/zoo.cfg"
}

test_expect_success 'three servers run as a user who cannot write their zoo.cfg' - <<\EOT
	mount -n -t tmpfs -o mode=755 none /mnt &&
	make_ensemble 5 runAs=nobody reconfigEnabled=true standaloneEnabled=false quorumListenOnAllIPs=true \
		"DigestAuthenticationProvider.superDigest=$super" &&
	for member in $members
	do
		install -d /mnt/etc/$member &&
		mv $member/data /mnt/$member && chown -R nobody /mnt/$member &&
		sed -i "s,^dataDir=.*,dataDir=/mnt/$member," $member/zoo.cfg &&
		configure $member $(seq $((member > 3 ? member : 3))) || return 1
	done &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 create /value kept
EOT

test_expect_success 'a member that has just started is added, and no client is disconnected' - <<\EOT
	launch_member zkfsd 4 &&
	zk_at 1 run "$(line_of 4)" $(address_of 1 2 3 4) <<-\EOF &&
		from kazoo.client import KazooClient
		clients, changes = [KazooClient(address) for address in args[1:]], []
		for client in clients[:3]:
		    client.start()
		    client.add_listener(changes.append)
		zk.add_auth("digest", "super:secret")
		zk.reconfig(joining=args[0], leaving=None, new_members=None)
		clients[3].start(40)
		for client in clients:
		    client.set("/value", b"kept")
		assert not changes, changes
	EOF
	all_have_voters '1 2 3 4' '1 2 3 4'
EOT

test_expect_success 'a new server restarts before it is added, and is added while it is down' - <<\EOT
	start_member zkfsd 5 &&
	stop 5 && start_member zkfsd 5 &&
	all_have_voters '1 2 3 4' '1 5' &&
	stop 5 &&
	reconfigure 1 "$(line_of 5)" '' &&
	start_member zkfsd 5 &&
	wait_for 30 'test "$(mode_of 5)" = follower' &&
	all_have_voters '1 2 3 4 5' "$members"
EOT

test_expect_success 'a member is removed, restarts without a vote, and can be added again' - <<\EOT
	let_lead 5 &&
	reconfigure 1 '' 3 &&
	all_have_voters '1 2 4 5' "$members" &&
	stop 3 && start_member zkfsd 3 &&
	all_have_voters '1 2 4 5' "$members" &&
	reconfigure 1 "$(line_of 3)" '' &&
	wait_for 30 'test "$(mode_of 3)" = follower' &&
	all_have_voters '1 2 3 4 5' "$members"
EOT

test_expect_success 'a member whose dataDir is emptied while it runs stores the members again' - <<\EOT
	stored=$(newest_in /mnt/2) && { rm -rf /mnt/2/* || rm -rf /mnt/2/*; } &&
	wait_for 30 'grep "was repaired" 2/log' && test -s "$stored" &&
	kill_member 2 && start_member zkfsd 2 && all_have_voters '1 2 3 4 5' "$members"
EOT

test_expect_success 'a removed server does not pass its own line to a member that missed the removal' - <<\EOT
	stop 2 &&
	reconfigure 1 '' 3 &&
	all_have_voters '1 2 4 5' '1 3' &&
	stop 3 1 4 5 &&
	launch_member zkfsd 3 && launch_member zkfsd 2 &&
	wait_for 30 'cmp "$(newest_in /mnt/2)" "$(newest_in /mnt/1)"' &&
	stop 3 &&
	start_member zkfsd 1 4 5
EOT

test_expect_success 'an emptied member finds a leader that its lines lack' - <<\EOT
	stop 1 && lose 1 &&
	start_member zkfsd 1 &&
	all_have_voters '1 2 4 5' 1 &&
	all_have /value kept 1
EOT

test_expect_success '--recover works when the others have only their outdated lines' - <<\EOT
	zkfsd --backup backup 2/zoo.cfg &&
	for survivor in 1 5
	do
		stop 1 2 4 5 && lose $(all_but $survivor) &&
		zkfsd --recover $survivor/zoo.cfg >said &&
		test_grep "members are in /mnt/$survivor/zoo.cfg.dynamic" said &&
		form_with_value 1 2 4 5 || return 1
	done
EOT

test_expect_success '--restore works while one server still has the members' - <<\EOT
	for restored in 4 1 '1 2 4 5'
	do
		zk_at 1 set /value later &&
		stop 1 2 4 5 && lose 1 2 5 && rm -r /mnt/4/zkfs-1 || return 1
		for member in $restored
		do
			zkfsd --restore backup $member/zoo.cfg || return 1
		done
		form_with_value 1 2 4 5 || return 1
	done
EOT

test_expect_success 'a recovery drops a machine that is not replaced' - <<\EOT
	stop 1 2 4 5 && lose 2 4 &&
	configure 1 1 2 4 && configure 2 1 2 4 && configure 4 1 2 4 &&
	rm /mnt/1/zoo.cfg.dynamic.* &&
	zkfsd --recover 1/zoo.cfg &&
	form_with_value 1 2 4
EOT

test_expect_success 'a server whose port was moved starts despite its clientPort' - <<\EOT
	free_port &&
	reconfigure 1 "$(line_of 2);$ret_port" '' &&
	echo "$ret_port" >2/port && serves 2 &&
	stop 2 && start_member zkfsd 2
EOT

test_expect_success 'an unwritable zoo.cfg.members causes a warning, and a later start fills it' - <<\EOT
	copies=/mnt/etc/1/zoo.cfg.members &&
	mkdir $copies &&
	reconfigure 1 "$(line_of 1);$(cat 1/port)" '' &&
	wait_for 30 "'$builddir/zkcli' -server $(address_of 1) status | grep '^! .*the members can.t be copied'" &&
	chown nobody $copies &&
	stop 1 && start_member zkfsd 1 &&
	test_cmp "$(newest_in /mnt/1)" "$(newest_in $copies)"
EOT

test_expect_success OPENSSL 'a TLS-only zoo.cfg closes the plain port of the stored line' - <<\EOT
	make_authority && make_certificate server &&
	cp -r tls /mnt && chown -R nobody /mnt/tls &&
	free_port && secure=$ret_port &&
	sed -i "s/^clientPort=.*/secureClientPort=$secure/" 1/zoo.cfg &&
	tls_lines | sed 's,=.*tls/,=/mnt/tls/,' >>1/zoo.cfg &&
	stop 1 && launch_member zkfsd 1 &&
	wait_for 30 "tls_word $secure srvr server | grep ^Mode" &&
	! four_letter "$(cat 1/port)" ruok
EOT

# takes LINE CONDITION: that holds after a reconfig of server 2, and after each of two restarts.
takes () {
	reconfigure 4 "$1" '' &&
	wait_for 30 "grep -Fx '$1' \"\$(newest_in /mnt/2)\" && $2" &&
	for restart in 1 2
	do
		stop 2 && launch_member zkfsd 2 &&
		wait_for 30 "zkfsd --status /mnt/etc/2/zoo.cfg" && eval "$2" &&
		reconfigure 4 "$(line_of 4)" '' || return 1
	done
}

test_expect_success OPENSSL 'a port that a reconfig has closed stays closed despite zoo.cfg' - <<\EOT
	plain=$(cat 2/port) && free_port && secure=$ret_port &&
	sed -i "s/^clientPort=.*/clientPort=$plain/" 2/zoo.cfg &&
	{ echo "secureClientPort=$secure" && tls_lines | sed 's,=.*tls/,=/mnt/tls/,'; } >>2/zoo.cfg &&
	stop 2 && start_member zkfsd 2 &&
	takes "$(line_of 2);127.0.0.1:$plain;127.0.0.2:$plain" "four_letter $plain ruok" &&
	takes "$(line_of 2);0.0.0.0:$plain;0.0.0.0:$secure" "tls_word $secure ruok server" &&
	takes "$(line_of 2);0.0.0.0:$plain" "! tls_word $secure ruok server" &&
	takes "$(line_of 2);;0.0.0.0:$secure" "tls_word $secure ruok server && ! four_letter $plain ruok" &&
	test_grep "clientPort: is ignored, because a reconfig has closed the port" 2/log
EOT

test_expect_success OPENSSL "it stays closed whatever a later line has, even in that port's place" - <<\EOT
	free_port && other=$ret_port &&
	takes "$(line_of 2);0.0.0.0:$other;0.0.0.0:$plain" \
		"tls_word $plain ruok server && ! four_letter $other ruok"
EOT

test_expect_success OPENSSL 'a removed server keeps its TLS port despite its outdated line' - <<\EOT
	sed -i "s/^server.2=.*/&;$other/; /^secureClientPort=/d" 2/zoo.cfg &&
	reconfigure 4 '' 2 &&
	wait_for 30 '! grep ^server.2 "$(newest_in /mnt/2)"' &&
	stop 2 && launch_member zkfsd 2 &&
	wait_for 30 "tls_word $plain ruok server" &&
	! four_letter $other ruok
EOT

test_expect_success OPENSSL 'a noted plain port replaces a clientPort that is now the TLS port' - <<\EOT
	stop 2 && sed -i "/^# server 2 keeps its plain/s/closed/$other at 0.0.0.0/" "$(newest_in /mnt/2)" &&
	sed -i '/^server.2=/s/;.*//' 2/zoo.cfg &&
	launch_member zkfsd 2 &&
	wait_for 30 "tls_word $plain ruok server && four_letter $other ruok"
EOT

test_expect_success OPENSSL 'two noted ports can have one number at different addresses' - <<\EOT
	stop 2 && cp "$(newest_in /mnt/2)" notes &&
	sed -i "1s/: .*/: $plain at 127.0.0.1/; 2s/: .*/: $plain at 127.0.0.2/" "$(newest_in /mnt/2)" &&
	launch_member zkfsd 2 &&
	wait_for 30 "four_letter $plain ruok | grep imok" &&
	stop 2 && cat notes >"$(newest_in /mnt/2)"
EOT

test_expect_success OPENSSL 'clientPort gives way to the TLS port of a note' - <<\EOT
	sed -i '/^# server 2 keeps its plain/d' "$(newest_in /mnt/2)" &&
	launch_member zkfsd 2 &&
	wait_for 30 "tls_word $plain ruok server" &&
	test_grep "a reconfig has made it the TLS port" 2/log &&
	takes "$(line_of 2);;0.0.0.0:$secure" "tls_word $secure ruok server && ! four_letter $plain ruok"
EOT

test_expect_success OPENSSL 'a TLS-only zoo.cfg opens a TLS port that a reconfig has closed' - <<\EOT
	stop 1 &&
	sed -i '/^# server 1 keeps/d' "$(newest_in /mnt/1)" &&
	sed -i '1i # server 1 keeps its TLS client port: closed' "$(newest_in /mnt/1)" &&
	zkfsd --check /mnt/etc/1/zoo.cfg
EOT

test_done
