#!/bin/sh
test_description='zkfs-backup keeps the newest verified backups, and never loses a good one to a bad one'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

export PATH="$builddir:$PATH" ZKFS_BACKUP_CONFIG=server/zoo.cfg ZKFS_BACKUP_KEEP=2
export ZKFS_BACKUP_DIR="$TEST_WORK/all backups"

# backup [VARIABLE=VALUE...] [WRAPPER...]
backup () {
	timeout 60 env "$@" "$srcdir/scripts/zkfs-backup"
}

listing () {
	ls -A b/ && readlink b/latest
}

# changes_nothing MESSAGE ARGUMENT-OF-BACKUP...
changes_nothing () {
	message=$1
	shift
	listing >before &&
	test_fails_with "$message" backup ZKFS_BACKUP_KEEP=1 "$@" &&
	listing >after && test_cmp before after
}

create () {
	timeout 30 zkcli -q -server "$server_addr" create "$1"
}

test_expect_success 'a new server is backed up into a private directory' - <<\EOT
	start_zkfsd server && backup && ln -s "all backups" b &&
	test_equal 700 "$(stat -Lc %a b)" &&
	first=$(readlink b/latest)
EOT

test_expect_success 'zkfsd --backup counts the znodes that a young server has only in its log' - <<\EOT
	create /a && create /b &&
	zkfsd --backup by-hand server/zoo.cfg >out &&
	test_grep "up to zxid 0x6, with 6 znodes at 0x6$" out
EOT

test_expect_success 'the newest backups stay, and so does everything else in the directory' - <<\EOT
	cp -r by-hand b/2001-01-01T000000Z && cp -r "b/$first" b/2002-01-01T000000Z &&
	backup && second=$(readlink b/latest) &&
	mkdir -p b/.zkfs-backup.work/new/zkfs-1 &&
	create /c && backup && third=$(readlink b/latest) &&
	test_equal "2001-01-01T000000Z 2002-01-01T000000Z $second $third latest" "$(ls -A b/ | xargs)"
EOT

test_expect_success 'a failure changes nothing' - <<\EOT
	changes_nothing "the backup failed" ZKFS_BACKUP_CONFIG=missing &&
	changes_nothing "must be a number" ZKFS_BACKUP_KEEP=0 &&
	changes_nothing "another backup" flock b &&
	mkdir damaging &&
	cat >damaging/zkfsd <<-\END &&
		#!/bin/sh
		test "$1" != --verify || truncate -s 100 "$2"/zkfs-1/*.db
		exec "$builddir/zkfsd" "$@"
	END
	chmod +x damaging/zkfsd &&
	changes_nothing "is damaged" PATH="$PWD/damaging:$PATH"
EOT

test_expect_success 'a verification that the kernel kills is not called damage' - <<\EOT
	sed -i 's/truncate.*/kill -s KILL $$/' damaging/zkfsd &&
	changes_nothing "lack of memory; nothing was removed" PATH="$PWD/damaging:$PATH"
EOT

is_overdue () {
	zkcli -server "$server_addr" status | grep "backup is overdue"
}

test_expect_success 'with a schedule, the server warns until a backup succeeds' - <<\EOT
	due=server/data/backup-due && test ! -e $due &&
	changes_nothing "must be a number" ZKFS_BACKUP_DUE_HOURS=1d &&
	changes_nothing "another backup" ZKFS_BACKUP_DUE_HOURS=2 flock b &&
	touch -cd "121 minutes ago" $due && wait_for 20 is_overdue &&
	touch -cd "119 minutes ago" $due && wait_for 20 "! is_overdue" &&
	changes_nothing "another backup" ZKFS_BACKUP_DUE_HOURS=1 flock b && wait_for 20 is_overdue &&
	backup ZKFS_BACKUP_DIR=elsewhere && wait_for 20 "! is_overdue" &&
	touch -cd "61 minutes ago" $due && wait_for 20 is_overdue &&
	changes_nothing "another backup" ZKFS_BACKUP_DUE_HOURS=0 flock b && wait_for 20 "! is_overdue"
EOT

