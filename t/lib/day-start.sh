# shellcheck shell=sh
# The start of an operator's day (day.sh): its functions, and the README's "Three nodes".

page=zkfsd-operations.7
nodes="zk1 zk2 zk3" secure=--secure

# operate HEADING [NUMBER [HOST]]: runs each command where its prompt says, with HOST for zk1.
operate () {
	example "$1" "${2:-1}" >printed &&
	sed "s/zk1/${3:-zk1}/g; s/ 10m/ ${moment-}/; s,/10m/,/${moment-}/," printed >commands &&
	while read -r prompt command
	do
		case $prompt in
		\$) admin "$command" ;;
		zk?\#) at "${prompt%#}" "$command" ;;
		esac </dev/null || return 1
	done <commands
}

each_node () {
	for node in $nodes
	do
		eval "$1" || return 1
	done
}

# The file acknowledged lists the writes that must survive.
start_writer () {
	touch writing acknowledged &&
	{
		while test -e writing
		do
			name=$(now_ms)
			! admin "zkcli -q ${zkcli_options-} create /writes/$name" || echo "$name" >>acknowledged
			sleep 0.2
		done >/dev/null 2>&1 &
	} &&
	writer=$!
}

stop_writer () {
	rm writing && wait "$writer"
}

status_is_true () {
	admin "zkcli ${zkcli_options-} status" >status &&
	test_grep "^Status: healthy" status &&
	test_equal "$nodes" "$(sed -n 's/.* yes  *in sync .* \(zk.\):2888 .*/\1/p' status | paste -sd ' ')"
}

has_all_writes () {
	name=$1-$(now_ms) &&
	wait_for 60 "at $1 'test -e /zk/.zkfs/status && echo >/zk/writes/$name'" &&
	echo "$name" >>acknowledged &&
	sort -u acknowledged >expected &&
	at "$1" "sync /zk/writes && ls /zk/writes" >found &&
	test_equal "" "$(comm -23 expected found)"
}

# Only the mount's private port is on loopback.
takes_no_plain_text () {
	test_equal "2281 3888 8080" "$(sockets "$1" -l | awk '$4 !~ /^127.0.0.1:/ { print $4 }' |
		sed 's/.*://; /^2888$/d' | sort -u | paste -sd ' ')" &&
	test_status 2 admin "ZKCLI_CONFIG= zkcli -server $1:2281 status" >plain &&
	test_grep "no answer" plain
}

all_is_well () {
	wait_for 60 status_is_true &&
	each_node 'has_all_writes $node && { test -z "$secure" || takes_no_plain_text $node; }'
}

mount_says () {
	at "$1" cat /zk/.zkfs/status | sed -n "s/^$2 //p" | grep .
}

server_is_confined () {
	at "$1" cat "/proc/$(mount_says "$1" replica_pid)/status" >process &&
	uid=$(at "$1" id -u zkfs) &&
	test_grep "^Uid:.$uid.$uid.$uid.$uid$" process &&
	test_equal 3 "$(grep -Ec '^Cap(Prm|Eff|Bnd):.0+$' process)" &&
	{ ! prereq_SYSTEMD || test_grep "^Seccomp:.2" process; }
}

refuses_writes () {
	test_fails_with /zk/lost at "$1" "echo text >/zk/lost" &&
	test_fails_with /zk/lock at "$1" flock /zk/lock true
}

# The connections of the mounts, with their ports.
connections () {
	each_node 'sockets $node -p state established | awk "/\"zkfs\"/ { print \$3, \$4 }" | grep .'
}

# Each mount has returned to its own server, and has one connection. The file "before" lists them.
# In the middle of a move, the only connection is that of the scout (fs/session/home.c).
mounts_are_home () {
	each_node 'mount_says $node server | grep ^127.0.0.1: && mount_says $node state | grep -x CONNECTED' &&
	connections >before && ! grep -v ' 127\.0\.0\.1:' before &&
	test -z "$(cut -d ' ' -f 2 before | uniq -d)"
}

new_disk () {
	at "$1" "zkServer.sh stop && rm -r /var/lib/zkfs && mkdir /var/lib/zkfs"
}

test_expect_success "the README's three nodes form, and the manual has the same commands" - <<\EOT
	make_network &&
	each_node 'provide $node' &&
	sed -n '/^Three nodes/,/^Keep/{ s/ *#.*//; s/^   *//p; }' "$srcdir/README" >three &&
	example "Set up" | tr -d '\t' | test_cmp three - &&
	admin "exec 2>&1; $(cat three)" >out && ! grep "meant for" out &&
	admin "zkcli -q create /writes" &&
	start_writer &&
	all_is_well
EOT

test_expect_success 'zkcli needs no arguments, and no server is root' - <<\EOT
	operate "Check the ensemble" >out &&
	test_grep "^Every member is in sync" out &&
	operate "Find the source of load" >out &&
	test_grep /writes out &&
	each_node 'at $node zkcli status && server_is_confined $node' &&
	at zk2 zkcli -q whoami >out &&
	test_grep CN=client-2 out
EOT
