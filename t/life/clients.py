"""The sessions that write and read."""
import contextlib
import math
import threading

from kazoo import exceptions
from kazoo.client import KazooClient
from kazoo.handlers.threading import KazooTimeoutError, SequentialThreadingHandler
from kazoo.protocol.connection import ConnectionHandler
from kazoo.security import ACL, Id

from . import config
from .expect import PATIENCE_SECONDS, Failure, expect, wait_for
from .model import Journal, Model, Znode
from .server import connect

WRITER_ROOTS = ("/first", "/second")
PROBE_ROOT = "/probe"
WRITE_INTERVAL_SECONDS = 0.03
ANSWER_SECONDS = 2
CONNECT_SECONDS = 20
NO_ANSWER = (exceptions.ConnectionLoss, exceptions.SessionExpiredError,
             exceptions.SessionMovedError, KazooTimeoutError)


def authenticate_or_reconnect(connection, *args, plain=ConnectionHandler._authenticate_with_sasl):
    """kazoo gives up for good if a server ends during SASL. This client tries the next server."""
    try:
        plain(connection, *args)
    except exceptions.AuthFailedError as error:
        raise exceptions.ConnectionDropped(str(error)) from error


ConnectionHandler._authenticate_with_sasl = authenticate_or_reconnect


class Handler(SequentialThreadingHandler):
    """kazoo's own TLS would load all certificates again for each attempt to connect."""

    def __init__(self, features):
        super().__init__()
        self.features = features

    def create_connection(self, address, timeout, **_):
        return connect(address[1], self.features, timeout)


@contextlib.contextmanager
def session(*servers):
    options = dict(handler=Handler(servers[0].features))
    if "SASL" in servers[0].features:
        options.update(sasl_options=dict(mechanism="DIGEST-MD5", username="bob", password="secret"))
    # kazoo waits for a silent server for the session's timeout divided by the number of hosts.
    hosts = [f"127.0.0.1:{server.ports.client}" for server in servers]
    hosts *= math.ceil(config.SESSION_SECONDS / CONNECT_SECONDS / len(hosts))
    zk = KazooClient(hosts, timeout=config.SESSION_SECONDS, **options,
                     connection_retry=dict(max_tries=-1, delay=0.1, max_delay=0.3))
    try:
        expect(zk.start_async().wait(PATIENCE_SECONDS), f"no session at any of {hosts}")
        yield zk
    finally:
        zk.stop()
        zk.close()


def ask(request, *args, **options):
    """The answer to one of kazoo's asynchronous requests, which is sent again if it is lost."""
    def answer():
        with contextlib.suppress(*NO_ANSWER):
            return [request(*args, **options).get(timeout=PATIENCE_SECONDS)]
    return wait_for(f"an answer to {request.__name__}{args}", answer)[0]


def create(zk, path, **options):
    with contextlib.suppress(exceptions.NodeExistsError):  # the first answer was lost
        ask(zk.create_async, path, **options)


def read_tree(zk):
    """Everything outside /zookeeper, as two dictionaries by path: Znodes, and Stats."""
    znodes, stats = {}, {}
    ask(zk.sync_async, "/")
    paths = ["/" + name for name in ask(zk.get_children_async, "/") if name != "zookeeper"]
    for path in paths:
        data, stat = ask(zk.get_async, path)
        acl = tuple((entry.perms, *entry.id) for entry in ask(zk.get_acls_async, path)[0])
        znodes[path] = Znode(data, stat.version, acl, stat.ephemeralOwner)
        stats[path] = stat
        if stat.numChildren:
            paths += [f"{path}/{name}" for name in ask(zk.get_children_async, path)]
    return znodes, stats


