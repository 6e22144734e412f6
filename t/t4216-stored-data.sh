#!/bin/sh
test_description='the data of every release opens whole: a tree, a log, a history, a backup and an ensemble'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/stored.sh"
test_in_own_network

# has_history NAME: the past and the log are those of the release. The erased values stay hidden,
# and their records stop no walk of a client without a login.
has_history () {
	stored "$1" show "/zookeeper/at/$(cat expected/moment)" >actual &&
	test_cmp expected/past actual &&
	show_changes >actual &&
	test_cmp expected/changes actual &&
	test_fails_with "was erased" as super get "/zookeeper/at/$(cat expected/moment)/files/secret" &&
	test_fails_with "was erased" as super get "/zookeeper/at/$(cat expected/moment)/private/name" &&
	cli ls -R /zookeeper
}

# is_whole NAME: this zkfsd starts on that data of the release $old, and finds all of it.
is_whole () {
	zkfsd --verify "$1/zoo.cfg" &&
	start_zkfsd "$1" &&
	serves_tree "$1" tree &&
	{ ! is_since 1.0.0 "$old" || has_history "$1"; } &&
	! grep -E ' (ERROR|FATAL) |is a copy|discarded' "$1/log"
}

# ensemble_is_whole: its members start together, and all of them have the tree. The probe
# asks the leader, which checks a quota against the writes that it has applied itself.
ensemble_is_whole () {
	members='1 2 3' &&
	start_member zkfsd 1 2 3 &&
	serves_tree 1 ensemble && serves_tree 2 ensemble && serves_tree 3 ensemble &&
	stored "$(leader)" probe /logged expected/ensemble.session &&
	never_a_mismatch
}

for old in $releases
do
	test_expect_success "$old: a server that was killed has its tree, its log and its sessions" '
		test_when_finished kill_servers &&
		unpack $old expected killed &&
		is_whole killed &&
		stored killed probe /written expected/written.session &&
		stored killed probe /logged expected/logged.session
	'

	test_expect_success "$old: a server that has stopped has them too, also after the next start" '
		test_when_finished kill_servers &&
		unpack $old stopped &&
		is_whole stopped && stop_zkfsd stopped && is_whole stopped &&
		stored stopped probe /logged expected/logged.session
	'

	! is_since 1.0.0 "$old" ||
	test_expect_success FUSE "$old: a mount shows the stored attributes, now and in the past" '
		test_when_finished kill_servers &&
		unpack $old killed && start_zkfsd killed &&
		mount_for_now m &&
		show_files m/files >actual &&
		test_cmp expected/files actual &&
		chmod 700 m/files/changed/bin/run && echo again >>m/files/changed/bin/run &&
		show_files "m/.zkfs/at/$(cat expected/moment)/files/changed" >actual &&
		test_cmp expected/past-files actual
	'

	! is_since 0.1.0 "$old" ||
	test_expect_success "$old: a backup is restored" '
		test_when_finished kill_servers &&
		unpack_copy $old backup stopped && wipe stopped &&
		zkfsd --verify backup &&
		zkfsd --restore backup stopped/zoo.cfg &&
		start_zkfsd stopped &&
		if is_since 1.0.0 $old
		then
			serves_tree stopped backup
		else
			serves_restored_tree stopped backup
		fi
	'

	test_expect_success "$old: the members of an ensemble are upgraded together" '
		test_when_finished kill_servers &&
		unpack $old 1 2 3 &&
		ensemble_is_whole &&
		! grep "copied or moved" [123]/log
	'

	! is_since 1.3.0 "$old" ||
	test_expect_success BIRTH_TIME "$old: so they are if all of them have moved to new disks" '
		test_when_finished kill_servers &&
		unpack_copy $old 1 2 3 &&
		ensemble_is_whole &&
		says 1 "copied or moved" && says 2 "copied or moved" && says 3 "copied or moved"
	'
done

test_expect_success RELEASED 'after a downgrade, the latest release serves the tree and the history again' '
	test_when_finished kill_servers &&
	unpack $release expected killed && start_zkfsd killed &&
	zk set /files/moved again &&
	stored killed show / >expected/tree && show_changes >expected/changes &&
	stop_zkfsd killed &&
	start_member released killed &&
	serves_tree killed tree && has_history killed
'

test_done
