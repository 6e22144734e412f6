# shellcheck shell=sh
# What the tests of reading the past, log, revert and erase share.

super_digest='DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU='

(
	umask 077
	echo digest:super:test >super.auth
	echo digest:alice:secret >alice.auth
	echo digest:bob:secret >bob.auth
)

# cli COMMAND...: zkcli at $server_addr, without a login.
cli () {
	timeout 120 "$builddir/zkcli" -q -server "$server_addr" "$@"
}

# as USER COMMAND...: the same as super, alice or bob.
as () {
	as_user=$1
	shift
	cli -authfile "$as_user.auth" "$@"
}

# from_afar COMMAND...: cli or as through a proxy, so that the server does not see its owner.
from_afar () {
	(
		server_port=${server_addr##*:} &&
		start_proxy afar && server_addr=$(cat afar/addr) || exit
		"$@"
		afar_status=$?
		stop_proxy afar
		exit $afar_status
	)
}

# now: the last zxid of $server_addr, once it has caught up.
now () {
	cli sync / >/dev/null &&
	four_letter "${server_addr##*:}" srvr | sed -n 's/^Zxid: //p'
}

# changes FILE: the operation, size and path of each line of a log.
changes () {
	awk '/^0x/ { print $3, $4, $5 }' "$1"
}

# lines LINE...: one a line.
lines () {
	printf '%s\n' "$@"
}

# dump PATH: the path, value and ACL of each znode of the subtree, as the super user sees them.
dump () {
	zk run "$1" <<-\END
	zk.add_auth("digest", "super:test")
	level = [args[0]]
	while level:
	    asked = [(path, zk.get_async(path), zk.get_acls_async(path), zk.get_children_async(path))
	             for path in level]
	    level = []
	    for path, data, acls, children in asked:
	        print(path, data.get()[0], [(acl.perms, *acl.id) for acl in acls.get()[0]])
	        level += [path + "/" + name for name in sorted(children.get())]
	END
}
