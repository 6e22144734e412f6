#!/bin/sh
test_description='zkfs-recipes(7): its scripts and its kazoo programs do together what the page says'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT,RSYNC,XATTR
. "$srcdir/t/lib/recipes.sh"

test_expect_success 'the mount, and the directories' - <<\EOT
	set_up &&
	test_equal 8 "$(ls m2 | grep -vc zookeeper)"
EOT

leader_of () (
	lock=$1 && block who.sh | sh | cut -d ' ' -f 4
)

test_expect_success 'election: one leads, and the next when that is killed, or cut off, and has ended' - <<\EOT
	own lead 'sleep 60 & echo $! >leads; wait' &&
	on m2 start a leader.sh && wait_for 10 'test -e a/leads' &&
	start b leader.py && contenders 2 /app/leader &&
	lock=other address=$(cat proxy/addr) && start c leader.py && wait_for 10 'test -e c/leads' &&
	address=$server_addr && start d leader.sh && contenders 2 /app/other &&
	test_equal "$(uname -n) c" "$(leader_of leader) $(leader_of other)" &&
	! test -e b/leads && ! test -e d/leads && wait_for 10 'grep waiting d/log' &&
	silence "$(cat proxy/pid)" &&
	wait_for 20 'test -e b/leads' && ! alive "$(cat a/leads)" &&
	wait_for 20 'test -e d/leads' && ! alive "$(cat c/pid)" &&
	kill -s CONT "$(cat proxy/pid)" &&
	start e leader.py && contenders 2 /app/other && ! test -e e/leads &&
	kill -9 "$(cat d/pid)" && wait_for 10 'test -e e/leads' && ! alive "$(cat d/leads)" &&
	test_equal 'b e' "$(leader_of leader) $(leader_of other)" &&
	crash b && crash e
EOT

# services LINE...: these are listed, in the end.
services () {
	wait_for 10 "test '$*' = \"\$(echo \$(sh a/services.sh | sort))\""
}

test_expect_success 'registry: who is healthy is listed' - <<\EOT
	own healthy '! test -e sick' &&
	program a services.sh && program a services.py &&
	start a register.sh && start b register.py &&
	services a:8080 b:8080 &&
	test_equal 'a:8080 b:8080' "$(echo $("$PYTHON" a/services.py | sort))" &&
	touch a/sick b/sick && services && rm a/sick b/sick && services a:8080 b:8080 &&
	kill "$(cat a/pid)" && services b:8080 &&
	crash b && services
EOT

test_expect_success 'configuration: each version is loaded once, whoever sets it, also after a removal' - <<\EOT
	own reload 'cat web.conf >>loaded' && own check true &&
	echo 1 >web.conf && cp web.conf m2/config/web &&
	start a config.sh && start b config.py &&
	wait_for 10 'grep 1 a/loaded && grep 1 b/loaded' &&
	echo x >m2/config/other && echo 2 >web.conf && cp web.conf m2/config/web &&
	wait_for 10 'grep 2 a/loaded && grep 2 b/loaded' &&
	zk set /config/web '3
' &&
	wait_for 10 'grep 3 a/loaded && grep 3 b/loaded' &&
	rm -r m2/config && wait_for 10 '! test -e m1/config' &&
	mkdir m2/config && echo 4 >m2/config/web &&
	wait_for 10 'grep 4 a/loaded && grep 4 b/loaded' &&
	echo 5 >m2/config/web &&
	wait_for 10 'grep 5 a/loaded && grep 5 b/loaded' &&
	test_equal '1 2 3 4 5 1 2 3 4 5' "$(echo $(cat a/loaded b/loaded))" &&
	crash a && crash b
EOT

