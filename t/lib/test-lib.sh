# shellcheck shell=sh
# The shell tests' harness.  A test file is
#
#	#!/bin/sh
#	test_description='what this file is about'
#	. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
#	test_on_both_servers			# or not
#
#	test_expect_success 'the claim' '
#		first step &&
#		second step
#	'
#	test_done
#
# and prints TAP.  The claim is a sentence that can turn out false; the body
# is its proof, chained with &&, run by the file's own shell in a directory of
# its own, with a trace that is shown when it fails.
#
# A test file runs in two halves.  The outer half (this file's last part)
# starts the file again as the inner half, with a deadline, once or once a
# server, and sweeps up behind it: it unmounts what is mounted below the
# test's directory and ends the processes that carry the test's mark in their
# environment, and nothing else.  So a test that hangs, or dies, leaves
# nothing behind, and no test needs to clean up after itself: network namespaces
# named $TEST_NETNS-... go, too. As root, both halves run in a mount namespace of
# their own.
#
# Options of a test file: -v shows everything as it runs, -i stops at the first
# failure, -k keeps the directory, -s NAME takes only that server.
# Environment: srcdir and builddir (make check sets both), TEST_TIMEOUT (seconds
# for a file and server), TEST_PORT_BASE (the first of its ports), TEST_LONG (the long
# forms of tests that have one), TEST_SKIP (files and points to leave out: "t4100 t3250.7"),
# TEST_SERVERS (as -s, for every file that runs on both servers).

LC_ALL=C
TZ=UTC
export LC_ALL TZ
# Mounts check their invariants after each request (fs/check.h).
export ZKFS_CHECK=1
# zkcli must not find this machine's servers or logins.
export ZKCLI_CONFIG='' ZKCLI_AUTH=''
: "${srcdir:=$(cd "$(dirname "$0")/.." && pwd)}"
: "${builddir:=$PWD}"
# scripts/python makes this environment, which has kazoo.
PATH=$srcdir/build/python/bin:$PATH
: "${PYTHON:=$(command -v python3)}"
export srcdir builddir PYTHON
# The source tree may be read-only, and must stay clean.
export PYTHONDONTWRITEBYTECODE=1

# The ports of a file.
TEST_PORTS=50

# shellcheck source=t/lib/failure.sh
. "$srcdir/t/lib/failure.sh"

# ---------------------------------------------------------------- for bodies

# wait_for SECONDS CONDITION: evaluates CONDITION until it is true; if it never is, its last
# output is shown, and the status is 124.
wait_for () {
	case $- in *x*) { set +x; } 2>/dev/null; wait_trace=1 ;; *) wait_trace= ;; esac
	wait_until=$(($(now_ms) + $1 * 1000))
	wait_result=0
	wait_tries=0
	until eval "$2" >"$TEST_STATE/waited" 2>&1
	do
		note_crashes_in "$TEST_STATE/waited"
		if test "$(now_ms)" -ge "$wait_until"
		then
			tail -n 10 "$TEST_STATE/waited" | awk 1 >&2
			echo "waited $1 seconds in vain for: $2" >&2
			wait_result=$DEADLINE_MISSED
			break
		fi
		# Each try starts several processes, so a long wait tries less often.
		wait_tries=$((wait_tries + 1))
		if test "$wait_tries" -le 10; then sleep 0.05; else sleep 0.1; fi
	done
	note_crashes_in "$TEST_STATE/waited"
	test -z "$wait_trace" || set -x
	return "$wait_result"
}

# now_ms: milliseconds of a clock that nobody sets.
now_ms () {
	read -r now_up _ </proc/uptime &&
	echo "${now_up%.*}${now_up#*.}0"
}

# test_took_less_than MILLISECONDS BEGUN: a deadline for the steps since now_ms printed BEGUN.
test_took_less_than () {
	took_ms=$(($(now_ms) - $2))
	test "$took_ms" -lt "$1" && return 0
	echo "took $took_ms ms, and the limit is $1 ms" >&2
	return "$DEADLINE_MISSED"
}

# test_fails_with TEXT COMMAND...: it fails, not by a signal, and its stderr has TEXT.
test_fails_with () {
	fails_text=$1
	shift
	fails_status=0
	"$@" 2>"$TEST_STATE/stderr" || fails_status=$?
	cat "$TEST_STATE/stderr" >&2
	if test "$fails_status" = 0 || test "$fails_status" -gt 125
	then
		echo "expected a failure, not status $fails_status: $*" >&2
		return 1
	fi
	grep -qF -e "$fails_text" "$TEST_STATE/stderr" && return 0
	echo "expected '$fails_text' on stderr: $*" >&2
	return $((fails_status == DEADLINE_MISSED ? DEADLINE_MISSED : 1))
}

