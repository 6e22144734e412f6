#!/bin/sh
test_description='the option cache= bounds all that a mount keeps, and spares what is in use'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,KAZOO,INOTIFYWAIT
test_on_both_servers

prereq_PRUNE () {
	printf '%s\n' 6.18 "$(uname -r)" | sort -C -V ||
	{ echo "before Linux 6.18, the kernel can't be asked to forget an inode"; return 1; }
}

# make_tree PATH DIRECTORIES FILES: without a mount.
make_tree () {
	zk run "$@" <<-\EOF
	path, directories, files = args[0], int(args[1]), int(args[2])
	zk.create(path, None)
	for d in range(directories):
	    multi = zk.transaction()
	    multi.create(f"{path}/d{d}")
	    for f in range(files):
	        multi.create(f"{path}/d{d}/f{f}", b"v" * 50)
	    multi.commit()
	EOF
}

# fresh_mount OPTIONS [COMMAND]: m, for this body alone. COMMAND mounts instead of mount_zkfs.
fresh_mount () {
	test_when_finished 'umount_zkfs m' &&
	rm -f m.log &&
	"${2:-mount_zkfs}" m "$1"
}

on_old_kernel () (
	export LD_PRELOAD="$builddir/t/lib/old-kernel.so"
	export ASAN_OPTIONS="${ASAN_OPTIONS-}:verify_asan_link_order=0"
	mount_zkfs "$@"
)

heap_kib () {
	awk '/^(RssAnon|VmSwap):/ { size += $2 } END { print size }' "/proc/$(mount_pid m)/status"
}

# The kernel's requests and the server's replies each take a read(2).
reads_of_mount () {
	sed -n 's/^syscr: //p' "/proc/$(mount_pid m)/io"
}

cpu_ticks () {
	awk '{ print $14 + $15 }' "/proc/$(mount_pid m)/stat"
}

packets_received () {
	four_letter "$server_port" srvr | sed -n 's/^Received: //p'
}

# remove_attributes PATH...: by a setACL of a client that doesn't know them.
remove_attributes () {
	echo 'for path in args: zk.set_acls(path, zk.get_acls("/")[0])' | zk run "$@" && sync m
}

# crowd_out: a walk that makes everything else old.
crowd_out () {
	ls -lR m/crowd >/dev/null &&
	wait_for 10 'test "$(status_of m inodes)" -lt 200'
}

test_expect_success 'a server with some trees' - <<\EOT
	start_server server maxSessionTimeout=60000 &&
	make_tree /large 20 1000 &&
	make_tree /crowd 2 500
EOT

test_expect_success 'cache= takes a size' - <<\EOT
	for size in 2097152 2048k 2M
	do
		mount_zkfs m cache=$size &&
		test_equal 2097152 "$(status_of m cache_limit)" &&
		umount_zkfs m || return 1
	done &&
	for size in '' 0 16383 -1m 1.5m 2mb 1t 1025g 99999999999999999999g
	do
		refused 1 'cache=SIZE' "$builddir/zkfs" -o "cache=$size" "$server_addr" m || return 1
	done
EOT

test_expect_success OWN_MEMORY 'the default is a quarter of a memory limit' - <<\EOT
	limited () (ulimit -d 204800 && mount_zkfs "$@") &&
	fresh_mount rw limited &&
	test_equal $((50 << 20)) "$(status_of m cache_limit)"
EOT

test_expect_success PRUNE,OWN_MEMORY 'a walk stays within the bound' - <<\EOT
	fresh_mount cache=4m &&
	before=$(heap_kib) &&
	test_equal 20000 "$(find m/large -size 50c | wc -l)" &&
	test_equal on "$(status_of m pruning)" &&
	wait_for 10 'test "$(status_of m cache_excess)" = 0' &&
	test "$(status_of m cached_znodes)" -gt 3000 &&
	test $(($(heap_kib) - before)) -lt 9000
EOT

