#!/bin/sh
test_description='every member shows the warnings of all members'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/tls.sh"

differs='Server 1: jute.maxbuffer is 2000000, but server 3 has 1048575.'

test_expect_success 'a setting that differs is shown everywhere, and leaves the grade alone' - <<\EOT
	observers=4 &&
	make_watched 4 &&
	echo jute.maxbuffer=2000000 >>1/zoo.cfg &&
	echo disabledKeeperFeatures=set_acl_if >>2/zoo.cfg &&
	echo DigestAuthenticationProvider.digestAlg=sha-1 >>2/zoo.cfg &&
	printf '%s\n' extendedTypesEnabled=true enforceQuota=true >>4/zoo.cfg &&
	start_member zkfsd $members &&
	for at in $members
	do
		soon_says $at "$differs" &&
		soon_says $at "Server 2: The extension set_acl_if is off" &&
		soon_says $at "Server 4: extendedTypesEnabled is true" &&
		wait_for 30 "status_at $at && test \$status = 0" &&
		grep "^Status: healthy .*, with [0-9]* warnings$" out &&
		! says digestAlg &&
		status_at $at --json && "$PYTHON" -m json.tool out >/dev/null &&
		says '{"member": 1, "kind": "settings", "current": true, "text": "jute' &&
		page_at $at / && test_grep "$differs" page && test_grep "Needs attention" page &&
		page_at $at /metrics &&
		test_equal 1 "$(grep -c '^zkfs_member_warning{member="4",kind="settings"} 1$' page)" ||
		return 1
	done
EOT

test_expect_success FUSE 'a mount shows the warnings after the table' - <<\EOT
	mount_for_now mnt "" "$(address_of 2)" &&
	test_grep "^! $differs" mnt/.zkfs/members
EOT

test_expect_success 'the warning ends with its cause' - <<\EOT
	stop_member 1 && sed -i /^jute/d 1/zoo.cfg && start_member zkfsd 1 &&
	wait_for 30 'status_at 4 && ! says "warnings are unknown" && ! says jute.maxbuffer'
EOT

test_expect_success 'the page shows a handover as planned' - <<\EOT
	observers= && make_watched 3 && start_member zkfsd 1 2 3 &&
	target=$(a_follower) && hand_over "$target" &&
	for at in $members
	do
		page_at $at /?events=all &&
		test_grep "planned handover.*server $target leads next" page &&
		! sed '/planned handover/q' page | grep "lost its quorum" || return 1
	done
EOT

test_expect_success TMPFS 'the full disk of a leader is shown, also after the leader has died' - <<\EOT
	stop_member 3 &&
	mkdir small && mount -t tmpfs -o size=128m none small && cp -a 3/data/. small &&
	sed -i "s|^dataDir=.*|dataDir=$PWD/small|" 3/zoo.cfg &&
	start_member zkfsd 3 && hand_over 3 &&
	! says "Server 3: The disk is nearly full" && soon_says 1 "Server 3: dataDir is not durable" &&
	fallocate -l "$(($(df -k --output=avail small | tail -n 1) - 4096))K" small/filler &&
	soon_says 1 "Server 3: The disk is nearly full" &&
	soon_says 2 "Server 3: The disk is nearly full" &&
	kill_member 3 &&
	all_say "1 2" degraded 0 "in sync" "in sync" unreachable &&
	soon_says 1 "Server 3 last reported: The disk is nearly full" &&
	soon_says 2 "Server 3 last reported: The disk is nearly full"
EOT

test_expect_success 'a server that reaches no quorum says first that the others may be serving' - <<\EOT
	kill_member 2 && { ! test -e 3/pid || kill_member 3; } &&
	soon_says 1 "Recover from a lost quorum" && ! says --recover &&
	sed -n 2p out | grep "^The other servers may be serving" &&
	wait_for 30 'grep "the other servers may be serving.*lost quorum" 1/log' &&
	! grep -e --recover 1/log &&
	page_at 1 / && test_grep "lost its quorum" page &&
	kill_member 1
EOT

test_expect_success 'no answer is not called an outage, but keeps its exit status and grade' - <<\EOT
	test_status 2 "$zkcli" -server "$(address_of 1),$(address_of 2)" status >out &&
	grep -x "Status: no answer" out && says "does not use TLS" &&
	status_at 1 --json && test_equal 2 $status &&
	says '"grade": "not serving"' && says '"answered": false'
EOT

test_expect_success OPENSSL 'a single server without HTTP warns of its certificate' - <<\EOT
	make_authority && make_certificate server "" -days 3 &&
	free_port && secure_port=$ret_port &&
	write_zoo_cfg single "secureClientPort=$secure_port" $(tls_lines) &&
	start_zkfsd single &&
	soon_says single "Server 0: The certificate of the client port, or its CA, expires within" &&
	test_equal 0 $status
EOT

test_expect_success OPENSSL 'a plain question to its TLS port gets a hint' - <<\EOT
	test_status 2 "$zkcli" -server "127.0.0.1:$secure_port" status >out &&
	grep -x "Status: no answer" out && says "This port may need TLS"
EOT

test_expect_success 'a server warns when its clients use most of its descriptors' - <<\EOT
	write_zoo_cfg crowded maxClientCnxns=0 maxSessionTimeout=600000 &&
	launch crowded prlimit --nofile=2000:2000 "$builddir/zkfsd" -f crowded/zoo.cfg &&
	soon_says crowded healthy && ! says LimitNOFILE &&
	greedy "$(cat crowded/port)" "$zkcli" "$(address_of crowded)" <<-\END
	import resource, subprocess
	resource.setrlimit(resource.RLIMIT_NOFILE, (2000, 2000))
	sessions = [Session(timeout_ms=600000) for _ in range(1600)]
	command = [args[0], "-server", args[1], "status", "--json"]
	wait_until(lambda: b'"kind": "descriptors"' in subprocess.check_output(command))
	END
EOT

test_expect_success TMPFS '--check, the log and the status name a directory that is not durable' - <<\EOT
	mkdir memory && mount -t ramfs none memory && test_when_finished "umount -l memory" &&
	write_zoo_cfg volatile "dataLogDir=$PWD/memory/log" &&
	"$builddir/zkfsd" --check volatile/zoo.cfg 2>err >/dev/null &&
	test_grep "dataLogDir, $PWD/memory/log, is not durable" err &&
	start_zkfsd volatile && test_grep "dataLogDir, .* is not durable" volatile/log &&
	soon_says volatile "Dir is not durable" && test "$status" = 0 && stop_zkfsd volatile &&
	case $(stat -fc %T .) in tmpfs | ramfs) ;; *) says "dataLogDir is not" && ! grep "dataDir," err ;; esac
EOT

test_done
