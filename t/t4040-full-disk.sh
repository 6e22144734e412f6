#!/bin/sh
test_description='small disks and full ones: a server warns, then leaves with a sentence, and with room it is back'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without TMPFS,KAZOO

# write_much NAME: 64 MiB, by a session of the leader's.
write_much () {
	zk_at "$(leader)" run "$1" <<-END
		data = b"z" * 500000
		zk.ensure_path("/much")
		for i in range(130):
		    pending = zk.create_async("/much/%s-%d" % (args[0], i), data)
		    if i % 10 == 9:
		        pending.get(30)
	END
}

# disk_for NAME SIZE: that server keeps its data on a disk of its own.
disk_for () {
	mkdir -p "$1/data" &&
	mount -t tmpfs -o "size=$2" none "$1/data"
}

# write_often: 50 MB, all to the data of one znode.
write_often () {
	zk run <<-END
		data = b"z" * 10000
		zk.create("/often", b"")
		for i in range(50):
		    for pending in [zk.set_async("/often", data) for j in range(100)]:
		        pending.get(60)
	END
}

often_written () {
	zk stat /often version
}

# used NAME: MiB of its disk.
used () {
	du -sm "$1/data" | cut -f 1
}

# has_stopped_growing NAME: its disk, which only time can show: a second is long for who goes on writing.
has_stopped_growing () {
	grown_from=$(used "$1") &&
	sleep 1 &&
	test "$(used "$1")" = "$grown_from"
}

test_expect_success 'a server lives on 32 MiB, however much is written' '
	disk_for small 32m &&
	start_zkfsd small &&
	test "$(used small)" -le 4 &&
	write_often &&
	stop_zkfsd small &&
	start_zkfsd small &&
	test_equal 5000 "$(often_written)" &&
	stop_zkfsd small &&
	umount small/data
'

test_expect_success 'nor does that disk fill while its tree is held up: writes wait' '
	disk_for small 32m &&
	start_zkfsd small &&
	hold small/data/zkfs-1/tree.1.db "begin immediate" &&
	{ write_often & writer_pid=$!; } &&
	wait_for 10 "grep \"tree.1.db is locked\" small/log" &&
	wait_for 10 "has_stopped_growing small" &&
	test "$(used small)" -le 16 &&
	let_go &&
	wait "$writer_pid" &&
	test_equal 5000 "$(often_written)" &&
	stop_zkfsd small &&
	umount small/data
'

test_expect_success 'a disk that is nearly full is told of once, and so is room that is back' '
	disk_for single 100m &&
	start_zkfsd single &&
	dd if=/dev/zero of=single/data/ballast bs=1M count=90 &&
	wait_for 30 "grep \"is nearly full: [0-9]* of 100 MiB are free\" single/log" &&
	rm single/data/ballast &&
	wait_for 30 "grep \"has enough free space again: [0-9]* of 100 MiB\" single/log" &&
	test_equal 1 "$(grep -c "is nearly full" single/log)" &&
	stop_zkfsd single &&
	umount single/data
'

# small_disk N: member N keeps its data on a disk of 320 MiB, which the others do not fill.
small_disk () {
	disk_for "$1" 320m &&
	echo "$1" >"$1/data/myid"
}

# full N: until nothing more fits.
fill_up () {
	! dd if=/dev/zero of="$1/data/ballast" bs=64k 2>/dev/null
}

for role in follower leader
do
	test_expect_success "the disk of a $role fills: it ends, with a sentence and a status" '
		make_ensemble 3 &&
		small_disk 1 && small_disk 2 && small_disk 3 &&
		start_member zkfsd 1 2 3 &&
		start_load 3 &&
		case $role in
		leader) victim=$(leader) ;;
		*) victim=$(a_follower) ;;
		esac &&
		fill_up "$victim" &&
		victim_pid=$(cat "$victim/pid") &&
		wait_for 60 "! alive $victim_pid || ! write_much \$(now_ms)" &&
		wait_for 30 "! alive $victim_pid" &&
		! wait "$victim_pid" &&
		grep -i "no space left\|disk is full\|database or disk" "$victim/log" >&2 &&
		rm "$victim/pid"
	'

	test_expect_success "$role: the others have a leader and acknowledge writes" '
		wait_for 30 "leader" &&
		zk_at "$(leader)" create "/after-$role" x
	'

	test_expect_success "$role: with room again it starts, and has all of it" '
		rm "$victim/data/ballast" &&
		mount -o remount,size=900m "$TEST_WORK/$victim/data" &&
		start_member zkfsd "$victim" &&
		end_load &&
		prove_load &&
		for member in $members
		do
			stop_member "$member" && umount "$member/data" || return 1
		done &&
		mkdir "$role" && mv 1 2 3 "$role"
	'
done

test_done
