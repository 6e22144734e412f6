# shellcheck shell=sh
# Whole hosts zk1 to zk4 on one network. Each has its own namespaces, and its own changes on top of
# the root directory $image. A test sets image, and init to the command of process 1.
# The administrator's machine is the test's own file system, on the same network.

hosts=$TEST_WORK/hosts
hub=$TEST_NETNS-hub

# hosts_file HOST: Debian's installer gives a host's own name a loopback address.
hosts_file () {
	printf '127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n'
	for hosts_at in 1 2 3 4
	do
		echo "192.0.2.$hosts_at zk$hosts_at"
	done | sed "s/.* $1\$/127.0.1.1 $1/"
}

# These stand-ins for ssh and scp enter a host's namespaces.
write_remote_tools () {
	mkdir -p bin &&
	cat >bin/ssh <<-END &&
		#!/bin/sh
		pid=\$(cat "$hosts/\${1#root@}/pid") && shift &&
		exec timeout --foreground 200 nsenter -t "\$pid" -m -p -n -u -i -C -r -w env -i HOME=/root \\
			PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive sh -c "cd && \$*"
	END
	cat >bin/scp <<-\END &&
		#!/bin/sh
		test "$1" = -rp && target=${3#*:} &&
		tar -C "$(dirname "$2")" -c "$(basename "$2")" | "${0%/*}/ssh" "${3%%:*}" tar -C "${target:-.}" -x
	END
	chmod +x bin/ssh bin/scp
}

make_network () {
	mkdir "$hosts" && mount -t tmpfs none "$hosts" &&
	hosts_file admin >"$hosts/hosts" && mount --bind "$hosts/hosts" /etc/hosts &&
	write_remote_tools &&
	ip netns add "$hub" &&
	ip -n "$hub" -batch - <<-END || return 1
		link set lo up
		link add hub up type bridge
		address add 192.0.2.100/24 dev hub
	END
	for network_at in 1 2 3 4
	do
		network_space=$TEST_NETNS-zk$network_at &&
		ip netns add "$network_space" &&
		ip -n "$hub" link add zk$network_at up master hub type veth peer name eth0 netns "$network_space" &&
		ip -n "$network_space" -batch - <<-END || return 1
			link set lo up
			link set eth0 up
			address add 192.0.2.$network_at/24 dev eth0
		END
	done
}

# The kernel's settings are shared with this machine, so a host sees them read-only.
boot_script () {
	cat <<-END
		cd "$hosts/$1"
		mount -t overlay -o "lowerdir=$image,upperdir=upper,workdir=work" none root
		cd root
		echo $1 | tee etc/hostname >/proc/sys/kernel/hostname
		mount -t proc proc proc
		mount --bind -o ro proc/sys proc/sys
		mount -t sysfs -o ro sysfs sys
		mount -t tmpfs -o mode=755 none run
		mount -t tmpfs -o mode=755 none dev
		cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/fuse /dev/fd /dev/std* dev
		mkdir dev/pts dev/shm
		mount -t devpts none dev/pts
		ln -s pts/ptmx dev/ptmx
		mknod -m 666 dev/full c 1 7
		mknod -m 666 dev/tty c 5 0
		test -z "${cgroups-}" || mount -t cgroup2 none sys/fs/cgroup
		mkdir -p old
		pivot_root . old
		umount -l /old
		touch /run/booted
		exec env -i container=lxc PATH=/usr/sbin:/usr/bin:/sbin:/bin $init
	END
}

# boot HOST: if cgroups names a control group, the host gets one of its own below it.
boot () {
	mkdir -p "$hosts/$1/upper/etc" "$hosts/$1/work" "$hosts/$1/root" &&
	hosts_file "$1" >"$hosts/$1/upper/etc/hosts" &&
	boot_script "$1" >"$hosts/$1/boot" || return 1
	(
		test -z "${cgroups-}" || { mkdir "$cgroups/$1" && echo 0 >"$cgroups/$1/cgroup.procs"; } || exit
		exec nsenter --net="/run/netns/$TEST_NETNS-$1" \
			unshare --mount --pid --cgroup --uts --ipc --kill-child sh -e "$hosts/$1/boot"
	) >>"$TEST_WORK/$1.log" 2>&1 &
	wait_for 20 "pgrep -P $! -f \"^$init|sleep\" >$hosts/$1/pid && at $1 test -e /run/booted"
}

# cut_power HOST
cut_power () {
	test -s "$hosts/$1/pid" || return 0
	kill -s KILL "$(cat "$hosts/$1/pid")" &&
	wait_until_off "$1"
}

wait_until_off () {
	wait_for 60 "test ! -e /proc/$(cat "$hosts/$1/pid")" &&
	rm "$hosts/$1/pid" &&
	{ test -z "${cgroups-}" || wait_for 20 "find $cgroups/$1 -depth -type d -exec rmdir {} +"; }
}

# new_host HOST: boots a host with nothing but the image.
new_host () {
	cut_power "$1" &&
	rm -rf "${hosts:?}/$1" &&
	boot "$1"
}

# at HOST COMMAND...: runs it as root, as ssh would.
at () {
	"$TEST_WORK/bin/ssh" "$@"
}

# admin COMMAND: runs it in the administrator's directory, once that exists.
admin () (
	cd "$TEST_WORK/ensemble" 2>/dev/null || :
	unset ZKCLI_CONFIG
	PATH=$TEST_WORK/bin:$builddir:$srcdir/scripts:$PATH no_proxy='*' \
		exec timeout --foreground 200 nsenter --net="/run/netns/$hub" sh -ec "$1"
)

# sockets HOST OPTION...: the output of ss.
sockets () {
	sockets_host=$1
	shift
	nsenter --net="/run/netns/$TEST_NETNS-$sockets_host" ss -Htn "$@"
}
