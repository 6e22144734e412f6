#!/bin/sh
test_description='inotify in bursts: few round trips, and the order of events in each directory'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT

count=200

# burst STATEMENT: another client runs it for each name, while the mount far receives nothing.
burst () {
	hold_replies far &&
	zk run <<-EOF
	for results in [[$1] for name in ["f%03d" % i for i in range($count)]]:
	    [result.get() for result in results]
	EOF
}

has_lines () {
	wait_for 60 "test \$(wc -l <$2) -ge $1"
}

# is_raised EVENT DIR STATEMENT: each name gets that event, in order, for 0.05 round trips each.
is_raised () {
	watch out -e "$1" --format %f "far/$2" &&
	burst "$3" &&
	at_most_trips $((count / 20)) far has_lines $count out &&
	unwatch &&
	seq -f f%03g 0 $((count - 1)) >expected &&
	test_cmp expected out
}

test_expect_success 'a burst of creates takes at most 0.05 round trips an event' - <<\EOT
	start_zkfsd server maxSessionTimeout=60000 &&
	zk create /d &&
	mount_counted far timeout=60 &&
	is_raised create d 'zk.create_async("/d/" + name, b"")'
EOT

test_expect_success 'so does a burst of changes' - <<\EOT
	is_raised modify d 'zk.set_async("/d/" + name, b"new")'
EOT

test_expect_success 'so does a burst of files that are gone before the mount asks' - <<\EOT
	zk create /e &&
	is_raised create e 'zk.create_async("/e/" + name, b"x"), zk.delete_async("/e/" + name)'
EOT

test_expect_success 'the deletes in a tree are raised before its own, also where the kernel caches no names' - <<\EOT
	mount_zkfs near &&
	mkdir -p near/tree/sub && (cd near/tree/sub && touch $(seq 50)) &&
	hold_notifier far &&
	zk create /behind &&
	sync far &&
	watch out -e delete far far/tree far/tree/sub &&
	rm -r near/tree &&
	sync far &&
	kill -s CONT $notifier &&
	wait_for 30 'grep "far/tree$" out' &&
	test_equal 50 "$(head -n 50 out | grep -c 'far/tree/sub/.')" &&
	test_equal 'DELETE,ISDIR far/tree/sub' "$(sed -n 51p out)"
EOT

test_done
