#!/usr/bin/env -S python3 -B
"""Runs a workload in ClickHouse (the package chdb or chdb-core), and prints its results.

Run it in an empty directory, in a network namespace that has only loopback. ClickHouse prefers
the first of the servers. It reaches them through a relay, which writes a line to the file
"requests" for each handshake ("connect VERSION") and each request except pings ("request OPCODE").
"""
import argparse
import contextlib
import hashlib
import http.server
import importlib.util
import multiprocessing
import os
import signal
import socket
import socketserver
import struct
import sys
import time

import keeper
import proxy

PING = 11
PROTOCOL_XID_64 = 11
FILES = {f"{n:02}.csv": "".join(f"{n},{row}\n" for row in range(5)).encode() for n in range(20)}


class Bucket(http.server.BaseHTTPRequestHandler):
    """As much of S3 as S3Queue needs to read FILES."""

    def do_GET(self):
        self.wfile.write(self.do_HEAD())

    def do_HEAD(self):
        body = FILES.get(os.path.basename(self.path)) or self.listing()
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.send_header("ETag", self.etag(body))
        self.end_headers()
        return body

    def etag(self, body):
        return f'"{hashlib.md5(body).hexdigest()}"'

    def listing(self):
        items = "".join(f"<Contents><Key>{name}</Key><Size>{len(body)}</Size>"
                        f"<ETag>{self.etag(body)}</ETag></Contents>"
                        for name, body in FILES.items())
        return f"<ListBucketResult>{items}</ListBucketResult>".encode()

    def log_message(self, *_):
        pass


class Recorder:
    """Writes the file "requests", and kills the victim right after request number kill_at."""

    def __init__(self, victim, kill_at):
        self.file = open("requests", "w", buffering=1)
        self.victim, self.kill_at, self.count = victim, kill_at, 0

    def relay(self, server):
        """Returns the port of a new relay to that server."""
        listener = proxy.listen()
        proxy.spawn(proxy.serve, listener, int(server.split(":")[1]), self.requests)
        return listener.getsockname()[1]

    def requests(self, client):
        if len(head := client.recv(8, socket.MSG_WAITALL)) < 8:
            return
        size, version = struct.unpack(">ii", head)
        has_xid_64 = version == PROTOCOL_XID_64
        # That handshake has one byte more than its length says.
        yield head + client.recv(size - 4 + has_xid_64, socket.MSG_WAITALL)
        self.file.write(f"connect {version}\n")
        for frame in proxy.frames(client):
            yield frame
            self.record(frame[12 if has_xid_64 else 8:])

    def record(self, frame):
        opcode, = struct.unpack_from(">i", frame)
        if opcode == PING:
            return
        self.file.write(f"request {opcode}\n")
        self.count += 1
        if self.count == self.kill_at:
            os.kill(self.victim, signal.SIGKILL)


def until_deadline():
    """Paces a loop, which fails with the status of timeout(1) unless it is left in time."""
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        yield
        time.sleep(0.1)
    sys.exit(124)


class ClickHouse:
    def __init__(self, server, bucket_port, retries):
        # chdb/__init__.py must not run: it closes a connection, which shuts S3Queue down for good.
        sys.modules["chdb"] = importlib.util.module_from_spec(importlib.util.find_spec("chdb"))
        self.connection = importlib.import_module("chdb._chdb").connect("data?config-file=ch.xml")
        self.bucket = f"http://127.0.0.1:{bucket_port}/bucket"
        self.server_port = server.split(":")[1]
        self.retries = retries
        # That release of chdb never finishes a DROP in its default database.
        if self.query("select version()").startswith('"25.8.'):
            self.show("create database plain engine = Memory", "use plain")

    def query(self, sql):
        for _ in until_deadline():
            try:
                return self.connection.query(sql, "CSV").bytes().decode()
            except RuntimeError as error:
                if not self.retries or "KEEPER_EXCEPTION" not in str(error):
                    raise
                print(f"repeating {sql}: {error}", file=sys.stderr)

    def show(self, *statements):
        for sql in statements:
            print(self.query(sql), end="", flush=True)


def create_map(ch):
    ch.show("create table map (k UInt64, v String) engine = KeeperMap('/map') primary key k")


def keeper_map(ch):
    create_map(ch)
    for change in ("insert into map select number, toString(number) from numbers(100)",
                   "alter table map update v = 'updated' where k % 3 = 0",
                   "delete from map where k % 5 = 0"):
        ch.show(change, "select * from map order by k")
    ch.show("select * from map where k in (3, 4, 5, 1000) order by k", "drop table map sync")


