#!/bin/sh
test_description='a large recursive removal never shuts out an Apache server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/keeper.sh"

test_skip_file_without APACHE,KAZOO

replace () {
	stop_member "$2" && start_member "$1" "$2"
}

test_expect_success 'a follower accepts it, and so does an observer behind a master' '
	observers=4 &&
	make_ensemble 4 maxSessionTimeout=60000 &&
	free_port && echo "observerMasterPort=$ret_port" | tee -a 2/zoo.cfg >>4/zoo.cfg &&
	start_member zkfsd 1 2 3 &&
	let_lead 3 &&
	start_member zkfsd 4 &&
	drops 4 && drops 1 &&
	same_trees && never_a_mismatch
'

for at in 1 4
do
	test_expect_success "member $at returns as an Apache server after one, and prevents the next, also while down" '
		drops 2 && same_trees &&
		stop_member $at &&
		drops 2 &&
		start_member apache $at &&
		keeps 2 && same_trees &&
		stop_member $at &&
		keeps 2 &&
		start_member zkfsd $at
	'
done

test_expect_success 'an Apache server that follows without being a member prevents it' '
	stop_ensemble &&
	sed -i /^server.4/d [123]/zoo.cfg && sed -i /^observerMasterPort/d ?/zoo.cfg &&
	start_member zkfsd 1 2 3 && start_member apache 4 &&
	keeps 2 &&
	replace zkfsd 4 &&
	drops 2
'

# The fourth field of last-logged is the last durable zxid.
logs_end_alike () {
	for at in 2 3 4
	do
		cmp -i 24 -n 8 1/data/zkfs-1/last-logged $at/data/zkfs-1/last-logged || return 1
	done
}

test_expect_success RELEASED 'the latest release starts from logs that end with one' '
	drops 2 &&
	wait_for 30 logs_end_alike &&
	for at in $members
	do
		kill_member $at || return 1
	done &&
	start_member released $members &&
	! zk_at 1 exists /queue &&
	same_trees && never_a_mismatch
'

test_done
