# shellcheck shell=sh
# An operator's day: the README's "Three nodes", and then the procedures of zkfsd-operations(7),
# exactly as printed, while a client writes. t0022 runs it with systemd and the package, and t4391
# without them. They define:
#	prereq_SYSTEMD
#	provide HOST [released]	boot a new host with this version, or with the latest release
#	come_back HOST		what it takes until the node runs after a boot or a crash

. "$srcdir/t/lib/day-start.sh"

test_expect_success SYSTEMD,INOTIFYWAIT "locks and inotify work within the unit's limits" - <<\EOT
	root=/proc/$(cat "$hosts/zk1/pid")/root &&
	at zk2 "mkdir /zk/watched && touch /zk/lock" &&
	at zk1 "sync /zk" &&
	{ inotifywait -t 60 -e create "$root/zk/watched" >event 2>watching & } &&
	wait_for 20 "grep established watching" &&
	at zk2 touch /zk/watched/new &&
	wait $! &&
	test_grep "CREATE new" event &&
	test_status 7 flock "$root/zk/lock" bin/ssh zk2 flock -n -E 7 /zk/lock true
EOT

. "$srcdir/t/lib/day-services.sh"

# The pattern leaves out zkfs-backup and zkfs-generator, which systemd runs at any time.
node_processes='zkfs|zkfsd|zkfs-notifier|zkfs-inval'

test_expect_success 'a node ignores SIGHUP' - <<\EOT
	at zk2 "pgrep -x '$node_processes' && pkill -HUP -x '$node_processes'" >before &&
	all_is_well &&
	at zk2 "pgrep -x '$node_processes'" | test_cmp before -
EOT

ask_prometheus () {
	admin "curl -sSfG http://127.0.0.1:9090/api/v1/$1"
}

prereq_PROMETHEUS () { needs_program prometheus; }

test_expect_success PROMETHEUS 'Prometheus has all targets up, and no alert' - <<\EOT
	{ admin "echo \$\$ >../prometheus.pid; exec $(example "Monitor with Prometheus" | cut -c 3-)" 2>prometheus.log & } &&
	test_when_finished 'kill "$(cat prometheus.pid)"' &&
	wait_for 90 'ask_prometheus "query -d query=sum\(up*zkfs_has_leader\)" | grep -F "\"3\"]"' &&
	ask_prometheus rules >before &&
	wait_for 60 'ask_prometheus rules >rules && ! cmp before rules && ! grep -e unknown\" -e pending -e firing rules' &&
	test_grep ZkfsEnsembleNotServing rules
EOT

test_expect_success 'a stopped node refuses writes, and start brings back its mount' - <<\EOT
	at zk2 zkServer.sh stop &&
	test_status 1 at zk2 pgrep zkfs &&
	refuses_writes zk2 &&
	wait_for 30 'admin "zkcli status" | grep "^Status: degraded"' &&
	at zk2 "zkServer.sh start && test -e /zk/.zkfs/status" &&
	all_is_well &&
	operate "Stop and start" &&
	all_is_well
EOT

test_expect_success SYSTEMD 'systemctl and zkServer.sh act on the same node' - <<\EOT
	at zk3 systemctl stop zkfsd &&
	refuses_writes zk3 &&
	at zk3 "zkServer.sh start && systemctl is-active zkfs-node && zkServer.sh stop" &&
	test_equal inactive "$(at zk3 systemctl is-active zkfs-node)" &&
	at zk3 "systemctl start zkfs-node && test -e /zk/.zkfs/status" &&
	all_is_well &&
	at zk3 journalctl -u zkfs-node >out &&
	test_grep "serves clients with TLS" out
EOT

test_expect_success 'a handover, a restart and a killed server keep the session of the mount' - <<\EOT
	at zk1 touch /zk/.ephemeral/held &&
	admin "zkcli handover 2" && all_is_well &&
	operate "Move the leadership" &&
	all_is_well &&
	old=$(mount_says zk1 replica_pid) &&
	operate "Restart without an outage" &&
	test "$old" != "$(mount_says zk1 replica_pid)" &&
	at zk1 kill -9 "$(mount_says zk1 replica_pid)" &&
	wait_for 30 "at zk1 zkServer.sh status" &&
	all_is_well &&
	at zk2 test -e /zk/held
EOT