test_expect_success PRUNE 'so does one with watch=nodes, whose watches displace entries' - <<\EOT
	fresh_mount watch=nodes,cache=8m &&
	du -s m/large &&
	wait_for 10 'test "$(status_of m cache_excess)" = 0' &&
	test "$(status_of m cached_znodes)" -lt 5000
EOT

test "$TEST_SERVER" = apache ||
test_expect_success PRUNE 'so does a walk through the past' - <<\EOT
	fresh_mount cache=1m &&
	test_equal 1000 "$(find "m/.zkfs/at/$(status_of m zxid)/crowd" -size 50c | wc -l)" &&
	wait_for 5 'test "$(status_of m cache_used)" -lt 400000'
EOT

test_expect_success OWN_MEMORY 'an older kernel keeps the inodes, which are small, and the status says so' - <<\EOT
	fresh_mount cache=1m on_old_kernel &&
	before=$(heap_kib) &&
	test_equal 20000 "$(find m/large -size 50c | wc -l)" &&
	test_equal 'off: it needs Linux 6.18' "$(status_of m pruning)" &&
	test "$(status_of m inodes)" -gt 20000 &&
	test "$(status_of m cached_znodes)" -lt 200 &&
	test "$(status_of m cache_excess)" -gt $((4 << 20)) &&
	test_equal 1 "$(grep -c 'exceed its cache size.*Linux 6.18' m.log)" &&
	test $(($(heap_kib) - before)) -lt $((20000 * 550 / 1024))
EOT

test_expect_success 'a small inode keeps its number and its mode, and shows changes at once' - <<\EOT
	fresh_mount cache=64k,timeout=60 on_old_kernel &&
	echo old >m/kept && chmod 640 m/kept && mkdir m/emptied && zk create /emptied/f '' &&
	before=$(stat -c '%i %a %F' m/kept m/emptied) &&
	ls -lR m/crowd >/dev/null &&
	zk set /kept longer && zk delete /emptied/f && sync m &&
	test_equal 6 "$(stat -c %s m/kept)" &&
	test_equal "$before" "$(stat -c '%i %a %F' m/kept m/emptied)"
EOT

test_expect_success 'a private file stays private after a setACL, although its entry was evicted' - <<\EOT
	fresh_mount cache=64k on_old_kernel &&
	echo secret >m/private && chmod 600 m/private &&
	(umask 077 && echo secret >m/born-private) &&
	ls -lR m/crowd >/dev/null &&
	remove_attributes /private /born-private &&
	test_equal '600 600' "$(stat -c %a m/private m/born-private | xargs)"
EOT

test_expect_success 'so does one in a renamed directory' - <<\EOT
	fresh_mount rw &&
	mkdir -m 700 m/closed && (umask 077 && echo secret >m/closed/f) &&
	mv m/closed m/renamed &&
	remove_attributes /renamed /renamed/f &&
	test_equal '700 600' "$(stat -c %a m/renamed m/renamed/f | xargs)"
EOT

test_expect_success 'so does an empty one of emptydir, after an exchange' - <<\EOT
	fresh_mount emptydir &&
	(umask 077 && mkdir m/left m/right && : >m/left/f && echo secret >m/right/f) &&
	ls -lR m/left m/right &&
	"$PYTHON" -c 'import ctypes; assert not ctypes.CDLL(None).renameat2(-100, b"m/left", -100, b"m/right", 2)' &&
	remove_attributes /right/f &&
	test_equal 600 "$(stat -c %a m/right/f)"
EOT

test "$TEST_SERVER" = apache ||
test_expect_success 'but a revert removes the mode' - <<\EOT
	fresh_mount cache=64k on_old_kernel &&
	zk create /reverted value && sync m && zxid=$(status_of m zxid) &&
	chmod 600 m/reverted &&
	ls -lR m/crowd >/dev/null &&
	"$builddir/zkcli" -q -server "$server_addr" revert /reverted "$zxid" && sync m &&
	test_equal 644 "$(stat -c %a m/reverted)"
EOT