test_expect_success 'configuration: a rejected version is not installed, and a failed reload is repeated' - <<\EOT
	own check '! grep bad "$1" >>rejected' &&
	own reload '! rm broken 2>/dev/null && cat web.conf >loaded' &&
	echo bad >m2/config/web && start a config.sh && start b config.py &&
	wait_for 10 'test "$(wc -l <a/rejected)" -ge 2 && grep bad b/rejected' &&
	test_equal '5 5' "$(cat a/web.conf b/web.conf | xargs)" &&
	touch a/broken b/broken && echo 6 >m2/config/web &&
	test_status 1 ends b && start b config.py &&
	wait_for 10 'grep 6 a/loaded && grep 6 b/loaded' && ! test -e a/broken &&
	crash a && crash b
EOT

# upstream_is SERVER...: nginx has loaded exactly these, in the end.
upstream_is () {
	printf 'server %s;\n' "$@" >expected && wait_for 10 'cmp expected nginx/loaded'
}

# t4574 has the real nginx.
test_expect_success 'upstream: nginx gets the valid addresses, and never an empty or rejected list' - <<\EOT
	own nginx 'case $1 in
		-qt) test -s web.servers && ! grep :99999 web.new >>rejected ;;
		-s) ! rm broken 2>/dev/null && cp web.servers loaded ;;
		esac' &&
	test_when_finished 'rm bin/grep' && own grep "$(command -v grep)"' "$@" || ! echo "$1" >>misses' &&
	mkdir nginx && touch nginx/broken && printf a:8080 >m2/web/a && echo b:8080 >m2/web/b &&
	echo 'c:1; } server { listen d:80' >m2/web/c &&
	start a upstream.sh && upstream_is a:8080 b:8080 && ! test -e nginx/broken &&
	echo c:99999 >m2/web/c && wait_for 10 'test "$(wc -l <nginx/rejected)" -ge 2' &&
	test_cmp expected nginx/web.servers &&
	rm m2/web/c m2/web/b && upstream_is a:8080 &&
	rm nginx/misses m2/web/a && wait_for 10 'test "$(wc -l <nginx/misses)" -ge 2' &&
	test_cmp expected nginx/web.servers &&
	crash a
EOT

test_expect_success 'cron: of all machines one does the job, and another one if that crashes' - <<\EOT
	own backup 'echo "$HOST begins" >>../backups
		until test -e ../go; do sleep 0.05; done; echo "$HOST ends" >>../backups' &&
	start a cron.sh && wait_for 10 'grep a backups' &&
	start b cron.py && contenders 2 /cron/backup &&
	on m2 start c cron.sh && contenders 3 /cron/backup &&
	crash a && wait_for 10 'grep b backups' && touch go &&
	ends b && ends c && rm m1/cron/backup &&
	start a cron.sh && ends a && start b cron.py && ends b &&
	test_equal 'a begins b begins b ends a begins a ends' "$(echo $(cat backups))"
EOT

test_expect_success 'barrier: all wait until it is removed' - <<\EOT
	touch m2/app/barrier &&
	start a barrier.sh && start b barrier.py &&
	wait_for 10 'grep -qsz "^$TEST_WORK/m1/app/barrier" /proc/[0-9]*/cmdline' &&
	wait_for 10 'four_letter $server_port wchp | grep /app/barrier' &&
	alive "$(cat a/pid)" && alive "$(cat b/pid)" &&
	rm m2/app/barrier && ends a && ends b
EOT

test_expect_success 'queue: each job is done once, and after a crash again' - <<\EOT
	own handle 'job=$(cat "$@" || echo nothing) && cat && echo "$job" >>../done
		until test "$job" != crash || test -e ../crashed; do sleep 0.05; done' &&
	program a put.sh && program a put.py &&
	echo crash | sh a/put.sh &&
	start a work.sh && wait_for 10 'grep crash done' && crash a && touch crashed &&
	for i in 1 2; do echo "sh $i" | sh a/put.sh && echo "py $i" | "$PYTHON" a/put.py || return 1; done &&
	wait_for 10 '! grep held m1/.zkfs/locks' &&
	start b work.py && wait_for 20 'test "$(wc -l <done)" = 6' &&
	test_equal 'crash crash sh 1 py 1 sh 2 py 2' "$(echo $(cat done))" &&
	start a work.sh && on m2 start c work.sh &&
	for i in 3 4 5 6 7 8; do echo "sh $i" | sh a/put.sh || return 1; done &&
	wait_for 10 'test "$(wc -l <done)" -ge 12 && test -z "$(find m1/jobs m1/taken m1/tmp -type f ! -name "*.lock")"' &&
	test_equal 'sh 3 sh 4 sh 5 sh 6 sh 7 sh 8' "$(echo $(sed 1,6d done | sort))" &&
	crash a && crash b && crash c
