#!/bin/sh
test_description='a copy of the data is no more readable than its source'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

zkfsd=$builddir/zkfsd
umask 022

configure () {
	printf '%s\n' "dataDir=$PWD/$1" "clientPort=$port" clientPortAddress=127.0.0.1 \
		admin.enableServer=false >"$1.cfg"
}

# none_has PERMISSIONS PATH...: lists the offenders.
none_has () {
	none_has_bits=$1 &&
	shift &&
	find "$@" -maxdepth 0 -perm "/$none_has_bits" >offenders &&
	test_cmp /dev/null offenders
}

test_expect_success 'an export is closed to other users, as the databases are' - <<\EOT
	free_port && port=$ret_port && configure data &&
	"$zkfsd" --pid-file pid data.cfg &&
	pid=$(cat pid) &&
	test_when_finished "kill $pid 2>/dev/null || :" &&
	"$builddir/zkcli" -q -server "127.0.0.1:$port" create /secret value &&
	kill "$pid" && wait_for 20 'flock -n data/zkfs-1 true' &&
	"$zkfsd" --export out data.cfg &&
	none_has 007 out/version-2 out/version-2/snapshot.*
EOT

test_expect_success 'a private dataDir gives private exports and backups' - <<\EOT
	chmod 700 data &&
	"$zkfsd" --export private data.cfg &&
	"$zkfsd" --backup backup data.cfg &&
	none_has 077 private/version-2 private/version-2/snapshot.* backup/zkfs-1
EOT

test_expect_success 'data that is imported or restored from them stays private' - <<\EOT
	for name in imported restored from-file
	do
		configure $name || return 1
	done &&
	"$zkfsd" --import private imported.cfg &&
	"$zkfsd" --restore backup restored.cfg &&
	cp private/version-2/snapshot.* snapshot &&
	"$zkfsd" --restore snapshot from-file.cfg &&
	none_has 077 imported/zkfs-1 restored/zkfs-1 from-file/zkfs-1
EOT

test_done
