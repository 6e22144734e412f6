# shellcheck shell=sh
# What the tests of read leases share.

fresh () {
	timeout 120 "$PYTHON" "$srcdir/t/lib/fresh.py" "$@"
}

# start_slow_link NAME PORT: a way to that port, at NAME/addr. Replies take the seconds in NAME/delay.
start_slow_link () {
	mkdir -p "$1" && free_port &&
	echo "127.0.0.1:$ret_port" >"$1/addr" &&
	launch "$1" "$PYTHON" -B "$srcdir/t/lib/slow-link.py" "$ret_port" "$2" "$1/delay" &&
	wait_for 10 "four_letter $ret_port srvr | grep Mode:"
}

# keep_reading FILE: a process reads it again and again, until the end of the body.
keep_reading () {
	"$PYTHON" -S -c '
import contextlib, sys, time
while True:
    with contextlib.suppress(OSError), open(sys.argv[1]) as file:
        file.read()
    time.sleep(0.01)' "$1" &
	test_when_finished "kill $!"
}

# has_lease MOUNT FILE: reading the file needs no sync.
has_lease () {
	lease_waits=$(status_of "$1" read_waits) &&
	cat "$1/$2" "$1/$2" >/dev/null &&
	test_equal "$lease_waits" "$(status_of "$1" read_waits)"
}

# metric NAME SERVER...: the sum of that counter.
metric () {
	metric_name=$1
	shift
	four_letters mntr "$@" | awk -v name="zk_$metric_name" '$1 == name { sum += $2 } END { print sum }'
}

# long_waits SERVER...: how often they have logged a long wait for the end of a lease.
long_waits () {
	for long_server
	do
		sed -n 's/.*a write has waited \([0-9]*\) ms.*/\1/p' "$long_server/log"
	done | count_slow 300
}

# count_slow MILLISECONDS: how many of the times on standard input are longer.
count_slow () {
	awk -v limit="$1" '$1 > limit { count++ } END { print count + 0 }'
}

# had_no_old_read FILE: the counts of "fresh race" show reads, and all were right. One stat may
# have met the kernel's update of the attributes: see Current reads in zkfs-semantics(7).
had_no_old_read () {
	test_grep '^reads [1-9]' "$1" &&
	{ grep -qx 'old 0' "$1" || { test_grep '^old 1$' "$1" && test_grep '^old_attributes 1$' "$1"; }; }
}
