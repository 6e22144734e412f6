#!/bin/sh
test_description='zkfsd --backup, --verify and --restore, on every kind of server and from every source'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"
test_skip_file_without KAZOO

# restore SOURCE N...: the output for member N is in N/said.
restore () {
	restore_source=$1
	shift
	for restore_at
	do
		zkfsd --restore "$restore_source" "$restore_at/zoo.cfg" >"$restore_at/said" || return 1
	done
}

# start_holder: a client with an ephemeral. It prints each new session in which it has written.
start_holder () {
	"$PYTHON" "$srcdir/t/lib/zk_run.py" "$(address_of 1)" >holder.out 2>holder.log <<-\EOF &
	import time
	from kazoo.exceptions import KazooException
	zk._connection.retry_sleeper.max_delay = 0.5  # kazoo would back off for minutes
	zk.create("/lock", b"", ephemeral=True)
	known = None
	while True:
	    try:
	        zk.set("/beat", b"")
	        session = zk.client_id
	        if session and session[0] != known:
	            known = session[0]
	            print(known, flush=True)
	    except KazooException:
	        pass
	    time.sleep(0.1)
	EOF
	holder_pid=$!
	wait_for 20 "test -s holder.out"
}

test_expect_success 'three voters, one with a dataLogDir, and an observer' '
	observers=4 client_parts=yes &&
	make_ensemble 4 reconfigEnabled=true "DigestAuthenticationProvider.superDigest=$super" &&
	echo "dataLogDir=$PWD/2/txlog" >>2/zoo.cfg &&
	launch_member zkfsd 1 &&
	wait_for 20 "answers 1 ruok imok" &&
	test_fails_with "has not received any" zkfsd --backup too-early 1/zoo.cfg &&
	! test -e too-early &&
	start_member zkfsd 2 3 4 &&
	serves 1 &&
	zk_at 1 create /beat "" &&
	zk_at 1 create /value monday &&
	start_holder
'

test_expect_success 'a leader, a follower and an observer are backed up while they serve' '
	for member in $members
	do
		zk_at $member sync / &&
		zkfsd --backup backup-$member $member/zoo.cfg &&
		zkfsd --verify backup-$member >said &&
		test_grep "backup-$member: 7 znodes and [1-9] sessions, up to zxid 0x1000" said &&
		test_grep "newest znode was written at 2[0-9-]* [0-9:]* UTC" said || return 1
	done
'

# zkfsd_killed_at_rename N ARGUMENT...: LeakSanitizer can't run under strace.
zkfsd_killed_at_rename () {
	killed_at=$1
	shift
	ASAN_OPTIONS="${ASAN_OPTIONS-}:detect_leaks=0" strace -f -o trace \
		-e inject=rename:signal=KILL:when="$killed_at" "$builddir/zkfsd" "$@"
}

test_expect_success STRACE 'a backup that is killed looks unfinished, and the next one succeeds' '
	for count in 1 2
	do
		! zkfsd_killed_at_rename $count --backup killed 2/zoo.cfg &&
		test ! -e killed/zkfs-1 &&
		test_fails_with "did not finish" zkfsd --verify killed || return 1
	done &&
	zkfsd --backup killed 2/zoo.cfg &&
	test_equal zkfs-1 "$(ls killed)"
'

test_expect_success 'a running server is not restored' '
	test_fails_with "stop the server of that configuration" zkfsd --restore backup-1 1/zoo.cfg &&
	test_fails_with "stop the server of that configuration" zkfsd --recover 1/zoo.cfg &&
	all_have /value monday 1
'

test_expect_success FUSE 'a mount, and a life after the backup: elections, a reconfig, writes' '
	server_addr=$(address_of 2) &&
	mount_zkfs mnt &&
	echo here >mnt/.ephemeral/mounted &&
	for round in 1 2
	do
		old=$(leader) &&
		stop_member $old &&
		start_member zkfsd $old || return 1
	done &&
	serves 1 && serves 2 && serves 3 && serves 4 &&
	reconfigure 1 "$(line_of 3)" "" &&
	zk_at 1 set /value tuesday &&
	zk_at 1 create /later x &&
	wait_for 20 "test \$(cat mnt/value) = tuesday"
'

