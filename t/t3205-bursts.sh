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

# prune_names MOUNT FILE: until FILE exists. A remount drops the unused names, as memory pressure does.
prune_names () {
	"$PYTHON" - "$@" <<-\EOF
	import ctypes, os, sys, time
	MS_REMOUNT = 32
	while not os.path.exists(sys.argv[2]):
	    assert ctypes.CDLL(None).mount(None, sys.argv[1].encode(), None, MS_REMOUNT, None) == 0
	    open("pruning", "w").close()
	    time.sleep(0.001)
	EOF
}

test_expect_success 'a deleted directory keeps its watch until its last event, although names are pruned' - <<\EOT
	mkdir near/pruned && (cd near/pruned && touch $(seq 500)) &&
	sync far &&
	watch out -e delete far far/pruned &&
	hold_notifier far &&
	rm -r near/pruned &&
	sync far &&
	test_when_finished ": >enough" &&
	{ prune_names far enough & } &&
	wait_for 30 'test -e pruning' &&
	kill -s CONT $notifier &&
	wait_for 30 'grep "far/pruned$" out' &&
	test_equal 500 "$(grep -c far/pruned/. out)"
EOT

# remove_parent NAME: far removes that directory before it has raised the deletes of three entries.
remove_parent () {
	mkdir -p "near/$1/dir" && touch "near/$1/file" "near/$1/dir/below" &&
	sync far &&
	watch out -e delete_self "far/$1/dir" "far/$1/file" "far/$1/dir/below" &&
	hold_notifier far &&
	rm -r "near/$1/dir" "near/$1/file" &&
	sync far && rmdir "far/$1"
}

test_expect_success 'the watches of deleted entries end, although this mount has removed their parent' - <<\EOT
	remove_parent gone &&
	kill -s CONT $notifier &&
	has_lines 3 out
EOT

test_expect_success 'they also end if a file has replaced the parent' - <<\EOT
	remove_parent retyped && touch far/retyped &&
	kill -s CONT $notifier &&
	has_lines 3 out
EOT

test_expect_success 'new directories with the names of those entries keep their paths' - <<\EOT
	remove_parent again && mkdir -p far/again/dir far/again/file &&
	{
		kill -s CONT $notifier &&
		has_lines 3 out &&
		test_equal "$(pwd -P)/far/again/dir" "$(readlink /proc/self/fd/8)"
	} 8<far/again/dir
EOT

test_expect_success 'a cache that cannot hold the answers costs no more requests' - <<\EOT
	umount_zkfs far && mount_counted far timeout=60,cache=16k && zk create /small &&
	watch out -e create --format %f far/small &&
	burst 'zk.create_async("/small/" + name, b"x")' &&
	count_trips far has_lines $count out &&
	test "$requests" -lt $((10 * count))
EOT

test_expect_success 'a path beyond PATH_MAX gets events, and one beyond 48 KiB a warning' - <<\EOT
	mount_zkfs logged && zk run <<-\EOF &&
	import ctypes, os, select
	libc, name, path = ctypes.CDLL(None), "n" * 250, ""
	fd = os.open("logged", os.O_RDONLY)
	for depth in range(1, 201):
	    path += "/" + name
	    os.mkdir(name, dir_fd=fd)
	    fd = os.open(name, os.O_RDONLY, dir_fd=fd)
	    if depth in (20, 190):
	        watcher = libc.inotify_init()
	        assert libc.inotify_add_watch(watcher, b"/proc/self/fd/%d" % fd, 0x100) > 0
	        zk.create(path + "/created", b"")
	        assert select.select([watcher], [], [], 10)[0]
	        assert b"created" in os.read(watcher, 1000)
	zk.create(path + "/created", b"")
	wait_for(10, lambda: "exceeds 48 KiB" in open("logged.log").read())
	EOF
	test_equal on "$(status_of logged inotify)"
EOT

test_done
