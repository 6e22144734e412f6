#!/bin/sh
test_description='readonlymode.enabled: a member without a quorum serves clients that only read, as Apache'\''s does'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

# Apache's server takes it from there alone.
SERVER_JVMFLAGS=-Dreadonlymode.enabled=true
export SERVER_JVMFLAGS

# Of one that is cut off: what it answers, and what becomes of a client when there is a quorum again.
# Arguments: its port; the command that starts another member.
cat >reader.py <<\END
import subprocess
import sys
import time

from kazoo.client import KazooClient, KeeperState
from kazoo.exceptions import NotReadOnlyCallError

states = []
reader = KazooClient(sys.argv[1], timeout=4, read_only=True)
reader.add_listener(lambda state: states.append(reader.client_state))
reader.start(30)
print(states)
print(reader.get("/seen")[0].decode(), reader.exists("/unseen"))
for write in (lambda: reader.set("/seen", b"no"), lambda: reader.create("/unseen"),
              lambda: reader.sync("/"), lambda: reader.transaction().commit()):
    try:
        write()
        print("written")
    except NotReadOnlyCallError:
        print("refused")
try:
    KazooClient(sys.argv[1], timeout=4).start(3)
    print("served")
except Exception as error:
    print(type(error).__name__)
sys.stdout.flush()
subprocess.run(sys.argv[2], shell=True, check=True)
end = time.monotonic() + 60
while reader.client_state != KeeperState.CONNECTED:
    if time.monotonic() >= end:
        raise TimeoutError("the states so far: %s" % states)
    time.sleep(0.1)
reader.retry(reader.set, "/seen", b"yes")
print(reader.get("/seen")[0].decode())
reader.stop()
END

cat >expected <<\END
['CONNECTED_RO']
once None
refused
refused
refused
refused
KazooTimeoutError
yes
END

# words_of N: what it says of itself.
words_of () {
	four_letter "$(cat "$1/port")" isro &&
	echo &&
	four_letter "$(cat "$1/port")" srvr | grep -e READ-ONLY -e Mode &&
	four_letter "$(cat "$1/port")" stat | grep -e READ-ONLY -e Clients &&
	four_letter "$(cat "$1/port")" conf | grep -c -e membership -e initLimit &&
	four_letter "$(cat "$1/port")" mntr |
		grep -o -e "zk_server_state.*" -e zk_peer_state -e zk_quorum_size -e "zk_.*al_sessions" | sort
}

# java_at N WORD...: what Apache's own shell says, which connects to who only reads, too.
java_at () {
	java_server=127.0.0.1:$(cat "$1/port") &&
	shift &&
	java_client -cp /usr/share/java/zookeeper.jar -Djava.awt.headless=true \
		org.apache.zookeeper.ZooKeeperMain -server "$java_server" -r "$@" 2>&1 |
		grep -v SLF4J
}

# cut_off KIND: of three members of a kind the first is alone; how it goes on is in "words" and "actual".
cut_off () {
	rm -rf 1 2 3 &&
	make_ensemble 3 localSessionsEnabled=true readonlymode.enabled=true &&
	start_member "$1" 1 2 3 &&
	zk_at 1 create /seen once &&
	test "$(four_letter "$(cat 1/port)" isro)" = rw &&
	stop_member 2 &&
	stop_member 3 &&
	wait_for 30 "test \"\$(mode_of 1)\" = read-only" &&
	words_of 1 >words &&
	{
		"$PYTHON" reader.py "127.0.0.1:$(cat 1/port)" \
			"touch wanted; until test -e started; do sleep 0.1; done" >actual &
		cut_reader=$!
	} &&
	wait_for 60 "test -e wanted" &&
	rm wanted &&
	start_member "$1" 2 &&
	touch started &&
	wait "$cut_reader" &&
	rm started &&
	stop_member 1 &&
	stop_member 2
}

test_expect_success APACHE 'this is what Apache members do' '
	cut_off apache &&
	test_cmp expected actual &&
	mv words words.apache
'

test_expect_success 'a zkfsd member does the same' '
	cut_off zkfsd &&
	test_cmp expected actual &&
	test_grep "now serving read-only clients" 1/log
'

test_expect_success APACHE 'and says the same of itself' '
	test_cmp words.apache words
'

test_expect_success APACHE 'Apache'\''s own client reads there, and writes nothing' '
	launch_member zkfsd 1 &&
	wait_for 30 "test \"\$(mode_of 1)\" = read-only" &&
	java_at 1 get /seen >java.out &&
	test_grep "^yes$" java.out &&
	java_at 1 set /seen no >java.out &&
	test_grep "Not a read-only call" java.out &&
	stop_member 1
'

# begin_alone KIND: a new member of three, and no other; what a reader finds there is in KIND.found.
begin_alone () {
	rm -rf 1 2 3 &&
	make_ensemble 3 localSessionsEnabled=true readonlymode.enabled=true &&
	launch_member "$1" 1 &&
	wait_for 30 "test \"\$(mode_of 1)\" = read-only" &&
	"$PYTHON" - "127.0.0.1:$(cat 1/port)" >"$1.found" <<-\END &&
	import sys
	from kazoo.client import KazooClient
	reader = KazooClient(sys.argv[1], timeout=4, read_only=True)
	reader.start(30)
	print(reader.client_state, sorted(reader.get_children("/")), sorted(reader.get_children("/zookeeper")))
	reader.stop()
	END
	stop_member 1
}

test_expect_success APACHE 'a member that never had data shows the tree of a new ensemble, as Apache'\''s does' '
	begin_alone apache && begin_alone zkfsd &&
	test_cmp apache.found zkfsd.found
'

test_done
