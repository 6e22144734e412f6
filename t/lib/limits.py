"""limits.py PORT NAME LOGGER: reaches the limit NAME, and waits until the member LOGGER counts it.

Each limit has a function hit_NAME; see t2150-limits.sh.
"""
import contextlib
import os
import re
import resource
import signal
import socket
import struct
import sys
import urllib.error
import urllib.request

from greedy import MB, Session, metric, port, wait_until, word
from raw import (ADD_WATCH, ANYONE, BAD_ARGUMENTS, CLOSE, EXISTS, GET_CHILDREN, GET_DATA,
                 MULTI_READ, SET_DATA, add_auth, create, multi, number, read, request, set_data,
                 string, watch_missing)

name, logger = sys.argv[2:]
http_port, tls_port = int(os.environ["http_port"]), int(os.environ["tls_port"])
held = []  # These connections stay open until the end.
MINE = [(31, b"auth", b"")]


def number_in(path):
    with open(path) as file:
        return int(file.read())


def count():
    answer = word("mntr", number_in(logger + "/port")).decode()
    return int(re.search(r"^zk_%s_limit_(?:refusals|delays)\t(\d+)" % name, answer, re.M).group(1))


def session(**options):
    held.append(Session(**options))
    return held[-1]


def idle(total, to_port=port, source="127.0.0.1"):
    for _ in range(total):
        held.append(socket.create_connection(("127.0.0.1", to_port), 60, (source, 0)))


def until_closed(action):
    with contextlib.suppress(EOFError, ConnectionError):
        for _ in range(300):
            action()
        raise AssertionError("the server refused nothing")


@contextlib.contextmanager
def stopped(member):
    """Writes stay in progress during the block, which ends when the limit is counted."""
    pid = number_in(member + "/pid")
    os.kill(pid, signal.SIGSTOP)
    try:
        wait_until(lambda: "State:\tT" in open("/proc/%d/status" % pid).read())
        yield
        wait_until(count)
    finally:
        os.kill(pid, signal.SIGCONT)


def http(path, data=None, **headers):
    headers["Authorization"] = "digest super:test"
    url = "http://127.0.0.1:%d%s" % (http_port, path)
    question = urllib.request.Request(url, data, headers)
    try:
        with urllib.request.urlopen(question, timeout=60) as reply:
            reply.read()
            return reply.status
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return None


def long_paths(total):
    return [b"/%d" % at + b"p" * MB for at in range(total)]


def limit_files():
    resource.prlimit(number_in(logger + "/pid"), resource.RLIMIT_NOFILE, (256, 256))


def hit_descriptors():
    limit_files()
    until_closed(session)


def hit_idle_connections():
    limit_files()
    client = session()
    idle(300)
    wait_until(count)
    client.do(read(EXISTS, b"/"))


def hit_connections():
    until_closed(session)
    for client in held:
        assert client.call((CLOSE, b"")) == 0 and client.is_closed()


hit_host_connections = hit_connection_rate = hit_connections


def hit_handshakes():
    idle(300, tls_port)


def hit_handshake_time():
    idle(1, tls_port)


def hit_sessionless_time():
    idle(1)


def hit_first_frame():
    for start in b"\x16\x03\x01\x02", b"GET ", b"rouk":
        idle(1)
        held[-1].sendall(start)
    wait_until(lambda: count() == 3)
    assert b"zk_request_size_limit_refusals\t0" in word("mntr")


def hit_request_size():
    client = session()
    client.send(number(1300000) + request(1, SET_DATA) + string(b"/a\n\"" + b"x" * 5000))
    assert client.is_closed()


def hit_write_size():
    client = session()
    for path in b"/keeper/feature_flags", b"/keeper/max_request_size":
        assert client.call((4, string(path) + b"\0")) == 0
    assert client.call((SET_DATA, string(b"/a") + string(bytes(1300000)) + number(-1))) == -8


def hit_unknown_opcode():
    assert session().call((600, string(b"/keeper"))) == -6


def hit_large_requests():
    session().ask(create(b"/large", bytes(6000)))


def block(first):
    first.ask(create(b"/first"))
    wait_until(lambda: metric("outstanding_requests") == 1)


def hit_stale_request():
    first, second = session(), session(timeout_ms=2000)
    with stopped("2"):
        block(first)
        second.ask(create(b"/late"))
        wait_until(lambda: metric("request_throttle_wait_count"))
        due_ms = metric("uptime") + 2000
        wait_until(lambda: metric("uptime") > due_ms)
        first.socket.close()


hit_request_wait = hit_stale_request


def hit_held_requests():
    first, second = session(), session()
    with stopped("2"):
        block(first)
        second.ask(create(b"/huge", bytes(68 * MB)))


def hit_credentials():
    assert session().call(add_auth(b"u" * 70000 + b":p")) == -115


def hit_ephemerals():
    client = session()
    assert [client.call(create(path, flags=1)) for path in long_paths(3)] == [0, 0, BAD_ARGUMENTS]


