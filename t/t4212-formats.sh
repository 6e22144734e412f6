#!/bin/sh
test_description='the tree of a released zkfsd is converted to format 3, and back'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/restore.sh"

prereq_SQLITE3 () { needs_program sqlite3; }
prereq_STRACE () { needs_program strace; }

test_skip_file_without RELEASED,KAZOO,SQLITE3

# format_of DIR: the format of the tree in that data directory.
format_of () {
	sqlite3 -readonly "$1"/zkfs-1/tree.[0-9]*.db "pragma user_version"
}

# rows_of DIR: the znodes below /t, as another program sees them.
rows_of () {
	sqlite3 -readonly "$1"/zkfs-1/tree.[0-9]*.db "select path, quote(data), quote(acl), czxid,
		mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeral_owner, checksum
		from znode where path like '/t/%' order by path"
}

# fill N: a multi, null, empty, split and large values, and a long ACL.
fill () {
	zk_at "$1" run <<-END
		from kazoo.security import make_acl, make_digest_acl
		acl = [make_digest_acl("user%d" % i, "secret", all=True) for i in range(9)]
		acl.append(make_acl("world", "anyone", all=True))
		multi = zk.transaction()
		for path in "/t", "/t/z", "/t/z/a", "/t/a":
		    multi.create(path, path.encode())
		multi.commit()
		zk.create("/t/null", None)
		zk.create("/t/split", bytes(range(256)) * 4)
		zk.create("/t/empty", b"", acl=acl)
		zk.create("/t/large", b"0123456789" * 90000, acl=acl)
		zk.set("/t/z", b"changed")
	END
}

# served_by N: values, Stats and ACLs below /t, as a client sees them.
served_by () {
	zk_at "$1" run <<-END
		def show(path):
		    print(path, zk.get(path), zk.get_acls(path)[0])
		    for name in sorted(zk.get_children(path)):
		        show(path + "/" + name)
		zk.sync("/")
		show("/t")
	END
}

# serves_all KIND N: that program starts as member N, and has all of the file "expected".
serves_all () {
	start_member "$1" "$2" &&
	served_by "$2" >actual &&
	cmp expected actual
}

# is_refused N: the released zkfsd does not start on that member's data.
is_refused () {
	test_status 2 timeout 60 "$release_dir/zkfsd" -f "$1/zoo.cfg" 2>err &&
	test_grep "is of format 3" err
}

# use_copy: member 1 gets the data that the release has left.
use_copy () {
	rm -rf 1/data/zkfs-1 1/txlog/zkfs-1 &&
	cp -R left/data left/txlog 1
}

members=1

