#!/bin/sh
test_description="members keep their places against clones with Apache's server, the latest release and SASL"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/clone.sh"

test_expect_success 'an ensemble forms' '
	make_watched 3 &&
	start_member zkfsd 1 2 3
'

# keeps_place KIND: server 3 and the clones of 1 and 3 are of that kind.
keeps_place () {
	stop_ensemble && rm -rf 3/data/zkfs-1 3/data/version-2 2/log &&
	start_member zkfsd 1 2 && start_member "$1" 3 &&
	hand_over 2 &&
	for at in 3 1
	do
		launch_clone "$1" $at empty &&
		is_kept_out $at 2 &&
		kill_member clone$at || return 1
	done &&
	! grep "has connected again" 2/log
}

test_expect_success APACHE "Apache's server keeps its place" '
	keeps_place apache
'

test_expect_success RELEASED 'the latest release keeps its place' '
	keeps_place released
'

# An ensemble that Apache's servers or release 0.1.0 have created has no ID.
test_expect_success APACHE 'status warns of a listed server whose ensemble has no ID, and another leader' '
	write_ensemble other -- standaloneEnabled=false &&
	start_member apache other && stop_member other && start_member zkfsd other &&
	{ "$zkcli" -server "$(address_of 2),$(address_of other)" status >out || :; } &&
	says "$(address_of other) has another leader" &&
	stop_member other
'

cat >jaas.conf <<\END
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="a" password="b"; };
END

for logs_in in false true
do
	test_expect_success "clones stay out with SASL and learnerRequireSasl=$logs_in" '
		export SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/jaas.conf" &&
		stop_ensemble && rm ?/log &&
		sed -i /^quorum.auth/d ?/zoo.cfg &&
		printf "quorum.auth.%s\n" enableSasl=true learnerRequireSasl=$logs_in | tee -a ?/zoo.cfg &&
		start_member zkfsd 1 2 3 &&
		hand_over 2 &&
		launch_clone zkfsd 1 && launch_clone zkfsd 3 &&
		is_kept_out 1 3 && is_kept_out 3 1 &&
		soon_says clone3 "refused as a clone" &&
		{ test $logs_in = false || soon_says clone1 "refused as a clone"; } &&
		kill_member clone1 && kill_member 3 &&
		serves clone3 &&
		kill_member clone3 &&
		start_member zkfsd 3
	'
done

test_done
