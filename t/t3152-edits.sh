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
	cli create "$1" old "$2" && sync plain private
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

test_expect_success 'two mounts with one login' - <<\EOT
	start_server server extendedTypesEnabled=true &&
	mount_zkfs plain "authfile=$PWD/login" &&
	mount_zkfs private "authfile=$PWD/login,acl=auth::cdrwa"
EOT

# These three programs take six seconds each, so they run beside the other points.
test_expect_success 'an edit begins during which the server pauses for six seconds' - <<\EOT
	new_file /slow auth::r,world:anyone:cdrwa && new_file /tardy auth::r,world:anyone:cdrwa &&
	start_proxy slow && mount_zkfs paused "authfile=$PWD/login,hard" "$(cat slow/addr)" &&
	cat >slow.py <<-EOF &&
	import signal, threading
	os.unlink("paused/slow"), os.unlink("plain/tardy")
	os.kill($(cat slow/pid), signal.SIGSTOP)
	threading.Timer(6, os.kill, [$(cat slow/pid), signal.SIGCONT]).start()
	os.getxattr("paused", "user.zk.acl")
	put("paused/slow"), put("plain/tardy")
	EOF
	{ one_process <slow.py & } && slow_job=$!
EOT

test_expect_success 'an edit begins whose first save is removed while the server stalls' - <<\EOT
	new_file /undone auth::cdrwa &&
	start_proxy stall && mount_zkfs stalled "authfile=$PWD/login,hard,nocto" "$(cat stall/addr)" &&
	cat >undone.py <<-EOF &&
	import signal, time
	os.rename("stalled/undone", "stalled/undone~")
	fd = os.open("stalled/undone", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
	os.kill($(cat stall/pid), signal.SIGSTOP)
	os.write(fd, b"half"), time.sleep(1.5), os.unlink("stalled/undone")
	os.kill($(cat stall/pid), signal.SIGCONT)
	os.close(fd), time.sleep(5), put("stalled/undone")
	EOF
	{ one_process <undone.py & } && undone_job=$!
EOT

test_expect_success 'edits begin that pause for six seconds' - <<\EOT
	mount_zkfs late "authfile=$PWD/login" &&
	for name in asked retried moved saved claimed placed removed swapped
	do
		echo old >late/.ephemeral/$name && cli setAcl /$name auth::cdrwa || return 1
	done &&
	echo old | tee late/.ephemeral/brief late/usual && new_file /guarded auth::cdrwa &&
	new_file /readable auth::cdrwa,world:anyone:r && echo old | tee late/spare late/extra late/third &&
	new_file /rewritten auth::cdrwa &&
	mkdir late/crew && cli setAcl /crew auth::cdrwa,ip:192.0.2.1:r,ip:192.0.2.2:r &&
	new_file /crew/f auth::cdrwa,ip:192.0.2.1:r &&
	new_file /narrowed auth::cdrwa,ip:192.0.2.1:r && new_file /unwritable world:anyone:r &&
	new_file /optional auth::cdrwa && new_file /widened auth::cdrwa &&
	mount_zkfs opted "authfile=$PWD/login,acl=auth::cdrwa,world:anyone:r" &&
	sync late && cat >late.py <<-\EOF &&
	import contextlib, os, time
	os.chdir("late")
	for name in "asked", "retried", "moved", "saved", "claimed", "placed":
	    os.rename(name, name + "~")
	open("saved", "w").close(), open("claimed", "x").close(), os.rename("third", "placed")
	zk.delete("/saved"), zk.delete("/claimed"), zk.delete("/placed")
	with contextlib.suppress(OSError), open("retried", "w") as file:
	    file.write("too large" * 200000)
	assert not zk.exists("/retried")
	late = ["removed", "brief", "usual", "guarded", "readable", "crew/f", "unwritable", "../opted/optional"]
	for name in "swapped", "rewritten", "narrowed", "widened", *late:
	    os.unlink(name)
	time.sleep(6)
	zk.add_auth("digest", "owner:word")
	zk.set_acls("/crew", [acl for acl in zk.get_acls("/crew")[0] if acl.id.id != "192.0.2.1"])
	for name in "narrowed", "widened":
	    os.close(os.open(name, os.O_WRONLY | os.O_CREAT, 0o600))
	os.chmod("widened", 0o644)
	open("fresh", "w").close(), os.rename("fresh", "rewritten")
	for name in "asked", "retried", "saved", "claimed", "placed", *late:
	    open(name, "w").close()
	os.rename("spare", "moved"), os.rename("extra", "swapped")
	EOF
	{ zk run <late.py & } && late_job=$!
EOT

test_expect_success 'a temporary file that exposes a value causes a warning' - <<\EOT
	new_file /warned auth::cdrwa && new_file /open world:anyone:cdrwa &&
	sed -i s/old/newer/ plain/open plain/warned private/warned &&
	! grep exposes plain.log private.log &&
	echo 'put("plain/careless"), os.rename("plain/careless", "plain/warned")' | one_process &&
	test_grep '/warned: the temporary file /careless exposes' plain.log &&
	acl_is owner:cdrwa plain/warned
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
	mkdir plain/jobs &&
	one_process <<-\EOF &&
	os.chdir("plain/jobs")
	put("tmp"), os.chmod("tmp", 0o640), os.rename("tmp", "first")
	os.setxattr(".", "user.zk.acl", b"auth::cdrwa")
	put("tmp"), os.rename("tmp", "second")
	put("chosen"), os.setxattr("chosen", "user.zk.acl", b"auth::rwa")
	os.unlink("chosen"), put("chosen")
	EOF
	acl_is owner:cdrwa plain/jobs/second && acl_is owner:rwa plain/jobs/chosen
EOT

test_expect_success 'an ACL is carried over even if the cache has an older one' - <<\EOT
	echo old >plain/cached && cat plain/cached && cli setAcl /cached auth::cdrwa &&
	install newer plain/cached &&
	acl_is owner:cdrwa plain/cached
EOT

test_expect_success VIM 'where new files are protected, only a more private mode closes a public file' - <<\EOT
	for name in edited installed renamed closed
	do
		new_file /$name auth::cdrwa,world:anyone:r || return 1
	done &&
	vi private/edited && acl_is owner:cdrwa,anyone:r private/edited &&
	install -b newer private/installed && acl_is anyone:r,owner:cdrwa private/installed &&
	sed -i s/old/newer/ private/renamed && acl_is owner:cdrwa,anyone:r private/renamed &&
	! grep 'fewer readers' private.log &&
	echo 'put("private/draft", 0o600), os.rename("private/draft", "private/closed")' | one_process &&
	acl_is owner:cdrwa private/closed &&
	chmod 644 private/closed && acl_is anyone:r,owner:cdrwa private/closed
EOT

test_expect_success 'without a login, such a mode keeps the default ACL' - <<\EOT
	mount_zkfs local acl=ip:127.0.0.1:cdrwa &&
	new_file /drafted world:anyone:cdrwa && new_file /rotated world:anyone:cdrwa && sync local &&
	echo 'put("local/draft", 0o600), os.rename("local/draft", "local/drafted")' | one_process &&
	install -m 600 newer local/rotated &&
	acl_is ip:127.0.0.1:cdrwa local/drafted && acl_is ip:127.0.0.1:cdrwa local/rotated &&
	test_equal 2 "$(grep -c 'fewer readers' local.log)"
EOT

test_expect_success 'the ACL of the directory adds no permission to an edited file' - <<\EOT
	mkdir plain/team && new_file /team/f auth::cdrwa,digest:app:aGFzaA==:r &&
	new_file /team/public auth::cdrwa,world:anyone:r && ls -l plain/team &&
	cli setAcl /team auth::cdrwa,digest:ops:aGFzaA==:rw &&
	install newer plain/team/public && acl_is anyone:r,owner:cdrwa plain/team/public &&
	sed -i s/old/newer/ plain/team/f && acl_is owner:cdrwa,app:r plain/team/f &&
	install newer plain/team/f && acl_is owner:cdrwa,app:r plain/team/f &&
	echo moved >plain/team/new && mv plain/team/new plain/team/f &&
	acl_is owner:cdrwa,ops:rw plain/team/f
EOT

test_expect_success 'after its backup, a file keeps its ACL, whatever the default one permits' - <<\EOT
	new_file /team/g auth::cdrwa,digest:app:aGFzaA==:r &&
	sed -i.bak s/old/newer/ plain/team/g && test_equal newer "$(cat plain/team/g)" &&
	acl_is owner:cdrwa,app:r plain/team/g && chmod 640 plain/team/g &&
	sed -i~ s/newer/old/ plain/team/g && acl_is owner:cdrwa,app:r plain/team/g &&
	test_equal 640 "$(stat -c %a plain/team/g)" &&
	new_file /partly auth::rw,ip:192.0.2.1:r &&
	one_process <<-\EOF &&
	put("private/draft"), os.unlink("private/partly"), os.rename("private/draft", "private/partly")
	EOF
	acl_is owner:rw,ip:192.0.2.1:r private/partly &&
	new_file /apart ip:127.0.0.1:cdrwa &&
	sed -i.bak s/old/newer/ private/apart && acl_is ip:127.0.0.1:cdrwa private/apart
EOT

test_expect_success 'a mount with two logins warns if it cannot copy the digest of one' - <<\EOT
	cp -p login logins && echo digest:ops:secret >>logins &&
	new_file /single auth::rw && new_file /double auth::rw && new_file /shown auth::rwa &&
	mount_zkfs both "authfile=$PWD/logins" &&
	install -m 600 newer plain/single && install -m 600 newer both/double &&
	install newer both/shown &&
	acl_is owner:rwa both/shown && ! grep identities plain.log &&
	test_equal /double "$(sed -n 's,.* \(/[a-z]*\): .*identities.*,\1,p' both.log)"
EOT

test_expect_success VIM 'an ACL that the mount cannot copy does not become wider' - <<\EOT
	new_file /masked auth::rw,digest:admin:aGFzaA==:cdrwa &&
	vi -n plain/masked && echo old | tee plain/masked plain/masked~ &&
	vi -n plain/masked && acl_is owner:rw,admin:cdrwa plain/masked && test_cmp newer plain/masked &&
	install -m 600 newer plain/masked && acl_is owner:rw plain/masked &&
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
	install newer private/remote && acl_is anyone:r,ip:192.0.2.1:cdrwa private/remote &&
	install newer private/constant && acl_is anyone:r private/constant &&
	new_file /frozen auth::ra &&
	install newer plain/frozen &&
	acl_is owner:ra plain/frozen && test_cmp newer plain/frozen &&
	test_fails_with 'File exists' one_process <<-\EOF
	os.unlink("plain/frozen")
	with open("plain/frozen", "x") as file:
	    os.fsync(os.open("private", os.O_RDONLY))
	    put("private/frozen")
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
	echo old >plain/.ephemeral/own && echo old >late/.ephemeral/foreign && sync plain &&
	install -m 600 newer plain/new &&
	test_fails_with 'not permitted' mv plain/new plain/foreign &&
	test_equal old "$(zk get /foreign)" &&
	mv plain/new plain/own &&
	test_equal -rw------T "$(stat -c %A plain/own)" &&
	test "$(zk stat /own ephemeralOwner)" != 0 &&
	chmod 1644 plain/own && echo old >plain/stays && mv plain/own plain/stays &&
	test_equal '-rw-r--r-- 0' "$(stat -c %A plain/stays) $(zk stat /stays ephemeralOwner)"
EOT

test_expect_success VIM 'with the option ephemeral, an edited file stays persistent' - <<\EOT
	echo old >plain/lasting &&
	mount_for_now brief ephemeral &&
	vi brief/lasting && install newer brief/lasting && sed -i s/newer/newest/ brief/lasting &&
	install -m 600 brief/lasting brief/new && mv brief/new brief/lasting &&
	test_equal 'newest 0' "$(zk get /lasting) $(zk stat /lasting ephemeralOwner)"
EOT

test_expect_success VIM 'a file keeps the TTL that this mount has given it' - <<\EOT
	echo old >plain/.ttl=600/timed &&
	vi plain/timed && install newer plain/timed &&
	echo renewed >plain/.ttl=600/timed &&
	sed -i.bak s/renewed/newer/ plain/timed && test_cmp newer plain/timed &&
	echo renewed >plain/.ttl=600/timed
EOT

test_expect_success 'cp -a, tar -x, chown -R and chmod -R work on a tree with .data' - <<\EOT
	mkdir -p plain/topic/part && echo value | tee plain/topic/.data plain/topic/part/.data &&
	chown -R 1001:1002 plain/topic && chmod -R 750 plain/topic &&
	cp -a plain/topic plain/copied &&
	mkdir plain/unpacked && tar -C plain -c topic | tar -C plain/unpacked -x &&
	for tree in topic copied unpacked/topic
	do
		diff -r plain/topic plain/$tree &&
		test_equal '750 1001:1002 640 1001:1002' \
			"$(stat -c '%a %u:%g' plain/$tree/part plain/$tree/part/.data | xargs)" || return 1
	done &&
	test_fails_with 'not permitted' chmod 600 plain/topic/.data
EOT

test_expect_success VIM,EMACS 'with the settings of the manual, an edit is one setData' - <<\EOT
	mkdir plain/app && echo old >plain/app/f &&
	sed -n '/in-place.sh/,/^\.Ed/{/^\./!p}' "$srcdir/src/man/zkfs-semantics.7" >in-place.sh &&
	(
		vim () { vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' "$@" -c s/old/vim/ -c wq; } &&
		emacs () { command emacs -Q --batch "$@" --eval '(progn (insert "emacs ") (save-buffer))'; } &&
		file=plain/app/f && . ./in-place.sh
	) </dev/null &&
	test_equal 'emacs vim 2 1' "$(zk get /app/f) $(zk stat /app/f version) $(zk stat /app cversion)"
EOT

for row in VIM:vim EMACS:emacs FUSE:sed FUSE:sed-backup FUSE:install RSYNC:rsync
do
	tool=${row#*:}
	test_expect_success "${row%:*}" "the table of files holds for $tool" - <<\EOT
	zk run $tool <"$srcdir/t/lib/edits.py"
EOT
done

test_expect_success 'the pause of the server has not counted against the edit' - <<\EOT
	wait $slow_job && acl_is owner:r,anyone:cdrwa paused/slow && acl_is anyone:cdrwa plain/tardy
EOT

test_expect_success 'the removed save has not ended the pause of its editor' - <<\EOT
	wait $undone_job && acl_is owner:cdrwa stalled/undone
EOT

test_expect_success 'an editor may pause after its backup, and other late files keep only a stricter ACL' - <<\EOT
	wait $late_job &&
	for name in asked retried moved
	do
		acl_is owner:cdrwa late/$name && test -k late/$name || return 1
	done &&
	for name in saved claimed placed swapped unwritable
	do
		acl_is anyone:cdrwa late/$name && test ! -k late/$name || return 1
	done &&
	for name in removed guarded rewritten narrowed widened optional
	do
		acl_is owner:cdrwa late/$name && test ! -k late/$name || return 1
	done &&
	acl_is owner:cdrwa,anyone:r late/readable && acl_is owner:cdrwa,ip:192.0.2.2:r late/crew/f &&
	test_equal 'removed lifetime brief lifetime crew/f ACL unwritable ACL swapped ACL' \
		"$(sed -n 's,.* /\([a-z/]*\): .*too late to keep its \([a-zA-Z]*\).*,\1 \2,p' late.log | xargs)"
EOT

test_expect_success 'the warnings have a limit' - <<\EOT
	one_process <<-\EOF &&
	for _ in range(21):
	    put("plain/careless"), os.rename("plain/careless", "plain/warned")
	EOF
	test_equal 20 "$(grep -c EDITING plain.log)"
EOT

test_done
