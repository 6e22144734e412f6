#!/bin/sh
test_description='a lost lock stops the changes of its holder, and those of nobody else'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/zkrun.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# The relay holds the next change of the znode that the file "armed" names, and breaks the lock that
# it names. So the mount has sent that change before it can hear of the loss. The writes with which
# open(2) probes the permissions have an impossible version, and pass. With the lock "-", the change
# waits as long as the file "holding" exists.
cat >breaker.py <<\END
import pathlib
import signal
import struct
import sys
import time

from kazoo.client import KazooClient
from relay import CHANGES, Relay


class Breaker(Relay):
    def fault_for(self, frame):
        armed, holding = pathlib.Path("armed"), pathlib.Path("holding")
        if struct.unpack(">i", frame[8:12])[0] in CHANGES and b"\x80\0\0\0" not in frame[-13:] and armed.exists():
            path, lock = armed.read_text().split()
            if path.encode() in frame:
                armed.unlink()
                if lock != "-":
                    other.delete(lock + "/" + other.get_children(lock)[0])
                    return
                holding.touch()
                while holding.exists():
                    time.sleep(0.01)


other = KazooClient("127.0.0.1:" + sys.argv[1])
other.start()
print(Breaker([int(sys.argv[1])]).address, flush=True)
signal.pause()
END

# For Python programs that hold locks. A test body's own shell must hold none, because it could not
# clean up after a loss.
cat >holder.py <<\END
import errno
import fcntl
import os
import subprocess
import threading


def lose(zk, name):
    zk.delete(f"/{name}/" + zk.get_children("/" + name)[0])
    subprocess.check_call(["sync", "m"])


def locked(name, how=fcntl.flock, kind=fcntl.LOCK_EX):
    file = open("m/" + name, "a+")
    how(file, kind)
    return file


def can_write(value="x"):
    try:
        with open("m/data", "w") as file:
            file.write(value)
    except OSError as error:
        assert error.errno == errno.EIO, error
        return False
    return True


def in_thread(function):
    results = []
    thread = threading.Thread(target=lambda: results.append(function()))
    thread.start()
    thread.join()
    return results[0]
END
export PYTHONPATH="$PWD${PYTHONPATH:+:$PYTHONPATH}"

# lose PATH: breaks that lock, and returns when the mount knows it.
lose () {
	zk delete "$1/$(zk ls "$1")" && sync m
}

# Each change is a path that its request has, and a command.
changes='/t/file echo new | tee m/t/file
/t/file echo more | tee -a m/t/file
/t/file truncate -s 1 m/t/file
/t/file "$PYTHON" -c "import os; os.truncate(\"m/t/file\", 1)"
/t/file touch m/t/file
/t/file cp m/source m/t/file
/t/new echo new | tee m/t/new
/t/new dd if=m/source of=m/t/new conv=excl
/t/new mkdir m/t/new
/t/new ln -s file m/t/new
/t/new ln m/t/file m/t/new
/t/new touch m/t/.ephemeral/new
/t/job echo job | tee m/t/.sequential/job
/t/new mv m/t/file m/t/new
/t/file mv m/t/other m/t/file
/t/new mv m/t/dir m/t/new
/t/file rm m/t/file
/t/dir rmdir m/t/dir'

# each_change FUNCTION: calls it with each path and command.
each_change () {
	while read -r change_path change_command
	do
		"$1" "$change_path" "$change_command" </dev/null || return
	done <<-END
	$changes
	END
}

make_tree () {
	rm -rf m/t && mkdir m/t m/t/dir && echo old >m/t/file && echo other >m/t/other &&
	tree_state >before
}

# Each mount has its own times for directories.
list_tree () {
	find "$1/t" -type d -printf '%P\n' -o -printf '%P %s %T@\n' | sort
}

# Another mount shows what the server has.
tree_state () {
	sync plain && list_tree plain
}

is_unchanged () {
	tree_state >after && test_cmp before after
}

