# shellcheck shell=sh
# Backups, restores and recoveries, beside ensemble.sh.

zkfsd () {
	timeout 60 "$builddir/zkfsd" "$@"
}

# wipe N...: these members, which are down, get new disks.
wipe () {
	for wipe_at
	do
		rm -rf "$wipe_at/data/zkfs-1" "$wipe_at/txlog/zkfs-1" || return 1
	done
}

# says N PATTERN: the log of that member has it.
says () {
	grep -q -e "$2" "$1/log"
}

# all_have PATH VALUE N...: each of these members serves that value.
all_have () {
	have_path=$1
	have_value=$2
	shift 2
	for have_at
	do
		zk_at "$have_at" sync / &&
		test_equal "$have_value" "$(zk_at "$have_at" get "$have_path")" || return 1
	done
}

# epoch_of N: the epoch of that member's last transaction.
epoch_of () {
	echo $(($(zxid_of "$1") >> 32))
}
