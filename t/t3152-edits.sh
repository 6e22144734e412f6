#!/bin/sh
test_description='an edit changes the value of a file, and neither its ACL, its lifetime nor its mode'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR,ROOT

prereq_EMACS () { needs_program emacs; }

umask 022
# emacs puts its backup here if it cannot rename the file.
export HOME="$PWD"
mkdir .emacs.d
echo newer >newer
echo digest:owner:word >login
chmod 600 login

cli () {
	timeout 60 "$builddir/zkcli" -q -server "$server_addr" -authfile login "$@"
}

# new_file PATH ACL: another client creates it with the value "old".
new_file () {
	cli create "$1" old "$2" && sync plain posix private
}

# acl_is ACL FILE: ACL has the form "owner:cdrwa,anyone:r".
acl_is () {
	test_equal "$1" "$(getfattr --only-values -n user.zk.acl "$2" |
		sed -E 's/digest:([a-z]*):[^:]*/\1/g; s/world://')"
}

vi () {
	timeout 60 vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' -c s/old/newer/ -c wq "$@" </dev/null
}

# one_process: runs Python from standard input. put(PATH) creates a file.
one_process () {
	"$PYTHON" -c 'import os, sys
def put(path, mode=0o644):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT, mode)
    os.write(fd, b"newer")
    os.close(fd)
exec(sys.stdin.read())'
}

test_expect_success 'three mounts with one login' - <<\EOT
	start_server server extendedTypesEnabled=true &&
	mount_zkfs plain "authfile=$PWD/login" &&
	mount_zkfs posix "authfile=$PWD/login,posix" &&
	mount_zkfs private "authfile=$PWD/login,acl=auth::cdrwa"
EOT

test_expect_success 'temporary and swap files that expose a value cause a warning' - <<\EOT
	new_file /warned auth::cdrwa && new_file /.env auth::cdrwa && new_file /open world:anyone:cdrwa &&
	cat plain/warned plain/.env plain/open private/warned &&
	touch plain/.open.swp plain/other~ private/.warned.swo &&
	sed -i s/old/newer/ plain/open private/warned &&
	! grep exposes plain.log private.log &&
	for name in .warned.swp warned~ '#warned#' .env.swp
	do
		touch "plain/$name" &&
		acl_is anyone:cdrwa "plain/$name" &&
		test_grep "file /$name exposes.*acl=auth::cdrwa" plain.log || return 1
	done &&
	sync plain && sed -i s/newer/old/ plain/warned &&
	test_grep '/warned: the temporary file /sed.* exposes' plain.log
EOT

test_expect_success 'an unrelated file of the same name gets the defaults' - <<\EOT
	echo old >plain/.ephemeral/again && cli setAcl /again auth::cdrwa &&
	rm plain/again && echo newer >plain/again &&
	acl_is anyone:cdrwa plain/again && test ! -k plain/again &&
	mkdir plain/tree && new_file /tree/f auth::cdrwa &&
	new_file /f.~1~ auth::cdrwa && new_file /one auth::cdrwa && new_file /two world:anyone:cdrwa &&
	one_process <<-\EOF &&
	os.chdir("plain")
	os.unlink("tree/f"), os.rmdir("tree"), os.mkdir("tree"), put("tree/f")
	os.rename("one", "three"), os.rename("two", "one")
	os.rename("f.~1~", "f.~2~"), os.rename("again", "f.~1~")
	EOF
	acl_is anyone:cdrwa plain/tree/f && acl_is anyone:cdrwa plain/one &&
	acl_is anyone:cdrwa plain/f.~1~ && test_grep '/one: .*more readers' plain.log
EOT

