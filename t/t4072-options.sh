#!/bin/sh
test_description='zkServer.sh takes what people have set for Apache'"'"'s server, where they have set it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# As Apache is unpacked, and in a folder with blanks in its name: bin, conf, logs.
home="$TEST_WORK/the servers/zookeeper"

# unpack: bin with the scripts and the server.
unpack () {
	mkdir -p "$home/bin" "$home/conf" &&
	cp "$srcdir"/scripts/zk*.sh "$builddir/zkfsd" "$home/bin"
}

# zk_server ARGUMENT...: with nothing from this test's own environment.
zk_server () {
	env -u ZOOCFGDIR -u ZOOCFG -u ZOO_LOG_DIR -u ZOO_LOG_FILE -u ZOOPIDFILE -u JVMFLAGS \
		-u SERVER_JVMFLAGS "$home/bin/zkServer.sh" "$@"
}

# configure [LINE...]: conf/zoo.cfg on a free port, with short names for what is beside it.
configure () {
	free_port && port=$ret_port &&
	rm -rf "$home"/conf/* "$home/data" "$home/logs" &&
	{
		printf '%s\n' tickTime=500 "dataDir=$home/data" "clientPort=$port" \
			clientPortAddress=127.0.0.1 &&
		{ test $# = 0 || printf '%s\n' "$@"; }
	} >"$home/conf/zoo.cfg"
}

# starts [ARGUMENT...]: and is stopped with the body.
starts () {
	test_when_finished "zk_server stop ${1+'$1'}" &&
	zk_server start "$@" >said 2>&1 || { cat said >&2; return 1; }
}

# takes SIZE [SECONDS]: the server closes a connection whose frame is larger than jute.maxbuffer, and
# waits for the rest of a smaller one.
takes () {
	"$PYTHON" - "$port" "$1" "${2-0.5}" <<-\END
		import socket, sys
		s = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 5)
		s.sendall(int(sys.argv[2]).to_bytes(4, "big"))
		s.settimeout(float(sys.argv[3]))
		try:
		    sys.exit(s.recv(1) == b"")
		except TimeoutError:
		    sys.exit(0)
	END
}

test_expect_success 'X/bin/zkServer.sh takes X/conf/zoo.cfg from whatever folder, and logs to X/logs' '
	unpack && configure &&
	mkdir conf && echo nonsense >conf/zoo.cfg &&
	starts &&
	test_grep "STARTED" said &&
	test_grep "^Using config: $home/conf/zoo.cfg$" said &&
	zk_server status | grep "^Mode: standalone" &&
	cat "$home"/logs/zookeeper-*-server-*.log >log &&
	test_grep " INFO node: serves clients at 127.0.0.1:$port" log &&
	rm -r conf
'

test_expect_success 'java.env and zookeeper-env.sh count, written for bash and saved on Windows' - <<\EOT
	configure &&
	printf 'export JVMFLAGS="-Xmx1g -Djute.maxbuffer=4194304 $JVMFLAGS"\r\n' >"$home/conf/java.env" &&
	printf '\357\273\277words=(ruok isro)\n[[ -n $words ]] && SERVER_JVMFLAGS="$SERVER_JVMFLAGS %s"\n' \
		'-Dzookeeper.4lw.commands.whitelist=${words[0]}' >"$home/conf/zookeeper-env.sh" &&
	starts &&
	test_equal imok "$(four_letter "$port" ruok)" &&
	takes 4194304 &&
	! takes 4194305 20 &&
	four_letter "$port" isro | grep "not in the whitelist"
EOT

test_expect_success 'every kind of text file is read: UTF-16 from PowerShell, lines that end in CR' '
	configure &&
	echo "SERVER_JVMFLAGS=-Djute.maxbuffer=2000000" | iconv -t UTF-16 >"$home/conf/java.env" &&
	printf "%s\r" "SERVER_JVMFLAGS=\"-Dzookeeper.4lw.commands.whitelist=ruok\"" "other=1" \
		>"$home/conf/zookeeper-env.sh" &&
	iconv -t UTF-16 <"$home/conf/zoo.cfg" >zoo.cfg &&
	mv zoo.cfg "$home/conf" &&
	zk_server print-cmd >said &&
	test_grep "=\".*-Djute.maxbuffer=2000000 .*\" \"$home/bin/zkfsd\" \"$home/conf/zoo.cfg\"" said &&
	starts &&
	test -s "$home/data/zookeeper_server.pid"
'

test_expect_success 'JVMFLAGS of the environment count, after SERVER_JVMFLAGS as for java' '
	configure &&
	test_when_finished "zk_server stop" &&
	env SERVER_JVMFLAGS="-Djute.maxbuffer=3000000" JVMFLAGS="-Djute.maxbuffer=2000000" \
		"$home/bin/zkServer.sh" start &&
	takes 2000000 &&
	! takes 2000001 20
'

test_expect_success 'Debian: etc/zookeeper/conf/environment and etc/default/zookeeper count' - <<\EOT
	configure &&
	etc=$home/etc &&
	mkdir -p "$etc/zookeeper/conf" "$etc/default" &&
	mv "$home/conf/zoo.cfg" "$etc/zookeeper/conf" &&
	cat >"$etc/zookeeper/conf/environment" <<-END &&
		ZOOCFGDIR="$etc/zookeeper/conf"
		ZOOCFG="$etc/zookeeper/conf/zoo.cfg"
		ZOO_LOG_DIR="$home/var log"
		JAVA_OPTS=""
	END
	echo 'JAVA_OPTS="-Djute.maxbuffer=2000000"' >"$etc/default/zookeeper" &&
	test_when_finished 'zk_server --config "$home/etc/zookeeper/conf" stop' &&
	zk_server --config "$etc/zookeeper/conf" start &&
	takes 2000000 &&
	! takes 2000001 20 &&
	test -s "$home/var log"/zookeeper-*.log
EOT

test_expect_success 'ZOOPIDFILE: its folder is made' '
	configure &&
	ZOOPIDFILE="$home/run/zk/pid" "$home/bin/zkServer.sh" start &&
	test_when_finished "ZOOPIDFILE=\"$home/run/zk/pid\" \"$home/bin/zkServer.sh\" stop" &&
	kill -0 "$(cat "$home/run/zk/pid")"
'

test_expect_success 'a zoo.cfg from Windows: start, status and stop find what is in it' - <<\EOT
	configure &&
	{ printf '\357\273\277' && sed 's/$/\r/' "$home/conf/zoo.cfg"; } >windows.cfg &&
	starts ./windows.cfg &&
	zk_server status ./windows.cfg &&
	test -s "$home/data/zookeeper_server.pid" &&
	zk_server stop ./windows.cfg >said &&
	test_grep STOPPED said &&
	test_equal '' "$(four_letter "$port" srvr)"
EOT

test_expect_success 'SIGHUP does not end a server in the background' '
	configure &&
	starts &&
	pid=$(cat "$home/data/zookeeper_server.pid") &&
	grep "^SigIgn:.*[13579bdf]$" "/proc/$pid/status" &&
	kill -s HUP "$pid" &&
	four_letter "$port" srvr | grep Mode:
'

test_expect_success 'ZOO_LOG_DIR and ZOO_LOG_FILE name the log; moved away, it begins anew' '
	configure &&
	test_when_finished "zk_server stop" &&
	ZOO_LOG_DIR="$home/my logs/zk" ZOO_LOG_FILE=zk.log "$home/bin/zkServer.sh" start &&
	log="$home/my logs/zk/zk.log" &&
	test_grep "serves clients at" "$log" &&
	mv "$log" "$log.old" &&
	! takes 100000000 20 &&
	wait_for 10 "test -s \"$log\"" &&
	test_grep limit=first_frame "$log" &&
	! grep limit=first_frame "$log.old"
'

test_expect_success 'a log that can not be written is told, and the server starts' '
	configure &&
	: >file &&
	test_when_finished "zk_server stop" &&
	ZOO_LOG_DIR=$PWD/file "$home/bin/zkServer.sh" start 2>said &&
	test_grep "$PWD/file/.* can.t be written to, so there is no log file" said
'

test_expect_success 'ZOO_DATADIR_AUTOCREATE_DISABLE: no server begins where there is no data' '
	configure &&
	mkdir "$home/data" &&
	test_fails_with "datadir.autocreate=false forbids" \
		env ZOO_DATADIR_AUTOCREATE_DISABLE=1 "$home/bin/zkServer.sh" start &&
	starts && zk_server stop &&
	ZOO_DATADIR_AUTOCREATE_DISABLE=1 "$home/bin/zkServer.sh" start
'

prereq_NO_SYSLOG () { test ! -S /dev/log || { echo "there is a syslog"; return 1; }; }

test_expect_success NO_SYSLOG 'without syslog and ZOO_LOG_DIR the log is in dataDir, warnings of the start included' '
	configure skipACL=yes &&
	env -u ZOO_LOG_DIR "$home/bin/zkfsd" --pid-file "$PWD/pid" "$home/conf/zoo.cfg" &&
	test_when_finished "kill $(cat pid) && wait_for 20 \"! alive $(cat pid)\"" &&
	cat "$home"/data/zookeeper-*.log >log &&
	test_grep "WARN config: .* skipACL: yes: " log &&
	test_grep "serves clients at" log
'

test_expect_success 'zkfsd --check says what counts, and starts and makes nothing' '
	configure "jute.maxbuffer=2000000" "forceSync=no" &&
	SERVER_JVMFLAGS=-Dzookeeper.extendedTypesEnabled=true \
		"$home/bin/zkfsd" --check "$home/conf/zoo.cfg" >said 2>warned &&
	test_grep "^# serves alone" said &&
	test_grep "^dataDir=$home/data$" said &&
	test_grep "^jute.maxbuffer=2000000$" said &&
	test_grep "^extendedTypesEnabled=true$" said &&
	test_grep "zoo.cfg:6: forceSync: has no effect" warned &&
	test ! -e "$home/data" &&
	echo tickTime=none >>"$home/conf/zoo.cfg" &&
	test_status 2 "$home/bin/zkfsd" --check "$home/conf/zoo.cfg" &&
	test_status 1 "$home/bin/zkfsd" --check
'

test_expect_success 'a refused start names the key that nobody knows' '
	configure &&
	sed -i s/dataDir/datadir/ "$home/conf/zoo.cfg" &&
	test_fails_with "unknown key datadir ($home/conf/zoo.cfg:2; is dataDir meant?)" \
		"$builddir/zkfsd" -f "$home/conf/zoo.cfg"
'

test_expect_success 'stop fails while a server runs that the pid file does not name' - <<\EOT
	configure && starts &&
	mv "$home/data/zookeeper_server.pid" pid &&
	{ zk_server stop >said; echo $? >status; } &&
	mv pid "$home/data/zookeeper_server.pid" &&
	test "$(cat status)" = 1 &&
	test_grep "FAILED TO STOP: the server is running" said &&
	zk_server stop &&
	zk_server stop | grep "no zookeeper to stop"
EOT

# After a power failure, a process of another user may have the number in the file.
test_expect_success ROOT 'a stale pid file does not keep the server from starting' - <<\EOT
	configure && mkdir "$home/data" && echo $$ >"$home/data/zookeeper_server.pid" &&
	printf '#!/bin/sh\ntest "$1" != --get || exec "%s" "$@"\n' "$builddir/zkfsd" >reader &&
	chmod +x reader &&
	set -- setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=+dac_override \
		--ambient-caps=+dac_override env "ZKFSD=$PWD/reader" "$home/bin/zkServer.sh" &&
	test_status 1 "$@" stop >said &&
	test_grep "may not signal process $$" said &&
	chown 65534 "$home/data/zookeeper_server.pid" &&
	"$@" start >said &&
	test_grep STARTED said
EOT

test_expect_success 'status tells a server without a quorum from one that is not running' - <<\EOT
	free_port && election=$ret_port && free_port &&
	configure initLimit=5 syncLimit=5 admin.enableServer=false \
		"server.1=127.0.0.1:$ret_port:$election" server.2=127.0.0.1:1:2 &&
	mkdir "$home/data" && echo 1 >"$home/data/myid" &&
	test_status 1 zk_server status >said &&
	test_grep "probably not running" said &&
	starts &&
	test_status 1 zk_server status >said &&
	test_grep "running, but not serving: it is waiting for a quorum" said &&
	! grep "not running" said
EOT

test_expect_success 'zkCleanup.sh succeeds without output' - <<\EOT
	"$home/bin/zkCleanup.sh" -n 3 >said 2>&1 &&
	test_cmp /dev/null said
EOT

# limit_with VARIABLE=VALUE...: jute.maxbuffer, as a server would have it.
limit_with () {
	env "$@" "$home/bin/zkfsd" --check "$home/conf/zoo.cfg" | sed -n "s/^jute.maxbuffer=//p"
}

test_expect_success 'the variables that a JVM reads apply, in its order' - <<\EOT
	configure &&
	set -- "JAVA_TOOL_OPTIONS=-Xmx1g -Dother='a b' \"-Djute.maxbuffer=2001\"" &&
	test "$(limit_with "$@")" = 2001 &&
	set -- "$@" JDK_JAVA_OPTIONS=-Djute.maxbuffer=2002 && test "$(limit_with "$@")" = 2002 &&
	set -- "$@" SERVER_JVMFLAGS=-Djute.maxbuffer=2003 && test "$(limit_with "$@")" = 2003 &&
	set -- "$@" _JAVA_OPTIONS=-Djute.maxbuffer=2004 && test "$(limit_with "$@")" = 2004 &&
	test -z "$(limit_with "_JAVA_OPTIONS=-Da='b" 2>err)" &&
	test_grep "_JAVA_OPTIONS: quote: is not closed" err
EOT

test_done
