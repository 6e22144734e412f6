"""A name server for names.sh, on 127.0.0.1:53 of the test's own network namespace.

Usage: name-server.py DIR. It reads these files for every question:

    DIR/zone    one line for each address: NAME IPV4-ADDRESS
    DIR/mode    "up", "failing" (SERVFAIL), "silent", or the seconds by which answers are late

It creates DIR/ready once it listens.
"""
import pathlib
import socket
import struct
import sys
import threading

NO_ERROR, SERVER_FAILURE, NO_SUCH_NAME = 0, 2, 3
TYPE_A = 1

directory = pathlib.Path(sys.argv[1])


def read_question(packet):
    """The name, the type, and the offset at which the question ends."""
    labels, at = [], 12
    while packet[at]:
        labels.append(packet[at + 1:at + 1 + packet[at]].decode())
        at += 1 + packet[at]
    return '.'.join(labels), struct.unpack_from('>H', packet, at + 1)[0], at + 5


def answer(server, packet, client, is_failing):
    name, kind, end = read_question(packet)
    zone = [line.split() for line in (directory / 'zone').read_text().splitlines()]
    addresses = [address for owner, address in zone if owner == name and not is_failing]
    code = SERVER_FAILURE if is_failing else NO_ERROR if addresses else NO_SUCH_NAME
    records = [struct.pack('>HHHIH', 0xc00c, TYPE_A, 1, 0, 4) + socket.inet_aton(address)
               for address in addresses if kind == TYPE_A]
    head = packet[:2] + struct.pack('>5H', 0x8180 | code, 1, len(records), 0, 0)
    server.sendto(head + packet[12:end] + b''.join(records), client)


def main():
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(('127.0.0.1', 53))
    (directory / 'ready').touch()
    while True:
        packet, client = server.recvfrom(4096)
        mode = (directory / 'mode').read_text().strip()
        if mode != 'silent':
            delay = 0 if mode in ('up', 'failing') else float(mode)
            threading.Timer(delay, answer, (server, packet, client, mode == 'failing')).start()


main()
