# shellcheck shell=sh
# For the tests of what a rename keeps. Their servers remove no container and no TTL znode until
# start_removing, so a TTL of one second does not race with the test.

KEEPING='extendedTypesEnabled=true znode.container.checkIntervalMs=3600000'

# Apache's server takes the interval only as a system property.
export JDK_JAVA_OPTIONS=-Dznode.container.checkIntervalMs=3600000

# start_removing: restarts the server, which then removes what is due.
start_removing () {
	stop_server &&
	sed -i s/checkIntervalMs=3600000/checkIntervalMs=50/ server/zoo.cfg &&
	JDK_JAVA_OPTIONS=-Dznode.container.checkIntervalMs=50 &&
	start_server
}

# names_below PATH: its children, on one line.
names_below () {
	zk ls "$1" | paste -sd ' '
}

# queue PATH NEXT WAITING: its next child gets the number NEXT, and it has the latest WAITING ones.
queue () {
	zk run "$@" <<-\EOF
	path, used, waiting = args[0], int(args[1]) - int(args[2]), int(args[2])
	if not zk.exists(path):
	    zk.create(path, b"")
	while used:
	    multi = zk.transaction()
	    for _ in range(min(used, 2000)):
	        multi.create(path + "/x")
	        multi.delete(path + "/x")
	        used -= 1
	    multi.commit()
	for _ in range(waiting):
	    zk.create(path + "/job-", b"job", sequence=True)
	EOF
}

# next_is NUMBER PATH: the next sequential child of that znode gets this number.
next_is () {
	test_equal "$2/$(printf %010d "$1")" "$(zk create -s "$2/")"
}

# rename FROM TO: rename(2) alone, without the copy that mv makes after EXDEV.
rename () {
	"$PYTHON" -c 'import os, sys; os.rename(*sys.argv[1:])' "$@"
}
