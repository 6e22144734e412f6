#!/bin/sh
test_description='of the holders of a shared lock that try to upgrade it together, one wins'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/releases.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

prereq_SQLITE3 () { needs_program sqlite3; }

cat >delay.py <<'END'
import sys, time, proxy
def delayed(source):
    for chunk in proxy.chunks(source):
        time.sleep(int(sys.argv[3]) / 1000)
        yield chunk
proxy.serve(proxy.listen(int(sys.argv[1])), int(sys.argv[2]), replies=delayed)
END

# start_delay MILLISECONDS: a proxy at delay_addr that delays the server's replies.
start_delay () {
	mkdir "delay-$1" && free_port && delay_addr=127.0.0.1:$ret_port &&
	with_lib launch "delay-$1" "$PYTHON" delay.py "$ret_port" "$server_port" "$1" &&
	wait_for 20 "four_letter $ret_port srvr | grep Mode:"
}

# write_together NAME SQL MOUNT...: a writer for each MOUNT runs SQL on a new database.
write_together () {
	db=$1.db sql=$2 writers=
	shift 2
	sqlite3 "$1/$db" 'create table t (a)' && sync "$@" || return 1
	for mount
	do
		timeout 100 sqlite3 -bail -cmd '.timeout 30000' "$mount/$db" "$sql" &
		writers="$writers $!"
	done
	for writer in $writers; do wait "$writer" || return; done &&
	test_equal $# "$(sqlite3 -cmd '.timeout 30000' "$1/$db" 'select count(distinct a) from t')"
}

insert='insert into t select count(*) from t'

test_expect_success 'a server' '
	start_server server maxSessionTimeout=60000
'

for ms in 1 5 20
do
	test_expect_success SQLITE3 "$ms ms from the server, 2, 3 and 8 writers of sqlite3 get through" - <<\EOT
	a=a$ms b=b$ms &&
	start_delay $ms && mount_zkfs $a '' $delay_addr && mount_zkfs $b watch=nodes $delay_addr &&
	write_together two$ms "begin immediate; $insert; commit" $a $a &&
	write_together apart$ms "begin immediate; $insert; commit" $a $b &&
	write_together three$ms "$insert" $b $b $b &&
	write_together eight$ms "$insert" $a $b $a $b $a $b $a $b
EOT
done

# upgrade_together MOUNT MOUNT: prints how many of the two have won, in each of ten rounds. A loser
# unlocks at once, and a winner keeps its lock until both have their results.
upgrade_together () {
	zk run "$@" <<-\EOF
	from concurrent.futures import ThreadPoolExecutor
	from fcntl import lockf, LOCK_EX, LOCK_NB, LOCK_SH, LOCK_UN
	def upgrade(file):
	    try:
	        lockf(file, LOCK_EX | LOCK_NB)
	        return 1
	    except BlockingIOError:
	        lockf(file, LOCK_UN)
	        return 0
	for _ in range(10):
	    with open(args[0] + "/f", "r+") as one, open(args[1] + "/f", "r+") as other:
	        lockf(one, LOCK_SH)
	        lockf(other, LOCK_SH)
	        print(sum(ThreadPoolExecutor().map(upgrade, (one, other))))
	EOF
}

test_expect_success 'of two upgrades by F_SETLK, exactly one succeeds' '
	zk create /f "" && start_delay 30 &&
	mount_zkfs a "" $delay_addr && mount_zkfs b "" $delay_addr &&
	upgrade_together a b >winners &&
	test_equal 1 "$(sort -u winners)"
'

test_expect_success RELEASED 'with a mount of the latest release as the rival, never both succeed' '
	(builddir=$release_dir && mount_zkfs old "" $delay_addr) &&
	upgrade_together a old >winners && upgrade_together old a >>winners &&
	test_grep 1 winners && ! grep 2 winners
'

test_expect_success 'an upgrade beside a reader that stays fails, and keeps the shared lock' - <<\EOT
	zk run <<-\EOF
	from fcntl import lockf, LOCK_EX, LOCK_NB, LOCK_SH
	def is_refused(file):
	    try:
	        lockf(file, LOCK_EX | LOCK_NB)
	    except BlockingIOError:
	        return True
	one, other = open("a/f", "r+"), open("b/f", "r+")
	lockf(one, LOCK_SH)
	lockf(other, LOCK_SH)
	readers = sorted(zk.get_children("/f"))
	assert is_refused(one)
	wait_for(10, lambda: sorted(zk.get_children("/f")) == readers)
	assert is_refused(other)
	other.close()
	assert is_refused(open("b/f", "r+"))
	wait_for(10, lambda: len(zk.get_children("/f")) == 1)
	assert not is_refused(one)
	EOF
EOT

test_done