test_expect_success 'a node comes back after kill -9 of its mount' - <<\EOT
	at zk3 'touch /zk/uncached && kill -9 "$(cat /run/zkfs-node.pid)"' &&
	come_back zk3 &&
	all_is_well
EOT

test_expect_success 'after a power cut, one node alone can be read, and then all serve' - <<\EOT
	each_node 'cut_power $node' &&
	boot zk1 && come_back zk1 &&
	wait_for 60 "at zk1 ls /zk/.zkfs/stale/writes" &&
	{ ! prereq_SYSTEMD || reader_runs zk1; } &&
	test_status 2 at zk1 zkcli status &&
	boot zk2 && come_back zk2 && boot zk3 && come_back zk3 &&
	all_is_well
EOT

test_expect_success SYSTEMD 'a reboot stops the node cleanly' - <<\EOT
	at zk2 touch /zk/.ephemeral/rebooting &&
	{ at zk2 systemctl reboot || :; } &&
	wait_until_off zk2 &&
	at zk1 "sync /zk && test ! -e /zk/rebooting" &&
	boot zk2 && come_back zk2 &&
	all_is_well
EOT

test_expect_success 'Undo a mistake, and Erase a secret' - <<\EOT
	at zk1 "mkdir -p /zk/app/offsets && echo good >/zk/app/config && echo hunter2 >/zk/app/password" &&
	moment=$(mount_says zk1 zxid) &&
	at zk1 rm -rf /zk/app &&
	operate "Undo a mistake" 1 >out &&
	test_grep "^good$" out &&
	operate "Undo a mistake" 2 &&
	operate "Undo a mistake" 3 &&
	operate "Undo a mistake" 4 &&
	wait_for 20 "at zk2 grep good /zk/app/config" &&
	operate "Erase a secret" &&
	test_fails_with erased admin "zkcli -q get /zookeeper/at/$moment/app/password"
EOT

test_expect_success SYSTEMD 'Back up every day' - <<\EOT
	operate "Back up every day" &&
	at zk1 systemctl list-timers >out &&
	test_grep zkfs-backup.timer out &&
	drop_ins=/run/systemd/system/zkfs-backup.timer.d &&
	printf '%s\n' '[Timer]' OnActiveSec=1 AccuracySec=1 RandomizedDelaySec=0 |
		at zk2 install -D -m 644 /dev/stdin $drop_ins/soon.conf &&
	at zk2 "systemctl daemon-reload && systemctl start zkfs-backup.timer" &&
	wait_for 60 "at zk2 zkfsd --verify /var/backups/zkfs/latest"
EOT

test_expect_success SYSTEMD 'status shows an overdue backup, but only where the timer is enabled' - <<\EOT
	at zk3 "systemctl start zkfs-backup && test ! -e /var/lib/zkfs/backup-due" &&
	at zk1 "touch -cd '37 hours ago' /var/lib/zkfs/backup-due" &&
	wait_for 30 'admin "zkcli status" | grep "Server 1.*backup is overdue"' &&
	at zk1 zkfs-backup &&
	wait_for 30 'status_is_true && ! grep overdue status'
EOT

# is_due_after HOURS UNIT LINES: with that drop-in on zk3.
is_due_after () {
	printf '%b\n' "$3" | at zk3 install -D -m 644 /dev/stdin "/run/systemd/system/zkfs-backup.$2.d/due.conf" &&
	at zk3 "systemctl daemon-reload && systemctl try-restart zkfs-backup-due.timer" &&
	wait_for 30 "at zk3 grep -x $1 /var/lib/zkfs/backup-due"
}

test_expect_success SYSTEMD "a backup is due by the timer's schedule, even if the timer never fires" - <<\EOT
	at zk3 systemctl enable zkfs-backup.timer &&
	is_due_after 36 timer '' &&
	is_due_after 252 timer '[Timer]\nOnCalendar=\nOnCalendar=weekly' &&
	is_due_after 108 timer '[Timer]\nOnCalendar=\nOnCalendar=Mon..Fri 3:00' &&
	is_due_after 97 timer '[Timer]\nOnCalendar=\nOnUnitActiveSec=2d\nRandomizedDelaySec=2d' &&
	is_due_after 0 timer '[Timer]\nOnCalendar=\nOnBootSec=1h' &&
	is_due_after 36 timer '[Timer]\nOnCalendar=\nOnCalendar=2001-01-01' &&
	is_due_after 5 service '[Service]\nEnvironment=ZKFS_BACKUP_DUE_HOURS=5 "OTHER=a b" ZKFS_BACKUP_DIR=/absent' &&
	is_due_after 5 service '[Service]\nEnvironmentFile=-/etc/own' &&
	at zk3 "systemctl start zkfs-backup-due && grep -x 5 /var/lib/zkfs/backup-due && test ! -e /absent" &&
	at zk3 "systemctl disable zkfs-backup.timer && rm /var/lib/zkfs/backup-due"
