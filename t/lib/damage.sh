# shellcheck shell=sh
# The tests of damaged data share these functions.

damage () {
	"$PYTHON" "$srcdir/t/lib/damage.py" "$@"
}

# fill NAME COUNT: creates /n0 and so on. The value of /n7 repeats "value-7-".
fill () {
	greedy "$(cat "$1/port")" "$2" <<-\END
	client = Session()
	for first in range(0, int(args[0]), 100):
	    numbers = range(first, first + 100)
	    client.ask(*(create(b"/n%d" % n, b"value-%d-" % n * 60) for n in numbers))
	    assert all(client.reply()[1] == 0 for _ in numbers)
	client.do((-11, b""))
	END
}

# is_filled NAME COUNT: the server has all those values.
is_filled () {
	greedy "$(cat "$1/port")" "$2" <<-\END
	client = Session()
	for n in range(int(args[0])):
	    client.ask(read(GET_DATA, b"/n%d" % n))
	    assert string(b"value-%d-" % n * 60) in client.frame(), n
	client.do((-11, b""))
	END
}

# checkpoint NAME: moves the tree of a stopped server from its WAL into its database.
checkpoint () {
	sqlite3 "$1"/data/zkfs-1/tree.*.db 'pragma wal_checkpoint(truncate)'
}

passes_of () {
	grep -c 'data check has found no damage' "$1/log" || :
}

# passes_again NAME: waits until a check that begins after this call has passed.
passes_again () {
	wait_while_alive "$(cat "$1/pid")" 180 "test \$(passes_of $1) -ge $(($(passes_of "$1") + 2))"
}

# soon_logs NAME PATTERN
soon_logs () {
	soon_pattern=$2
	wait_for 60 "grep -e \"\$soon_pattern\" $1/log"
}

# refuses PATTERN ARGUMENT...: zkfsd exits with 2, and says that.
refuses () {
	refusal=$1
	shift
	test_status 2 timeout 30 "$builddir/zkfsd" "$@" >out 2>err && test_grep "$refusal" err
}

# databases_of NAME: the databases and their WALs, without the spare segment.
databases_of () {
	find "$1/data/zkfs-1" \( -name 'state.db*' -o -name 'tree.*' -o -name 'log.*.0*' \) \
		! -name '*-shm' | sort
}

# empty_members: all members are stopped and lose their data, but keep their ports.
empty_members () {
	for emptied in $members
	do
		{ ! test -e "$emptied/pid" || kill_member "$emptied"; } &&
		rm -rf "$emptied/data" "$emptied/log" "$emptied/earlier" && mkdir "$emptied/data" &&
		echo "$emptied" >"$emptied/data/myid" || return 1
	done
}

# launch_faulty NAME OPTION...: starts the server under strace, which injects faults.
launch_faulty () {
	faulty=$1
	shift
	# LeakSanitizer fails in a traced process.
	launch "$faulty" env "ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0" \
		strace -f -D -o "$faulty/trace" "$@" "$builddir/zkfsd" -f "$faulty/zoo.cfg"
}

prereq_SQLITE3 () { needs_program sqlite3; }
