"""Clients that ask for too much. Their default port is the first argument of the program."""
import itertools
import socket
import sys
import threading
import time

from raw import GET_DATA, Client, read, request, set_data, string

MB = 1000000
port = int(sys.argv[1])


class Session(Client):
    def __init__(self, to_port=port, timeout_ms=60000):
        super().__init__(to_port, patience_s=120)
        self.connect(timeout_ms=timeout_ms)
        self.xids = itertools.count(1)

    def ask(self, *operations):
        self.send(b"".join(string(request(next(self.xids), opcode, body))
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
