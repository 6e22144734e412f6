#!/bin/sh
test_description='names that are made anew, moved, or change their type while the notifier is behind'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT

rounds=${TEST_ROUNDS:-300}

test_expect_success 'a mount' - <<\EOT
	start_server &&
	mount_zkfs m &&
	zk create /w &&
	zk create /w/f 0 &&
	zk create /w/d &&
	zk create /w/d/c ''
EOT

test_expect_success 'a redirection makes the file anew that another client has just deleted, each time' - <<\EOT
	mkdir m/again && hold_notifier m &&
	for name in 1 2 3
	do
		echo old >m/again/$name && cat m/again/$name || return 1
	done &&
	{
		for name in 1 2 3
		do
			zk delete /again/$name && sync m && echo new >m/again/$name &&
			test_equal new "$(zk get /again/$name)" || return 1
		done
	} 4<m/again/1 6<m/again/2 7<m/again/3
EOT

test_expect_success 'a directory that was seen before its creation was raised stays one' - <<\EOT
	mkdir m/late && watch out -e create -e delete m/late && hold_notifier m &&
	zk create /late/first && zk create /late/d && test -d m/late/d &&
	zk create /late/d/child && zk delete /late/d/child && zk set /late/d value && sync m &&
	kill -s CONT "$notifier" && after_a_marker out m/late &&
	test_grep 'CREATE,ISDIR m/late/d' out.before &&
	test_equal value "$(cat m/late/d/.data)"
EOT

test_expect_success 'a znode whose type changes while its creation is raised has the new one' - <<\EOT
	mount_for_now e emptydir && watch out -e create e/late &&
	hold_notifier e && zk create /late/parent value && sync e && zk create /late/parent/child &&
	sync e && kill -s CONT "$notifier" &&
	wait_for 10 'grep "CREATE,ISDIR e/late/parent" out' && test -d e/late/parent/child &&
	hold_notifier e && zk create /late/filled '' && sync e && zk set /late/filled value &&
	sync e && kill -s CONT "$notifier" &&
	wait_for 10 'grep "CREATE e/late/filled" out' && test_equal value "$(cat e/late/filled)"
EOT

test_expect_success 'a file that is moved while its change is raised leaves its old name free' - <<\EOT
	echo 1 >m/late/from && watch out -e create -e delete m/late && hold_notifier m &&
	zk set /late/from 2 && sync m && mv m/late/from m/late/to && cat m/late/to &&
	kill -s CONT "$notifier" && after_a_marker out m/late &&
	echo 3 >m/late/from &&
	test_equal '3 2' "$(zk get /late/from) $(zk get /late/to)"
EOT

# While the inode has both names, a write to the old one goes to the target. A watch shows that.
# With nocto, the lookups before the rename need no answer from the stopped proxy.
test_expect_success 'a late creation does not give the old name to a file that was replaced during its mv' - <<\EOT
	start_proxy slow && mount_zkfs s debug,nocto "$(cat slow/addr)" &&
	test_when_finished "umount_zkfs s && stop_proxy slow" &&
	mkdir s/raced && hold_notifier s &&
	zk create /raced/first && zk create /raced/from 1 && sync s &&
	ls -l s/raced && cat s/raced/from && ! test -e s/raced/to &&
	kill -s STOP "$(cat slow/pid)" &&
	{ "$PYTHON" -c 'import os; os.rename("s/raced/from", "s/raced/to")' & } && mover=$! &&
	wait_for 10 'grep -i "rename.*from" s.log' &&
	zk delete /raced/from && zk create /raced/from 2 &&
	kill -s CONT "$(cat slow/pid)" && wait "$mover" &&
	watch out -e create -e delete -e close_write -e delete_self s/raced s/raced/to &&
	kill -s CONT "$notifier" && after_a_marker out s/raced &&
	! grep s/raced/to out.before &&
	echo 3 >s/raced/from &&
	test_equal '3 2' "$(zk get /raced/from) $(zk get /raced/to)"
EOT

test_expect_success 'a late deletion does not empty the directory that was moved to its name' - <<\EOT
	mkdir m/late/old m/late/new && echo x >m/late/new/f &&
	watch out -e create,delete,moved_to m/late && hold_notifier m &&
	zk create /late/blocker && zk delete /late/old && sync m &&
	{
		mv -T m/late/new m/late/old && kill -s CONT "$notifier" && after_a_marker out m/late &&
		test_equal 'f f' "$(ls m/late/old) $(ls /dev/fd/4/)" && echo y >m/late/old/g
	} 4<m/late/new
EOT