EOT

# clone HOST: zk4 boots from a copy of that host's disk, after the original is back.
clone () {
	cut_power zk4 && rm -rf "${hosts:?}/zk4" && mkdir "$hosts/zk4" &&
	at "$1" zkServer.sh stop && cp -a "$hosts/$1/upper" "$hosts/zk4" && at "$1" zkServer.sh start &&
	wait_for 60 status_is_true && admin "zkcli handover 2" && wait_for 60 status_is_true &&
	boot zk4 && come_back zk4
}

for id in 1 2 3
do
	test_expect_success SYSTEMD "status names a clone of zk$id, which displaces nobody" - <<-\EOT
		clone zk$id &&
		wait_for 60 'status_is_true && paste -s status | grep "have ID $id: 192.0.2.$id:[^!]* 192.0.2.4:"' &&
		all_is_well &&
		at zk$id zkServer.sh status && test_status 1 at zk4 zkServer.sh status &&
		cut_power zk4
	EOT
done

test_expect_success 'Grow takes five commands, and disconnects nobody' - <<\EOT
	provide zk4 &&
	wait_for 60 mounts_are_home &&
	test_equal 5 "$(example Grow | wc -l)" &&
	operate Grow &&
	nodes="zk1 zk2 zk3 zk4" && all_is_well &&
	connections | head -n "$(wc -l <before)" | test_cmp before - &&
	test_grep zk4:8080 ensemble/prometheus.yml
EOT

test_expect_success 'Replace a disk, whose zoo.cfg lacks the new member' - <<\EOT
	new_disk zk3 &&
	operate "Replace a disk" &&
	all_is_well
EOT

test_expect_success 'a new host replaces a lost one, with its log on another disk' - <<\EOT
	provide zk4 &&
	echo dataLogDir=/mnt/fast/log >>ensemble/zk4/zoo.cfg &&
	admin "scp -rp zk4 root@zk4: && ssh root@zk4 zkfs-install zk4" &&
	wait_for 60 "at zk4 zkServer.sh status" &&
	all_is_well &&
	at zk4 "ls /mnt/fast/log/zkfs-1/log.*"
EOT

test_expect_success 'the first three nodes lose their disks, and wait for the fourth' - <<\EOT
	stop_writer &&
	has_all_writes zk4 &&
	at zk4 "zkServer.sh stop && zkfsd --recover /etc/zkfs/zoo.cfg" &&
	new_disk zk1 && new_disk zk2 && new_disk zk3 &&
	at zk1 zkfs-install --repair && at zk2 zkfs-install --repair && at zk3 zkfs-install --repair &&
	test_status 2 admin "zkcli status" >out &&
	test_grep " zk4:2888 " out &&
	at zk4 zkServer.sh start &&
	start_writer &&
	all_is_well
EOT

test_expect_success 'Shrink' - <<\EOT
	test_fails_with "still one of the voters 1,2,3,4" at zk4 zkfs-install --remove &&
	operate Shrink &&
	nodes="zk1 zk2 zk3" && all_is_well &&
	at zk4 "test ! -e /zk && test -d /var/lib/zkfs/zkfs-1" &&
	test_status 1 at zk4 pgrep zkfs &&
	! grep zk4 ensemble/prometheus.yml ensemble/client.properties
EOT

test_expect_success 'zkfs-install refuses to harm what is on a host' - <<\EOT
	admin "scp -rp zk2 root@zk1: && scp -rp zk2 root@zk4:" &&
	test_fails_with "server 1 is installed here" at zk1 zkfs-install zk2 &&
	test_fails_with "belongs to another server" at zk4 zkfs-install zk2 &&
	at zk4 "rm -r /var/lib/zkfs && mkdir /zk && touch /zk/local" &&
	test_fails_with "has local files" at zk4 zkfs-install zk2 &&
	test_fails_with "no node is installed" at zk4 zkfs-install --repair &&
	test_fails_with "not a node's folder" at zk4 zkfs-install /tmp &&
	at zk1 zkfs-init --secure other zk1 zk2 zk3 &&
	test_fails_with "not valid under" at zk1 zkfs-install other/zk1 &&
	test_fails_with "has no server.pem" \
		at zk1 "zkfs-init --open plain zk1 && zkfs-install plain/zk1" &&
	at zk1 cat /etc/zkfs/server.pem | cmp - ensemble/zk1/server.pem