test_expect_success PRUNE 'the ACLs of directories with a known mtime are within the bound' - <<\EOT
	zk run <<-\EOF &&
	from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl
	acl = OPEN_ACL_UNSAFE + [make_digest_acl(f"user{i}", "word", read=True) for i in range(200)]
	zk.create("/guarded", None)
	for d in range(250):
	    zk.create(f"/guarded/{d}", None, acl)
	EOF
	fresh_mount cache=1m &&
	for d in $(seq 0 249)
	do
		mkdir "m/guarded/$d/new" || return 1
	done &&
	ls -lR m/crowd >/dev/null &&
	wait_for 10 'test "$(status_of m cache_used)" -lt 1200000'
EOT

test_expect_success PRUNE 'what no server knows outlasts a walk: an empty file of emptydir, and an mtime' - <<\EOT
	fresh_mount emptydir,cache=512k &&
	mkdir m/dated && : >m/dated/empty && sleep 0.01 && : >m/dated/later &&
	before=$(stat -c '%F %y' m/dated m/dated/empty) &&
	du -s m/large &&
	test_equal "$before" "$(stat -c '%F %y' m/dated m/dated/empty)"
EOT

test_expect_success 'inodes keep their attributes in the kernel while there is enough memory' - <<\EOT
	fresh_mount cache=128m,timeout=60,nocto &&
	make_tree /more 5 1000 &&
	find m/large m/more -size 50c >names &&
	xargs stat <names >/dev/null &&
	before=$(reads_of_mount) &&
	xargs stat <names >/dev/null &&
	test $(($(reads_of_mount) - before)) -lt 2000
EOT

test_expect_success 'a directory that is larger than the cache costs a few requests for each file' - <<\EOT
	make_tree /flat 1 0 &&
	seq -f "create /flat/d0/f%g v" 12000 | "$builddir/zkcli" -q -server "$server_addr" >/dev/null &&
	fresh_mount cache=256k &&
	before=$(packets_received) &&
	timeout 120 du -s m/flat &&
	test $(($(packets_received) - before)) -lt $((12000 * 8)) &&
	small=$(cpu_ticks) && umount_zkfs m && mount_zkfs m && du -s m/flat &&
	echo "ticks: $small with the small cache, $(cpu_ticks) with the default" &&
	test "$small" -lt $((($(cpu_ticks) + 10) * 10))
EOT

test_expect_success 'a list that is larger than the cache is not fetched for each missing name' - <<\EOT
	make_tree /long 1 0 &&
	seq -f "create /long/d0/%0250g v" 1500 | "$builddir/zkcli" -q -server "$server_addr" >/dev/null &&
	fresh_mount noinotify,cache=256k &&
	for name in $(seq 100)
	do
		! test -e m/long/d0/$name || return 1
	done &&
	test "$(sed -n 's/^rchar: //p' "/proc/$(mount_pid m)/io")" -lt $((5 << 20))
EOT

test_expect_success PRUNE 'long lists of few directories are within the bound too' - <<\EOT
	zk run <<-\EOF &&
	for d in range(40):
	    multi = zk.transaction()
	    multi.create(f"/long{d}")
	    for f in range(200):
	        multi.create(f"/long{d}/{f:0250}", b"v")
	    multi.commit()
	EOF
	fresh_mount cache=1m &&
	for d in $(seq 0 39)
	do
		ls -f "m/long$d" >/dev/null || return 1
	done &&
	wait_for 10 'test "$(status_of m cache_used)" -lt 1200000'
EOT

test_expect_success 'entries that inodes pin leave some of the cache for values' - <<\EOT
	fresh_mount watch=nodes,cache=256k,timeout=60 on_old_kernel &&
	ls -lR m/crowd >/dev/null &&
	cat m/crowd/d0/f0 &&
	before=$(packets_received) &&
	for i in $(seq 100)
	do
		read -r _ <m/crowd/d0/f0 || :
	done &&
	test $(($(packets_received) - before)) -lt 50
EOT

