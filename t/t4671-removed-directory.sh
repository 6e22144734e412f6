#!/bin/sh
test_description='a server whose files or directories are gone repairs them, or acknowledges no write'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/damage.sh"

start_filled () {
	start_zkfsd "$@" && fill "$1" 100
}

# The first attempt fails if the server has just created a file.
wipe () {
	rm -rf "$@" || rm -rf "$@"
}

# is_settled NAME: a removal during a repair ends the server. Writes resume before the repair has
# opened the new tree, and the next segment of the log is made after that.
is_settled () {
	generation=$(basename "$1"/data/zkfs-1/tree.*.db .db) &&
	wait_for 20 "ls $1/data/zkfs-1/log.${generation#tree.}.next.db-wal"
}

# cli NAME COMMAND...
cli () {
	cli_server=$(address_of "$1")
	shift
	timeout 60 "$zkcli" -q -server "$cli_server" "$@"
}

# survives NAME COMMAND: a write right after that shell command outlasts a crash right after its reply.
survives () {
	greedy "$(cat "$1/port")" "$(cat "$1/pid")" "$2" <<-\END &&
	import os, subprocess
	client = Session()
	subprocess.check_call(f"{args[1]} || {{ {args[1]}; }}", shell=True)
	client.do(create(b"/after", b""))
	os.kill(int(args[0]), 9)
	END
	wait_for 20 "! alive $(cat "$1/pid")" && rm "$1/pid" &&
	start_zkfsd "$1" && is_filled "$1" 100 && cli "$1" delete /after
}

# is_held NAME PATTERN: a write begins in the background, and the server logs why it has to wait.
is_held () {
	rm -f "$1/acknowledged" &&
	{ { wait_for 50 "cli $1 create /held || cli $1 stat /held" && : >"$1/acknowledged"; } >/dev/null 2>&1 & } &&
	writer=$! &&
	soon_logs "$1" "no write is acknowledged: .*$2" && soon_says "$1" "acknowledges no write" &&
	test ! -e "$1/acknowledged"
}

# resumes NAME: that write succeeds, and the server's files have everything.
resumes () {
	wait "$writer" && kill_member "$1" && start_zkfsd "$1" && is_filled "$1" 100 && cli "$1" delete /held
}

# stop_fails NAME
stop_fails () {
	: >"$1/log" && kill "$(cat "$1/pid")" && test_status 1 wait "$(cat "$1/pid")" && rm "$1/pid" &&
	test_grep "exits with missing files" "$1/log" && ! grep cleanly "$1/log"
}

sums () {
	find "$1" -type f -exec cksum {} + | sort
}

test_expect_success 'a single server keeps a write that follows a removal' '
	start_filled one &&
	survives one "rm -rf one/data/zkfs-1/*" &&
	survives one "rm -rf one/data/zkfs-1" &&
	survives one "rm -rf one/data" &&
	survives one "rm -rf one/data && mkdir -p one/data/zkfs-1"
'

test_expect_success 'a server that has not written yet is repaired, with its lock, mode and address' '
	stop_zkfsd one && chmod 700 one/data/zkfs-1 && start_zkfsd one && : >one/log &&
	is_settled one && wipe one/data && cli one create /first && test_grep "was repaired" one/log &&
	test_equal 700 "$(stat -c %a one/data/zkfs-1)" && test -s one/data/zkfs-1/address &&
	! flock -n one/data/zkfs-1 true
'

test_expect_success 'a stop right after the removal loses nothing' '
	is_settled one && wipe one/data && stop_zkfsd one && start_zkfsd one && is_filled one 100
'

test_expect_success 'dataDir and dataLogDir are repaired, each alone and both together' '
	start_filled split "dataLogDir=$PWD/split/logs" &&
	survives split "rm -rf split/logs" && survives split "rm -rf split/data" &&
	survives split "rm -rf split/logs split/data" && stop_zkfsd split
'

test_expect_success 'a renamed directory gets no successor, and writes wait for its return' '
	mv one/data one/renamed && is_held one "put it back" && test ! -e one/data &&
	mv one/renamed one/data && resumes one
'

test_expect_success 'a stop is a failure then, and the renamed directory has everything' '
	mv one/data one/renamed && stop_fails one && test ! -e one/data &&
	mv one/renamed one/data && start_zkfsd one && is_filled one 100
'

test_expect_success "another server's directory is left as it is" '
	start_zkfsd other && cli other create /other && kill_member other && sums other/data >before &&
	wipe one/data && mv other/data one/data && is_held one "has other data" &&
	mv one/data other/data && resumes one && sums other/data | test_cmp before - &&
	wipe one/data && mv other/data one/data && stop_fails one &&
	mv one/data other/data && sums other/data | test_cmp before -
'

