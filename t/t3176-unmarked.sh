#!/bin/sh
test_description='attributes are stored only where they differ, and ordinary work needs no admin permission'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT,KAZOO,XATTR

umask 022
export HOME="$PWD"
echo digest:owner:word >login
chmod 600 login

# shellcheck disable=SC2120 # the test bodies pass arguments
cli () {
	timeout 60 "$builddir/zkcli" -q -server "$server_addr" -authfile login "$@"
}

vi () {
	timeout 60 vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' -c s/old/new/ -c wq "$@" </dev/null
}

# marked PATH: the znodes of that subtree whose ACLs have the entry of stored attributes.
marked () {
	zk run "$1" <<-\EOF
	zk.add_auth("digest", "owner:word")
	def walk(path):
	    if any(acl.id.id.startswith("zkfs=") for acl in zk.get_acls(path)[0]):
	        yield path
	    for name in sorted(zk.get_children(path)):
	        yield from walk(f"{path}/{name}")
	print(*walk(args[0]))
	EOF
}

# application DIR ACL: another client creates a tree.
application () {
	for znode in "$1 ''" "$1/dir ''" "$1/dir/child old" "$1/sed old" "$1/vim old" "$1/emacs old" \
		"$1/backed old" "$1/moved old" "$1/replaced old"
	do
		echo "create $znode $2"
	done | cli >/dev/null && sync a own
}

# work: ordinary commands in the tree of an application.
work () {
	echo new >echoed && echo again >echoed && mkdir made && cp "$HOME/local/f" copied &&
	cp -r "$HOME/local" tree && sed -i s/old/new/ sed && sed -i.bak s/old/new/ backed && vi vim &&
	{ ! command -v emacs || emacs -Q --batch emacs --eval '(progn (insert "x") (save-buffer))'; } &&
	mv moved renamed && mv dir elsewhere && echo new >draft && mv draft replaced &&
	touch -d 2020-01-01 . made && touch echoed &&
	test_equal againnewnewnewnew "$(cat echoed sed backed vim replaced | tr -d ' \n')"
}

test_expect_success 'a mount without options, and one with a login' - <<\EOT
	chmod a+x . && start_server && mount_zkfs a && mount_zkfs own "authfile=$PWD/login"
EOT

for row in a:022:world:anyone:cdrwa a:002:world:anyone:cdrwa a:022:world:anyone:cdrw \
	own:002:world:anyone:cdrwa own:022:auth::cdrwa own:022:auth::cdrw,digest:app:aGFzaA==:cdrwa
do
	mount=${row%%:*} acl=${row#*:*:} mask=${row#*:} mask=${mask%%:*}
	test_expect_success VIM "$mount, umask $mask, $acl: ordinary work stores nothing" - <<-\EOT
		top=app$((app_count += 1)) && application /$top $acl &&
		case $acl in
		*app:*) (cd own/$top && echo new >f && mkdir d && sed -i s/old/new/ sed && vi -n vim) ;;
		*) (umask $mask && rm -rf local && mkdir -p local/sub && echo x >local/f &&
			cd $mount/$top && work) ;;
		esac &&
		test_equal '' "$(marked /$top)" &&
		test_equal "$(cli getAcl /$top)" "$(cli getAcl /$top/sed)" &&
		test_equal "$(cli getAcl /$top)" "$(cli getAcl /$top/vim)"
	EOT
done

