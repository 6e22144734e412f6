"""uring.py [PATH LINK]: opens PATH in a worker of io_uring(7), while it calls readlink(2) on LINK.

The open waits for a timer, so the kernel makes the worker as one of those calls returns.
Without arguments, the program only checks that it can have a ring.
"""
import ctypes
import mmap
import os
import struct
import sys

SETUP, ENTER = 425, 426
OP_TIMEOUT, OP_OPENAT = 11, 18
HARDLINK, ASYNC = 8, 16
SQES_OFFSET, AT_FDCWD = 0x10000000, -100
libc = ctypes.CDLL(None, use_errno=True)


def entry(opcode, flags, fd, memory, size):
    return struct.pack("BBHiQQI36x", opcode, flags, 0, fd, 0, ctypes.addressof(memory), size)


params = ctypes.create_string_buffer(120)
ring_fd = libc.syscall(SETUP, 2, params)
if ring_fd < 0 or len(sys.argv) == 1:
    sys.exit(ring_fd < 0)
_, sq_tail, _, _, _, _, sq_array = struct.unpack_from("7I", params, 40)
_, cq_tail, _, _, _, cqes = struct.unpack_from("6I", params, 80)
ring = mmap.mmap(ring_fd, sq_array + 8)
sqes = mmap.mmap(ring_fd, 128, offset=SQES_OFFSET)

delay = ctypes.create_string_buffer(struct.pack("qq", 0, 20_000_000))
path = ctypes.create_string_buffer(os.fsencode(sys.argv[1]))
sqes[:] = entry(OP_TIMEOUT, HARDLINK, -1, delay, 1) + entry(OP_OPENAT, ASYNC, AT_FDCWD, path, 0)
struct.pack_into("2I", ring, sq_array, 0, 1)
struct.pack_into("I", ring, sq_tail, 2)
assert libc.syscall(ENTER, ring_fd, 2, 0, 0, None, 0) == 2
while struct.unpack_from("I", ring, cq_tail)[0] < 2:
    os.readlink(sys.argv[2])
(result,) = struct.unpack_from("i", ring, cqes + 16 + 8)
sys.exit(os.strerror(-result) if result < 0 else 0)
