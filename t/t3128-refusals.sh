#!/bin/sh
test_description='a refusal by an ACL, a quota or a newer version reaches the program at write(2)'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# refusals: runs Python from standard input, with the names of refusals.py.
refusals () {
	{ echo 'import errno; from refusals import *; from writers import error_of' && cat; } |
	with_lib zk run "$TEST_SERVER"
}

test_expect_success 'a server that enforces quotas, and a mount' - <<\EOT
	start_server server enforceQuota=true && ZKFS_CHECK=1 mount_zkfs m1
EOT

test_expect_success 'without a doubt, each write is one transaction' - <<\EOT
	refusals <<-\EOF
	at = new_dir(zk)
	set_quota(zk, new_dir(zk), size=10)
	set_quota(zk, at, count=100, size=100000)
	for where in at, new_dir(zk):
	    def work():
	        for i in range(10):
	            time.sleep(i % 3 * AGE_S / 2)
	            write(f"m1{where}/f", "x" * i + "\n")
	            write(f"m1{where}/new{i}", "x")
	    expect(20, transactions(zk, work))
	EOF
EOT

test_expect_success 'a refused append after a truncation keeps the old value, and fsync repeats it' - <<\EOT
	refusals <<-\EOF
	at = new_dir(zk)
	set_quota(zk, at, size=100)
	time.sleep(AGE_S)
	for flags in os.O_TRUNC, 0:
	    file = os.open(f"m1{at}/f", os.O_RDWR | os.O_APPEND | flags)
	    os.ftruncate(file, 0)
	    os.write(file, b"first")
	    expect(["EDQUOT"] * 2, [error_of(os.write, file, data) for data in (bytes(500), b"x")])
	    expect("EDQUOT", error_of(os.fsync, file))
	    os.close(file)
	    sync("m1")
	    expect("old\n", stored(zk, at + "/f"))
	refused = ["sh", "-c", '{ head -c 500 /dev/zero; true; } >"$0" 2>/dev/null', f"m1{at}/f"]
	subprocess.check_call(refused)
	expect("EDQUOT", error_of(sync, f"m1{at}/f"))
	subprocess.check_call(refused)
	with open(f"m1{at}/f", "wb", 0) as file:
	    file.write(b"new")
	    os.fsync(file)
	EOF
EOT

test_expect_success 'a changed ACL of the file' - <<\EOT
	refusals <<-\EOF
	all_fail(zk, lambda at: zk.set_acls(at + "/f", READ_ONLY))
	EOF
EOT

test_expect_success 'a changed ACL of the directory, for a new file' - <<\EOT
	refusals <<-\EOF
	all_fail(zk, lambda at: zk.set_acls(at, READ_ONLY), "new")
	EOF
EOT

test_expect_success 'a new byte quota, for an old and a new file' - <<\EOT
	refusals <<-\EOF
	for name in "f", "new":
	    all_fail(zk, lambda at: set_quota(zk, at, size=100), name)
	EOF
EOT

test_expect_success 'a new count quota' - <<\EOT
	refusals <<-\EOF
	all_fail(zk, lambda at: set_quota(zk, at, count=2), "new", WAYS + APPENDS + ['true >"$0"'])
	EOF
EOT

test_expect_success 'a known quota that another client has filled, lowered, or made hard' - <<\EOT
	refusals <<-\EOF
	def known(at, **limits):
	    set_quota(zk, at, **limits)
	    wait_for(10, lambda: not write(f"m1{at}/f", "older\n") and not write(f"m1{at}/f", "old\n"))
	all_fail(zk, lambda at: (known(at, size=4000), zk.create(at + "/big", bytes(3000))))
	all_fail(zk, lambda at: (known(at, count=3), zk.create(at + "/other")), "new", WAYS[:2])
	all_fail(zk, lambda at: (known(at, size=4000), set_quota(zk, at, size=9)), "f", WAYS[:2])
	all_fail(zk, lambda at: (known(at), set_quota(zk, at, size=9)), "f", WAYS[:2])
	EOF
EOT