test_expect_success "so are another server's databases in the directory, and Apache's data" '
	start_filled one && rm -f one/data/zkfs-1/* && cp other/data/zkfs-1/*.db one/data/zkfs-1 &&
	is_held one "has other databases" && cmp other/data/zkfs-1/state.db one/data/zkfs-1/state.db &&
	rm one/data/zkfs-1/*.db && resumes one &&
	wipe one/data && mkdir -p one/data/version-2 && is_held one "has other data;" &&
	rmdir one/data/version-2 && resumes one
'

test_expect_success 'at the daily limit writes wait, and a restart keeps everything' '
	for round in 1 2 3
	do
		wipe one/data/zkfs-1 && cli one create /round$round && is_settled one || return 1
	done &&
	wipe one/data/zkfs-1 && is_held one "restart the server" &&
	stop_zkfsd one && start_zkfsd one && resumes one && cli one stat /round3 && stop_zkfsd one
'

test_expect_success 'with dataCheck.repair=false, writes wait until the files are back' '
	start_filled manual dataCheck.repair=false &&
	mv manual/data/zkfs-1/tree.1.db . && is_held manual "dataCheck.repair is false" &&
	mv tree.1.db manual/data/zkfs-1 && resumes manual &&
	wipe manual/data && stop_fails manual && test ! -e manual/data
'

test_expect_success TMPFS 'without free space, writes wait until there is some' '
	write_zoo_cfg full && mount -t tmpfs -o size=100m none full/data &&
	test_when_finished "umount -l full/data" && start_filled full &&
	wait_for 20 "tree_is_written full" &&
	fallocate -l "$(($(df -k --output=avail full/data | tail -n 1) - 4096))K" full/data/filler &&
	wipe full/data/zkfs-1 && is_held full "more free space" &&
	rm full/data/filler && resumes full && stop_zkfsd full
'

test_expect_success TMPFS 'nothing is written to the mount point of a lost volume' '
	write_zoo_cfg lost && mkdir volume && mount -t tmpfs none volume && test_when_finished "umount -l volume" &&
	mount --bind volume lost/data && start_filled lost &&
	umount -l lost/data && is_held lost "mount that volume" && test_equal "" "$(ls -A lost/data)" &&
	mount --bind volume lost/data && resumes lost &&
	wipe lost/data/zkfs-1 && umount -l lost/data && stop_fails lost && test_equal "" "$(ls -A lost/data)"
'

test_expect_success FUSE 'an embedded server repairs its directory' '
	mkdir embedded && mount_zkfs mnt "" "$PWD/embedded" && echo old >mnt/old &&
	wipe embedded && echo new >mnt/new && test -e embedded/zkfs-1/state.db && umount_zkfs mnt &&
	mount_zkfs mnt "" "$PWD/embedded" && test_equal "old new" "$(cat mnt/old mnt/new | xargs)" &&
	umount_zkfs mnt
'

test_expect_success 'a leader, a follower and an observer repair dataDir and myid under load' - <<\EOT
	observers=4 && make_watched 4 reconfigEnabled=true &&
	start_member zkfsd 1 2 3 4 && test_equal observer "$(mode_of 4)" && start_load 4 &&
	for at in $(leader) $(a_follower) 4
	do
		wipe $at/data && soon_logs $at "was repaired" &&
		test_equal $at "$(cat $at/data/myid)" || return 1
	done &&
	end_load && for at in $members; do kill_member $at || return 1; done &&
	start_member zkfsd 1 2 3 4 && prove_load && ! grep "no vote" [1-4]/log
EOT

test_expect_success 'the others go on while the directory of one member is renamed' - <<\EOT
	for at in $(leader) $(a_follower) 4
	do
		mv $at/data $at/renamed && soon_logs $at "no write is acknowledged: .*put it back" &&
		cli "$(all_but $at | head -n 1)" create /without$at &&
		mv $at/renamed $at/data && soon_logs $at "files are back" && cli $at create /with$at || return 1
	done
EOT

test_expect_success 'a member that stops right after the removal keeps its data' - <<\EOT
	at=$(leader) && : >$at/log && wipe $at/data && stop_member $at && test_grep cleanly $at/log &&
	"$builddir/zkfsd" --verify $at/zoo.cfg && start_member zkfsd $at && cli $at stat /with4
EOT

test_expect_success 'a member without its files is no part of a quorum' - <<\EOT
	for at in 1 2 3; do serves $at && : >$at/log || return 1; done &&
	lead=$(leader) && idle=$(a_follower) && stop_member $idle && needed=$(a_follower) && fill $lead 100 &&
	wipe $needed/data && mkdir $needed/data && echo $idle >$needed/data/myid &&
	{ { cli $lead create /held && : >acknowledged; } & } && writer=$! &&
	soon_logs $needed "no write is acknowledged: .*myid is another server's" && test ! -e acknowledged &&
	echo $needed | iconv -t UTF-16 >myid && mv myid $needed/data && wait $writer &&
	test_grep "was repaired" $needed/log
EOT

test_expect_success 'a whole ensemble survives the removal of all its directories' '
	start_member zkfsd $idle && for at in $members; do : >$at/log; done &&
	wipe [1-4]/data && cli 1 create /all && for at in $members; do soon_logs $at "was repaired" || return 1; done &&
	for at in $members; do kill_member $at || return 1; done &&
	start_member zkfsd 1 2 3 4 && is_filled 4 100 && cli 4 stat /all
'

test_done