fails () {
	! (eval "$2") 2>stderr && test_grep 'Input/output error' stderr
}

test_expect_success 'a server, a mount behind the relay, and another one' - <<\EOT
	start_server server maxSessionTimeout=60000 &&
	mkdir relay &&
	launch relay env PYTHONPATH="$srcdir/t/model" "$PYTHON" breaker.py "$server_port" &&
	wait_for 20 'grep 127.0.0.1 relay/log' &&
	mount_zkfs m link=copy,timeout=40 "$(grep 127.0.0.1 relay/log)" && mount_zkfs plain &&
	echo source >m/source && echo old >m/data && touch m/lock m/inner
EOT

succeeds_under_lock () {
	make_tree &&
	( flock 9 && eval "$2" ) 9>>m/lock &&
	tree_state >after && ! cmp before after &&
	wait_for 5 'list_tree m | diff after -'
}

test_expect_success 'under a lock that is held, each change succeeds, and both mounts show the same' - <<\EOT
	each_change succeeds_under_lock
EOT

fails_unheard () {
	( flock 9 && echo "$1 /lock" >armed && fails "$@" ) 9>>m/lock &&
	! test -e armed && is_unchanged
}

test_expect_success 'the server refuses each change that was sent before the mount heard of the loss' - <<\EOT
	make_tree && each_change fails_unheard
EOT

test_expect_success 'after a known loss, each change fails, also in a shell that ignores close(2)' - <<\EOT
	make_tree &&
	(
		flock 9 && lose /lock && each_change fails &&
		fails - 'chmod 600 m/t/file' &&
		! (echo new >m/t/file) && ! (echo more >>m/t/file) && ! (: >m/t/file) && ! (echo new >m/t/new) &&
		test_equal old "$(cat m/t/file)"
	) 9>>m/lock &&
	is_unchanged &&
	test_grep 'WARN.* /lock: process [0-9]* can change nothing until' m.log
EOT

test_expect_success 'after an expired session, the values of the next holder stay' - <<\EOT
	start_proxy proxy && mount_for_now cut timeout=2 "$(cat proxy/addr)" &&
	echo old >m/both && sync cut &&
	wait_for_go='touch "$0"; until test -e go; do sleep 0.05; done' &&
	{ ( flock 9 && sh -c "$wait_for_go" held1 && echo A >cut/data ) 9>>cut/lock & } && first=$! &&
	{ flock cut/both sh -c "$wait_for_go; echo A >cut/both" held2 & } && second=$! &&
	wait_for 10 'test -e held1 && test -e held2' &&
	silence "$(cat proxy/pid)" &&
	flock -w 30 m/lock sh -c 'echo B >m/data' && flock -w 30 m/both sh -c 'echo B >m/both' &&
	kill -s CONT "$(cat proxy/pid)" &&
	wait_for 30 'echo back | tee cut/back' &&
	touch go && ! wait "$first" && ! wait "$second" &&
	test_equal 'B B' "$(zk get /data) $(zk get /both)"
EOT

test_expect_success 'flock COMMAND and zkrun lock fence their commands' - <<\EOT
	echo old >m/data &&
	for runner in flock 'zkrun lock'
	do
		echo "/data /lock" >armed &&
		! $runner m/lock sh -c 'echo new | tee m/data' &&
		! test -e armed && test_equal old "$(zk get /data)" || return
	done &&
	zkrun lock m/lock sh -c 'echo new >m/data' && test_equal new "$(zk get /data)"
EOT

test_expect_success 'the subshell that has taken the lock of an older descriptor is fenced, and so is the opener' - <<\EOT
	(
		( flock 9 && lose /lock && ! (echo x >m/data) ) &&
		! (echo x >m/data)
	) 9>>m/lock
EOT