# test_status N COMMAND...: it exits with status N.
test_status () {
	status_expected=$1
	shift
	status_actual=0
	"$@" || status_actual=$?
	test "$status_actual" = "$status_expected" && return 0
	echo "expected status $status_expected, got $status_actual: $*" >&2
	return $((status_actual == DEADLINE_MISSED ? DEADLINE_MISSED : 1))
}

# test_cmp EXPECTED ACTUAL
test_cmp () {
	diff -u "$1" "$2" >&2
}

# test_equal EXPECTED ACTUAL: two strings.
test_equal () {
	test "$1" = "$2" && return 0
	printf 'expected: %s\ngot:      %s\n' "$1" "$2" >&2
	return 1
}

# test_grep PATTERN FILE: shows the file where the pattern isn't.
test_grep () {
	grep -q -e "$1" "$2" && return 0
	awk 1 <"$2" >&2
	echo "no line matches '$1' in $2" >&2
	return 1
}

# seeded_bytes COUNT: random bytes, the same in every run.
seeded_bytes () {
	"$PYTHON" -c "import random, sys; sys.stdout.buffer.write(random.Random(1).randbytes($1))"
}

# test_when_finished COMMAND: runs after this body, failed or not; the last one first.
test_when_finished () {
	test_cleanup="$1
$test_cleanup"
}

# free_port: sets ret_port to a port that nothing listens on, not given out before, of
# the block that only this test file has. Connections of the file that had the block
# before may be in TIME_WAIT still, so a listener needs SO_REUSEADDR.
free_port () {
	read -r port_first ret_port <"$TEST_STATE/ports" || return 1
	while grep -qi ":$(printf %04x "$ret_port") [0-9A-F]*:0000 0A" /proc/net/tcp /proc/net/tcp6
	do
		ret_port=$((ret_port + 1))
	done
	test "$ret_port" -lt $((port_first + TEST_PORTS)) || {
		echo "the file's $TEST_PORTS ports from $port_first on are given out or taken" >&2
		return 1
	}
	echo "$port_first $((ret_port + 1))" >"$TEST_STATE/ports"
}

# ---------------------------------------------------------------- claims

# test_expect_success [PREREQ[,PREREQ...]] CLAIM BODY
# A BODY of - is read from stdin: a here document can hold single quotes.
test_expect_success () {
	missing_reason=
	if test $# = 3
	then
		test_missing "$1" || :
		shift
	fi
	test_body=$2
	test "$test_body" != - || test_body=$(cat)
	test_count=$((test_count + 1))
	test_claim="$test_count - ${TEST_SERVER:+$TEST_SERVER: }$1"
	echo "$test_claim" >"$TEST_STATE/claim"
	! test_is_skipped ".$test_count" || missing_reason=TEST_SKIP
	if test -n "$missing_reason"
	then
		echo "ok $test_claim # SKIP $missing_reason"
	elif test_run_body "$test_body"
	then
		echo "ok $test_claim"
	else
		echo "not ok $test_claim"
		printf '#: reason: %s\n' "$body_reason"
		echo "$test_claim" >>"$TEST_STATE/failed"
		printf '%s\n' "$test_body" | sed 's/^/#| /'
		tail -n 150 "$TEST_STATE/output" | cut -c 1-500 | sed 's/^/# /'
		test_show_logs
	fi
	test_point_is_out
}

# test_logs: the paths of the logs that the programs under test have written.
test_logs () {
	for log in "$TEST_WORK"/*.log "$TEST_WORK"/*/log
	do
		# Not into a mount, which may be dead.
		test "${log%/log}" = "$log" || ! grep -qF " ${log%/log} " /proc/self/mountinfo || continue
		test ! -f "$log" || test ! -s "$log" || echo "$log"
	done
}

# What the programs under test have said lately.
test_show_logs () {
	test_logs | while read -r log
	do
		echo "# --- ${log#"$TEST_WORK/"}"
		tail -n 30 "$log" | cut -c 1-300 | sed 's/^/# /'
	done
}

