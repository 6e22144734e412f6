#!/bin/sh
test_description='a rolling upgrade from a release under load, with mounts of both versions, loses nothing'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO,FUSE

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

# has_all MOUNT: it shows every write that succeeded, and each mount's lines in their order. Only
# the new mount promises to append a line exactly once when a reply is lost.
has_all () {
	sync "$1" &&
	cat old.files new.files >expected &&
	(cd "$1/files" && xargs cat) <expected >actual &&
	test_cmp expected actual &&
	grep -Fx -f new.lines "$1/log" >actual &&
	test_cmp new.lines actual &&
	grep -Fx -f old.lines "$1/log" | uniq >actual &&
	test_cmp old.lines actual
}

for release in $(releases_after 0.1.0-first)
do
	use_release "$release"

	test_expect_success RELEASED "$release: released servers, with a released mount, a new mount and sessions that write" - <<-\EOT
		rm -rf 1 2 3 enough locked ./*.files ./*.lines &&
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
		touch old.files old.lines new.files new.lines &&
		{ write_through old 2>old.errors & } && old_writer=$! &&
		{ write_through new 2>new.errors & } && new_writer=$! &&
		start_load 2 &&
		both_write
	EOT

	test_expect_success RELEASED "$release: both mounts write after each step: a follower stops, one is killed, the leader stops" - <<-\EOT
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

	test_expect_success RELEASED "$release: no acknowledged write is lost, and the members have the same tree" - <<-\EOT
		: >enough &&
		wait $old_writer $new_writer &&
		end_load &&
		test_equal 0 "$(loaded expired)" &&
		prove_load &&
		no_mismatch &&
		has_all old &&
		has_all new
	EOT

	test_expect_success RELEASED "$release: the sessions of both mounts, their ephemerals and a lock have survived" - <<-\EOT
		test -e new/old-member && test -e old/new-member &&
		test_status 75 flock -n -E 75 new/lock true
	EOT

	test_expect_success RELEASED "$release: everything is on disk after kill -9 of all members" - <<-\EOT
		kill_member 1 && kill_member 2 && kill_member 3 &&
		start_member zkfsd 1 2 3 &&
		prove_load &&
		mount_zkfs fresh '' "$servers" &&
		has_all fresh &&
		kill $holder && ! wait $holder &&
		umount_zkfs old && umount_zkfs new && umount_zkfs fresh &&
		stop_ensemble
	EOT
done

test_done
