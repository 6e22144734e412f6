#!/bin/sh
test_description='stored attributes cost few round trips, disturb no released mount, and survive a migration'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT,KAZOO

# round_trips COMMAND...: how many it takes, one after the other, through the counting proxy.
round_trips () {
	count_trips counted "$@" >/dev/null &&
	echo "$trips"
}

test_expect_success 'a tree with attributes' - <<\EOT
	start_both &&
	make_sample sample && cp -a sample a/tree &&
	describe sample >expected
EOT

test_expect_success RELEASED "the mount of $release reads it, and renames in one transaction" - <<\EOT
	cp -a sample a/$release &&
	builddir=$release_dir mount_zkfs old &&
	test_when_finished 'umount_zkfs old' &&
	test_equal 'secret etc' "$(cat old/$release/etc/private/key) $(cat old/$release/to-dir)" &&
	"$PYTHON" -c 'import os, sys; os.rename(*sys.argv[1:])' old/$release/etc/private/key old/$release/key &&
	test_equal "$(zk stat /$release/etc/private pzxid)" "$(zk stat /$release/key czxid)" &&
	"$PYTHON" -c 'import os, sys; os.rename(*sys.argv[1:])' old/$release old/moved-$release &&
	sync a &&
	both_show '640 1234' '%a %u' moved-$release/key &&
	test_equal etc "$(readlink b/moved-$release/to-dir)"
EOT

test_expect_success 'stored attributes add no round trip to ls -l, cat and tar x' - <<\EOT
	mkdir -p flat/sub && for i in $(seq 18); do echo $i >flat/$i; done && : >flat/empty &&
	mkdir a/bare a/marked && cp -r flat a/bare/cold && cp -r flat a/bare/unread &&
	chown -R 1234:4000 flat && chmod 640 flat/1* && cp -a flat a/marked/cold &&
	cp -a flat a/marked/unread && tar -cf flat.tar flat &&
	start_counter counted &&
	for kind in bare marked
	do
		mount_zkfs counted noinotify $counter_addr &&
		cat counted/.zkfs/status && stat counted/$kind &&
		round_trips ls -l counted/$kind/cold >ls-$kind &&
		round_trips cat counted/$kind/unread/1 >cat-$kind &&
		case $kind in
		bare) round_trips cp -r flat counted/$kind ;;
		marked) round_trips tar -C counted/$kind -xf flat.tar ;;
		esac >copy-$kind &&
		umount_zkfs counted || return 1
	done &&
	grep . ls-* cat-* copy-* &&
	test "$(cat ls-marked)" -le "$(cat ls-bare)" &&
	test "$(cat cat-marked)" -le "$(cat cat-bare)" &&
	test "$(cat copy-marked)" -le "$(($(cat copy-bare) + 12))" # for the two directories
EOT

# serves_the_tree: the server that was started last has it, with all attributes.
serves_the_tree () {
	mount_zkfs again &&
	describe again/tree >actual &&
	umount_zkfs again &&
	test_cmp expected actual
}

if test "$TEST_SERVER" = zkfsd
then
	test_expect_success 'the attributes survive a backup and its restore' - <<-\EOT
		"$builddir/zkfsd" --backup backup server/zoo.cfg &&
		write_zoo_cfg restored &&
		"$builddir/zkfsd" --restore backup restored/zoo.cfg &&
		start_zkfsd restored &&
		serves_the_tree
	EOT
else
	test_expect_success 'the attributes survive a migration to zkfsd, and an export back' - <<-\EOT
		umount_zkfs a && umount_zkfs b && stop_server &&
		start_zkfsd server &&
		serves_the_tree &&
		stop_server &&
		write_zoo_cfg exported &&
		"$builddir/zkfsd" --export exported/data server/zoo.cfg &&
		start_apache exported &&
		serves_the_tree
	EOT
fi

test_done
