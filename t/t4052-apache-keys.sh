#!/bin/sh
test_description='the configuration keys of Apache ZooKeeper 3.10 and those of zkfsd'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

prereq_APACHE_3_10 () {
	{ "$srcdir/scripts/apache" classpath 3.10 >"$TEST_STATE/classpath"; } 2>&1
}
test_skip_file_without APACHE_3_10

compare () {
	APACHE_CLASSPATH=$(cat "$TEST_STATE/classpath") \
		"$PYTHON" "$srcdir/t/lib/apache-keys.py" "$1" "$builddir/zkfsd"
}

test_expect_success 'each key is implemented, known to be harmless, or fails the strict check' '
	compare treated
'

test_expect_success 'zoo.cfg(5) marks exactly the keys that only zkfsd has' '
	compare own
'

test_done
