#!/bin/sh
test_description='an ensemble of the latest release becomes one of this zkfsd server by server, under load'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO,RELEASED

test_expect_success 'three configurations, whose ports every ensemble uses' '
	make_ensemble 3 &&
	mkdir fresh && mv 1 2 3 fresh
'

for reconfig in false true
do
	test_expect_success "reconfigEnabled=$reconfig: three released servers, and sessions that write" '
		cp -R fresh/* . &&
		echo "reconfigEnabled=$reconfig" | tee -a 1/zoo.cfg 2/zoo.cfg 3/zoo.cfg &&
		start_member released 1 2 3 &&
		start_load 4
	'

	test_expect_success "reconfigEnabled=$reconfig: each is upgraded, the followers first, the leader last" '
		was=$(leader) &&
		for member in $(all_but "$was") "$was"
		do
			stop_member "$member" &&
			start_member zkfsd "$member" &&
			wait_for 30 "test -n \"\$(leader)\"" || return 1
		done
	'

	test_expect_success "reconfigEnabled=$reconfig: no acknowledged write is lost, and no session" '
		end_load &&
		test_equal 0 "$(loaded expired)" &&
		prove_load &&
		no_mismatch
	'

	test_expect_success "reconfigEnabled=$reconfig: nor are they on disk, which all of them start from" '
		stop_ensemble &&
		start_member zkfsd $members &&
		prove_load &&
		stop_ensemble &&
		mkdir "upgraded-$reconfig" && mv 1 2 3 "upgraded-$reconfig"
	'
done

test_done
