#!/bin/sh
test_description='a single server starts despite obsolete damage, and --salvage saves the rest'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/damage.sh"
test_skip_file_without SQLITE3

: "${DAMAGE_TRIALS:=15}" "${DAMAGE_SEED:=1}"
store=trial/data/zkfs-1

zk () {
	printf '%s\n' "$@" | "$zkcli" -q -e -server "$server_addr"
}

like () {
	rm -rf trial/data trial/log && cp -a "$1" trial/data
}

# rows_of DIR: the znodes of a data directory, but for the one that each start writes.
rows_of () {
	sqlite3 -readonly "$1"/zkfs-1/tree.*.db "select path, hex(data), hex(acl), czxid, mzxid
		from znode where path != '/zookeeper/config'" | sort
}

fingerprint () {
	find trial/data -printf '%p %T@\n' -type f -exec cksum {} + | sort
}

salvage () {
	rm -rf copy && fingerprint >before &&
	"$builddir/zkfsd" --salvage copy trial/zoo.cfg >report && tail report &&
	fingerprint >after && test_cmp before after && rows_of copy >rows
}

serve_copy () {
	"$builddir/zkfsd" --restore copy trial/zoo.cfg && start_zkfsd trial
}

# young: the tree is in its WAL, and the log has everything.
# old: the tree is in its database, and there is no log.
# crashed: as old, with a log of which the tree has only the beginning.
test_expect_success 'setup' - <<\EOT
	write_zoo_cfg trial "$super_digest" && start_zkfsd seed && fill seed 300 &&
	long_acl=$(seq -s , -f 'ip:10.0.0.%g:r' 9) &&
	zk 'set / root-value' "create /private parent-value ip:127.0.0.1:c,$long_acl" \
		'create -s /private/n- child' "create /split $(printf %01024d 1)" \
		"create /large $(printf %09000d 2)" 'create /public old' 'create /leaf leaf-value' \
		"create /shared x $long_acl" &&
	stop_zkfsd seed && cp -a seed/data young && rows_of seed/data >whole &&
	checkpoint seed && rm seed/data/zkfs-1/log.* && cp -a seed/data old &&
	start_zkfsd seed && zk "create /early $(printf %09000d 3)early-value" &&
	wait_for 30 "tree_is_written seed" && mkdir tree && cp seed/data/zkfs-1/tree.* tree &&
	zk 'create /leaf/child x' "create /late late-value-$(printf %09000d 4)" \
		'setAcl /public ip:127.0.0.1:w' 'set /public secret' &&
	kill_member seed && cp -a seed/data crashed && cp tree/* crashed/zkfs-1 &&
	start_zkfsd seed && stop_zkfsd seed && rows_of seed/data >later
EOT

test_expect_success 'damage to log that the tree contains prevents no start' '
	like young && damage text $store/log.*.0*-wal value-7- &&
	"$builddir/zkfsd" --check trial/zoo.cfg >/dev/null &&
	start_zkfsd trial && test_grep "nothing is lost" trial/log && is_filled trial 300 &&
	stop_zkfsd trial && "$builddir/zkfsd" --verify trial/zoo.cfg
'

test_expect_success 'after a clean stop, a dataLogDir needs no segment' '
	like young && mkdir -p logs/zkfs-1 && rm $store/log.* &&
	write_zoo_cfg apart "dataLogDir=$PWD/logs" && mv $store apart/data &&
	start_zkfsd apart && is_filled apart 300 && stop_zkfsd apart
'

test_expect_success 'after a crash, the commits that follow such damage are kept' '
	like crashed && damage text $store/log.*.0*-wal early-value &&
	start_zkfsd trial && kill_member trial && start_zkfsd trial && stop_zkfsd trial &&
	rows_of trial/data >rows && test_cmp later rows
'

test_expect_success STRACE 'a crash at any point of that loses nothing' - <<\EOT
	for calls in fsync fdatasync
	do
		for count in $(seq 100)
		do
			like crashed && rm $store/log.*.0*.db &&
			launch_faulty trial -e "inject=$calls:signal=KILL:when=$count" &&
			wait_for 60 "! alive $(cat trial/pid) || grep 'nothing is lost' trial/log" &&
			{ kill_member trial || rm -f trial/pid; } && cp trial/log killed &&
			start_zkfsd trial && stop_zkfsd trial &&
			rows_of trial/data >rows && test_cmp later rows || return 1
			! grep -q "nothing is lost" killed || break
		done
	done
EOT

test_expect_success 'an old row in the page of the last commit is not needed either' '
	like crashed && damage last $store/log.*.0*-wal secret && cp seed/data/zkfs-1/tree.* $store &&
	start_zkfsd trial && stop_zkfsd trial && rows_of trial/data >rows && test_cmp later rows
'

test_expect_success 'a server that has lost its WALs does not start without their writes' '
	like crashed && rm $store/*-wal && refuses "had been logged.*--salvage" -f trial/zoo.cfg &&
	refuses "had been logged" --backup copy trial/zoo.cfg &&
	salvage && test_grep "The writes after .* are lost" report && test_cmp whole rows
'

test_expect_success 'a start does not delete the WAL of an empty database' '
	like crashed && truncate -s 0 $store/log.*.0*.db $store/tree.1.db &&
	refuses "it is empty" -f trial/zoo.cfg && test -s $store/tree.1.db-wal
'

test_expect_success 'nothing is lost with a header, a schema, state.db, or a tree that the log has' '
	like old && damage zero $store/tree.1.db 0 && damage zero $store/tree.1.db 1536 &&
	salvage && test_grep "No loss" report && test_cmp whole rows &&
	like crashed && rm $store/state.db* && salvage && test_cmp later rows &&
	like young && rm $store/tree.* && salvage && test_cmp whole rows &&
	like young && rm $store/log.* && damage zero $store/tree.1.db-wal 0 &&
	salvage && test_cmp whole rows
'

test_expect_success 'a bad bit costs one znode, which is named' '
	like old && chmod 700 $store && damage text $store/tree.1.db value-7- &&
	salvage && test_grep "^lost: /n7$" report &&
	grep -v "^/n7|" whole >expect && test_cmp expect rows &&
	test_equal 700 "$(stat -c %a copy/zkfs-1)"
'

test_expect_success 'a bad bit in a shared ACL costs nothing' '
	like old && damage text $store/tree.1.db 10.0.0.5 && salvage && test_cmp whole rows
'

test_expect_success 'a WAL that is cut within a commit is not called complete' '
	like crashed && rm $store/last-logged && truncate -s 6000 $store/log.*.0*-wal &&
	salvage && test_grep "It is unknown" report
'

test_expect_success 'a lost parent is locked, and keeps its children and their numbers' - <<\EOT
	like old && damage text $store/tree.1.db parent-value &&
	damage text $store/tree.1.db root-value && salvage &&
	test_grep "locked: /private$" report && test_grep "locked: /$" report && serve_copy &&
	! zk 'ls /private' && ! zk 'ls /' && zk 'get /private/n-0000000000' | grep child &&
	as_super trial setAcl /private world:anyone:cdrwa &&
	zk 'create -s /private/n-' 2>&1 | grep n-0000000001 &&
	refuses "a server is using" --salvage other trial/zoo.cfg && stop_zkfsd trial
EOT

test_expect_success 'the log can create children of a lost znode' '
	like crashed && checkpoint trial && damage text $store/tree.1.db leaf-value && salvage &&
	test_grep "locked: /leaf$" report && test_grep "^/leaf/child|" rows
'

test_expect_success 'the writes after a gap are named, and expose nothing' '
	like crashed && damage text $store/log.*.0*-wal late-value &&
	refuses "salvage" -f trial/zoo.cfg && salvage &&
	test_grep "now locked: /public$" report && test_grep "^/public|6F6C64|" rows &&
	serve_copy && ! zk "get /public" && zk "get /leaf/child" && stop_zkfsd trial
'

test_expect_success 'a znode whose deletion is lost is locked' - <<\EOT
	like old && start_zkfsd trial &&
	zk "create /gap gap-value-$(printf %09000d 5)" 'delete /leaf' && kill_member trial &&
	rm $store/tree.* && cp old/zkfs-1/tree.* $store && damage text $store/log.*.0*-wal gap-value &&
	salvage && test_grep "now locked: /leaf$" report
EOT

test_expect_success 'a later ACL does not expose a value that the disk has failed to replace' - <<\EOT
	like old && start_zkfsd trial && zk 'set /leaf harmless' && wait_for 30 "tree_is_written trial" &&
	sqlite3 -readonly $store/tree.1.db '.backup stale.db' &&
	zk 'setAcl /leaf world:anyone:r' && kill_member trial &&
	sqlite3 stale.db "attach 'file:old/zkfs-1/tree.1.db?immutable=1' as old;
		replace into node select * from old.node where path = '/leaf'" &&
	rm $store/tree.* && cp stale.db $store/tree.1.db &&
	salvage && test_grep "now locked: /leaf$" report && test_grep "an earlier value" report &&
	serve_copy && ! zk "get /leaf" && stop_zkfsd trial
EOT

test_expect_success 'a log that has dropped a torn commit is not called complete' '
	like young && touch $store/torn-commit && salvage && test_grep "It is unknown" report
'

# The copy has only rows that the server once had, or locked ones. It lacks none without saying so.
is_truthful () {
	! grep -vxFf whole -f later rows | grep -v 73616C76616765 &&
	{ ! grep -q "No loss" report || test_cmp "$1" rows; }
}

test_expect_success 'seeded damage yields no wrong znode, and no silent loss' - <<\EOT
	for seed in $(seq "$DAMAGE_SEED" $((DAMAGE_SEED + DAMAGE_TRIALS - 1)))
	do
		for pair in young:whole old:whole crashed:later
		do
			like "${pair%:*}" && damage any "$seed" $(databases_of trial) >how && cat how &&
			if salvage
			then
				is_truthful "${pair#*:}" &&
				{ test "$(wc -l <rows)" -ge 290 || grep -E '(cut|remove) .*tree.1.db ' how; }
			else
				grep -E '(cut|remove) .*tree.1.db ' how
			fi || return 1
		done
	done
EOT

test_done
