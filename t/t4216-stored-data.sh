#!/bin/sh
test_description='the tree, the history and the stored attributes of a release open whole'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/releases.sh"

test_skip_file_without FUSE,ROOT,KAZOO

# is_sample DIR: DIR has the contents and the attributes of the sample.
is_sample () {
	describe "$1" >actual &&
	describe sample | test_cmp - actual &&
	diff -r --no-dereference sample "$1"
}

test_expect_success 'a sample has links, modes, owners, times and values of every size' '
	make_sample sample &&
	seeded_bytes 1024 >sample/split &&
	seeded_bytes 900000 >sample/large &&
	touch -d 2020-01-01 sample sample/split sample/large
'

# t4212 has the data of the earlier releases, which kept neither history nor attributes.
for story in 1.0.0:TERM $(releases_after 0.1.0 | sed 's/$/:KILL/')
do
	use_release "${story%:*}"
	signal=${story#*:}
	server=$release-$signal

	test_expect_success RELEASED "$story: the release stores a tree, changes it, and ends" '
		builddir=$release_dir start_zkfsd $server "$super_digest" history.maxBytes=16M &&
		builddir=$release_dir mount_zkfs m posix &&
		cp -a sample m/kept && cp -a sample m/changed && echo hunter2 >m/secret &&
		before=$(now) &&
		echo more >>m/changed/large && chmod 600 m/changed/split &&
		rm -r m/changed/etc m/secret &&
		cp sample/large m/seals-a-file && rm m/seals-a-file &&
		umount_zkfs m &&
		as super erase /secret &&
		all_znodes >znodes &&
		cli log -R /changed >changes && test_grep "delete.*/changed/etc/readonly" changes &&
		stop_server $server $signal
	'

	test_expect_success RELEASED "$story: this zkfsd has every znode, Stat, ACL and logged change" '
		start_zkfsd $server &&
		all_znodes | cmp znodes - &&
		cli log -R /changed | test_cmp changes -
	'

	test_expect_success RELEASED "$story: this zkfs shows the present and the past, without the erased value" '
		mount_zkfs m posix &&
		chmod 640 m/changed/large && echo again >>m/changed/large &&
		is_sample m/kept &&
		is_sample m/.zkfs/at/$before/changed &&
		ls m/.zkfs/at/$before | grep -x secret &&
		! grep hunter2 m/.zkfs/at/$before/secret &&
		umount_zkfs m &&
		stop_server $server
	'
done

test_expect_success RELEASED 'the latest release serves the tree and the history again' '
	builddir=$release_dir start_zkfsd $server &&
	cli get /changed/large | grep -a again &&
	cli log -R /changed | grep -Fx -f changes | test_cmp changes - &&
	stop_server $server
'

use_release 1.0.0
test_expect_success RELEASED '1.0.0 serves the tree again, and discards the newer history' '
	builddir=$release_dir start_zkfsd 1.0.0-TERM &&
	cli get /changed/large | grep -a again &&
	test_grep "history .* is discarded" 1.0.0-TERM/log &&
	stop_server 1.0.0-TERM
'

test_done