EOT

# install_trial LINE: installs a node of its own on zk4, with that line in its zoo.cfg.
install_trial () {
	at zk4 "rm -rf changed && cp -a trial/zk4 changed && echo $1 >>changed/zoo.cfg && zkfs-install changed"
}

test_expect_success 'zkfs-install installs nothing that could not start, and takes no shared directory' - <<\EOT
	at zk4 "mkdir /real && ln -s real /link && zkfs-init --secure --mount /link/zk trial zk4 &&
		install -m 600 trial/zk4/server.pem /srv/roots.pem" &&
	test_fails_with "nothing was installed" install_trial maxClientCnxns=many &&
	test_fails_with "roots.pem" install_trial ssl.keyStore.location=/srv/roots.pem &&
	test_fails_with "/var/log has other files" install_trial dataLogDir=/var/log &&
	at zk4 test ! -e /etc/zkfs/start
EOT

test_expect_success "--repair follows no link of the server's user, and reports a server that is down" - <<\EOT
	install_trial dataLogDir=/var/lib/zkfs/log &&
	wait_for 60 "at zk4 touch /link/zk/tried" &&
	at zk4 "cd /var/lib/zkfs && mv log log.real && ln -s /srv log" &&
	test_fails_with "can change the link" at zk4 zkfs-install --repair &&
	test_equal root "$(at zk4 stat -c %U /srv)" &&
	at zk4 "cd /var/lib/zkfs && rm log && mv log.real log && chmod 600 /etc/zkfs/server.pem && pkill zkfsd" &&
	wait_for 30 "at zk4 grep server.pem /link/zk/.zkfs/status" &&
	test_fails_with "its server is not running" at zk4 zkfs-install --repair
EOT

test_expect_success "a node refuses a package's default zoo.cfg" - <<\EOT
	at zk4 "zkServer.sh stop && mv /etc/zkfs/zoo.cfg . && cat >/etc/zkfs/zoo.cfg" <"$srcdir/scripts/debian/zoo.cfg" &&
	test_fails_with "not this node's file" at zk4 /etc/zkfs/start &&
	at zk4 mv zoo.cfg /etc/zkfs
EOT

test_expect_success "a trial's members don't override a new ensemble, and its removal can be undone" - <<\EOT
	at zk4 zkfs-install --remove >out &&
	at zk4 "test ! -e /real/zk && zkfs-init --secure real zk4 zk5 zk6" &&
	test_fails_with "an ensemble of the servers 1, but" at zk4 zkfs-install real/zk4 &&
	at zk4 "$(sed -n 's/^To undo this, run: //p' out)" &&
	wait_for 60 "at zk4 test -e /link/zk/tried" &&
	at zk4 "zkfs-install --remove && rm -r /var/lib/zkfs"
EOT

test_expect_success 'a mount point that cannot be made immutable refuses writes too' - <<\EOT
	at zk4 "rm -r /zk && ln -sf false /usr/bin/chattr" &&
	at zk4 "zkfs-init --open alone zk4 && zkfs-install alone/zk4" &&
	at zk4 "echo kept >/zk/file && zkServer.sh stop" &&
	refuses_writes zk4 &&
	at zk4 "zkServer.sh start && grep kept /zk/file" &&
	if prereq_SYSTEMD
	then
		install_reader zk4 && reader_follows_node zk4 &&
		at zk4 "dpkg --purge zkfs && rmdir /zk && dpkg -i zkfs_*.deb && zkfs-install --repair"
	fi &&
	at zk4 "zkfs-install --remove && test ! -e /zk"
EOT