test_expect_success 'a server that has lost its data displaces no backup' - <<\EOT
	stop_server server && rm -r server/data/* && start_zkfsd server &&
	changes_nothing "the server is empty" &&
	create /new && backup ZKFS_BACKUP_KEEP=1 2>err &&
	test_grep "$second is kept" err && test -d "b/$second" && test -d "b/$third"
EOT

test_expect_success 'a stopped server is backed up, and latest can be restored' - <<\EOT
	stop_server server && backup && rm -r server/data/* &&
	zkfsd --restore b/latest server/zoo.cfg && start_zkfsd server &&
	zkcli -q -server "$server_addr" stat /new && stop_server server
EOT

# rotate CONFIG: the backup into the directory "kept" keeps one.
rotate () {
	backup ZKFS_BACKUP_CONFIG="$1/zoo.cfg" ZKFS_BACKUP_DIR=kept ZKFS_BACKUP_KEEP=1 && made=$(readlink kept/latest)
}

kept_are () {
	test_equal "$* latest" "$(cd kept && echo *)"
}

# each COMMAND FIRST LAST: on the znodes /nFIRST to /nLAST.
each () {
	seq -f "$1 /n%g" "$2" "$3" | timeout 30 zkcli -q -e -server "$server_addr" >/dev/null
}

test_expect_success 'the backups of another server are not rotated' - <<\EOT
	start_zkfsd first && create /a && rotate first && foreign=$made &&
	start_zkfsd second && each create 1 20 && rotate second && rotate second && kept_are "$foreign" "$made"
EOT

test_expect_success 'the last backup before a large deletion stays for 30 days, even if the tree grows again' - <<\EOT
	each delete 1 10 && rotate second && full=$made && kept_are "$foreign" "$full" &&
	each delete 11 16 && rotate second && each create 1 16 && rotate second && rotate second &&
	kept_are "$foreign" "$full" "$made" &&
	touch -d "29 days ago" "kept/$full"/zkfs-backup.* && rotate second && kept_are "$foreign" "$full" "$made" &&
	touch -d "31 days ago" "kept/$full"/zkfs-backup.* && rotate second && kept_are "$foreign" "$made"
EOT

test_expect_success 'a tree that shrinks often keeps only its largest backups' - <<\EOT
	full=$made && each delete 1 12 && rotate second && each delete 13 19 && rotate second &&
	kept_are "$foreign" "$full" "$made" && rm -r "kept/$full"
EOT

test_expect_success 'a restored or recovered server goes on rotating' - <<\EOT
	stop_server second && rm -r second/data/* && zkfsd --restore kept/latest second/zoo.cfg && rotate second &&
	zkfsd --recover second/zoo.cfg && rotate second && kept_are "$foreign" "$made"
EOT

test_expect_success 'backups without a source stay for 30 days, and their newest for good' - <<\EOT
	sed -i /^source/d kept/2*/zkfs-backup.record && unknown=$made &&
	rotate second && rotate second && kept_are "$foreign" "$unknown" "$made" &&
	touch -d "31 days ago" kept/2*/zkfs-backup.* && rotate second && kept_are "$unknown" "$made"
EOT

