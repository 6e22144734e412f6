#!/bin/sh
test_description='what Apache servers leave by chance, or operators make of it, is taken over or refused'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/takeover.sh"

test_skip_file_without KAZOO

test_expect_success 'the first transaction of all may be of a later epoch' '
	write_zoo_cfg later &&
	apache_data snapshot later/data 0 &&
	apache_data log later/data 300000001=/a 300000002=/a/b &&
	start_zkfsd later &&
	zk exists /a/b &&
	stop_zkfsd later
'

# each_has FOLDER: every member begins with a copy of that version-2.
each_has () {
	for has_at in $members
	do
		rm -rf "$has_at/data/version-2" &&
		cp -r "$1/version-2" "$has_at/data/" || return 1
	done
}

test_expect_success 'so it may in an ensemble' '
	apache_data snapshot first 0 &&
	apache_data log first 200000001=/a &&
	printf 2 >first/version-2/currentEpoch &&
	printf 2 >first/version-2/acceptedEpoch &&
	make_ensemble 3 &&
	each_has first &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 exists /a &&
	stop_ensemble
'

test_expect_success 'an ensemble begins with the same backup of a snapshot on every member' '
	apache_data snapshot backup 500000007 /a &&
	rm -rf 1/data/[sz]* 2/data/[sz]* 3/data/[sz]* &&
	each_has backup &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 exists /a &&
	stop_ensemble
'

test_expect_success 'or on one, beside new ones' '
	rm -rf 1/data/[sz]* 2/data/[sz]* 3/data/[sz]* 1/data/version-2 2/data/version-2 &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 exists /a &&
	stop_ensemble
'

test_expect_success 'logs of which nothing came to the disk are none' '
	write_zoo_cfg blank &&
	apache_data snapshot blank/data 0 &&
	apache_data log blank/data 1=/a &&
	truncate -s 64M blank/data/version-2/log.2 &&
	: >blank/data/version-2/log.3 &&
	start_zkfsd blank &&
	zk exists /a &&
	stop_zkfsd blank
'

# Only the first of these makes a znode.
test_expect_success OWN_MEMORY 'a long log takes no memory' '
	write_zoo_cfg long &&
	apache_data snapshot long/data 0 &&
	apache_data log long/data $(printf "%x=/a*1000000 " $(seq 1 150)) &&
	start_zkfsd long &&
	test_equal 1000000 "$(zk stat /a dataLength)" &&
	peak=$(sed -n "s/^VmHWM:[^0-9]*\([0-9]*\) kB/\1/p" "/proc/$(cat long/pid)/status") &&
	test "$peak" -lt 80000 &&
	stop_zkfsd long
'

test_expect_success 'a log that is not in its own folder is missed, whatever the snapshot is of' '
	write_zoo_cfg unmounted dataLogDir="$PWD/unmounted/txns" &&
	apache_data snapshot unmounted/data 0 &&
	refuses unmounted "unmounted/txns/version-2 has no log: is its disk mounted" &&
	mkdir unmounted/txns/version-2 &&
	apache_data log unmounted/data 1=/a &&
	refuses unmounted "has no log" &&
	rm unmounted/data/version-2/snapshot.0 &&
	refuses unmounted "has no log" &&
	mv unmounted/data/version-2/log.1 unmounted/txns/version-2/ &&
	start_zkfsd unmounted &&
	zk exists /a &&
	stop_zkfsd unmounted
'

# The server waits at a pipe in place of currentEpoch, behind its look at the log.
test_expect_success 'what Apache writes until its port is free is taken over, too' '
	write_zoo_cfg last &&
	apache_data snapshot last/data 0 &&
	apache_data log last/data 1=/a &&
	mkfifo last/data/version-2/currentEpoch &&
	launch last "$builddir/zkfsd" -f last/zoo.cfg &&
	timeout 20 sh -c "exec 6>last/data/version-2/currentEpoch &&
		rm last/data/version-2/currentEpoch &&
		$PYTHON $srcdir/t/lib/apache-data.py log last/data 2=/b &&
		echo 0 >&6" &&
	server_name=last && wait_until_it_serves &&
	zk exists /b &&
	stop_zkfsd last &&
	start_zkfsd last &&
	stop_zkfsd last
'

test_expect_success ROOT 'data of ours that may not be read is not taken for missing' '
	write_zoo_cfg foreign &&
	apache_data snapshot foreign/data 0 &&
	apache_data log foreign/data 1=/a &&
	start_zkfsd foreign &&
	stop_zkfsd foreign &&
	test_status 2 timeout 30 setpriv --reuid=65534 --regid=65534 --clear-groups \
		"$builddir/zkfsd" -f foreign/zoo.cfg 2>refusal &&
	test_grep "zkfs-1.*Permission denied" refusal
'

test_expect_success 'what is left of an old version-2 is as old' '
	write_zoo_cfg rest &&
	apache_data snapshot rest/data 0 &&
	apache_data log rest/data 1=/a &&
	apache_data log rest/data 2=/b &&
	start_zkfsd rest &&
	stop_zkfsd rest &&
	rm rest/data/version-2/log.2 &&
	start_zkfsd rest &&
	zk exists /b &&
	stop_zkfsd rest &&
	echo "dataLogDir=$PWD/rest/txns" >>rest/zoo.cfg &&
	start_zkfsd rest &&
	zk exists /b &&
	stop_zkfsd rest &&
	mv rest/data/zkfs-1 rest/moved &&
	refuses rest "older than the data that zkfsd served"
