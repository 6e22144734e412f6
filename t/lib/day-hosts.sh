# shellcheck shell=sh
# Hosts without systemd for an operator's day (day.sh).
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/stored.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE,OPENSSL,VETH,BRIDGE,OVERLAY

# This process 1 only collects orphans.
image=/ init='env --ignore-signal=CHLD sleep infinity'

prereq_SYSTEMD () {
	echo "t0022 tests this with systemd"
	return 1
}

# The image is this machine, which may have an installation of its own. These hosts always have
# the new programs, so apt has nothing to do.
provide () {
	new_host "$1" &&
	at "$1" rm -rf /etc/zkfs /var/lib/zkfs /zk /backup &&
	at "$1" ln -sf true /usr/bin/apt &&
	(cd "$srcdir/scripts" && tar -c zk* -C "$builddir" zkfs zkfsd zkcli zkrun) |
		at "$1" tar -C /usr/bin -x &&
	at "$1" ln -sf /usr/bin/zkfs /sbin/mount.zkfs
}

come_back () {
	wait_for 30 "! at $1 pgrep zkfs" &&
	at "$1" zkServer.sh start
}
