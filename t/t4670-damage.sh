#!/bin/sh
test_description='a server finds damage in its files, shows it, and repairs it from memory'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/damage.sh"
test_skip_file_without SQLITE3

often=dataCheck.interval=100ms

# like_seed NAME [LINE...]: a stopped server with the data of "seed".
like_seed () {
	write_zoo_cfg "$@" && cp -a seed/data/. "$1/data" &&
	free_port && echo "$ret_port" >"$1/http_port" &&
	sed -i "s/^admin.enableServer=false/admin.serverPort=$ret_port/" "$1/zoo.cfg"
}

test_expect_success 'no check is claimed before the first one has passed' '
	start_zkfsd seed && fill seed 2000 &&
	status_at seed --json && says "\"data_check_ms\": null" &&
	stop_zkfsd seed && checkpoint seed
'

test_expect_success 'status, the page and the metrics show the last check' - <<\EOT
	like_seed one $often && start_zkfsd one &&
	soon_says one "Data check of server 0: last passed" &&
	page_at one / && test_grep "Data check<dd>.* ago" page &&
	page_at one /metrics && test_grep "^zkfs_data_damaged 0" page &&
	test_grep "^zkfs_data_check_age_seconds" page
EOT

test_expect_success 'the check keeps the locks that protect the WALs from other programs' - <<\EOT
	is_filled one 1 && passes_again one &&
	for db in one/data/zkfs-1/state.db one/data/zkfs-1/tree.1.db
	do
		sqlite3 -cmd ".timeout 5000" $db "select count(*) from sqlite_schema" &&
		test -e $db-wal || return 1
	done
EOT

test_expect_success 'a single server repairs a bad bit while it serves, and keeps its history' - <<\EOT
	before=$(zxid_of one) &&
	greedy "$(cat one/port)" "$PYTHON" "$srcdir/t/lib/damage.py" <<-\END &&
	import subprocess
	with Bystander():
	    subprocess.check_call(args + ["text", "one/data/zkfs-1/tree.1.db", "value-1000-"])
	    wait_until(lambda: "was repaired" in open("one/log").read())
	END
	soon_says one "has repaired damaged files" && says "Check the health of the disk" &&
	passes_again one &&
	kill_member one && start_zkfsd one && is_filled one 2000 &&
	"$zkcli" -q -server "$server_addr" get "/zookeeper/at/$before/n1000" | grep value-1000-
EOT

test_expect_success 'the fourth damage in a day is reported, and not repaired before the stop' - <<\EOT
	damage text one/data/zkfs-1/tree.*.db value-1000- &&
	wait_for 60 'test "$(grep -c "was repaired" one/log)" = 2' && passes_again one &&
	for round in 2 3
	do
		rm one/data/zkfs-1/tree.*.db && passes_again one || return 1
	done &&
	rm one/data/zkfs-1/tree.*.db && soon_logs one "replace the disk" &&
	soon_says one "were removed, renamed or replaced, and the log" &&
	page_at one /metrics && test_grep "^zkfs_data_damaged 1" page &&
	test_grep "^zkfs_data_repairs 3" page &&
	stop_zkfsd one && "$builddir/zkfsd" --verify one/zoo.cfg
EOT

# The -wal and -shm files of a database may go away by themselves, after the shell has listed them.
test_expect_success 'removed files come back within seconds, with the default settings' '
	like_seed gone && start_zkfsd gone && is_filled gone 1 &&
	rm -f gone/data/zkfs-1/state.db* gone/data/zkfs-1/tree.* gone/data/zkfs-1/log.1.0* &&
	soon_logs gone "was repaired" && ! grep "health of the disk" gone/log &&
	kill_member gone && start_zkfsd gone && is_filled gone 2000 && stop_zkfsd gone
'

test_expect_success 'a stop right after a removal loses nothing' '
	start_zkfsd gone && rm -f gone/data/zkfs-1/tree.* && stop_zkfsd gone &&
	start_zkfsd gone && is_filled gone 2000 && stop_zkfsd gone &&
	start_zkfsd gone && rm -f gone/data/zkfs-1/log.*.0* && stop_zkfsd gone &&
	test_equal 3 "$(grep -c "was repaired" gone/log)"
'

test_expect_success ROOT,LOOP 'damage that the page cache hides is found' - <<\EOT
	write_zoo_cfg cached $often && truncate -s 100m image && mkfs.ext4 -q -b 4096 image &&
	mount -o loop image cached/data && test_when_finished "umount -l cached/data" &&
	cp -a seed/data/. cached/data && rm cached/data/zkfs-1/log.* && sync -f cached/data &&
	start_zkfsd cached && passes_again cached &&
	damage text image value-1000- &&
	soon_logs cached "checksum of znode /n1000" && soon_logs cached "was repaired" &&
	stop_zkfsd cached
EOT

test_expect_success TMPFS 'a repair waits for free space' - <<\EOT
	write_zoo_cfg full $often && mount -t tmpfs -o size=100m none full/data &&
	test_when_finished "umount -l full/data" &&
	cp -a seed/data/. full/data && start_zkfsd full && passes_again full &&
	fallocate -l "$(($(df -k --output=avail full/data | tail -n 1) - 1024))K" full/data/filler &&
	damage text full/data/zkfs-1/tree.1.db value-1000- &&
	soon_logs full "not repaired.*more free space" &&
	rm full/data/filler && stop_zkfsd full &&
	start_zkfsd full && is_filled full 2000 && stop_zkfsd full
