#!/bin/sh
test_description='in each state that status can name, its advice leads to an ensemble that has all writes'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/advice.sh"
. "$srcdir/t/lib/budget.sh"
. "$srcdir/t/lib/clone.sh"
. "$srcdir/t/lib/damage.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/old-peer.sh"
. "$srcdir/t/lib/takeover.sh"

# shows N ID STATE: waits until member N gives that server the state, and notes it and the grade.
shows () {
	wait_for 40 "status_at $1 && grep -E '^$2 +[a-z-]+ +(yes|no) +$3  ' out" &&
	echo "state $3" >>seen &&
	sed -n '1s/^Status: \([a-z ]*\) for .*/grade \1/p' out >>seen
}

# write_at N: adds a znode, and notes it if it is acknowledged.
write_at () {
	write_path=/w$(($(wc -l <acknowledged) + 1))-$(now_ms) &&
	cli_at "$1" create "$write_path" "$write_path" && echo "$write_path" >>acknowledged
}

# is_well: all members are in sync, accept writes, and have every acknowledged one.
is_well () {
	for well_at in $members
	do
		wait_for 60 "status_at $well_at && test \$status = 0 && ! says 'are refused'" &&
		write_at "$well_at" &&
		{ echo sync / && sed 's/^/get /' acknowledged; } | cli_at "$well_at" >values &&
		grep ^/w values >found && test_cmp acknowledged found || return 1
	done
}

resume () {
	kill -s CONT "$(cat "$1/pid")"
}

restart () {
	stop_member "$1" && start_member zkfsd "$1"
}

# has_tree N ZNODE...: the member's first start takes over a snapshot of Apache's with these znodes.
has_tree () {
	tree_data=$1/data && shift &&
	apache_data snapshot "$tree_data" 100000009 "$@" &&
	apache_data log "$tree_data" 10000000a=/last &&
	printf 1 | tee "$tree_data/version-2/currentEpoch" >"$tree_data/version-2/acceptedEpoch"
}

test_expect_success 'diverged: compare the trees, and mark the wrong one' - <<\EOT
	: >acknowledged && make_watched 3 && has_tree 2 /kept && has_tree 3 /wrong &&
	start_member zkfsd 2 3 && write_at 2 && shows 2 3 diverged &&
	advised_servers=$(address_of 2),$(address_of 3) &&
	test_status 1 run_advised "zkcli compare" 2 && advised_servers= &&
	test_grep /wrong result && follow_section 3 3 && launch_member zkfsd 1 &&
	is_well && shows 1 3 "in sync" && cli_at 3 stat /kept && rm -rf ?/data/version-2
EOT

test_expect_success 'unsupported: upgrade that member' - <<\EOT
	stop_member 3 && wait_for_modes 1 2 && write_at 1 && at=$(leader) &&
	{ votes_at "$at" & } && voter=$! &&
	shows "$at" 3 unsupported && says "Server 3 runs $old" && says "Upgrade all members" &&
	touch done && wait $voter && launch_member zkfsd 3 && is_well
EOT

test_expect_success 'unreachable: start the server' '
	hand_over 1 && kill_member 3 && write_at 1 && shows 2 3 unreachable &&
	named "" " cannot be reached. Start a server that is down" && for_named launch_member zkfsd &&
	is_well
'

for state in silent disconnected
do
	test_expect_success "$state: let the stopped process continue" '
		silence "$(cat 3/pid)" && write_at 1 && shows 1 3 $state &&
		named "" " [a-z ]*\. \(Look for a stopped process\|Check that the process is running\)" &&
		for_named resume && is_well
	'
done

test_expect_success 'looking: start the voters that the second line names' '
	kill_member 2 && write_at 1 && kill_member 1 && shows 3 3 looking &&
	second_line_says 3 "accepts no writes. Start or reconnect servers 1 and 2" && ! says --recover &&
	named "Start or reconnect " "\." && for_named launch_member zkfsd && is_well
'

test_expect_success 'read-only mode: the same' '
	echo readonlymode.enabled=true >>3/zoo.cfg && restart 3 && kill_member 1 && kill_member 2 &&
	soon_says 3 "still serves read-only clients" &&
	second_line_says 3 "accepts no writes. Start or reconnect servers 1 and 2" &&
	named "Start or reconnect " "\." && for_named launch_member zkfsd && is_well &&
	sed -i /^readonlymode/d 3/zoo.cfg && restart 3
'

test_expect_success 'empty: a stale survivor is not told to recover while a voter is missing' '
	hand_over 1 && kill_member 3 && write_at 1 && kill_member 1 && kill_member 2 &&
	rm -r 2/data/zkfs-1 && launch_member zkfsd 2 && launch_member zkfsd 3 && shows 3 2 empty &&
	soon_says 3 "Bring back a server with its data" && ! says --recover &&
	named "Start or reconnect " "\." && for_named launch_member zkfsd && is_well
'