# The outer half goes on counting from here, whatever becomes of this one.
test_point_is_out () {
	echo "$test_count" >"$TEST_STATE/count"
	note_crashes_in "$TEST_STATE/output"
	note_crashes_in "$TEST_WORK/err" # where tests send the standard error of an expected failure
	rm -f "$TEST_STATE/claim" "$TEST_STATE/output"
	test ! -e "$TEST_STATE/late" || test_done
	case $TEST_FLAGS in
	*i*) test ! -e "$TEST_STATE/failed" || test_done ;;
	esac
}

# An && forgotten would hide a failure: prefixed with a command that fails in its
# own way, a body that is chained throughout does nothing at all.
test_run_body () {
	test_cleanup=
	case $TEST_FLAGS in
	*v*) echo "# --- $1" | sed '2,$s/^/# /' >&2; exec 5>&2 ;;
	*) exec 5>"$TEST_STATE/output" ;;
	esac
	body_status=0
	eval "(exit 117) && $1" >&5 2>&1 </dev/null || body_status=$?
	if test "$body_status" != 117
	then
		body_reason="the body is not one chain of &&"
		return 1
	fi
	body_reason=
	test_eval "$1" || test_note_failure $?
	test_eval "$test_cleanup" || test_note_failure $?
	cd "$TEST_WORK" || exit 1
	test -z "$body_reason"
}

# test_note_failure STATUS: the first failure of a point, in its body or its cleanup, is its reason.
test_note_failure () {
	test -z "$body_reason" || return 0
	body_reason=$(failure_reason)
	if missed_deadline "$1"
	then
		body_reason="a deadline passed: $body_reason"
		note_missed_deadline
	else
		test_forbid_second_try "a point failed for another reason than a deadline"
	fi
}

test_eval () {
	{
		test_eval_alone "$1"
		{ eval_status=$?; set +x; } 2>/dev/null
	} >&5 2>&1 </dev/null
	return "$eval_status"
}

# A body may return, and returns from here.
test_eval_alone () {
	eval "set -x
$1"
}

# test_missing PREREQ,PREREQ...: true, with missing_reason set, if one is missing.
# A prerequisite X is a function prereq_X that prints what is missing and fails.
test_missing () {
	for prereq in $(echo "$1" | tr , ' ')
	do
		missing_reason=$("prereq_$prereq") || { : "${missing_reason:=no $prereq}"; return 0; }
		missing_reason=
	done
	return 1
}

# test_is_skipped [.POINT]: TEST_SKIP names this file, or that point of it.
test_is_skipped () {
	skipped_file=${0##*/}
	case " ${TEST_SKIP-} " in
	*" ${skipped_file%%[-.]*}${1-} "*) ;;
	*) return 1 ;;
	esac
}

# test_skip_file_without PREREQ,...: the rest of the file (on this server) is one skipped point.
test_skip_file_without () {
	test_missing "$1" || return 0
	test_count=$((test_count + 1))
	echo "ok $test_count - ${TEST_SERVER:+$TEST_SERVER: }$test_description # SKIP $missing_reason"
	test_point_is_out
	test_done
}

# test_on_both_servers: the file is run once on zkfsd and once on Apache's server;
# TEST_SERVER, start_server and stop_server say and do the right one.
test_on_both_servers () {
	test_on zkfsd apache
}

# test_on SERVER...: as that.
test_on () {
	if test -z "$TEST_SERVER"
	then
		echo "$*" >"$TEST_STATE/servers"
		exit 0
	fi
	case $TEST_SERVER in
	apache) test_skip_file_without APACHE ;;
	esac
}

test_done () {
	: >"$TEST_STATE/finished"
	exit 0
}

needs_program () {
	command -v "$1" >/dev/null || { echo "no $1"; return 1; }
}

# needs_network_feature NAME IP-ARGUMENT...: that command of ip works in a new network namespace.
needs_network_feature () {
	feature_name=$1
	shift
	prereq_NETNS || return 1
	unshare -n ip "$@" 2>/dev/null || { echo "the kernel has no $feature_name"; return 1; }
}

prereq_FUSE () {
	! grep -qs "^HAVE_FUSE_TRUE=.#" "$builddir/config.log" || { echo "built without the mount"; return 1; }
	(: <>/dev/fuse) 2>/dev/null || { echo "no access to /dev/fuse"; return 1; }
	needs_program fusermount3
}

prereq_ROOT () {
	test "$(id -u)" = 0 || { echo "not root"; return 1; }
}