test_expect_success 'a mode, an owner, a link and the time of a file are stored' - <<\EOT
	mkdir a/chosen && mkdir -m 775 a/chosen/group && (umask 0 && : >a/chosen/wide) &&
	(cd a/chosen && ln -s x link && touch -d @1 dated && touch owned same && chown 5 owned) &&
	chmod 644 a/chosen/same && chown 0:0 a/chosen/same && sync own &&
	test_equal '775 666' "$(stat -c %a own/chosen/group own/chosen/wide | xargs)" &&
	test_equal "$(printf '/chosen/%s\n' dated group link owned wide | xargs)" "$(marked /chosen)" &&
	(umask 002 && mkdir a/chosen/later && chmod 775 a/chosen/later) &&
	(umask 002 && "$PYTHON" -c 'import os; d = "a/chosen/team"
os.mkdir(d, 0o755), os.chmod(d, 0o775), os.chown(d, -1, 5)') &&
	test_equal '775 775' "$(stat -c %a a/chosen/later a/chosen/team | xargs)"
EOT

test_expect_success 'fmode and dmode apply to new files unless they let more users read or write' - <<\EOT
	mkdir a/given && mount_for_now strict fmode=0600,dmode=0700 && mount_for_now loose fmode=0666 &&
	echo 1 >strict/given/usual && (umask 077 && echo 1 >strict/given/private) &&
	echo 1 >loose/given/loose && sync a &&
	test_equal '600 644 600 644' \
		"$(stat -c %a strict/given/usual a/given/usual a/given/private loose/given/loose | xargs)"
EOT

test_expect_success 'with emptydir, an empty file is one on every mount' - <<\EOT
	mount_for_now one emptydir && mount_for_now two emptydir &&
	touch one/empty && sync two && test -f two/empty
EOT

test_expect_success RSYNC 'without the admin permission, copies get their modes' - <<\EOT
	rm -rf local && mkdir -p local/sub && echo new >local/sub/f && cp local/sub/f local/run &&
	chmod 755 local/run && touch -d @1000 local/run &&
	for acl in world:anyone:cdrw world:anyone:cdr world:anyone:cdrw,auth::cdrwa
	do
		top=modest$((app_count += 1)) && cli create /$top '' $acl &&
		cli create /$top/f old world:anyone:rw && sync a &&
		cp -a local a/$top/cp && rsync -a local/ a/$top/rsync && tar -c local | tar -C a/$top -x &&
		for tree in cp rsync local
		do
			test_equal '755 644 755 1000' "$(cd a/$top/$tree && echo $(stat -c %a sub sub/f run) \
				$(stat -c %Y run))" || return 1
		done &&
		cp -a local/sub/f a/$top/f && rsync -a local/run a/$top/ && install -m 644 local/run a/$top/f &&
		test_equal '644 world:anyone:rw' "$(stat -c %a a/$top/f) $(zk_field acl a/$top/f)" || return 1
	done &&
	test_equal 1 "$(grep -c 'keeps its time and mode' a.log)" &&
	test_fails_with 'Permission denied' chmod 600 a/$top/f &&
	test_fails_with 'Permission denied' chown 5 a/$top/f
EOT

test_expect_success 'a directory that only permits adding gives no more to its files' - <<\EOT
	cli create /ledger '' world:anyone:cr && cli create /ledger/first && sync a &&
	cp local/run a/ledger/entry &&
	test_equal 'world:anyone:cr new' "$(zk_field acl a/ledger/entry) $(cat a/ledger/entry)"
EOT

# temporary SCRIPT: Python that runs after mkstemp has made fd and name, with the mode 644.
temporary () {
	zk run <<-EOF
	import os, tempfile, time
	def stored_mode():
	    return [acl.id.id for acl in zk.get_acls(name[name.rindex("/"):])[0]][-1].split(";")[2]
	fd, name = tempfile.mkstemp(dir="a")
	os.write(fd, b"value"), os.fchmod(fd, 0o644)
	assert os.fstat(fd).st_mode & 0o777 == 0o644
	$1
	EOF
}

test_expect_success 'a temporary file that is not renamed gets its mode too' - <<\EOT
	for step in 'os.fsync(fd)' 'os.close(fd), os.mkdir(name + ".d")' \
		'os.close(fd), os.fsync(os.open("a", 0))' 'os.close(fd), os.system("chown 5 " + name)'
	do
		temporary "$step; assert stored_mode() == 'mode=0644'" || return 1
	done &&
	temporary 'os.utime(fd, (7, 7)), os.rename(name, "a/dated"), os.close(fd)' &&
	sync own && test_equal '644 7 value' "$(stat -c '%a %Y' own/dated) $(cat own/dated)" &&
	temporary 'os.close(fd), os.utime(name, (8, 8)), print(name)' >name &&
	wait_for 20 'test "$(stat -c %a.%Y "own/$(basename "$(cat name)")")" = 644.8'
EOT

test_expect_success 'so it does if the mount ends first' - <<\EOT
	mount_zkfs brief && mkdir a/last && sync brief &&
	"$PYTHON" - <<-\EOF &&
	import ctypes, os, tempfile
	fd, name = tempfile.mkstemp(dir="brief/last")
	os.close(fd), os.chmod(name, 0o664)
	assert ctypes.CDLL(None).umount(b"brief") == 0
	EOF
	wait_for 20 'test -z "$(mount_pids brief)"' && sync a &&
	test_equal 664 "$(stat -c %a a/last/*)"
EOT

# takes COUNT COMMAND: it needs that many transactions for each of 20 files. A mount that is kept
# waiting stores the attributes of a temporary file by themselves, so such a try is repeated.
takes () {
	for try in 1 2 3
	do
		dir=$mount/count$((app_count += 1)) && mkdir $dir && eval "${3-:}" && sync $dir &&
		before=$(($(sed -n 's/^zxid //p' $mount/.zkfs/status))) &&
		eval "$2" && sync $dir &&
		count=$(($(sed -n 's/^zxid //p' $mount/.zkfs/status) - before)) || return 1
		test $count -gt $((20 * $1 + 3)) || return 0
	done
	return 1
}

for mount in a own
do
	test_expect_success RSYNC "$mount: cp -r takes 2 transactions a file, and the others 3" - <<-\EOT
		mkdir -p many && for i in $(seq 20); do echo old >many/$i; done &&
		takes 2 'cp -r many $dir' &&
		takes 3 'cp -a many/* $dir' &&
		takes 3 'tar -C many -c $(ls many) | tar -C $dir -x' &&
		takes 3 'rsync -a many/ $dir' &&
		takes 3 'sed -i s/old/new/ $dir/*' 'cp many/* $dir'
	EOT
done

test_done