# With one-shot watches, the kernel may forget inodes before the mount hears of their deletion. Their
# records then touch every page of a fixed table of 3,700 KiB (fs/events/change_forgotten.c).
for options in rw noinotify watch=nodes
do
	kept_kib=5000
	test "$options" != watch=nodes || kept_kib=8700
	test_expect_success OWN_MEMORY "$options: the memory returns when the tree is deleted" - <<-\EOT
		fresh_mount "$options,timeout=30" &&
		before=$(heap_kib) &&
		make_tree /doomed 20 500 &&
		du -s m/doomed &&
		test $(($(heap_kib) - before)) -gt 10000 &&
		"$builddir/zkcli" -q -server "$server_addr" deleteall /doomed &&
		wait_for 60 'test "$(status_of m inodes)" -lt 20' &&
		wait_for 10 'test "$(status_of m cached_znodes)" -lt 20' &&
		wait_for 20 'test $(($(heap_kib) - before)) -lt $kept_kib'
	EOT
done

test_expect_success OWN_MEMORY 'it also returns when a few scattered files go last' - <<\EOT
	fresh_mount noinotify,timeout=30 &&
	make_tree /thinned 1 0 &&
	before=$(heap_kib) &&
	seq -f 'create /thinned/d0/f%g v' 9000 | "$builddir/zkcli" -q -server "$server_addr" >/dev/null &&
	ls -lU m/thinned/d0 | awk '/^-/ { print "delete /thinned/d0/" $NF >(NR % 12 ? "most" : "rest") }' &&
	"$builddir/zkcli" -q -server "$server_addr" <most &&
	wait_for 30 'test "$(status_of m inodes)" -lt 800' &&
	sleep 6 && # Both passes of the trimming must be over.
	"$builddir/zkcli" -q -server "$server_addr" <rest &&
	wait_for 20 'test $(($(heap_kib) - before)) -lt 5000'
EOT

test_expect_success OWN_MEMORY 'trimming the heap near a resource limit does no harm' - <<\EOT
	fresh_mount acl=world:anyone:cdrwa &&
	data_kib=$(awk '/^VmData:/ { print $2 }' "/proc/$(mount_pid m)/status") &&
	prlimit --pid "$(mount_pid m)" --data=$(((data_kib + 700) * 1024)) &&
	head -c 100000 /dev/zero >m/brief && cat m/brief >/dev/null && rm m/brief &&
	sleep 2 && # The pass is due after one second, and leaves no trace.
	test_equal CONNECTED "$(status_of m state)"
EOT

test_expect_success 'a removed directory that had entries leaves the cache' - <<\EOT
	fresh_mount rw &&
	for i in $(seq 50)
	do
		mkdir "m/once-$i" && : >"m/once-$i/f" && rm -r "m/once-$i" || return 1
	done &&
	wait_for 10 'test "$(status_of m cached_znodes)" -lt 10'
EOT

test_expect_success PRUNE 'pruning spares a working directory, an open file, a lock and mounts' - <<\EOT
	fresh_mount cache=64k &&
	mkdir -p m/used/cwd/deep m/used/open m/used/lock m/used/bound m/used/inner/point bound &&
	echo value >m/used/open/f && echo value >m/used/bound/f &&
	mount --bind m/used/bound bound && test_when_finished 'umount bound' &&
	mount -t tmpfs none m/used/inner/point && test_when_finished 'umount m/used/inner/point' &&
	echo local >m/used/inner/point/f &&
	mount_for_now other &&
	(
		exec 8<m/used/open/f 9>m/used/lock/f &&
		flock 9 &&
		cd m/used/cwd/deep &&
		(cd "$TEST_WORK" && crowd_out) &&
		test_equal "$TEST_WORK/m/used/cwd/deep" "$(env -u PWD pwd -P)" &&
		echo here >f && cd "$TEST_WORK" &&
		test_equal here "$(zk get /used/cwd/deep/f)" &&
		test_equal value "$(cat <&8)" &&
		test_equal "$TEST_WORK/m/used/open/f" "$(readlink /proc/self/fd/8)" &&
		test_status 1 flock -n other/used/lock/f true
	) &&
	test_equal value "$(cat bound/f)" &&
	test_equal local "$(cat m/used/inner/point/f)"
