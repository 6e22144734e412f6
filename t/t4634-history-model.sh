#!/bin/sh
test_description='through restarts, crashes, snapshots and trimming, the past on every member is what clients saw'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without KAZOO

seed=${TEST_SEED:-1}
fault_count=6
if test -n "${TEST_LONG-}"
then
	seed=${TEST_SEED:-$(date +%s)}
	fault_count=60
fi
echo "# TEST_SEED=$seed"

model () {
	"$PYTHON" "$srcdir/t/lib/history-model.py" "$@"
}

# write MEMBER...: random writes, through one of these.
write () {
	round=$((round + 1)) &&
	model write "$seed.$round" "$(address_of "$@" | paste -s -d ,)"
}

# Member 2 misses more writes than a DIFF may have, and member 3 has little space for history.
# shellcheck disable=SC2046,SC2086 # one word a member
suffer () {
	case $1 in
	restart)
		stop_member 1 && start_member zkfsd 1 ;;
	kill)
		kill_member 1 && start_member zkfsd 1 ;;
	kill-leader)
		victim=$(leader) && kill_member "$victim" && start_member zkfsd "$victim" ;;
	kill-all)
		kill_member 1 && kill_member 2 && kill_member 3 && start_member zkfsd $members ;;
	miss)
		kill_member 2 && wait_for_modes 1 3 && write 1 3 &&
		wait_for 60 "tree_is_written $leader" && start_member zkfsd 2 ;;
	wipe)
		stop_member 3 && rm -r 3/data/zkfs-1 && start_member zkfsd 3 ;;
	esac &&
	wait_for_modes $members
}

test_expect_success 'each member gives the tree of the model, or refuses a moment outside its span' '
	make_ensemble 3 commitLogCount=10 "$super_digest" &&
	echo history.maxBytes=128K >>3/zoo.cfg &&
	start_member zkfsd $members &&
	round=0 &&
	for fault in $(model plan "$seed" "$fault_count")
	do
		write $members &&
		suffer "$fault" &&
		model check "$seed.$round" $(address_of $members) || return 1
	done &&
	model verdict &&
	zk_at 2 get /zookeeper/at | grep "left a gap"
'

test_expect_success 'each member writes the same backup of a past moment, running or killed' '
	zk_at 1 create /backed-up old &&
	zxid=$(zxid_of 1) &&
	zk_at 1 set /backed-up new &&
	zk_at 2 sync / &&
	zk_at 3 sync / &&
	kill_member 3 &&
	for member in $members
	do
		"$builddir/zkfsd" --backup "copy-$member" --at "$zxid" "$member/zoo.cfg" &&
		"$builddir/zkfsd" --verify "copy-$member" | cut -d : -f 2 | head -n 1 >"said-$member" &&
		test_grep "up to zxid $zxid\$" "said-$member" &&
		test_cmp said-1 "said-$member" &&
		grep -qa old "copy-$member"/zkfs-1/tree.* || return 1
	done &&
	stop_member 1 &&
	stop_member 2
'
test_done
