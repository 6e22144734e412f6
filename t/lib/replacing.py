#!/usr/bin/env python3
"""Replaces a page, a program and a script by mv, while another mount serves and runs them.

replacing.py WRITING_MOUNT READING_MOUNT PORT ROUNDS [ACL...]

The page is served with sendfile(2): by nginx where that is installed, else by this program.
The new files get the ACLs in turn.
"""
import concurrent.futures
import http.client
import http.server
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

NGINX_CONF = """daemon off; user root; worker_processes 2; pid nginx.pid; error_log stderr crit;
events {{}}
http {{
    access_log off; sendfile on; sendfile_max_chunk 32k;
    client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .;
    uwsgi_temp_path .; scgi_temp_path .;
    server {{ listen 127.0.0.1:{port}; root {root}; }}
}}
"""
SHELL = pathlib.Path("/bin/sh").read_bytes()
TRUE = pathlib.Path("/bin/true").read_bytes()

writing, reading = sys.argv[1:3]
port, rounds = map(int, sys.argv[3:5])
acls = [acl.encode() for acl in sys.argv[5:]]
done = threading.Event()


def page(number):
    """Its length follows from its byte, and rises and falls."""
    return bytes([number % 200 + 1]) * (20000 + number % 200 * 37 % 200 * 1001)


def script(number):
    padding = "#" * (9000 + number % 7 * 3001)
    return f"#!/bin/sh\necho {number}\n{padding}\necho {number}\n".encode()


def replace_all(number):
    files = {"page": page(number), "script": script(number), "program": (SHELL, TRUE)[number % 2]}
    for name, value in files.items():
        pathlib.Path(writing, "new").write_bytes(value)
        if acls:
            os.setxattr(f"{writing}/new", "user.zk.acl", acls[number % len(acls)])
        os.rename(f"{writing}/new", f"{writing}/{name}")


class Sender(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        with open(reading + self.path, "rb") as file:
            size = os.fstat(file.fileno()).st_size
            self.send_response_only(200)
            self.send_header("Content-Length", size)
            self.end_headers()
            for offset in range(0, size, 1 << 15):
                self.connection.sendfile(file, offset, min(1 << 15, size - offset))


def start_server():
    """Returns the function that stops it."""
    nginx = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
    if not nginx:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Sender)
        threading.Thread(target=server.serve_forever).start()
        return server.shutdown
    pathlib.Path("nginx.conf").write_text(NGINX_CONF.format(port=port, root=reading))
    process = subprocess.Popen([nginx, "-e", "stderr", "-p", os.getcwd(), "-c", "nginx.conf"])
    deadline = time.monotonic() + 30
    while True:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return process.terminate
        assert process.poll() is None and time.monotonic() < deadline, "nginx does not serve"
        time.sleep(0.05)


def fetch_page():
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET", "/page")
    response = connection.getresponse()
    body = response.read()
    connection.close()
    assert response.status == 200, response.status
    assert body == page(body[0] - 1), f"{len(body)} bytes of the versions {set(body)}"
    return body[0]


def run_script():
    first, last = subprocess.check_output([f"{reading}/script"]).split()
    assert first == last, (first, last)
    return first


def run_program():
    output = subprocess.check_output([f"{reading}/program", "-c", "/bin/true; echo $((6 * 7))"])
    assert output in (b"42\n", b""), output
    return output


def repeat(step, versions):
    while not done.is_set():
        versions.add(step())


def main():
    # The end of a child must not interrupt a slow close(2).
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
    replace_all(0)
    os.fsync(os.open(reading, os.O_RDONLY))
    oldest = subprocess.Popen([f"{reading}/program"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    stop_server = start_server()
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        steps = fetch_page, fetch_page, fetch_page, run_script, run_program
        met = [set() for _ in steps]
        users = [pool.submit(repeat, step, versions) for step, versions in zip(steps, met)]
        try:
            number = 0
            # A user ends early only by a failure. Each has to meet more than one version.
            while ((number < rounds or min(map(len, met)) < 2)
                   and not any(user.done() for user in users)):
                number += 1
                replace_all(number)
        finally:
            done.set()
            concurrent.futures.wait(users)
            stop_server()
    for user in users:
        user.result()
    assert oldest.communicate(b"echo $((6 * 7))\n")[0] == b"42\n"


main()
