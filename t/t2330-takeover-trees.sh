#!/bin/sh
test_description='every tree that an Apache server serves is taken over, stored and passed on'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/takeover.sh"

test_with_recent_apache
test_skip_file_without KAZOO

# new_ensemble FOLDER N...: no member has data, except a copy of that version-2 on these.
new_ensemble () {
	rm -rf [123]/data/[svz]* &&
	new_from=$1 &&
	shift &&
	for new_at
	do
		cp -r "$new_from/version-2" "$new_at/data/" || return 1
	done
}

test_expect_success 'children with lower zxids than their parents are kept, also over a restart' '
	write_zoo_cfg young &&
	apache_data snapshot young/data 0 /app@cb /app/same@cb /app/same/old@5 digest=cb &&
	apache_data log young/data 1=/app/child 2=/app/child/grandchild &&
	start_zkfsd young &&
	test_grep "matches Apache.s digest" young/log &&
	zk create /app/child/new &&
	test "$(zk stat /app/child/new czxid)" -gt $((0xcb)) &&
	stop_zkfsd young &&
	start_zkfsd young &&
	zk exists /app/same/old &&
	test_equal "grandchild new" "$(zk ls /app/child | xargs)" &&
	zk rmr /app &&
	stop_zkfsd young &&
	"$builddir/zkfsd" --verify young/zoo.cfg
'

test_expect_success 'a backup named snapshot.0 is served, and counts as data' '
	write_zoo_cfg zero &&
	apache_data snapshot zero/data 0 /kept &&
	: >zero/data/version-2/log.1 &&
	"$builddir/zkfsd" --import zero/data zero/zoo.cfg &&
	"$builddir/zkfsd" --export exported zero/zoo.cfg &&
	rm -r zero/data/[sz]* &&
	start_zkfsd zero &&
	zk exists /kept &&
	stop_zkfsd zero
'

test_expect_success 'a damaged one is refused' '
	write_zoo_cfg torn &&
	apache_data snapshot torn/data 0 /a /b &&
	truncate -s -20 torn/data/version-2/snapshot.0 &&
	refuses torn "snapshot.0 is damaged"
'

test_expect_success 'names that only Apache 3.4 allowed, and ephemerals with children, are taken' '
	write_zoo_cfg old &&
	apache_data snapshot old/data 9 "$(printf "/a\177")@1" /zookeeper/config@2 \
		/owned@3,1000 /owned/child@4 &&
	start_zkfsd old &&
	zk create /new &&
	test_equal "$(printf "a\177") new zookeeper" "$(zk ls / | xargs)" &&
	stop_zkfsd old
'

test_expect_success 'a restore removes ephemerals below ephemerals of other sessions' '
	write_zoo_cfg nested &&
	apache_data snapshot source 9 /outer@1,a /outer/inner@2,b /other@3,c /kept@4 &&
	"$builddir/zkfsd" --restore source/version-2/snapshot.9 nested/zoo.cfg &&
	start_zkfsd nested &&
	test_equal "kept zookeeper" "$(zk ls / | xargs)" &&
	stop_zkfsd nested
'

test_expect_success 'a wrong digest, and transactions that are skipped, are reported' '
	write_zoo_cfg unfit &&
	apache_data snapshot unfit/data 5 /a@5 digest=5,1 &&
	apache_data log unfit/data 6=/no/parent 7=/a/ 8=/b 7=/late &&
	start_zkfsd unfit &&
	test_grep "digest mismatch: from zxid 0x5" unfit/log &&
	test_grep "0x6 can.t be applied to ./no/parent" unfit/log &&
	test_grep "0x7 can.t be applied" unfit/log &&
	test_grep "out of order: 1, the first is 0x7" unfit/log &&
	zk exists /b &&
	stop_zkfsd unfit
'

test_expect_success 'zxids that leave no epoch are refused' '
	write_zoo_cfg huge &&
	apache_data snapshot huge/data 7fffffffffffffff /a &&
	refuses huge "is too high" &&
	rm huge/data/version-2/* &&
	apache_data snapshot huge/data 5 /a@7fffffffffffffff &&
	refuses huge "is too high"
'

test_expect_success 'an ensemble starts from snapshot.0 on every member' '
	make_ensemble 3 &&
	apache_data snapshot backup 0 /app@500000007 &&
	new_ensemble backup 1 2 3 &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 create /app/new &&
	same_trees &&
	stop_ensemble
'

test_expect_success 'an ensemble starts from logs in which a zxid is left out' '
	apache_data snapshot gap 100000005 /a &&
	apache_data log gap 100000006=/b 100000008=/c &&
	printf 1 >gap/version-2/currentEpoch &&
	new_ensemble gap 1 2 3 &&
	start_member zkfsd 1 2 3 &&
	test_grep "skips from zxid 0x100000006 to 0x100000008" 1/log &&
	test_equal "a b c zookeeper" "$(zk_at 1 ls / | xargs)" &&
	stop_ensemble
'

test_expect_success 'an exported log begins with a record for the zxid of its snapshot' '
	apache_data snapshot tail 100000005 /a &&
	apache_data log tail 100000006=/b &&
	printf 1 >tail/version-2/currentEpoch &&
	new_ensemble tail &&
	"$builddir/zkfsd" --import tail 1/zoo.cfg &&
	"$builddir/zkfsd" --verify 1/zoo.cfg >verified 2>&1 &&
	test_grep "6 znodes.*0x100000006" verified &&
	"$builddir/zkfsd" --export anchored 1/zoo.cfg &&
	test_equal 0000000100000005 \
		"$(od -An -tx1 -j40 -N8 anchored/version-2/log.100000005 | tr -d " ")" &&
	write_zoo_cfg anchor &&
	"$builddir/zkfsd" --import anchored anchor/zoo.cfg &&
	start_zkfsd anchor &&
	zk exists /b &&
	stop_zkfsd anchor
'

test_expect_success 'an empty member gets snapshot.0 and what followed it' '
	apache_data log backup 100000001=/app/child 100000002=/app/child/grandchild &&
	printf 1 >backup/version-2/currentEpoch &&
	printf 1 >backup/version-2/acceptedEpoch &&
	new_ensemble backup 1 2 &&
	start_member zkfsd 1 2 &&
	start_member zkfsd 3 &&
	zk_at 3 create /app/child/grandchild/new &&
	same_trees &&
	stop_ensemble
'

test_expect_success 'a stored tree with such children is sent by SNAP' '
	rm -r 3/data/[sz]* &&
	start_member zkfsd 1 2 &&
	start_member zkfsd 3 &&
	test_grep "by SNAP" 3/log &&
	zk_at 3 exists /app/child/grandchild/new &&
	same_trees &&
	never_a_mismatch
'

test_expect_success APACHE 'Apache reads that SNAP, too' '
	stop_member 3 &&
	rm -r 3/data/[sz]* &&
	start_member apache 3 &&
	same_trees
'

test_expect_success APACHE 'what Apache wrote after snapshot.0 is the same tree here' '
	stop_ensemble &&
	write_zoo_cfg theirs &&
	apache_data snapshot theirs/data 0 /zookeeper/config /app@cb &&
	start_apache theirs &&
	zk create /app/child x &&
	whole_tree show "127.0.0.1:$(cat theirs/port)" >expected &&
	stop_apache theirs &&
	start_zkfsd theirs &&
	test_grep "matches Apache.s digest" theirs/log &&
	whole_tree show "127.0.0.1:$(cat theirs/port)" >actual &&
	test_cmp expected actual &&
	stop_zkfsd theirs
'

test_done