test_expect_success 'a quota that the mount may not read, and one of the file itself' - <<\EOT
	refusals <<-\EOF
	hidden = [make_acl("world", "anyone", write=True)]
	all_fail(zk, lambda at: set_quota(zk, at, size=100, acl=hidden), "f", WAYS[:2])
	all_fail(zk, lambda at: set_quota(zk, at + "/f", size=100), "f", WAYS[:2])
	EOF
EOT

test_expect_success 'a quota above the chroot, also with nocto' - <<\EOT
	zk create /top && zk create /top/root &&
	refusals <<-\EOF &&
	set_quota(zk, "/top", size=10)
	EOF
	mount_zkfs inner "" "$server_addr/top/root" && mount_zkfs cached nocto &&
	for file in inner/f cached/top/root/f
	do
		echo old >$file && test_status 1 dash -c "echo much too long >$file" &&
		test_equal old "$(cat $file)" || return 1
	done
EOT

test_expect_success 'the refusal reaches each kind of edit of a file that is open already' - <<\EOT
	refusals <<-\EOF
	source = os.open(f"m1{new_dir(zk)}/source", os.O_RDWR | os.O_CREAT)
	os.pwrite(source, LINE.encode(), 0)
	EDITS = [lambda fd: os.write(fd, LINE.encode()), lambda fd: os.pwrite(fd, b"x", 3000),
	         lambda fd: copy_range(source, fd, 3000),
	         lambda fd: os.ftruncate(fd, 3000), lambda fd: os.posix_fallocate(fd, 0, 3000)]
	CAUSES = {"EACCES": lambda at: zk.set_acls(at + "/f", READ_ONLY),
	          "EDQUOT": lambda at: set_quota(zk, at, size=100),
	          "ESTALE": lambda at: zk.set(at + "/f", b"old\n")}
	for error, cause in CAUSES.items():
	    dirs = [new_dir(zk) for _ in EDITS]
	    descriptors = [os.open(f"m1{at}/f", os.O_RDWR) for at in dirs]
	    for at, fd in zip(dirs, descriptors):
	        os.read(fd, 100), os.pwrite(fd, b"first", 0), cause(at)
	    time.sleep(AGE_S)
	    for edit, at, fd in zip(EDITS, dirs, descriptors):
	        expect(error, error_of(edit, fd))
	        expect(error, error_of(os.write, fd, b"x"))
	        os.close(fd), sync("m1")
	        expect("old\n", stored(zk, at + "/f"))
	EOF
EOT

test_expect_success 'a compare-and-set that has lost fails in each shell' - <<\EOT
	refusals <<-\EOF
	from writers import PAUSE, Script
	for way in "echo new", "cat line", "tee <line", '"$PYTHON" -Sc "print(1)"':
	    dirs = [new_dir(zk) for _ in SHELLS]
	    scripts = [Script(shell, f'exec 3<>"$0"; read -r old <&3; {PAUSE}; {way} >&3 2>&-', f"m1{at}/f")
	               for shell, at in zip(SHELLS, dirs)]
	    for script, at in zip(scripts, dirs):
	        script.await_pause(), zk.set(at + "/f", b"other\n")
	    time.sleep(AGE_S)
	    for script, at in zip(scripts, dirs):
	        script.resume()
	        assert script.end() != 0, script.what
	        expect("other\n", stored(zk, at + "/f"))
	EOF
EOT

test_expect_success 'a full quota allows a value that is no longer, up to the last byte' - <<\EOT
	refusals <<-\EOF
	at = new_dir(zk)
	set_quota(zk, at, count=2, size=4)
	time.sleep(AGE_S)
	for value in "new\n", "1", "12", "123\n":
	    expect(1, transactions(zk, lambda: write(f"m1{at}/f", value)))
	    expect(value, stored(zk, at + "/f"))
	EOF
EOT

