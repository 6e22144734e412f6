#!/bin/sh
test_description='a mount leaves a silent server early only to keep a lock'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE,OPENSSL

# Proxies to one server stand for its ensemble. A holder's mount tries the other servers after 1 s,
# flock -n fails after 3 s, and any mount gives up its server after 4 s.
options=timeout=6,loglevel=debug

# begin NAME COUNT [PORT OPTIONS]: mounts NAME through COUNT proxies. Sets own to the pid of the
# proxy in use, and others to those of the rest.
begin () {
	addresses='' others=''
	for at in $(seq "$2")
	do
		free_port && mkdir "$ret_port" &&
		launch "$ret_port" "$PYTHON" "$srcdir/t/lib/proxy.py" "$ret_port" "${3:-$server_port}" &&
		wait_for 10 "bash -c ': <>/dev/tcp/127.0.0.1/$ret_port'" &&
		others="$others $(cat "$ret_port/pid")" &&
		addresses=${addresses:+$addresses,}127.0.0.1:$ret_port || return 1
	done
	mount_zkfs "$1" "$options${4-}" "$addresses" &&
	test_when_finished "kill -s CONT $others; exec 9>&-; umount_zkfs $1" &&
	address=$(status_of "$1" server) &&
	own=$(cat "${address#*:}/pid") &&
	others=$(echo "$others" | sed "s/ $own\\>//")
}

lock () {
	exec 9>>"$1/lock" && flock 9
}

# waits_as_usual NAME
waits_as_usual () {
	wait_for 20 "grep 'silent for too long' $1.log" &&
	! grep "moving to" "$1.log"
}

has_sessions () {
	answers server mntr "^zk_global_sessions	$1\$"
}

test_expect_success 'a server starts' '
	make_authority && make_certificate server && make_certificate client &&
	free_port && secure_port=$ret_port &&
	start_zkfsd server secureClientPort=$secure_port $(tls_lines)
'

test_expect_success 'a holder moves to the only server that answers, and leaves no session behind' '
	begin holder 4 && lock holder &&
	kill -s STOP ${others% *} && silence $own &&
	flock -n 9 &&
	test_equal 1 "$(grep -c "moving to" holder.log)" &&
	wait_for 3 "has_sessions 1"
'

test_expect_success 'it does so if all servers need TLS' '
	begin secure 2 $secure_port ,tls,ca=$PWD/tls/ca.pem,cert=$PWD/tls/client.pem &&
	lock secure &&
	silence $own &&
	flock -n 9
'

test_expect_success 'after a lost connection, it does not wait for the silent servers that it tries' '
	begin lost 6 && lock lost &&
	kill -s STOP $others && kill -s KILL $own &&
	wait_for 5 "grep \"trying the other\" lost.log" &&
	kill -s CONT ${others##* } &&
	flock -n 9
'

test_expect_success 'it stays during a short pause' '
	begin pause 2 && lock pause &&
	silence $own &&
	test_status 124 timeout 0.4 flock -n 9 &&
	kill -s CONT $own &&
	flock -n 9 &&
	! grep -e "trying the other" -e "is lost" pause.log
'

test_expect_success 'it stays if all servers are slow, even if another one recovers first' '
	begin slow 2 && lock slow &&
	silence $others && silence $own &&
	wait_for 10 "grep \"trying the other\" slow.log" &&
	test_status 124 timeout 0.5 flock -n 9 &&
	kill -s CONT $others $own &&
	flock -n 9 &&
	! grep "is lost" slow.log
'

test_expect_success 'it waits as usual for its only server' '
	begin single 1 && lock single &&
	silence $own &&
	waits_as_usual single &&
	! grep "trying the other" single.log
'

test_expect_success 'a mount that has released one lock and waits for another waits as usual' '
	begin waiter 2 && flock waiter/released true &&
	mount_zkfs direct && exec 9>>direct/wanted && flock 9 &&
	{ flock waiter/wanted true 9>&- & } && waiter=$! &&
	wait_for 10 "test \$($builddir/zkcli -server $server_addr ls /wanted | grep -o __lock__ | wc -l) = 2" &&
	silence $own &&
	waits_as_usual waiter &&
	exec 9>&- && wait $waiter
'

test_done
