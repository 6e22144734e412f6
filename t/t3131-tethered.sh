#!/bin/sh
test_description='.ephemeral/.ttl=0: an ephemeral that ends with its descriptor'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

tied=.ephemeral/.ttl=0

test_expect_success 'three mounts of one server' '
	start_server server maxSessionTimeout=60000 && start_proxy proxy &&
	mount_zkfs m timeout=30 "$(cat proxy/addr)" &&
	mount_zkfs direct allow_other &&
	mount_zkfs nodes watch=nodes
'

for m in m nodes
do
	test_expect_success "$m: fsync creates it with its value, and close deletes it alone" - <<\EOT
	mkdir $m/$m && zk run $m <<-\EOF
	import os
	m = args[0]
	path = f"/{m}/a"
	def begin(value):
	    file = os.open(f"{m}/{m}/.ephemeral/.ttl=0/a", os.O_CREAT | os.O_WRONLY)
	    os.close(os.dup(file))
	    os.write(file, value)
	    return file
	def is_taken(call, argument):
	    try:
	        call(argument)
	    except FileExistsError:
	        return True
	def sync():
	    assert os.system("sync " + m) == 0
	for value in [b"value", b""] * 5:
	    file, rival = begin(value), begin(b"rival")
	    assert not zk.exists(path) and not os.listdir(f"{m}/{m}")
	    os.fsync(file)
	    assert is_taken(os.fsync, rival) and is_taken(begin, b"")
	    os.close(rival)
	    sync()
	    data, stat = zk.get(path)
	    assert (data, stat.version) == (value, 0) and stat.ephemeralOwner
	    for subject in file, m + path:
	        assert int(os.getxattr(subject, "user.zk.czxid"), 0) == stat.czxid
	    os.close(file)
	for replace in lambda: zk.create(path), lambda: os.mknod(f"{m}/{m}/.ephemeral/a"):
	    file = begin(b"removed")
	    os.fsync(file)
	    zk.delete(path)
	    sync()
	    replace()
	    os.close(file)
	    sync()
	    zk.delete(path)
	    sync()
	EOF
EOT

	test_expect_success INOTIFYWAIT "$m: a local watcher sees it come, and go after SIGKILL" - <<\EOT
	mkdir $m/watched-$m && watch events-$m $m/watched-$m &&
	zk run $m <<-\EOF
	import os, signal
	m = args[0]
	def is_raised(event, name):
	    return f"{event} {m}/watched-{m}/{name}\n" in open("events-" + m).read()
	for name in "abcde":
	    if not (child := os.fork()):
	        os.fsync(os.open(f"{m}/watched-{m}/.ephemeral/.ttl=0/{name}", os.O_CREAT | os.O_WRONLY))
	        os.stat(f"{m}/watched-{m}/{name}")
	        signal.pause()
	    try:
	        wait_for(10, lambda: is_raised("MOVED_TO", name))
	    finally:
	        os.kill(child, signal.SIGKILL)
	    wait_for(10, lambda: is_raised("DELETE", name))
	EOF
EOT
done

test_expect_success ROOT 'an ordinary user needs only the write permission of the directory' '
	mkdir -m 1777 direct/public &&
	(
		cd direct &&
		set -- setpriv --reuid 1234 --regid 1234 --clear-groups sh -c &&
		"$@" "exec 8>public/$tied/a && echo value >&8 && test -O public/a" &&
		! "$@" "exec 8>direct/$tied/a"
	) &&
	wait_for 10 "! test -e direct/public/a"
'

test_expect_success 'a file that was renamed goes under its new name' '
	{ exec 8>m/$tied/old; } && echo value >&8 &&
	mv m/old m/new && zk exists /new &&
	exec 8>&- &&
	wait_for 10 "! test -e m/new"
'

test_expect_success 'a file that is closed without a connection goes when the session is back' '
	session=$(status_of m session) &&
	{ exec 8>m/$tied/cut; } && echo value >&8 &&
	stop_proxy proxy &&
	exec 8>&- &&
	zk exists /cut &&
	start_proxy proxy &&
	wait_for 20 "! zk exists /cut" &&
	test_equal "$session" "$(status_of m session)"
'

test_expect_success 'no file stays behind, whichever requests and replies are lost' - <<\EOT
	mkdir relay && launch relay "$PYTHON" -B "$srcdir/t/model/relay.py" 1 25 "$server_port" &&
	wait_for 20 'grep 127.0.0.1 relay/log' &&
	mkdir m/lossy && mount_for_now lossy timeout=30 "$(cat relay/log)/lossy" &&
	zk run "${TEST_LONG:+300}" <<-\EOF
	import errno, os
	created = 0
	for number in range(int(args[0] or 25)):
	    try:
	        with open(f"lossy/.ephemeral/.ttl=0/n{number}", "w") as file:
	            os.fsync(file)
	            assert zk.exists(f"/lossy/n{number}")
	            created += 1
	    except OSError as error:
	        assert error.errno in (errno.EIO, errno.ECONNABORTED), error
	    wait_for(20, lambda: not zk.exists(f"/lossy/n{number}"))
	assert created > number / 2
	EOF
EOT

test_expect_success LONG 'a descriptor of an expired session leaves the successor alone' '
	mount_for_now brief timeout=3 "$(cat proxy/addr)" && test_when_finished "exec 7>&- 8>&-" &&
	{ exec 8>brief/$tied/again; } && echo old >&8 &&
	silence "$(cat proxy/pid)" && wait_for 30 "! zk exists /again" &&
	kill -s CONT "$(cat proxy/pid)" && wait_for 30 "sync brief" &&
	{ exec 7>brief/$tied/again; } && echo new >&7 &&
	exec 8>&- && sync brief &&
	test_equal new "$(zk get /again)" &&
	exec 7>&- && wait_for 10 "! zk exists /again"
'

test_expect_success 'what has no descriptor is refused, and .ttl=0 exists nowhere else' '
	echo value >direct/file &&
	test_fails_with "not permitted" mkdir direct/$tied/a &&
	test_fails_with "not permitted" ln -s file direct/$tied/a &&
	test_fails_with "not permitted" mv direct/file direct/$tied/a &&
	test_fails_with "not permitted" "$PYTHON" -c "import os; os.mknod(\"direct/$tied/a\")" &&
	test_fails_with "Invalid argument" mkdir m/.ttl=0 &&
	for name in .ttl=0 .sequential/$tied $tied/.sequential $tied/.ttl=0 .ephemeral/.ttl=1
	do
		test_fails_with "No such file" stat m/$name || return 1
	done
'

test_done
