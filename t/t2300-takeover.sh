#!/bin/sh
test_description='a standalone takes over the data of an Apache server'
: "${TEST_TIMEOUT:=300}"
test -z "${TEST_LONG-}" || TEST_TIMEOUT=1800
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/zkfs.sh"
. "$srcdir/t/lib/takeover.sh"

test_with_recent_apache
test_skip_file_without APACHE,KAZOO

znodes=10000
test -z "${TEST_LONG-}" || znodes=100000

# kept DIR: its files, with their contents and times.
kept () {
	(cd "$1" && find . -type f -printf '%p %s %T@ ' -exec cksum {} \;) | sort
}

test_expect_success 'an Apache server with znodes of every kind, and a session that holds ephemerals' '
	start_apache server extendedTypesEnabled=true maxSessionTimeout=30000 snapCount=2000 &&
	whole_tree make "$server_addr" "$znodes" &&
	{ whole_tree hold "$server_addr" "$PWD/taken" >holder.log 2>&1 & } &&
	holder=$! &&
	wait_for 10 "grep holds holder.log" &&
	whole_tree show "$server_addr" >expected &&
	stop_server server &&
	kept server/data/version-2 >before
'

test_expect_success 'zkfsd in its place has the same tree, Stat for Stat' '
	start_zkfsd server &&
	whole_tree show "$server_addr" >actual &&
	test_cmp expected actual &&
	! grep "did not produce the tree" server/log
'

test_expect_success 'the session goes on, with its ephemerals' '
	touch taken &&
	wait "$holder" &&
	test_grep "^held" holder.log
'

test_expect_success 'the files in version-2 are as they were' '
	cp -a server/data/version-2 original &&
	rm original/log.7FFFFFFFFFFFFFFF &&
	kept original >after &&
	test_cmp before after
'

# begin NAME [LINE...]: a server that has the same version-2, and nothing else.
begin () {
	begin_name=$1
	write_zoo_cfg "$@" &&
	cp -a original "$begin_name/data/version-2"
}

# newest PREFIX NAME: the last file of that kind in its version-2, by number.
newest () {
	ls "$2"/data/version-2/"$1".* | sort -t. -k2 | awk '{ print length($0), $0 }' | sort -n | tail -n 1 | cut -d" " -f2
}

# has_all NAME: it starts, and has all that the Apache server had when it was stopped, but for
# sessions that have expired since.
has_all () {
	start_zkfsd "$1" extendedTypesEnabled=true &&
	whole_tree show "$server_addr" | grep -v "^/[^ ]*held" | cut -d" " -f1 >"$1/paths" &&
	grep -v "^/[^ ]*held" expected | cut -d" " -f1 >"$1/expected" &&
	test_cmp "$1/expected" "$1/paths"
}

test_expect_success 'killed in the middle, it does it at the next start' '
	begin killed extendedTypesEnabled=true &&
	for file in state.db tree.2.db
	do
		launch killed "$builddir/zkfsd" -f killed/zoo.cfg &&
		wait_for 20 "ls killed/data/zkfs-1/$file" &&
		kill -9 "$(cat killed/pid)" &&
		wait_for 10 "! alive $(cat killed/pid)" || return 1
	done &&
	has_all killed
'

test_expect_success 'one that was interrupted needs version-2 again' '
	stop_server killed &&
	echo takeover=pending >>killed/data/served-by-zkfs &&
	mv killed/data/version-2 aside &&
	refuses killed "was interrupted, and that directory is gone" &&
	mv aside killed/data/version-2 &&
	has_all killed
'

test_expect_success 'where the disk of the log is not mounted, nothing is taken' '
	begin apart dataLogDir="$PWD/apart/txns" extendedTypesEnabled=true &&
	mkdir apart/txns &&
	mv apart/data/version-2 apart/all &&
	mkdir apart/data/version-2 &&
	cp -a apart/all/snapshot.* apart/data/version-2/ &&
	refuses apart "has no log: is its disk mounted" &&
	ln -s /nowhere apart/txns/version-2 &&
	refuses apart "apart/txns/version-2 can.t be read" &&
	rm apart/txns/version-2 &&
	mkdir apart/txns/version-2 &&
	cp -a apart/all/log.* apart/txns/version-2/ &&
	has_all apart
