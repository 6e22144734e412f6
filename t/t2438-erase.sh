#!/bin/sh
test_description='erase follows renames, leaves the tree walkable, and works on an embedded server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/posix.sh"
test_skip_file_without FUSE,KAZOO

# erase PATH: the other paths that it has erased go to the file others, and its warnings to err.
erase () {
	as super erase "$1" >out 2>err &&
	sed -n 's/^Followed a rename, and erased the history of //p' out | sort >others
}

others_are () {
	test_equal "$*" "$(paste -sd' ' others)"
}

history_has () {
	as super log -R -p / >all && test_grep "$1" all
}

history_lacks () {
	as super log -R -p / >all && ! grep "$1" all
}

test_expect_success 'erase -n writes nothing, and still needs the super user' '
	start_zkfsd server "$super_digest" &&
	as super erase -n /app >out && test_grep "Would erase" out &&
	test_fails_with "Only the super user" from_afar as alice erase -n /app &&
	test_equal "[config, quota]" "$(cli ls /zookeeper)"
'

test_expect_success 'the temporary files of sed -i are erased, also under a former directory name' '
	mount_zkfs a &&
	mkdir a/new && echo none >a/new/config && echo sibling >a/new/kept &&
	sed -i s/none/SECRET1/ a/new/config &&
	sed -i s/^/x/ a/new/config &&
	mv a/new a/app && mv a/app a/old && rm -r a/old &&
	history_has SECRET1 &&
	erase /app/config &&
	history_lacks SECRET1 &&
	test_equal 3 "$(grep -c "^+sibling" all)" &&
	test_equal 2 "$(grep -c ^/new/sed others)" &&
	! grep -v "^+" err
'

test_expect_success 'a chain is followed both ways, over files of the same and of another mode' '
	echo SECRET2 >a/1 && echo x >a/2 && echo earlier >a/0 && mv a/0 a/4 && chmod 600 a/4 &&
	mv a/1 a/2 && mv a/2 a/3 && mv a/3 a/4 && mv a/4 a/5 &&
	erase /3 &&
	others_are /1 /2 /4 /5 &&
	test_grep "^/5 still exists" err &&
	history_has earlier
'

test_expect_success 'a second erase reaches the copy that still existed' '
	at=/zookeeper/at/$(now) &&
	rm a/5 &&
	erase /3 &&
	others_are /5 &&
	test_fails_with "was erased" cli get "$at/5" &&
	history_lacks SECRET2
'

test_expect_success 'a directory is followed as a whole, and so is what left it' '
	mkdir -p a/k.new/sub && echo SECRET3 | tee a/k.new/one >a/k.new/sub/two &&
	mv a/k.new a/k && mkdir a/out && mv -T a/k/sub a/out && rm -r a/k a/out &&
	erase /k &&
	others_are /k.new /out &&
	history_lacks SECRET3
'

test_expect_success 'a directory is followed also if it is a container and keeps its counter' '
	mkdir a/.container/used && echo SECRET6 >a/used/f && touch a/used/gone && rm a/used/gone &&
	mv a/used a/reused && rm -r a/reused &&
	erase /reused/f && others_are /used/f &&
	history_lacks SECRET6
'

# save FILE: as vim does it, with a swap file and a backup.
save () {
	cp "a/$1" "a/.$1.swp" && mv "a/$1" "a/$1~" && cat "a/$1~" >"a/$1" && rm "a/$1~" "a/.$1.swp"
}

for named in first last
do
	test_expect_success "the saves of an editor are followed from the $named name" '
		echo SECRET >a/first && mv a/first a/between &&
		save between && sed -i s/^/x/ a/between && sed -i.bak s/^/x/ a/between && save between &&
		mv a/between a/last && rm a/last a/between.bak &&
		as super erase -n /$named >out &&
		test_grep "^Would erase the history of /.between.swp " out &&
		history_has SECRET &&
		erase /$named &&
		history_lacks SECRET
	'
done

test_expect_success 'a file that was emptied before its rename is erased or named' '
	echo earlier >a/full && : >a/full && mv a/full a/emptied &&
	erase /emptied &&
	grep ^/full others err
'

test_expect_success 'an exchange is followed' - <<\EOT
	mkdir a/x a/y && echo SECRET4 >a/x/f && echo SECRET5 >a/y/g &&
	"$PYTHON" -c 'import ctypes; exit(ctypes.CDLL(None).renameat2(-100, b"a/x", -100, b"a/y", 2))' &&
	rm -r a/x a/y &&
	erase /y/f && others_are /x/f &&
	erase /y/g && others_are /x/g &&
	history_lacks SECRET
EOT

test_expect_success 'files that only share a temporary name keep their history' '
	for name in before mine after
	do
		echo $name >a/tmp && mv a/tmp a/$name || return 1
	done &&
	erase /mine &&
	others_are /tmp
'

test_expect_success 'the multi of another client is a rename only if it moves the value' - <<\EOT
	zk run <<-\END &&
	zk.create("/task", b"unrelated")
	for source, target in ("/task", "/result"), ("/result", "/done"):
	    multi = zk.transaction()
	    multi.delete(source)
	    multi.create(target, b"value")
	    multi.commit()
	END
	erase /result && others_are /done &&
	erase /result && others_are /done &&
	test_grep "^/task may be another name" err