EOT

test_expect_success 'rolling restart: one after the other, and none after one that does not come back' - <<\EOT
	own restart 'touch down; echo "$HOST down" >>../restarts' &&
	own healthy 'if rm down 2>/dev/null; then exit 1; fi; echo "$HOST up" >>../restarts' &&
	start a restart.sh && start b restart.py && ends a && ends b &&
	test_equal 'down up down up' "$(echo $(cut -d ' ' -f 2 restarts))" &&
	test_equal 2 "$(cut -d ' ' -f 1 restarts | uniq | wc -l)" &&
	own healthy false && rm restarts &&
	start a restart.sh && wait_for 10 'grep a restarts' && crash a &&
	start b restart.py && on m2 start c restart.sh &&
	test_status 1 ends b && test_grep '^a has not come back' b/log &&
	test_status 1 ends c && test_grep '^a has not come back' c/log &&
	own healthy true &&
	start a restart.sh && ends a && start b restart.py && ends b &&
	test_equal 'a down a down b down' "$(echo $(cat restarts))"
EOT

test_expect_success 'semaphore: a failed restart is repeated, a sick service keeps its place, daemons stay' - <<\EOT
	own restart 'test -e tried || { : >tried; exit 1; }; sleep 60 & echo $! >daemon' &&
	own healthy 'test -e well' &&
	start a semaphore.sh && start b semaphore.sh && wait_for 10 'test -s a/daemon && test -s b/daemon' &&
	on m2 start c semaphore.sh && wait_for 10 'grep ^waiting m2/.zkfs/locks' && ! test -e c/daemon &&
	touch b/well c/well && ends c && alive "$(cat a/pid)" && touch a/well && ends a && ends b &&
	alive "$(cat a/daemon)" && alive "$(cat b/daemon)" && alive "$(cat c/daemon)" &&
	kill $(cat a/daemon b/daemon c/daemon)
EOT

test_expect_success 'backup: the restore puts back all but ephemerals' - <<\EOT
	program a save.sh && program a load.sh &&
	echo data >m1/web/.data && mkdir m1/web/null && touch m1/web/empty &&
	echo x >'m1/web/.ephemeral/e[a]*' && echo x >'m1/web/lasting e[a]' &&
	sh a/save.sh && rm 'm1/web/e[a]*' && cp -r m1 saved &&
	tar -tzf zk.tgz >list && test_grep lasting list && ! grep zookeeper list &&
	rm -r m1/web m1/config && echo changed >m1/cron/backup && sh a/load.sh && diff -r saved m1
EOT

test_expect_success 'backup: sticky directories and persistent sticky files are saved' - <<\EOT
	mount_for_now modes && mount=modes && program a save.sh &&
	mkdir -m 1777 modes/spool && echo job >modes/spool/job && chmod +t modes/spool/job &&
	echo me >modes/spool/.ephemeral/worker &&
	sh a/save.sh &&
	test_equal './spool/ ./spool/job' "$(tar -tzf zk.tgz | grep spool | xargs)"
EOT