prereq_BIRTH_TIME () {
	test "$(stat -c %W .)" != 0 || { echo 'the file system has no birth times'; return 1; }
}

prereq_OVERLAY () {
	unshare -m sh -ec 'mount -t tmpfs none "$0"; cd "$0"; mkdir upper work root
		mount -t overlay -o lowerdir=/,upperdir=upper,workdir=work none root' "$TEST_WORK" 2>/dev/null ||
		{ echo "no overlay file system"; return 1; }
}

prereq_APACHE () {
	needs_program java || return 1
	test -r /usr/share/java/zookeeper.jar || { echo "no Debian package zookeeper"; return 1; }
}

# test_with_recent_apache: from here on, Apache's server and the prerequisite APACHE mean 3.9.3 or
# later (scripts/apache), or the series in TEST_APACHE. With TEST_REQUIRE_APACHE, the file fails if
# there is none.
test_with_recent_apache () {
	export APACHE_CLASSPATH
	if APACHE_CLASSPATH=$("$srcdir/scripts/apache" classpath "${TEST_APACHE-}" 2>"$TEST_STATE/no-apache")
	then
		prereq_APACHE () { :; }
		return
	fi
	APACHE_CLASSPATH=/nonexistent
	prereq_APACHE () { cat "$TEST_STATE/no-apache"; return 1; }
	test -z "${TEST_REQUIRE_APACHE-}" ||
		test_expect_success 'there is a recent Apache ZooKeeper' prereq_APACHE
}

prereq_KAZOO () {
	"$PYTHON" -c 'import kazoo' 2>/dev/null || { echo "no kazoo; run scripts/python"; return 1; }
}

prereq_INOTIFYWAIT () { needs_program inotifywait; }
prereq_XATTR () { needs_program getfattr && needs_program setfattr; }
prereq_RSYNC () { needs_program rsync; }
prereq_BORG () { needs_program borg; }
prereq_VIM () { needs_program vim.tiny; }
prereq_STRACE () { needs_program strace; }
prereq_MOUNT_NAMESPACE () {
	unshare -m true 2>/dev/null || { echo "no mount namespaces"; return 1; }
}
prereq_NETNS () {
	prereq_ROOT && needs_program ip || return 1
	unshare -n true 2>/dev/null || { echo "no network namespaces"; return 1; }
}
prereq_VETH () { needs_network_feature "veth devices" link add near type veth peer name far; }
prereq_BRIDGE () { needs_network_feature bridges link add hub type bridge; }
prereq_IP_RULES () { needs_network_feature "routing rules" rule add ipproto tcp dport 1 blackhole; }
prereq_IPV6 () {
	grep -qs '^0*1 .* lo$' /proc/net/if_inet6 || { echo "no IPv6 on loopback"; return 1; }
}
prereq_LOOP () {
	needs_program fsfreeze && needs_program mkfs.ext4 || return 1
	losetup --find >/dev/null 2>&1 || { echo "no loop device"; return 1; }
}
prereq_TMPFS () {
	unshare -m mount -n -t tmpfs none "$TEST_WORK" 2>/dev/null ||
		{ echo "no permission to mount a tmpfs"; return 1; }
}
prereq_LONG () { test -n "${TEST_LONG-}" || { echo "only with TEST_LONG=1"; return 1; }; }

# ---------------------------------------------------------------- the inner half

if test -n "${TEST_INNER-}"
then
	unset TEST_INNER
	trap '{ set +x; } 2>/dev/null; note_jobs' EXIT
	trap 'exit 129' HUP
	test_count=$(cat "$TEST_STATE/count")
	# shellcheck source=t/lib/zkfs.sh
	. "$srcdir/t/lib/zkfs.sh"
	cd "$TEST_WORK" || exit 1
	return 0
fi

# ---------------------------------------------------------------- the outer half

# A new mount namespace has a copy of each mount, and zkfs ends only when its last copy is gone. So
# each file keeps its mounts where other files cannot copy them, and drops the copies that it got.
if test "${TEST_NAMESPACE_OWNER-}" = $$
then
	grep ' - fuse\.zkfs ' /proc/self/mountinfo | cut -d ' ' -f 5 | sed 's/\\/\\0/g' |
	while read -r copy
	do
		umount -c -l -n "$(printf %b "$copy")" 2>/dev/null
	done
	unset TEST_NAMESPACE_OWNER
