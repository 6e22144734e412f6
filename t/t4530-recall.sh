#!/bin/sh
test_description='recall: every zkfsd tells a session what became of its last writes'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

# recall.py write PORT     a new session writes in every way; its replies are kept in a file
# recall.py write-apache PORT   the same, with a ping when a reply is late
# recall.py WHAT PORT...   the session moves to each server and asks. WHAT is what it must learn:
#     exact     every reply byte for byte, and "not applied" for a request that was never sent
#     logged    the same, but a reply may lack the Stats that only the tree had
#     unfenced  every reply, but "unknown" for the other request
#     nothing   "unknown" for all
cat >recall.py <<\END
import importlib
import pickle
import select
import sys

zk = importlib.import_module("same-answers")
integer, string = zk.integer, zk.string
PATH, MAGIC, RECALL = "/zookeeper/recall", b"zkr1", 10001
UNKNOWN, NOT_APPLIED, REPLIED, WITHOUT_STAT = range(4)


def ask(connection, xid, opcode, body):
    connection.send_frame(integer(xid) + integer(opcode) + body)
    # Apache 3.8.0's CommitProcessor can miss a wake-up, and then sleeps until the next request.
    pings = sys.argv[1] == "write-apache" and not select.select([connection.socket], [], [], 2)[0]
    if pings:
        connection.send_frame(integer(-2) + integer(zk.PING))
    reader = zk.Reader(connection.frame())
    assert reader.integer() == xid
    if pings:
        assert zk.Reader(connection.frame()).integer() == -2
    return reader.long(), reader.integer(), reader.data


def write(port):
    connection = zk.Connection(port, timeout_ms=60000)
    root = "/%x" % connection.session
    any_version = integer(-1)

    def create(name, flags):
        return string(root + name) + string("data") + zk.acls(zk.OPEN) + integer(flags)

    set_data = string(root) + string("more") + any_version
    good = zk.part(zk.CREATE, create("/m-", 2)) + zk.part(zk.CHECK, string(root) + any_version)
    bad = zk.part(zk.DELETE, string("/none") + any_version)
    # The last field: whether the reply has a Stat that the transaction does not tell.
    writes = [(zk.CREATE, create("", 0), False),
              (zk.CREATE, create("", 0), False),
              (zk.CREATE2, create("/e-", 3), False),
              (zk.CREATE_CONTAINER, create("/c", 4), False),
              (zk.SET_DATA, set_data, True),
              (zk.SET_ACL, string(root) + zk.acls(zk.OPEN) + any_version, True),
              (zk.DELETE, string(root + "/c") + any_version, False),
              (zk.MULTI, good + zk.END, False),
              (zk.MULTI, good + zk.part(zk.SET_DATA, set_data) + zk.END, True),
              (zk.MULTI, zk.part(zk.SET_DATA, set_data) + bad + good + zk.END, False),
              (zk.MULTI, zk.END, False)]
    since = ask(connection, 99, zk.SYNC, string("/"))[0]
    replies = {xid: (ask(connection, xid, opcode, body), has_stat)
               for xid, (opcode, body, has_stat) in enumerate(writes, 1)}
    with open("replies", "wb") as file:
        pickle.dump((connection.session, connection.password, since, replies), file)


def check(what, port):
    with open("replies", "rb") as file:
        session, password, since, replies = pickle.load(file)
    connection = zk.Connection(port, session, password, 60000)
    assert connection.session == session

    def recall(xid):
        _, code, body = ask(connection, 101, RECALL, integer(xid) + zk.long(since))
        assert code == 0, code
        reader = zk.Reader(body)
        return reader.integer(), (reader.long(), reader.integer(), reader.string() or b"")

    assert recall(50)[0] == UNKNOWN, "not applied, without the barrier"
    assert ask(connection, 100, zk.SYNC, string("/"))[2] == string("/")
    assert ask(connection, 100, zk.SYNC, string(PATH))[2] == string(PATH) + MAGIC
    assert ask(connection, 101, RECALL, integer(1))[1] == -5
    assert recall(50)[0] == (NOT_APPLIED if what in ("exact", "logged") else UNKNOWN), recall(50)
    for xid, (reply, has_stat) in replies.items():
        verdict, got = recall(xid)
        if what == "nothing":
            assert verdict == UNKNOWN, (port, xid, verdict)
        elif what == "logged" and has_stat and verdict == WITHOUT_STAT:
            assert got[:2] == reply[:2] and len(got[2]) == len(reply[2]), (port, xid, got, reply)
        else:
            assert (verdict, got) == (REPLIED, reply), (port, xid, verdict, got, reply)


for port in map(int, sys.argv[2:]):
    write(port) if sys.argv[1].startswith("write") else check(sys.argv[1], port)
END

# recall WHAT NAME...
recall () {
	recall_what=$1
	shift
	for recall_at
	do
		PYTHONPATH=$srcdir/t/lib "$PYTHON" -B recall.py "$recall_what" "$(cat "$recall_at/port")" ||
			return 1
	done
}

# Each server has an address of its own, as the port for observers is the same on all.
server_line () {
	line_role=participant
	! observes "$1" || line_role=observer
	echo "server.$1=127.0.0.$1:$(cat "$2/quorum_port"):$(cat "$2/election_port"):$line_role"
}

test_expect_success 'a standalone server knows the replies, also after a crash and after a stop' '
	start_zkfsd alone maxSessionTimeout=60000 &&
	recall write alone &&
	recall exact alone &&
	for signal in KILL TERM TERM
	do
		stop_server alone $signal &&
		start_zkfsd alone maxSessionTimeout=60000 &&
		recall logged alone || return 1
	done &&
	stop_server alone
'

test_expect_success 'leader, followers and the observer of a follower know them' '
	free_port &&
	observers=4 &&
	make_ensemble 4 maxSessionTimeout=60000 "observerMasterPort=$ret_port" &&
	start_member zkfsd 1 2 3 4 &&
	recall write 1 &&
	recall exact 1 2 3 4
'

test_expect_success 'so they do after a change of leader' '
	old=$(leader) &&
	kill_member "$old" &&
	wait_for 30 "test -n \"\$(leader)\"" &&
	start_member zkfsd "$old" &&
	for member in $(all_but "$old")
	do
		wait_for 30 "recall exact $member" || return 1
	done &&
	recall logged "$old"
'

test_expect_success 'and after a restart of the whole ensemble' '
	recall write 1 &&
	stop_ensemble &&
	start_member zkfsd 1 2 3 4 &&
	recall logged 1 2 3 4
'

test_expect_success 'a server that got a snapshot in their place says that it does not know' '
	stop_member 4 &&
	rm -rf 4/data/zkfs-1 &&
	start_member zkfsd 4 &&
	test_grep "by SNAP" 4/log &&
	recall nothing 4 &&
	recall write 2 &&
	recall exact 4
'

# master_of N: whom the observer follows.
master_of () {
	four_letter "$(cat "$1/port")" mntr | sed -n 's/^zk_observer_master_id	//p'
}

test_expect_success APACHE 'the observer of an Apache follower never says "not applied"' '
	stop_ensemble &&
	rm -rf 1 2 3 4 &&
	free_port &&
	observers=3 &&
	make_ensemble 3 maxSessionTimeout=60000 "observerMasterPort=$ret_port" &&
	launch_member apache 1 &&
	start_member zkfsd 2 &&
	serves 1 &&
	wait_for 30 "stop_member 3; start_member zkfsd 3 && test \"\$(master_of 3)\" = 1" &&
	recall write-apache 1 &&
	recall unfenced 3 &&
	recall exact 2
'

test_done
