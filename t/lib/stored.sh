# shellcheck shell=sh
# The data that each release has written. t/stored/make.sh describes the archives, and makes them.

. "$srcdir/t/lib/releases.sh"

# releases_since RELEASE: that one, and the later ones.
releases_since () {
	echo "$releases" | awk -v name="$1" '$1 == name { is_found = 1 } is_found'
}

# is_since FIRST RELEASE: RELEASE is FIRST, or a later one.
is_since () {
	releases_since "$1" | grep -qxF "$2"
}

# test_in_own_network: the stored configurations have fixed ports, so the script starts again in a
# new network namespace, with the host name localhost. Call this before the first point.
test_in_own_network () {
	test_skip_file_without NETNS
	test -n "${TEST_HAS_NETWORK-}" || exec env TEST_INNER=1 TEST_HAS_NETWORK=1 unshare -n -u sh "$0"
	ip link set lo up && hostname localhost
}

# unpack_copy RELEASE NAME...: replaces these directories with those of the archive.
unpack_copy () {
	unpack_archive=$TEST_STATE/$1.tar &&
	{ test -s "$unpack_archive" || xz -d <"$srcdir/t/stored/$1.tar.xz" >"$unpack_archive"; } &&
	shift &&
	rm -rf "$@" &&
	tar -x --no-same-owner -f "$unpack_archive" "$@" &&
	for unpack_name
	do
		test -e "$unpack_name/zoo.cfg" || continue
		sed -i "s,@DIR@,$PWD/$unpack_name," "$unpack_name/zoo.cfg" &&
		echo znode.container.checkIntervalMs=100 >>"$unpack_name/zoo.cfg" || return 1
	done
}

# unpack RELEASE NAME...: the same, but the files pass for the originals, as in an upgrade. Only
# birth-time and last-logged tell a copy; the first 52 bytes of the latter have no birth time.
unpack () {
	unpack_copy "$@" &&
	shift &&
	find "$@" -name birth-time -delete -o -name last-logged -exec truncate -s '<52' {} + &&
	find "$@" -exec touch {} +
}

# stored NAME COMMAND...: runs stored.py at that server.
stored () {
	stored_port=$(cat "$1/port") &&
	shift &&
	timeout 60 "$PYTHON" -S "$srcdir/t/lib/stored.py" "$stored_port" "$@"
}

# serves_tree NAME FILE: that server has exactly the tree of expected/FILE.
serves_tree () {
	stored "$1" show / >actual &&
	test_cmp "expected/$2" actual
}

# serves_restored_tree NAME FILE: the same after a restore, which deletes the two ephemerals, and so
# changes the Stats of their parents.
serves_restored_tree () {
	stored "$1" show / >actual &&
	sed -E "\,^b'/(written|logged)(/ephemeral)?' ,d" "expected/$2" >others &&
	sed -E "\,^b'/(written|logged)' ,d" actual | test_cmp others -
}

# kill_servers: a point that fails must leave the fixed ports to the next one.
kill_servers () {
	for pid_file in */pid
	do
		test ! -e "$pid_file" || ! alive "$(cat "$pid_file")" || stop_server "${pid_file%/pid}" KILL
	done
}

# show_files DIR: the attributes and the contents of everything in it. It needs posix.sh.
show_files () {
	describe "$1" &&
	(cd "$1" && find . -type f -exec cksum {} + | sort -k 3)
}

# show_changes: the log of /files at $server_addr, without locks and remarks. It needs past.sh.
show_changes () {
	as super log -R /files | sed -n '/lock__/d; s/ (.*//; /^0x/p' | tr -s ' ' | grep .
}