def queue(ch, mode, before_drop=lambda: None):
    ch.show(f"create table queue (file UInt64, row UInt64) "
            f"engine = S3Queue('{ch.bucket}/*.csv', NOSIGN, CSV) "
            f"settings mode = '{mode}', keeper_path = '/clickhouse/queue', "
            "tracked_files_limit = 1000000",
            "create table sink (file UInt64, row UInt64) engine = MergeTree order by file",
            "create materialized view pump to sink as select * from queue")
    for _ in until_deadline():
        if int(ch.query("select uniqExact(file) from sink")) == len(FILES):
            break
    before_drop()
    ch.show("drop table pump sync", "drop table queue sync", "select * from sink order by all",
            "drop table sink sync")


def large_queue(ch):
    """A queue with 30,000 records is dropped. The next one must load the same files again."""
    def add_records():
        zk = keeper.Client(ch.server_port)
        zk.make(*(f"/clickhouse/queue/processed/{10 ** 19 + n:030}" for n in range(30000)))

    queue(ch, "unordered", add_records)
    keeper.equal(keeper.Client(ch.server_port)(keeper.exists("/clickhouse/queue")), keeper.NONODE)
    queue(ch, "unordered")


def serial(ch):
    for _ in range(10):
        ch.show("select generateSerialID('orders') from numbers(5)")


def replicated(ch):
    tables = "select name, engine from system.tables where database = currentDatabase()"
    ch.show("create table events (k UInt64) "
            "engine = ReplicatedMergeTree('/clickhouse/tables/events', 'one') order by k",
            tables, "drop table events sync", tables)


def oversized(ch):
    create_map(ch)
    ch.show("insert into map values (1, 'before')")
    try:
        ch.show("insert into map select 2, repeat('xx', 1000000)")
    except RuntimeError as error:
        print(error, file=sys.stderr)
    ch.show("insert into map values (3, 'after')", "select * from map order by k")


def large_map(ch):
    """The select reads more than 16 MiB of paths in one request."""
    ch.show("create table map (k String, v String) engine = KeeperMap('/map') primary key k")
    for first in range(0, 66000, 2000):
        ch.show("insert into map select leftPad(toString(number), 170, 'k'), 'v' "
                f"from numbers({first}, 2000)")
    ch.show("select sum(length(v)) from map settings max_threads = 1")
    # A DROP would take one round trip for each key.
    zk, top = keeper.Client(ch.server_port), "/clickhouse/maps/map/data"
    deletes = [keeper.delete(f"{top}/{name}") for name in zk(keeper.children(top))[0]]
    for first in range(0, len(deletes), 2000):
        zk(keeper.multi(*deletes[first:first + 2000]))


WORKLOADS = {"map": keeper_map, "serial": serial, "replicated": replicated, "oversized": oversized,
             "large_map": large_map, "ordered": lambda ch: queue(ch, "ordered"),
             "unordered": lambda ch: queue(ch, "unordered"), "large_queue": large_queue}


def serve_bucket():
    """Returns the port."""
    server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Bucket)
    server.daemon_threads = True
    proxy.spawn(server.serve_forever)
    return server.server_address[1]


def write_config(ports, settings):
    nodes = "".join(f"<node><host>127.0.0.1</host><port>{port}</port></node>" for port in ports)
    with open("ch.xml", "w") as file:
        file.write(f"""<clickhouse>
            <zookeeper>{nodes}{settings}
                <zookeeper_load_balancing>in_order</zookeeper_load_balancing>
            </zookeeper>
            <keeper_map_path_prefix>/clickhouse/maps</keeper_map_path_prefix>
        </clickhouse>""")


def work(workload, server, bucket_port, retries):
    ch = ClickHouse(server, bucket_port, retries)
    with contextlib.closing(ch.connection):
        WORKLOADS[workload](ch)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("workload", choices=WORKLOADS)
    parser.add_argument("servers", nargs="+", metavar="127.0.0.1:PORT")
    parser.add_argument("--settings", default="", help="XML to add to <zookeeper>")
    parser.add_argument("--kill", nargs=2, type=int, default=(0, 0), metavar=("PID", "COUNT"),
                        help="kill PID after COUNT requests, and repeat the queries that fail")
    args = parser.parse_args()
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    recorder = Recorder(*args.kill)
    write_config(map(recorder.relay, args.servers), args.settings)
    # ClickHouse has its own process, so that it can't block the relay by holding Python's lock.
    client = multiprocessing.get_context("spawn").Process(
        target=work, args=(args.workload, args.servers[0], serve_bucket(), any(args.kill)))
    client.start()
    client.join()
    return client.exitcode


if __name__ == "__main__":
    sys.exit(main())