def hit_transaction_size():
    client = session()
    client.do(add_auth(b"u" * 60000 + b":p"))
    assert client.call(multi([create(b"/m%d" % at, entries=MINE) for at in range(70)])) != 0
    assert client.call(create(b"/e", entries=[(at, b"auth", b"") for at in range(70)])) != 0
    assert count() == 2


def hit_removal_memory():
    session().do(create(b"/queue"), *(create(b"/queue/%0100000d" % n) for n in range(15)),
                 multi([(503, string(b"/queue") + number(-1))]))


def hit_acl_checks():
    client = session()
    client.do(create(b"/acl", entries=ANYONE + [(1, b"digest", b"u" * MB + b":h")]))
    assert client.call(multi([set_data(b"/acl", b"")] * 200)) == BAD_ARGUMENTS
    client.do(multi([read(GET_DATA, b"/acl")] * 200, MULTI_READ))
    assert metric("acl_checks_limit_refusals") == (2 if logger == "1" else 1)


def hit_multi_read_parts():
    client = session()
    client.do(multi([read(GET_DATA, b"/")] * 3, MULTI_READ))
    assert client.call(multi([read(GET_DATA, b"/")] * 4, MULTI_READ)) == BAD_ARGUMENTS


def hit_multi_read_size():
    """As in Apache's server, a child counts with the four bytes of its length."""
    client = session()
    parts = [read(GET_DATA, b"/m"), read(GET_CHILDREN, b"/m")]
    client.do(create(b"/m", b"x" * 11), create(b"/m/child"), multi(parts, MULTI_READ),
              set_data(b"/m", b"x" * 12))
    assert client.call(multi(parts, MULTI_READ)) == BAD_ARGUMENTS
    client.do(read(GET_DATA, b"/m"))


def hit_quota():
    quota = b"/zookeeper/quota/q"
    session().do(create(b"/q"), create(quota),
                 create(quota + b"/zookeeper_limits", b"count=-1,bytes=-1=;countHardLimit=1"),
                 create(quota + b"/zookeeper_stats", b"count=0,bytes=0"),
                 multi([create(b"/other"), create(b"/q/more")]))


def hit_memory():
    client = session()
    wait_until(lambda: client.call(create(b"/n", bytes(MB // 4), 2)) == -1)


def hit_register_memory():
    client = session()
    client.do(add_auth(b"web:test"))
    wait_until(lambda: client.call(create(b"/n", bytes(MB // 4), 3)) == -125)


def hit_session_memory():
    try:
        [session() for _ in range(500)]
    except (ConnectionError, EOFError):
        pass


def hit_reply_size():
    session().ask(create(b"/big", bytes(MB)), multi([read(GET_DATA, b"/big")] * 1100, MULTI_READ))


def hit_unread_replies():
    path, writer = long_paths(1)[0], session()
    session().do((ADD_WATCH, string(b"/") + number(1)))
    writer.do(create(path), *[set_data(path, b"")] * 300)


def hit_client_memory():
    session().ask(watch_missing([b"/w%d" % at for at in range(80000)]))


def hit_unread_listings():
    session().do(*[watch_missing([path]) for path in long_paths(12)])
    for _ in range(18):
        idle(1)
        held[-1].sendall(b"wchp")


def hit_history_reply_size():
    client = session()
    client.do(*map(create, long_paths(68)))
    client.ask(read(EXISTS, b"/"))
    moment = b"/zookeeper/at/0x%x" % struct.unpack(">q", client.frame()[4:12])
    assert client.call(read(GET_CHILDREN, moment)) == BAD_ARGUMENTS


def flood(total, member):
    clients = [session() for _ in range(total)]
    with stopped(member):
        for client in clients:
            client.ask(set_data(b"/", bytes(MB)))


def hit_forwarded_requests():
    flood(106, "1")


def hit_forwarded_credentials():
    session().do(add_auth(b"u" * 200000 + b":p"), create(b"/ids"))


def hit_http_connections():
    for at in range(1, 41):
        idle(5, http_port, "127.0.0.%d" % at)


def hit_http_host_connections():
    idle(33, http_port)


def hit_http_header_size():
    http("/commands/ruok", Cookie="x" * 20000)


def hit_http_body_size():
    http("/commands/ruok", bytes(70000))


def hit_http_response_size():
    session().do(*[watch_missing([path]) for path in long_paths(68)])
    assert http("/commands/watches") == 503


def hit_http_transfer_rate():
    assert [http("/commands/snapshot") for _ in range(2)] == [200, 429]


def hit_slow_reader():
    client = session()
    client.do(create(b"/big", bytes(MB)))
    client.ask(create(b"/write"), *[read(GET_DATA, b"/big")] * 50)


hit_pipeline = hit_outstanding_requests = hit_request_throttle = hit_slow_reader


def hit_writes_in_progress():
    flood(35, "2")


def hit_disk_lag():
    client = session()
    wait_until(lambda: client.do(set_data(b"/", bytes(60 * MB))) or count())


assert count() == 0
globals()["hit_" + name]()
wait_until(count)
