#!/bin/sh
test_description='members that are started at random distances in time serve as soon as a quorum of them is there'
test -z "${TEST_LONG-}" || TEST_TIMEOUT=1800
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

starts=16
test -z "${TEST_LONG-}" || starts=${STARTS:-1000}

# some_ports COUNT: so many, with commas.
some_ports () {
	some_list=
	for _ in $(seq "$1")
	do
		free_port &&
		some_list=${some_list:+$some_list,}$ret_port || return 1
	done
	echo "$some_list"
}

test_expect_success "$starts starts of two of three and of three, new and after kill -9: each serves within two seconds" '
	ports=$(some_ports 9) &&
	"$PYTHON" "$srcdir/t/bench/bench-starts" --starts "$starts" --within 2000 --ports "$ports" \
		--dir "$TEST_WORK"
'

# In a network of its own, where nobody can be asked for the name.
test_expect_success NETNS 'a member whose name has no address is reported by that name' '
	make_ensemble 3 &&
	sed -i "s/^server.2=127.0.0.1/server.2=zk-2.invalid/" 1/zoo.cfg &&
	launch 1 unshare -n sh -c "ip link set lo up && exec \"\$0\" -f 1/zoo.cfg" "$builddir/zkfsd" &&
	wait_for 20 "grep -q \"server 2: its name, zk-2.invalid, can.t be resolved\" 1/log"
'

test_expect_success 'new servers that wait for each other by different configurations say so' '
	stop_server 1 && rm -r 1 2 3 &&
	make_ensemble 5 &&
	sed -i "/^server.[45]/d" 1/zoo.cfg &&
	sed -i "/^server.[35]/d" 2/zoo.cfg &&
	sed -i "/^server.[24]/d" 3/zoo.cfg &&
	for member in 1 2 3
	do
		launch_member zkfsd $member || return 1
	done &&
	for member in 1 2 3
	do
		wait_for 20 "grep \"has a different configuration: server [2-5] is a voter only in\" $member/log" ||
			return 1
	done
'

test_done
