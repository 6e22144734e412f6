#!/bin/sh
test_description='mv and edits keep the TTL, the kind and the sequence counter of a znode'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/kinds.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR

umask 022

prereq_ZKFSD () {
	test "$TEST_SERVER" = zkfsd || { echo "Apache's server hides the kinds of znodes"; return 1; }
}

cli () {
	timeout 60 "$builddir/zkcli" -q -server "$server_addr" "$@"
}

# timed PATH..., container PATH...: another client creates them. With Apache's server it is the
# mount, which knows only its own.
timed () {
	for path
	do
		case $TEST_SERVER in
		zkfsd) cli create -t 1000 "$path" old ;;
		*) echo old >"m${path%/*}/.ttl=1/${path##*/}" ;;
		esac || return 1
	done &&
	sync m
}

container () {
	for path
	do
		case $TEST_SERVER in
		zkfsd) cli create -c "$path" ;;
		*) mkdir "m${path%/*}/.container/${path##*/}" ;;
		esac || return 1
	done &&
	sync m
}

vi () {
	timeout 60 vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' -c s/old/new/ -c wq "$@" </dev/null
}

# The last points check that all in /go is removed, and that all in /stay remains.
test_expect_success 'a server without a history, and a mount' - <<\EOT
	start_server server $KEEPING history.retain=0 &&
	mount_zkfs m link=copy &&
	mkdir m/go m/stay m/dirs
EOT

test_expect_success 'files with a TTL are renamed, twice, onto files and into a sequence' - <<\EOT
	timed /a /b /c /d &&
	mv m/a m/between && mv m/between m/go/twice &&
	echo old >m/go/onto-persistent && mv m/b m/go/onto-persistent &&
	echo old >m/go/.ttl=600/onto-longer && mv m/c m/go/onto-longer &&
	mv m/d m/go/.sequential/q-
EOT

test_expect_success 'they are edited, linked and exchanged' - <<\EOT
	timed /go/sed /go/backup /go/install /go/mode /e /stay/exchanged &&
	sed -i s/old/new/ m/go/sed &&
	sed -i.bak s/old/new/ m/go/backup &&
	echo new >new && install -m 644 new m/go/install &&
	install -m 755 new m/new && mv m/new m/go/mode &&
	ln m/e m/go/link &&
	echo old >m/go/exchanged && exchange m/go/exchanged m/stay/exchanged
EOT

test_expect_success VIM 'vim saves one' - <<\EOT
	timed /go/vim && vi m/go/vim && test_equal new "$(cat m/go/vim)"
EOT

test_expect_success 'a tree with TTLs and containers is renamed twice' - <<\EOT
	mkdir -p m/tree/deep && timed /tree/deep/timed &&
	container /tree/deep/used /tree/deep/unused /top &&
	touch m/tree/deep/used/child m/top/child &&
	mkdir m/tree/deep/.ttl=1/dir &&
	mv m/tree m/between && mv m/between m/dirs/tree && mv m/top m/go/container &&
	rm m/dirs/tree/deep/used/child m/go/container/child
EOT

test_expect_success 'a mode directory decides the lifetime' - <<\EOT
	timed /f && mv m/f m/stay/.ttl=600/longer
EOT

test_expect_success 'a sequential file of the mount, and a long TTL, are renamed' - <<\EOT
	mkdir m/seq && echo old >m/seq/.ttl=1/.sequential/q- && mv m/seq/q-* m/go/sequential &&
	echo old >m/.ttl=600/long && mv m/long m/stay/long && echo renewed >m/stay/.ttl=600/long
EOT

test_expect_success ZKFSD,VIM 'containers that are files are renamed and edited' - <<\EOT
	for name in moved sed vim chmod
	do
		cli create -c /stay/$name old || return 1
	done &&
	sync m && mv m/stay/moved m/between && mv m/between m/stay/moved &&
	sed -i s/old/new/ m/stay/sed && vi m/stay/vim && chmod 755 m/stay/chmod &&
	test_fails_with 'not permitted' mv m/stay/moved m/.sequential/q-
