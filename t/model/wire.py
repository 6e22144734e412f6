"""The network between a mount and its servers: a relay that can also be cut or fall silent."""
import socket
import struct
import threading

from expect import PATIENCE_SECONDS, SESSION_SECONDS
from relay import Relay, frames, hang_up

CLOSE_SESSION = -11


def framed(body):
    return struct.pack(">i", len(body)) + body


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
            self.session = frame[12:40]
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
        with socket.create_connection(("127.0.0.1", self.ports[0]), PATIENCE_SECONDS) as server:
            replies = frames(server)
            server.sendall(framed(struct.pack(">iqi", 0, 0, SESSION_SECONDS * 1000) + self.session))
            next(replies)
            server.sendall(framed(struct.pack(">ii", 1, CLOSE_SESSION)))
            next(replies, None)

    def close(self):
        hang_up(*self.listeners)
        self.cut()
        self.flowing.set()
