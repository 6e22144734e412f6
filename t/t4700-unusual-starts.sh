#!/bin/sh
test_description='however it is started, a program works or refuses with the reason'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE

W=$TEST_WORK
PATH=$W/bin:$PATH

# zkfs looks for its server and for zkEnv.sh beside itself.
mkdir bin
cp "$builddir/zkfs" bin
ln -s "$builddir/zkfsd" "$builddir/zkcli" "$srcdir/scripts/zkEnv.sh" bin

# inherit WAY PROGRAM ARGUMENT...: replaces this shell by that program, in a state of t/lib/inherit.py.
inherit () {
	inherit_way=$1 inherit_program=$W/bin/$2
	shift 2
	exec "$PYTHON" -S "$srcdir/t/lib/inherit.py" "$inherit_way" "$inherit_program" "$@"
}

# as_caller COMMAND...: runs a command line in the directory caller. "mount_pids m" lists its processes.
as_caller () (
	{ set +x; } 2>/dev/null
	export TEST_MOUNT="$W/m"
	cd caller && eval "$*"
)

# afresh [LINE...]: removes what the last point left, and writes node/zoo.cfg.
afresh () {
	{ kill_mount m || test -z "$(mount_pids m)"; } &&
	{ ! is_mounted m || fusermount3 -uz m; } &&
	rm -rf caller node m && mkdir caller node m &&
	printf '%s\n' "dataDir=$W/node/data" "clientPort=$port" admin.enableServer=false "$@" >node/zoo.cfg
}

holds_nothing () {
	test -n "$(mount_pids m)" || return 1
	for holder in $(mount_pids m)
	do
		test_equal / "$(readlink "/proc/$holder/cwd")" &&
		test "$(ps -o sid= -p "$holder")" != "$(ps -o sid= -p $$)" &&
		! readlink "/proc/$holder/fd/"* | grep -e "$W/caller" -e "$TEST_STATE/output" || return 1
	done
}

# ends_at_sigterm PID
ends_at_sigterm () {
	kill "$1" && wait_for 20 'test -z "$(mount_pids m)"' && ! is_mounted m
}

has_safe_modes () {
	test_equal '' "$(find node ! -perm -u+rw -o -perm -o+w)"
}

survives_a_restart () {
	echo kept >m/f &&
	kill -s KILL "$(status_of m replica_pid)" &&
	wait_for 20 'test_equal "running 1" "$(status_of m replica) $(status_of m replica_restarts)"' &&
	wait_for 20 'test_equal kept "$(cat m/f)"'
}

test_expect_success 'a server starts' '
	start_zkfsd && free_port && port=$ret_port
'

# ---------------------------------------------------------------- what a process inherits

zkcli_works () {
	as_caller inherit "$1" zkcli -q -server "$server_addr" create "/$1" value &&
	test_equal value "$(zkcli -q -server "$server_addr" get "/$1")"
}

zkfsd_works () {
	as_caller inherit "$1" zkfsd --pid-file "$W/node/pid" "$W/node/zoo.cfg" &&
	holds_nothing && has_safe_modes &&
	zkcli -q -server "127.0.0.1:$port" create /f value &&
	ends_at_sigterm "$(cat node/pid)" &&
	{ as_caller inherit "$1" zkfsd -f "$W/node/zoo.cfg" & } &&
	wait_while_alive $! 20 "four_letter $port srvr | grep Mode:" &&
	test_equal value "$(zkcli -q -server "127.0.0.1:$port" get /f)" &&
	ends_at_sigterm "$(mount_pids m)" && wait $!
}

zkfs_works () {
	as_caller inherit "$1" zkfs "$W/node/zoo.cfg" "$W/m" -o timeout=20 &&
	holds_nothing && has_safe_modes &&
	echo value >m/f && ends_at_sigterm "$(mount_pid m)" &&
	{ as_caller inherit "$1" zkfs -f "$W/node/data/" "$W/m" & } &&
	wait_while_alive $! 20 'test_equal value "$(cat m/f)"' &&
	ends_at_sigterm "$(mount_pid m)" && wait $!
}

