#!/bin/sh
test_description='a running mount takes the server of the next release, or of the previous one (fs/server/child.h)'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE,INOTIFYWAIT,OPENSSL
. "$srcdir/t/lib/zkrun.sh"

nodes='2 3 4'

# install_programs this|released: replaces the files in usr, as a package would.
install_programs () {
	mkdir -p usr new &&
	if test "$1" = this
	then
		cp "$builddir/zkfs" "$builddir/zkfsd" "$srcdir/scripts/zkServer.sh" "$srcdir/scripts/zkEnv.sh" new
	else
		cp "$release_dir/zkfs" "$release_dir/zkfsd" new &&
		git -C "$srcdir" archive "$release_commit:scripts" zkServer.sh zkEnv.sh | tar -C new -x
	fi &&
	mv new/* usr
}

# start_nodes: in the background, with TLS only, and with a setting that zkEnv.sh has to read.
start_nodes () {
	free_port && secure=$ret_port && free_port && quorum=$ret_port && free_port &&
	for n in $nodes
	do
		echo "server.$n=127.0.0.$n:$quorum:$ret_port" || return 1
	done >servers.cfg &&
	for n in $nodes
	do
		rm -rf "$n" &&
		write_zoo_cfg "$n" "secureClientPort=$secure" "secureClientPortAddress=127.0.0.$n" \
			maxSessionTimeout=30000 "$(cat servers.cfg)" "$(tls_lines)" &&
		sed -i /^clientPort=/d "$n/zoo.cfg" && echo "$n" >"$n/data/myid" &&
		echo "SERVER_JVMFLAGS=-Dzookeeper.audit.enable=true ZOO_LOG_DIR=$PWD/$n ZOO_LOG_FILE=log" >"$n/java.env" &&
		(builddir=$PWD/usr && mount_in_background "m$n" "timeout=30,stale,bg,$tls" "$n/zoo.cfg") || return 1
	done &&
	wait_for 60 'sync m2 m3 m4'
}

# runs_installed_server MOUNT
runs_installed_server () {
	test "/proc/$(status_of "$1" replica_pid)/exe" -ef usr/zkfsd
}

restart_servers () {
	for n in $nodes
	do
		! runs_installed_server "m$n" &&
		usr/zkServer.sh restart "$PWD/$n/zoo.cfg" && runs_installed_server "m$n" &&
		wait_for 60 "sync m$n && status_of m$n server | grep ^127.0.0.1:" || return 1
	done
}

sessions () {
	grep -h ^session m2/.zkfs/status m3/.zkfs/status m4/.zkfs/status
}

test_expect_success 'certificates' - <<\EOT
	make_authority && make_certificate server IP:127.0.0.2,IP:127.0.0.3,IP:127.0.0.4 &&
	make_certificate alice && tls=tls,ca=$PWD/tls/ca.pem,cert=$PWD/tls/alice.pem
EOT

test_expect_success 'the status has the version, and says when the program has been replaced' - <<\EOT
	install_programs this && (builddir=$PWD/usr && mount_zkfs own '' own-data/) &&
	test_equal "$(zkfs --version | sed 's/^zkfs \([^ ]*\) (\([^,]*\),.*/\1-\2/')" "$(status_of own version)" &&
	test_equal '' "$(status_of own restart_pending)" &&
	install_programs this &&
	test_equal yes "$(status_of own restart_pending)" &&
	"$srcdir/scripts/after-upgrade" --report >said 2>errors && test ! -s errors && test_grep "restart pending: the mount at $PWD/own " said &&
	umount_zkfs own && (builddir=$PWD/usr && mount_zkfs own '' own-data/) &&
	test_equal '' "$(status_of own restart_pending)" &&
	"$srcdir/scripts/after-upgrade" --report >said && ! grep "$PWD/own " said
EOT

test_expect_success ROOT 'the report names a mount point with any characters, and no dead mount' - <<\EOT
	name=$(printf 'caf\303\251 \\1') && mkdir "$name" && mount --bind own "$name" &&
	test_when_finished 'umount "$name"' && install_programs this &&
	(builddir=$PWD/usr && mount_zkfs dead '' dead-data/) && kill_mount dead && test_when_finished 'umount dead' &&
	"$srcdir/scripts/after-upgrade" --report >said && grep -F "at $PWD/$name runs" said && ! grep "$PWD/dead" said
EOT

# upgrade_unit USER: after-upgrade finds a unit with that User=, whose main process is the mount "own".
upgrade_unit () {
	mkdir -p unit && : >unit/zoo.cfg && : >unit/calls &&
	cat >unit/systemctl <<-END &&
		#!/bin/sh
		case \$* in
		list-units*) echo zkfs-node.service ;;
		*ExecStart*) echo "{ path=$PWD/unit/start ; }" ;;
		*MainPID*) echo $(mount_pid own) ;;
		*User*) echo $1 ;;
		try-restart*) echo node >>"$PWD/unit/calls" ;;
		esac
	END
	printf '#!/bin/sh\necho server >>"%s"\n' "$PWD/unit/calls" >unit/zkServer.sh &&
	echo "#!/bin/sh" | tee unit/zkfsd >unit/zkEnv.sh &&
	chmod +x unit/systemctl unit/zkServer.sh unit/zkfsd &&
	PATH=$PWD/unit:$PATH unshare -m sh -ec 'mount -n -t tmpfs none /run; mkdir -p /run/systemd/system
		test ! -e "$1" || mount -n --bind /dev/null "$1"; "$0"' \
		"$srcdir/scripts/after-upgrade" /usr/sbin/policy-rc.d
}