test_expect_success 'a daemon that has inherited the descriptor is fenced after the holder has ended' - <<\EOT
	rm -f go result && echo old >m/data &&
	(
		flock 9 || exit
		(
			wait_for 20 'test -e go'
			echo A >m/data || echo refused >result
			exec 9>&-
			echo closed >>m/data && echo done >>result
		) &
	) 9<m/lock &&
	lose /lock && echo B >m/data &&
	( echo waiter | tee -a m/data ) 9<m/lock &&
	"$PYTHON" -c 'import os; os.open("m/lock", os.O_PATH); open("m/other", "w")' &&
	( echo other mount >m/other ) 9<plain/lock &&
	touch go && wait_for 10 'grep done result' &&
	test_equal 'refused done B waiter closed' "$(echo $(cat result m/data))"
EOT

test_expect_success 'the parent, a sibling and an older child of the holder can write' - <<\EOT
	rm -f go lost && : >m/data &&
	{
		(
			( wait_for 20 'test -e lost' && echo child | tee -a m/data ) &
			flock 9 && lose /lock && touch lost && wait $! && wait_for 20 'test -e go'
		) 9>>m/lock &
	} &&
	wait_for 20 'grep child m/data' &&
	echo parent >>m/data && echo sibling | tee -a m/data &&
	touch go && wait $! &&
	test_equal 'child parent sibling' "$(echo $(zk get /data))"
EOT

test_expect_success 'a holder that closes its descriptor can write, although its child keeps the lost lock' - <<\EOT
	rm -f go &&
	(
		flock 9 && { { wait_for 20 'test -e go' && ! (echo child >m/data); } & } &&
		lose /lock && ! (echo x >m/data) &&
		exec 9>&- && exec 9>>m/lock && flock 9 && echo again >m/data &&
		touch go && wait $!
	) 9>>m/lock &&
	test_equal again "$(zk get /data)"
EOT

test_expect_success 'an earlier open of the lock file that a child has kept does not hide the holder' - <<\EOT
	rm -f go && test_when_finished 'touch go' &&
	(
		{ wait_for 20 'test -e go' & } && exec 9>&- && exec 9>>m/lock &&
		flock 9 && : >&9 && lose /lock && ! (echo x >m/data) && touch go && wait $!
	) 9>>m/lock
EOT

test_expect_success 'flock and fcntl locks fence all threads, until an unlock or a close; shared locks do not' - <<\EOT
	zk run <<-\EOF
	from holder import *
	for how in fcntl.flock, fcntl.lockf:
	    for end in lambda file: how(file, fcntl.LOCK_UN), lambda file: file.close():
	        file = in_thread(lambda: locked("lock", how))
	        assert can_write()
	        lose(zk, "lock")
	        assert not can_write() and not in_thread(can_write)
	        assert subprocess.call("echo x >m/data", shell=True) != 0
	        end(file)
	        assert can_write()
	        with locked("lock", how):
	            assert can_write()
	        file.close()
	    with locked("lock", how, fcntl.LOCK_SH):
	        lose(zk, "lock")
	        assert can_write()
	    with locked("lock", how) as file:
	        how(file, fcntl.LOCK_SH)
	        wait_for(5, lambda: len(zk.get_children("/lock")) == 1)
	        lose(zk, "lock")
	        assert can_write()
	EOF
EOT

test_expect_success 'a draft outlives the release of its lock, but not the loss' - <<\EOT
	zk run <<-\EOF
	from holder import *
	with locked("lock"):
	    file = open("m/data", "wb", 0)
	    file.write(b"released")
	wait_for(5, lambda: not zk.get_children("/lock"))
	file.close()
	assert zk.get("/data")[0] == b"released"
	for writes_after_loss in False, True:
	    file = open("m/data", "wb", 0)
	    file.write(b"before the lock")
	    with locked("lock"):
	        if not writes_after_loss:
	            file.write(b"under it")
	        lose(zk, "lock")
	        if writes_after_loss:
	            assert subprocess.call(["echo"], stdout=file) != 0
	    try:
	        file.close()
	        raise AssertionError("the draft was stored")
	    except OSError as error:
	        assert error.errno == errno.EIO, error
	    assert zk.get("/data")[0] == b"released"
	EOF