def try_to_write(zk, journal):
    """Sends the journal's next write once. Returns whether it is acknowledged now."""
    write, version = journal.next_write(), len(journal.writes)
    transaction = zk.transaction()
    transaction.set_data(journal.root, b"", version)
    if write.znode is None:
        transaction.delete(write.path)
    elif write.znode.version > 0:
        transaction.set_data(write.path, write.znode.data)
    else:
        acl = [ACL(perms, Id(scheme, name)) for perms, scheme, name in write.znode.acl]
        transaction.create(write.path, write.znode.data, acl)
    write.attempts += 1
    try:
        root, change = transaction.commit_async().get(timeout=ANSWER_SECONDS)
        if isinstance(root, exceptions.BadVersionError):
            zk.sync_async(journal.root).get(timeout=ANSWER_SECONDS)
            root = zk.get_async(journal.root).get(timeout=ANSWER_SECONDS)[1]
            expect(write.attempts > 1 and root.version == version + 1,
                   f"{journal.root} has had {root.version} writes, and the model has {version}")
        elif isinstance(root, Exception):
            raise Failure(f"a write to {write.path} is refused: {root!r}, {change!r}")
    except NO_ANSWER:
        return False
    journal.acknowledge(root.mzxid)
    return True


def write(zk, journal):
    wait_for(f"a write to {journal.root}", lambda: try_to_write(zk, journal))


class Writer(threading.Thread):
    """One client for the whole life. It keeps writing, and holds an ephemeral znode."""

    def __init__(self, clients, root, zk):
        super().__init__(daemon=True)
        self.clients, self.root, self.zk = clients, root, zk
        self.turn = threading.RLock()
        self.error = None

    @property
    def journal(self):
        return self.clients.model.journals[self.root]

    def run(self):
        try:
            while not self.clients.ending.wait(WRITE_INTERVAL_SECONDS):
                with self.turn:
                    if self.zk.connected:
                        try_to_write(self.zk, self.journal)
        except Exception as error:
            self.error = error

    def session_id(self):
        return (self.zk.client_id or [None])[0]

    def hold_ephemeral(self):
        path = f"{self.root}-is-here"
        create(self.zk, path, ephemeral=True)
        self.clients.model.ephemerals[path] = wait_for("a session", self.session_id)


class Clients:
    """The writers, and the model that they keep up to date."""

    def __init__(self, dice):
        roots = (*WRITER_ROOTS, PROBE_ROOT)
        self.model = Model([Journal(root, dice(root)) for root in roots], {})
        self.writers = []
        self.ending = threading.Event()
        self.sessions = contextlib.ExitStack()

    def start(self, servers):
        self.writers = [Writer(self, root, self.sessions.enter_context(session(*servers)))
                        for root in WRITER_ROOTS]
        for root in self.model.journals:
            create(self.writers[0].zk, root)
        for writer in self.writers:
            writer.hold_ephemeral()
            writer.start()

    def stop(self):
        self.ending.set()
        with self.paused():
            self.sessions.close()

    @contextlib.contextmanager
    def paused(self):
        """No writer touches the model meanwhile. Writes may stay pending."""
        with contextlib.ExitStack() as turns:
            for writer in self.writers:
                turns.enter_context(writer.turn)
            yield

    def expect_no_error(self):
        for writer in self.writers:
            if writer.error:
                raise writer.error

    def settle(self):
        """Each writer completes one more write, so that none is pending. Call this while paused."""
        self.expect_no_error()
        for writer in self.writers:
            write(writer.zk, writer.journal)

    def see_progress(self, count=3):
        """Waits until each writer has had count more writes acknowledged."""
        goals = {writer: len(writer.journal.writes) + count for writer in self.writers}

        def are_reached():
            self.expect_no_error()
            return all(len(writer.journal.writes) >= goal for writer, goal in goals.items())
        wait_for("the clients' writes", are_reached)

    def go_back_to(self, past):
        """After a restore: the tree is past's, and the same clients get new sessions."""
        expired = set(self.model.ephemerals.values())
        self.model = past.restored()
        for writer in self.writers:
            wait_for("a new session", lambda: writer.session_id() not in {None, *expired})
            writer.hold_ephemeral()
