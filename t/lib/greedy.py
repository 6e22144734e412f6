"""Clients that ask for too much. It follows raw.py, and the test's own lines follow it."""
# flake8: noqa: F821
import itertools
import threading
import time

CREATE, EXISTS, GET_DATA, SET_DATA, SET_ACL, GET_CHILDREN = 1, 3, 4, 5, 7, 8
SYNC, MULTI, MULTI_READ, AUTH, SET_WATCHES, ADD_WATCH, CLOSE = 9, 14, 22, 100, 101, 106, -11
BAD_ARGUMENTS, NO_AUTH = -8, -102
MB = 1000000
ANYONE = [(31, b"world", b"anyone")]


def number(value):
    return struct.pack(">i", value)


def strings(items):
    return number(len(items)) + b"".join(map(string, items))


def acl(entries):
    return number(len(entries)) + b"".join(
        number(perms) + string(scheme) + string(name) for perms, scheme, name in entries)


# An operation is a pair of opcode and body.
def create(path, data=b"", flags=0, entries=ANYONE):
    return CREATE, string(path) + string(data) + acl(entries) + number(flags)


def set_data(path, data):
    return SET_DATA, string(path) + string(data) + number(-1)


def read(opcode, path, watch=False):
    return opcode, string(path) + bytes([watch])


def multi(parts, opcode=MULTI):
    return opcode, b"".join(struct.pack(">i?i", kind, False, -1) + body
                            for kind, body in parts) + struct.pack(">i?i", -1, True, -1)


def add_auth(login):
    return AUTH, number(0) + string(b"digest") + string(login)


def watch_missing(paths):
    return SET_WATCHES, bytes(8) + strings([]) + strings(paths) + strings([])


class Session(Client):
    def __init__(self, to_port=port, timeout_ms=60000):
        super().__init__(to_port)
        self.socket.settimeout(120)
        self.connect(timeout_ms=timeout_ms)
        self.xids = itertools.count(1)

    def receive(self, size):
        data = memoryview(bytearray(size))
        at = 0
        while at < size:
            count = self.socket.recv_into(data[at:])
            if count == 0:
                raise EOFError("the server closed the connection")
            at += count
        return data.obj

    def ask(self, *operations):
        self.send(b"".join(string(request(next(self.xids), opcode) + body)
                           for opcode, body in operations))

    def call(self, operation):
        """The code of the answer."""
        self.ask(operation)
        return self.reply()[1]

    def do(self, *operations):
        for operation in operations:
            code = self.call(operation)
            assert code == 0, code


class Bystander(threading.Thread):
    """It writes and reads during a with block, which fails unless it is always served."""

    def __init__(self, to_port=port):
        super().__init__(daemon=True)
        self.session = Session(to_port)
        self.is_over = threading.Event()
        self.has_ended_well = False

    def run(self):
        while True:
            was_over = self.is_over.wait(0.02)
            self.session.do(set_data(b"/", b"served"), read(GET_DATA, b"/"))
            if was_over:
                self.has_ended_well = True
                return

    def __enter__(self):
        self.start()

    def __exit__(self, *_):
        self.is_over.set()
        self.join()
        assert self.has_ended_well


def word(name, to_port=port):
    """The answer to a four-letter word, asked as nc -N does."""
    with socket.create_connection(("127.0.0.1", to_port), timeout=120) as connection:
        connection.sendall(name.encode())
        connection.shutdown(socket.SHUT_WR)
        return connection.makefile("rb").read()


def metric(name):
    return int(dict(line.split("\t") for line in word("mntr").decode().splitlines())["zk_" + name])


def peak_mb(pid):
    with open("/proc/%s/status" % pid) as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM")) / 1000


def wait_until(condition):
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() >= deadline:
            raise TimeoutError("waited 60 seconds in vain")
        time.sleep(0.02)
