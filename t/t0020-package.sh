#!/bin/sh
test_description="Debian's package on a machine of its own: systemd starts what it installs, and data outlive it"
: "${TEST_TIMEOUT:=7200}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/package.sh"

# This file builds the package and downloads a system to install it in, which takes minutes.
test_skip_file_without PACKAGE,ROOT,DEBOOTSTRAP

root=$PWD/root

# boot: runs systemd as process 1 in namespaces of its own, without a network. machine is its pid.
boot () {
	cat >init <<-END &&
		ip link set lo up
		mount --make-rprivate / && mount --bind $root $root && cd $root &&
		mount -t proc proc proc && mount -t sysfs sysfs sys &&
		mount -t cgroup2 cgroup2 sys/fs/cgroup &&
		mount --rbind /dev dev && mount -t tmpfs tmpfs run && mkdir -p old &&
		pivot_root . old && umount -l /old &&
		exec env -i container=lxc PATH=/usr/sbin:/usr/bin:/sbin:/bin \\
			/lib/systemd/systemd systemd.unit=basic.target
	END
	{ unshare --mount --pid --net --cgroup --uts --ipc --fork sh init <&- >boot.log 2>&1 & } &&
	outside=$! &&
	wait_for 20 "pgrep -P $outside" &&
	machine=$(pgrep -P "$outside") &&
	wait_for 60 "on_machine systemctl is-active basic.target"
}

on_machine () {
	timeout 300 nsenter -t "$machine" -m -p -n -u -i -C -r -w env -i HOME=/root LC_ALL=C.UTF-8 \
		PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive "$@"
}

test_expect_success 'the package is built, and lintian has nothing to say' - <<\EOT
	build_package &&
	test -s "$package"
EOT

# make_older_package: sets package_before to this package with a lower version, or with TEST_LONG to
# the package of the previous commit.
make_older_package () {
	if test -n "${TEST_LONG-}"
	then
		git clone -q --shared "$srcdir" before &&
		git -C before checkout -q HEAD~1 &&
		before/scripts/package >out &&
		package_before=before/$(tail -n 1 out)
	else
		package_before=before.deb &&
		dpkg-deb --raw-extract "$package" before &&
		sed -i 's/^Version: .*/&~older/' before/DEBIAN/control &&
		dpkg-deb -Znone --build before "$package_before"
	fi
}

test_expect_success 'an older package is built, to upgrade from' - <<\EOT
	make_older_package &&
	test -s "$package_before"
EOT

test_expect_success 'it is installed on a new system, and starts nothing' - <<\EOT
	debootstrap --variant=minbase --include=systemd,procps,adduser,fuse3 bookworm "$root" >boot.log &&
	cp "$package_before" "$root/var/tmp/before.deb" &&
	cp "$package" "$root/var/tmp/zkfs.deb" &&
	cp /etc/resolv.conf "$root/etc" &&
	echo 127.0.0.1 localhost >"$root/etc/hosts" &&
	# What Debian's zookeeper package would have left.
	chroot "$root" adduser --quiet --system --group --home /var/lib/zookeeper zookeeper &&
	chmod 0750 "$root/var/lib/zookeeper" &&
	chroot "$root" apt-get -q -y --no-install-recommends install /var/tmp/before.deb &&
	boot &&
	test_equal inactive "$(on_machine systemctl is-active zkfsd)"
EOT

test_expect_success 'the service has started when it serves, and mount needs no port' - <<\EOT
	on_machine systemctl start zkfsd &&
	on_machine zkcli -q create /kept value &&
	on_machine mount -t zkfs localhost /mnt &&
	test_equal value "$(on_machine cat /mnt/kept)" &&
	on_machine umount /mnt &&
	on_machine systemctl start srv-zk.mount &&
	test_equal value "$(on_machine cat /srv/zk/kept)"
EOT

test_expect_success 'another user is admitted only as a member of the group zkfs' - <<\EOT
	as_ann () { on_machine runuser -u ann -- "$@"; } &&
	on_machine useradd ann &&
	! as_ann zkcli -q -timeout 2000 get /kept &&
	test_equal value "$(as_ann cat /srv/zk/kept)" &&
	on_machine usermod -aG zkfs ann &&
	test_equal value "$(as_ann zkcli -q get /kept)" &&
	! as_ann ls /var/lib/zkfs/zkfs-1
EOT

test_expect_success 'the backup timer is off at first, and its service makes a backup' - <<\EOT
	test_equal disabled "$(on_machine systemctl is-enabled zkfs-backup.timer)" &&
	on_machine systemctl start zkfs-backup.timer zkfs-backup.service &&
	on_machine zkfsd --verify /var/backups/zkfs/latest >out &&
	test_grep ": 5 znodes" out
EOT

test_expect_success 'an upgrade keeps a reconfiguration, mounts and their sessions, and asks nothing' - <<\EOT
	cat >>"$root/etc/zkfs/zoo.cfg" <<-\END &&
		reconfigEnabled=true
		standaloneEnabled=false
		skipACL=yes
		server.1=127.0.0.1:2888:3888;127.0.0.1:2181
	END
	echo 1 >"$root/var/lib/zkfs/myid" &&
	test_fails_with "through the quorum port" on_machine zkfsd --check /etc/zkfs/zoo.cfg &&
	sed -i /^clientGroup=/d "$root/etc/zkfs/zoo.cfg" &&
	on_machine systemctl restart zkfsd &&
	wait_for 20 "on_machine zkcli -q ls /" &&
	on_machine zkcli -q reconfig -add "server.5=127.0.0.1:5:6:observer;127.0.0.1:7" &&
	wait_for 20 "on_machine touch /srv/zk/.ephemeral/held" &&
	owner=$(on_machine zkcli -q stat /held | grep ephemeralOwner) &&
	cp "$root/etc/zkfs/zoo.cfg" zoo.cfg &&
	on_machine dpkg -i /var/tmp/zkfs.deb </dev/null >out &&
	test_grep "^Unpacking zkfs (.*) over (" out &&
	test_cmp zoo.cfg "$root/etc/zkfs/zoo.cfg" &&
	wait_for 20 "on_machine zkcli -q config | grep ^server.5=" &&
	wait_for 20 "test value = \"\$(on_machine cat /srv/zk/kept)\"" &&
	test_equal "$owner" "$(on_machine zkcli -q stat /held | grep ephemeralOwner)" &&
	on_machine runuser -u zkfs -- ls /var/lib/zookeeper
EOT

test_expect_success 'a new installation has no drop-in for its mount' - <<\EOT
	on_machine dpkg --purge zkfs &&
	on_machine dpkg -i /var/tmp/zkfs.deb </dev/null &&
	test ! -e "$root/etc/systemd/system/srv-zk.mount.d"
EOT

test_expect_success 'a purge leaves the data alone' - <<\EOT
	on_machine dpkg --purge zkfs &&
	test -d "$root/var/lib/zkfs/zkfs-1" &&
	test ! -e "$root/etc/zkfs" &&
	test -z "$(on_machine pgrep zkfs)" &&
	test -z "$(find "$root/usr" "$root/lib/systemd" -name "*zkfs*" -o -name "zkcli*")" &&
	kill -s KILL "$machine" &&
	wait_for 10 "! alive $machine"
EOT

test_done