test_expect_success 'zkfs-install takes a byte-order mark, refuses UTF-16, and removes a node with a bad line' - <<\EOT
	at zk4 "zkfs-init --open marked zk4 && sed 1d marked/zk4/zoo.cfg >plain.cfg" &&
	at zk4 "iconv -t UTF-16 plain.cfg >marked/zk4/zoo.cfg" &&
	test_fails_with "save it as UTF-8" at zk4 zkfs-install marked/zk4 &&
	printf '\357\273\277' | at zk4 "cat - plain.cfg >marked/zk4/zoo.cfg" &&
	at zk4 "zkfs-install marked/zk4 && grep kept /zk/file" &&
	printf '%s\n' 'bad=\u12' | at zk4 "cat - /etc/zkfs/zoo.cfg >bad.cfg && cp bad.cfg /etc/zkfs/zoo.cfg" &&
	at zk4 zkfs-install --remove
EOT

test_expect_success SYSTEMD 'zkfsd.service runs a bare server with a separate dataLogDir' - <<\EOT
	at zk4 "rm -r /var/lib/zkfs && install -d -o zkfs -g zkfs /srv/log &&
		sed '\$a dataLogDir=/srv/log' /usr/share/zkfs/zoo.cfg >/etc/zkfs/zoo.cfg &&
		systemctl start zkfsd && zkcli -q create /bare && ls /srv/log/zkfs-1/log.*" &&
	test_fails_with "" at zk4 zkfs-install alone/zk4 &&
	at zk4 zkcli -q stat /bare
EOT

test_expect_success 'Back up, and Restore' - <<\EOT
	stop_writer &&
	has_all_writes zk1 &&
	operate "Back up" &&
	at zk2 touch /zk/after-backup &&
	operate Restore 1 &&
	operate Restore 2 &&
	all_is_well &&
	at zk2 test ! -e /zk/after-backup
EOT

test_expect_success 'Restore, after all disks were lost' - <<\EOT
	has_all_writes zk1 &&
	at zk1 rm -r /backup/monday &&
	operate "Back up" &&
	each_node 'new_disk $node' &&
	operate Restore 3 &&
	all_is_well
EOT

test_expect_success 'Recover from a lost quorum' - <<\EOT
	has_all_writes zk1 &&
	at zk3 "zkServer.sh stop && cp -a /var/lib/zkfs/zkfs-1 thought-lost" &&
	new_disk zk2 && new_disk zk3 &&
	operate "Recover from a lost quorum" &&
	start_writer &&
	all_is_well
EOT

test_expect_success 'Two histories, A wrong tree, and Purge the disks' - <<\EOT
	at zk3 "zkServer.sh stop && rm -r /var/lib/zkfs/zkfs-1 && mv thought-lost /var/lib/zkfs/zkfs-1 &&
		zkServer.sh start" &&
	wait_for 60 'admin "zkcli status" | grep foreign' &&
	operate "Two histories" 1 &&
	operate "Two histories" 2 &&
	all_is_well &&
	operate "Damaged data" 2 &&
	operate "Damaged data" 3 &&
	wait_for 60 "at zk1 zkfsd --verify /var/lib/zkfs/replaced-tree" &&
	all_is_well &&
	operate "Purge the disks" &&
	all_is_well
EOT

serves_certificate () {
	test_equal "$(openssl x509 -noout -serial -in "ensemble/$1/server.pem")" \
		"$(admin "openssl s_client -connect $1:2281 -cert admin.pem </dev/null" | openssl x509 -noout -serial)"
}

test_expect_success 'a new client, and Renew a certificate' - <<\EOT
	admin "zkfs-init --client app && zkcli grant app read / &&
		cd clients/app && zkcli -q whoami" >out &&
	test_grep "x509: CN=app" out &&
	wait_for 60 mounts_are_home &&
	cp ensemble/zk1/server.pem old.pem &&
	operate "Renew a certificate" &&
	! cmp old.pem ensemble/zk1/server.pem &&
	each_node 'serves_certificate $node && at $node cat /etc/zkfs/client.pem | cmp - ensemble/$node/client.pem' &&
	connections | test_cmp before - &&
	admin "cd clients/app && zkcli -q ls /" &&
	all_is_well
EOT