# Another user may be unable to enter the build directory.
test_expect_success ROOT "root's backups belong to the server's user" - <<\EOT
	public=$(mktemp -d) && test_when_finished "rm -rf $public" && chmod 755 "$public" &&
	cp -r "$builddir/zkfsd" "$srcdir/scripts/zkfs-backup" server/data "$public" &&
	printf '%s\r\n' "dataDir = $public/data" clientPort=0 >"$public/zoo.cfg" &&
	chown -R nobody "$public"/* &&
	ZKFS_BACKUP_CONFIG=$public/zoo.cfg ZKFS_BACKUP_DIR=$public/deep/b "$public/zkfs-backup" &&
	test -d "$public/deep/b/latest" &&
	test_equal "" "$(find "$public/deep/b" "$public/data" ! -user nobody)"
EOT

free_kib () {
	df -k --output=avail small | tail -n 1
}

# leave_free KIB
leave_free () {
	rm -f small/filler && fallocate -l $(($(free_kib) - $1))K small/filler
}

# The reserve of this disk is 8 MiB, and a backup has 3 MiB.
test_expect_success ROOT,MOUNT_NAMESPACE "old backups make way for a new one on the server's disk" - <<\EOT
	mkdir small && mount -t tmpfs -o size=64m none small && ln -sfn small/b b &&
	start_zkfsd server &&
	greedy "$server_port" <<-\END &&
	import os
	Session().do(*[create(b"/%d" % at, os.urandom(MB)) for at in range(3)])
	END
	stop_server server && zkfsd --backup small/data server/zoo.cfg &&
	printf '%s\n' "dataDir=$PWD/small/data" clientPort=0 >small.cfg &&
	export ZKFS_BACKUP_CONFIG=small.cfg ZKFS_BACKUP_DIR=small/b ZKFS_BACKUP_KEEP=7 &&
	backup && first=$(readlink b/latest) && backup && second=$(readlink b/latest) &&
	leave_free 20000 && backup && test -d "b/$first" &&
	leave_free 19000 && backup 2>err && test_grep "$first early" err &&
	test ! -e "b/$first" && test -d "b/$second" && test "$(free_kib)" -ge 16384
EOT

test_expect_success ROOT,MOUNT_NAMESPACE 'an empty, older or damaged server costs no backup when space is short' - <<\EOT
	rm small/filler && sed -i.saved /^source/d b/2*/zkfs-backup.record &&
	start_zkfsd young "dataDir=$PWD/small/other" "dataLogDir=$PWD/small/log" &&
	leave_free 14000 && changes_nothing "the server is empty" ZKFS_BACKUP_CONFIG=young/zoo.cfg &&
	leave_free 8000 && changes_nothing "the server is empty" ZKFS_BACKUP_CONFIG=young/zoo.cfg &&
	create /young && changes_nothing "a lower zxid" ZKFS_BACKUP_CONFIG=young/zoo.cfg &&
	for saved in b/2*/*.saved; do mv "$saved" "${saved%.saved}" || return 1; done &&
	changes_nothing "space that the server needs" ZKFS_BACKUP_CONFIG=young/zoo.cfg &&
	create /still-serving && stop_server young &&
	cp small/data/zkfs-1/state.db . && truncate -s 100 small/data/zkfs-1/state.db &&
	leave_free 15000 && changes_nothing "the backup failed" &&
	leave_free 10000 && changes_nothing "data could not be verified" &&
	cp state.db small/data/zkfs-1
EOT

test_expect_success ROOT,MOUNT_NAMESPACE 'neither the margin nor a preallocated WAL prevents a backup' - <<\EOT
	leave_free 8700 && backup ZKFS_BACKUP_CONFIG=young/zoo.cfg ZKFS_BACKUP_DIR=small/young &&
	leave_free 12000 && backup ZKFS_BACKUP_DIR=small/first && test "$(free_kib)" -ge 8192
EOT

test_expect_success ROOT,MOUNT_NAMESPACE 'a copy that does not fit replaces older backups of a sound server' - <<\EOT
	leave_free 6000 && backup && test ! -e "b/$second" && test "$(free_kib)" -ge 8192 &&
	second=$(readlink b/latest) && rm small/filler && backup
EOT

test_expect_success ROOT,MOUNT_NAMESPACE 'no backup is removed in vain, or if it may be the last good one' - <<\EOT
	leave_free 7000 && changes_nothing "space that the server needs" &&
	printf '%s\n' "dataDir=$PWD/server/data" "dataLogDir=$PWD/small/data" clientPort=0 >log.cfg &&
	leave_free 1000 && changes_nothing "space that the server needs" ZKFS_BACKUP_CONFIG=log.cfg &&
	truncate -s 100 b/latest/zkfs-1/state.db &&
	leave_free 10000 && changes_nothing "the latest backup,"
EOT

test_expect_success ROOT,MOUNT_NAMESPACE 'backups may fill a disk that the server does not use' - <<\EOT
	leave_free 8000 && backup ZKFS_BACKUP_CONFIG=server/zoo.cfg && test -d "b/$second" &&
	umount small
EOT

test_done