test_expect_success 'empty: recover from the only disk that is left' '
	hand_over 2 && kill_member 1 && kill_member 3 && cp -a 3/data/zkfs-1 old-disk &&
	rm -r [13]/data/zkfs-1 && launch_member zkfsd 1 && launch_member zkfsd 3 &&
	shows 1 3 empty && soon_says 1 "for its status" && ! says --recover &&
	named "ask the survivor with the newest data (here " ", zxid" && soon_says $named --recover &&
	named "stop the survivor with the newest data (here " ", zxid" &&
	stop_member $named && run_advised "zkfsd --recover" $named && launch_member zkfsd $named &&
	is_well
'

test_expect_success 'foreign: follow the section that the advice cites' '
	hand_over 1 && kill_member 3 && rm -r 3/data/zkfs-1 && mv old-disk 3/data/zkfs-1 &&
	launch_member zkfsd 3 && shows 1 3 foreign && named "" " has data of another history" &&
	follow_section 2 $named && is_well
'

test_expect_success 'unconfirmed: a copy gets its vote from a leader' '
	"$builddir/zkfsd" --backup copy 3/zoo.cfg && write_at 1 && stop_ensemble &&
	rm -r 3/data/zkfs-1 && cp -a copy/. 3/data && launch_member zkfsd 3 && launch_member zkfsd 2 &&
	shows 2 3 unconfirmed && says "needs a leader, or all voters" && ! says --recover &&
	named "Start or reconnect " "\." && for_named launch_member zkfsd && is_well
'

# give_up N...: these stopped members find a damaged value at their start, and give up their data.
give_up () {
	for give_at
	do
		checkpoint "$give_at" && damage text "$give_at"/data/zkfs-1/tree.*.db "$spoiled" &&
		: >"$give_at/log" && launch_member zkfsd "$give_at" &&
		soon_logs "$give_at" "has given up its data" || return 1
	done
}

# stop_with_value TEXT: all members stop, and have the text in their tree databases.
stop_with_value () {
	cli_at 1 create "/$1-znode" "$1-value-$(printf %0200d 0)" && spoiled=$1-value &&
	wait_for 30 "tree_is_written 1 && tree_is_written 2 && tree_is_written 3" && stop_ensemble
}

test_expect_success SQLITE3 'damaged: start the other voters' '
	stop_with_value first && give_up 1 && launch_member zkfsd 2 &&
	shows 2 1 damaged && soon_says 2 "Start all voters" &&
	! says --recover && ! says --restore && ! says "has data but no vote" && ! says "newest data" &&
	named "Start or reconnect " "\." && for_named launch_member zkfsd && is_well
'

test_expect_success SQLITE3 'damaged: without a sound quorum, restore the best copy' - <<\EOT
	stop_with_value second && give_up 1 2 && launch_member zkfsd 3 &&
	shows 3 1 damaged && soon_says 1 "which has the newest undamaged data" && ! says --restore &&
	named "Ask " , && soon_says $named --salvage &&
	! says --recover && ! says "data but no vote" && ! says "newest data" &&
	named "Damaged: " "\. Run" &&
	for at in $named; do run_advised "zkfsd --salvage" $at "s/DIR/copy$at/" || return 1; done &&
	run_advised "zkfsd --backup" 3 s/DIR/copy3/ && stop_ensemble &&
	for at in $members
	do
		run_advised "zkfsd --restore" $at s/DIR/copy3/ && launch_member zkfsd $at || return 1
	done &&
	is_well
EOT

test_expect_success 'a renamed directory: rename it back, and do not blame the disk' '
	mv 1/data 1/renamed && soon_says 2 "If a directory was renamed, rename it back" &&
	mv 1/renamed 1/data &&
	wait_for 90 "status_at 2 && ! says \"Server 1: Files\"" &&
	! says "Server 1: The server has repaired" && kill_member 1 && launch_member zkfsd 1 && is_well
'

test_expect_success 'a clone: stop the wrong server' '
	launch_clone zkfsd 1 && write_at 2 &&
	second_line_says clone1 "refused as a clone.*Stop the wrong one" && ! says --recover &&
	stop_member clone1 && is_well
'

# move_to_mount N: the stopped member keeps its data on the file system that is mounted at N/mount.
move_to_mount () {
	cp -a "$1/data/." "$1/mount" && mount --move "$1/mount" "$1/data"
}

test_expect_success TMPFS 'a full disk: free space, and start the server' - <<\EOT
	stop_member 2 && mkdir 2/mount && mount -t tmpfs -o size=128m none 2/mount && move_to_mount 2 &&
	start_member zkfsd 2 && hand_over 1 && kill_member 3 &&
	{ cat /dev/zero >2/data/filler || :; } && soon_says 1 "Server 2: The disk is nearly full" &&
	wait_for 60 "! alive $(cat 2/pid) || { cli_at 1 set / $(printf %0100000d 0); false; }" &&
	test_status 1 wait "$(cat 2/pid)" &&
	second_line_says 1 "accepts no writes.*First free disk space on server 2" &&
	named "free disk space on " , && rm $named/data/filler &&
	named "Start or reconnect " "\." && for_named launch_member zkfsd && is_well
EOT

thaw () {
	fsfreeze -u "$1/data"
}

