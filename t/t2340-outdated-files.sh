#!/bin/sh
test_description='after a takeover, Apache does not serve its outdated files, and no return loses a write'
: "${TEST_TIMEOUT:=400}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/takeover.sh"

test_with_recent_apache
test_skip_file_without APACHE,KAZOO

fence=version-2/log.7FFFFFFFFFFFFFFF

zkfsd () {
	"$builddir/zkfsd" "$@"
}

# has_old_data NAME [LINE...]: Apache's server has left /old there.
has_old_data () {
	write_zoo_cfg "$@" &&
	apache_data snapshot "$1/data" 0 &&
	apache_data log "$1/data" 1=/old
}

# takes_write NAME: zkfsd starts there, creates /new, and stops.
takes_write () {
	start_zkfsd "$1" &&
	zk create /new "" &&
	stop_server "$1"
}

# apache_exits NAME: Apache's server ends by itself, with an error.
apache_exits () {
	: >"$1/log" &&
	launch_apache "$1" &&
	exits_pid=$(cat "$1/pid") &&
	wait_for 30 "! alive $exits_pid" &&
	! wait "$exits_pid" &&
	rm "$1/pid"
}

# goes_back NAME: after the documented step, Apache's server has all writes.
goes_back () {
	zkfsd --export "$1/data" "$1/zoo.cfg" &&
	test ! -e "$1/data/$fence" &&
	start_apache "$1" &&
	zk exists /old &&
	zk exists /new &&
	stop_server "$1"
}

# keep_zkfsds_data NAME: runs the command that the last refusal gave for that.
keep_zkfsds_data () {
	eval "$(sed -n 's/.*with zkfsd.s data: //p' "$1/refusal")"
}

# start_released NAME
start_released () {
	launch_member released "$1" &&
	server_name=$1 &&
	wait_until_it_serves
}

test_expect_success 'Apache does not start after a takeover, and zkfsd goes on' '
	has_old_data plain &&
	takes_write plain &&
	apache_exits plain &&
	test_grep "zkfsd --export" plain/data/$fence &&
	start_zkfsd plain &&
	zk exists /new &&
	stop_server plain
'

test_expect_success 'an export is the way back, and keeps the outdated files' '
	goes_back plain &&
	test -s plain/data/version-2/before-export-*/log.1
'

test_expect_success 'it does not replace what Apache has written since, or is serving' '
	test_fails_with "has not taken over" zkfsd --export plain/data plain/zoo.cfg &&
	has_old_data busy &&
	takes_write busy &&
	start_apache busy &&
	test_fails_with "in use" zkfsd --export busy/data busy/zoo.cfg
'

test_expect_success 'a zkfsd that is started beside a running Apache server leaves its files alone' '
	stop_server busy &&
	has_old_data beside &&
	takes_write beside &&
	rm beside/data/$fence &&
	sed -i "/^clientPort=/d" beside/zoo.cfg &&
	grep "^clientPort=" busy/zoo.cfg >>beside/zoo.cfg &&
	start_apache busy &&
	refuses beside "in use" &&
	test ! -e beside/data/$fence &&
	stop_server busy
'

test_expect_success 'all that holds with dataLogDir, and with links as version-2' '
	has_old_data apart dataLogDir="$PWD/apart/txns" &&
	mkdir apart/txns apart/logs &&
	mv apart/data/version-2/log.1 apart/logs &&
	mv apart/data/version-2 apart/snapshots &&
	ln -s ../snapshots apart/data/version-2 &&
	ln -s ../logs apart/txns/version-2 &&
	takes_write apart &&
	test -e apart/txns/$fence &&
	apache_exits apart &&
	goes_back apart &&
	test -L apart/data/version-2
'

test_expect_success 'the refusal after such a return has a command that works, and Apache stays out' '
	refuses apart "has served since" &&
	keep_zkfsds_data apart &&
	start_zkfsd apart &&
	zk exists /new &&
	stop_server apart &&
	apache_exits apart
'

test_expect_success TMPFS 'version-2 may be a mount point, also a read-only one' '
	write_zoo_cfg mounted &&
	mkdir mounted/data/version-2 &&
	mount -t tmpfs none mounted/data/version-2 &&
	apache_data snapshot mounted/data 0 &&
	apache_data log mounted/data 1=/old &&
	mount -o remount,ro mounted/data/version-2 &&
	takes_write mounted &&
	apache_exits mounted &&
	mount -o remount,rw mounted/data/version-2 &&
	start_zkfsd mounted &&
	stop_server mounted &&
	test -e mounted/data/$fence
'

