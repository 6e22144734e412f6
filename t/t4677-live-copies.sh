#!/bin/sh
test_description='a tar or cp of a running server can be restored, and a single server starts from it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/damage.sh"
test_skip_file_without SQLITE3

: "${DAMAGE_TRIALS:=15}" "${DAMAGE_SEED:=1}"
store=trial/data/zkfs-1

prereq_STRACE () { needs_program strace; }

zkfsd () {
	"$builddir/zkfsd" "$@"
}

zk () {
	printf '%s\n' "$@" | "$zkcli" -q -e -server "$server_addr"
}

# keep NAME MOMENT: the directory MOMENT gets the files that this server has now.
keep () {
	wait_for 30 "tree_is_written $1 && rm -rf $2 && cp -a $1/data/zkfs-1 $2"
}

# copy_of MOMENT FILE...: trial gets the files of that moment, but for these.
copy_of () {
	rm -rf trial/data trial/log && mkdir trial/data && cp -a "$1" $store && shift &&
	{ test $# = 0 || cp -a "$@" $store; }
}

# serves_up_to NAME ZNODE: the server starts, and that is the last of the znodes /step*.
serves_up_to () {
	start_zkfsd "$1" && is_filled "$1" 100 &&
	test_equal "$2" "$(zk 'ls /' | grep -o 'step[0-9]' | sort | tail -n 1)" && stop_zkfsd "$1"
}

restores_up_to () {
	zkfsd --restore trial/data restored/zoo.cfg >report && cat report && serves_up_to restored "$1"
}

# follow_advice FILE: runs the one command that the message quotes.
follow_advice () {
	! grep log-is-lost "$1" && grep -o '"zkfsd --[^"]*"' "$1" | tr -d '"' >advice &&
	test_equal 1 "$(wc -l <advice)" && rm -rf DIR && . ./advice
}

# The directory atN has the files after the write of /stepN. At 3, the log has a second segment, and
# the tree has had a checkpoint.
test_expect_success 'setup' - <<\EOT
	write_zoo_cfg trial && write_zoo_cfg restored &&
	start_zkfsd seed && fill seed 100 && stop_zkfsd seed &&
	checkpoint seed && rm seed/data/zkfs-1/log.* &&
	start_zkfsd seed && keep seed idle &&
	zk "create /step1 $(printf %09000d 1)" 'set / root' && keep seed at1 &&
	zk "create /step2 second-value-$(printf %09000d 2)" 'setAcl /step1 world:anyone:r' &&
	keep seed at2 && kill_member seed && checkpoint seed &&
	start_zkfsd seed && zk 'create /step3' && keep seed at3 &&
	zk 'create /step4' && kill_member seed
EOT

test_expect_success 'a restore takes a log that was read early, and names the missing writes' '
	copy_of at1 at2/last-logged && restores_up_to step1 &&
	test_grep "writes after zxid 0x6a are missing, at least up to 0x6e" report
'

test_expect_success BIRTH_TIME 'that copy passes the checks, and starts with its history' '
	zkfsd --verify trial/data >report && test_grep "are missing" report &&
	zkfsd --backup backup trial/zoo.cfg 2>err && test_grep "is a copy" err &&
	zkfsd --check trial/zoo.cfg >/dev/null 2>err && test_grep "is a copy" err &&
	start_zkfsd trial && test_grep "WARN.*is a copy.*after zxid 0x6a" trial/log &&
	stop_server trial KILL && rm trial/log &&
	start_zkfsd trial && zk "log /step1" | grep create && stop_zkfsd trial &&
	! grep "is a copy" trial/log
'

test_expect_success BIRTH_TIME 'a copy need not preserve the times, unless 1.2.0 wrote the files' '
	copy_of at1 at2/last-logged && touch $store/* && serves_up_to trial step1 &&
	copy_of at1 && head -c 52 at2/last-logged >$store/last-logged &&
	refuses "had been logged" -f trial/zoo.cfg && restores_up_to step1 &&
	touch -r at2/last-logged $store/last-logged && serves_up_to trial step1
'

test_expect_success 'a birth time is ignored once 1.2.0 has overwritten the rest of the record' '
	copy_of at1 && dd if=at2/last-logged of=$store/last-logged bs=52 count=1 conv=notrunc &&
	refuses "had been logged" -f trial/zoo.cfg
'

test_expect_success 'the original disk does not start without commits, but its advice works' '
	cp at3/log.* at3/tree.* seed/data/zkfs-1 && touch -d 2020-01-01 seed/data/zkfs-1/* &&
	refuses "had been logged.*--recover" --check seed/zoo.cfg &&
	refuses "had been logged" -f seed/zoo.cfg && follow_advice err && serves_up_to seed step3
'

for story in 'at1 at2/tree.*:the tree was read after the log' \
	'at2 at3/state.*:a segment began meanwhile' \
	'at2 at3/tree.*-wal:a checkpoint came between the tree and its WAL'
do
	files=${story%:*} story=${story#*:}

	test_expect_success "a copy is restored if $story" '
		copy_of $files && restores_up_to step2
	'
	test_expect_success BIRTH_TIME "a copy starts if $story" '
		zkfsd --check trial/zoo.cfg >/dev/null && ! ls trial/data/before-restore-* &&
		serves_up_to trial step2 && test_grep "WARN.*is a copy" trial/log &&
		ls trial/data/before-restore-*/zkfs-1/state.db
	'
done

test_expect_success BIRTH_TIME '--verify fails only for what a restore would notice' '
	copy_of at1 at2/tree.* && zkfsd --verify trial/data &&
	copy_of at2 at3/state.* && refuses "--restore still takes" --verify trial/data
'

test_expect_success 'a copy is restored if an idle server got its first write meanwhile' '
	copy_of idle at1/state.* && touch $store/log.1.next.db && restores_up_to ""
'

test_expect_success 'a copy is restored if a new generation replaced the files meanwhile' '
	start_zkfsd restored && zk "create /later" && kill_member restored &&
	copy_of at2 restored/data/zkfs-1/state.* && restores_up_to step2 &&
	refuses "tree.2.db is missing" -f trial/zoo.cfg && follow_advice err
'

test_expect_success 'a copy is restored if state.db changed while it was read' '
	copy_of at2 && damage zero $store/state.db 4096 && restores_up_to step2 &&
	refuses "state.db is damaged" -f trial/zoo.cfg && follow_advice err
'

test_expect_success 'a restore ends at a gap, which neither a start nor --recover accepts' '
	copy_of at2 at1/tree.* && damage text $store/log.*.0*-wal second-value &&
	restores_up_to step1 && test_grep "are missing, at least up to 0x6e" report &&
	refuses salvage --recover trial/zoo.cfg && follow_advice err &&
	refuses salvage -f trial/zoo.cfg && follow_advice err
'

test_expect_success 'a copy without the WAL of its log is restored, but does not start' '
	copy_of at2 idle/tree.* && rm $store/log.*.0*-wal && touch $store/log.1.next.db &&
	restores_up_to "" && refuses "had been logged" -f trial/zoo.cfg && follow_advice err &&
	refuses "had been logged" --embedded "$PWD/trial/data" && follow_advice err
'

test_expect_success BIRTH_TIME 'the same holds if all its segments were removed meanwhile' '
	copy_of at2 at1/tree.* && rm $store/log.* && restores_up_to step1 &&
	refuses "is missing" -f trial/zoo.cfg && follow_advice err &&
	refuses "lacks the log" --recover trial/zoo.cfg && follow_advice err
'

test_expect_success 'a restore refuses a copy without dataLogDir, or without a whole tree' '
	copy_of at2 && rm $store/l* &&
	refuses "If the log is elsewhere" --restore trial/data restored/zoo.cfg &&
	copy_of at2 && checkpoint trial && damage text $store/tree.1.db value-7- &&
	refuses salvage --restore trial/data restored/zoo.cfg &&
	follow_advice err >report && test_grep "^lost: /n7$" report
'

test_expect_success BIRTH_TIME 'a restore finds a segment whose WAL was about to be reused' - <<\EOT
	copy_of at2 idle/tree.* at3/last-logged &&
	mv $store/log.*.0*-wal $store/log.1.old.db-wal && restores_up_to step2 &&
	printf 'zkfs: a WAL without a commit yet' | dd of=$store/log.1.old.db-wal conv=notrunc &&
	mv $store/log.1.old.db-wal $store/log.1.next.db-wal && restores_up_to step2
EOT

# move_apart: the server "apart" gets the copy, with its log still beside the data.
move_apart () {
	rm -rf apart/data apart/log logs && mkdir logs && mv trial/data apart
}

test_expect_success BIRTH_TIME 'a server with a dataLogDir finds the log of a copy beside the data' '
	write_zoo_cfg apart "dataLogDir=$PWD/logs" &&
	copy_of at1 at2/last-logged && move_apart &&
	serves_up_to apart step1 && test_grep "lacks the writes" apart/log &&
	copy_of at2 at1/tree.* at3/state.* at3/last-logged && chmod 700 $store && move_apart &&
	zkfsd --check apart/zoo.cfg >/dev/null && serves_up_to apart step2 &&
	test_grep "is missing.*is a copy" apart/log && test_equal 700 "$(stat -c %a logs/zkfs-1)"
'

test_expect_success BIRTH_TIME 'it also finds WALs that have no database' '
	copy_of at2 at1/tree.* && rm $store/log.*.0*.db && move_apart && serves_up_to apart step2 &&
	copy_of at3 idle/tree.* && older=$store/$(basename at2/log.*.0*.db) && rm -f $older* &&
	cp at2/log.*.0*-wal $store/log.1.old.db-wal && move_apart && serves_up_to apart step3 &&
	copy_of at2 at1/tree.* && mv $older-wal $store/log.1.old.db-wal && rm $older* && move_apart &&
	refuses "is missing" -f apart/zoo.cfg && follow_advice err >report && test_grep 0x6e report
'

test_expect_success 'an old segment beside the data is not taken for the log' '
	write_zoo_cfg apart "dataLogDir=$PWD/logs" &&
	copy_of at3 && move_apart && serves_up_to apart step3 &&
	rm -r logs/zkfs-1 && cp at2/log.*.0*.db apart/data/zkfs-1 && serves_up_to apart step3 &&
	test_grep "had no log, and gets a new one" apart/log
'

test_expect_success 'nor is it with an old last-logged, but the advice keeps its writes' '
	copy_of at2 at1/tree.* at3/state.* && move_apart &&
	test_status 2 zkfsd --check apart/zoo.cfg &&
	refuses "logs/zkfs-1 is missing" -f apart/zoo.cfg &&
	follow_advice err >report && test_grep 0x6e report
'

# killed_at CALL FILE: the server "apart" is killed before that system call for that file.
killed_at () {
	! timeout 60 strace -f -o trace -P "$PWD/apart/data/zkfs-1/$2" -e inject="/^$1:signal=KILL" \
		"$builddir/zkfsd" -f apart/zoo.cfg &&
	test_grep "killed by SIGKILL" trace
}

readers_refuse () {
	refuses "start the server once" --check apart/zoo.cfg &&
	refuses "start the server once" --backup partial apart/zoo.cfg &&
	refuses "start the server once" --salvage partial apart/zoo.cfg
}

test_expect_success BIRTH_TIME,STRACE 'a move of the log continues after a kill at any file' - <<\EOT
	write_zoo_cfg unused && start_zkfsd unused && cp -a unused/data/zkfs-1 unwritten &&
	fill unused 100 && zk "create /step3" && kill_member unused &&
	for sources in "at2 at3/log.*.0* seed/data/zkfs-1/last-logged" \
		"unwritten unused/data/zkfs-1/log.* unused/data/zkfs-1/last-logged"
	do
		copy_of $sources &&
		for moving in $(cd $store && echo log.*.0*.db log.*.0*-wal last-logged)
		do
			copy_of $sources && move_apart && killed_at rename $moving &&
			{ test "$(ls logs/zkfs-1)" = log-is-moving || readers_refuse; } &&
			serves_up_to apart step3 &&
			! ls apart/data/zkfs-1/last-logged && ! ls logs/zkfs-1/log-is-moving || return 1
		done
	done
EOT

test_expect_success BIRTH_TIME,STRACE 'no reader harms a log that has partly moved, or takes it for whole' - <<\EOT
	for sources in "at2 idle/tree.*" "unwritten unused/data/zkfs-1/log.* unused/data/zkfs-1/last-logged"
	do
		copy_of $sources && moving=$(basename $store/log.*.0*.db) &&
		move_apart && killed_at rename $moving &&
		readers_refuse &&
		: >apart/data/zkfs-1/$moving-wal &&
		start_zkfsd apart && zk "ls /" | grep "step[23]" && stop_zkfsd apart || return 1
	done
EOT

test_expect_success ROOT,TMPFS,STRACE 'nor one that was being copied to another file system' '
	copy_of at3 idle/tree.* at2/log.*.0* && moving=$(basename at2/log.*.0*.db) &&
	rm -f $store/log.1.old.* $store/log.1.next.* && move_apart &&
	mount -t tmpfs none logs && test_when_finished "umount -l logs" &&
	killed_at unlink $moving && : >apart/data/zkfs-1/$moving-wal &&
	serves_up_to apart step3
'

test_expect_success BIRTH_TIME,STRACE 'nor one of which only a spare WAL or last-logged has moved' - <<\EOT
	moving=$(basename at2/log.*.0*-wal) &&
	copy_of at2 at1/tree.* && rm -f $store/log.1.old.* $store/log.1.next.* && move_apart &&
	killed_at rename $moving && test_equal "last-logged log-is-moving" "$(ls logs/zkfs-1 | xargs)" &&
	readers_refuse && serves_up_to apart step2 &&
	copy_of at3 idle/tree.* && rm -f $store/${moving%-wal}* $store/log.1.next.* &&
	cp at2/$moving $store/log.1.old.db-wal && move_apart && killed_at rename last-logged &&
	test_equal "log-is-moving log.1.old.db-wal" "$(ls logs/zkfs-1 | xargs)" &&
	readers_refuse && serves_up_to apart step3
EOT

test_expect_success BIRTH_TIME,STRACE 'a move that is completed by hand keeps every write' '
	copy_of at3 idle/tree.* at2/log.*.0* && move_apart &&
	killed_at rename "$(basename at2/log.*.0*.db)" && readers_refuse &&
	mv apart/data/zkfs-1/log.* apart/data/zkfs-1/last-logged logs/zkfs-1 &&
	zkfsd --salvage salvaged apart/zoo.cfg >report && ! grep -E "lost|has no log" report &&
	serves_up_to apart step3
'

test_expect_success STRACE 'other files in the dataLogDir are not taken for the start of a move' '
	copy_of at1 idle/tree.* && zkfsd --backup whole trial/zoo.cfg &&
	copy_of whole/zkfs-1 && move_apart && mkdir logs/zkfs-1 &&
	cp at2/log.*.0*-wal logs/zkfs-1 && cp at3/last-logged logs/zkfs-1 &&
	zkfsd --backup second apart/zoo.cfg &&
	rm logs/zkfs-1/last-logged && moving=$(basename at2/log.*.0*-wal) && killed_at "(rename|unlink)" $moving &&
	zkfsd --backup third apart/zoo.cfg &&
	serves_up_to apart step1 && cmp at2/$moving logs/zkfs-1/replaced.$moving
'

test_expect_success STRACE,BIRTH_TIME 'the first segment of a new server is found without last-logged' '
	copy_of unwritten unused/data/zkfs-1/log.* && rm -f $store/last-logged &&
	zkfsd --verify trial/data && move_apart && serves_up_to apart step3
'

test_expect_success STRACE 'a kill during the move does not hide that a log has lost commits' '
	rm -r apart logs/zkfs-1 && write_zoo_cfg apart && start_zkfsd apart &&
	zk "create /step1" && keep apart shorter && zk "create /step2" && kill_member apart &&
	cp shorter/log.* shorter/tree.* apart/data/zkfs-1 && echo "dataLogDir=$PWD/logs" >>apart/zoo.cfg &&
	killed_at pwrite state.db-wal && refuses "had been logged" -f apart/zoo.cfg
'

test_expect_success STRACE 'a WAL that an earlier release had moved is kept, and can be put back' '
	rm -r apart logs/zkfs-1 && write_zoo_cfg apart && start_zkfsd apart && fill apart 100 &&
	keep apart shorter && zk "create /step1" && kill_member apart &&
	cp shorter/tree.* apart/data/zkfs-1 && echo "dataLogDir=$PWD/logs" >>apart/zoo.cfg &&
	moving=$(basename apart/data/zkfs-1/log.*.0*.db) && killed_at rename $moving &&
	rm logs/zkfs-1/log-is-moving && : >apart/data/zkfs-1/$moving-wal &&
	refuses "renaming it to .*/replaced" -f apart/zoo.cfg &&
	mv logs/zkfs-1/replaced.$moving-wal logs/zkfs-1/$moving-wal && serves_up_to apart step1
'

test_expect_success ROOT,TMPFS 'a log that moves to another file system does not become a copy' '
	write_zoo_cfg moved && start_zkfsd moved && zk "create /step1" && keep moved early &&
	zk "create /step2" && kill_member moved && cp early/log.* early/tree.* moved/data/zkfs-1 &&
	mkdir other && mount -t tmpfs none other && echo "dataLogDir=$PWD/other" >>moved/zoo.cfg &&
	refuses "had been logged.*--recover" -f moved/zoo.cfg && ls other/zkfs-1/log.*.0*.db
'

test_expect_success 'the advice to salvage a source does not forget its dataLogDir' '
	write_zoo_cfg apart "dataLogDir=$PWD/logs" &&
	copy_of at2 idle/tree.* && damage text $store/tree.1.db value-7- && move_apart &&
	mkdir logs/zkfs-1 && mv apart/data/zkfs-1/l* logs/zkfs-1 &&
	refuses "first copy the files in $PWD/logs" --restore apart/data apart/zoo.cfg &&
	follow_advice err >report && test_grep "has no log" report
'

test_expect_success 'a damaged backup is not taken for such a copy' '
	copy_of at2 at1/tree.* && zkfsd --backup damaged trial/zoo.cfg &&
	damage text "$(grep -l second-value damaged/zkfs-1/log.*)" second-value &&
	refuses salvage --restore damaged restored/zoo.cfg
'

test_expect_success 'three members do not vote with such copies, and their advice works' - <<\EOT
	make_watched 3 && start_member zkfsd 1 2 3 && fill 1 100 &&
	for n in $members; do as_super $n sync / && keep $n $n/copy || return 1; done &&
	for n in $members; do as_super $n create /later$n || return 1; done &&
	for n in $members
	do
		wait_for 30 "tree_is_written $n" && cp -a $n/data/zkfs-1/last-logged $n/copy || return 1
	done &&
	stop_ensemble &&
	for n in $members
	do
		rm -r $n/data/zkfs-1 $n/log && cp -a $n/copy $n/data/zkfs-1 &&
		zkfsd --check $n/zoo.cfg 2>&1 | grep "will give up" &&
		launch_member zkfsd $n || return 1
	done &&
	soon_says 1 "Damaged: servers 1, 2, 3." && ! leader && stop_ensemble &&
	grep "given up" 1/log >err && follow_advice err &&
	for n in $members; do zkfsd --restore DIR $n/zoo.cfg || return 1; done &&
	start_member zkfsd 1 2 3 && is_filled 3 100 && stop_ensemble
EOT

test_expect_success "an ensemble is restored from one member's copy" '
	for n in $members; do zkfsd --restore 2/copy $n/zoo.cfg || return 1; done &&
	start_member zkfsd 1 2 3 && is_filled 3 100 && stop_ensemble
'

test_expect_success 'a member that cannot be repaired does not recover a copy by itself' '
	rm -r 1/data/zkfs-1 && cp -a 1/copy 1/data/zkfs-1 && echo dataCheck.repair=false >>1/zoo.cfg &&
	refuses "had been logged.*--salvage" -f 1/zoo.cfg && follow_advice err
'

# A small disk has small segments, so the server often replaces one during a copy.
test_expect_success ROOT,TMPFS,BIRTH_TIME 'seeded copies have no wrong value, and lack no write silently' '
	write_zoo_cfg live maxSessionTimeout=60000 history.maxBytes=16M &&
	mount -t tmpfs -o size=256m none live/data && start_zkfsd live &&
	"$PYTHON" "$srcdir/t/lib/live_copies.py" "$(cat live/port)" "$DAMAGE_SEED" "$DAMAGE_TRIALS" &&
	stop_zkfsd live
'

test_done