EOT

test_expect_success 'a draft that is closed after its lock fails if the release finds that lock broken' - <<\EOT
	dash -c 'flock m/lock echo held >m/data' && test_equal held "$(zk get /data)" &&
	zk run <<-\EOF
	from holder import *
	from pathlib import Path
	file = open("m/data", "wb", 0)
	with locked("lock"):
	    file.write(b"unheard")
	    Path("armed").write_text("/lock /lock")
	try:
	    file.close()
	    raise AssertionError("the draft was stored")
	except OSError as error:
	    assert error.errno == errno.EIO, error
	assert not Path("armed").exists() and zk.get("/data")[0] == b"held\n"
	EOF
EOT

test_expect_success 'other opens of a lost lock file are not taken for its descriptor' - <<\EOT
	rm -f go lost orphaned && test_when_finished 'touch go' && : >m/data &&
	{ ( flock 9 && : >&9 && lose /lock && touch lost && wait_for 30 'test -e go' ) 9>>m/lock & } &&
	wait_for 20 'test -e lost' &&
	bash -c 'echo started; echo duplicate >>m/data' >>m/lock 2>&1 &&
	(
		flock -n 9 || exit
		( wait_for 20 'test -e orphaned' && echo daemon >>m/data; touch finished ) &
	) 9>>m/lock &&
	touch orphaned && wait_for 20 'test -e finished' &&
	touch go && wait $! &&
	test_equal 'duplicate daemon' "$(echo $(zk get /data))"
EOT

test_expect_success 'a log that is shared with a former holder keeps the lines of the others' - <<\EOT
	: >m/log &&
	{
		echo first >&3 &&
		( flock 9 && lose /lock && ! echo refused >&3 ) 9>>m/lock &&
		echo second >&3 && sync m/log &&
		( flock 9 && echo perhaps >&3 && lose /lock ) 9>>m/lock &&
		echo third >&3
	} 3>>m/log &&
	wait_for 5 'zk get /log | grep third' &&
	test_equal 'first second third' "$(echo $(zk get /log | grep -v perhaps))"
EOT

test_expect_success 'a normal release fails no commit of a child, whether that is sent or queued' - <<\EOT
	: >m/log &&
	zk run <<-\EOF
	from holder import *
	import sys
	from pathlib import Path
	lock = locked("lock")
	program = """if True:
	    import os, sys
	    file = os.open("m/log", os.O_WRONLY)
	    os.pwrite(file, sys.argv[1].encode(), int(sys.argv[1]))
	    print(flush=True)
	    sys.stdin.read()
	    os.close(file)"""
	children = [subprocess.Popen([sys.executable, "-c", program, offset], stdin=subprocess.PIPE,
	                             stdout=subprocess.PIPE) for offset in "01"]
	for child in children:
	    child.stdout.readline()
	Path("armed").write_text("/log -")
	children[0].stdin.close()
	wait_for(10, Path("holding").exists)
	children[1].stdin.close()
	wait_for(10, lambda: "pipe" not in Path(f"/proc/{children[1].pid}/wchan").read_text())
	lock.close()
	wait_for(10, lambda: not Path("m/.zkfs/locks").read_text())
	Path("holding").unlink()
	assert [child.wait(10) for child in children] == [0, 0]
	assert zk.get("/log")[0] == b"01" and not zk.get_children("/lock")
	EOF
EOT

test_expect_success 'each of several locks is checked, and the loss of one of very many is noticed' - <<\EOT
	echo old >m/data &&
	for lock in /lock /inner
	do
		echo "/data $lock" >armed &&
		! flock m/lock flock m/inner sh -c 'echo new | tee m/data' &&
		! test -e armed && test_equal old "$(zk get /data)" || return
	done &&
	flock m/lock flock m/inner sh -c 'echo new >m/data' && test_equal new "$(zk get /data)" &&
	zk run <<-\EOF
	from holder import *
	files = [locked(f"many{i}") for i in range(50)]
	assert can_write()
	lose(zk, "many0")
	assert not can_write()
	files[0].close()
	assert can_write()
	EOF