elif prereq_MOUNT_NAMESPACE >/dev/null
then
	TEST_NAMESPACE_OWNER=$$ exec unshare -m --propagation private sh "$0" "$@"
fi

# Processes of this test: those that were started with its mark.
test_processes () {
	grep -lzsx "TEST_STATE=$TEST_STATE" /proc/[0-9]*/environ |
		cut -d / -f 3 | grep -vx "$$" || :
}

# Mounts of this test, the innermost first.
test_mounts () {
	while read -r _ _ mount_device _ mount_point _
	do
		case $mount_point in
		"$TEST_STATE"/*) echo "$mount_device $mount_point" ;;
		esac
	done </proc/self/mountinfo | sort -r -k 2
}

test_unmount_all () {
	test_mounts | while read -r mount_device mount_point
	do
		case $mount_device in
		7:*) fsfreeze -u "$mount_point" ;; # a loop device, which a test may have frozen
		esac
		umount "$mount_point" || fusermount3 -u "$mount_point" || {
			abort=/sys/fs/fuse/connections/${mount_device#*:}/abort
			test ! -e "$abort" || echo 1 >"$abort"
			umount -l "$mount_point" || fusermount3 -uz "$mount_point"
		}
	done >/dev/null 2>&1
}

# Network namespaces have names of this test file's.
test_remove_namespaces () {
	for sweep_space in $(ip netns list 2>/dev/null | cut -d ' ' -f 1 | grep "^$TEST_NETNS-")
	do
		ip netns del "$sweep_space"
	done
}

test_sweep () {
	test_unmount_all
	for sweep_signal in TERM KILL
	do
		# A stopped process gets its TERM only when it goes on.
		for sweep_pid in $(test_processes)
		do
			kill -s "$sweep_signal" "$sweep_pid" && kill -s CONT "$sweep_pid"
		done 2>/dev/null
		wait_for 5 'test -z "$(test_processes)"' 2>/dev/null && break
	done
	test_unmount_all
	test_remove_namespaces
}

# Blocks of ports, below the kernel's own range: a server that is down for a moment must find its
# port free again, so no other file may have it. This shell holds the block's lock to its end.
test_take_ports () {
	port_locks=${TMPDIR:-/tmp}/zkfs-test-ports.$(id -u)
	port_blocks=$((20000 / TEST_PORTS))
	port_first=${TEST_PORT_BASE-}
	port_try=0
	mkdir -p "$port_locks"
	while test -z "$port_first"
	do
		test "$port_try" -lt "$port_blocks" || {
			echo "Bail out! no block of ports is free: the locks in $port_locks are all held"
			exit 1
		}
		port_block=$((($$ + port_try) % port_blocks))
		port_try=$((port_try + 1))
		exec 8>"$port_locks/$port_block"
		flock -n 8 && port_first=$((10000 + port_block * TEST_PORTS))
	done
	echo "$port_first $port_first" >"$TEST_STATE/ports"
}

# test_outer_failure CLAIM REASON: a point that the outer half finds failed.
test_outer_failure () {
	test_count=$(($(cat "$TEST_STATE/count") + 1))
	echo "$test_count" >"$TEST_STATE/count"
	echo "not ok $test_count - ${TEST_SERVER:+$TEST_SERVER: }$1" | tee -a "$TEST_STATE/failed"
	printf '#: reason: %s\n' "$2"
}

# test_run_inner SERVER
test_run_inner () {
	TEST_SERVER=$1
	TEST_WORK=$TEST_STATE/work${1:+-$1}
	mkdir "$TEST_WORK" || exit 1
	rm -f "$TEST_STATE/finished" "$TEST_STATE/jobs"
	set -- sh "$test_file"
	! command -v "$PYTHON" >/dev/null || set -- "$PYTHON" -S "$srcdir/t/lib/reaper.py" "$TEST_STATE/crashes" "$@"
	# In the background, so that a signal reaches this shell at once; which
	# would make the tests ignore SIGINT. The deadline sends SIGHUP, because a shell
	# that traps SIGTERM may lose one that is sent to a job that it has just forked.
	env --default-signal=HUP,INT,QUIT \
		TEST_INNER=1 TEST_STATE="$TEST_STATE" TEST_WORK="$TEST_WORK" \
		TEST_SERVER="$TEST_SERVER" TEST_FLAGS="$TEST_FLAGS" TEST_NETNS="$TEST_NETNS" \
		ASAN_OPTIONS="${ASAN_OPTIONS:+$ASAN_OPTIONS:}log_path=$TEST_STATE/sanitizer" \
		UBSAN_OPTIONS="${UBSAN_OPTIONS:+$UBSAN_OPTIONS:}log_path=$TEST_STATE/sanitizer" \
		TSAN_OPTIONS="${TSAN_OPTIONS:+$TSAN_OPTIONS:}log_path=$TEST_STATE/sanitizer" \
		timeout -s HUP -k 10 "${TEST_TIMEOUT:-300}" "$@" 8>&- &
	inner_status=0
	wait $! || inner_status=$?
	test_sweep
	test ! -e "$TEST_STATE/servers" || test -n "$TEST_SERVER" || return 0
	test -e "$TEST_STATE/finished" || test_ended_early
	test_report_crashes
	for report in "$TEST_STATE"/sanitizer.*
	do
		test -e "$report" || continue
		test_outer_failure 'no sanitizer has anything to report' \
			"$(grep -E -m 1 'Sanitizer|runtime error' "$report")"
		head -n 60 "$report" | sed 's/^/# /'
		rm "$report"
	done
}

test_report_crashes () {
	test_logs | while read -r log
	do
		note_crashes_in "$log"
	done
	test -s "$TEST_STATE/crashes" || return 0
	test_outer_failure 'no program crashes' "$(tail -n 1 "$TEST_STATE/crashes")"
	head -n 20 "$TEST_STATE/crashes" | sed 's/^/# /'
	test_show_logs
	rm "$TEST_STATE/crashes"
}

test_ended_early () {
	early_reason="it ended with status $inner_status"
	if test "$inner_status" = "$DEADLINE_MISSED"
	then
		early_reason="a deadline passed: the file has ${TEST_TIMEOUT:-300} s"
		note_missed_deadline
	fi
	test_outer_failure 'the test file runs to its end' "$early_reason"
	note_crashes_in "$TEST_STATE/output"
	test ! -e "$TEST_STATE/claim" || echo "# in: $(cat "$TEST_STATE/claim")"
	test ! -e "$TEST_STATE/output" || tail -n 100 "$TEST_STATE/output" | sed 's/^/# /'
	test_show_logs
	rm -f "$TEST_STATE/claim" "$TEST_STATE/output"
}

TEST_FLAGS=
test_servers=${TEST_SERVERS-}
unset TEST_SERVERS
while test $# -gt 0
do
	case $1 in
	-v | -i | -k) TEST_FLAGS=$TEST_FLAGS${1#-} ;;
	-s) test_servers=$2; shift ;;
	*) echo "usage: $0 [-v] [-i] [-k] [-s zkfsd|apache]" >&2; exit 2 ;;
	esac
	shift
done

if test_is_skipped
then
	echo "1..0 # SKIP TEST_SKIP"
	exit 0
fi
test_file=$(cd "$(dirname "$0")" && pwd)/$(basename "$0")
test_name=$(basename "$0" .sh)
TEST_STATE=$(cd "$builddir" && pwd)/t/trash.$test_name
# Mounts save their dropped drafts there.
export XDG_STATE_HOME="$TEST_STATE"
# The sum keeps two build directories from removing each other's namespaces.
TEST_NETNS=zkfs-${test_name%%-*}-$(echo "$builddir" | cksum | cut -d ' ' -f 1)
if test -e "$TEST_STATE"
then
	# An earlier run that was killed, or kept.
	test_sweep
	rm -rf "$TEST_STATE"
fi
# A run in another build directory leaves its namespaces too, if it is killed.
test_remove_namespaces
mkdir -p "$TEST_STATE" || exit 1
echo 0 >"$TEST_STATE/count"
trap 'kill $! && wait $!; test_sweep; exit 130' INT TERM HUP

test_take_ports
echo "# $test_description"
test_run_inner ''
if test -e "$TEST_STATE/servers"
then
	for test_server in ${test_servers:-$(cat "$TEST_STATE/servers")}
	do
		test -e "$TEST_STATE/late" || test_run_inner "$test_server"
	done
fi
echo "1..$(cat "$TEST_STATE/count")"
if test -e "$TEST_STATE/failed"
then
	echo "# $(wc -l <"$TEST_STATE/failed") failed; see $TEST_STATE"
	test ! -e "$TEST_STATE/late" || report_missed_deadline
	exit 1
fi
case $TEST_FLAGS in *k*) ;; *) rm -rf "$TEST_STATE" ;; esac
exit 0
