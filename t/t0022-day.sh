#!/bin/sh
test_description="the README's nodes and the manual's procedures, on four Debian systems with systemd"
: "${TEST_TIMEOUT:=7200}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/package.sh"
. "$srcdir/t/lib/releases.sh"
test_skip_file_without PACKAGE,DEBOOTSTRAP,FUSE,VETH,BRIDGE,OVERLAY

image=$PWD/image init=/lib/systemd/systemd
use_release 1.0.0
old_package=$release_dir.deb

prereq_SYSTEMD () { :; }

build_old_package () {
	test ! -e "$old_package" && prereq_RELEASED_SOURCE || return 0
	git clone -q --shared "$srcdir" old &&
	git -C old checkout -q "$release_commit" &&
	old/scripts/package >out &&
	mkdir -p "${old_package%/*}" &&
	mv "old/$(tail -n 1 out)" "$old_package"
}

test_expect_success 'the packages are built, and a Debian system with their dependencies' - <<\EOT
	build_package &&
	build_old_package &&
	debootstrap --variant=minbase --include=systemd,procps,openssl bookworm "$image" >out &&
	cp "$package" "$image/root" &&
	{ test ! -e "$old_package" || cp "$old_package" "$image/root/old.deb"; } &&
	chroot "$image" apt-get -q -y --no-install-recommends satisfy \
		"$(dpkg-deb -f "$package" Depends), $(dpkg-deb -f "$package" Recommends)" >out &&
	mkdir cgroup && mount -t cgroup2 none cgroup &&
	cgroups=$(mktemp -d "$PWD/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)/zkfs-test.XXXXXX")
EOT

come_back () {
	wait_for 60 "at $1 'systemctl is-active zkfs-node && cat /zk/.zkfs/status'"
}

provide () {
	new_host "$1" &&
	wait_for 60 "at $1 systemctl is-active multi-user.target" &&
	at "$1" dpkg -i "${2:-zkfs_*}.deb"
}

. "$srcdir/t/lib/day.sh"
rmdir "$cgroups"
test_done
