# shellcheck shell=sh
# The part of day.sh in which the package is upgraded while applications use the mounts.

# use_mount HOST: a command runs under a lock, with an open file, a working directory and a bind mount.
# At SIGUSR1 it uses them all. The test itself watches the directory.
use_mount () {
	at "$1" "mkdir -p /zk/app-$1 /bound && mount --bind /zk/app-$1 /bound && cat >application" <<-\END &&
		cd /bound && exec 3>>open || exit
		trap 'echo "$ZKFS_LOCK_TOKEN" >&3 && sync open && : >relative && : >/bound/absolute' USR1
		echo $$ >/run/application.pid
		while :; do sleep 600 3>&- & wait; done
	END
	at "$1" systemd-run --unit application zkrun lock "/zk/lock-$1" sh /root/application &&
	wait_for 30 "at $1 test -s /run/application.pid" &&
	watch "$1.events" -e create "/proc/$(cat "$hosts/$1/pid")/root/zk/app-$1"
}

# users_of HOST: what must stay the same.
users_of () {
	mount_says "$1" session && mount_says "$1" expired && mount_says "$1" locks_lost &&
	at "$1" "cat /run/zkfs-node.pid /run/application.pid && systemctl is-active application" &&
	at "$1" systemctl show -p MainPID application reader
}

# still_uses_mount HOST: the last event is that of another machine's change.
still_uses_mount () {
	users_of "$1" | test_cmp "$1.users" - &&
	at "$1" 'kill -s USR1 "$(cat /run/application.pid)"' &&
	wait_for 30 "at $1 'cd /zk/app-$1 && test -s open && test -e relative && test -e absolute'" &&
	admin "zkcli -q create /app-$1/remote value" &&
	wait_for 30 "grep 'CREATE .*/remote' $1.events"
}

# runs_new_server HOST
runs_new_server () {
	test_equal /usr/bin/zkfsd "$(at "$1" readlink "/proc/$(mount_says "$1" replica_pid)/exe")"
}

# keeps_mount HOST COMMAND: that command restarts the server alone, and reports the mount.
keeps_mount () {
	at "$1" cat /run/zkfs-node.pid >mount.pid &&
	eval "$2" >said 2>&1 && cat said &&
	test_grep "restart pending: the mount at /zk " said &&
	at "$1" cat /run/zkfs-node.pid | test_cmp mount.pid - &&
	runs_new_server "$1" && all_is_well
}

test_expect_success RELEASED_SOURCE,SYSTEMD,INOTIFYWAIT 'no application notices the upgrade of all nodes from the latest release' - <<\EOT
	secure=--secure && start_over released && each_node 'install_folder $node $node' && begin_writing &&
	install_reader zk1 && at zk1 systemctl enable zkfs-backup.timer &&
	each_node 'use_mount $node && users_of $node >$node.users' &&
	each_node 'keeps_mount $node "operate Upgrade 1 $node"' &&
	each_node 'still_uses_mount $node && server_is_confined $node' &&
	reader_runs zk1 && at zk1 systemctl is-active zkfs-backup-due.timer &&
	at zk1 "zkrun lock /zk/new-zkrun true"
EOT

test_expect_success RELEASED_SOURCE,SYSTEMD,INOTIFYWAIT 'a restart brings the new mount, which reports the next upgrade' - <<\EOT
	each_node 'at $node "systemctl stop application && umount /bound"' &&
	test_equal yes "$(mount_says zk1 restart_pending)" &&
	operate Upgrade 2 && runs_installed_programs zk1 && reader_runs zk1 &&
	mount_says zk1 version && ! mount_says zk1 restart_pending &&
	keeps_mount zk1 'at zk1 "dpkg -i zkfs_*.deb"' &&
	test_equal yes "$(mount_says zk1 restart_pending)"
EOT

test_expect_success RELEASED_SOURCE,SYSTEMD,INOTIFYWAIT 'the package obeys policy-rc.d, and a downgrade keeps the mount' - <<\EOT
	server=$(mount_says zk1 replica_pid) &&
	at zk1 "printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d" &&
	at zk1 "dpkg -i zkfs_*.deb && rm /usr/sbin/policy-rc.d" &&
	test_equal "$server" "$(mount_says zk1 replica_pid)" &&
	keeps_mount zk1 'at zk1 dpkg -i released.deb'
EOT

test_expect_success RELEASED_SOURCE,SYSTEMD 'a node that runs from its folder keeps its mount too' - <<\EOT
	secure= && start_over released && each_node 'start_in_place $node' && begin_writing &&
	session=$(mount_says zk1 session) &&
	at zk1 "dpkg -i zkfs_*.deb" >said && test_grep "restart pending: the mount at /zk " said &&
	runs_new_server zk1 && all_is_well &&
	test_equal "$session" "$(mount_says zk1 session)"
EOT