test_expect_success 'a source that is damaged or missing changes nothing' '
	stop_ensemble &&
	sessions=$(wc -l <holder.out) &&
	cp -r backup-1 damaged &&
	for file in damaged/zkfs-1/*.db
	do
		sed -i s/monday/sunday/ "$file" || return 1
	done &&
	echo "{\"error\": \"too many requests\"}" >snapshot.json &&
	mkdir nothing &&
	ls -R 1/data >before &&
	for source in damaged snapshot.json nothing
	do
		test_status 2 zkfsd --verify $source &&
		test_status 2 zkfsd --restore $source 1/zoo.cfg || return 1
	done &&
	test_status 2 zkfsd --restore missing 1/zoo.cfg &&
	test_fails_with "takes a number" zkfsd --restore backup-1 --epoch 0 1/zoo.cfg &&
	test_fails_with usage: zkfsd --backup x --epoch 5 1/zoo.cfg &&
	test_fails_with usage: zkfsd --restore "" 1/zoo.cfg &&
	mv 1/data/zkfs-1 1/linked && ln -s ../linked 1/data/zkfs-1 &&
	test_fails_with "is a link or a mount point" zkfsd --restore backup-1 1/zoo.cfg &&
	rm 1/data/zkfs-1 && mv 1/linked 1/data/zkfs-1 &&
	ls -R 1/data >after &&
	test_cmp before after
'

test_expect_success 'restored on each member, the backup is served without its ephemerals' '
	restore backup-4 $members &&
	test_grep "1 ephemeral znodes are removed" 1/said &&
	test_grep "is an observer" 4/said &&
	start_member zkfsd 4 3 1 2 &&
	all_have /value monday $members &&
	! zk_at 3 exists /later &&
	! zk_at 3 exists /lock &&
	test "$(epoch_of 1)" -gt 10000
'

test_expect_success FUSE 'the client and the mount that saw the lost future go on in new sessions' '
	wait_for 60 "test \$(wc -l <holder.out) -gt $sessions" &&
	wait_for 60 "test \$(cat mnt/value) = monday" &&
	! test -e mnt/later &&
	echo again >mnt/written &&
	test_equal again "$(zk_at 1 get /written)" &&
	umount_zkfs mnt
'

test_expect_success 'a reconfig takes effect afterwards' '
	kill "$holder_pid" &&
	reconfigure 1 "" 3 &&
	all_have_voters "1 2" "1 2 4" &&
	reconfigure 1 "$(line_of 3)" "" &&
	all_have_voters "1 2 3" "$members" &&
	never_a_mismatch
'

test_expect_success 'the data that was moved aside, with its log, undoes the restore' '
	stop_ensemble &&
	aside=$(sed -n "s/^The data that this server had is now in \(.*\)\.$/\1/p" 2/said) &&
	test_grep "log that this server had is now in $PWD/2/txlog/before-restore-" 2/said &&
	wipe 1 3 4 &&
	zkfsd --restore "$aside" --epoch 0x100000 2/zoo.cfg &&
	start_member zkfsd $members &&
	zk_at 1 exists /later &&
	! zk_at 1 exists /written &&
	test_equal $((0x100001)) "$(epoch_of 1)"
'

test_expect_success 'a snapshot file, version-2 and its parent are sources too, and the same one' '
	stop_ensemble &&
	zkfsd --export exported 1/zoo.cfg &&
	zkfsd --verify exported/version-2 >said &&
	test_grep "exported/version-2: 7 znodes" said &&
	gzip -c exported/version-2/snapshot.* >file &&
	zkfsd --verify file &&
	restore exported 1 4 &&
	restore exported/version-2 2 &&
	restore file 3 &&
	start_member zkfsd $members &&
	zk_at 1 exists /later
'

test_expect_success 'a member that was restored from another source keeps the others waiting' '
	stop_ensemble &&
	restore backup-1 1 2 4 &&
	restore file 3 &&
	for member in $members
	do
		: >$member/log &&
		launch_member zkfsd $member || return 1
	done &&
	wait_for 30 "says 1 \"Server 3 has another history\"" &&
	wait_for 30 "says 3 \"may be the only copy\"" &&
	test -z "$(leader)" &&
	stop_member 3 &&
	restore backup-1 3 &&
	start_member zkfsd 3 &&
	serves 1 &&
	all_have /value monday 1 3 &&
	stop_ensemble
'

test_expect_success 'a single server is restored over damaged data, and has no members' '
	start_zkfsd alone &&
	stop_zkfsd alone &&
	echo damaged >alone/data/zkfs-1/state.db &&
	restore backup-1 alone &&
	test_equal damaged "$(cat alone/data/before-restore-*/zkfs-1/state.db)" &&
	start_zkfsd alone &&
	test_equal monday "$(zk get /value)" &&
	test_equal "" "$(zk get /zookeeper/config)" &&
	zk set /value alone &&
	stop_zkfsd alone KILL
'

test_expect_success STRACE 'after a kill at any step, a server has its former or the restored data' '
	echo "dataLogDir=$PWD/alone/txlog" >>alone/zoo.cfg &&
	count=0 outcomes= &&
	until zkfsd_killed_at_rename $((count += 1)) --restore backup-1 alone/zoo.cfg
	do
		start_zkfsd alone &&
		outcomes="$outcomes $(zk get /value)" &&
		zk set /value alone &&
		stop_zkfsd alone &&
		test ! -e alone/data/restore.new &&
		test "$count" -lt 30 || return 1
	done &&
	echo "$outcomes" | grep -Ex "( alone)+( monday){3,}"
'

test_expect_success ROOT 'a backup on read-only media is restored for the owner of dataDir' '
	mkdir media &&
	rm -f backup-1/zkfs-1/*-wal backup-1/zkfs-1/*-shm &&
	mount --bind -o ro backup-1 media &&
	chown -R nobody alone/data &&
	rm -r alone/txlog &&
	restore media alone &&
	umount media &&
	test_equal "" "$(find alone/data/zkfs-1 alone/txlog/zkfs-1 ! -user nobody)"
'

test_done