for way in \
	closed,0 closed,1 closed,2 closed,12 closed,012 broken_stderr open_files,300 \
	blocked_signals ignored_signals \
	umask,0 umask,777 soft_limit,NOFILE,8 \
	removed_directory empty_environment variable,POSIXLY_CORRECT,1 variable,SHELLOPTS,noexec
do
	for program in zkcli zkfsd zkfs
	do
		test "$program $way" != "zkcli broken_stderr" || continue # it gets SIGPIPE, as cat(1) does
		test_expect_success "$program works with $way" "afresh && ${program}_works $way"
	done
done

test_expect_success 'zkcli does not take a closed standard input for an empty value' '
	test_fails_with "standard input" as_caller inherit closed,0 zkcli -server $server_addr set -i /closed,0 &&
	test_equal value "$(zkcli -q -server $server_addr get /closed,0)"
'

test_expect_success ROOT 'the helper of auto_unmount holds nothing of the caller' '
	afresh && as_caller inherit open_files,1 zkfs -o auto_unmount $server_addr ../m && holds_nothing
'

test_expect_success 'under nohup, a mount in the foreground survives its terminal' '
	afresh &&
	{ as_caller nohup zkfs -f $server_addr ../m 2>nohup.log & } &&
	wait_for 20 "grep \"is mounted\" nohup.log" &&
	kill -s HUP "$(mount_pid m)" && kill -s USR1 "$(mount_pid m)" &&
	wait_for 20 "grep -i \"level.*debug\" nohup.log" &&
	echo value >m/after-hangup
'

test_expect_success 'in the background, SIGHUP ends a plain mount, but no process of a node' '
	afresh && as_caller nohup zkfs $server_addr ../m &&
	kill -s HUP "$(mount_pid m)" && wait_for 20 "! is_mounted m" &&
	afresh && as_caller zkfs ../node/zoo.cfg ../m &&
	kill -s HUP $(mount_pids m) &&
	survives_a_restart && status_of m replica_last_exit | grep "signal 9"
'

test_expect_success STRACE 'SIGTERM ends a mount with status 0 when only its replica has started' '
	afresh &&
	as_caller ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 timeout 20 \
		strace -o trace -P "$W/early.log" -e inject=write:signal=TERM:when=1 \
		zkfs -f ../node/zoo.cfg ../m "2>../early.log" &&
	test_grep "serves clients at" early.log &&
	wait_for 20 "test -z \"\$(mount_pids m)\"" && ! is_mounted m
'

test_expect_success OPENSSL 'a descriptor that the configuration names stays open' '
	make_authority && make_certificate server && free_port &&
	afresh secureClientPort=$ret_port ssl.keyStore.location=/dev/fd/7 ssl.clientAuth=none &&
	as_caller "zkfsd --port-fd 6 ../node/zoo.cfg 7<../tls/server.pem 6>address" &&
	test_grep ":$port" caller/address &&
	cp tls/ca.pem caller &&
	as_caller "{ rm ca.pem && zkfs -o tls,ca=/dev/fd/7 127.0.0.1:$ret_port ../m; } 7<ca.pem" &&
	echo value >m/f
'

# ---------------------------------------------------------------- paths that keep working

while IFS='|' read -r claim command
do
	test_expect_success "$claim" '
		afresh dataDir=../node/data && as_caller "$command" &&
		survives_a_restart && holds_nothing && test -d node/data/zkfs-1 &&
		ends_at_sigterm "$(mount_pid m)"
	'
done <<\EOT
relative paths of a node keep their meaning|zkfs ../node/zoo.cfg ../m
a relative data directory keeps its meaning|zkfs ../node/data/ ../m
the working directory may be removed later|zkfs ../node/zoo.cfg ../m && rmdir ../caller
the working directory may be the mount point|cd ../m && zkfs -o hard ../node/data/ .
java.env runs in the working directory|: >here && echo 'test -e here || exit' >../node/java.env && zkfs ../node/zoo.cfg ../m
java.env may change the directory|echo "cd $W/node" >../node/java.env && cd .. && zkfs node/zoo.cfg m
PATH may lead into the mount|: >../node/java.env && PATH=$W/m/bin:../m/bin:$PATH zkfs -o hard ../node/zoo.cfg ../m
a file that is read once may be hidden|echo digest:a:b >../m/auth && zkfs -o authfile=../m/auth ../node/data/ ../m
a name may begin like the mount point|ln -s node ../m2 && zkfs ../m2/zoo.cfg ../m
EOT

