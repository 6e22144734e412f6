#!/bin/sh
test_description='no other mount gets a lock during its lease, whichever servers run'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
test_with_recent_apache

apache="java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData
	-cp ${APACHE_CLASSPATH-/usr/share/java/zookeeper.jar}
	org.apache.zookeeper.server.quorum.QuorumPeerMain"

test_expect_success 'leases hold on zkfsd' '
	in_cluster leases.py "zkfsd -f" "zkfsd -f" "zkfsd -f"
'

test_expect_success APACHE 'they hold on Apache ZooKeeper' '
	in_cluster leases.py "$apache" "$apache" "$apache"
'

test_expect_success APACHE,RELEASED 'they hold on a mix of both with the latest release' '
	in_cluster leases.py "zkfsd -f" "$release_dir/zkfsd -f" "$apache"
'

test_done
