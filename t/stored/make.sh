#!/bin/sh
# t/stored/make.sh RELEASE: runs the zkfsd and the zkfs of that release, and packs what they have
# stored into t/stored/RELEASE.tar.xz, for t4212, t4216 and lib/day.sh. Run it as root in a build
# directory, after scripts/build-release RELEASE. Never replace an archive to make a test pass.
#
#	killed/		a single server with a dataLogDir, killed in the middle of many creates;
#			/logged and /cut are only in its log, and from 1.0.0 on it has a history
#	stopped/	the same, after the release has started there again, and has stopped
#	backup/		a backup of it, from 0.1.0 on
#	1/ 2/ 3/	an ensemble, from 0.1.0 on after a reconfig: 1 lags, 2 was killed, 3 has stopped
#	nodes/		the folders of zkfs-init for the hosts zk1 to zk3, from 1.0.0 on
#	expected/	what the release itself has answered:
#		tree, backup, ensemble		every znode
#		*.session			the sessions that are still open
#		files				/files, in a mount with the option posix
#		moment, past, past-files	a zxid, and the znodes and files of that time
#		changes				the log of /files
#
# Nothing in it expires within 30 years. In a zoo.cfg, @DIR@ stands for its directory.
test_description='a release writes its data for t/stored'
test -n "${STORED_RELEASE-}" || { export STORED_RELEASE="${1:?usage: $0 RELEASE}" && shift; }
: "${srcdir:=$(cd "$(dirname "$0")/../.." && pwd)}"
TEST_PORT_BASE=2181
. "$srcdir/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/stored.sh"
test_in_own_network

release=$STORED_RELEASE
release_commit=$(commit_of "$release")
release_dir=$srcdir/build/released/$release_commit
TEST_FLAGS=${TEST_FLAGS}i

since () {
	is_since "$1" "$release"
}

settings="$super_digest maxSessionTimeout=3600000 extendedTypesEnabled=true"
features=
if since 0.1.0
then
	settings="$settings enforceQuota=true reconfigEnabled=true"
	features=quotas
fi
! since 1.0.0 || settings="$settings history.retain=36500d history.maxBytes=4M"
! since 1.1.0 || features="$features keeper"

mount_released () {
	(builddir=$release_dir && mount_zkfs m posix)
}

# The removal of a large znode seals a file of the history.
store_files () {
	mount_released &&
	make_sample sample && mkdir m/files && cp -a sample m/files/kept && cp -a sample m/files/changed &&
	echo hunter2 >m/files/secret &&
	as alice create /private x auth::cdrwa && as alice create /private/name hunter2 &&
	now >expected/moment &&
	echo more >>m/files/changed/bin/run && chmod 600 m/files/changed/etc/readonly &&
	mv m/files/changed/etc/nothing m/files/moved && rm -r m/files/changed/etc m/files/secret &&
	stored server add /large 300000 && zk delete /large && as alice deleteall /private &&
	umount_zkfs m &&
	as super erase /files/secret && as super erase /private/name &&
	wait_for 60 '! grep -l hunter2 server/data/zkfs-1/history.*'
}

record_files () {
	moment=$(cat expected/moment) &&
	stored server show "/zookeeper/at/$moment" >expected/past &&
	show_changes >expected/changes &&
	mount_released &&
	show_files m/files >expected/files &&
	show_files "m/.zkfs/at/$moment/files/changed" >expected/past-files &&
	umount_zkfs m &&
	test "$(ls server/data/zkfs-1/history.* | wc -l)" -gt 1
}

# Release 0.1.0 has no --restore.
store_backup () {
	"$release_dir/zkfsd" --backup backup server/zoo.cfg &&
	cp -a backup backup-copy && write_zoo_cfg restored $settings &&
	if since 1.0.0
	then
		"$release_dir/zkfsd" --restore backup-copy restored/zoo.cfg
	else
		mv backup-copy/zkfs-1 restored/data
	fi &&
	start_member released restored && stored restored show / >expected/backup && stop_member restored
}

test_expect_success 'a server writes a tree, files, a history and a backup' '
	prereq_RELEASED && mkdir expected &&
	write_zoo_cfg server $settings "dataLogDir=$PWD/server/txlog" &&
	start_member released server && server_addr=$(address_of server) &&
	stored server fill /written $features >expected/written.session &&
	stored server add /written/large 600000 &&
	{ ! since 1.0.0 || store_files; } &&
	{ ! since 0.1.0 || store_backup; }
'

test_expect_success 'it is killed while its log is ahead of its tree' - <<\EOT
	zk set /written last && wait_for 30 'tree_is_written server' &&
	stored server cut "$(cat server/pid)" $features >expected/logged.session &&
	! wait "$(cat server/pid)" &&
	cp -a server killed && cp -a server examined &&
	test_equal 0 "$(sqlite3 examined/data/zkfs-1/tree.*.db "select count(*) from znode where path = '/logged'")"
EOT

test_expect_success 'the release says what that data holds, and stops' '
	start_member released server && zk exists /cut/20 &&
	stored server show / >expected/tree &&
	{ ! since 1.0.0 || record_files; } &&
	stop_member server && mv server stopped
'

test_expect_success 'an ensemble writes, and its members end in different ways' '
	client_parts=yes make_ensemble 3 $settings &&
	start_member released 1 2 3 && server_addr=$(address_of 3) &&
	stored 3 fill /written $features >/dev/null &&
	if since 0.1.0
	then
		as super reconfig -add "4=127.0.0.1:2888:3888:observer;127.0.0.1:2180" &&
		as super reconfig -remove 4
	fi &&
	stored 1 show /written >/dev/null && stop_member 1 && wait_for_modes 2 3 &&
	stored 3 fill /logged $features >expected/ensemble.session &&
	stored 3 show / >expected/ensemble && serves_tree 2 ensemble &&
	kill_member 2 && stop_member 3
'

test_expect_success 'zkfs-init makes the folders of three nodes' '
	if since 1.0.0
	then
		git -C "$srcdir" show "$release_commit:scripts/zkfs-init" >init &&
		sh init $(grep -o -m 1 -e --open init) --target /srv nodes zk1 zk2 zk3
	fi
'

test_expect_success 'the archive has no path of this machine' '
	for name in killed stopped 1 2 3
	do
		sed -i "s,$PWD/[^/]*,@DIR@," $name/zoo.cfg &&
		rm -f $name/log $name/pid $name/kind $name/*_port $name/zoo.cfg.bak || return 1
	done &&
	parts=$(ls -d expected killed stopped backup 1 2 3 nodes 2>/dev/null || :) &&
	! grep -rlF -e "$PWD" -e "$srcdir" $parts &&
	tar -c --sort=name --owner=0 --group=0 --numeric-owner $parts | xz --lzma2=preset=9e,dict=16MiB >archive &&
	mv archive "$srcdir/t/stored/$release.tar.xz"
'

test_done
