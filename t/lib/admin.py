"""Asks the admin port and the client port of a server on this machine, of either kind."""
import json
import re
import socket
import zipfile
from http.client import HTTPConnection


def fetch(port, method, path, body=None, **headers):
    connection = HTTPConnection("127.0.0.1", port, timeout=30)
    connection.request(method, path, body, headers)
    answer = connection.getresponse()
    return answer.status, answer.read().decode(errors="replace")


def shed(port, body, login="super:test", name="shed_connections", **headers):
    """The status and the fields of the answer."""
    if login:
        headers["Authorization"] = "digest " + login
    status, text = fetch(port, "POST", "/commands/" + name, body, **headers)
    return status, json.loads(text)


def monitor(port):
    return json.loads(fetch(port, "GET", "/commands/monitor")[1])


def has_command(port, name):
    return "Unknown command" not in fetch(port, "GET", "/commands/" + name)[1]


def has_word(port, word):
    """A server closes the connection without an answer if it does not know the word."""
    with socket.create_connection(("127.0.0.1", port), 30) as connection:
        connection.sendall(word.encode() + (bytes(8) if word == "stmk" else b""))
        try:
            return connection.recv(1) != b""
        except ConnectionResetError:
            return False


def constants(classpath, prefix):
    """The lowercase words among the constants of the server's classes whose names begin so."""
    jar = zipfile.ZipFile(re.search(r"[^:]*/zookeeper(-[0-9.]+)?\.jar", classpath)[0])
    classes = b"".join(jar.read(name) for name in jar.namelist()
                       if name.startswith("org/apache/zookeeper/server/" + prefix))
    found = re.findall(rb"\x01\x00(.)(?=([a-z_]+))", classes, re.S)
    return {text.decode() for size, text in found if size[0] == len(text)}
