"""The network between a mount and its servers: a relay that can also be cut or fall silent."""
import contextlib
import struct
import sys
import threading
from pathlib import Path

from expect import PATIENCE_SECONDS, SESSION_SECONDS
from relay import Relay

sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
from proxy import hang_up  # noqa: E402
from raw import CLOSE, GET_DATA, SYNC, Client, request, string  # noqa: E402


def ask_server(port, path, rest):
    """The reply to a getData of an extension, in a new session that has caught up."""
    with contextlib.closing(Client(port, PATIENCE_SECONDS)) as client:
        client.connect()
        client.send_frame(request(1, SYNC, string(b"/")))
        client.send_frame(request(2, GET_DATA, string(path) + rest))
        client.send_frame(request(3, CLOSE))
        return [client.frame(), client.frame()][1]


class Wire(Relay):
    def __init__(self, ports):
        self.ports = ports
        self.session = None     # its ID and password, as the server sent them
        self.holds_request, self.reply_count = False, 0
        self.flowing = threading.Event()
        self.flowing.set()
        super().__init__(ports)

    def on_request(self):
        self.holds_request = True
        self.flowing.wait()
        self.holds_request = False

    def on_reply(self, frame, is_greeting):
        if is_greeting and any(frame[12:20]):
            self.session = struct.unpack_from(">q4x16s", frame, 12)
        self.reply_count -= 1
        if self.reply_count < 0:
            self.flowing.wait()

    def on_end(self):
        self.flowing.wait()

    def silence(self, reply_count=0):
        """So many replies and events still pass."""
        self.reply_count = reply_count
        self.flowing.clear()

    def cut(self):
        with self.admission:
            self.is_closed = True
            for link in self.links:
                hang_up(link.near, link.far)

    def restore(self):
        self.is_closed = False
        self.flowing.set()

    def expire(self):
        """Cuts the wire, and closes the mount's session. The mount is later told it has expired."""
        self.cut()
        with contextlib.closing(Client(self.ports[0], PATIENCE_SECONDS)) as client:
            client.connect(*self.session, SESSION_SECONDS * 1000)
            client.send_frame(request(1, CLOSE))
            with contextlib.suppress(EOFError):
                client.frame()

    def close(self):
        hang_up(*self.listeners)
        self.cut()
        self.flowing.set()
