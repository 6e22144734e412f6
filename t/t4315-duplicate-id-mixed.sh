#!/bin/sh
test_description="members keep their places against clones with Apache's server, earlier releases and SASL"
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

for name in $releases
do
	use_release "$name"
	test_expect_success RELEASED "release $name keeps its place" '
		keeps_place released
	'
done

# Later releases report the ID of their ensemble.
use_release 1.1.0

test_expect_success RELEASED 'status warns of a listed server whose older ensemble has another leader' '
	write_ensemble other -- standaloneEnabled=false &&
	start_member released other &&
	{ "$zkcli" -server "$(address_of 2),$(address_of other)" status >out || :; } &&
	says "$(address_of other) has another leader"
'

use_release 1.2.0

test_expect_success RELEASED 'a clone that older members do not answer gets safe advice' '
	stop_ensemble && start_member released 1 2 3 &&
	for at in 1 3
	do
		launch_clone zkfsd $at &&
		soon_says clone$at "check that no other server has this ID" && ! says "newest data" &&
		wait_for 30 "grep \"no other server has this ID\" clone$at/log" &&
		! grep -e --recover out clone$at/log &&
		kill_member clone$at || return 1
	done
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
