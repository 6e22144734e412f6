# shellcheck shell=sh
# A clone is a second server with the ID of a member. These functions need ensemble.sh and status.sh.

# launch_clone KIND N [empty]: starts the server cloneN on other ports, with a copy of member N's data.
launch_clone () {
	clone=clone$2 &&
	rm -rf "$clone/data" "$clone/log" && mkdir -p "$clone/data" &&
	cp "$2/data/myid" "$clone/data" &&
	sed "s,/$2/data,/$clone/data," "$2/zoo.cfg" >"$clone/zoo.cfg" || return 1
	for clone_port in port quorum_port election_port http_port
	do
		test -e "$clone/$clone_port" || { free_port && echo "$ret_port" >"$clone/$clone_port"; } &&
		sed -i "s/\([=:]\)$(cat "$2/$clone_port")\b/\1$(cat "$clone/$clone_port")/" \
			"$clone/zoo.cfg" || return 1
	done
	if test $# = 2
	then
		silence "$(cat "$2/pid")" &&
		cp -a "$2/data" "$clone" &&
		kill -s CONT "$(cat "$2/pid")" || return 1
		# A clone of a whole disk keeps the birth times, and so its vote.
		rm -f "$clone/data/zkfs-1/birth-time" "$clone/data/zkfs-1/last-logged" &&
		touch -c "$clone/data/zkfs-1/state.db" || return 1
	fi
	launch_member "$1" "$clone"
}

# is_kept_out N WITNESS: the witness reports the clone of member N, and only that member serves.
is_kept_out () {
	soon_says "$2" "Server $2: Two servers have ID $1: 127.0.0.1:" &&
	test_grep "Two servers have ID $1: 127.0.0.1:[0-9]* is connected, and 127.0.0.1:" "$2/log" &&
	test -n "$(mode_of "$1")" &&
	test -z "$(mode_of "clone$1")" &&
	! grep -e 'follows server' -e 'leads epoch' "clone$1/log"
}
