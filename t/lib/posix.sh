# shellcheck shell=sh
# For tests of modes, owners and links, on the mounts a and b.

# other COMMAND...: as a user who is not root, and has the supplementary group 4000.
other () {
	setpriv --reuid=1234 --regid=1234 --groups=4000 "$@"
}

# start_both [OPTION]: a server and both mounts, which other users can reach.
start_both () {
	chmod a+x . &&
	start_server &&
	mount_zkfs a "${1-}" &&
	mount_zkfs b "${1-}"
}

# both_show EXPECTED FORMAT PATH: what stat(1) prints on a, and after a sync on b.
both_show () {
	test_equal "$1" "$(stat -c "$2" "a/$3")" &&
	sync b &&
	test_equal "$1" "$(stat -c "$2" "b/$3")"
}

# zk_field NAME FILE
zk_field () {
	getfattr -h --only-values -n "user.zk.$1" "$2"
}

# describe DIR: type, mode, owner, time and link target of everything in it.
describe () {
	(cd "$1" && find . -printf '%p %y %m %U:%G %T@ %l\n' | sort)
}

# make_sample DIR: a tree with links, modes, owners and times.
make_sample () {
	mkdir -p "$1/bin" "$1/etc/private" "$1/empty" &&
	printf '#!/bin/sh\necho ran\n' >"$1/bin/run" &&
	echo secret >"$1/etc/private/key" &&
	echo text >"$1/etc/readonly" &&
	: >"$1/etc/nothing" &&
	ln -s ../bin/run "$1/etc/relative" &&
	ln -s /no/such/file "$1/dangling" &&
	ln -s etc "$1/to-dir" &&
	chown -h 1234:4000 "$1/etc/private" "$1/etc/private/key" "$1/dangling" &&
	chmod 4755 "$1/bin/run" &&
	chmod 640 "$1/etc/private/key" &&
	chmod 444 "$1/etc/readonly" &&
	chmod 2750 "$1/etc/private" &&
	find "$1" -exec touch -h -d '2020-02-03 04:05:06.123456789' {} +
}

# exchange PATH PATH
exchange () {
	"$PYTHON" - "$@" <<-\EOF
	import ctypes, os, sys
	AT_FDCWD, RENAME_EXCHANGE = -100, 2
	one, other = map(os.fsencode, sys.argv[1:])
	if ctypes.CDLL(None, use_errno=True).renameat2(AT_FDCWD, one, AT_FDCWD, other, RENAME_EXCHANGE):
	    sys.exit(os.strerror(ctypes.get_errno()))
	EOF
}