'

test_expect_success 'a half snapshot is passed over, as the older one and the log reach on' '
	begin half extendedTypesEnabled=true &&
	file=$(newest snapshot half) &&
	truncate -s $(($(stat -c %s "$file") / 2)) "$file" &&
	has_all half &&
	test_grep "$file is incomplete" half/log
'

test_expect_success 'a log that is missing in between is a refusal, and nothing is served' '
	begin gap &&
	rm "$(newest snapshot gap)" "$(ls gap/data/version-2/log.* | sed -n 2p)" &&
	rm $(ls gap/data/version-2/snapshot.* | grep -v "snapshot.0$") &&
	refuses gap "transactions are missing between"
'

test_expect_success 'a torn end of the last log is its end' '
	begin torn &&
	"$PYTHON" - "$(newest log torn)" <<-END &&
		import sys
		data = open(sys.argv[1], "rb").read().rstrip(b"\0")
		open(sys.argv[1], "wb").write(data[:-20] + bytes(1000))
	END
	start_zkfsd torn &&
	test_grep "ends in a partial entry" torn/log &&
	zk get /many/000/1
'

# Apache begins its logs at random points, so the newest may have only one entry. The first is long.
test_expect_success 'damage that others follow is a refusal' '
	begin damaged &&
	find damaged/data/version-2 -type f ! -name snapshot.0 ! -name log.1 -delete &&
	"$PYTHON" - "$(newest log damaged)" <<-END &&
		import sys
		data = bytearray(open(sys.argv[1], "rb").read())
		data[100] ^= 4
		open(sys.argv[1], "wb").write(data)
	END
	refuses damaged "the entry at byte [0-9]* is damaged, and others follow it" &&
	refuses damaged "is damaged"
'

test_expect_success 'an only log that is damaged from its start does not pass for a new server' '
	for at in 1 40
	do
		begin start$at &&
		find start$at/data/version-2 -type f ! -name snapshot.0 ! -name log.1 -delete &&
		printf X | dd of=start$at/data/version-2/log.1 bs=1 seek=$at conv=notrunc || return 1
	done &&
	refuses start1 "is not a transaction log" &&
	refuses start40 "the entry at byte 16 is damaged, and others follow it"
'

for method in gz snappy
do
	test_expect_success "a snapshot that Apache's server wrote with $method" '
		begin $method extendedTypesEnabled=true snapshot.compression.method=$method &&
		start_apache $method &&
		stop_server $method &&
		rm $(ls $method/data/version-2/snapshot.* | grep -v "$method$") &&
		has_all $method
	'
done

test_expect_success 'without zkfs-1, version-2 is old: it is refused' '
	stop_server server &&
	mv server/data/zkfs-1 moved &&
	refuses server "older than the data that zkfsd served" &&
	mv moved server/data/zkfs-1 &&
	start_zkfsd server &&
	stop_server server
'

test_expect_success 'where Apache has served since, both are named' '
	start_apache server &&
	zk create /since "" &&
	stop_server server &&
	refuses server "has served since" &&
	test_grep "zkfsd --import" server/refusal &&
	mv server/data/version-2 server/data/version-2.old &&
	start_zkfsd server &&
	! zk exists /since
'

test_expect_success 'initialize says that version-2 is not to be taken, and goes when that is done' '
	begin new &&
	touch new/data/initialize &&
	start_zkfsd new &&
	test ! -e new/data/initialize &&
	! zk exists /many
'

test_expect_success 'while Apache serves, its data is not taken' '
	begin busy &&
	start_apache busy &&
	refuses busy "in use" &&
	stop_server busy
'

test_done