test_expect_success ROOT,LOOP 'lagging: repair the disk' - <<\EOT
	stop_member 3 && truncate -s 400M image && mkfs.ext4 -q image && mkdir 3/mount &&
	mount -o loop image 3/mount && move_to_mount 3 && start_member zkfsd 3 && hand_over 1 &&
	test_when_finished "thaw 3 2>/dev/null || :" &&
	fsfreeze -f 3/data && write_at 1 && shows 1 3 lagging &&
	named "" " does not log transactions in time. Clients read old data there. Check the disk" &&
	for_named thaw && is_well
EOT

test_expect_success ROOT,LOOP,SQLITE3 'syncing: wait' - <<\EOT
	hand_over 1 && wait_for 30 "tree_is_written 3" && silence "$(cat 3/pid)" &&
	shows 1 3 disconnected && write_at 1 &&
	test_when_finished "thaw 3 2>/dev/null || :" &&
	fsfreeze -f 3/data && resume 3 && shows 1 3 syncing &&
	says "Server 3 is catching up with the leader. Wait" && thaw 3 && is_well
EOT

# set_memory MIB N: restarts that member with this limit.
set_memory () {
	sed -i /^memoryLimitMb/d "$2/zoo.cfg" && echo "memoryLimitMb=$1" >>"$2/zoo.cfg" && restart "$2"
}

# begin_again [LINE...]: a new ensemble, on the disk of the test.
begin_again () {
	: >acknowledged &&
	for again_at in $members
	do
		kill_member "$again_at" && { ! mountpoint -q "$again_at/data" || umount "$again_at/data"; } ||
		return 1
	done &&
	rm -r 1 2 3 && make_ensemble 3 "$super_digest" "$@" && start_member zkfsd 1 2 3 && is_well
}

test_expect_success 'the memory limit: delete the largest subtree' - <<\EOT
	begin_again memoryLimitMb=32 && cli_at 1 create /leak && top_up 1 &&
	second_line_says 2 "are refused: .*memory limit" &&
	wait_for 60 'run_advised "zkcli top" 2 && grep -A 1 "most memory" result | grep -E "[0-9]{8} .* /"' &&
	largest=$(grep -A 1 "most memory" result | sed -n '2s/.* //p') &&
	run_advised "zkcli deleteall" 2 "s,PATH,$largest," && is_well
EOT

test_expect_success 'the memory limit: give the named servers more' - <<\EOT
	set_memory 128 3 && hand_over 3 && cli_at 1 create /leak && top_up 1 &&
	second_line_says 2 "are refused: .*memory limit" &&
	named "memory limit of " "\. Give them more memory" && test_equal "1 2" "$named" &&
	for_named set_memory 64 && is_well
EOT

launch_capped () {
	launch "$1" prlimit --data=$((192 << 20)) "$builddir/zkfsd" -f "$1/zoo.cfg"
}

restart_capped () {
	stop_member "$1" && launch_capped "$1" && serves "$1" 120
}

test_expect_success OWN_MEMORY 'fragmentation: restart the named servers' - <<\EOT
	begin_again history.retain=0 && named=$members && for_named restart_capped && leak 1 kilobytes &&
	greedy "$(cat 1/port)" <<-\END &&
	last = (metric("znode_count") - 12000) // 2000 * 2000
	Session().do(*(multi(delete(b"/leak/n%010d" % at) for at in range(first, first + 2000, 2))
	               for first in range(0, last, 2000)), (CLOSE, b""))
	END
	leak 1 values && second_line_says 2 "are refused: fragmentation has exhausted the memory of" &&
	says "probably through fragmentation" && full_mib=$(tree_mib 1) &&
	named "exhausted the memory of " "\. Restart [a-z]* and then the other members" &&
	for_named restart_capped &&
	named=$(echo "$members" | grep -v "[$named]" || :) && for_named restart_capped && is_well &&
	leak 1 values && second_line_says 2 "are refused" &&
	says "has reached the memory limit" && test "$(tree_mib 1)" -gt $((full_mib + 20))
EOT

test_expect_success APACHE 'serving and unknown: ask the leader, which runs Apache ZooKeeper' - <<\EOT
	begin_again && stop_member 3 && start_member apache 3 && let_lead 3 && write_at 1 &&
	shows 1 2 unknown && shows 1 3 serving && named "Ask the leader, " ": its mntr shows" &&
	advised=$(advice | sed 's/.*: its \([a-z]*\) shows \([a-z_]*\).*/\1 \2.2/') &&
	wait_for 30 "answers $named $advised" &&
	stop_member 3 && launch_member zkfsd 3 && is_well
EOT

# The names are in the tables of ensemble_grade_name and ensemble_state_name.
test_expect_success APACHE,ROOT,LOOP,SQLITE3 'these were all the grades and states' - <<\EOT
	for kind in grade state
	do
		sed -n "/^const char \*ensemble_${kind}_name/,/^}/p" "$srcdir/src/zk/ensemble.c" |
		grep -o '"[^"]*"' | tr -d '"' | sed "s/^/$kind /" | grep . || return 1
	done >names &&
	sort names >expected && sort -u seen >actual && test_cmp expected actual
EOT

test_done
