#!/bin/sh
test_description="clientGroup admits only root, the server's user and the members of a group"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

prereq_SETPRIV () { needs_program setpriv; }
prereq_CURL () { needs_program curl; }

test_skip_file_without ROOT,SETPRIV,CURL,MOUNT_NAMESPACE,TMPFS

member=7001 primary=7002 outsider=7003 unnamed=7004

# The test's own directory may be closed to other users, so they run in /mnt.
as_user () (
	uid=$1 && shift && cd /mnt &&
	HOME=/mnt timeout 30 setpriv --reuid "$uid" --regid "$uid" --clear-groups "$@"
)

# reads UID [HOST]: that user gets the value of /secret.
reads () {
	as_user "$1" ./zkcli -q -timeout 1000 -server "${2-127.0.0.1}:$port" get /secret >out &&
	test_grep marker out
}

# asks UID: that user gets an answer to a four-letter word.
asks () {
	test imok = "$(as_user "$1" bash -c \
		'exec 3<>"/dev/tcp/127.0.0.1/$0" && printf ruok >&3 && cat <&3' "$port")"
}

# sees UID PATH TEXT
sees () {
	as_user "$1" curl -sS --noproxy '*' "http://127.0.0.1:$http_port$2" >out && grep -q "$3" out
}

set_members () {
	printf 'root:x:0:\nzkfs:x:7000:%s\n' "$1" >/etc/group
}

# configure [LINE...]: the server has the access lines of a new package.
configure () {
	free_port && http_port=$ret_port &&
	write_zoo_cfg server "admin.serverPort=$http_port" "$@" \
		"$(grep '^clientGroup=' "$srcdir/scripts/debian/zoo.cfg")" &&
	sed -i /admin.enableServer/d server/zoo.cfg &&
	port=$(cat server/port)
}

test_expect_success 'a group that does not exist stops the start' '
	mount -n -t tmpfs -o mode=755 none /mnt && cp "$builddir/zkcli" /mnt &&
	echo root:x:0: >/mnt/group &&
	cat >/mnt/passwd <<-EOF &&
		root:x:0:0::/root:/bin/sh
		member:x:$member:$member::/:/bin/sh
		primary:x:$primary:7000::/:/bin/sh
		outsider:x:$outsider:$outsider::/:/bin/sh
	EOF
	mount -n --bind /mnt/group /etc/group && mount -n --bind /mnt/passwd /etc/passwd &&
	configure &&
	refused 2 "clientGroup: there is no group .zkfs." "$builddir/zkfsd" --check server/zoo.cfg
'

test_expect_success 'root and the members are served' '
	set_members member && start_zkfsd server &&
	"$builddir/zkcli" -q -server "127.0.0.1:$port" create /secret marker &&
	for uid in 0 $member $primary
	do
		reads "$uid" && asks "$uid" || return 1
	done
'

test_expect_success 'other users get nothing, and the log names them' '
	! asks $outsider &&
	test_grep "refused: user $outsider is not in the group zkfs" server/log &&
	! reads $unnamed && ! reads $outsider 2>err && test_grep "its log may say why" err
'

test_expect_success 'other users see the health over HTTP, but no names or settings' '
	sees 0 /tree secret && sees $member /tree secret &&
	sees $member /commands/conf client_port &&
	sees $outsider /metrics znode_count &&
	! sees $outsider /tree secret &&
	! sees $outsider /commands/conf client_port
'

test_expect_success 'the group cannot read the files, which would bypass ACLs' '
	test -d server/data/zkfs-1 && test_equal "" "$(find server/data/zkfs-1 -perm /077)"
'

test_expect_success 'a change of the group applies to the next connection' '
	set_members outsider && reads $outsider && ! asks $member && set_members member
'

test_expect_success 'members and outsiders who connect at once each get their own answer' '
	for uid in $member $outsider $primary $unnamed
	do
		for _ in $(seq 30); do asks "$uid" && echo "$uid"; done >"served.$uid" 2>/dev/null &
		askers="${askers-} $!"
	done &&
	{ wait $askers || :; } &&
	test_equal "30 $member 30 $primary" "$(cat served.* | uniq -c | xargs)"
'

test_expect_success 'a user database that hangs delays no other client' '
	mkfifo /mnt/hanging && mount -n --bind /mnt/hanging /etc/passwd &&
	{ "$PYTHON" -c "
import os, socket
os.setuid($member)
with socket.create_connection((\"127.0.0.1\", $port), 30) as server:
    server.sendall(b\"ruok\")
    print(server.recv(4).decode())" >late & } &&
	asker=$! &&
	wait_for 20 "grep -qs \"fifo_open\|wait_for_partner\" /proc/$(cat server/pid)/task/*/wchan" &&
	test_equal imok "$(four_letter "$port" ruok)" &&
	test ! -s late &&
	umount -n -l /etc/passwd && : >/mnt/hanging &&
	{ wait $asker || :; } && wait_for 20 "asks $member"
'

test_expect_success IPV6 'the user is also known over IPv6' '
	reads 0 "[::1]" && reads $member "[::1]" && ! reads $outsider "[::1]"
'

test_expect_success 'a client whose user is unknown is refused, like one on another machine' '
	stop_zkfsd server && start_zkfsd server && silence "$(cat server/pid)" &&
	bash -c "printf ruok >/dev/tcp/127.0.0.1/$port" &&
	kill -CONT "$(cat server/pid)" &&
	wait_for 20 "grep \"no known user of this machine\" server/log"
'

test_expect_success OPENSSL 'a certificate does not replace the group' '
	stop_zkfsd server &&
	make_authority && make_certificate server && make_certificate app &&
	install -m 644 tls/ca.pem tls/app.pem /mnt &&
	printf "zookeeper.%s\n" client.secure=true ssl.keyStore.location=/mnt/app.pem \
		ssl.trustStore.location=/mnt/ca.pem >/mnt/tls.properties &&
	configure client.portUnification=true "$(tls_lines)" && start_zkfsd server &&
	(
		export ZKCLI_CONFIG=/mnt/tls.properties &&
		reads 0 && reads $member && ! reads $outsider
	)
'

test_expect_success STRACE 'the user is also known where netlink is forbidden' '
	stop_zkfsd server && configure && prepare_server server &&
	launch server strace -D -f -qq -o denied --seccomp-bpf -e trace=sendto \
		-e inject=sendto:error=EPERM "$builddir/zkfsd" -f server/zoo.cfg &&
	wait_for 20 "reads $member" && ! asks $outsider &&
	test_grep "nlmsg_len.*INJECTED" denied &&
	if prereq_IPV6; then reads $member "[::1]"; fi
'

test_done
