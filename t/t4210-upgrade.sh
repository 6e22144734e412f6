#!/bin/sh
test_description='an ensemble of each release becomes one of this zkfsd server by server, under load'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

test_expect_success 'three configurations, whose ports every ensemble uses' '
	make_ensemble 3 &&
	mkdir fresh && mv 1 2 3 fresh
'

test_rolling_upgrade () {
	test_expect_success RELEASED "$release, reconfigEnabled=$reconfig: three released servers, and sessions that write" '
		cp -R fresh/* . &&
		echo "reconfigEnabled=$reconfig" | tee -a 1/zoo.cfg 2/zoo.cfg 3/zoo.cfg &&
		start_member released 1 2 3 &&
		start_load 4
	'

	test_expect_success RELEASED "$release, reconfigEnabled=$reconfig: each is upgraded, the followers first, the leader last" '
		was=$(leader) &&
		for member in $(all_but "$was") "$was"
		do
			stop_member "$member" &&
			start_member zkfsd "$member" &&
			wait_for 30 "test -n \"\$(leader)\"" || return 1
		done
	'

	test_expect_success RELEASED "$release, reconfigEnabled=$reconfig: no acknowledged write is lost, and no session" '
		end_load &&
		test_equal 0 "$(loaded expired)" &&
		prove_load &&
		no_mismatch
	'

	test_expect_success RELEASED "$release, reconfigEnabled=$reconfig: nor are they on disk, which all of them start from" '
		stop_ensemble &&
		start_member zkfsd $members &&
		prove_load &&
		stop_ensemble &&
		mkdir "upgraded-$release-$reconfig" && mv 1 2 3 "upgraded-$release-$reconfig"
	'
}

for release in $releases
do
	use_release "$release"
	for reconfig in false true
	do
		test_rolling_upgrade
	done

	test_expect_success RELEASED "$release: a killed server, upgraded alone, has what it had answered" '
		write_zoo_cfg 1 &&
		start_member released 1 &&
		zk_at 1 run <<-END &&
			zk.create("/kept", b"value", ephemeral=False)
			zk.create("/kept/child-", b"", sequence=True)
		END
		kill_member 1 &&
		start_member zkfsd 1 &&
		test_equal value "$(zk_at 1 get /kept)" &&
		stop_member 1 &&
		rm -r 1
	'
done

test_done