test_expect_success TMPFS 'an export that fails halfway misleads neither server, and can be repeated' '
	start_zkfsd mounted &&
	zk run <<-\END &&
		for i in range(4):
		    zk.create("/large%d" % i, bytes(900000))
	END
	stop_server mounted &&
	mount -o remount,size=1m mounted/data/version-2 &&
	test_fails_with "No space left" zkfsd --export mounted/data mounted/zoo.cfg &&
	apache_exits mounted &&
	start_zkfsd mounted &&
	zk exists /large3 &&
	stop_server mounted &&
	test_fails_with "No space left" zkfsd --export mounted/data mounted/zoo.cfg &&
	mount -o remount,size=200m mounted/data/version-2 &&
	goes_back mounted &&
	umount mounted/data/version-2
'

test_expect_success RELEASED 'a directory that the latest release has migrated is protected, and still serves that release' '
	has_old_data early &&
	start_released early &&
	stop_server early &&
	takes_write early &&
	apache_exits early &&
	start_released early &&
	zk exists /new &&
	stop_server early
'

test_expect_success 'a restore and an import keep Apache out too, but not out of another directory' '
	has_old_data source &&
	has_old_data restored &&
	zkfsd --restore source/data restored/zoo.cfg &&
	test -e restored/data/$fence &&
	has_old_data imported &&
	zkfsd --import source/data imported/zoo.cfg &&
	test -e imported/data/$fence &&
	test ! -e source/data/$fence
'

test_expect_success 'the outdated files of another zkfsd are not imported' '
	write_zoo_cfg late &&
	test_fails_with "current data: zkfsd --restore" zkfsd --import imported/data late/zoo.cfg
'

test_expect_success ROOT 'a version-2 that only another user may write stops the start and --check' '
	chmod a+x . &&
	has_old_data foreign &&
	chown 65534:65534 foreign/data &&
	cp "$builddir/zkfsd" foreign/zkfsd &&
	for option in --check -f
	do
		test_status 2 timeout 30 setpriv --reuid=65534 --regid=65534 --clear-groups \
			foreign/zkfsd $option foreign/zoo.cfg 2>refusal &&
		test_grep "run: chown 65534 .*/version-2$" refusal || return 1
	done &&
	test ! -e foreign/data/zkfs-1/state.db
'

test_expect_success ROOT '--check finds that while a server has the lock too' '
	mkdir -p foreign/data/zkfs-1 &&
	chown 65534 foreign/data/zkfs-1 &&
	test_fails_with "run: chown" flock foreign/data/zkfs-1 \
		setpriv --reuid=65534 --regid=65534 --clear-groups foreign/zkfsd --check foreign/zoo.cfg
'

test_expect_success 'no member of a migrated ensemble starts as an Apache server' '
	make_ensemble 3 &&
	echo "dataLogDir=$PWD/1/txns" >>1/zoo.cfg &&
	start_member apache 1 2 3 &&
	zk_at 1 create /old "" &&
	stop_ensemble &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 create /new "" &&
	stop_member 1 &&
	apache_exits 1
'

test_expect_success 'a member goes back with one step, and its next takeover keeps the former store' '
	zkfsd --export 1/data 1/zoo.cfg &&
	start_member apache 1 &&
	zk_at 1 create /meanwhile "" &&
	stop_member 1 &&
	zkfsd --check 1/zoo.cfg &&
	start_member zkfsd 1 &&
	zk_at 1 exists /meanwhile &&
	test_grep "had before is now in .*before-restore-" 1/log &&
	never_a_mismatch &&
	stop_member 1 &&
	write_zoo_cfg kept &&
	cp -a 1/data/before-restore-* kept/copy &&
	cp -a 1/txns/before-restore-*/zkfs-1/log.* kept/copy/zkfs-1 &&
	zkfsd --restore kept/copy kept/zoo.cfg &&
	start_zkfsd kept &&
	zk exists /new &&
	! zk exists /meanwhile &&
	stop_server kept
'

# The files of an export become outdated, and lose their protection as if 1.3.0 had served.
test_expect_success 'a member refuses a history that has forked from its own' '
	start_member zkfsd 1 &&
	stop_ensemble &&
	for at in $members
	do
		zkfsd --export $at/data $at/zoo.cfg || return 1
	done &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 create /ours "" &&
	stop_ensemble &&
	rm ?/*/$fence &&
	start_member apache 1 2 3 &&
	for i in 1 2 3
	do
		zk_at 1 create /theirs$i "" || return 1
	done &&
	stop_ensemble &&
	for at in $members
	do
		test_fails_with "the histories differ at zxid" zkfsd --check $at/zoo.cfg &&
		refuses $at "the histories differ at zxid" &&
		keep_zkfsds_data $at || return 1
	done &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 exists /ours
'

test_done