test_expect_success 'nor does it end the watch of one whose own deletion waits too' - <<\EOT
	mkdir m/late/one m/late/two && echo x >m/late/two/f &&
	watch out -e create,delete m/late m/late/two && hold_notifier m &&
	zk create /late/blocker-2 && zk delete /late/one && sync m && ls -l m/late/two &&
	mv -T m/late/two m/late/one && zk delete /late/one/f && zk delete /late/one &&
	test_fails_with 'No such file' cat m/late/missing && kill -s CONT "$notifier" &&
	after_a_marker out m/late && test_grep 'DELETE m/late/.*/f$' out.before
EOT

test_expect_success 'a late creation in a moved directory does not link the file at its old path' - <<\EOT
	mkdir m/late/p && watch out -e create m/late/p && hold_notifier m &&
	zk create /late/blocker-3 && zk create /late/p/x old && sync m &&
	mv m/late/p m/late/q && mkdir m/late/p && echo new >m/late/p/x &&
	kill -s CONT "$notifier" && wait_for 30 'grep "/x$" out' &&
	test_equal old "$(cat m/late/q/x)" && echo written >m/late/q/x &&
	test_equal 'new written' "$(zk get /late/p/x) $(zk get /late/q/x)"
EOT

test_expect_success 'events that wait follow their directory when it is renamed' - <<\EOT
	mkdir m/late/here && echo 1 >m/late/here/changed && echo 1 >m/late/here/removed &&
	watch out -e create,delete,modify m/late/here && hold_notifier m &&
	zk create /late/here/first x && zk create /late/here/dir && zk set /late/here/changed 2 &&
	zk delete /late/here/removed && sync m && mv m/late/here m/late/there &&
	kill -s CONT "$notifier" && wait_for 10 'grep removed out' &&
	printf '%s m/late/here/%s\n' CREATE first MODIFY first CREATE,ISDIR dir MODIFY changed \
		DELETE removed >expected &&
	test_cmp expected out
EOT

test_expect_success 'a late deletion is raised although a file has taken the name of the directory' - <<\EOT
	mkdir m/late/was-dir && echo x >m/file &&
	watch out -e create,delete m/late && hold_notifier m &&
	zk create /late/blocker-4 && zk delete /late/was-dir && sync m &&
	mv -T m/file m/late/was-dir && kill -s CONT "$notifier" && after_a_marker out m/late &&
	test_grep 'DELETE,ISDIR m/late/was-dir' out.before && test_equal x "$(cat m/late/was-dir)"
EOT

test_expect_success 'a new file whose directory was replaced has its events in the new one' - <<\EOT
	dir=m/late/displaced && mkdir $dir &&
	{
		zk delete /late/displaced && zk create /late/displaced && sync m &&
		watch out -e create,delete,modify $dir 4>&- &&
		echo 1 | dd conv=fsync status=none >&4 &&
		after_a_marker out $dir && test_grep "CREATE $dir/f" out.before &&
		unwatch && watch out -e create,delete,modify $dir 4>&- && echo 2 >&4
	} 4>$dir/f &&
	after_a_marker out $dir && test_grep "MODIFY $dir/f" out.before &&
	test_equal '1 2' "$(xargs <$dir/f)"
EOT

test_expect_success 'such a file can be locked, and renamed while it is open' - <<\EOT
	dir=m/late/rotated && mkdir $dir &&
	{
		zk delete /late/rotated && zk create /late/rotated && sync m &&
		echo 1 | dd conv=fsync status=none >&4 && flock -n 4 && flock -u 4 &&
		mv $dir/f $dir/g && echo 2 >&4
	} 4>$dir/f &&
	test_equal '1 2' "$(zk get /late/rotated/g | xargs)"
EOT

test_expect_success 'a file that has left a removed directory raises each write once' - <<\EOT
	mkdir m/late/left m/late/entered && echo 0 >m/late/left/f &&
	{
		mv m/late/left/f m/late/entered && rmdir m/late/left &&
		watch out -e create,delete,close_write m/late/entered 4>&- &&
		echo 1 | dd conv=fsync status=none >&4 && after_a_marker out m/late/entered
	} 4>>m/late/left/f 6<m/late/left &&
	! grep /f out.before
EOT