test_expect_success SYSTEMD 'an installed client mounts at boot, before its services' - <<\EOT
	provide zk4 &&
	admin "zkfs-init --client web1 && zkcli grant web1 read /writes &&
		scp -rp clients/web1 root@zk4: && ssh root@zk4 zkfs-install web1" &&
	printf '%s\n' '[Unit]' RequiresMountsFor=/zk '[Service]' Type=oneshot RemainAfterExit=yes \
		'ExecStart=/bin/ls /zk/writes' '[Install]' WantedBy=multi-user.target |
		at zk4 "cat >/etc/systemd/system/lister.service && systemctl enable lister" &&
	cut_power zk4 && boot zk4 &&
	wait_for 60 "at zk4 systemctl is-active lister zk.mount | grep -cx active | grep -x 2" &&
	at zk4 "zkfs-install --remove && test ! -e /zk && zkfs-install /etc/zkfs/removed.*" &&
	at zk4 "systemctl is-active zk.mount && ls /zk/writes" &&
	cut_power zk4
EOT

# expire HOST FILE: that certificate has expired, on the host and in its folder.
expire () {
	admin "openssl pkey -in $1/$2
		openssl x509 -in $1/$2 -key $1/$2 -x509toreq -copy_extensions copy |
		openssl x509 -req -copy_extensions copy -days 0 -CA ca.pem -CAkey ca.key" >expired.pem &&
	cp expired.pem "ensemble/$1/$2" &&
	at "$1" "cat >/etc/zkfs/$2" <expired.pem
}

test_expect_success 'a renewal brings back nodes that have started with expired certificates' - <<\EOT
	each_node 'at $node zkServer.sh stop && expire $node server.pem && expire $node client.pem' &&
	each_node 'at $node zkServer.sh start' &&
	wait_for 30 'admin "zkcli status" | grep "certificate has expired"' &&
	operate "Renew a certificate" &&
	all_is_well
EOT

test_expect_success 'Revoke a certificate' - <<\EOT
	admin "$(example "Revoke a certificate")" &&
	each_node 'operate "Revoke a certificate" 2 $node && operate "Restart without an outage" 1 $node' &&
	all_is_well &&
	test_fails_with revoked admin "cd clients/app && zkcli -q -timeout 3000 ls /"
EOT

test_expect_success 'a recovery drops a machine that is not replaced' - <<\EOT
	stop_writer &&
	has_all_writes zk1 &&
	at zk1 zkServer.sh stop && new_disk zk2 && cut_power zk3 &&
	operate "Recover from a lost quorum" 2 &&
	at zk2 "$(sed -n "s/^zk1# //p" printed)" &&
	at zk1 "zkfsd --recover /etc/zkfs/zoo.cfg && zkServer.sh start" &&
	at zk2 zkfs-install --repair &&
	nodes="zk1 zk2" && all_is_well &&
	test_equal 2 "$(admin "zkcli -q config" | grep -c ^server)"
EOT

# new_hosts [released]
new_hosts () {
	{ test ! -e writing || stop_writer; } &&
	nodes="zk1 zk2 zk3" zkcli_options= &&
	rm -rf ensemble acknowledged && cut_power zk4 &&
	each_node "provide \$node ${1-}"
}

# start_over [released]: new hosts, and new folders. The zkfs-init of 1.3.0 has no --open.
start_over () {
	new_hosts "$@" &&
	if test $# = 0
	then
		cat "$srcdir/scripts/zkfs-init"
	else
		git -C "$srcdir" show "$release_commit:scripts/zkfs-init"
	fi >init &&
	sh init ${secure:-$(grep -o -m 1 -e --open init)} --target /srv ensemble zk1 zk2 zk3
}

begin_writing () {
	wait_for 60 status_is_true &&
	admin "zkcli -q $zkcli_options create /writes" &&
	start_writer &&
	all_is_well
}

# install_folder FOLDER HOST
install_folder () {
	admin "scp -rp $1 root@$2: && ssh root@$2 zkfs-install $1 2>&1" >out
}

test_expect_success 'swapped folders get a warning, whose advice repairs the ensemble' - <<\EOT
	secure= && start_over &&
	install_folder zk1 zk1 && ! grep warning out &&
	install_folder zk2 zk3 && test_grep "meant for zk2, .* this host, zk3" out &&
	install_folder zk3 zk2 && test_grep "meant for zk3, .* this host, zk2" out &&
	{ admin "zkcli status" >status || :; } && cat status &&
	grep -E '^(!|Status: (not serving|degraded))' status &&
	undo="$(sed -n "s/.*wrong folder, run '\(.*\)'.*/\1/p" out) && mv /var/lib/zkfs aside" &&
	at zk2 "$undo" && at zk3 "$undo" &&
	install_folder zk2 zk2 && install_folder zk3 zk3 &&
	begin_writing