EOT

test_expect_success 'under a lock, the largest value that write accepts is committed, in a new file too' - <<\EOT
	zk run <<-\EOF
	from holder import *
	def largest(name):
	    for size in range(1048576, 1048000, -1):
	        with open("m/" + name, "wb", 0) as file:
	            try:
	                file.truncate(size)
	            except OSError as error:
	                assert error.errno == errno.EFBIG, error
	                continue
	        assert zk.exists("/" + name).dataLength == size
	        return size
	with locked("lock"), locked("inner"):
	    sizes = largest("large"), largest("large")
	    # mv(1) copies a file that leaves no space for the checks.
	    for size in range(sizes[1] - 300, sizes[1], 50):
	        zk.set("/large", bytes(size))
	        subprocess.check_call("sync m && mv m/large m/moved && mv m/moved m/large", shell=True)
	assert sizes[0] <= sizes[1] < largest("large") < sizes[1] + 200
	EOF
EOT

test_expect_success 'a holder that has removed its lock file can go on; a former holder cannot remove it' - <<\EOT
	(
		flock 9 && test_fails_with busy mv m/doomed m/moved && echo kept >m/data &&
		rm m/doomed && echo removed | tee m/data
	) 9>>m/doomed &&
	(
		flock 9 && zk create "/doomed/$(printf %032d 0)__lock__0000000009" '' &&
		test_fails_with busy rm m/doomed && zk delete "/doomed/$(printf %032d 0)__lock__0000000009" &&
		echo "/data /doomed" >armed && fails - 'echo x | tee m/data' && fails - 'rm -f m/doomed'
	) 9>>m/doomed &&
	( flock 9 && echo "/doomed /doomed" >armed && fails - 'rm -f m/doomed' ) 9>>m/doomed &&
	zk exists /doomed && test_equal removed "$(zk get /data)"
EOT

test_expect_success 'a lock file that the ACL does not let us read fences all the same' - <<\EOT
	zk run <<-\EOF &&
	from holder import *
	from kazoo.security import make_acl
	with locked("blind"):
	    contender = "/blind/" + zk.get_children("/blind")[0]
	    zk.set_acls("/blind", [make_acl("world", "anyone", write=True, create=True, delete=True)])
	    assert can_write()
	    zk.delete(contender)
	    assert not can_write()
	EOF
	mount_for_now blind acl=world:anyone:cdw &&
	( flock 9 && echo blind | tee blind/data && mkdir blind/made ) 9>>blind/lock &&
	test_equal blind "$(zk get /data)"
EOT

test_expect_success 'a path that Curator has locked is a locked file' - <<\EOT
	id=_c_01234567-89ab-cdef-0123-456789abcdef- &&
	zk create /curator '' &&
	for kind in lock- __WRIT__ __READ__
	do
		contender=$(zk create -s "/curator/$id$kind" 10.0.0.1) && sync m &&
		test -f m/curator && test_status 1 flock -n m/curator true &&
		if test $kind = __READ__
		then
			flock -n -s m/curator true
		else
			test_status 1 flock -n -s m/curator true
		fi &&
		{ flock -w 20 m/curator true & } &&
		wait_for 10 'grep waiting m/.zkfs/locks' &&
		zk delete "$contender" && wait $! || return
	done
EOT

test_expect_success 'flock of a directory fails, and other programs can still open it' - <<\EOT
	mkdir m/dir &&
	test_fails_with 'Is a directory' flock m/dir touch ran && ! test -e ran &&
	test_grep 'WARN.* /dir: flock was refused' m.log &&
	sync m/dir && ls m/dir
EOT

test_done
