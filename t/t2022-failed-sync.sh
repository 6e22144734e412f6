#!/bin/sh
test_description='after a failed sync and a restart, zkfsd builds on nothing that only the cache has'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

test_skip_file_without ROOT,LOOP,TMPFS

zkcli () {
	timeout 60 "$builddir/zkcli" -q -e -server "$server_addr" "$@"
}

# start_on_thin_volume NAME: ext4 accepts every write, but a new block needs free space in the pool.
start_on_thin_volume () {
	name=$1 &&
	write_zoo_cfg "$name" && mkdir "$name/pool" &&
	mount -t tmpfs -o size=130m none "$name/pool" &&
	truncate -s 128m "$name/pool/image" &&
	mkfs.ext4 -q -b 4096 -E lazy_itable_init=0 "$name/pool/image" &&
	fallocate -l 128m "$name/pool/image" &&
	mount -o loop "$name/pool/image" "$name/data" &&
	test_when_finished 'umount -l "$name/data" "$name/pool"' &&
	fstrim "$name/data" &&
	start_zkfsd "$name"
}

has_spare_segment () {
	test "$(stat -c %s "$name/data/zkfs-1/log.1.next.db-wal")" -ge 2097152 &&
	sync -f "$name/data"
}

fill_pool () {
	sync -f "$name/data" && fstrim "$name/data" &&
	! cat /dev/zero >"$name/pool/filler"
}

# The remount empties the kernel's cache, as a reboot does.
remount_and_start () {
	umount "$name/data" && mount -o loop "$name/pool/image" "$name/data" &&
	start_zkfsd "$name"
}

# create COUNT: adds the paths that the server acknowledges to NAME/acknowledged.
create () {
	yes "create -s /n $(printf %02000d 0)" | head -n "$1" | zkcli -timeout 4000 >created 2>&1
	sed -n 's/^Created //p' created >>"$name/acknowledged"
	test_equal "$1" "$(grep -c ^Created created)"
}

# restart_after_failure_of FILE
restart_after_failure_of () {
	wait_for 30 "grep 'ERROR.*/$1' $name/log" &&
	test_status 1 wait "$server_pid" &&
	rm "$name/pid" "$name/pool/filler" &&
	start_zkfsd "$name"
}

nothing_is_lost () {
	remount_and_start &&
	sed 's/^/stat /' "$name/acknowledged" | zkcli >/dev/null &&
	stop_zkfsd "$name"
}

# The log has its blocks in advance, so the tree is the first to need new ones.
test_expect_success 'a commit of the tree fails' '
	start_on_thin_volume tree &&
	wait_for 30 has_spare_segment &&
	create 20 &&
	wait_for 30 "test -s tree/data/zkfs-1/tree.1.db-wal" &&
	fill_pool &&
	{ create 100 || :; } &&
	restart_after_failure_of tree.1.db &&
	create 300 &&
	stop_zkfsd tree &&
	nothing_is_lost
'

# Plain SQLite writes the log through the cache, as zkfsd does without O_DIRECT.
test_expect_success 'a commit of the log fails' '
	export ZKFSD_PLAIN_SQLITE=1 && test_when_finished "unset ZKFSD_PLAIN_SQLITE" &&
	start_on_thin_volume plain &&
	hold plain/data/zkfs-1/tree.1.db "begin immediate" &&
	create 20 &&
	fill_pool &&
	! create 100 &&
	let_go KILL &&
	restart_after_failure_of log.1 &&
	stop_zkfsd plain &&
	nothing_is_lost
'

test_expect_success 'new history is not appended to a file that the disk lacks' - <<\EOT
	start_on_thin_volume history &&
	zkcli create /value "$(seeded_bytes 60000 | base64)" && zkcli delete /value &&
	zkcli create /value first &&
	stop_zkfsd history &&
	file=$(echo history/data/zkfs-1/history.*) &&
	fill_pool &&
	cp "$file" history/data/copy && ! sync history/data/copy &&
	rm history/pool/filler && mv history/data/copy "$file" &&
	start_zkfsd history &&
	zxid=$(zkcli set -s /value second | sed -n 's/^mZxid = //p') &&
	zkcli set /value third &&
	stop_zkfsd history &&
	remount_and_start &&
	test_equal second "$(zkcli get "/zookeeper/at/$zxid/value")" &&
	stop_zkfsd history
EOT

test_done
