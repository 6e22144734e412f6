#!/bin/sh
test_description='.ephemeral and .sequential: creating by path, elections, queues'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

test_expect_success 'two mounts of one server' - <<\EOT
	start_server &&
	mount_zkfs m1 &&
	mount_zkfs m2 &&
	mkdir m1/d
EOT

test_expect_success 'D/.ephemeral/NAME makes D/NAME, ephemeral and owned by the session of the mount' - <<\EOT
	echo me >m1/d/.ephemeral/member &&
	test_equal me "$(cat m1/d/member)" &&
	sync m2 &&
	test_equal me "$(cat m2/d/member)" &&
	test "$(zk stat /d/member ephemeralOwner)" != 0
EOT

test_expect_success 'ls -l shows an ephemeral with the sticky bit, and nothing else' - <<\EOT
	echo x >m1/d/lasting &&
	test_equal -rw-r--r-T "$(stat -c %A m2/d/member)" &&
	sync m2 &&
	test_equal -rw-r--r-- "$(stat -c %A m2/d/lasting)"
EOT

test_expect_success 'echo me > .ephemeral/leader elects: status 0 for one' - <<\EOT
	for i in 1 2 1 2
	do
		sh -c "echo $i >m$i/.ephemeral/leader" 2>/dev/null && echo $i >>won || :
	done &&
	test_equal "$(printf '1\n1')" "$(cat won)" &&
	test_equal 1 "$(zk get /leader)" &&
	test_fails_with 'File exists' sh -c 'echo 2 >m2/.ephemeral/leader'
EOT

test_expect_success 'in .ephemeral, what this session owns opens; any other name is EEXIST' - <<\EOT
	echo again >m1/.ephemeral/leader &&
	test_equal again "$(zk get /leader)" &&
	test_fails_with 'File exists' sh -c 'echo x >m1/d/.ephemeral/lasting' &&
	test_equal x "$(zk get /d/lasting)"
EOT

test_expect_success 'mkdir .ephemeral/NAME cannot hold children, so it is a file or refused' - <<\EOT
	test_fails_with '' mkdir m1/.ephemeral/dir &&
	! zk exists /dir
EOT

test_expect_success 'D/.sequential/NAME: NAME and ten digits that count up' - <<\EOT
	echo a >m1/d/.sequential/q- &&
	echo b >m2/d/.sequential/q- &&
	zk ls /d >names &&
	grep '^q-[0-9]\{10\}$' names >q &&
	test_equal 2 "$(wc -l <q)" &&
	test_equal a "$(cat "m2/d/$(sed -n 1p q)")" &&
	test_equal b "$(cat "m1/d/$(sed -n 2p q)")" &&
	test_equal 0 "$(zk stat "/d/$(sed -n 1p q)" ephemeralOwner)"
EOT

test_expect_success 'cp and mv from elsewhere make a sequential file with its value, in one transaction' - <<\EOT
	mkdir m1/whole && echo value >local &&
	cp local m1/whole/.sequential/a- && mv local m1/whole/.sequential/a- &&
	echo value | cp /dev/stdin m1/whole/.sequential/a- &&
	zk run <<-\EOF
	names = zk.get_children("/whole")
	assert len(names) == 3, names
	for name in names:
	    data, stat = zk.get("/whole/" + name)
	    assert data == b"value\n" and stat.version == 0, (name, data, stat)
	EOF
EOT

test_expect_success 'sequential files that are written under one name at once are files of their own' - <<\EOT
	mkdir m1/many && seq 20 >numbers &&
	for i in $(cat numbers)
	do
		{ { wait_for 20 'test -e go'; echo $i; } | cp /dev/stdin m1/many/.sequential/n- & } &&
		writers="${writers-} $!" || return 1
	done &&
	wait_for 10 'test "$(readlink /proc/[0-9]*/fd/* | grep -c many/.sequential/n-)" = 20' &&
	test -z "$(ls m1/many)" && touch go && wait $writers &&
	cat m1/many/n-* | sort -n >actual && test_cmp numbers actual &&
	test_equal 20 "$(zk ls /many | grep -c '^n-[0-9]\{10\}$')"
EOT

test_expect_success 'user.zk.path of the descriptor creates the file, and names it' - <<\EOT
	{ exec 3>m1/d/.sequential/item-; } &&
	test_when_finished 'exec 3>&-' &&
	: >&3 &&
	! zk ls /d | grep item- &&
	path=$(getfattr --only-values -n user.zk.path /proc/self/fd/3) &&
	echo "$path" | grep '^/d/item-[0-9]\{10\}$' &&
	test -f "m1$path" &&
	echo value >&3 &&
	test_equal "$TEST_WORK/m1$path" "$(readlink /proc/self/fd/3)" &&
	exec 3>&- &&
	test_equal value "$(zk get "$path")"
