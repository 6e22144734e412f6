#!/bin/sh
test_description='zkcli undo inverts exactly some transactions'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"

# last PATH: the zxid at the top of its log.
last () {
	as super log -n 1 "$1" | cut -d " " -f 1
}

# has FILE TEXT NAMES: on the mount, that file of /edit has the text, and the directory these names.
has () {
	test_equal "$2" "$(cat "m/edit/$1")" && test_equal "$3" "$(find m/edit -mindepth 1 -printf "%P\n" | sort | xargs)"
}

test_expect_success 'it keeps earlier and later changes of other znodes' '
	start_zkfsd server "$super_digest" &&
	lines "create /a" "create /a/set 1" "create /a/other 1" "create /b" "create /b/gone 2 auth::cdrwa" |
	as alice &&
	lines "set /a/set 3" "delete /b/gone" "create /a/new" | cli multi && zxid=$(last /a/set) &&
	lines "set /a/other 4" "create /b/later" | cli &&
	test_fails_with "may not read" cli undo "$zxid" && zk exists /a/new &&
	as alice undo -n "$zxid" >out && test_grep "^-3" out && test_grep "^+1" out && zk exists /a/new &&
	as alice undo "$zxid" >out &&
	test_equal "1 4 2" "$(lines "get /a/set" "get /a/other" "get /b/gone" | as alice | xargs)" &&
	! zk exists /a/new && zk exists /b/later && ! cli get /b/gone
'

test_expect_success 'the printed command undoes the undo' '
	as alice $(sed -n "s/^To undo it, run: //p" out) && zk exists /a/new && test_equal 3 "$(cli get /a/set)"
'

test_expect_success 'a later change of the same znode is named, and nothing is done' '
	lines "set /a/set 5" "set /a/other 5" | cli multi && first=$(last /a/set) &&
	cli set /a/set 6 && second=$(last /a/set) &&
	test_fails_with "/a/set: the later setData at zxid $second" cli undo "$first" &&
	test_equal 5 "$(cli get /a/other)" &&
	cli undo "$second" "$first" && test_equal "3 4" "$(lines "get /a/set" "get /a/other" | cli | xargs)" &&
	cli undo --force "$second" && test_equal 5 "$(cli get /a/set)"
'

test_expect_success 'so is a change between two of them, a later child, and a deleted ancestor' '
	cli set /a/set 7 && first=$(last /a/set) && cli setAcl /a/set world:anyone:rwa &&
	between=$(last /a/set) && cli set /a/set 8 &&
	test_fails_with "setACL at zxid $between" cli undo "$first" "$(last /a/set)" &&
	cli create /c && zxid=$(last /c) && cli create /c/child &&
	test_fails_with "/c/child: the later create at zxid $(last /c/child)" cli undo "$zxid" &&
	lines "delete /c/child" "set /a/other 9" | cli multi && zxid=$(last /c/child) && cli delete /c &&
	test_fails_with "/c: the later delete at zxid $(last /c)" cli undo "$zxid" &&
	cli undo "$zxid" "$(last /c)" && zk exists /c/child
'

test_expect_success 'a deleted directory continues its sequence numbers' '
	cli create /queue && use_numbers /queue 12 && cli delete /queue &&
	cli undo "$(last /queue)" >out && next_is /queue 12 && cli delete /queue/n-0000000012 &&
	cli $(sed -n "s/^To undo it, run: //p" out) && ! zk exists /queue
'

test_expect_success 'a directory gets its wider mode back only if nothing was written in it since' '
	mkdir dir && echo 1 >dir/f && chmod 755 dir && cli apply dir /dir &&
	chmod 700 dir && cli apply dir /dir && cli undo "$(last /dir)" &&
	cli apply dir /dir && zxid=$(last /dir) && cli create /dir/secret &&
	test_fails_with "wider mode" cli undo "$zxid"
'

test_expect_success 'it refuses what is no change, or is outside of the chroot' '
	test_fails_with "is not a zxid" cli undo 10m && test_fails_with "changed no znode" cli undo 0x1 &&
	test_fails_with "not reached" cli undo 0x7fffffff && cli set /a/other 10 && zxid=$(last /a/other) &&
	(server_addr=$server_addr/b && test_fails_with "outside of the chroot" cli undo "$zxid") &&
	(server_addr=$server_addr/a && cli undo "$zxid" | grep "in /other")
'

test_expect_success FUSE 'a save by sed -i is undone without its temporary file' '
	mount_zkfs m && mkdir m/edit && echo 1 >m/edit/f &&
	sed -i s/1/2/ m/edit/f && cli undo "$(last /edit/f)" && has f 1 f &&
	sed -i.bak s/1/3/ m/edit/f && cli undo "$(last /edit/f)" && has f 1 "f f.bak" && rm m/edit/f.bak