EOT

test_expect_success FUSE 'an embedded server repairs its files' '
	mkdir embedded && mount_zkfs mnt "" "$PWD/embedded" && echo kept >mnt/file &&
	rm embedded/zkfs-1/tree.1.db &&
	wait_for 30 "test -e embedded/zkfs-1/tree.2.db" && umount_zkfs mnt &&
	mount_zkfs mnt "" "$PWD/embedded" && test_grep kept mnt/file && umount_zkfs mnt
'

test_expect_success 'every refusal of damaged data names the manual' '
	like_seed bad && damage text bad/data/zkfs-1/tree.1.db value-1000- &&
	for command in -f --check --verify "--backup bad/backup"
	do
		refuses "Damaged data" $command bad/zoo.cfg || return 1
	done
'

test_expect_success 'a damaged column name does not pass for the state.db of an old release' '
	like_seed column && damage text column/data/zkfs-1/state.db standing &&
	refuses "state.db is damaged" --check column/zoo.cfg
'

test_expect_success '--verify and --backup find a damaged pointer map, and --recover removes it' '
	like_seed map && damage zero map/data/zkfs-1/tree.1.db 2560 &&
	refuses "tree.1.db is damaged" --verify map/zoo.cfg && test_grep "2004 znodes" out &&
	refuses "tree.1.db is damaged" --verify map/data &&
	refuses "is damaged" --backup map/backup map/zoo.cfg && ! test -e map/backup &&
	"$builddir/zkfsd" --recover map/zoo.cfg && "$builddir/zkfsd" --verify map/zoo.cfg
'

test_expect_success 'after a write has met damage, the next start repairs the tree' '
	like_seed loop && last_map=$((($(wc -c <loop/data/zkfs-1/tree.1.db) / 2048 - 2) / 410 * 410 + 1)) &&
	damage zero loop/data/zkfs-1/tree.1.db $((last_map * 2048)) && start_zkfsd loop &&
	{ seq -f "delete /n%g" 0 999 | "$zkcli" -q -e -server "$server_addr" || :; } &&
	soon_logs loop "ERROR.*tree.1.db is damaged" && test_status 1 wait "$server_pid" &&
	rm loop/pid && start_zkfsd loop && soon_logs loop "was repaired" &&
	stop_zkfsd loop && "$builddir/zkfsd" --verify loop/zoo.cfg
'

test_expect_success '--verify finds damage in any part of the history' - <<\EOT
	start_zkfsd past history.maxBytes=2M && fill past 6000 && stop_zkfsd past &&
	"$builddir/zkfsd" --verify past/zoo.cfg &&
	set -- past/data/zkfs-1/history.* && test $# -ge 3 &&
	for last in "$@"; do :; done &&
	size=$(wc -c <"$2") &&
	for place in "$2 0" "$2 1000" "$2 $((size - 2000))" "$2 $((size - 16))" "$last 50"
	do
		file=${place% *} && cp "$file" intact && damage zero $place &&
		refuses "$file is damaged" --verify past/zoo.cfg && cp intact "$file" || return 1
	done &&
	mv "$2" intact && refuses "$2 is missing" --verify past/zoo.cfg && mv intact "$2"
EOT

test_expect_success 'a read of damaged history is logged' - <<\EOT
	start_zkfsd past && "$zkcli" -q -server "$server_addr" ls /zookeeper/at/0x2 &&
	stop_zkfsd past &&
	set -- past/data/zkfs-1/history.* && damage zero "$1" 1000 && start_zkfsd past &&
	! "$zkcli" -q -server "$server_addr" ls /zookeeper/at/0x2 &&
	test_grep "$1: the file is damaged" past/log && stop_zkfsd past
EOT

test_expect_success STRACE 'a passing read error at a start deletes no history' - <<\EOT
	like_seed eio && set -- "$PWD"/eio/data/zkfs-1/history.* &&
	launch_faulty eio -P "$1" -e inject=pread64:error=EIO:when=1..2 &&
	serves eio && test_grep INJECTED eio/trace && test -e "$1" && ! grep discarded eio/log &&
	kill_member eio
EOT

# damage_leader LINE: the leader has a bad bit that it has not seen, and a follower is empty.
damage_leader () {
	make_watched 3 commitLogCount=500 "$1" && start_member zkfsd 1 2 3 &&
	fill 1 2000 && damaged=$(leader) && empty=$(a_follower) &&
	wait_for 30 "tree_is_written $damaged" &&
	stop_member "$empty" && rm -r "$empty/data/zkfs-1" &&
	damage text "$damaged/data/zkfs-1/tree.1.db-wal" value-1000-
}

test_expect_success 'a leader that cannot send a snapshot hands over' '
	damage_leader dataCheck.repair=false && start_member zkfsd $empty &&
	test_grep "damaged data, so it hands over" $damaged/log &&
	serves $damaged && test_equal follower "$(mode_of $damaged)" && is_filled $empty 2000 &&
	soon_says $empty "Server $damaged: The stored data is damaged" &&
	page_at $damaged /metrics && test_grep "^snapshot_error_count [1-9]" page
'

test_expect_success 'with the default settings, that leader is repaired' '
	damage_leader "" && start_member zkfsd $empty && is_filled $empty 2000 &&
	soon_says $empty "Data check of server $damaged: last passed" &&
	kill_member $damaged && start_member zkfsd $damaged && is_filled $damaged 2000
'

test_done
