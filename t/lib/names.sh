# shellcheck shell=sh
# Tests of host names. A file that sources this BEFORE test-lib.sh runs in a network namespace and a
# mount namespace of its own, with its own name server (name-server.py). It then says
#
#	test_skip_file_without OWN_NAMES
#
# and calls start_names in its first body.

if test -n "${TEST_INNER-}" && test -z "${TEST_OWN_NAMES-}" && unshare -n -m true 2>/dev/null
then
	TEST_OWN_NAMES=1 exec unshare -n -m sh "$0"
fi

prereq_OWN_NAMES () {
	prereq_NETNS || return 1
	test -n "${TEST_OWN_NAMES-}" || { echo "no mount namespaces"; return 1; }
	test -e /etc/resolv.conf || { echo "no /etc/resolv.conf to mount over"; return 1; }
}

# start_names: from now on only the test's name server is asked. It knows no name yet.
start_names () {
	mkdir dns &&
	: >dns/zone &&
	dns_is up &&
	echo "127.0.0.1 localhost" >dns/hosts &&
	echo "hosts: files dns" >dns/nsswitch.conf &&
	printf '%s\n' "nameserver 127.0.0.1" "search ." "options timeout:30 attempts:1" \
		>dns/resolv.conf &&
	for names_file in hosts nsswitch.conf resolv.conf
	do
		! test -e "/etc/$names_file" ||
		mount -n --bind "dns/$names_file" "/etc/$names_file" || return 1
	done &&
	ip link set lo up &&
	launch dns "$PYTHON" "$srcdir/t/lib/name-server.py" "$TEST_WORK/dns" &&
	wait_for 20 "test -e dns/ready"
}

# dns_is up|failing|silent|SECONDS: how the name server answers; SECONDS is a delay.
dns_is () {
	echo "$1" >dns/mode.new && mv dns/mode.new dns/mode
}

# set_name NAME [ADDRESS...]: these are all addresses of NAME; without any it does not exist.
set_name () {
	set_owner=$1
	shift
	{
		awk -v owner="$set_owner" '$1 != owner' dns/zone &&
		for set_address
		do
			echo "$set_owner $set_address"
		done
	} >dns/zone.new &&
	mv dns/zone.new dns/zone
}

# has_answers PID: waits until that process is looking no name up.
has_answers () {
	wait_for 20 "! grep -sx lookup /proc/$1/task/*/comm | grep ."
}

# name_members [SUFFIX]: in all configurations, member N is zkN.test instead of 127.0.0.1.
name_members () {
	for name_at in $members
	do
		sed -i "s/^server\.\([0-9]*\)=127\.0\.0\.1:/server.\1=zk\1.test${1-}:/" \
			"$name_at/zoo.cfg" servers.cfg || return 1
	done
}
