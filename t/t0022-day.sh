#!/bin/sh
test_description="the README's nodes and the manual's procedures, on four Debian systems with systemd"
: "${TEST_TIMEOUT:=7200}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/package.sh"
. "$srcdir/t/lib/stored.sh"
test_skip_file_without PACKAGE,DEBOOTSTRAP,FUSE,VETH,BRIDGE,OVERLAY

image=$PWD/image init=/lib/systemd/systemd

prereq_SYSTEMD () { :; }

add_released_package () {
	prereq_RELEASED_SOURCE || return 0
	if test ! -e "$release_dir.deb"
	then
		git clone -q --shared "$srcdir" released &&
		git -C released checkout -q "$release_commit" &&
		released/scripts/package >out &&
		mkdir -p "${release_dir%/*}" &&
		mv "released/$(tail -n 1 out)" "$release_dir.deb"
	fi &&
	cp "$release_dir.deb" "$image/root/released.deb"
}

test_expect_success 'the packages are built, and a Debian system with their dependencies' - <<\EOT
	build_package &&
	debootstrap --variant=minbase --include=systemd,procps,openssl bookworm "$image" >out &&
	cp "$package" "$image/root" &&
	add_released_package &&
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
