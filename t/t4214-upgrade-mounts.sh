#!/bin/sh
test_description='a rolling upgrade from the latest release under load, with mounts of both versions, loses nothing'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO,FUSE,RELEASED
. "$srcdir/t/lib/zkrun.sh"

# write_through MOUNT: until the file "enough" exists, creates a file and appends a line to a log that
# both mounts share. What succeeded is listed in MOUNT.files and MOUNT.lines. tee checks its close.
write_through () {
	set +x
	number=0
	until test -e enough
	do
		number=$((number + 1))
		name=$1-$number
		if echo "$name" | tee "$1/files/$name" >/dev/null
		then
			echo "$name" >>"$1.files"
		fi
		if echo "$name" | tee -a "$1/log" >/dev/null
		then
			echo "$name" >>"$1.lines"
		fi
	done
}

# both_write: each mount completes five more creates and appends.
both_write () {
	for list in old.files old.lines new.files new.lines
	do
		wait_for 60 "test \$(wc -l <$list) -ge $(($(wc -l <$list) + 5))" || return 1
	done
}

# has_all MOUNT: it shows every write that succeeded, and each mount's lines in their order.
has_all () {
	sync "$1" &&
	cat old.files new.files >expected &&
	(cd "$1/files" && xargs cat) <expected >actual &&
	test_cmp expected actual &&
	grep -Fx -f new.lines "$1/log" >actual &&
	test_cmp new.lines actual &&
	grep -Fx -f old.lines "$1/log" >actual &&
	test_cmp old.lines actual
}

test_expect_success 'released servers, with a released mount, a new mount and sessions that write' - <<\EOT
	make_ensemble 3 maxSessionTimeout=30000 &&
	start_member released 1 2 3 &&
	servers=$(echo $hosts | tr ' ' ,) &&
	(builddir=$release_dir && mount_zkfs old timeout=30 "$servers") &&
	mount_zkfs new timeout=30 "$servers" &&
	mkdir old/files && : >old/log && : >old/lock &&
	: >old/.ephemeral/old-member && : >new/.ephemeral/new-member &&
	sync new &&
	{ flock -F old/lock sh -c ': >locked; exec sleep 600' & } && holder=$! &&
	wait_for 20 'test -e locked' &&
	mkdir leased && launch leased env ME=leased zkrun lock old/lease idle && runs leased &&
	old_session=$(status_of old session) &&
	touch old.files old.lines new.files new.lines &&
	{ write_through old 2>old.errors & } && old_writer=$! &&
	{ write_through new 2>new.errors & } && new_writer=$! &&
	start_load 2 &&
	both_write
EOT

test_expect_success 'both mounts write after each step: a follower stops, one is killed, the leader stops' - <<\EOT
	was=$(leader) &&
	set -- TERM KILL TERM &&
	for member in $(all_but "$was") "$was"
	do
		stop_member "$member" "$1" &&
		shift &&
		start_member zkfsd "$member" &&
		both_write || return 1
	done
EOT

test_expect_success 'no acknowledged write is lost, and the members have the same tree' - <<\EOT
	: >enough &&
	wait $old_writer $new_writer &&
	end_load &&
	test_equal 0 "$(loaded expired)" &&
	prove_load &&
	no_mismatch &&
	has_all old &&
	has_all new
EOT

test_expect_success 'the sessions of both mounts and their ephemerals have survived' - <<\EOT
	test -e new/old-member && test -e old/new-member &&
	test_equal "$old_session" "$(status_of old session)"
EOT

# zkrun stops its command as soon as the lease is about to run out.
test_expect_success 'the released mount has kept its locks: a flock, and the lease of zkrun' - <<\EOT
	test_equal 0 "$(status_of old locks_lost)" &&
	test_status 75 flock -n -E 75 new/lock true &&
	test_status 75 flock -n -E 75 new/lease true &&
	alive "$(cat leased/command)" && test_cmp /dev/null leased/log &&
	tell leased TERM && ends leased 143 && flock -w 20 new/lease true &&
	kill $holder && ! wait $holder && flock -w 20 new/lock true
EOT

test_expect_success 'everything is on disk after kill -9 of all members' - <<\EOT
	kill_member 1 && kill_member 2 && kill_member 3 &&
	start_member zkfsd 1 2 3 &&
	prove_load &&
	mount_zkfs fresh '' "$servers" &&
	has_all fresh &&
	umount_zkfs old && umount_zkfs new && umount_zkfs fresh &&
	stop_ensemble
EOT

test_done
