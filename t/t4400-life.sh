#!/bin/sh
test_description='the whole life of an ensemble, drawn from a seed: every task of the manuals, while clients write'
# TEST_SEEDS="4 7" runs those seeds, and TEST_LONG runs 200. The test itself is t/life/.
test -z "${TEST_LONG-}${TEST_SEEDS-}" || : "${TEST_TIMEOUT:=14400}"
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/tls.sh"
test_with_recent_apache

test_skip_file_without KAZOO,OPENSSL

# The slowest come first.
seeds='849 70 168 654 288 580 197 399 68'
test -z "${TEST_LONG-}" || seeds=$(seq 1 200)
seeds=${TEST_SEEDS:-$seeds}

prereq_OWN_SEEDS () {
	test -z "${TEST_SEEDS-}" || { echo "TEST_SEEDS is set"; return 1; }
}

test_expect_success 'certificates, passwords, and ports for two seeds at once' '
	make_authority && make_certificate server && make_certificate client &&
	cat >jaas.conf <<-\END &&
		Server {
			org.apache.zookeeper.server.auth.DigestLoginModule required
			user_bob="secret";
		};
		QuorumServer {
			org.apache.zookeeper.server.auth.DigestLoginModule required
			user_member="quorumsecret";
		};
		QuorumLearner {
			org.apache.zookeeper.server.auth.DigestLoginModule required
			username="member" password="quorumsecret";
		};
	END
	for _ in $(seq 1 48)
	do
		free_port && echo "$ret_port" || return 1
	done >ports
'

test_expect_success 'after every step, every member holds what the model says' '
	{
		PYTHONPATH=$srcdir/t "$PYTHON" -B -m life "$(cat ports)" $seeds 2>&1
		echo $? >status
	} | tee report &&
	test_equal 0 "$(cat status)"
'

test_expect_success OWN_SEEDS 'the seeds draw every kind of step and every feature' '
	test_cmp /dev/null missed
'

test_expect_success APACHE "no step with Apache's server was skipped" '
	! grep "apache (skipped)" report
'

test_expect_success RELEASED 'no step with the latest release was skipped' '
	! grep "release (skipped)" report
'

test_expect_success RELEASED,OWN_SEEDS 'the zkfsd of the latest release has served' '
	grep -Fx "$(readlink -f "$release_dir/zkfsd")" served
'

test_done