test_expect_success 'so has one whose exclusive creation was in flight meanwhile' - <<\EOT
	start_proxy slow && mount_zkfs s debug,nocto "$(cat slow/addr)" &&
	test_when_finished "umount_zkfs s && stop_proxy slow" &&
	dir=s/late/overtaken && mkdir $dir && : >$dir/first && rm $dir/first && ls $dir &&
	mkfifo go && kill -s STOP "$(cat slow/pid)" &&
	{ (set -C && { read -r line <go && echo "$line"; } >$dir/f) & } && writer=$! &&
	wait_for 10 'grep "CREATE /late/overtaken/f: waits" s.log' &&
	zk delete /late/overtaken && zk create /late/overtaken && kill -s CONT "$(cat slow/pid)" &&
	wait_for 10 'zk get /late/overtaken/f' && sync s && watch out -e create,delete,modify $dir &&
	after_a_marker out $dir && unwatch && watch out -e create,delete,modify $dir &&
	echo 1 >go && wait "$writer" &&
	after_a_marker out $dir && test_grep "MODIFY $dir/f" out.before
EOT

# keeps_its_path DIR: after the events that wait, getcwd(3) and /proc do not call DIR deleted.
keeps_its_path () {
	{
		kill -s CONT "$notifier" && after_a_marker out m/late &&
		test_equal "$(pwd -P)/$1" "$(readlink /dev/fd/4)"
	} 4<"$1"
}

test_expect_success 'a directory keeps its path after the late event of its rename' - <<\EOT
	mount_for_now other && mkdir m/late/source && watch out -e create,delete m/late &&
	hold_notifier m && sync other && mv other/late/source other/late/target && sync m &&
	keeps_its_path m/late/target
EOT

test_expect_success 'a directory keeps its path after the late deletion of its predecessor' - <<\EOT
	mkdir m/late/again m/next && watch out -e create,delete m/late && hold_notifier m &&
	zk create /late/blocker-5 && zk delete /late/again && sync m && mv -T m/next m/late/again &&
	keeps_its_path m/late/again
EOT

test_expect_success 'a late creation of a directory leaves the file that has replaced it' - <<\EOT
	watch out -e create,delete m/late && hold_notifier m && zk create /late/now-file && sync m &&
	rmdir m/late/now-file && echo x >m/late/now-file && kill -s CONT "$notifier" &&
	after_a_marker out m/late && test_equal x "$(cat m/late/now-file)"
EOT

test_expect_success 'a late creation of a file leaves the directory that has replaced it' - <<\EOT
	watch out -e create,delete m/late && hold_notifier m && zk create /late/now-dir x && sync m &&
	rm m/late/now-dir && mkdir m/late/now-dir && keeps_its_path m/late/now-dir
EOT

for when in during after
do
	test_expect_success "a directory that is announced $when an outage is told from its successor" - <<\EOT
	start_proxy cut && test_when_finished 'stop_proxy cut' &&
	mount_zkfs $when timeout=40 "$(cat cut/addr)" && test_when_finished "umount_zkfs $when" &&
	dir=$when/$when && mkdir $dir && watch out -e create,delete $dir &&
	hold_notifier $when && zk create /$when/name && sync $when && sync $when &&
	stop_proxy cut && zk delete /$when/name && zk create /$when/name value &&
	if test $when = during
	then
		kill -s CONT "$notifier" && wait_for 30 'grep CREATE,ISDIR out'
	fi &&
	start_proxy cut && sync $when && kill -s CONT "$notifier" &&
	wait_for 30 'grep -x "CREATE $dir/name" out' &&
	mv $dir $dir.moved && test_equal value "$(cat $dir.moved/name)"
EOT
done

for old in file dir
do
	test_expect_success "with watch=nodes, a late $old is followed by its successor" - <<\EOT
	start_proxy cut && test_when_finished 'stop_proxy cut' &&
	mount_zkfs by-$old timeout=40,watch=nodes "$(cat cut/addr)" &&
	test_when_finished "umount_zkfs by-$old" &&
	case $old in
	file) first=value second= event=CREATE,ISDIR ;;
	dir) first= second=value event=CREATE ;;
	esac &&
	dir=by-$old/by-$old && mkdir $dir && watch out -e create,delete $dir &&
	hold_notifier by-$old && zk create /by-$old/name $first &&
	sync by-$old && sync by-$old && sync by-$old &&
	stop_proxy cut && zk delete /by-$old/name && zk create /by-$old/name $second &&
	start_proxy cut && sync by-$old && sync by-$old && kill -s CONT "$notifier" &&
	wait_for 30 'grep -x "$event $dir/name" out'
EOT
done

test_expect_success 'a late creation in a renamed directory is not taken for a replaced znode' - <<\EOT
	start_proxy cut && test_when_finished 'stop_proxy cut' &&
	mount_zkfs mover timeout=40 "$(cat cut/addr)" && test_when_finished 'umount_zkfs mover' &&
	mkdir mover/from && watch out -e create,delete mover/from &&
	hold_notifier mover && zk create /from/name value && sync mover && sync mover &&
	mv mover/from mover/to && kill -s CONT "$notifier" && wait_for 30 'grep name out' &&
	stop_proxy cut && zk create /to/during value && start_proxy cut &&
	wait_for 30 'grep during out' && sync mover &&
	zk create /to/last value && wait_for 30 'grep last out' &&
	! grep DELETE out