test_expect_success 'backup: the archive is private, and only a finished backup replaces it' - <<\EOT
	mount=m1 && program a save.sh && chmod 644 zk.tgz && (umask 022 && sh a/save.sh) &&
	test_equal 600 "$(stat -c %a zk.tgz)" && cp zk.tgz good.tgz && echo new >m1/web/new &&
	test_when_finished 'rm bin/tar' && own tar "$(command -v tar)"' "$@"; exit "$STATUS"' &&
	test_status 1 env STATUS=2 PATH="$PWD/bin:$PATH" sh a/save.sh &&
	cmp good.tgz zk.tgz && test_equal zk.tgz "$(echo zk.tgz*)" &&
	env STATUS=1 PATH="$PWD/bin:$PATH" sh a/save.sh && tar -tzf zk.tgz ./web/new
EOT

test "$TEST_SERVER" = apache ||
test_expect_success 'backup: the archive is a snapshot' - <<\EOT
	program a save.sh && mount_for_now other && echo before >other/web/changing &&
	test_when_finished 'rm bin/tar' &&
	own tar "echo after | tee $PWD/m1/web/changing $PWD/m1/web/.ephemeral/late
		exec $(command -v tar)"' "$@"' &&
	env PATH="$PWD/bin:$PATH" sh a/save.sh && test_equal after "$(cat m1/web/late)" &&
	test_equal before "$(tar -xzOf zk.tgz ./web/changing)" && ! tar -tzf zk.tgz ./web/late &&
	rm m1/web/late
EOT

# The proxy logs each request that has a secret or a private mode, in the order of the server.
# A create also names its parent, so the longest path counts.
cat >order.py <<\END
import re, sys
from proxy import frames, listen, serve

def requests(source):
    for frame in frames(source):
        if paths := re.findall(rb"/etc[a-z/]*", frame):
            for word in "mode=0600", "mode=0700", "SECRET":
                if word.encode() in frame:
                    print(max(paths, key=len).decode(), word, flush=True)
        yield frame

serve(listen(int(sys.argv[1])), int(sys.argv[2]), requests)
END

# precedes FIRST SECOND: of these lines of the proxy.
precedes () {
	grep -x "$2" order/log && test_equal "$1" "$(grep -m 1 -x -e "$1" -e "$2" order/log)"
}

test_expect_success 'backup: modes and links return, and each mode before its secret' - <<\EOT
	free_port && mkdir order &&
	launch order env PYTHONPATH="$srcdir/t/lib" "$PYTHON" order.py "$ret_port" "$server_port" &&
	mount_for_now modes rw "127.0.0.1:$ret_port" && mount=modes &&
	program a save.sh && program a load.sh && etc=modes/etc &&
	mkdir -p $etc/private "$etc/$(printf 'a\\b [*] \360\237\224\221')" && ln -s private $etc/link &&
	echo SECRET | tee $etc/key $etc/private/db && chmod 600 $etc/key && chmod 700 $etc/private &&
	find $etc -printf '%M %p %l\n' | sort >before && sh a/save.sh &&
	for damage in "rm -r $etc" "tee $etc/key $etc/private/db </dev/null && chmod -R a+rX $etc"
	do
		sh -c "$damage" && : >order/log && sh a/load.sh &&
		find $etc -printf '%M %p %l\n' | sort >after && test_cmp before after &&
		precedes '/etc/key mode=0600' '/etc/key SECRET' &&
		precedes '/etc/private mode=0700' '/etc/private/db SECRET' || return 1
	done
EOT

test_expect_success ROOT,NOBODY 'backup: read-only directories are restored without privilege' - <<\EOT
	mkdir m1/home && mount_for_now home allow_other "$server_addr/home" && mount=home &&
	program a save.sh && program a load.sh && mkdir -p home/ro/sub && echo x >home/ro/sub/f &&
	chmod -R a-w home/ro && chown -R 65534:65534 home && sh a/save.sh && rm -r home/ro &&
	chown 65534 zk.tgz && as_nobody sh a/load.sh &&
	test_equal '555 x' "$(stat -c %a home/ro/sub) $(cat home/ro/sub/f)"
EOT

test_done