EOT

test_expect_success 'a value that was prepared in an ephemeral lasts in an existing file and in a queue' - <<\EOT
	echo old | tee m/.ephemeral/g m/.ephemeral/h m/existing && mkdir m/members &&
	mv m/g m/existing && test "$(zk stat /existing ephemeralOwner)" = 0 &&
	mv m/h m/members/.sequential/m- &&
	test "$(zk stat /members/m-0000000000 ephemeralOwner)" = 0
EOT

test_expect_success 'with the option ephemeral, a link to a file with a TTL has that TTL' - <<\EOT
	mount_for_now brief link=copy,ephemeral &&
	echo old >brief/.ttl=600/j && ln brief/j brief/k && test_equal 0 "$(zk stat /k ephemeralOwner)"
EOT

test_expect_success '.data cannot take a lifetime' - <<\EOT
	timed /i && test_fails_with 'not permitted' mv m/i m/dirs/.data && zk null /dirs
EOT

test_expect_success 'renamed queues go on counting, and keep their mtime' - <<\EOT
	mkdir -m 775 m/queues m/queues/deep && queue /queues 5 2 && queue /queues/deep/long 1500 1 &&
	queue /queues/deep/empty 7 0 && sync m && touch -d @1000 m/queues &&
	mv m/queues m/renamed && sync m && test_equal 1000 "$(stat -c %Y m/renamed)" &&
	next_is 7 /renamed && next_is 1500 /renamed/deep/long && next_is 7 /renamed/deep/empty
EOT

test_expect_success 'so do exchanged queues, and an empty one that is shown as a file' - <<\EOT
	queue /one 4 1 && queue /two 9 1 && queue /empty 6 0 && sync m &&
	exchange m/one m/two && next_is 9 /one && next_is 4 /two &&
	test -f m/empty && mv m/empty m/emptied && next_is 6 /emptied
EOT

test_expect_success 'a counter that cannot be padded is raised, or its queue is refused' - <<\EOT
	queue /busy 9000 1 && queue /closed 5 1 && cli setAcl /closed world:anyone:rda && sync m &&
	case $TEST_SERVER in
	zkfsd)
		mv m/busy m/idle && next_is 9000 /idle
		;;
	*)
		test_fails_with 'not permitted' mv m/busy m/idle && next_is 9000 /busy &&
		test_fails_with 'Permission denied' mv m/closed m/open
		;;
	esac
EOT

test_expect_success 'an ordinary directory moves although its counter cannot be padded' - <<\EOT
	mkdir m/worn m/many && queue /worn 9000 0 && touch m/worn/backup-1700000000 &&
	for i in 1 2 3 4 5 6 7; do queue /many/$i 1000 0 || return 1; done &&
	queue /locked 5 0 && cli setAcl /locked world:anyone:r &&
	queue /system 3 0 && sync m &&
	rename m/worn m/worn2 && rename m/many m/many2 && rename m/locked m/locked2 &&
	rename m/system m/zookeeper/system
EOT

test_expect_success 'the leader removes exactly what had a short TTL or was a used container' - <<\EOT
	staying=$(names_below /stay) &&
	start_removing &&
	wait_for 20 'test_equal "/unused" "$(names_below /go)/$(names_below /dirs/tree/deep)"' &&
	test_equal "$staying" "$(names_below /stay)"
EOT

test_expect_success 'the unused containers are still containers' - <<\EOT
	zk run <<-\EOF
	paths = ["/dirs/tree/deep/unused"]
	paths += ["/stay/" + name for name in ("moved", "sed", "vim", "chmod")]
	for path in filter(zk.exists, paths):
	    zk.delete(zk.create(path + "/child"))
	wait_for(20, lambda: not any(map(zk.exists, paths)))
	EOF
EOT

test_done