for arguments in '../../node/zoo.cfg' '-f ../../node/zoo.cfg' '-f ../../node/data/'
do
	test_expect_success "a server restarts in a directory that the mount hides: $arguments" '
		afresh dataDir=../../node/data && mkdir m/below && : >m/below/here &&
		echo "test -e here || exit" >node/java.env &&
		{ as_caller "cd ../m/below && zkfs -o hard $arguments .." & } &&
		wait_for 20 "test -e m/.zkfs/status" && survives_a_restart
	'
done

test_expect_success 'a node whose directory was replaced does not restart with an empty tree' '
	afresh dataDir=data && as_caller zkfs ../node/zoo.cfg ../m && echo kept >m/f &&
	silence "$(status_of m replica_pid)" && mv caller node/moved && mkdir -p caller/data &&
	kill -s KILL "$(status_of m replica_pid)" &&
	wait_for 20 "status_of m replica_last_exit | grep \"set an absolute dataDir\"" &&
	test ! -e caller/data/zkfs-1 && echo "dataDir=$W/node/moved/data" >>node/zoo.cfg &&
	wait_for 60 "grep kept m/f"
'

test_expect_success 'zkServer.sh does not mount an empty tree if the directory of a node is gone' '
	afresh "dataDir=${W#/}/node/data" && echo "ZOOPIDFILE=$W/node/pid" >node/java.env &&
	as_caller zkfs "$W/node/zoo.cfg" "$W/m" &&
	bash "$srcdir/scripts/zkServer.sh" stop "$W/node/zoo.cfg" && mv caller node/moved &&
	test_fails_with "set an absolute dataDir" bash "$srcdir/scripts/zkServer.sh" start "$W/node/zoo.cfg" &&
	! is_mounted m
'

test_expect_success 'a server with a final slash gets a warning' '
	afresh && as_caller zkfs 127.0.0.1/app/ ../m 2>err && test_grep "new local data directory" err
'

test_expect_success OPENSSL 'a mount follows a relative link to a renewed certificate' '
	make_certificate old && make_certificate new && free_port &&
	afresh secureClientPort=$ret_port $(tls_lines ssl. server) &&
	ln -s old.pem tls/live.pem &&
	as_caller zkfs -o tls,ca=../tls/ca.pem,cert=../tls/live.pem,acl=world:anyone:r,auth::cdrwa ../node/zoo.cfg ../m &&
	ln -sf new.pem tls/live.pem && survives_a_restart &&
	echo value >m/renewed && zkcli -q -server 127.0.0.1:$port getAcl /renewed >out && test_grep CN=new out
'

# ---------------------------------------------------------------- refusals

# add LINE: to the configuration of the node.
add () {
	echo "$1" >>node/zoo.cfg
}

# kerberos SECTION: writes node/jaas with a keytab in the mount point.
kerberos () {
	printf '[libdefaults]\ndefault_realm = R\n' >node/krb5.conf &&
	echo "$1 { com.sun.security.auth.module.Krb5LoginModule required
		keyTab=\"m/keytab\" principal=\"a/b@R\"; };" >node/jaas
}

files () {
	find caller node m -printf '%p %s %T@ %u %m\n' | sort
}

# is_refused STATUS PATTERN COMMAND: the command says why, prints no secret and leaves nothing.
is_refused () {
	files >before &&
	test_status "$1" as_caller "cd .. && { $3; } >err 2>&1" &&
	test_equal '' "$(mount_pids m)" &&
	test_grep "$2" err && ! grep SECRET err && ! is_mounted m &&
	files >after && test_cmp before after
}

hidden="would be hidden.* $W/m; use another path or another mount point"

# The columns are the file that the message names, a preparation, and the command.
while IFS='|' read -r file preparation command
do
	test_expect_success "a mount does not hide $file: ${preparation:-$command}" '
		afresh && eval "$preparation" && is_refused 2 "$file .*$hidden" "${command:-zkfs node/zoo.cfg m}"
	'
