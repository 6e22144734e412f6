#!/bin/sh
test_description='a tree of format 1, which both releases 0.1.0 wrote, is converted to format 3'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/stored.sh"

prereq_SQLITE3 () { needs_program sqlite3; }

test_skip_file_without SQLITE3
test_in_own_network

# format_of DIR: the format of the tree in that data directory.
format_of () {
	sqlite3 -readonly "$1"/zkfs-1/tree.[0-9]*.db "pragma user_version"
}

# rows_of DIR: the znodes below /written, as another program sees them.
rows_of () {
	sqlite3 -readonly "$1"/zkfs-1/tree.[0-9]*.db "select path, quote(data), quote(acl), czxid,
		mzxid, pzxid, ctime, mtime, version, cversion, aversion, ephemeral_owner, checksum
		from znode where path like '/written/%' order by path"
}

# has_strict NAME: one of its tables is STRICT.
has_strict () {
	for file in "$1"/*/zkfs-1/*.db
	do
		sqlite3 -readonly "$file" .schema
	done | grep -qi strict
}

# starts_and CHECK: the killed server starts, passes that check of its tree, and stops.
starts_and () {
	test_when_finished kill_servers &&
	start_zkfsd killed &&
	"$1" killed tree &&
	stop_zkfsd killed
}

# killed_at CALL FILE: zkfsd is killed when it first makes that system call for that file.
killed_at () {
	! timeout 60 strace -f -o trace -P "$PWD/killed/data/zkfs-1/$2" -e inject="$1:signal=KILL" \
		"$builddir/zkfsd" -f killed/zoo.cfg &&
	test_grep "killed by SIGKILL" trace
}

for old in 0.1.0-first 0.1.0
do
	for name in stopped killed
	do
		test_expect_success "$old, $name: the first start converts every row, and leaves no STRICT table" '
			test_when_finished kill_servers &&
			unpack $old expected $name &&
			rows_of $name/data >rows && test_grep ^/written/large rows && has_strict $name &&
			unpack $old $name && start_zkfsd $name &&
			test_grep "converting .*tree.1.db from format 1 to format 3" $name/log &&
			test_equal 3 "$(format_of $name/data)" &&
			rows_of $name/data | cmp rows - &&
			serves_tree $name tree &&
			wait_for 20 "! has_strict $name" &&
			stop_zkfsd $name
		'
	done

	test_expect_success "$old: commands that read the data do not convert it" '
		unpack $old killed && rm -rf exported backup &&
		zkfsd --check killed/zoo.cfg &&
		zkfsd --verify killed/zoo.cfg &&
		zkfsd --export exported killed/zoo.cfg &&
		zkfsd --log killed/txlog/zkfs-1/log.1.0*.db | grep "setData .*/logged/z" &&
		zkfsd --backup backup killed/zoo.cfg &&
		zkfsd --verify backup &&
		test_equal "1 1" "$(format_of killed/data) $(format_of backup)"
	'

	test_expect_success "$old: the data is recovered and restored" '
		zkfsd --recover killed/zoo.cfg &&
		starts_and serves_restored_tree &&
		zkfsd --restore backup killed/zoo.cfg &&
		test_equal "3 1" "$(format_of killed/data) $(format_of backup)" &&
		starts_and serves_restored_tree
	'
done

test_expect_success STRACE 'after a kill in the middle of the conversion, the next start has all data' '
	for place in "pwrite64 tree.new.db" "?unlink,unlinkat tree.1.db-wal" \
		"?rename,?renameat,renameat2 tree.new.db"
	do
		unpack 0.1.0 killed &&
		killed_at "${place% *}" "${place#* }" &&
		starts_and serves_tree &&
		test ! -e killed/data/zkfs-1/tree.new.db || return 1
	done
'

test_expect_success TMPFS 'on a full disk the conversion is refused, and succeeds once there is space' '
	unpack 0.1.0 killed && mv killed/data data && mkdir killed/data &&
	mount -t tmpfs -o size=8m none killed/data &&
	cp -R data killed &&
	! cat /dev/zero >killed/data/filler &&
	truncate -s -400K killed/data/filler &&
	test_status 2 zkfsd -f killed/zoo.cfg 2>err &&
	test_grep "the data is unchanged, and the conversion needs about" err &&
	test ! -e killed/data/zkfs-1/tree.new.db &&
	rm killed/data/filler &&
	test_equal 1 "$(format_of killed/data)" &&
	starts_and serves_tree &&
	umount killed/data
'

test_done
