#!/bin/sh
test_description='a single server grows to three, and what no quorum has is never taken for complete'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

# alone N COMMAND...: while COMMAND runs, member N serves as a single server.
alone () {
	alone_at=$1
	shift
	cp "$alone_at/zoo.cfg" "$alone_at/ensemble.cfg" &&
	sed -i "/^server\./d" "$alone_at/zoo.cfg" &&
	start_member zkfsd "$alone_at" &&
	"$@" &&
	stop_member "$alone_at" &&
	mv "$alone_at/ensemble.cfg" "$alone_at/zoo.cfg"
}

# make_some N NAME: a value and some more, by that member.
make_some () {
	zk_at "$1" run "$2" <<-\END
		zk.create("/" + args[0], b"v")
		for i in range(50):
		    zk.create("/%s/%d" % (args[0], i), b"x" * 1000)
	END
}

# has NAME N...: each of them has what make_some made.
has () {
	has_name=$1
	shift
	for has_at
	do
		zk_at "$has_at" run "$has_name" <<-\END || return 1
			zk.sync("/")
			assert zk.get("/" + args[0])[0] == b"v"
			assert len(zk.get_children("/" + args[0])) == 50
		END
	done
}

# says N TEXT: its log has that.
says () {
	grep -q "$2" "$1/log"
}

# put_away NAME: the members' directories, so that others can be made.
put_away () {
	stop_ensemble &&
	mkdir "$1" && mv 1 2 3 "$1"
}

test_expect_success 'one with data and two without serve, with its data' '
	make_ensemble 3 &&
	alone 1 make_some 1 kept &&
	start_member zkfsd 1 2 3 &&
	has kept 1 2 3 &&
	zk_at 3 create /more "" &&
	same_trees
'

test_expect_success 'from then on two of them suffice' '
	stop_ensemble &&
	start_member zkfsd 2 3 &&
	has kept 2 3 &&
	start_member zkfsd 1 &&
	same_trees &&
	put_away grown
'

test_expect_success 'killed again and again while they begin, they lose nothing of it' '
	make_ensemble 3 &&
	alone 2 make_some 2 kept &&
	for victims in 2 "1 2 3" 1 "2 3" "1 2 3"
	do
		for at in 1 2 3
		do
			test -e "$at/pid" || launch_member zkfsd "$at" || return 1
		done &&
		# Each time somewhat later: from the first words to the new epoch.
		case $victims in
		2 | "1 2 3") wait_for 30 "says 2 \"of an ensemble\"" ;;
		*) wait_for 30 "says 2 \"leads\"" ;;
		esac &&
		for victim in $victims
		do
			kill_member "$victim" || return 1
		done || return 1
	done &&
	start_member zkfsd 1 2 3 &&
	has kept 1 2 3 &&
	same_trees &&
	put_away killed
'

test_expect_success 'two with different data are refused with a sentence, and keep it' '
	make_ensemble 3 &&
	alone 1 make_some 1 first &&
	alone 2 make_some 2 second &&
	for at in 1 2 3
	do
		launch_member zkfsd "$at" || return 1
	done &&
	wait_for 30 "says 1 \"server 2 has .*move zkfs-1 in its dataDir\"" &&
	wait_for 30 "says 2 \"server 1 has .*move zkfs-1 in its dataDir\"" &&
	stop_ensemble &&
	alone 1 has first 1 &&
	alone 2 has second 2
'

test_expect_success 'what the sentence says helps' '
	mv 2/data/zkfs-1 2/given-up &&
	start_member zkfsd 1 2 3 &&
	has first 1 2 3 &&
	! zk_at 2 get /second
'

# begin_with DIR N...: new members with Apache's data from there.
begin_with () {
	begin_from=$1
	shift
	for begin_at
	do
		rm -rf "$begin_at/data/zkfs-1" "$begin_at/data/served-by-zkfs" &&
		cp -r "$begin_from/version-2" "$begin_at/data" || return 1
	done
}

test_expect_success 'three with the same snapshot of a single server serve it' '
	stop_ensemble &&
	rm -r 1/data/zkfs-1 &&
	alone 1 make_some 1 kept &&
	sed "/^server\./d" 1/zoo.cfg >single.cfg &&
	"$builddir/zkfsd" --export "$PWD/exported" single.cfg &&
	begin_with exported 1 2 3 &&
	start_member zkfsd 1 2 3 &&
	has kept 1 2 3 &&
	same_trees &&
	put_away different
'

test_expect_success 'the survivor of three that lags is not taken for complete' '
	make_ensemble 3 &&
	start_member zkfsd 1 2 3 &&
	make_some 3 early &&
	stop_member 3 &&
	make_some 1 late &&
	stop_member 1 && stop_member 2 &&
	rm -r 1/data/zkfs-1 2/data/zkfs-1 &&
	for at in 1 2 3
	do
		launch_member zkfsd "$at" || return 1
	done &&
	wait_for 30 "says 1 \"has a vote when\" || says 1 \"has no data\"" &&
	# So long an election takes many times over.
	! wait_for 10 "test -n \"\$(leader)\"" &&
	stop_ensemble &&
	mkdir lagging && mv 1 2 3 lagging
'

# lose_logs N...: what was in their dataLogDir is gone.
lose_logs () {
	for lose_at
	do
		rm -r "$lose_at/datalog" || return 1
	done
}

# log_apart N...: they keep their log in a directory of its own.
log_apart () {
	for apart_at
	do
		echo "dataLogDir=$TEST_WORK/$apart_at/datalog" >>"$apart_at/zoo.cfg" || return 1
	done
}

test_expect_success 'after an orderly end all start without their logs' '
	make_ensemble 3 &&
	start_member zkfsd 1 2 3 &&
	make_some 1 kept &&
	stop_ensemble &&
	log_apart 1 2 3 &&
	start_member zkfsd 1 2 3 &&
	make_some 2 more &&
	stop_ensemble &&
	lose_logs 1 2 3 &&
	start_member zkfsd 1 2 3 &&
	has kept 1 2 3 &&
	has more 1 2 3
'

test_expect_success 'a member that lost its log in a crash has no vote until it is in sync' '
	zk_at 1 create /last "" &&
	kill_member 3 &&
	lose_logs 3 &&
	kill_member 2 &&
	launch_member zkfsd 3 &&
	wait_for 30 "says 3 \"has no vote until it has synchronized\"" &&
	wait_for 30 "says 3 \"Log missing: server 3\"" &&
	test -z "$(mode_of 3)" &&
	start_member zkfsd 2 &&
	serves 3 &&
	has more 3 &&
	same_trees
'

test_expect_success 'where all have given it up, they go on with what all have together' '
	kill_member 1 && kill_member 2 && kill_member 3 &&
	lose_logs 1 2 3 &&
	touch 1/data/zkfs-1/log-is-lost 2/data/zkfs-1/log-is-lost 3/data/zkfs-1/log-is-lost &&
	start_member zkfsd 1 2 3 &&
	has kept 1 2 3 &&
	has more 1 2 3 &&
	same_trees
'

test_done
