#!/bin/sh
test_description='the comparison of a large tree holds the loop only briefly'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE

# A check of the invariants walks everything.
unset ZKFS_CHECK
count=${FILE_COUNT:-60000}
# Plain make does not build this library, and without it the meter stays at 0.
meter_library=$builddir/t/lib/turn-meter.so

# in_batches FUNCTION FIRST END: create or delete for those files of /big.
in_batches () {
	raw "$server_port" "$@" <<-\END
	client = Client(port, 50)
	client.connect(timeout_ms=60000)
	operation, numbers = globals()[args[0]], range(int(args[1]), int(args[2]))
	for at in range(0, len(numbers), 5000):
	    parts = [operation(b"/big/%d" % i) for i in numbers[at:at + 5000]]
	    client.send_frame(request(1, *multi(parts)))
	    assert client.reply() == (1, 0)
	END
}

test_expect_success 'a mount holds all files of one directory' '
	{ test -e "$meter_library" || make -C "$builddir" t/lib/turn-meter.so; } &&
	start_zkfsd server maxSessionTimeout=600000 history.retain=0 && start_proxy way &&
	"$builddir/zkcli" -q -server "$server_addr" create /big && in_batches create 0 "$count" &&
	head -c 8 /dev/zero >meter &&
	(
		export TURN_METER="$PWD/meter" LD_PRELOAD="$meter_library" &&
		mount_in_background m timeout=600 "$(cat way/addr)"
	) &&
	du -s m/big && sync m
'

test_expect_success 'no turn takes 50 ms at the loss or the return of the connection' '
	head -c 8 /dev/zero | dd of=meter conv=notrunc &&
	stop_proxy way && wait_for 30 "! grep \"^state CONNECTED\" m/.zkfs/status" &&
	in_batches delete 0 5000 && in_batches create "$count" $((count + 5000)) &&
	start_proxy way && wait_for 60 "grep \"^state CONNECTED\" m/.zkfs/status" && sync m &&
	longest_us=$(od -An -t d8 meter) && echo "the longest turn took $longest_us us" &&
	test "$longest_us" -gt 0 && test "$longest_us" -lt 50000 &&
	test ! -e m/big/0 && test -e "m/big/$count"
'

received () {
	four_letter "$server_port" srvr | sed -n 's/^Received: //p'
}

test_expect_success 'a file that the cache has no space for costs one request' '
	umount_zkfs m && mount_in_background small timeout=600,cache=1m "$(cat way/addr)" &&
	seq 5000 6000 | sed s,^,small/big/, | xargs stat >/dev/null && stop_proxy way &&
	wait_for 30 "! grep \"^state CONNECTED\" small/.zkfs/status" &&
	before=$(received) && start_proxy way &&
	wait_for 60 "grep \"^state CONNECTED\" small/.zkfs/status" && sync small &&
	requests=$(($(received) - before)) &&
	test "$requests" -ge "$count" && test "$requests" -lt $((count + count / 10))
'

test_done