for story in "0.1.0-first TERM" "0.1.0-first KILL" "0.1.0 TERM" "0.1.0 KILL"
do
	use_release "${story% *}"
	signal=${story#* }

	test_expect_success RELEASED "$story: the first start converts the data, which is whole" '
		rm -rf 1 left && mkdir left &&
		write_zoo_cfg 1 "dataLogDir=$PWD/1/txlog" &&
		start_member released 1 &&
		fill 1 &&
		wait_for 20 "rows_of 1/data | grep -q 6368616E676564" &&
		rows_of 1/data >rows &&
		zk_at 1 set /t last &&
		served_by 1 >expected &&
		stop_member 1 $signal &&
		cp -R 1/data 1/txlog left &&
		serves_all zkfsd 1 &&
		test_grep "converting .*tree.1.db from format 1 to format 3" 1/log &&
		test_equal 3 "$(format_of 1/data)" &&
		rows_of 1/data | cmp rows - &&
		stop_member 1 $signal
	'

	test_expect_success RELEASED "$story: the release refuses it, and serves it after --downgrade" '
		is_refused 1 &&
		zkfsd --downgrade 1/zoo.cfg &&
		serves_all released 1 &&
		zk_at 1 delete /t/z/a &&
		served_by 1 >later &&
		stop_member 1 $signal &&
		start_member zkfsd 1 &&
		served_by 1 | cmp later - &&
		stop_member 1
	'
done

# The rest uses the release that has run last. CI builds only the first of the two.
! test_missing RELEASED || use_release 0.1.0-first

test_expect_success 'no table of converted data is STRICT, and a running server is not downgraded' '
	use_copy &&
	serves_all zkfsd 1 &&
	has_strict () {
		for file in 1/*/zkfs-1/*.db
		do
			sqlite3 -readonly "$file" .schema
		done | grep -qi strict
	} &&
	wait_for 20 "! has_strict" &&
	test_status 2 zkfsd --downgrade 1/zoo.cfg &&
	test_equal 3 "$(format_of 1/data)" &&
	stop_member 1 &&
	test_status 2 zkfsd --downgrade 1 2>err &&
	test_grep "no data to convert" err
'

test_expect_success 'commands that read data of format 1 leave it to the release' '
	use_copy &&
	zkfsd --check 1/zoo.cfg &&
	zkfsd --verify 1/zoo.cfg &&
	zkfsd --export exported 1/zoo.cfg &&
	zkfsd --log 1/txlog/zkfs-1/log.1.0*.db | grep "setData .*/t" &&
	zkfsd --backup backup 1/zoo.cfg &&
	zkfsd --verify backup &&
	test_equal "1 1" "$(format_of 1/data) $(format_of backup)" &&
	serves_all released 1 &&
	stop_member 1
'

test_expect_success 'data of format 1 is restored and recovered' '
	zkfsd --recover 1/zoo.cfg &&
	serves_all zkfsd 1 &&
	stop_member 1 &&
	zkfsd --restore backup 1/zoo.cfg &&
	test_equal "3 1" "$(format_of 1/data) $(format_of backup)" &&
	is_refused 1 &&
	serves_all zkfsd 1 &&
	stop_member 1
'

prereq_MOVES_LOG () {
	test "$release" = 0.1.0 || { echo "run scripts/build-release 0.1.0 first"; return 1; }
}

# The first release does not move the log of a backup to its dataLogDir.
test_expect_success MOVES_LOG 'the release restores a new backup after --downgrade' '
	zkfsd --backup new-backup 1/zoo.cfg &&
	zkfsd --downgrade new-backup &&
	wipe 1 &&
	cp -R new-backup/zkfs-1 1/data &&
	serves_all released 1 &&
	stop_member 1
'

# killed_at CALL FILE: zkfsd is killed when it first makes that system call for that file.
killed_at () {
	! timeout 60 strace -f -o trace -P "$PWD/1/data/zkfs-1/$2" -e inject="$1:signal=KILL" \
		"$builddir/zkfsd" -f 1/zoo.cfg &&
	test_grep "killed by SIGKILL" trace
}

test_expect_success STRACE 'after a kill in the middle of the conversion, both programs serve all data' '
	for place in "pwrite64 tree.new.db" "?unlink,unlinkat tree.1.db-wal" \
		"?rename,?renameat,renameat2 tree.new.db"
	do
		use_copy &&
		killed_at "${place% *}" "${place#* }" &&
		serves_all released 1 &&
		stop_member 1 &&
		test ! -e 1/data/zkfs-1/tree.new.db &&
		serves_all zkfsd 1 &&
		stop_member 1 || return 1
	done
'

test_expect_success TMPFS 'on a full disk the conversion is refused, and succeeds once there is space' '
	mount -t tmpfs -o size=8m none 1/data &&
	use_copy &&
	! cat /dev/zero >1/data/filler &&
	truncate -s -400K 1/data/filler &&
	test_status 2 zkfsd -f 1/zoo.cfg 2>err &&
	test_grep "the data is unchanged, and the conversion needs about" err &&
	test ! -e 1/data/zkfs-1/tree.new.db &&
	rm 1/data/filler &&
	test_equal 1 "$(format_of 1/data)" &&
	serves_all zkfsd 1 &&
	stop_member 1 &&
	umount 1/data
'

test_expect_success 'members of both formats form an ensemble, and send each other their trees' '
	rm -rf 1 &&
	make_ensemble 3 &&
	start_member released 1 2 3 &&
	fill 1 &&
	served_by 1 >expected &&
	stop_member 1 && serves_all zkfsd 1 &&
	stop_member 2 && wipe 2 && serves_all zkfsd 2 &&
	stop_member 3 && wipe 3 &&
	wait_for 30 "test -n \"\$(leader)\"" &&
	serves_all released 3 &&
	wait_for 20 "test \$(ls [123]/data/zkfs-1/tree.[0-9]*.db | wc -l) = 3" &&
	test_equal "3 3 1" "$(format_of 1/data) $(format_of 2/data) $(format_of 3/data)"
'

test_expect_success 'a member goes back to the release only after --downgrade' '
	stop_member 1 KILL &&
	is_refused 1 &&
	zkfsd --downgrade 1/zoo.cfg &&
	stop_member 2 &&
	serves_all released 1 &&
	stop_member 1 &&
	stop_member 3
'

test_done
