#!/bin/sh
test_description='runAs: a server that root starts becomes another user, and confines itself'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"

prereq_SETPRIV () { needs_program setpriv; }
prereq_CURL () { needs_program curl; }

prereq_LANDLOCK () {
	"$PYTHON" -c 'import ctypes, sys; sys.exit(ctypes.CDLL(None).syscall(444, None, None, 1) < 2)' ||
		{ echo "no Landlock"; return 1; }
}

test_skip_file_without ROOT,KAZOO,SETPRIV,MOUNT_NAMESPACE,TMPFS

# The test's own directory may be closed to other users, so the server's files are in /mnt.
cfg=/mnt/zoo.cfg data=/mnt/lib/data

as_user () {
	as_uid=$(id -u "$1") &&
	shift &&
	setpriv --reuid "$as_uid" --regid "$as_uid" --clear-groups "$@"
}

field () {
	sed -n "s/^$2:[ 	]*//p" /proc/"$1"/task/*/status | xargs -n 1 | sort -u | xargs
}

is_unprivileged () {
	test_equal "$(id -u nobody) $(id -g nobody) $(id -G nobody) 1 0027 0000000000000000" \
		"$(for name in Uid Gid Groups NoNewPrivs Umask 'Cap...'; do field "$1" "$name"; done | xargs)"
}

user_owns_all () {
	test_equal '' "$(find $data /mnt/txlog ! -user nobody)"
}

test_expect_success '--check accepts missing directories, and creates none' - <<\EOT
	mount -n -t tmpfs -o mode=755 none /mnt &&
	free_port && http=$ret_port &&
	write_zoo_cfg server runAs=nobody dataLogDir=/mnt/txlog "DigestAuthenticationProvider.superDigest=$super" \
		admin.rateLimiterIntervalInMS=0 &&
	sed -i "s,^dataDir=.*,dataDir=$data,; s/^admin.enableServer.*/admin.serverPort=$http/" server/zoo.cfg &&
	install -m 644 server/zoo.cfg $cfg &&
	install "$builddir/zkfsd" /mnt &&
	zkfsd --check $cfg >said &&
	test_grep '^runAs=nobody' said &&
	test ! -e /mnt/lib
EOT

test_expect_success 'an unknown user, a third user and datadir.autocreate=false are refused' - <<\EOT
	sed s/=nobody/=no-such-user/ $cfg >other.cfg &&
	refused 2 "no user 'no-such-user'" /mnt/zkfsd -f other.cfg &&
	test_fails_with 'as root or as nobody' as_user daemon /mnt/zkfsd -f $cfg &&
	sed '$a datadir.autocreate=false' $cfg >other.cfg &&
	refused 2 'has no server data' /mnt/zkfsd -f other.cfg &&
	test ! -e /mnt/lib
EOT

test_expect_success 'the server gets its directories, and no thread has a privilege' - <<\EOT
	start_zkfsd &&
	zk create /kept value &&
	is_unprivileged "$server_pid" &&
	test_equal '750 750' "$(stat -c %a $data /mnt/txlog | xargs)" &&
	zkfsd --status $cfg &&
	user_owns_all
EOT

test_expect_success CURL 'a snapshot and a restore over HTTP work' - <<\EOT
	set -- curl -fsS --noproxy '*' -m 60 -H 'Authorization: digest super:secret' &&
	"$@" -o snapshot "http://127.0.0.1:$http/commands/snapshot?streaming=true" &&
	"$@" -H 'Content-Type: application/octet-stream' --data-binary @snapshot \
		"http://127.0.0.1:$http/commands/restore" &&
	wait_for 30 'zk get /kept'
EOT

test_expect_success "root's commands use root's directories, and leave only files of the user" - <<\EOT
	mkdir -m 700 private &&
	zkfsd --backup private/backup $cfg &&
	zk set /kept value &&
	zkfsd --backup private/past --at "$(four_letter "$server_port" srvr | sed -n 's/^Zxid: //p')" $cfg &&
	stop_zkfsd &&
	chown -R root: private &&
	for command in --verify --recover '--export private/export' '--restore private/backup'
	do
		zkfsd $command $cfg && user_owns_all || return 1
	done &&
	for command in '--import private/export' '--restore private/backup'
	do
		rm -r /mnt/lib /mnt/txlog &&
		zkfsd $command $cfg &&
		user_owns_all &&
		start_zkfsd &&
		test_equal value "$(zk get /kept)" &&
		stop_zkfsd || return 1
	done
EOT

test_expect_success 'a wrong owner is reported with a command that mends it' - <<\EOT
	for file in $data $data/zkfs-1/state.db /mnt/txlog/zkfs-1
	do
		chown root: $file &&
		test_status 2 zkfsd -f $cfg 2>said &&
		test_grep "$file belongs to user 0" said &&
		sed -n 's/^zkfsd: .*run: //p' said | sh &&
		zkfsd --check $cfg || return 1
	done
EOT

test_expect_success 'a dataLogDir that is a link in dataDir is refused with the remedy' - <<\EOT
	ln -s /mnt/txlog $data/link &&
	test_when_finished "rm $data/link" &&
	sed "s,^dataLogDir=.*,dataLogDir=$data/link," $cfg >other.cfg &&
	test_fails_with 'set dataLogDir=/mnt/txlog' zkfsd --check other.cfg
EOT

test_expect_success LANDLOCK 'the server writes nowhere else, whoever starts it' - <<\EOT
	mv $data/zkfs-1 /mnt/elsewhere &&
	ln -s /mnt/elsewhere $data/zkfs-1 &&
	test_status 2 zkfsd -f $cfg &&
	test_status 2 as_user nobody timeout 60 /mnt/zkfsd -f $cfg &&
	rm $data/zkfs-1 &&
	mv /mnt/elsewhere $data/zkfs-1
EOT

test_expect_success 'a server in the background writes its log and pid file' - <<\EOT
	for start in root:/mnt/pid root:$data/pid nobody:$data/pid
	do
		as_user "${start%:*}" env ZOO_LOG_DIR=/mnt/logs ZOO_LOG_FILE=log /mnt/zkfsd --pid-file "${start#*:}" $cfg &&
		cp "${start#*:}" server/pid &&
		stop_zkfsd &&
		test ! -s "${start#*:}" &&
		test_grep 'shut down cleanly' /mnt/logs/log &&
		rm /mnt/logs/log || return 1
	done
EOT

test_expect_success "zkServer.sh signals only the user's own process for the user's pid file" - <<\EOT
	set -- env ZKFSD=/mnt/zkfsd ZOO_LOG_DIR=/mnt/logs "$srcdir/scripts/zkServer.sh" &&
	mkdir bystander && launch bystander tail -f /dev/null &&
	install -o nobody bystander/pid $data/zookeeper_server.pid &&
	"$@" stop $cfg &&
	kill "$(cat bystander/pid)" &&
	"$@" start $cfg &&
	cp $data/zookeeper_server.pid server/pid &&
	"$@" stop $cfg &&
	! zkfsd --status $cfg
EOT

test_expect_success FUSE "a node logs to a directory of root's, and restarts its server" - <<\EOT
	export ZOO_LOG_DIR="$PWD/private/logs" ZOO_LOG_FILE=log &&
	mount_for_now mnt stale $cfg &&
	test_equal "$(mount_pid mnt)" "$(cat $data/zookeeper_server.pid)" &&
	kill -s KILL "$(status_of mnt replica_pid)" &&
	wait_for 30 'grep "was restarted" private/logs/log' &&
	is_unprivileged "$(status_of mnt replica_pid)" &&
	wait_for 30 'echo new >mnt/kept'
EOT

test_expect_success FUSE 'a node follows no link in dataDir' - <<\EOT
	mkdir /mnt/roots && echo untouched >/mnt/roots/log &&
	ln -s /mnt/roots $data/logs &&
	for link in 'ln -sf' 'ln -f'
	do
		for ZOO_LOG_DIR in $data $data/logs
		do
			$link /mnt/roots/log $data/log &&
			$link /mnt/roots/log $data/zookeeper_server.pid &&
			mount_in_background mnt '' $cfg &&
			umount_zkfs mnt &&
			test_equal untouched "$(cat /mnt/roots/log)" &&
			rm $data/log $data/zookeeper_server.pid || return 1
		done
	done
EOT

test_expect_success FUSE "without runAs, a node follows links in a user's directory" - <<\EOT
	sed /^runAs/d $cfg >other.cfg &&
	export ZOO_LOG_DIR=$data/logs ZOOPIDFILE=$data/logs/pid &&
	mount_for_now mnt '' "$PWD/other.cfg" &&
	test_equal "$(mount_pid mnt)" "$(cat /mnt/roots/pid)" &&
	wait_for 30 'grep -v untouched /mnt/roots/log'
EOT

test_done