'

test_expect_success 'an Apache server that has begun anew since has served since' '
	mv rest/moved rest/data/zkfs-1 &&
	rm -r rest/data/version-2 &&
	apache_data snapshot rest/data 0 &&
	refuses rest "has served since"
'

test_expect_success 'an import that fails leaves nothing that a start would go on with' '
	write_zoo_cfg import &&
	apache_data snapshot import/data 0 &&
	apache_data log import/data 1=/a &&
	"$builddir/zkfsd" --check import/zoo.cfg >said &&
	test_grep "^# dataDir has data of Apache.*which a start takes over" said &&
	start_zkfsd import &&
	stop_zkfsd import &&
	mv import/data/zkfs-1 import/moved &&
	refuses import "older than the data that zkfsd served" &&
	test_fails_with "older than the data that zkfsd served" "$builddir/zkfsd" --check import/zoo.cfg &&
	mkdir wrong &&
	test_fails_with "has no Apache ZooKeeper data" "$builddir/zkfsd" --import wrong import/zoo.cfg &&
	refuses import "older than the data that zkfsd served" &&
	"$builddir/zkfsd" --import import/data import/zoo.cfg &&
	start_zkfsd import &&
	zk exists /a &&
	stop_zkfsd import
'

test_expect_success 'after an import that was interrupted, a start takes nothing else instead' '
	write_zoo_cfg interrupted &&
	apache_data snapshot interrupted/data 0 &&
	apache_data log interrupted/data 1=/old &&
	apache_data snapshot elsewhere 0 &&
	apache_data log elsewhere 1=/a 2=/b &&
	rm elsewhere/version-2/log.1 &&
	mkfifo elsewhere/version-2/log.1 &&
	{ "$builddir/zkfsd" --import elsewhere interrupted/zoo.cfg & } &&
	importer=$! &&
	timeout 20 sh -c ": >elsewhere/version-2/log.1" &&
	wait_for 20 "grep takeover= interrupted/data/served-by-zkfs" &&
	kill -9 "$importer" &&
	wait_for 10 "! alive $importer" &&
	refuses interrupted "was interrupted: repeat it with zkfsd --import" &&
	rm elsewhere/version-2/log.1 &&
	apache_data log elsewhere 1=/a 2=/b &&
	"$builddir/zkfsd" --import elsewhere interrupted/zoo.cfg &&
	start_zkfsd interrupted &&
	zk exists /b &&
	! zk exists /old &&
	stop_zkfsd interrupted
'

# advice_in FILE PATTERN: the part of a refusal that matches.
advice_in () {
	grep -o "$2" "$1"
}

test_expect_success 'snapshots without a log are not imported, restored or verified' '
	apache_data snapshot split 1 /a &&
	apache_data log split-log 2=/b &&
	write_zoo_cfg target &&
	test_fails_with "has no transaction log" "$builddir/zkfsd" --import split target/zoo.cfg &&
	for source in split split/version-2
	do
		test_fails_with "has no transaction log" "$builddir/zkfsd" --restore $source target/zoo.cfg &&
		test_status 2 "$builddir/zkfsd" --verify $source 2>refusal || return 1
	done &&
	test ! -e target/data/zkfs-1
'

test_expect_success 'the command in that refusal supplies the log' '
	eval "$(advice_in refusal "mkdir [^\"]*" | sed s/LOGDIR/split-log/)" &&
	"$builddir/zkfsd" --import all target/zoo.cfg &&
	start_zkfsd target &&
	zk exists /b &&
	stop_zkfsd target
'

test_expect_success 'a server whose own log is lost starts from the snapshot that it names' '
	write_zoo_cfg logless dataLogDir="$PWD/logless/txns" &&
	apache_data snapshot logless/data 1 /a &&
	test_fails_with "has no transaction log" "$builddir/zkfsd" --import logless/data logless/zoo.cfg &&
	refuses logless "has no log" &&
	"$builddir/"$(advice_in logless/refusal "zkfsd --restore [^;]*") &&
	start_zkfsd logless &&
	zk exists /a &&
	stop_zkfsd logless
'

test_expect_success 'an export is a source, even if all its transactions are in the snapshot' '
	for name in logless target
	do
		"$builddir/zkfsd" --export $name.export $name/zoo.cfg &&
		"$builddir/zkfsd" --verify $name.export &&
		write_zoo_cfg $name.copy &&
		"$builddir/zkfsd" --import $name.export $name.copy/zoo.cfg || return 1
	done
'

test_expect_success TMPFS 'a disk that is too small is as full as before, and with room it is done' '
	write_zoo_cfg small &&
	mount -t tmpfs -o size=24m none small/data &&
	apache_data snapshot small/data 7 "/*60000" &&
	mount -o remount,size=$(($(du -sk small/data | cut -f 1) + 2000))k small/data &&
	du -sk small/data >before &&
	refuses small "no space left on the disk" &&
	du -sk small/data >after &&
	test_cmp before after &&
	mount -o remount,size=200m small/data &&
	start_zkfsd small &&
	zk exists /59999 &&
	stop_zkfsd small &&
	umount small/data
'

test_done