EOT

# watches_survive COMMAND...: COMMAND makes the kernel drop the names of what is watched.
watches_survive () {
	top=watched-$(now_ms) &&
	mkdir -p "m/$top/a/b" "m/$top/c/d" "m/$top/e" &&
	echo 1 >"m/$top/a/b/unseen" && echo 1 >"m/$top/c/d/f" && echo 1 >"m/$top/e/.data" &&
	echo 1 >"m/$top/a/b/.ephemeral/member" &&
	watch events -e create,modify,attrib,delete,delete_self "m/$top/a/b" "m/$top/c/d/f" "m/$top/e/.data" &&
	"$@" &&
	zk create "/$top/a/b/new" '' && wait_for 10 "grep 'CREATE m/$top/a/b/new' events" &&
	zk set "/$top/a/b/unseen" 2 && wait_for 10 "grep 'MODIFY m/$top/a/b/unseen' events" &&
	"$@" &&
	zk set "/$top/c/d/f" 2 && wait_for 10 "grep 'MODIFY m/$top/c/d/f' events" &&
	zk set "/$top/e" 2 && wait_for 10 "grep 'MODIFY m/$top/e/.data' events" &&
	"$@" &&
	zk delete "/$top/c/d/f" && wait_for 10 "grep 'DELETE_SELF m/$top/c/d/f' events"
}

for options in watch=tree watch=nodes
do
	test_expect_success PRUNE "$options: inotify watches survive pruning" - <<-\EOT
		fresh_mount "cache=64k,$options" &&
		watches_survive crowd_out
	EOT

	test_expect_success "$options: they survive when the kernel drops the directories above them" - <<-\EOT
		fresh_mount "$options" &&
		watches_survive drop_unused_inodes m
	EOT
done

test_expect_success 'so do those in a renamed tree' - <<\EOT
	fresh_mount rw &&
	mkdir -p m/early/sub && echo 1 >m/early/sub/f && mkdir m/late && mv m/early m/late/ &&
	watch events -e modify m/late/early/sub/f &&
	mv m/late m/moved &&
	drop_unused_inodes m &&
	zk set /moved/early/sub/f 2 && wait_for 10 'grep MODIFY events'
EOT

test_expect_success 'a watched ephemeral gets the event of a chmod, although it is old' - <<\EOT
	fresh_mount cache=64k &&
	mount_for_now other &&
	echo 1 >other/.ephemeral/member && sync m &&
	watch events -e attrib m/member &&
	ls -lR m/crowd >/dev/null &&
	chmod 600 other/member && wait_for 10 'grep ATTRIB events'
EOT

test_expect_success 'a watched directory keeps its names for the comparison after a disconnection' - <<\EOT
	start_proxy proxy && test_when_finished 'stop_proxy proxy' &&
	make_tree /listed 1 3 &&
	through_proxy () { mount_zkfs "$1" "$2" "$(cat proxy/addr)"; } &&
	fresh_mount cache=64k,timeout=30 through_proxy &&
	watch events -e delete m/listed/d0 &&
	ls -lR m/crowd >/dev/null &&
	stop_proxy proxy && zk delete /listed/d0/f1 && start_proxy proxy &&
	wait_for 30 'grep "DELETE m/listed/d0/f1" events'
EOT

test_expect_success PRUNE 'watch=nodes: a reader of .zkfs/events misses nothing that was looked up' - <<\EOT
	fresh_mount watch=nodes,cache=64k &&
	make_tree /reported 1 1 && stat m/reported/d0/f0 &&
	{ cat m/.zkfs/events >lines & } && reader=$! && test_when_finished "kill $reader; wait $reader || :" &&
	wait_for 10 'status_of m pruning | grep ^off' &&
	ls -lR m/crowd >/dev/null &&
	zk set /reported/d0/f0 new && wait_for 10 'grep "CHANGED /reported/d0/f0" lines'
EOT

test_done
