#!/bin/sh
test_description='SASL between servers: zkfsd and Apache know each other by it, and nobody else gets in'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without APACHE,KAZOO

write_jaas () {
	cat >"$1" <<-END
		QuorumServer {
			org.apache.zookeeper.server.auth.DigestLoginModule required
			user_member="quorumsecret";
		};
		QuorumLearner {
			org.apache.zookeeper.server.auth.DigestLoginModule required
			username="member"
			password="$2";
		};
	END
}

write_jaas jaas.conf quorumsecret
# Apache 3.9 has no DIGEST-MD5 in its FIPS mode, which is on by default.
SERVER_JVMFLAGS="-Dzookeeper.fips-mode=false -Djava.security.auth.login.config=$TEST_WORK/jaas.conf"
export SERVER_JVMFLAGS

test_expect_success 'an Apache server follows a zkfsd' '
	make_ensemble 3 quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true \
		quorum.auth.serverRequireSasl=true &&
	launch_member zkfsd 1 && launch_member apache 2 && launch_member zkfsd 3 &&
	serves 1 && serves 2 && serves 3 &&
	test_equal 3 "$(leader)" &&
	zk_at 2 create /a x
'

test_expect_success 'zkfsds follow an Apache server' '
	stop_member 3 &&
	wait_for 30 "test -n \"\$(leader)\"" &&
	start_member zkfsd 3 &&
	test_equal 2 "$(leader)" &&
	zk_at 1 create /b x && zk_at 3 create /c x && same_trees
'

test_expect_success 'who has another password stays outside, and the others are served' '
	stop_member 1 &&
	write_jaas wrong.conf wrongsecret &&
	(
		SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/wrong.conf" &&
		launch_member zkfsd 1
	) &&
	wait_for 20 "grep -q \"rejects this server.s SASL login\" 1/log" &&
	wait_for 20 "grep -q \"failed to authenticate by SASL\" 3/log" &&
	zk_at 3 create /d x &&
	test -z "$(mode_of 1)" &&
	! grep secret 1/log 3/log
'

test_expect_success 'an exchange that is odd, or never ends, is ended' '
	cat >odd.py <<-\END &&
	import socket, struct, sys
	sid = struct.pack(">qqi", -65536, 9, 13) + b"127.0.0.1:999"
	magic = 0x5f2435013501edcc
	def packet(token, status=0, size=None):
	    return struct.pack(">qii", magic, status, len(token) if size is None else size) + token
	def answers(port, *packets):
	    with socket.create_connection(("127.0.0.1", port), timeout=20) as connection:
	        for each in packets:
	            connection.sendall(each)
	        got = b""
	        while more := connection.recv(4096):
	            got += more
	        return got
	election, quorum = int(sys.argv[1]), int(sys.argv[2])
	for port, first in (election, sid), (quorum, b""):
	    assert b"nonce" in answers(port, first + packet(b""), packet(b"x"))
	    assert answers(port, first + packet(b"", size=0x7fffffff)) == b""
	    assert answers(port, first + packet(b"", size=-2)) == b""
	    assert answers(port, first + struct.pack(">qii", 1, 2, 3)) == b""
	    assert b"nonce" in answers(port, first + packet(b""))
	END
	timeout 100 "$PYTHON" odd.py "$(cat 3/election_port)" "$(cat 2/quorum_port)" &&
	stop_member 1 && start_member zkfsd 1 && stop_member 2 &&
	wait_for 30 "test -n \"\$(leader)\"" &&
	timeout 100 "$PYTHON" odd.py "$(cat 3/election_port)" "$(cat "$(leader)/quorum_port")" &&
	zk_at 1 create /e x
'

# with_sasl N ENABLE LEARNER SERVER: it starts again with these three.
with_sasl () {
	stop_member "$1" &&
	sed -i /quorum.auth/d "$1/zoo.cfg" &&
	printf "quorum.auth.%s=%s\n" enableSasl "$2" learnerRequireSasl "$3" serverRequireSasl "$4" \
		>>"$1/zoo.cfg" &&
	start_member "$(cat "$1/kind")" "$1"
}

# The way of the manual into an ensemble that runs: first all can, then all do, then all must.
test_expect_success LONG 'an ensemble that runs gets SASL, server by server' '
	stop_member 1 && stop_member 3 &&
	rm -r 1 2 3 &&
	make_ensemble 3 &&
	launch_member zkfsd 1 && launch_member apache 2 && launch_member zkfsd 3 &&
	serves 1 && serves 2 && serves 3 &&
	for step in "true false false" "true true false" "true true true"
	do
		for at in 1 2 3
		do
			with_sasl $at $step && same_trees || return 1
		done
	done &&
	zk_at 1 create /still x
'

test_expect_success 'servers that need not authenticate yet take both kinds' '
	stop_member 1 && stop_member 3 &&
	rm -r 1 2 3 &&
	make_ensemble 3 quorum.auth.enableSasl=true &&
	echo quorum.auth.learnerRequireSasl=true >>1/zoo.cfg &&
	echo quorum.auth.learnerRequireSasl=true >>3/zoo.cfg &&
	sed -i /quorum.auth/d 2/zoo.cfg && echo quorum.auth.enableSasl=true >>2/zoo.cfg &&
	start_member zkfsd 1 2 3 &&
	stop_member 3 && wait_for 30 "test -n \"\$(leader)\"" &&
	start_member zkfsd 3 && same_trees
'

test_expect_success 'a joining server with the smallest number finds the leader where SASL is required' '
	stop_ensemble &&
	rm -r 1 2 3 &&
	make_ensemble 3 quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true \
		quorum.auth.serverRequireSasl=true reconfigEnabled=true &&
	sed -i "/^server.1=/d" 2/zoo.cfg 3/zoo.cfg &&
	start_member zkfsd 2 3 &&
	start_member zkfsd 1 &&
	test_equal follower "$(mode_of 1)"
'

test_done