EOT

test_expect_success "another ensemble's folder does not redirect a node's zkcli" - <<\EOT
	at zk1 "zkfs-init --open other zk1 zk4 zk3 && zkfs-install other/zk1 2>&1" >out &&
	test_grep "another ensemble: its server 2 is zk4, not zk2" out &&
	test_status 1 at zk1 grep zk4 /etc/zkfs/client.properties &&
	at zk1 "zkfs-init --open grown zk1 zk2 zk3 zk4 && zkfs-install grown/zk1" &&
	at zk1 "grep zk4 /etc/zkfs/client.properties"
EOT

test_expect_success 'a host is recognized by its address too' - <<\EOT
	provide zk4 &&
	at zk4 "zkfs-init --open own 192.0.2.4 && zkfs-install own/192.0.2.4 2>&1" >out &&
	! grep warning out &&
	provide zk4 &&
	at zk4 "zkfs-init --open near 192.0.2.40 && zkfs-install near/192.0.2.40 2>&1" >out &&
	test_grep "meant for 192.0.2.40" out
EOT

test_expect_success 'on the wrong host, --remove does not advise removing the real voter' - <<\EOT
	printf 'server.%s:2888:3888:participant\n' 1=192.0.2.40 2=192.0.2.41 |
		at zk4 "cat >/var/lib/zkfs/zoo.cfg.dynamic.1" &&
	test_fails_with "seems to be another host" at zk4 zkfs-install --remove
EOT

start_in_place () {
	admin "scp -rp $1 root@$1:/srv/" &&
	if prereq_SYSTEMD
	then
		at "$1" systemctl enable --now "/srv/$1/zkfs-node.service"
	else
		at "$1" "/srv/$1/start"
	fi
}

runs_installed_programs () {
	wait_for 60 "mount_says $1 replica_pid" &&
	at "$1" "pgrep -x '$node_processes' | xargs -I PID readlink /proc/PID/exe" | sort -u >programs &&
	test_equal "/usr/bin/zkfs /usr/bin/zkfsd" "$(paste -sd ' ' programs)"
}

. "$srcdir/t/lib/day-upgrade.sh"

# install_again HOST: from the administrator's copy of its folder, which has no data.
install_again () {
	admin "scp -rp $1 root@$1: && ssh root@$1 zkfs-install $1"
}

for stored in $(releases_since 1.0.0)
do
	test_expect_success "the folders of $stored run in place, and are installed with their data" - <<-\EOT
		secure= && new_hosts && unpack $stored nodes && mv nodes ensemble &&
		each_node 'echo quorumListenOnAllIPs=true >>ensemble/$node/zoo.cfg && start_in_place $node' &&
		zkcli_options="-server zk1,zk2,zk3" && begin_writing &&
		at zk1 "zkServer.sh stop /srv/zk1/zoo.cfg && test ! -e /zk/.zkfs" &&
		at zk1 "zkServer.sh start /srv/zk1/zoo.cfg && test -e /zk/.zkfs" &&
		test_fails_with "has already run in /srv/zk1" install_again zk1 &&
		each_node 'at $node zkfs-install /srv/$node && server_is_confined $node && all_is_well'
	EOT
done

test_expect_success 'such a node that was removed is not installed without its data' - <<\EOT
	at zk2 "zkServer.sh stop && zkfs-install --remove" &&
	test_fails_with "has data in /srv/zk2/data" install_again zk2 &&
	at zk2 "zkfs-install /etc/zkfs/removed.*" >out &&
	test_grep "its data in /srv/zk2/data" out &&
	all_is_well
EOT

test_expect_success SYSTEMD 'removing the package stops the node, and keeps its files' - <<\EOT
	at zk1 "systemctl enable --now zkfs-backup.timer && dpkg --remove zkfs" &&
	test_status 1 at zk1 pgrep zkfs &&
	refuses_writes zk1 &&
	at zk1 "dpkg -i zkfs_*.deb && zkfs-install --repair && systemctl is-active zkfs-backup.timer" &&
	at zk1 "dpkg --purge zkfs && rmdir /zk" &&
	at zk1 "dpkg -i zkfs_*.deb && zkfs-install --repair" &&
	all_is_well
EOT

rm -f writing
nodes="zk1 zk2 zk3 zk4"
each_node 'cut_power $node'
