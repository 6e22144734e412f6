#!/bin/sh
test_description='status offers no recovery from stale data while newer data may exist'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"

# begin_with COUNT: a new ensemble in which the last member leads.
begin_with () {
	rm -rf [1-5] && make_watched "$1" && start_member zkfsd $members && hand_over "$1"
}

launch_all () {
	for at in $members
	do
		launch_member zkfsd "$at" || return 1
	done
}

is_cautious () {
	says "Recover from a lost quorum" && ! says "zkfsd --recover" && ! says "has the newest data"
}

test_expect_success 'the former voters of changed lines may be serving' '
	begin_with 5 && stop_member 1 && stop_member 2 && cli_at 5 create /later &&
	sed -i "/^server.[345]=/d" [12]/zoo.cfg && launch_member zkfsd 1 && launch_member zkfsd 2 &&
	wait_for 30 "status_at 1 && says \"server lines differ\" && grep \"^2 .* looking\" out" &&
	says "They may be serving" && is_cautious && stop_ensemble
'

test_expect_success 'a voter has a newer backup' '
	begin_with 3 && stop_member 1 && cli_at 3 create /later &&
	"$builddir/zkfsd" --backup copy 3/zoo.cfg && kill_member 2 && kill_member 3 &&
	rm -r [23]/data/zkfs-1 && cp -a copy/. 3/data && launch_all &&
	wait_for 30 "status_at 1 && grep \"^2 .* empty\" out && grep \"^3 .* unconfirmed\" out" &&
	is_cautious && stop_ensemble
'

test_expect_success 'a voter has another history' '
	begin_with 3 && cli_at 1 create /early && stop_member 1 && kill_member 2 && kill_member 3 &&
	rm -r 2/data/zkfs-1 && "$builddir/zkfsd" --recover 3/zoo.cfg && mv 1/data/zkfs-1 old &&
	start_member zkfsd 1 2 3 && cli_at 3 create /later && kill_member 1 && kill_member 2 &&
	rm -r [12]/data/zkfs-1 && mv old 1/data/zkfs-1 && launch_member zkfsd 1 && launch_member zkfsd 2 &&
	wait_for 30 "status_at 1 && grep \"^2 .* empty\" out && grep \"^3 .* foreign\" out" &&
	is_cautious && stop_ensemble
'

test_done