test_expect_success "the mount's own writes count at once" - <<\EOT
	refusals <<-\EOF
	at = new_dir(zk)
	set_quota(zk, at, size=1004)
	time.sleep(AGE_S)
	script = 'i=0; while printf %0100d 0 >"$0/$i"; do i=$((i + 1)); test $i -lt 20 || break; done; exit $i'
	expect(10, subprocess.run(["dash", "-c", script, "m1" + at]).returncode)
	EOF
EOT

test_expect_success 'a file of many writes needs few dry runs, and fails exactly at the limit' - <<\EOT
	refusals <<-\EOF
	for acl in None, [make_acl("world", "anyone", write=True)]:
	    at, results = new_dir(zk), []
	    set_quota(zk, at, size=500050, acl=acl)
	    time.sleep(AGE_S)
	    for count in 5000, 6000:
	        begun = time.monotonic()
	        cost = transactions(zk, lambda: results.append(write_in_pieces(f"m1{at}/f", count, 100)))
	        assert cost <= (40 + 100 * (time.monotonic() - begun) if acl else 1), cost
	    expect([(500000, None), (500000, errno.EDQUOT)], results)
	    expect(500000, zk.exists(at + "/f").dataLength)
	EOF
EOT

test_expect_success "the mount's own change of an ACL counts at once" - <<\EOT
	echo old >m1/own && exec 3>m1/own &&
	setfattr -n user.zk.acl -v world:anyone:ra m1/own &&
	test_status 1 dash -c 'echo new >&3' && exec 3>&- && test_equal old "$(cat m1/own)"
EOT

test_expect_success 'echo to a known file takes one round trip on zkfsd, and two after a pause' - <<\EOT
	start_counter far && mount_zkfs far timeout=4 "$counter_addr" &&
	zk create /known old && zk create /others old && cat far/known far/others && echo 1 >far/known &&
	case $TEST_SERVER in
	zkfsd)
		# This is longer than a lease, and than the session timeout.
		sleep 5 && chmod 640 m1/others && sleep 1 &&
		count_trips far eval 'echo 22 >far/known' &&
		test_equal "2 2" "$trips $requests" &&
		wait_for 30 'count_trips far eval "echo 333 >far/known" && test "$trips $requests" = "1 1"' ;;
	apache)
		# Each open has its sync, which the other questions accompany.
		wait_for 30 'sleep 0.3 && cat far/known && at_most_trips 2 far eval "echo 22 >far/known"' &&
		wait_for 30 'count_trips far eval "echo 1 >far/known && echo 22 >far/known" &&
			test "$requests" -eq 4' ;;
	esac
EOT

test_expect_success 'a silent server delays one write, and fails none' - <<\EOT
	refusals <<-\EOF &&
	import signal
	at, server = new_dir(zk), int(open("server/pid").read())
	descriptor = os.open(f"m1{at}/f", os.O_WRONLY | os.O_TRUNC)
	time.sleep(1.1)  # the lease ends
	os.kill(server, signal.SIGSTOP)
	try:
	    for _ in range(100):
	        os.write(descriptor, b"x")
	finally:
	    os.kill(server, signal.SIGCONT)
	os.close(descriptor)
	expect("x" * 100, stored(zk, at + "/f"))
	EOF
	test_equal 1 "$(grep -c 'a write is not checked' m1.log)"
EOT

test_expect_success 'after a restart, a quota that is not enforced refuses nothing' - <<\EOT
	refusals <<-\EOF &&
	zk.create("/lax/f", b"old", makepath=True)
	set_quota(zk, "/lax", size=10)
	time.sleep(AGE_S)
	EOF
	test_status 1 dash -c 'echo much too long >m1/lax/f' &&
	stop_server && sed -i /enforceQuota/d server/zoo.cfg && start_server server &&
	wait_for 60 'sync m1' &&
	refusals <<-\EOF
	begun = time.monotonic()
	cost = transactions(zk, lambda: [write("m1/lax/f", "x" * size) for size in range(20, 120)])
	assert cost <= 100 + (args[0] == "apache") * (2 + 6 * (time.monotonic() - begun)), cost
	expect("x" * 119, stored(zk, "/lax/f"))
	EOF
EOT

test_done
