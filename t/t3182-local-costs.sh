#!/bin/sh
test_description='the work of the mount for common operations, apart from the server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,KAZOO,STRACE

prereq_LONG_READDIR () {
	printf '%s\n' 6.16 "$(uname -r)" | sort -C -V ||
	{ echo "before Linux 6.16, a request reads one page of a directory"; return 1; }
}

# traced COMMAND...: runs COMMAND, and leaves the system calls of the mount's loop in the file calls.
traced () {
	strace -o calls -p "$(mount_pid m)" 2>strace.err &
	tracer=$!
	wait_for 30 'grep attached strace.err' && "$@"
	traced_status=$?
	kill "$tracer" && wait "$tracer"
	rm strace.err
	return "$traced_status"
}

# The bytes of the replies to the kernel.
replied_size () {
	sed -n 's/^writev(.* = \([0-9]*\)$/\1/p' calls | awk '{ size += $1 } END { print size }'
}

test_expect_success 'directories of 1,000 and 100 files' - <<\EOT
	start_zkfsd server maxSessionTimeout=600000 &&
	zk run <<-\EOF &&
	for path, count in ("/d", 1000), ("/short", 100):
	    zk.create(path, None)
	    for result in [zk.create_async("%s/f%d" % (path, i), b"value") for i in range(count)]:
	        result.get()
	EOF
	mount_zkfs m timeout=600
EOT

# A name takes 32 bytes, and 160 with its attributes.
lists_without_attributes () {
	stat $(seq -f m/d/f%g 0 999) >first &&
	traced "$PYTHON" -c 'import os; [entry.stat() for entry in os.scandir("m/d")]' &&
	test "$(replied_size)" -gt 32000 && test "$(replied_size)" -lt 64000
}

# The kernel caches attributes only until the read lease ends, which a slow try can outlast.
test_expect_success 'ls -l gets no attributes that the kernel has cached' - <<\EOT
	wait_for 60 lists_without_attributes
EOT

test_expect_success 'it shows a change all the same' - <<\EOT
	zk set /d/f500 'longer value' && sync m/d &&
	ls -l m/d >second && test_grep ' 12 .* f500$' second
EOT

# One more request finds the end of each list. The calls of ls are the requests of the kernel.
test_expect_success LONG_READDIR 'a walk reads 1,000 names in two requests, and 100 in one' - <<\EOT
	mount_for_now fresh timeout=600 &&
	wait_for 60 'strace -o calls -e trace=getdents64 ls fresh/d fresh/short >names &&
		test $(grep -c ^getdents64 calls) = 5'
EOT

test_expect_success FDINFO_INO "only a script's first redirection opens files of /proc" - <<\EOT
	echo 1 >m/d/f0 &&
	traced sh -c 'echo 2 >m/d/f0' &&
	first=$(grep -c '^open' calls) &&
	test "$first" -le "$(($(ls /proc/$$/fd | wc -l) + 2))" &&
	traced sh -c 'for n in 3 4 5 6; do echo $n >m/d/f0; done' &&
	test_equal "6 $first" "$(zk get /d/f0) $(grep -c '^open' calls)"
EOT

# On some kernels those wait for the execve(2), which waits for the mount.
test_expect_success 'a close by execve reads neither the stat nor the links of its process' - <<\EOT
	traced "$PYTHON" - <<-\EOF &&
	import fcntl, os, subprocess
	file = os.open("m/d/f0", os.O_RDWR | os.O_TRUNC)
	os.write(file, b"a")
	subprocess.run(["printf", "b"], stdout=file, close_fds=False)
	fcntl.lockf(file, fcntl.LOCK_EX)
	os.write(file, b"c")
	os.execvp("true", ["true"])
	EOF
	test_equal abc "$(zk get /d/f0)" &&
	test_grep '"/proc/[0-9]*/fdinfo"' calls &&
	! grep -e '"/proc/[0-9]*/fd/' -e '"/proc/[0-9]*/stat"' calls
EOT

test_expect_success 'the opens of a thread look up its process once' - <<\EOT
	traced "$PYTHON" - <<-\EOF &&
	import os, threading
	threading.Thread(target=lambda: [os.close(os.open("m/d/f1", 0)) for _ in range(20)]).start()
	EOF
	test_equal 1 "$(grep -c '^open.*/status' calls)"
EOT

test_done
