#!/bin/sh
test_description="zkcli: every command says what Apache's shell says, on both servers; bad input is told"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers

# zkcli ARGUMENT...: that, of the server.
zkcli () {
	timeout 30 "$builddir/zkcli" -server "$server_addr" "$@"
}

prereq_ZKCLI () { prereq_APACHE; }

apache_cli () {
	java_client \
		-cp "${APACHE_CLASSPATH-/usr/share/java/zookeeper.jar}:/usr/share/java/commons-cli.jar" \
		org.apache.zookeeper.ZooKeeperMain -server "$server_addr" "$@"
}

# alike NAME...: what is alike in the output of any run. Events come from a thread of their own: they
# are in a file of theirs. 3.9 names the zxid of each, and where its shell has an exception's name in
# a sentence, there is none in ours.
alike () {
	for each in "$@"
	do
		make_alike "$each"
	done
}

make_alike () {
	sed -E -e 's/[A-Z][a-z]{2} [A-Z][a-z]{2} [0-9]{2} [0-9:]{8} [A-Z]+ [0-9]{4}$/DATE/' \
		-e 's/ = 0x[0-9a-f]+$/ = 0xN/' -e 's/^(ZooKeeper CLI version: 3\.).*/\1N/' \
		-e 's/ zxid: -?[0-9]+$//' -e 's/^org\.apache\.[A-Za-z.]*: //' \
		-e '/^SLF4J/d' -e '/^log4j:/d' -e '/^[+] /d' "$1" >"$1.alike"
	grep '^WatchedEvent' "$1.alike" | grep -v type:None | sort >"$1.events"
	# An event can interrupt another line, so it is removed with both of its newlines.
	sed -zE 's/\n(WATCHER::|WatchedEvent[^\n]*)\n//g' "$1.alike" | grep -v '^$' >"$1.rest"
}

test_expect_success 'a server' - <<\EOT
	start_server server extendedTypesEnabled=true
EOT

# Each command of help but quit, which comes last, and redo of others; then with odd arguments.
cat >script <<\EOT
printwatches
printwatches off
printwatches maybe
printwatches on
create /t hello
create /t/b "x y"
create /t/null
create -s /t/s- v
create -e /t/e eph
create -c /t/container
create -t 100000 /t/ttl x
create /t/acl d world:anyone:r,digest:u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=:cdrwa
create /t
create /none/a
create /t/e/a
create -e -t 1 /t/bad
create -z /t/bad
create /t/../a
getEphemerals /t
getAllChildrenNumber /t
get -w /t
set /t new
set /t "new 2" -s
set /t bad -v 7
get -s /t
get /t/null
get /t/b watch
ls /t
ls -s /t
ls -R /t
ls /none
ls -w /t/b
stat /t
stat -w /t/none
getAcl /t/b
setAcl /t/b world:anyone:cdrw
setAcl -s /t/b world:anyone:cdrwa
setAcl /t/b digest:x:r
getAcl -s /t/b
sync /t
setquota -n 2 /t
setquota -b 3 /t
setquota -N 0 /t
listquota /t
listquota /t/b
setquota -n 2 /t/b
delquota -b /t
listquota /t
delquota /t
delquota /t
whoami
addauth digest u:p
addWatch -m PERSISTENT /t
create /t/new x
removewatches /t
removewatches /t
removewatches /t/none -d
config
reconfig -remove 3
reconfig -add server.4=a:1:2;3 -members server.5=a:1:2;3
version
history
redo 0
delete /t/none
delete -v 9 /t/b
delete /t
deleteall /t
deleteall /t
listquota
create /o one
create /o/a 1
create /o/a/deep 3
create /o/b 2
create relative x
create / x
create /o/ x
create /o//x y
create -s -e /o/se- v
create -c -s /o/cs v
create -c -e /o/ce v
create -t 0 /o/ttl v
create -q /o/q
create /o/acl d junk
create /o/acl d world:anyone:r
create "/o/with space" "a  b"
create '/o/single' 'c d'
get relative
get "/o/with space"
set -v 77 /o v
set -s /o "v w"
set /nope v
ls /o -R
ls -R -s /o
ls relative
ls /o/
ls -x /o
stat relative
getAcl -s /nope
setAcl /o
setAcl /o world:anyone
setAcl /o world:anyone:cdrwa -v 55
setAcl /nope world:anyone:cdrwa
delete relative
delete /
delete /o/b -v 44
deleteall /nope
sync
getEphemerals /nope
getAllChildrenNumber /nope
setquota /o
setquota -n
setquota -n abc /o
setquota -n 5 /nope
setquota -n -3 /o
setquota -n 5 -b 6 /o
setquota -n 100 /o
setquota -N 200 /o
setquota -B 300 /o
listquota /o
delquota -n /o
delquota -N /o
delquota -x /o
delquota /nope
delquota /o
addauth
addWatch -m nonsense /o
removewatches
ls -w -R /o
removewatches /o/b -c
removewatches /o -d -l
removewatches /o/b -c -d
config -z
reconfig -add
reconfig -remove x -members a
reconfig -v 1
version -x
redo 9999
deleteall /o
nonsense
connect
ls /
close
ls /
quit
EOT

