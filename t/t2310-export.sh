#!/bin/sh
test_description='data goes out to an Apache server, and is imported and verified by hand'
: "${TEST_TIMEOUT:=300}"
test -z "${TEST_LONG-}" || TEST_TIMEOUT=1800
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/zkfs.sh"
. "$srcdir/t/lib/takeover.sh"

test_with_recent_apache
test_skip_file_without APACHE,KAZOO

znodes=2000
test -z "${TEST_LONG-}" || znodes=100000

test_expect_success 'a zkfsd with znodes of every kind, and a session that holds ephemerals' '
	start_zkfsd server extendedTypesEnabled=true maxSessionTimeout=30000 &&
	whole_tree make "$server_addr" "$znodes" &&
	{ whole_tree hold "$server_addr" "$PWD/taken" >holder.log 2>&1 & } &&
	holder=$! &&
	wait_for 10 "grep holds holder.log" &&
	whole_tree show "$server_addr" >expected
'

test_expect_success 'what is in use is neither exported nor verified' '
	test_status 2 "$builddir/zkfsd" --export "$PWD/out" server/zoo.cfg &&
	test_status 2 "$builddir/zkfsd" --verify server/zoo.cfg &&
	! test -e out/version-2 &&
	stop_server server
'

test_expect_success 'stopped, it is verified' '
	"$builddir/zkfsd" --verify server/zoo.cfg >verified &&
	test_grep "zkfs-1: $(wc -l <expected) znodes and 1 sessions, up to zxid 0x" verified
'

test_expect_success 'an Apache server in its place starts from an export, Stat for Stat' '
	"$builddir/zkfsd" --export server/data server/zoo.cfg &&
	start_apache server &&
	whole_tree show "$server_addr" >actual &&
	test_cmp expected actual
'

test_expect_success 'the session goes on, with its ephemerals' '
	touch taken &&
	wait "$holder" &&
	test_grep "^held" holder.log &&
	whole_tree show "$server_addr" >expected &&
	stop_server server
'

test_expect_success 'a folder that holds data is refused' '
	test_fails_with "already holds data" "$builddir/zkfsd" --export server/data server/zoo.cfg &&
	! test -e server/data/version-2.new &&
	test_fails_with "already holds data" "$builddir/zkfsd" --import server/data server/zoo.cfg
'

test_expect_success 'an import by hand begins where that Apache server ended' '
	write_zoo_cfg other extendedTypesEnabled=true &&
	"$builddir/zkfsd" --import server/data other/zoo.cfg &&
	start_zkfsd other &&
	whole_tree show "$server_addr" >actual &&
	test_cmp expected actual
'

test_expect_success 'damage is found' '
	stop_server other &&
	"$builddir/zkfsd" --verify other/zoo.cfg &&
	"$PYTHON" - other/data/zkfs-1/tree.*.db <<-END &&
		import sys
		data = bytearray(open(sys.argv[1], "rb").read())
		data[data.index(b"value 1234")] ^= 1
		open(sys.argv[1], "wb").write(data)
	END
	test_status 2 "$builddir/zkfsd" --verify other/zoo.cfg 2>refusal &&
	test_grep "checksum of znode /many/001/1234 is wrong" refusal
'

test_done
