#!/bin/sh
test_description='the history names the host, local user and program of each write'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/authors.sh"
test_skip_file_without FUSE,ROOT

# by UID COMMAND...
by () {
	by_user=$1
	shift
	setpriv --reuid="$by_user" --regid="$by_user" --clear-groups "$@"
}

# The users are root, daemon (1) and one without a name.
stranger=54321

test_expect_success 'the only write of zkcli names its caller, and nothing is asked before it' '
	chmod a+x . &&
	start_zkfsd server "$super_digest" jute.maxbuffer=100000 &&
	start_tap "$(cat server/port)" &&
	(server_addr=$tap_addr && as alice create /a) &&
	as super log /a >out &&
	test_grep "from 127.0.0.1 as digest:alice (claims host $host user root program zkcli)$" out &&
	! grep -a feature_flags tap/requests &&
	lines "set /a 1" "create /a/b" | cli multi &&
	zk set /a 2 &&
	has_callers /a "create root zkcli" "setData root zkcli" "setData None None"
'

test_expect_success 'only who may see the author sees the caller' - <<\EOT
	from_afar as alice log /a >out &&
	! grep claims out &&
	from_afar as alice log --json /a >out &&
	test_equal 3 "$(grep -c '"host": null, "user": null, "program": null' out)"
EOT

test_expect_success 'users and programs take turns on one mount' '
	mount_zkfs m allow_other,posix &&
	mkdir -m 777 m/d &&
	by 1 sh -c "umask 0 && echo 1 >m/d/f" &&
	echo 2 | by $stranger tee m/d/f &&
	echo 3 | tee -a m/d/f &&
	echo 4 | by 1 dd of=m/d/f &&
	by 1 chmod 640 m/d/f &&
	truncate -s 1 m/d/f &&
	by $stranger rm -f m/d/f &&
	has_callers /d/f "create daemon sh" "setData $stranger tee" "setData root tee" \
		"setData daemon dd" "setACL daemon chmod" "setData root truncate" "delete $stranger rm"
'

test_expect_success 'mkdir, symlink, rename and rmdir' '
	by 1 mkdir m/d/dir && by 1 ln -s f m/d/dir/link && mv m/d/dir m/d/moved &&
	by 1 unlink m/d/moved/link && by $stranger rmdir m/d/moved &&
	has_callers /d/dir "create daemon mkdir" "delete root mv" &&
	has_callers /d/dir/link "create daemon ln" "delete root mv" &&
	has_callers /d/moved/link "create root mv" "delete daemon unlink" &&
	has_callers /d/moved "create root mv" "delete $stranger rmdir"
'

test_expect_success XATTR 'an ACL that is set as an extended attribute' '
	cli create /d/x &&
	setfattr -n user.zk.acl -v world:anyone:rwa m/d/x &&
	has_callers /d/x "create root zkcli" "setACL root setfattr"
'

test_expect_success 'attributes that are stored later, locks and notices keep their caller' '
	echo 1 >source && chmod 604 source && mkdir -m 777 m/late &&
	zxid=$(now) &&
	by 1 cp -p source m/late/f &&
	by 1 sed -i s/1/2/ m/late/f &&
	by 1 flock m/late/f true &&
	by 1 mktemp m/late/XXXXXX &&
	sync m &&
	wait_for 10 "callers -R --since $zxid /late >all && grep \"delete daemon flock\" all" &&
	cut -d " " -f 2- all | sort -u >actual &&
	lines "daemon cp" "daemon flock" "daemon mktemp" "daemon sed" >expected &&
	test_cmp expected actual
'

test_expect_success 'a chmod is also the caller of the ACLs that it narrows below a directory' '
	mount_for_now login "authfile=$PWD/alice.auth" &&
	mkdir login/private && echo 1 | tee login/private/f &&
	chmod 700 login/private &&
	has_callers /private/f "create root tee" "setACL root chmod"
'

test_expect_success 'a commit names the writer, which has ended, and not who opens or closes' '
	cli create /d/held old &&
	{ by 1 /bin/echo written && test -z "$(cli get /d/held | grep written)"; } >m/d/held &&
	wait_for 10 "cli get /d/held | grep written" &&
	has_callers /d/held "create root zkcli" "setData daemon echo"
'

test_expect_success 'a program is named after an exec, and a thread by its process' - <<\EOT
	cli create /d/exec old && cli create /d/thread old &&
	sh -c 'echo 1 >m/d/exec && exec cat source >m/d/exec' &&
	has_callers /d/exec "create root zkcli" "setData root sh" "setData root cat" &&
	"$PYTHON" -c 'import pathlib, threading
def write():
    pathlib.Path("/proc/thread-self/comm").write_text("worker")
    pathlib.Path("m/d/thread").write_text("x")
pathlib.Path("/proc/self/comm").write_bytes(b"a \"b\"\n\xff\x1b)")
threading.Thread(target=write).start()' &&
	has_callers /d/thread "create root zkcli" "setData root a%20%22b%22%0A%FF%1B%29"
EOT

test_expect_success 'a write that is sent again after a reconnect keeps its caller' '
	start_tap "$(cat server/port)" &&
	mount_for_now cut allow_other,posix "$tap_addr" &&
	by 1 mkdir cut/d/cut-here &&
	test_equal 2 "$(grep -ao "daemon mkdir" tap/requests | wc -l)" &&
	has_callers /d/cut-here "create daemon mkdir"
'

test_expect_success 'a value of the largest size is written without its caller' '
	cli create /big old &&
	head -c $((100000 - 24)) /dev/zero >value &&
	cli set -i /big <value &&
	head -c $((100000 - 24 - 200)) value >smaller &&
	cli set -i /big <smaller &&
	has_callers /big "create root zkcli" "setData None None" "setData root zkcli" &&
	size=100000 &&
	until head -c $size /dev/zero | dd of=m/big bs=1M iflag=fullblock 2>err
	do
		test_grep "File too large" err && size=$((size - 1)) || return 1
	done &&
	cli stat /big >out &&
	test_grep "dataLength = $size$" out
'

test_expect_success 'a malformed caller is ignored, and changes neither the write nor its ids' - <<\EOT
	cli create /raw &&
	raw "$(cat server/port)" <<-\END &&
	client = Client(port)
	client.connect()
	client.send_frame(request(-4, *add_auth(b"bob:secret")))
	client.reply()
	for caller in (b"h u\nx p", b"h digest:super p", b'h " p', b"h \xff p", b"h u p more", b"h u",
	               b"h u " + b"p" * 65, b"h  p"):
	    for size in len(caller), 255:
	        opcode, body = set_data(b"/raw", b"x")
	        client.send_frame(request(1, opcode, body + caller + bytes([size]) + b"zkcaller"))
	        assert client.reply() == (1, 0)
	END
	as super log /raw >out &&
	test_equal 15 "$(grep -c "from 127.0.0.1 as digest:bob$" out)" &&
	test_equal 1 "$(grep -c "from 127.0.0.1 as digest:bob (claims host h program p)$" out)"
EOT

test_expect_success 'the callers survive a restart, also that of a session which goes on' '
	echo 1 | tee m/d/again && as super log -R /d >before &&
	stop_zkfsd && start_zkfsd &&
	as super log -R /d >after &&
	test_cmp before after &&
	echo 2 | tee m/d/again &&
	has_callers /d/again "create root tee" "setData root tee"
'

test_done