EOT

test_expect_success 'it creates the file with what has been written by then' - <<\EOT
	{ exec 3>m1/.sequential/at-once-; } &&
	test_when_finished 'exec 3>&-' &&
	echo value >&3 &&
	path=$(getfattr --only-values -n user.zk.path /proc/self/fd/3) &&
	test_equal "value 0" "$(zk get "$path") $(zk stat "$path" version)"
EOT

test_expect_success 'both compose: ephemeral sequential' - <<\EOT
	{ exec 3>m1/d/.ephemeral/.sequential/both-; } &&
	test_when_finished 'exec 3>&-' &&
	: >&3 &&
	name=$(readlink /proc/self/fd/3) &&
	echo "$name" | grep "^$TEST_WORK/m1/d/both-[0-9]\{10\}$" &&
	test "$(zk stat "/d/${name##*/}" ephemeralOwner)" != 0
EOT

test_expect_success 'mkdir D/.sequential/NAME makes a directory that counts up' - <<\EOT
	mkdir m1/d/.sequential/dir- &&
	test_equal 1 "$(zk ls /d | grep -c '^dir-[0-9]\{10\}$')" &&
	zk null "/d/$(zk ls /d | grep '^dir-')"
EOT

test_expect_success 'a file opened there exists at once, empty, and has its value at close' - <<\EOT
	{ exec 3>m1/d/.ephemeral/early; } &&
	test_when_finished 'exec 3>&-' &&
	test -z "$(zk get /d/early)" &&
	! zk null /d/early &&
	echo late >&3 &&
	exec 3>&- &&
	wait_for 5 'test "$(zk get /d/early)" = late'
EOT

test_expect_success 'mv FILE D/.sequential/NAME makes it with its value in one transaction' - <<\EOT
	mkdir m1/queue &&
	echo work >m1/prepared &&
	mv m1/prepared m1/queue/.sequential/job- &&
	! zk exists /prepared &&
	job=$(zk ls /queue) &&
	echo "$job" | grep '^job-[0-9]\{10\}$' &&
	test_equal work "$(cat "m1/queue/$job")" &&
	zk run "$job" <<-\EOF
	stat = zk.exists("/queue/" + args[0])
	assert stat.version == 0 and stat.czxid == stat.mzxid, stat
	assert zk.exists("/").pzxid == stat.czxid, "the source went in another transaction"
	EOF
EOT

test_expect_success 'if the server allows no TTL, the log names the key' - <<\EOT
	test_fails_with 'not supported' sh -c 'echo x >m1/.ttl=60/brief' &&
	test_fails_with 'not supported' mkdir m2/.ttl=60/brief &&
	test_grep extendedTypesEnabled=true m1.log &&
	test_grep extendedTypesEnabled=true m2.log
EOT

test_expect_success 'the mode directories hold nothing: not listed, not removable, empty' - <<\EOT
	test -z "$(ls -A m1/d/.sequential)" &&
	test -z "$(ls -A m1/d/.ephemeral)" &&
	test_fails_with '' rmdir m1/d/.ephemeral &&
	test -d m1/d/.ephemeral
EOT

test_expect_success 'umount of one mount: its ephemerals vanish from the other within a second' - <<\EOT
	touch m1/.ephemeral/x &&
	sync m2 &&
	test -e m2/x &&
	unmount m1 &&
	wait_for 1 '! test -e m2/x' &&
	wait_for 2 '! test -e m2/d/member' &&
	test -e m2/d/lasting
EOT

test_expect_success 'six processes that queue under one name at once lose no job' - <<\EOT
	mkdir m2/crowd &&
	"$PYTHON" - m2 <<-\EOF
	import multiprocessing, os, pathlib, sys
	multiprocessing.set_start_method("fork")
	os.chdir(sys.argv[1])
	target = pathlib.Path("crowd/.sequential/job-")
	def put(number):
	    if number % 3 == 0:
	        target.write_text(str(number))
	    elif number % 3 == 1:
	        with open(target, "w") as job:
	            os.close(os.dup(job.fileno()))
	            path = os.getxattr("/proc/self/fd/%d" % job.fileno(), "user.zk.path")
	            job.write(str(number))
	        assert open(b"." + path).read() == str(number)
	    else:
	        pathlib.Path("ready-%d" % number).write_text(str(number))
	        os.rename("ready-%d" % number, target)
	with multiprocessing.Pool(6) as pool:
	    pool.map(put, range(900))
	jobs = sorted(int(job.read_text()) for job in pathlib.Path("crowd").iterdir())
	assert jobs == list(range(900)), set(range(900)) - set(jobs)
	EOF
EOT

test_done