EOT

test_expect_success 'a file whose name is shown cut is not taken for a moved one' - <<\EOT
	long=/late/$(printf %0300d 0) && zk create "$long" 1 &&
	mount_for_now fresh && watch out -e close_write fresh/late &&
	zk set "$long" 2 && wait_for 10 'grep %~ out'
EOT

# types_are_checked MOUNT: a check of a type takes two round trips at most. To poll instead would
# succeed without any check, when the kernel's cache ends.
types_are_checked () {
	sync "$1" && sync "$1"
}

test_expect_success 'what has become null just before a mv is shown so at its new place' - <<\EOT
	mkdir m/late/tree && echo x >m/late/tree/f && echo x >m/late/tree/.data &&
	cat m/late/tree/f m/late/tree/.data && hold_notifier m && zk create /late/ahead &&
	echo 'zk.set("/late/tree", None); zk.set("/late/tree/f", None)' | zk run &&
	mv m/late/tree m/late/moved && types_are_checked m &&
	test -d m/late/moved/f && ! test -e m/late/moved/.data
EOT

test_expect_success 'a write to an open file that has become a directory shows in its .data' - <<\EOT
	echo x >m/late/open &&
	{
		zk create /late/open/child && wait_for 5 'test -s m/late/open/.data' && echo y >&4
	} 4>>m/late/open &&
	test_equal 4 "$(stat -c %s m/late/open/.data)"
EOT

test_expect_success 'emptydir: a child makes a directory again of what became a file meanwhile' - <<\EOT
	mount_for_now e emptydir && zk create /late/twice '' &&
	zk run <<-\EOF &&
	import os
	with open("e/late/twice/child", "w") as child:
	    child.write("x")
	    zk.set("/late/twice", b"value")
	    wait_for(5, lambda: os.path.isfile("e/late/twice"))
	EOF
	types_are_checked e && test -d e/late/twice
EOT

test_expect_success 'after sync, stat shows what others have changed' - <<\EOT
	echo >m/late/grows && hold_notifier m &&
	zk run <<-\EOF
	import os
	root = os.open("m", os.O_RDONLY)
	for size in range(1, 500):
	    zk.set("/late/grows", b"x" * size)
	    os.fsync(root)
	    assert os.stat("m/late/grows").st_size == size, size
	EOF
EOT

# Each round replaces both in one transaction: at no moment is one of them not there.
replace_all () {
	zk run "$rounds" <<-\EOF
	for n in range(1, int(args[0]) + 1):
	    t = zk.transaction()
	    t.delete("/w/f")
	    t.create("/w/f", b"%d" % n)
	    t.delete("/w/d/c")
	    t.delete("/w/d")
	    t.create("/w/d")
	    t.create("/w/d/c")
	    assert not any(isinstance(r, Exception) for r in t.commit())
	EOF
}

test_expect_success "$rounds times: each is raised, and who looks it up meanwhile finds it" - <<\EOT
	watch out -e create -e delete m/w &&
	{ timeout 60 "$PYTHON" - m/w/f m/w/d >looks <<-\EOF & } &&
	import os, sys
	while True:
	    for path in sys.argv[1:]:
	        try:
	            os.stat(path)
	        except OSError as e:
	            print(e.strerror, path, flush=True)
	EOF
	looker=$! &&
	replace_all &&
	wait_for 30 "test \"\$(grep -c '^CREATE' out)\" -ge $((2 * rounds))" &&
	kill "$looker" &&
	! grep 'No such file' looks &&
	unwatch &&
	for name in f d
	do
		grep " m/w/$name\$" out | sed 's/,.*//;s/ .*//' | uniq -c | sed 's/^ *//' | sort | uniq -c |
			sed 's/^ *//' | sort >counts &&
		printf '%s\n' "$rounds 1 CREATE" "$rounds 1 DELETE" >expected &&
		test_cmp expected counts || return 1
	done
EOT

test_expect_success 'what is shown after it is the newest' - <<\EOT
	test_equal "$rounds" "$(cat m/w/f)" &&
	for name in f d
	do
		test_equal "$(zk stat /w/$name czxid)" "$(($(getfattr --only-values -n user.zk.czxid m/w/$name)))" ||
			return 1
	done
EOT

test_done
