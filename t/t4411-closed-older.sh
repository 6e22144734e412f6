#!/bin/sh
test_description='a server without grants takes part in an open ensemble, but not in a closed one'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/closed.sh"

test_skip_file_without OPENSSL,RELEASED

# replace KIND N: that member starts again, empty.
replace () {
	stop_member "$2" && rm -rf "$2/data/zkfs-1" "$2/data/version-2" && launch_member "$1" "$2"
}

test_expect_success 'a member of the last release prevents the closing' '
	observers=4 && make_certified 4 && rows=$(printf "server-%s member " $members) &&
	launch_member released 3 && launch_member zkfsd 4 && start_member zkfsd 1 2 && serves 3 &&
	serves 4 && let_lead 2 &&
	test_fails_with "server 3 has no grants" cli 2 grants -enforce --force $rows &&
	stop_member 3 && start_member zkfsd 3 &&
	cli 2 grants -enforce --force $rows
'

test_expect_success 'the last release refuses the data of a closed member' '
	cli 3 sync / && kill_member 3 &&
	test_fails_with "is of format 100" timeout 20 "$release_dir/zkfsd" -f 3/zoo.cfg &&
	start_member zkfsd 3
'

for kind in released apache
do
	test_expect_success "an empty $kind voter or observer gets no data" '
		forget_log 1 2 && replace $kind 3 &&
		logs 1 "server 3 has no grants" && stays_without 3 $kind-voter &&
		replace zkfsd 3 && serves 3 &&
		forget_log 1 && replace $kind 4 &&
		logs 1 "server 4 has no grants" && stays_without 4 $kind-observer &&
		replace zkfsd 4 && serves 4
	'
done

test_expect_success 'a closed member does not follow an ensemble of the last release' '
	stop_ensemble && forget_log 1 && mv 2/data/zkfs-1 2/kept && mv 3/data/zkfs-1 3/kept &&
	: >2/data/initialize && : >3/data/initialize &&
	start_member released 2 3 && launch_member zkfsd 1 &&
	logs 1 "has no grants" && stays_without 1 foreign &&
	for at in 1 2 3; do stop_member $at || return 1; done &&
	for at in 2 3; do rm -r $at/data/zkfs-1 && mv $at/kept $at/data/zkfs-1 || return 1; done &&
	start_member zkfsd $members
'

test_expect_success KAZOO 'an export also lacks a change of the table that is only in the log' - <<\EOT
	zk_at 1 run "$(cat 3/pid)" <<-\END &&
		import os
		zk.add_auth("digest", "super:secret")
		rows = zk.get("/zookeeper/grants")[0]
		zk.set("/zookeeper/grants", rows + b"sasl:latecomer\tadmin\n")
		for attempt in range(200):
		    if os.system("grep -rq latecomer 3/data/zkfs-1") == 0:
		        break
		os.kill(int(args[0]), 9)
	END
	wait_for 20 "! alive $(cat 3/pid)" && write_zoo_cfg apache &&
	"$builddir/zkfsd" --export apache/data 3/zoo.cfg && grep -rq latecomer 3/data/zkfs-1 &&
	! grep -r -e latecomer -e zkfs-grants apache/data &&
	start_apache apache && cli apache get /apache-voter && ! grep -i "digest.*mismatch" apache/log &&
	stop_server apache && start_member zkfsd 3
EOT

test_expect_success 'after an opening, the last release starts with the data, and joins' '
	cli 1 grants -open --force && cli 3 sync / &&
	stop_member 3 && start_member released 3 &&
	cli 3 get /apache-voter
'

test_done
