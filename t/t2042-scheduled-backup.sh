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

test_expect_success 'a server that has lost its data displaces no backup' - <<\EOT
	stop_server server && rm -r server/data/* && start_zkfsd server &&
	changes_nothing "the server is empty" &&
	create /new && backup ZKFS_BACKUP_KEEP=1 2>err &&
	test_grep "$third is kept" err && test -d "b/$second" && test -d "b/$third"
EOT

test_expect_success 'a stopped server is backed up, and latest can be restored' - <<\EOT
	stop_server server && backup && rm -r server/data/* &&
	zkfsd --restore b/latest server/zoo.cfg && start_zkfsd server &&
	zkcli -q -server "$server_addr" stat /new && stop_server server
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

test_done
