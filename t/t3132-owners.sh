#!/bin/sh
test_description='writing again through a mode directory succeeds only for the owner'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# put VALUE FILE: as in any script, only a failure of open(2) or write(2) is seen.
put () {
	sh -c 'echo "$1" >"$2"' put "$@"
}

# loses_while_cut_off MODE NAME: the name changes hands while the cache of the mount a is fresh.
loses_while_cut_off () {
	put a "a/$1/$2" && put a "a/$1/$2" &&
	silence "$(cat proxy/pid)" &&
	zk delete "/$2" && wait_for 10 "put b b/$1/$2" &&
	{ sh -c "echo a >a/$1/$2" 2>err & } && writer=$! &&
	wait_for 10 "grep -e request_wait -e fuse /proc/$writer/wchan" &&
	kill -s CONT "$(cat proxy/pid)" &&
	! wait $writer &&
	test_grep 'File exists' err &&
	test_equal b "$(zk get "/$2")"
}

test_expect_success 'two mounts of the leader of two servers' '
	make_ensemble 2 syncLimit=100 maxSessionTimeout=60000 extendedTypesEnabled=true &&
	start_member "$TEST_SERVER" 1 2 &&
	server_port=$(cat "$(leader)/port") && server_addr=127.0.0.1:$server_port &&
	start_proxy proxy &&
	mount_zkfs a timeout=60,allow_other "$(cat proxy/addr)" &&
	mount_zkfs b timeout=60,watch=nodes
'

test_expect_success '.ephemeral: the cache does not decide who owns a name' '
	loses_while_cut_off .ephemeral leader
'

test_expect_success '.ephemeral: nor does a server without a quorum, although it serves reads' - <<\EOT
	mount_for_now lax nocto &&
	put a lax/.ephemeral/lax &&
	follower=$(cat "$(a_follower)/pid") &&
	test_when_finished "kill -s CONT $follower" &&
	zk run "$follower" <<-\EOF
	import concurrent.futures, os, pathlib, signal
	os.kill(int(args[0]), signal.SIGSTOP)
	tasks = pathlib.Path("/proc", args[0], "task")
	wait_for(10, lambda: all("(stopped)" in task.read_text() for task in tasks.glob("*/status")))
	assert open("lax/.ephemeral/lax").read() == "a\n"
	opening = concurrent.futures.ThreadPoolExecutor().submit(open, "lax/.ephemeral/lax", "a")
	for _ in range(200):
	    zk.exists("/")
	assert not opening.done()
	os.kill(int(args[0]), signal.SIGCONT)
	opening.result(20).close()
	EOF
EOT

test_expect_success INOTIFYWAIT '.ephemeral: a local watcher of the directory sees a second write' '
	mkdir a/d && put 1 a/d/.ephemeral/f &&
	watch events a/d &&
	put 2 a/d/.ephemeral/f &&
	wait_for 10 "grep \"MODIFY a/d/f\" events"
'

test_expect_success '.ephemeral: a plain file is not owned, whether it is new or was replaced' '
	test_when_finished "exec 8>&-" && { exec 8>a/plain; } &&
	test_fails_with "File exists" put a a/.ephemeral/plain &&
	exec 8>&- &&
	put b b/.ephemeral/leader && sync b && mv b/leader b/plain && put b b/plain
'

test_expect_success '.ttl=N: the creator renews its file, and open alone does so' '
	for m in a b
	do
		put 1 $m/.ttl=600/$m && czxid=$(zk stat /$m czxid) &&
		put 2 $m/.ttl=600/$m && echo 3 >>$m/.ttl=600/$m &&
		version=$(zk stat /$m version) &&
		: >>$m/.ttl=600/$m &&
		test_equal "$czxid $((version + 1))" "$(zk stat /$m czxid) $(zk stat /$m version)" &&
		touch $m/.ttl=600/$m &&
		test_equal "2 3" "$(xargs <$m/$m)" || return 1
	done
'

test_expect_success '.ttl=N: another mount, another TTL and O_EXCL get EEXIST' '
	mzxid=$(zk stat /a mzxid) &&
	test_fails_with "File exists" put x b/.ttl=600/a &&
	test_fails_with "File exists" put x a/.ttl=601/a &&
	test_fails_with "File exists" put x a/.ttl=600/plain &&
	test_fails_with "File exists" dd if=/dev/null of=a/.ttl=600/a conv=excl &&
	test_equal "$mzxid" "$(zk stat /a mzxid)"
'

test_expect_success ROOT '.ttl=N: a user who may not write the file does not renew it' '
	chmod 777 a/d && put 1 a/d/.ttl=600/root && chmod 644 a/d/root &&
	mzxid=$(zk stat /d/root mzxid) &&
	test_fails_with "Permission denied" env -C a/d \
		setpriv --reuid 1234 --regid 1234 --clear-groups sh -c "echo 2 >.ttl=600/root" &&
	test_equal "$mzxid" "$(zk stat /d/root mzxid)"
'

test_expect_success '.ttl=N: a successor is not renewed, and a free name is created again' '
	loses_while_cut_off .ttl=600 lease &&
	rm b/lease && put 1 a/.ttl=600/lease && put 2 a/.ttl=600/lease
'

test_done
