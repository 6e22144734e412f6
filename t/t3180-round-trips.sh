#!/bin/sh
test_description='the serial round trips of common operations, and the bounds of read-ahead'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# takes TRIPS SETUP SCRIPT: after SETUP, SCRIPT waits for at most that many round trips. Both run in
# a new directory of far. A listing expires after a second, so a stalled try is repeated.
takes () {
	for try in 1 2 3 4 5
	do
		dir_count=$((${dir_count-0} + 1)) &&
		mkdir far/$dir_count &&
		(cd far/$dir_count && eval "$2") &&
		count_trips far eval "cd far/$dir_count && $3" || return 1
		test "$trips" -gt "$1" || return 0
	done
	return 1
}

# remount OPTIONS: far, with an empty cache.
remount () {
	{ ! is_mounted far || umount_zkfs far; } &&
	mount_counted far "$1"
}

test_expect_success 'a server with a deep tree, a wide directory and large values' - <<\EOT
	start_server server maxSessionTimeout=60000 &&
	zk run <<-\EOF &&
	def fill(path, depth):
	    yield path, None
	    for i in range(5):
	        yield "%s/f%d" % (path, i), b"value\n"
	    for i in range(4 if depth else 0):
	        yield from fill("%s/d%d" % (path, i), depth - 1)
	znodes = list(fill("/tree", 3)) + [("/queue", None), ("/large", None)]
	znodes += [("/queue/job-%d" % i, b"value\n") for i in range(3000)]
	znodes += [("/large/%d" % i, b"x" * 200000) for i in range(20)]
	for result in [zk.create_async(*znode) for znode in znodes]:
	    result.get()
	EOF
	mkdir -p sample/sub && for i in 1 2 3 4 5 6 7 8 9 10; do echo $i >sample/sub/$i; done &&
	tar -cf sample.tar sample
EOT

# Apache's server can't check the inherited ACL with a create, so the mount reads that first.
case $TEST_SERVER in apache) create=2 ;; *) create=1 ;; esac

test_expect_success 'a cold cat takes one, and one for each directory above' - <<\EOT
	remount timeout=60 && stat far &&
	at_most_trips 3 far cat far/tree/d0/f0 &&
	at_most_trips 1 far cat far/tree/d0/f1
EOT

test_expect_success 'a missing name in a directory just listed takes none' - <<\EOT
	takes 0 'touch a b && rm a && ls' 'test ! -e a && test -e b && test ! -e c && ls'
EOT

test_expect_success "a redirection, mkdir and an enqueue take $create, and rm one" - <<\EOT
	takes $((3 * create)) : 'echo 1 >a && echo 2 >b && echo 3 >c' &&
	takes $((3 * create)) : 'mkdir a b a/c' &&
	takes $((2 * create)) 'echo 1 >job' 'cp job .sequential/job- && cp job .sequential/job-' &&
	takes 2 'touch a b' 'rm a b'
EOT

test_expect_success 'mv takes two, also for a new file' - <<\EOT
	takes 4 'echo 1 >a && echo 2 >b && sync . && ls -l && stat ..' 'mv a c && mv b d' &&
	takes $((create + 2)) : 'echo 1 >f.tmp && mv f.tmp f' &&
	takes $((2 * create + 4)) 'echo 1 >f' 'echo 2 >f.tmp && mv f.tmp f && echo 3 >f.tmp && mv f.tmp f'
EOT

test_expect_success 'cp -r and tar x take a create and a write for each file' - <<\EOT
	takes $((12 * create + 10)) : 'cp -r "$TEST_WORK/sample" .' &&
	takes $((12 * create + 14)) : 'tar -xf "$TEST_WORK/sample.tar"'
EOT

test_expect_success 'grep -r of a cold tree takes one for 20 files' - <<\EOT
	remount timeout=60 &&
	at_most_trips 21 far eval 'grep -r value far/tree >found' &&
	test_equal 425 "$(wc -l <found)"
EOT

test_expect_success 'ls of a long queue asks for no entry, and ls -l for many at a time' - <<\EOT
	remount timeout=60 &&
	count_trips far eval 'ls far/queue >names' && test $requests -le 10 &&
	test_equal 3000 "$(wc -l <names)" &&
	at_most_trips 30 far eval 'ls -l far/queue >long' &&
	test_equal 3000 "$(grep -c '^-.* 6 .*job-' long)"
EOT

test_expect_success 'grep -r of a long queue takes one for 50 files' - <<\EOT
	remount timeout=60 &&
	at_most_trips 60 far eval 'grep -r value far/queue >found' &&
	test_equal 3000 "$(wc -l <found)"
EOT

test_expect_success 'a program that stops early has caused few requests' - <<\EOT
	remount timeout=60 &&
	count_trips far eval 'ls far/queue >/dev/null && cat far/queue/job-7' &&
	test $requests -le 15 &&
	count_trips far eval 'for i in 1 2 3 4 5 6 7 8 9; do cat far/queue/job-7; done' &&
	test $requests -le 3 &&
	count_trips far cat far/queue/job-8 && test $requests -le 1600
EOT

test_expect_success 'stat of large files does not fetch their values' - <<\EOT
	remount timeout=60 && stat far/large &&
	count_trips far eval 'for i in $(seq 0 19); do stat far/large/$i; done' &&
	test $requests -le 45
EOT

test_expect_success 'an expired tree is renewed in batches, and by one question at zkfsd' - <<\EOT
	remount timeout=60 && grep -r value far/tree >found && sync far &&
	at_most_trips 21 far eval 'grep -r value far/tree >again' &&
	test_cmp found again &&
	{ test $TEST_SERVER != zkfsd || test $requests -le 5; }
EOT

test_expect_success 'with a login, private files take as few' - <<\EOT
	remount timeout=60,auth=digest:owner:word &&
	takes $((3 * create)) : '(umask 077 && echo 1 >a && echo 2 >b && mkdir c)'
EOT

test_expect_success 'with a login, what cp -a has written stays cached, and costs one after a chmod' - <<\EOT
	stats='for i in 1 2 3 4 5 6 7 8 9; do stat sample/sub/$i sample/sub/$i; done' &&
	takes 0 'cp -a "$TEST_WORK/sample" . && stat sample/sub' "$stats" &&
	takes 9 'cp -r "$TEST_WORK/sample" . && chmod 700 sample && stat sample/sub' "$stats"
EOT

test_expect_success 'watch=nodes: missing names, creates and grep -r take as few' - <<\EOT
	remount timeout=60,watch=nodes &&
	takes 0 'touch a && ls' 'test ! -e b' &&
	takes $((2 * create)) 'ls' 'echo 1 >a && mkdir b' &&
	at_most_trips 42 far eval 'grep -r value far/tree >found' &&
	test_equal 425 "$(wc -l <found)"
EOT

test_done
