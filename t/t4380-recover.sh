#!/bin/sh
test_description='zkfsd --recover: one survivor brings an ensemble back after a quorum of disks is lost'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/restore.sh"
test_with_recent_apache
test_skip_file_without KAZOO

# launch_in_order N...: each is running before the next starts.
launch_in_order () {
	for order_at
	do
		launch_member zkfsd "$order_at" &&
		wait_for 20 "answers $order_at ruok imok" || return 1
	done
}

# tree_of N: every znode with its Stat, but for the configuration, which each start writes.
tree_of () {
	zk_at "$1" sync / &&
	all_znodes >znodes &&
	grep -v '^/zookeeper/config ' znodes
}

test_expect_success 'without --recover nobody leads, and every server names the command' '
	make_ensemble 3 &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 create /kept first &&
	kill_member 2 && kill_member 3 &&
	wipe 2 3 &&
	launch_in_order 2 3 &&
	for member in $members
	do
		wait_for 30 "says $member \"(here server 1, zxid 0x1\"" || return 1
	done &&
	says 1 "zkfsd --recover" &&
	test -z "$(leader)"
'

test_expect_success 'an empty server has nothing to recover' '
	stop_member 2 &&
	test_fails_with "has no data" zkfsd --recover 2/zoo.cfg &&
	wipe 2 &&
	test_fails_with "no data to recover" zkfsd --recover 2/zoo.cfg &&
	! test -e 2/data/zkfs-1 &&
	launch_in_order 2
'

test_expect_success 'the replacements that are already running get the data' '
	stop_member 1 &&
	zkfsd --recover 1/zoo.cfg >said &&
	test_grep "5 znodes and 0 sessions, up to zxid 0x1000" said &&
	test_grep "Later writes may be missing" said &&
	start_member zkfsd 1 &&
	serves 2 && serves 3 &&
	all_have /kept first $members
'

survivor=0
for order in '1 2 3' '1 3 2' '2 1 3' '2 3 1' '3 1 2' '3 2 1'
do
	# Each server survives twice, and starts first, second and last.
	survivor=$((survivor % 3 + 1))
	test_expect_success "server $survivor survives a kill, and the servers start as $order" '
		zk_at $survivor create "/after-$(echo $order | tr -d " ")" x &&
		tree_of $survivor >before &&
		for member in $members
		do
			kill_member $member || return 1
		done &&
		wipe $(all_but $survivor) &&
		zkfsd --recover $survivor/zoo.cfg &&
		launch_in_order $order &&
		for member in $members
		do
			serves $member &&
			tree_of $member >after &&
			test_cmp before after || return 1
		done
	'
done

for kind in zkfsd released apache
do
	case $kind in
	zkfsd) needs=KAZOO ;;
	released) needs=RELEASED ;;
	apache) needs=APACHE ;;
	esac
	test_expect_success $needs "a peer that was only down comes back as $kind, and keeps its data" '
		stop_member 1 &&
		zk_at 3 create /only-on-3-$kind x &&
		stop_member 3 && stop_member 2 &&
		mv 3/data 3/down &&
		mkdir 3/data && echo 3 >3/data/myid &&
		wipe 2 &&
		zkfsd --recover 1/zoo.cfg &&
		: >1/log && : >2/log &&
		start_member zkfsd 1 2 3 &&
		stop_member 3 &&
		mv 3/data 3/new && mv 3/down 3/data &&
		if test $kind = apache
		then
			zkfsd --export 3/data 3/zoo.cfg &&
			rm -r 3/data/zkfs-1
		fi &&
		zkfsd --verify 3/data >before &&
		launch_member $kind 3 &&
		wait_for 60 "grep -E \"server 3 has (another history|data up to)\" 1/log 2/log" &&
		zk_at 1 set /kept $kind &&
		test -z "$(mode_of 3)" &&
		stop_member 3 &&
		zkfsd --verify 3/data >after &&
		test_cmp before after &&
		rm -r 3/data && mv 3/new 3/data &&
		start_member zkfsd 3
	'
done

test_expect_success 'replacements that never begin an empty ensemble join a recovered one' '
	stop_ensemble &&
	wipe 2 3 &&
	printf "%s\n" db.autocreate=false readonlymode.enabled=true localSessionsEnabled=true |
		tee -a 1/zoo.cfg 2/zoo.cfg 3/zoo.cfg &&
	launch_in_order 2 3 &&
	wait_for 30 "says 2 \"db.autocreate=false.*Recover from a lost quorum\"" &&
	launch_in_order 1 &&
	wait_for 30 "test \$(mode_of 1) = read-only && test -z \"\$(mode_of 2)\"" &&
	stop_member 1 &&
	zkfsd --recover 1/zoo.cfg &&
	launch_member zkfsd 1 &&
	wait_for_modes 1 2 3 &&
	zk_at 2 exists /kept
'

test_expect_success 'a server stops serving its data read-only when a peer is recovered' '
	stop_member 1 && stop_member 2 &&
	wait_for 30 "test \$(mode_of 3) = read-only" &&
	zkfsd --recover 1/zoo.cfg &&
	launch_member zkfsd 1 &&
	wait_for 30 "test -z \"\$(mode_of 3)\"" &&
	stop_member 1 && stop_member 3
'

test_expect_success 'a survivor whose log is lost is recovered once the operator agrees' '
	wipe 2 3 &&
	launch_in_order 1 2 3 &&
	wait_for_modes 1 2 3 &&
	zk_at 1 create /in-the-log x &&
	kill_member 1 && kill_member 2 && kill_member 3 &&
	wipe 2 3 &&
	rm 1/data/zkfs-1/log.* &&
	test_fails_with "an empty file log-is-lost" zkfsd --recover 1/zoo.cfg &&
	: >1/data/zkfs-1/log-is-lost &&
	zkfsd --recover 1/zoo.cfg &&
	launch_in_order 1 2 3 &&
	wait_for_modes 1 2 3 &&
	zk_at 2 exists /kept
'

test_done