test_expect_success ROOT,MOUNT_NAMESPACE,TMPFS "an upgrade keeps the mount, unless it is not the unit's user's" - <<\EOT
	upgrade_unit '' && test_equal server "$(cat unit/calls)" &&
	upgrade_unit nobody && test_equal node "$(cat unit/calls)"
EOT

test_expect_success 'a planned restart of the server is no error' - <<\EOT
	kill "$(status_of own replica_pid)" &&
	wait_for 20 'grep "INFO replica: it exited with status 0; restarting" own.log' &&
	wait_for 20 'sync own' && ! grep ERROR own.log &&
	umount_zkfs own
EOT

for step in 'released this' 'this released'
do
	from=${step% *} to=${step#* }
	name="from $from to $to programs: the mount"

	test_expect_success RELEASED,RELEASED_SOURCE "$name keeps its session, files, locks and watches" - <<-\EOT
		install_programs $from && start_nodes && sessions >before &&
		mkdir m2/dir && echo old >m2/open && : >m2/.ephemeral/mine && sync m3 m4 &&
		exec 5<>m3/open && test_when_finished 'exec 5<&-' &&
		watch events m4/dir &&
		spawn a lock m2/lock idle && runs a && spawn b lock m3/lock idle &&
		wait_for 20 'grep ^waiting m3/.zkfs/locks' &&
		install_programs $to && restart_servers &&
		sessions | test_cmp before - && test -e m4/mine &&
		alive "$(cat a/command)" && test ! -e b/command && tell a TERM && runs b &&
		echo new >&5 && sync m3/open && sync m2 && test_equal new "$(cat m2/open)" &&
		: >m2/dir/file && wait_for 20 'grep "CREATE m4/dir/file" events'
	EOT

	test_expect_success RELEASED,RELEASED_SOURCE "$name keeps the log, and reads without a quorum" - <<-\EOT
		echo last >m4/logged && wait_for 20 'grep "INFO audit: .*znode=/logged" 4/log' &&
		! grep 'DEBUG \(zab\|server\|node\|peers\)' 4/log && kill -s USR1 "$(mount_pid m4)" &&
		sync m4 && for n in 2 3
		do
			wait_for 60 "usr/zkServer.sh stop $PWD/$n/zoo.cfg" && ! is_mounted "m$n" || return 1
		done &&
		wait_for 60 'status_of m4 stale_source | grep "^127"' && test_equal last "$(cat m4/logged)" &&
		wait_for 20 'grep "DEBUG \(zab\|server\|node\|peers\)" 4/log' &&
		umount_zkfs m4
	EOT

	test_expect_success RELEASED,RELEASED_SOURCE "$name keeps a data directory mounted" - <<-\EOT
		rm -rf data && install_programs $from &&
		(builddir=$PWD/usr && mount_zkfs e timeout=30 data/) && : >e/.ephemeral/mine &&
		install_programs $to && kill "$(status_of e replica_pid)" &&
		wait_for 30 'runs_installed_server e && sync e' && test -e e/mine &&
		umount_zkfs e
	EOT
done

test_done