test_expect_success "a script of every command runs, and has the first failure's status" - <<\EOT
	{ zkcli <script >ours 2>ours.err; test $? = 1; } &&
	cat ours ours.err &&
	test_grep "^Created /t/s-0000000002$" ours.err &&
	test_grep "^WatchedEvent state:SyncConnected type:NodeDataChanged path:/t zxid: " ours &&
	test_grep "^\[zookeeper\]$" ours &&
	test_equal "Not connected" "$(tail -n 1 ours)" &&
	test_status 1 zkcli ls /t
EOT

test_expect_success 'a scheme without anything that proves it is refused' - <<\EOT
	printf "addauth digest\nwhoami\n" | test_status 1 zkcli -q 2>err >out &&
	test_grep "AuthFailed\|ConnectionLoss" err
EOT

test_expect_success ZKCLI "Apache's shell prints the same" - <<\EOT
	apache_cli <script >theirs 2>theirs.err &&
	alike ours ours.err theirs theirs.err &&
	test_cmp theirs.rest ours.rest &&
	test_cmp theirs.events ours.events &&
	# The list of the commands has changed with 3.9.
	grep -v "^	[gs]et " theirs.err.rest >expected &&
	grep -v "^	[gs]et " ours.err.rest >actual &&
	test_cmp expected actual
EOT

test_expect_success 'with a command on its command line it has that status, and prints the same' - <<\EOT
	zkcli create /once "a value" 2>err &&
	test_grep "^Created /once$" err &&
	zkcli get /once >out &&
	test_equal "Connecting to $server_addr" "$(head -n 1 out)" &&
	test_equal "a value" "$(tail -n 1 out)" &&
	test_equal "a value" "$(zkcli -q get /once)" &&
	test_status 1 zkcli create /once &&
	test_status 1 zkcli get &&
	test_status 127 zkcli frobnicate &&
	test_equal "a value" "$(ZKCLI=$builddir/zkcli "$srcdir/scripts/zkCli.sh" -server "$server_addr" get /once | tail -n 1)"
EOT

test_expect_success 'what people typed in 3.4 does what it did' - <<\EOT
	zkcli -q set /once two 0 &&
	test_status 1 zkcli -q set /once three 0 &&
	zkcli -q ls2 /once | grep "^dataVersion = 1$" &&
	test_status 1 zkcli -q delete /once 0 &&
	zkcli -q rmr /once &&
	test_equal "[zookeeper]" "$(zkcli -q ls /)"
EOT

test_expect_success 'an ephemeral znode outlasts the command that made it, and not a quit' - <<\EOT
	zkcli -q create -e /e1 &&
	echo "create -e /e2" | zkcli -q &&
	printf "create -e /e3\nquit\n" | zkcli -q &&
	test_equal "[e1, e2, zookeeper]" "$(zkcli -q ls /)" &&
	zkcli -q delete /e1 && zkcli -q delete /e2
EOT