EOT

test_expect_success 'a revert that restores a data version is followed as a rename' '
	lines "create /rev" "create /rev/a" "set /rev/a REVERTED" | cli && moment=$(now) &&
	lines "delete /rev/a" "create /rev/b REVERTED" | cli &&
	cli revert /rev "$moment" && cli delete /rev/a &&
	erase /rev/a && others_are /rev/b && history_lacks REVERTED
'

test_expect_success 'a rename onto .data does not cost the children their history' '
	mkdir a/dir && echo child >a/dir/f && echo value >a/v && mv a/v a/dir/.data &&
	test_fails_with "/dir got the value" as super erase /v &&
	history_has "^+child"
'

test_expect_success 'a rename is followed out of the chroot' '
	echo SECRET6 >a/far && mv a/far a/dir/near && mv a/dir/near a/dir/g && rm a/dir/g &&
	(server_addr=$server_addr/dir && erase /g) &&
	others_are "/far (outside the chroot)" /near
'

test_expect_success 'walks succeed, and show no private name' - <<\EOT
	as alice create /acl x auth::cdrwa && as alice create /acl/HIDDEN x &&
	as alice deleteall /acl && cli create /acl &&
	mkdir -m 700 a/mode && echo x >a/mode/HIDDEN && mv a/mode/HIDDEN a/shown &&
	erase /acl/HIDDEN && erase /shown && erase /mistyped/HIDDEN &&
	cli ls -R / >/dev/null &&
	sync a &&
	tar -cf tar a/zookeeper "a/.zkfs/at/$(now)/zookeeper" &&
	cli log -R -p /zookeeper >out &&
	! grep HIDDEN tar out &&
	zk run <<-\END &&
	last = "/zookeeper/erased/" + max(zk.get_children("/zookeeper/erased"))
	for path in last, "/zookeeper/at/0s" + last:
	    assert zk.get(path)[0] == b"" and zk.get_children(path) == []
	    assert zk.exists(path).dataLength == zk.get_acls(path)[1].dataLength == 0
	END
	test_equal 3 "$(dump /zookeeper/erased | grep -c HIDDEN)"
EOT

test_expect_success 'an erase of the root covers every path' '
	at=/zookeeper/at/$(now) &&
	erase / && others_are &&
	test_fails_with "was erased" cli get "$at/dir/f"
'

test_expect_success 'a name stays private if its directory was opened only later' '
	lines "create /opened x auth::cdrwa" "create /opened/HIDDEN" "delete /opened/HIDDEN" \
		"setAcl /opened world:anyone:cdrwa" | as alice &&
	erase /opened/HIDDEN &&
	history_has "^+/opened/HIDDEN" &&
	cli log -R -p /zookeeper/erased >all && ! grep HIDDEN all
'

test_expect_success 'erase says that it had no history to search' '
	umount_zkfs a &&
	start_zkfsd off "$super_digest" history.retain=0 &&
	erase /any &&
	test_grep incomplete err
'

mount_embedded () {
	mount_for_now e "$1" "$PWD/embedded/" &&
	server_addr=$(cat embedded/zkfs-1/address)
}

test_expect_success 'the owner of an embedded server erases, and has no more rights afterwards' '
	mount_embedded auth=digest:alice:secret,acl=auth::cdrwa &&
	echo SECRET7 >e/tmp && mv e/tmp e/pw && rm e/pw && echo private >e/kept &&
	lines "erase /pw" "get /kept" "ls /" | test_status 1 cli >out 2>err &&
	test_grep "history of /tmp" out &&
	test_grep "nsufficient permission" err &&
	as alice log -R -p / >all &&
	test_grep private all &&
	! grep SECRET7 all
'

test_expect_success ROOT 'with public, neither another user nor the mount can erase' '
	mount_embedded public &&
	chmod a+x . && cp "$builddir/zkcli" . &&
	test_fails_with "Only the super user" other ./zkcli -q -server "$server_addr" erase / &&
	ls e/.zkfs/at/0s/zookeeper &&
	test_fails_with "ermission denied" mkdir e/zookeeper/erased/x &&
	cli erase -n /pw && cli erase /pw
'

test_expect_success 'the option history.retain sets the retention of an embedded server' '
	mount_embedded history.retain=200ms,jute.maxbuffer=2000000 &&
	head -c 1500000 /dev/zero >e/large &&
	at=/zookeeper/at/$(now) &&
	wait_for 30 "date +%N >e/large; cli stat $at 2>&1 | grep expired" &&
	umount_zkfs e &&
	mount_embedded history.retain=0 &&
	test_fails_with "keeps no history" cli log / &&
	! ls embedded/zkfs-1/history.* &&
	refused 1 "is wrong" "$builddir/zkfs" -o history.retain=5 embedded/ a &&
	refused 1 zoo.cfg "$builddir/zkfs" -o history.retain=0 "$server_addr" a
'

test_done
