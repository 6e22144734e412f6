#!/bin/sh
test_description='open(2) with O_CREAT succeeds while another client removes the file'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# race MOUNT NAME FLAGS...: prints the errors of opens with each of the FLAGS, while another client
# creates and removes the file. An open without O_CREAT must read the value. A few ESTALE are left
# out: the manual allows it for a path that is replaced twice during a call.
race () {
	zk run "$@" <<-\EOF
	import collections, contextlib, errno, os, threading
	from kazoo.exceptions import KazooException
	mount, name, *all_flags = args
	done = threading.Event()
	def churn():
	    while not done.is_set():
	        if name == ".data":
	            results = zk.set_async("/d", b"value"), zk.set_async("/d", None)
	        else:
	            results = zk.create_async("/d/f", b"value"), zk.delete_async("/d/f")
	        for result in results:
	            with contextlib.suppress(KazooException):
	                result.get()
	def open_often():
	    errors = collections.Counter()
	    for text in all_flags:
	        flags = sum(getattr(os, "O_" + flag) for flag in text.split("|"))
	        for _ in range(1500):
	            try:
	                file = os.open(f"{mount}/d/{name}", flags)
	            except OSError as error:
	                errors[text, errno.errorcode[error.errno]] += 1
	                continue
	            with contextlib.suppress(OSError):  # the file may be gone by now
	                if not flags & os.O_CREAT and os.read(file, 9) != b"value":
	                    errors[text, "EMPTY"] += 1
	            with contextlib.suppress(OSError):
	                os.close(file)
	    for (text, error), count in errors.items():
	        if error != "ESTALE" or count > 10:
	            print(text, error, count, flush=True)
	    os._exit(0)
	openers = [os.fork() or open_often() for _ in range(int(os.environ.get("OPENERS", 1)))]
	threading.Thread(target=churn, daemon=True).start()
	statuses = [os.waitpid(opener, 0)[1] for opener in openers]
	done.set()
	assert not any(statuses)
	EOF
}

test_expect_success 'a server' '
	start_server && zk create /d && zk create /d/other
'

for options in rw ephemeral,watch=nodes
do
	test_expect_success "$options: no open with O_CREAT fails with ENOENT" - <<\EOT
	mount_for_now m $options &&
	race m f 'WRONLY|CREAT|TRUNC' 'WRONLY|CREAT|APPEND' 'RDWR|CREAT' 'RDONLY|CREAT' \
		'WRONLY|CREAT|EXCL' >errors &&
	cat errors && ! grep -v 'EXCL EEXIST' errors
EOT
done

test_expect_success 'nor does one of three processes that open the same name' - <<\EOT
	mount_for_now m &&
	(export OPENERS=3 && race m f 'WRONLY|CREAT|TRUNC' 'RDWR|CREAT') >errors &&
	test_equal "" "$(cat errors)"
EOT

test_expect_success 'nor does one of .data' '
	mount_zkfs m &&
	race m .data "WRONLY|CREAT|TRUNC" "RDWR|CREAT" >errors &&
	test_equal "" "$(cat errors)"
'

test_expect_success 'without O_CREAT, an open reads the value or fails' '
	zk run <<-\EOF &&
	import contextlib
	with contextlib.suppress(Exception):
	    zk.delete("/d/f")
	EOF
	sync m && race m f RDONLY RDWR >errors &&
	cat errors && test_grep ENOENT errors && ! grep EMPTY errors
'

test_expect_success 'an open whose retry has failed does not spoil the next one' - <<\EOT
	mkdir m/next && echo old >m/next/x && echo old >m/next/y && cat m/next/x m/next/y && hold_notifier m &&
	zk run <<-\EOF
	import os
	zk.delete("/next/x"), zk.create("/next/x/child", makepath=True), zk.delete("/next/y")
	zk.create("/marker", b"")
	wait_for(30, lambda: "marker" in os.listdir("m"))
	try:
	    os.open("m/next/x", os.O_WRONLY | os.O_CREAT)
	    assert False
	except IsADirectoryError:
	    pass
	with open("m/next/y", "w") as file:
	    file.write("new")
	assert zk.get("/next/y")[0] == b"new"
	EOF
EOT

test_expect_success ROOT 'a bind mount of a removed file is not opened as an empty one' - <<\EOT
	echo old >m/bound && : >bound && mount --bind m/bound bound && test_when_finished 'umount bound' &&
	zk delete /bound && sync m && wait_for 10 'test ! -e m/bound' &&
	test_fails_with "No such file" tee bound </dev/null
EOT

test_expect_success 'O_CREAT fails with ENOENT if the directory is gone' '
	mkdir m/gone && echo old >m/gone/f && hold_notifier m &&
	(
		cd m/gone && zk delete /gone/f && zk delete /gone && sync "$TEST_WORK/m" &&
		test_fails_with "No such file" tee f </dev/null &&
		test_fails_with "No such file" tee "$TEST_WORK/m/gone/f" </dev/null
	)
'

test_done
