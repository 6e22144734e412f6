#!/bin/sh
test_description='the commands in zkfsd-operations(7), as they are printed, do what it says'
. "${srcdir:-$(dirname "$0")/..}/t/test-lib.sh"
. "$srcdir/t/lib-ensemble.sh"
. "$srcdir/t/lib-reconfig.sh"
. "$srcdir/t/lib-restore.sh"
test_skip_file_without KAZOO

# example HEADING NUMBER: the commands of that example, one a line, each after its prompt.
example () {
	awk -v heading=".Ss $1" -v wanted="$2" '
		/^\.S[sh] / { is_inside = $0 == heading }
		is_inside && /^\.Bd/ { is_shown = ++number == wanted; next }
		/^\.Ed/ { is_shown = 0 }
		is_shown { if (sub(/\\e$/, "")) printf "%s", $0; else print }
	' "$srcdir/src/man/zkfsd-operations.7" | sed 's/\\e/\\/g'
}

# on N COMMAND: on the machine of member N, where N/bin has the programs that are installed.
on () {
	PATH=$PWD/$1/bin:$PATH ZOOCFGDIR=$PWD/$1 ZOO_LOG_DIR=$PWD/$1 ZOO_LOG_FILE=log \
		timeout 60 sh -ec "$2" </dev/null
}

# follow HEADING [NUMBER]: runs the example, with this test's paths and addresses.
follow () {
	example "$1" "${2:-1}" >commands &&
	test -s commands &&
	while read -r prompt command
	do
		host=${prompt#zk} && host=${host%#} &&
		on "$host" "$(printf '%s\n' "$command" | sed "s,/backup/,$PWD/backup/,
			s,/etc/zkfs,$PWD/$host,; s,/var/lib/zkfs,$PWD/$host/data,g
			s,zk1:2181,$(address_of 1),; s,server.4=zk4[^']*,$(line_of 4),")" || return 1
	done <commands
}

# install ZKFSD N...
install () {
	install_program=$1
	shift
	for install_at
	do
		mkdir -p "$install_at/bin" &&
		cp "$srcdir/scripts/zkServer.sh" "$srcdir/scripts/zkEnv.sh" "$install_at/bin" &&
		ln -sf "$install_program" "$install_at/bin/zkfsd" &&
		ln -sf "$builddir/zkcli" "$install_at/bin/zkcli" || return 1
	done
}

each () {
	each_command=$1
	shift
	for each_at
	do
		on "$each_at" "$each_command" || return 1
	done
}

# all_serve VALUE N...: they are one ensemble, and have that value.
all_serve () {
	all_value=$1
	shift
	wait_for_modes "$@" &&
	all_have /value "$all_value" "$@"
}

lose_disk () {
	on "$1" "zkServer.sh stop" &&
	rm -r "$1/data"
}

# list_in "N..." MEMBER...: these configurations get the lines of these members.
list_in () {
	list_places=$1
	shift
	for list_at in $list_places
	do
		configure "$list_at" "$@" || return 1
	done
}

test_expect_success 'three servers of five machines' '
	client_parts=yes &&
	make_ensemble 5 "DigestAuthenticationProvider.superDigest=$super" &&
	install "$builddir/zkfsd" $members &&
	list_in "1 2 3" 1 2 3 &&
	each "zkServer.sh start" 1 2 3 &&
	wait_for_modes 1 2 3 &&
	zk_at 1 create /value monday
'

test_expect_success 'Back up, and Restore' '
	follow "Back up" &&
	zk_at 1 set /value tuesday &&
	follow Restore &&
	all_serve monday 1 2 3
'

test_expect_success 'Replace a disk' '
	zk_at 3 set /value wednesday &&
	lose_disk 3 &&
	follow "Replace a disk" &&
	all_serve wednesday 1 2 3
'

test_expect_success 'Recover from a lost quorum' '
	on 3 "zkServer.sh stop" &&
	mv 3/data 3/thought-lost &&
	lose_disk 2 &&
	follow "Recover from a lost quorum" &&
	all_serve wednesday 1 2 3
'

test_expect_success 'Two histories' '
	zk_at 1 set /value thursday &&
	lose_disk 3 &&
	mv 3/thought-lost 3/data &&
	on 3 "zkServer.sh start" &&
	wait_for 30 "says 3 \"Two histories\"" &&
	follow "Two histories" 1 &&
	follow "Two histories" 2 &&
	all_serve thursday 1 2 3
'

test_expect_success 'Grow and Shrink by restarts' '
	list_in "$members" $members &&
	follow Grow 2 &&
	all_serve thursday $members &&
	list_in "1 2 3" 1 2 3 &&
	follow Shrink 2 &&
	all_serve thursday 1 2 3
'

test_expect_success 'Grow and Shrink by reconfig' '
	wipe 4 &&
	list_in 4 1 2 3 4 &&
	each "echo reconfigEnabled=true >>\$ZOOCFGDIR/zoo.cfg" 1 2 3 4 &&
	each "zkServer.sh restart" 1 2 3 &&
	wait_for_modes 1 2 3 &&
	follow Grow 1 &&
	all_serve thursday 1 2 3 4 &&
	all_have_voters "1 2 3 4" "1 2 3 4" &&
	follow Shrink 1 &&
	all_serve thursday 1 2 3 &&
	all_have_voters "1 2 3" "1 2 3"
'

previous=$srcdir/build/released/f35e74d/zkfsd

prereq_PREVIOUS () {
	test -x "$previous" || { echo "$previous, which scripts/test builds"; return 1; }
}

runs () {
	test "$(readlink "/proc/$(cat "$1/data/zookeeper_server.pid")/exe")" = "$(readlink -f "$2")"
}

test_expect_success PREVIOUS 'Downgrade, and Upgrade' '
	follow Downgrade 1 &&
	install "$previous" 1 &&
	follow Downgrade 2 &&
	runs 1 "$previous" &&
	zk_at 1 set /value friday &&
	install "$builddir/zkfsd" 1 &&
	follow Upgrade &&
	runs 1 "$builddir/zkfsd" &&
	all_serve friday 1 2 3
'

test_done
