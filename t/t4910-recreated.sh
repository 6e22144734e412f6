#!/bin/sh
test_description='a file is removed and created again while a change is on its way: zkfsd protects the new one, and elsewhere a write fails'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# The relay holds the next change of the znode that the file "armed" names, and replaces that znode.
# The write with which open(2) probes the permissions has an impossible version, and passes.
cat >replacer.py <<\END
import pathlib
import signal
import struct
import sys

from kazoo.client import KazooClient
from relay import CHANGES, Relay


class Replacer(Relay):
    def fault_for(self, frame):
        armed = pathlib.Path("armed")
        if struct.unpack(">i", frame[8:12])[0] in CHANGES and b"\x80\0\0\0" not in frame[-13:] and armed.exists():
            path, *children = armed.read_text().split()
            if path.encode() in frame:
                armed.unlink()
                other.delete(path, recursive=True)
                for each in path, *children:
                    other.create(each, b"new")


other = KazooClient("127.0.0.1:" + sys.argv[1])
other.start()
print(Replacer([int(sys.argv[1])]).address, flush=True)
signal.pause()
END

# race "PATH [CHILD]" COMMAND: sets result to "ok" or "failed".
race () {
	sync m plain &&
	echo "$1" >armed &&
	if (eval "$2"); then result=ok; else result=failed; fi &&
	! test -e armed
}

# gives ON_ZKFSD ON_APACHE ACTUAL
gives () {
	if test "$TEST_SERVER" = zkfsd
	then
		test_equal "$1" "$3"
	else
		test_equal "$2" "$3"
	fi
}

# with_file PATH FLAGS STATEMENTS: Python, with the descriptor f.
with_file () {
	"$PYTHON" -c "from os import *; f = open('$1', $2); $3; close(f)"
}

test_expect_success 'two mounts use the relay' '
	start_server server &&
	mkdir relay &&
	launch relay env PYTHONPATH="$srcdir/t/model" "$PYTHON" -B replacer.py "$server_port" &&
	wait_for 20 "grep 127.0.0.1 relay/log" &&
	relay_addr=$(cat relay/log) &&
	printf "create /%s old\n" append cas partial whole cut touch source from target mode acl data full |
	cli &&
	mount_zkfs m rw "$relay_addr" &&
	mount_zkfs plain "" "$relay_addr"
'

test_expect_success 'an append' - <<\EOT
	race /append "with_file m/append 'O_WRONLY | O_APPEND' 'write(f, b\"+\")'" &&
	gives "failed new" "failed old+" "$result $(cli get /append)"
EOT

test_expect_success 'a compare-and-set' - <<\EOT
	race /cas "with_file m/cas O_RDWR 'pwrite(f, read(f, 9).upper(), 0)'" &&
	gives "failed new" "failed OLD" "$result $(cli get /cas)"
EOT

test_expect_success 'a write of a part, and one of the whole' - <<\EOT
	race /partial "with_file m/partial O_WRONLY 'write(f, b\"O\")'" &&
	gives "failed new" "failed Old" "$result $(cli get /partial)" &&
	race /whole "with_file m/whole 'O_WRONLY | O_TRUNC' 'write(f, b\"O\")'" &&
	gives "failed new" "failed O" "$result $(cli get /whole)"
EOT

test_expect_success 'a write of the largest value' - <<\EOT
	race /full "with_file plain/full 'O_WRONLY | O_TRUNC' 'write(f, bytes(1048523))'" &&
	gives "failed 3" "failed 1048523" "$result $(zk stat /full dataLength)"
EOT

test_expect_success 'a truncation and a touch' - <<\EOT
	race /cut "with_file m/cut O_WRONLY 'ftruncate(f, 2)'" &&
	gives "failed new" "failed ol" "$result $(cli get /cut)" &&
	race /touch "touch -c plain/touch" &&
	gives new old "$(cli get /touch)"
EOT

test_expect_success 'the source of a rename' '
	race /source "mv m/source m/moved" &&
	gives "ok new" "ok old" "$result $(cli get /moved)"
'

test_expect_success 'the target of a rename, which becomes a directory' '
	race "/target /target/child" "mv -T m/from m/target" &&
	gives "failed new" "ok old" "$result $(cli get /target)"
'

test_expect_success 'a file in a directory that is renamed' '
	lines "create /dir" "create /dir/f old" | cli &&
	race /dir/f "mv m/dir m/dir2" &&
	gives "ok new" "ok old" "$result $(cli get /dir2/f)"
'

test_expect_success 'an empty directory that is replaced by a rename, or removed' '
	mkdir m/empty m/empty2 &&
	race /empty "mv -T m/dir2 m/empty" &&
	gives "failed new" "ok null" "$result $(cli get /empty)" &&
	race /empty2 "rmdir m/empty2" &&
	gives "failed new" "ok " "$result $(cli get /empty2)"
'

test_expect_success 'a chmod' - <<\EOT
	race /mode "with_file m/mode O_RDONLY 'fchmod(f, 0o777)'" &&
	gives "failed 0" "ok 1" "$result $(zk stat /mode aversion)"
EOT

test_expect_success 'the attributes user.zk.acl and user.zk.data' - <<\EOT
	race /acl "with_file m/acl O_RDONLY 'setxattr(f, \"user.zk.acl\", b\"world:anyone:r\")'" &&
	gives "failed 0" "ok 1" "$result $(zk stat /acl aversion)" &&
	race /data "with_file plain/data O_RDONLY 'removexattr(f, \"user.zk.data\")'" &&
	gives "failed new" "ok null" "$result $(cli get /data)"
EOT

test_expect_success 'zkcli setAcl, which keeps the mode' '
	(umask 027 && echo old >m/kept) &&
	race /kept "server_addr=$relay_addr && cli setAcl /kept world:anyone:ra" &&
	gives "ok 0" "failed 1" "$result $(zk run <<-\END
	print(len(zk.get_acls("/kept")[0]) - 1)
	END
	)"
'

test_expect_success 'a file that may not be read can still be written' - <<\EOT
	zk run <<-\END &&
	from kazoo.security import make_acl
	with open("plain/box", "w") as file:
	    file.write("old")
	with open("plain/box", "w") as file:
	    zk.set_acls("/box", [make_acl("world", "anyone", write=True, admin=True)])
	    file.write("secret")
	END
	cli setAcl /box world:anyone:r &&
	test_equal secret "$(cli get /box)"
EOT

test_expect_success 'a directory that may not be read can still be removed' '
	mount_for_now unaware nocto && mkdir unaware/private &&
	cli setAcl /private world:anyone:cd &&
	rmdir unaware/private
'

test_expect_success 'the value of a directory is protected too' - <<\EOT
	lines "create /valued old" "create /valued/f old" | cli &&
	race "/valued /valued/f" "with_file plain/valued/.data 'O_WRONLY | O_TRUNC' 'write(f, b\"O\")'" &&
	gives "failed new" "failed O" "$result $(cli get /valued)"
EOT

test_expect_success 'that value can be written after the mount has renamed the directory' '
	mkdir m/before && : >m/before/f && /bin/echo 1 >m/before/.data &&
	mv m/before m/after &&
	/bin/echo 2 >m/after/.data && /bin/echo 3 >>m/after/.data &&
	test_equal "2 3" "$(cli get /after | xargs)"
'

test_done