cat >threads.py <<\EOF
import concurrent.futures, threading, time
def in_thread(function, *arguments):
    """Returns the result after the thread has left /proc."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        thread = pool.submit(threading.get_native_id).result()
        result = pool.submit(function, *arguments).result()
    deadline = time.monotonic() + 30
    while os.path.exists(f"/proc/{thread}"):
        assert time.monotonic() < deadline
        time.sleep(0.001)
    return result
EOF

test_expect_success 'an edit keeps the ACL after the thread that removed the file has ended' - <<\EOT
	new_file /t1 auth::cdrwa && new_file /t2 auth::cdrwa && new_file /t3 auth::cdrwa &&
	cat threads.py - <<-\EOF | one_process &&
	os.chdir("plain")
	in_thread(os.rename, "t1", "t1~"), put("t1")
	in_thread(os.unlink, "t2"), in_thread(put, "t2")
	in_thread(put, "t3.new"), in_thread(os.rename, "t3", "t3.bak"), os.rename("t3.new", "t3")
	EOF
	acl_is owner:cdrwa plain/t1 && acl_is owner:cdrwa plain/t2 && acl_is owner:cdrwa plain/t3
EOT

test_expect_success 'a temporary file and a descriptor belong to the process of an ended thread' - <<\EOT
	new_file /t4 auth::cdrwa &&
	cat threads.py - <<-\EOF | one_process &&
	import subprocess
	os.chdir("plain")
	os.close(in_thread(os.open, "t4.new", os.O_WRONLY | os.O_CREAT | os.O_EXCL))
	os.rename("t4", "t4.bak"), os.rename("t4.new", "t4")
	fd = in_thread(os.open, "t4", os.O_RDONLY)
	subprocess.run(["flock", str(fd)], pass_fds=[fd], check=True)
	assert b"opener %d" % os.getpid() in os.getxattr("t4", "user.zk.holders")
	EOF
	acl_is owner:cdrwa plain/t4
EOT

test_expect_success 'a program that reuses a temporary name follows the ACL of its directory' - <<\EOT
	mkdir posix/jobs &&
	one_process <<-\EOF &&
	os.chdir("posix/jobs")
	put("tmp"), os.chmod("tmp", 0o640), os.rename("tmp", "first")
	os.setxattr(".", "user.zk.acl", b"auth::cdrwa")
	put("tmp"), os.rename("tmp", "second")
	put("chosen"), os.setxattr("chosen", "user.zk.acl", b"auth::rwa")
	os.unlink("chosen"), put("chosen")
	EOF
	acl_is owner:cdrwa posix/jobs/second && acl_is owner:rwa posix/jobs/chosen
EOT

test_expect_success 'an ACL is carried over even if the cache has an older one' - <<\EOT
	echo old >plain/cached && cat plain/cached && cli setAcl /cached auth::cdrwa &&
	install newer plain/cached &&
	acl_is owner:cdrwa plain/cached
EOT

test_expect_success 'a server that pauses for six seconds in the middle of an edit changes nothing' - <<\EOT
	start_proxy slow && mount_for_now paused "authfile=$PWD/login,hard" "$(cat slow/addr)" &&
	new_file /slow auth::cdrwa && new_file /late auth::cdrwa && sync paused &&
	one_process <<-EOF &&
	import signal, threading
	os.unlink("paused/slow"), os.unlink("plain/late")
	os.kill($(cat slow/pid), signal.SIGSTOP)
	threading.Timer(6, os.kill, [$(cat slow/pid), signal.SIGCONT]).start()
	os.getxattr("paused", "user.zk.acl")
	put("paused/slow"), put("plain/late")
	EOF
	acl_is owner:cdrwa paused/slow && acl_is anyone:cdrwa plain/late
EOT

test_expect_success 'an editor may pause after its backup, and other late files cause a warning' - <<\EOT
	for name in asked retried moved saved claimed placed removed swapped
	do
		echo old >plain/.ephemeral/$name && cli setAcl /$name auth::cdrwa || return 1
	done &&
	echo old | tee plain/.ephemeral/brief plain/usual && new_file /guarded auth::cdrwa &&
	new_file /readable auth::cdrwa,world:anyone:r && echo old | tee plain/spare plain/extra plain/third &&
	zk run <<-\EOF &&
	import contextlib, os, time
	os.chdir("plain")
	for name in "asked", "retried", "moved", "saved", "claimed", "placed":
	    os.rename(name, name + "~")
	open("saved", "w").close(), open("claimed", "x").close(), os.rename("third", "placed")
	zk.delete("/saved"), zk.delete("/claimed"), zk.delete("/placed")
	with contextlib.suppress(OSError), open("retried", "w") as file:
	    file.write("too large" * 200000)
	assert not zk.exists("/retried")
	late = ["removed", "brief", "usual", "guarded", "readable"]
	for name in "swapped", *late:
	    os.unlink(name)
	time.sleep(6)
	for name in "asked", "retried", "saved", "claimed", "placed", *late:
	    open(name, "w").close()
	os.rename("spare", "moved"), os.rename("extra", "swapped")
	EOF
	for name in asked retried moved
	do
		acl_is owner:cdrwa plain/$name && test -k plain/$name || return 1
	done &&
	for name in saved claimed placed removed swapped
	do
		acl_is anyone:cdrwa plain/$name && test ! -k plain/$name || return 1
	done &&
	test_equal 'late removed brief guarded readable swapped' \
		"$(sed -n 's,.* /\([a-z]*\): .*too late.*,\1,p' plain.log | xargs)"
EOT

test_expect_success 'a save that is removed while the server stalls does not end the pause' - <<\EOT
	mount_for_now paused "authfile=$PWD/login,hard" "$(cat slow/addr)" &&
	new_file /undone auth::cdrwa && sync paused &&
	one_process <<-EOF &&
	import signal, time
	os.rename("paused/undone", "paused/undone~")
	fd = os.open("paused/undone", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
	os.kill($(cat slow/pid), signal.SIGSTOP)
	os.write(fd, b"half"), time.sleep(1.5), os.unlink("paused/undone")
	os.kill($(cat slow/pid), signal.SIGCONT)
	os.close(fd), time.sleep(5), put("paused/undone")
	EOF
	acl_is owner:cdrwa paused/undone
EOT

test_expect_success VIM 'where new files are private, only an editor keeps a file public' - <<\EOT
	for name in edited installed renamed
	do
		new_file /$name auth::cdrwa,world:anyone:r || return 1
	done &&
	vi private/edited && acl_is owner:cdrwa,anyone:r private/edited &&
	install -b newer private/installed && acl_is owner:cdrwa private/installed &&
	sed -i s/old/newer/ private/renamed && acl_is owner:cdrwa private/renamed &&
	test_equal 2 "$(grep -c 'fewer readers' private.log)"
EOT

test_expect_success 'the ACL of the directory adds no permission to an edited file' - <<\EOT
	mkdir posix/team && new_file /team/f auth::cdrwa,digest:app:aGFzaA==:r &&
	new_file /team/public auth::cdrwa,world:anyone:r && ls -l posix/team &&
	cli setAcl /team auth::cdrwa,digest:ops:aGFzaA==:rw &&
	install newer posix/team/public && acl_is owner:cdrwa,ops:r posix/team/public &&
	test_fails_with 'Permission denied' sed -i s/old/newer/ posix/team/f &&
	test_grep '/team/f: .*write it in place' posix.log &&
	install newer posix/team/f && acl_is owner:cdrwa,app:r posix/team/f &&
	echo moved >posix/team/new && mv posix/team/new posix/team/f &&
	acl_is owner:cdrwa,ops:rw posix/team/f
EOT

test_expect_success 'after its backup, a file gets what its ACL and the default one both permit' - <<\EOT
	new_file /team/g auth::cdrwa,digest:app:aGFzaA==:r && sync posix/team &&
	sed -i.bak s/old/newer/ posix/team/g && test_equal newer "$(cat posix/team/g)" &&
	acl_is owner:cdrwa posix/team/g && test_grep '/team/g: .*fewer readers' posix.log &&
	cli setAcl /team/g auth::cdrwa,digest:app:aGFzaA==:r && sync posix/team && chmod 640 posix/team/g &&
	sed -i~ s/newer/old/ posix/team/g && acl_is owner:cdrwa posix/team/g &&
	test_equal 640 "$(stat -c %a posix/team/g)" &&
	new_file /partly auth::rw,ip:192.0.2.1:r &&
	one_process <<-\EOF &&
	put("private/draft"), os.unlink("private/partly"), os.rename("private/draft", "private/partly")
	EOF
	acl_is owner:rw private/partly &&
	new_file /apart ip:127.0.0.1:cdrwa &&
	test_fails_with 'Permission denied' sed -i.bak s/old/newer/ private/apart &&
	test_grep '/apart: .*nothing in common' private.log && test_equal old "$(cat private/apart.bak)"
EOT

test_expect_success 'a mount with two logins warns if it cannot copy the digest of one' - <<\EOT
	cp -p login logins && echo digest:ops:secret >>logins &&
	new_file /single auth::rw && new_file /double auth::rw && new_file /shown auth::rwa &&
	mount_zkfs both "authfile=$PWD/logins" &&
	install newer plain/single && install newer both/double && install newer both/shown &&
	acl_is owner:rwa both/shown && ! grep identities plain.log &&
	test_equal /double "$(sed -n 's,.* \(/[a-z]*\): .*identities.*,\1,p' both.log)"
EOT

test_expect_success VIM 'an ACL that the mount cannot copy does not become wider' - <<\EOT
	new_file /masked auth::rw,digest:admin:aGFzaA==:cdrwa &&
	vi -n plain/masked && echo old | tee plain/masked plain/masked~ &&
	vi -n plain/masked && acl_is owner:rw,admin:cdrwa plain/masked && test_cmp newer plain/masked &&
	install newer plain/masked && acl_is owner:rw plain/masked &&
	test_grep '/masked: .*lost their ACL entries' plain.log &&
	new_file /hidden digest:admin:aGFzaA==:cdrwa &&
	test_fails_with 'Permission denied' install newer plain/hidden &&
	new_file /movable world:anyone:r,digest:admin:aGFzaA==:cdrwa &&
	test_fails_with 'Permission denied' mv plain/movable plain/movable~ &&
	mv private/movable private/movable~ && ! zk exists /movable
EOT

test_expect_success 'a read-only znode is installed with its value, and replaces no rival' - <<\EOT
	new_file /remote world:anyone:r,ip:192.0.2.1:cdrwa && new_file /constant world:anyone:r &&
	install newer plain/remote && test_cmp newer plain/remote &&
	install -b newer plain/remote && test_cmp newer plain/remote && sync private &&
	install newer private/remote && acl_is owner:r private/remote &&
	install newer private/constant && acl_is owner:r private/constant &&
	new_file /frozen auth::ra &&
	install newer plain/frozen &&
	acl_is owner:ra plain/frozen && test_cmp newer plain/frozen &&
	test_fails_with 'File exists' one_process <<-\EOF
	os.unlink("plain/frozen")
	with open("plain/frozen", "x") as file:
	    os.fsync(os.open("posix", os.O_RDONLY))
	    put("posix/frozen")
	    file.write("second")
	EOF
EOT

test_expect_success 'O_EXCL creates a file at once if its old ACL lets this mount write' - <<\EOT
	new_file /local world:anyone:r,ip:127.0.0.1:cdrwa &&
	zk run <<-\EOF
	import os
	os.unlink("plain/local")
	with open("plain/local", "x"):
	    assert len(zk.get_acls("/local")[0]) == 2
	EOF
EOT

test_expect_success 'where new files are private, sed -i needs no admin permission' - <<\EOT
	new_file /modest auth::rw &&
	sed -i s/old/newer/ private/modest && acl_is owner:rw private/modest
EOT

test_expect_success 'mv -b keeps the ACL and the lifetime, as mv does' - <<\EOT
	echo old >plain/.ephemeral/backed && cli setAcl /backed auth::cdrwa &&
	cp newer plain/next && mv --backup=numbered plain/next plain/backed &&
	acl_is owner:cdrwa plain/backed && test -k plain/backed &&
	echo old >plain/next && mv -b plain/backed plain/next && test ! -k plain/next
EOT

test_expect_success 'a rename with another mode keeps an ephemeral one, or fails' - <<\EOT
	echo old >posix/.ephemeral/own && echo old >plain/.ephemeral/foreign && sync posix &&
	install -m 600 newer posix/new &&
	test_fails_with 'not permitted' mv posix/new posix/foreign &&
	test_equal old "$(zk get /foreign)" &&
	mv posix/new posix/own &&
	test_equal -rw------T "$(stat -c %A posix/own)" &&
	test "$(zk stat /own ephemeralOwner)" != 0 &&
	chmod 1644 posix/own && echo old >posix/stays && mv posix/own posix/stays &&
	test_equal '-rw-r--r-- 0' "$(stat -c %A posix/stays) $(zk stat /stays ephemeralOwner)"
EOT

test_expect_success VIM 'with the option ephemeral, an edited file stays persistent' - <<\EOT
	echo old >plain/lasting &&
	mount_for_now brief ephemeral,posix &&
	vi brief/lasting && install newer brief/lasting && sed -i s/newer/newest/ brief/lasting &&
	install -m 600 brief/lasting brief/new && mv brief/new brief/lasting &&
	test_equal 'newest 0' "$(zk get /lasting) $(zk stat /lasting ephemeralOwner)"
EOT

test_expect_success VIM 'a file keeps the TTL that this mount has given it' - <<\EOT
	echo old >posix/.ttl=600/timed &&
	vi posix/timed && install newer posix/timed &&
	echo renewed >posix/.ttl=600/timed &&
	sed -i.bak s/renewed/newer/ posix/timed && test_cmp newer posix/timed &&
	echo renewed >posix/.ttl=600/timed
EOT

test_expect_success 'cp -a, tar -x, chown -R and chmod -R work on a tree with .data' - <<\EOT
	mkdir -p posix/topic/part && echo value | tee posix/topic/.data posix/topic/part/.data &&
	chown -R 1001:1002 posix/topic && chmod -R 750 posix/topic &&
	cp -a posix/topic posix/copied &&
	mkdir posix/unpacked && tar -C posix -c topic | tar -C posix/unpacked -x &&
	for tree in topic copied unpacked/topic
	do
		diff -r posix/topic posix/$tree &&
		test_equal '750 1001:1002 640 1001:1002' \
			"$(stat -c '%a %u:%g' posix/$tree/part posix/$tree/part/.data | xargs)" || return 1
	done &&
	test_fails_with 'not permitted' chmod 600 posix/topic/.data
EOT

test_expect_success VIM,EMACS 'with the settings of the manual, an edit is one setData' - <<\EOT
	mkdir posix/app && echo old >posix/app/f &&
	sed -n '/in-place.sh/,/^\.Ed/{/^\./!p}' "$srcdir/src/man/zkfs-semantics.7" >in-place.sh &&
	(
		vim () { vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' "$@" -c s/old/vim/ -c wq; } &&
		emacs () { command emacs -Q --batch "$@" --eval '(progn (insert "emacs ") (save-buffer))'; } &&
		file=posix/app/f && . ./in-place.sh
	) </dev/null &&
	test_equal 'emacs vim 2 1' "$(zk get /app/f) $(zk stat /app/f version) $(zk stat /app cversion)"
EOT

for row in VIM:vim EMACS:emacs FUSE:sed FUSE:sed-backup FUSE:install RSYNC:rsync
do
	tool=${row#*:}
	test_expect_success "${row%:*}" "the table of files and mounts holds for $tool" - <<\EOT
	zk run $tool <"$srcdir/t/lib/edits.py"
EOT
done

test_expect_success 'the warnings have a limit' - <<\EOT
	cat plain/warned &&
	for i in $(seq 21)
	do
		rm plain/warned~ && touch plain/warned~ || return 1
	done &&
	test_equal 20 "$(grep -c EDITING plain.log)"
EOT

test_done
