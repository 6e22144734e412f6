#!/bin/sh
test_description='zkcli apply, undo and revert --from on random trees, and beside other clients'
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=1800}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/kinds.sh"
test_on_both_servers

# TEST_SEEDS='7 8' repeats these seeds. TEST_LONG=1 takes 300 new ones.
umask 022
first=${TEST_LONG:+$(date +%s)}
seeds=${TEST_SEEDS-$(if test -n "$first"; then seq "$first" $((first + 299)); else seq 16; fi)}
seed=${seeds%%[!0-9]*}

# trees TASK [OPTION...]
trees () {
	"$PYTHON" "$srcdir/t/lib/apply-trees.py" "$@" "$builddir/zkcli" "$server_addr" $seeds
}

# races TASK COUNT
races () {
	echo "TEST_SEEDS=$seed" &&
	"$PYTHON" "$srcdir/t/lib/apply-races.py" "$1" "$builddir/zkcli" "${server_addr##*:}" "$seed" "$2"
}

test_expect_success 'a second server has random trees, and a backup of them' '
	start_zkfsd source "$super_digest" $KEEPING && source_addr=$server_addr &&
	trees plant &&
	"$builddir/zkfsd" --backup backup source/zoo.cfg &&
	start_server server "$super_digest" $KEEPING
'

test_expect_success FUSE 'a mount shows the trees too' '
	mount_zkfs mnt auth=digest:super:test && with_mount="--mount mnt"
'

test_expect_success 'apply makes a random tree equal to a directory, and undo gives it back' '
	trees apply ${with_mount-}
'

test_expect_success 'revert --from a backup gives its values, ACLs, types and counters' '
	trees revert --source "$source_addr" --from backup
'

test_expect_success 'so does revert --from a running server' '
	trees revert --source "$source_addr" --from "$source_addr"
'

test_expect_success 'a reader of 20 files sees no mixture during 1,000 applies' '
	races reader 1000
'

test_expect_success 'rival applies leave one whole result' '
	races rivals 10
'

test_done
