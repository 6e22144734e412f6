#!/usr/bin/env python3
"""TCP proxies between loopback ports.

proxy.py PORT TARGET_PORT: forwards everything. If it is killed, its connections end; if it is
stopped (SIGSTOP), they stay open and silent.

To watch or delay the traffic, call forward() or serve() with a filter for the requests or the
replies. A filter is a generator that reads a socket and yields the bytes to pass on.
"""
import contextlib
import selectors
import socket
import sys
import threading

# ---- filters


def chunks(source):
    while data := source.recv(1 << 16):
        yield data


def frames(source):
    """Whole frames, each with its length. A four-letter word ends them."""
    with source.makefile("rb") as stream:
        while len(head := stream.read(4)) == 4 and not head.isalpha():
            size = int.from_bytes(head, "big")
            if len(body := stream.read(size)) < size:
                return
            yield head + body


def opcode_of(frame):
    return int.from_bytes(frame[8:12], "big", signed=True)


# ---- connections: "near" leads to the client, and "far" to the server


def listen(port=0):
    return socket.create_server(("127.0.0.1", port), backlog=200)


def dial(near, target_port):
    """The far connection for near. If there is no server, closes near and returns None."""
    try:
        far = socket.create_connection(("127.0.0.1", target_port))
    except OSError:
        near.close()
        return None
    for end in near, far:
        end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return far


def hang_up(*connections):
    for connection in connections:
        with contextlib.suppress(OSError):  # the other end was faster
            connection.shutdown(socket.SHUT_RDWR)


def spawn(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def copy(pieces, sink):
    with contextlib.suppress(ConnectionError):
        for piece in pieces:
            sink.sendall(piece)
    hang_up(sink)


def forward(near, target_port, requests=chunks, replies=chunks):
    """Serves one connection until it ends. The filter of requests runs in the caller's thread."""
    if far := dial(near, target_port):
        spawn(copy, replies(far), near)
        copy(requests(near), far)


def serve(listener, target_port, requests=chunks, replies=chunks):
    while True:
        spawn(forward, listener.accept()[0], target_port, requests, replies)


def main():
    """The program has one thread: other threads would still forward for a while after SIGSTOP."""
    port, target_port = map(int, sys.argv[1:])
    listener = listen(port)
    ready = selectors.DefaultSelector()
    ready.register(listener, selectors.EVENT_READ)
    while True:
        for key, _ in ready.select():
            source, sink = key.fileobj, key.data
            if source is listener:
                near, _ = listener.accept()
                if far := dial(near, target_port):
                    ready.register(near, selectors.EVENT_READ, far)
                    ready.register(far, selectors.EVENT_READ, near)
            elif source.fileno() >= 0:
                try:
                    if data := source.recv(1 << 16):
                        sink.sendall(data)
                        continue
                except OSError:
                    pass
                for end in source, sink:
                    ready.unregister(end)
                    end.close()


if __name__ == "__main__":
    main()
