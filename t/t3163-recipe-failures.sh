#!/bin/sh
test_description='zkfs-recipes(7): failing jobs and machines, and a released script beside the new one'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO
. "$srcdir/t/lib/recipes.sh"
. "$srcdir/t/lib/releases.sh"

# start_released MACHINE NAME: as start, with the recipe of the latest release.
start_released () {
	mkdir -p released && git -C "$srcdir" archive "$release_commit" scripts src/man | tar -C released -x &&
	page_tree=released && start "$@" && page_tree=$srcdir
}

# put JOB
put () {
	program a put.sh && echo "$1" | sh a/put.sh
}

# fresh_queue: no job is left, and the handler is as follows. It logs each attempt to "attempts", and
# ignores SIGTERM. "bad" fails, and "slow" lasts until its machine has the file "go".
fresh_queue () {
	rm -rf m1/jobs/* m1/taken/* m1/failed/* overlaps ./?/go && : >attempts &&
	own handle 'trap "" TERM
		job=$(cat "$1") && exec 9>>"../lock-$job" || exit
		flock -n 9 || echo "$job" >>../overlaps
		echo "$HOST $job" >>../attempts
		until test "$job" != slow || test -e go; do sleep 0.05; done
		test "$job" != bad'
}

# attempts_were TEXT: the queue becomes empty after these attempts, which did not overlap on any job.
attempts_were () {
	wait_for 20 'test -z "$(find m1/jobs m1/taken m1/jobs -name "entry-*")"' &&
	test_equal "$1" "$(xargs <attempts)" && ! test -e overlaps
}

test_expect_success 'the mounts, and the directories' set_up

test_expect_success 'election: the Python leader outlasts a move to another server, but not an outage' - <<\EOT
	start_proxy second && stop_proxy second && start_proxy first &&
	address=$(cat first/addr),$(cat second/addr) && program a leader.py && address=$server_addr &&
	sed -i 's/^    time.sleep(60)/    while True: time.sleep(0.1); print("tick", flush=True)/' a/app.py &&
	launch a env -C a HOST=a "$PYTHON" leader.py && wait_for 10 'test -e a/leads' &&
	start_proxy second && stop_proxy first &&
	wait_while_alive "$(cat a/pid)" 10 'test "$(sed 1,/CONNECTING/d a/log | grep -c tick)" -ge 10' &&
	own lead 'touch leads' && start b leader.sh && contenders 2 /app/leader &&
	stop_proxy second && test_status 1 ends a && ! test -e b/leads &&
	ends b && test -e b/leads
EOT

prereq_SYSTEMD_ANALYZE () { needs_program systemd-analyze; }

test_expect_success SYSTEMD_ANALYZE 'election: systemd accepts the unit, also with the keys for Type=notify' - <<\EOT
	recipe leader.service | sed "s|=zkrun|=$builddir/zkrun|" >leader.service &&
	sed -n 's/^\.Li \([A-Z][A-Za-z]*=[a-z]*\).*/\1/p' "$srcdir/src/man/zkfs-recipes.7" >keys &&
	test_equal 3 "$(wc -l <keys)" && sed '/^\[Service/r keys' leader.service >notify.service &&
	systemd-analyze verify ./leader.service ./notify.service >out 2>&1 &&
	! grep -e leader.service -e notify.service out
EOT

test_expect_success 'cron: the next machine repeats a failed job' - <<\EOT
	own date 'cat ../today' && own backup 'echo "$HOST" >>../backups; test "$HOST" != a' &&
	date +%F >today &&
	start a cron.py && test_status 1 ends a &&
	start a cron.sh && test_status 1 ends a && start b cron.sh && ends b && start c cron.sh && ends c &&
	echo 2000-01-01 >today && start c cron.sh && ends c &&
	test_equal 'a a b c' "$(xargs <backups)"
EOT

test_expect_success RELEASED_SOURCE 'cron: the new script and that of the latest release skip the day of the other' - <<\EOT
	own date "exec $(command -v date)"' -d "$(cat ../today)" "$@"' && : >backups &&
	echo 2027-02-01 >today && start_released old cron.sh && ends old && start new cron.sh && ends new &&
	echo 2027-02-02 >today && start new cron.sh && ends new && start_released old cron.sh && ends old &&
	test_equal 'old new' "$(xargs <backups)"
EOT

test_expect_success 'queue: a job is set aside after three attempts, and gets one more if moved back' - <<\EOT
	fresh_queue && put bad && put good && start a work.sh &&
	attempts_were 'a bad a good a bad a bad' && test_equal bad "$(cat m1/failed/*)" &&
	: >attempts && mv m1/failed/* m1/jobs &&
	attempts_were 'a bad' && test_equal bad "$(cat m1/failed/*)" &&
	crash a
EOT

test_expect_success 'queue: a job that crashes its machines is set aside too' - <<\EOT
	fresh_queue && put slow &&
	for machine in a b c
	do
		start $machine work.sh && wait_for 10 "grep $machine attempts" && crash $machine || return 1
	done &&
	start d work.sh && attempts_were 'a slow b slow c slow' && test_equal slow "$(cat m1/failed/*)" &&
	crash d
EOT

test_expect_success 'queue: an idle worker takes over a job only after its machine is cut off' - <<\EOT
	fresh_queue && touch b/go && put slow && on m2 start a work.sh && wait_for 10 'grep slow attempts' &&
	put quick && start b work.sh && wait_for 10 'grep quick attempts' &&
	silence "$(cat proxy/pid)" && test_when_finished "kill -s CONT $(cat proxy/pid)" &&
	attempts_were 'a slow b quick b slow' &&
	crash a && crash b
EOT

# The second worker on the machine waits for the lock, or has found the job abandoned.
test_expect_success 'queue: a restarted worker starts no second handler on its job' - <<\EOT
	for signal in TERM KILL
	do
		fresh_queue && put slow && start a work.sh && wait_for 10 'grep slow attempts' &&
		first=$(cat a/pid) && kill -s $signal $first && put quick && start a work.sh &&
		wait_for 10 'grep ^waiting m1/.zkfs/locks || grep quick attempts' && touch a/go &&
		wait_for 20 'test -z "$(find m1/jobs m1/taken m1/jobs -name "entry-*")"' &&
		test_grep quick attempts && ! test -e overlaps && ! wait $first && crash a || return 1
	done
EOT

test_expect_success 'queue: the Python worker loses no job that fails, or whose machine crashes' - <<\EOT
	fresh_queue && put bad && put slow && touch b/go &&
	own handle 'job=$(cat) && echo "$HOST $job" >>../attempts
		until test "$job" != slow || test -e go; do sleep 0.05; done
		test "$job" != bad' &&
	start a work.py && wait_for 10 'grep slow attempts' && crash a && start b work.py &&
	attempts_were 'a bad a slow b bad b slow b bad' && test_equal bad "$(cat m1/failed/*)" &&
	crash b
EOT

test_expect_success 'queue: kazoo can take a job that has returned' - <<\EOT
	fresh_queue && mkdir m1/taken/dead && touch m1/taken/dead.lock &&
	echo returned >m1/taken/dead/entry-100-0000000000+ &&
	exec 7>>m1/taken/a.lock && test_when_finished 'exec 7>&-' && flock 7 &&
	start a work.sh 7>&- && wait_for 10 'grep returned m1/jobs/*' &&
	own handle 'cat >>../attempts' && start b work.py 7>&- && wait_for 10 'grep returned attempts' &&
	crash a && crash b
EOT

test_expect_success 'semaphore: a machine that crashes frees its place' - <<\EOT
	own restart 'touch restarted' && own healthy 'test "$HOST" = c' &&
	start a semaphore.sh && start b semaphore.sh && wait_for 10 'ls a/restarted b/restarted' &&
	start c semaphore.sh && wait_for 10 'grep ^waiting m1/.zkfs/locks' && ! test -e c/restarted &&
	crash a && ends c && test -e c/restarted && crash b
EOT

test_expect_success ROOT,NOBODY 'an ordinary user can use a directory after chown' - <<\EOT
	program a put.sh && echo job >job &&
	test_fails_with 'Permission denied' as_nobody sh a/put.sh <job &&
	chown 65534 m1/tmp m1/jobs && as_nobody sh a/put.sh <job && grep job m1/jobs/*
EOT

test_done