done <<\EOT
the data directory||zkfs m/data/ m
the data directory||zkfs -f m m/
the data directory||cd m && zkfs data/ .
the data directory||zkfs node/new/../../m/data/ m
the data directory|ln -s ../m node/link|zkfs m/data/ node/link
the data directory|ln -s "$W/m/missing" node/link|zkfs node/link/ m
the data directory|ln -s ../node m/link|zkfs m/link/data/ m
the server's data|ln -s ../m node/zkfs-1|zkfs node/ m
the configuration|mv node/zoo.cfg m|zkfs m/zoo.cfg m
the configuration|mv node/zoo.cfg m && ln -s ../m/zoo.cfg node|
the configuration|ln -s ../m/java.env node|
the configuration|add dynamicConfigFile=m/dynamic|
the configuration|ln -s m conf && test_when_finished "rm conf"|
the program|cp -a bin/* m|m/zkfs node/zoo.cfg m
dataDir|add dataDir=m/data|
dataDir|add dataDir=m/data && add runAs=nobody|
dataLogDir|add dataLogDir=m|
the log file||ZOO_LOG_DIR=m/logs zkfs node/zoo.cfg m
the pid file|echo ZOOPIDFILE=m/pid >node/java.env|
the key store|add ssl.keyStore.location=m/key|
the trust store|echo JVMFLAGS=-Dzookeeper.ssl.quorum.trustStore.location=m/ca >node/java.env|
the password file|add ssl.keyStore.passwordPath=m/password|
the JAAS file|add java.security.auth.login.config=file:m/jaas|
the keytab|kerberos Server && add java.security.auth.login.config=node/jaas|
the keytab|kerberos Client|KRB5_CONFIG=node/krb5.conf zkfs -o sasl,jaas=node/jaas $server_addr m
KRB5CCNAME||KRB5CCNAME=FILE:m/tickets zkfs -o sasl $server_addr m
the CA file||zkfs -o tls,ca=m/ca $server_addr m
the CA directory||SSL_CERT_DIR=node:m zkfs -o tls $server_addr m
the certificate|: >m/cert && ln -s ../m/cert node|zkfs -o tls,cert=node/cert $server_addr m
the private key||zkfs -o tls,cert=node/cert,key=m/key $server_addr m
EOT

test_expect_success ROOT,MOUNT_NAMESPACE 'a bind mount leads into the mount only if it is shared' '
	afresh && mkdir -p "a disk/point" alias &&
	mount --bind "a disk" "a disk" && mount --make-shared "a disk" && mount --bind "a disk/point" alias &&
	test_when_finished "umount -R alias; umount -R \"a disk\"" &&
	is_refused 2 "alias/data/ would be hidden" "zkfs alias/data/ \"a disk/point\"" &&
	mount --make-private alias &&
	as_caller "zkfs ../alias/data/ \"../a disk/point\"" &&
	ends_at_sigterm "$(mount_pid m)" && test -d alias/data/zkfs-1
'

# The columns are the exit status, the message, and the command.
while IFS='|' read -r status message command
do
	test_expect_success "the cause is named: $command" 'afresh && is_refused "$status" "$message" "$command"'
done <<\EOT
1|follows auth=.*authfile.*comma|zkfs -o ro,auth=digest:u:SECRET,SECRET $server_addr m
1|follows auth=.*authfile.*comma|zkfs -o auth=digest:u:SECRET,ro,SECRET=SECRET $server_addr m
1|'uid=...' is wrong|zkfs -o auth=digest:u:SECRET,uid=SECRET $server_addr m
1|unknown option 'posx'|zkfs -o auth=digest:u:SECRET -o posx $server_addr m
1|write it as auth=SCHEME|zkfs -o auth=SECRET $server_addr m
1|unknown option 'auht=...'|zkfs -o auht=digest:u:SECRET $server_addr m
1|'timeout=5;auth=...' is wrong|zkfs -o 'timeout=5;auth=digest:u:SECRET' $server_addr m
1|write it as acl=|zkfs -o acl=digest:u:SECRET $server_addr m
1|name of a file|zkfs -o authfile=digest:u:SECRET $server_addr m
1|'-x' is not an option|zkfs -o auth=digest:u:SECRET -xf $server_addr m
1|'--auth=...' is not an option|zkfs --auth=digest:u:SECRET $server_addr m
1|authfile|zkfs u:SECRET@$server_addr m
1|semicolon; separate the servers with commas|zkfs "$server_addr;$server_addr" m
1|semicolon; separate the servers with commas|zkfs "127.0.0.1;127.0.0.2" m
32|write it once, after the last server|zkfs $server_addr/app,$server_addr/app m
1|semicolon; separate the servers with commas|zkcli -server "$server_addr;$server_addr" ls /
1|space; separate the servers with commas|zkcli -server "$server_addr $server_addr" ls /
1|write it once, after the last server|zkcli -server $server_addr/app,$server_addr/app ls /
1|not as a URL|zkcli -server zk://$server_addr ls /
1|authfile|zkcli -server zk://u:SECRET@$server_addr ls /
127|Command not found auth=...|zkcli -server $server_addr auth=digest:u:SECRET ls /
2|unknown option -auth=...|zkcli -auth=digest:u:SECRET ls /
2|name of a file|zkcli -server $server_addr -authfile digest:u:SECRET ls /
1|'--password=...' is not an option|zkfsd --password=SECRET node/zoo.cfg
1|'-D' is not an option|zkfsd -Dzookeeper.ssl.keyStore.password=SECRET node/zoo.cfg
1|too many operands.*'password=...'|zkfsd node/zoo.cfg password=SECRET
1|--log-level takes error, warn|zkfsd --log-level verbose node/zoo.cfg
1|'--pid-file' lacks its value|zkfsd node/zoo.cfg --pid-file
1|'--check=...' takes no value|zkfsd --check=1 node/zoo.cfg
1|Unrecognized option: -auth=...|zkcli -server $server_addr ls / -auth=digest:u:SECRET
1|'u:...': the port|zkcli -server u:SECRET ls /
2|digest:...: No such file|zkcli -client-configuration digest:u:SECRET ls /
1|authfile|zkfs $server_addr/app,auth=digest:u:SECRET m
1|write it as ca=|zkfs -o 'tls,ca=/ca auth=digest:u:SECRET' $server_addr m
1|write it as jaas=|zkfs -o sasl,jaas=u:SECRET $server_addr m
1|--at needs --backup|zkfsd --at 10m node/zoo.cfg
1|8 open files is too low; raise it|inherit hard_limit,NOFILE,8 zkcli -server $server_addr ls /
2|8 open files is too low; raise it|inherit hard_limit,NOFILE,8 zkfsd node/zoo.cfg
32|8 open files is too low; raise it|inherit hard_limit,NOFILE,8 zkfs node/zoo.cfg m
2|limited to 100000 bytes.*ulimit -f|inherit soft_limit,FSIZE,100000 zkfsd node/zoo.cfg
2|limited to 100000 bytes.*ulimit -f|inherit soft_limit,FSIZE,100000 zkfs node/zoo.cfg m
2|working directory was removed.*absolute path|inherit removed_directory zkfsd --embedded ../node/data
2|working directory was removed.*absolute path|inherit removed_directory zkfs ../node/data/ $W/m
EOT

# The leak checker needs a thread of its own.
test_expect_success ROOT,OWN_MEMORY 'a daemon that cannot start its threads says so' '
	afresh &&
	limited="setpriv --reuid=64123 --inh-caps=+dac_override --ambient-caps=+dac_override prlimit --nproc=3" &&
	is_refused 2 "threads can be started.*ulimit -u" "$limited bin/zkfsd node/zoo.cfg" &&
	is_refused 32 "threads can be started.*ulimit -u" "$limited bin/zkfs $server_addr m"
'

test_expect_success 'a chroot that has a comma still works' '
	afresh && zkcli -q -server $server_addr create /a,b &&
	test_equal "[]" "$(as_caller zkcli -q -server $server_addr/a,b ls / "2>&1")" &&
	as_caller zkfs $server_addr/a,b ../m && echo value >m/f
'

test_done