test_expect_success 'a chroot hides what is above it, but no quota and no configuration' - <<\EOT
	zkcli -q create /root && zkcli -q create /root/a 1 &&
	inside=$server_addr/root &&
	test_equal "[a]" "$(zkcli -q -server "$inside" ls /)" &&
	zkcli -q -server "$inside" create -s /a/s- 2>err &&
	test_grep "^Created /a/s-0000000000$" err &&
	zkcli -q -server "$inside" setquota -n 5 /a &&
	zkcli -q -server "$inside" config &&
	test_status 1 zkcli -q -server "$inside" get /root &&
	zkcli -q listquota /root/a | grep "^Output stat for /root/a count=2,bytes=1$" &&
	zkcli -q delquota /root/a &&
	zkcli -q deleteall /root
EOT

test_expect_success 'many znodes are listed and deleted, in batches' - <<\EOT
	{
		echo "create /many"
		seq -f "create /many/%g" 3000
		seq -f "create /many/7/%g" 10
		echo "getAllChildrenNumber /many"
	} | zkcli -q 2>err >out &&
	test_equal 3010 "$(cat out)" &&
	zkcli -q ls -R /many >all &&
	test_equal 3011 "$(sort -u all | wc -l)" &&
	test_equal /many "$(head -n 1 all)" &&
	zkcli -q deleteall /many -b 70 &&
	test_equal "[zookeeper]" "$(zkcli -q ls /)"
EOT

test_expect_success 'bad input is told, and the next line runs' - <<\EOT
	{
		echo "create /bad \"a value"
		printf "create /bad a\0b\n"
		head -c 5000000 /dev/zero | tr "\0" x
		echo
		printf "create /bad \"\377\033[1m\"\n\n   \n"
		echo "get /bad"
		printf "delete /bad"
	} | test_status 1 zkcli -q >out 2>err &&
	cat err &&
	test_grep "^a quote is opened and not closed: nothing was done$" err &&
	test_grep "^a command must not contain zero bytes$" err &&
	test_grep "^a line is longer than" err &&
	test_grep "^the value of /bad is not text: get -x shows" err &&
	test_equal "$(printf "\357\277\275\033[1m")" "$(cat out)" &&
	{ printf "set / " && head -c 1100000 /dev/zero | tr "\0" x; } >long &&
	test_status 1 zkcli -q <long 2>err &&
	test_grep "^the request is longer than 1048575 bytes" err
EOT

test_expect_success 'a server that is not there, or goes, ends no shell and is told at once' - <<\EOT
	free_port &&
	test_fails_with "KeeperErrorCode = ConnectionLoss for /" \
		"$builddir/zkcli" -server "127.0.0.1:$ret_port" ls / &&
	test_equal "Sync has failed. rc=-4" \
		"$("$builddir/zkcli" -q -server "127.0.0.1:$ret_port" sync /)" &&
	zkcli -q -server "127.0.0.1:$ret_port,$server_addr" ls / &&
	test_fails_with "the port is not a number" "$builddir/zkcli" -server a:b ls / &&
	mkfifo lines &&
	{ timeout 60 "$builddir/zkcli" -server "$server_addr" <lines >out 2>err & } &&
	shell=$! &&
	exec 7>lines &&
	echo "ls /" >&7 &&
	wait_for 10 "grep -qxF \"[zookeeper]\" out" &&
	stop_server server KILL &&
	echo "get /" >&7 &&
	wait_for 10 "grep -q \"ConnectionLoss for /\" err" &&
	{ zkcli -q -waitforconnection ls / >late & } &&
	late=$! &&
	start_server server &&
	wait "$late" &&
	test_equal "[zookeeper]" "$(cat late)" &&
	printf "ls /zookeeper\nquit\n" >&7 &&
	exec 7>&- &&
	test_status 1 wait "$shell" &&
	test_grep "^\[config, quota\]$" out
EOT

# typed KEYS: what a person sees who types that, at a terminal. A "|" waits for the next prompt,
# and a "~" pauses so that zkcli can read the keys before it.
typed () {
	"$PYTHON" - "$1" "$builddir/zkcli" -waitforconnection -server "$server_addr" <<-\PYTHON
	import os, pty, select, sys, time
	keys = sys.argv.pop(1).encode().decode("unicode_escape").encode("latin-1")
	pid, terminal = pty.fork()
	if pid == 0:
	    os.execve(sys.argv[1], sys.argv[1:], {
	        "TERM": "xterm", "LC_ALL": "C.UTF-8", "HOME": os.getcwd(),
	        # libedit keeps two names that el_set was given.
	        "ASAN_OPTIONS": "detect_leaks=0"})
	screen = bytearray()
	while select.select([terminal], [], [], 20)[0]:
	    try:
	        screen += os.read(terminal, 4096)
	    except OSError:
	        break
	    # One line after the other, each at its prompt.
	    if keys and screen.endswith(b"] "):
	        line, end, keys = keys.partition(b"|")
	        for key in line:
	            if key == ord("~"):
	                time.sleep(0.2)
	            else:
	                os.write(terminal, bytes([key]))
	        screen += b" "
	else:
	    raise TimeoutError(f"zkcli is silent after {screen[-200:]}")
	sys.stdout.buffer.write(screen)
	sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
	PYTHON
}

test_expect_success 'at a terminal Tab completes commands and paths, the arrows bring lines back, Ctrl-D ends' - <<\EOT
	printf "create /typed \"\033[1m\"\n" | zkcli -q &&
	test_status 1 typed "get /typ\\t\\n|x\\x03|who\\t\\n|delete /typ\\t\\n|\\x1b[A\\n|\\x04" >screen &&
	cat -v screen &&
	grep -aF "^[[1m" screen &&
	grep -aF "Auth scheme: User" screen &&
	grep -aF "(CONNECTED) 4]" screen &&
	grep -a "Node does not exist: /typed" screen
EOT

test_expect_success 'Ctrl-C right after a key always gives a new prompt' - <<\EOT
	typed "$(yes 'x\3|' | head -n 10000 | tr -d '\n')\\4" >screen &&
	test_equal 10001 "$(grep -ac "(CONNECTED) 0]" screen)"
