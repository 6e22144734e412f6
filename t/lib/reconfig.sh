# shellcheck shell=sh
# Ensembles that are reconfigured, beside ensemble.sh: members are written with client parts, and
# all of them know who is super.

# The user who may do anything: "super:secret".
super=super:lK75jTNcA+U9vtVEw5vB51mj/w4=

# configure N MEMBER...: its zoo.cfg has these members.
configure () {
	configure_at=$1
	shift
	sed -i '/^server\./d' "$configure_at/zoo.cfg" &&
	for configure_member
	do
		grep "^server.$configure_member *=" servers.cfg >>"$configure_at/zoo.cfg" || return 1
	done
}

# reconfigure N JOINING LEAVING [ALL]: asks member N for it, as super; prints the new configuration.
reconfigure () {
	zk_at "$1" run "$2" "$3" "${4-}" <<-\EOF
		zk.add_auth("digest", "super:secret")
		data, stat = zk.reconfig(joining=args[0] or None, leaving=args[1] or None,
		                         new_members=args[2] or None)
		print(data.decode())
	EOF
}

line_of () {
	sed -n "s/^server.$1 *= */server.$1=/p" servers.cfg
}

# voters_of N: whom that member takes for voters.
voters_of () {
	zk_at "$1" get /zookeeper/config | sed -n 's/^server\.\([0-9]*\)=.*:participant.*/\1/p' | sort | paste -s -d ' '
}

all_have_voters () {
	for have_at in $2
	do
		wait_for 20 "test \"\$(voters_of $have_at)\" = \"$1\"" || return 1
	done
}
