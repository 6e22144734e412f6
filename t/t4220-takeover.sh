#!/bin/sh
test_description='an ensemble of Apache servers is stopped, and one of zkfsd goes on with its data'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/takeover.sh"

test_with_recent_apache
test_skip_file_without APACHE,KAZOO

# each_shows FILE: every member has that tree.
each_shows () {
	for shows_at in $members
	do
		zk_at "$shows_at" sync / &&
		whole_tree show "$(address_of "$shows_at")" >actual &&
		test_cmp "$1" actual || return 1
	done
}

test_expect_success 'three Apache servers, and a session that holds ephemerals' '
	make_ensemble 3 extendedTypesEnabled=true maxSessionTimeout=30000 snapCount=1000 &&
	all=$(address_of $members | paste -sd, -) &&
	start_member apache 1 2 3 &&
	whole_tree make "$all" 5000 &&
	{ whole_tree hold "$all" "$PWD/taken" >holder.log 2>&1 & } &&
	holder=$! &&
	wait_for 10 "grep holds holder.log" &&
	whole_tree show "$all" >expected &&
	stop_ensemble &&
	for at in $members
	do
		cp -a "$at/data/version-2" "$at/original" || return 1
	done
'

test_expect_success 'three zkfsd in their place have the same tree, Stat for Stat' '
	start_member zkfsd 1 2 3 &&
	each_shows expected &&
	! grep "did not produce the tree" */log
'

test_expect_success 'the session goes on, with its ephemerals' '
	touch taken &&
	wait "$holder" &&
	test_grep "^held" holder.log
'

test_expect_success 'none needed a snapshot: all began with what they had logged' '
	grep "has taken over" 1/log && grep "has taken over" 2/log && grep "has taken over" 3/log &&
	! grep "learner [0-9]*: at .*SNAP" */log
'

test_expect_success 'a member whose zkfs-1 is moved away does not vote with its old version-2' '
	zk_at 1 create /answered yes &&
	stop_ensemble &&
	mv 1/data/zkfs-1 1/moved &&
	launch_member zkfsd 1 && launch_member zkfsd 2 &&
	wait_for 20 "grep \"starts empty, without a vote\" 1/log" &&
	test -z "$(mode_of 1)" &&
	start_member zkfsd 3 &&
	serves 1 && serves 2 &&
	test_equal yes "$(zk_at 1 get /answered)"
'

test_expect_success 'if all have lost zkfs-1, they begin nothing beside their old version-2' '
	stop_ensemble &&
	for at in $members
	do
		mv $at/data/zkfs-1 $at/lost || return 1
		launch_member zkfsd $at || return 1
	done &&
	for at in $members
	do
		wait_for 20 "grep \"before zkfsd served here\" $at/log && grep -c \"is connected\" $at/log | grep -v ^1$" || return 1
	done &&
	! wait_for 1 "test -n \"\$(mode_of 1)\$(mode_of 2)\$(mode_of 3)\"" &&
	stop_ensemble &&
	for at in $members
	do
		rm -r $at/data/zkfs-1 && mv $at/lost $at/data/zkfs-1 || return 1
	done &&
	start_member zkfsd $members &&
	test_equal yes "$(zk_at 1 get /answered)"
'

test_expect_success 'after a time as an Apache server, a member goes on with what that has logged' '
	stop_member 1 &&
	start_member apache 1 &&
	zk_at 1 create /meanwhile "" &&
	stop_member 1 &&
	start_member zkfsd 1 &&
	test_grep "Apache.s server has served since.*continuing with Apache.s" 1/log &&
	zk_at 1 exists /meanwhile &&
	zk_at 1 exists /answered
'

# begin_damaged N...: every member has again what Apache left, and those one with a damaged log.
begin_damaged () {
	stop_ensemble &&
	for at in $members
	do
		rm -rf "$at/data/zkfs-1" "$at/data/served-by-zkfs" "$at/data/version-2" &&
		cp -a "$at/original" "$at/data/version-2" || return 1
	done &&
	"$PYTHON" - "$@" <<-END
		import glob, sys
		for member in sys.argv[1:]:
		    files = glob.glob(member + "/data/version-2/log.*")
		    file = max(files, key=lambda name: int(name.rpartition(".")[2], 16))
		    data = bytearray(open(file, "rb").read())
		    data[len(data.rstrip(b"\0")) - 200 * int(member)] ^= 4
		    open(file, "wb").write(data)
	END
}

# What is no session's own: those that were open may have ended since.
lasting () {
	grep -v "^/[^ ]*held\|^/own \|^/ " "$1" | sort
}

test_expect_success 'a member whose log is damaged has no vote, and gets the data of the others' '
	begin_damaged 1 &&
	start_member zkfsd 1 2 3 &&
	test_grep "others follow it" 1/log &&
	test_grep "has no vote: later transactions may be missing" 1/log &&
	zk_at 1 sync / &&
	whole_tree show "$(address_of 1)" >actual &&
	lasting expected >expected.lasting &&
	lasting actual >actual.lasting &&
	test_cmp expected.lasting actual.lasting
'

test_expect_success 'if all are damaged, the longest history counts, not nothing' '
	begin_damaged 1 2 3 &&
	start_member zkfsd 1 2 3 &&
	zk_at 2 exists /many/004/4900
'

test_expect_success 'beside Apache servers it begins with what it had logged, and gets the rest alone' '
	begin_damaged &&
	launch_member apache 2 && launch_member apache 3 &&
	serves 2 && serves 3 &&
	zk_at 2 create /rest "" &&
	start_member zkfsd 1 &&
	zk_at 1 sync / &&
	zk_at 1 exists /rest &&
	test_equal 2 "$(sqlite3 "file:1/data/zkfs-1/state.db?mode=ro" "select generation from state")"
'

test_done