EOT

test_expect_success 'Ctrl-C cancels the line after Esc, Ctrl-X and Ctrl-R too' - <<\EOT
	typed 'create /no1 \x1b~\3|create /no2 \x18~\3|create /no3 \x12~\3|\4' >screen &&
	zkcli -q ls / >names &&
	! grep "no[1-3]" names .zkcli_history
EOT

test_expect_success 'Tab quotes a path with a blank, also on the way to its children' - <<\EOT
	zkcli -q create "/two words" &&
	zkcli -q create "/two words/child" first &&
	zkcli -q create '/say "it"' second &&
	zkcli -q create "/my own" third &&
	typed 'get /tw\t/\t -s\n|get /sa\t\n|get "/my\t"\n|\x04' >screen &&
	cat -v screen &&
	grep -a "^first" screen &&
	grep -a "^cZxid" screen &&
	grep -a "^second" screen &&
	grep -a "^third" screen
EOT

test_expect_success 'Tab does not list a huge directory' - <<\EOT
	with_lib "$PYTHON" "$srcdir/t/lib/huge.py" fill "$server_port" /huge 100000 10 &&
	zkcli -q create /huge/child &&
	test_status 1 typed 'get /huge/c\t\n|\x04' &&
	timeout 180 "$builddir/zkcli" -server "$server_addr" -q deleteall /huge
EOT

test_expect_success 'the next run has the history, from a private file without credentials' - <<\EOT
	seq 1500 | sed "s/^/ls /" >.zkcli_history &&
	chmod 644 .zkcli_history &&
	typed 'get "/my own"\n|addauth digest u:secret\n|adauth u:secret\n| set /x secret\n|version\n|\x04' >screen &&
	test "$(stat -c %a .zkcli_history)" = 600 &&
	! grep secret .zkcli_history &&
	test "$(wc -l <.zkcli_history)" = 1002 &&
	typed '\x1b[A\x1b[A\n|\x04' >screen &&
	grep -a "^third" screen
EOT

test_done
