# shellcheck shell=sh

# keeper PORT [ARG...]: runs Python from stdin with the names of keeper.py. zk is a Client of that port.
keeper () {
	{
		echo 'import sys; from keeper import *; port, *args = sys.argv[1:]; zk = Client(port)' &&
		cat
	} | PYTHONPATH=$srcdir/t/lib timeout 120 "$PYTHON" -B - "$@"
}

# keeper_model PORT SEED ROUNDS
keeper_model () {
	"$PYTHON" -B "$srcdir/t/lib/keeper-model.py" "$@"
}

# drops N: a removal of 4 MB of paths through that member works. keeps N: it is refused.
drops () {
	test_equal True "$(try_drop "$1")"
}

keeps () {
	test_equal False "$(try_drop "$1")"
}

try_drop () {
	keeper "$(port_of "$1")" <<-\EOF
		if zk(exists("/queue")) == NONODE:
		    zk.make_directory("/queue", 4000)
		print(zk.drop("/queue"))
	EOF
}

port_of () {
	cat "$1/port"
}

# restart_for_read_only N: that member follows again, and will accept new clients without a quorum.
restart_for_read_only () {
	stop_member "$1" &&
	printf '%s\n' readonlymode.enabled=true localSessionsEnabled=true >>"$1/zoo.cfg" &&
	launch_member zkfsd "$1" &&
	wait_for 40 "mode_of $1 | grep follower"
}