'

test_expect_success FUSE,VIM 'so is one by vim, with either zxid that log shows' - <<\EOT
	for line in 1 2
	do
		timeout 60 vim.tiny -N -u NONE -i NONE -es -c 'set writebackup backupskip= backupcopy=no' \
			-c s/1/4/ -c wq m/edit/f && has f 4 f && cli log -n 2 /edit/f >log &&
		test_equal "create delete" "$(changes log | cut -d " " -f 1 | xargs)" &&
		cli undo "$(sed -n "${line}s/ .*//p" log)" && has f 1 f || return 1
	done
EOT

test_expect_success FUSE,VIM 'and so are two of them' - <<\EOT
	timeout 60 vim.tiny -N -u NONE -i NONE -es -c 'set writebackup backupskip= backupcopy=no' \
		-c s/1/4/ -c w -c s/4/5/ -c wq m/edit/f && has f 5 f &&
	cli undo $(cli log -n 4 /edit/f | awk '$3 == "create" { print $1 }') && has f 1 f
EOT

test_expect_success FUSE 'a save can end with a mode, but a chmod is no part of it' '
	echo 22 >new && chmod 755 new && before=$(stat -c %a m/edit/f) &&
	for save in "install new" "rsync -a new" "cp --remove-destination new"
	do
		$save m/edit/f && has f 22 f && cli undo "$(last /edit/f)" && has f 1 f &&
		test_equal "$before" "$(stat -c %a m/edit/f)" || return 1
	done &&
	sed -i s/1/2/ m/edit/f && chmod 640 m/edit/f && cli undo "$(last /edit/f)" && has f 2 f &&
	echo 1 >m/edit/f &&
	lines "create /typed" "set /typed x" | cli && cli undo "$(last /typed)" && zk exists /typed
'

test_expect_success FUSE 'the ACLs in a directory follow the undo of its chmod' '
	mount_for_now login "authfile=$PWD/alice.auth" && mkdir -m 700 login/keys &&
	echo secret >login/keys/k && chmod 755 login/keys && cli get /keys/k &&
	as alice undo "$(last /keys)" && test_fails_with "Insufficient permission" cli get /keys/k
'

test_expect_success FUSE 'what returns into a directory that has become private is private' '
	mount_for_now login "authfile=$PWD/alice.auth" && mkdir -p login/up/d && echo 1 | tee login/up/f >login/up/d/g &&
	moment=$(now) && rm -r login/up/* && chmod 700 login/up &&
	as alice undo "$(last /up/f)" && as alice revert /up/d "$moment" && test_equal 1 "$(cat login/up/d/g)" &&
	test_fails_with "Insufficient permission" cli get /up/f &&
	test_fails_with "Insufficient permission" cli get /up/d/g &&
	lines "create /up/open 1" "delete /up/open" | as alice && as alice undo "$(last /up/open)" &&
	cli get /up/open && chmod 755 login/up && cli get /up/f && cli get /up/d/g
'

test_expect_success FUSE 'a file that its creator renames to a new name gets its old one back' - <<\EOT
	"$PYTHON" -c 'import os; open("m/job", "w").write("1"); os.rename("m/job", "m/job.done")' &&
	cli undo "$(last /job.done)" && test_equal 1 "$(cat m/job)" && test ! -e m/job.done
EOT

test_expect_success FUSE 'a mv is inverted exactly, and is no part of a later write' '
	echo 5 >m/edit/g && mv m/edit/g m/edit/f && cli undo "$(last /edit/f)" && has f 1 "f g" &&
	mv m/edit/f m/edit/f.old && moved=$(last /edit/f) && echo 6 >m/edit/f &&
	test_fails_with "later create" cli undo "$moved" &&
	cli undo "$(last /edit/f)" && has f.old 1 "f.old g" &&
	mv m/edit m/moved && cli undo "$(last /moved)" && has g 5 "f.old g" && test ! -e m/moved
'

test_expect_success ROOT 'in a closed ensemble, it needs the rights for all of a transaction' - <<\EOT
	ann () {
		ZKCLI_AUTH=digest:ann:word timeout 60 setpriv --reuid=65534 --regid=65534 --clear-groups \
			/proc/self/fd/3 -q -server "$server_addr" "$@" 3<"$builddir/zkcli"
	} &&
	cli grants -enforce --force "digest:$(echo word | cli digest ann)" write /a &&
	ann set /a/other 11 && ann undo "$(last /a/other)" && test_equal 4 "$(cli get /a/other)" &&
	lines "set /a/other 12" "set /b 12" | cli multi &&
	test_fails_with "may not read" ann undo "$(last /b)" && test_equal 12 "$(cli get /a/other)"
EOT

test_done
