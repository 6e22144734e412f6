# shellcheck shell=sh
# These functions fill the memory of servers. They need ensemble.sh and status.sh.

# cli_at N COMMAND...
cli_at () {
	cli_server=$(address_of "$1") && shift &&
	"$zkcli" -q -server "$cli_server" "$@"
}

# leak MEMBERS KINDS [COMMAND...]: runs leak.py.
leak () {
	leak_ports=$(for leak_at in $1; do cat "$leak_at/port"; done | paste -s -d ,) &&
	{ cli_at "${1%% *}" stat /leak || cli_at "${1%% *}" create /leak; } >/dev/null 2>&1 &&
	shift && "$PYTHON" -B "$srcdir/t/lib/leak.py" "$leak_ports" "$@"
}

# metric_at N NAME
metric_at () {
	four_letter "$(cat "$1/port")" mntr | awk -v name="zk_$2" '$1 == name { print $2 }' | grep .
}

# tree_mib N
tree_mib () {
	tree_bytes=$(metric_at "$1" tree_memory_bytes) && echo $((tree_bytes >> 20))
}

# znode_count_at N: the metric counts the root twice, as Apache's does.
znode_count_at () {
	znode_count=$(metric_at "$1" znode_count) && echo $((znode_count - 1))
}

# top_up N: no further znode fits, even after the present sessions have ended.
top_up () {
	wait_for 120 "test \$(metric_at $1 global_sessions) -le ${2-0}" &&
	greedy "$(cat "$1/port")" <<-\END
	client = Session()
	for size in MB, 50000, 2000, 0:
	    while client.call(create(b"/leak/n", bytes(size), 2)) == 0:
	        pass
	client.do((CLOSE, b""))
	END
}

# is_full N
is_full () {
	test_fails_with "out of memory" cli_at "$1" create -s /leak/n "$(printf %0100000d 0)"
}

# lock_works N: /lock must exist.
lock_works () {
	(zk_at "$1" run) <<-\END
	with zk.Lock("/lock"):
	    assert not zk.Lock("/lock").acquire(blocking=False)
	END
}
