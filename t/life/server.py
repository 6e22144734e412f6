"""One machine: its files, its process, and zkfsd's commands on it."""
import base64
import functools
import http.client
import os
import re
import shutil
import signal
import socket
import ssl
import subprocess
from pathlib import Path
from typing import NamedTuple

from . import config
from .expect import PATIENCE_SECONDS, expect, expect_equal, wait_for

REFUSED = 2     # the exit status
START_LINE = "---- the operator starts"


class Program(NamedTuple):
    name: str
    command: tuple      # zoo.cfg follows
    file: Path

    def is_installed(self):
        return self.file.exists()


def zkfsd_at(name, path):
    return Program(name, (path, "-f"), path)


def latest_release():
    source = Path(os.environ["srcdir"])
    name, commit = re.findall(r"^(\d\S*)\s+(\S+)", (source / "scripts/releases").read_text(),
                              re.M)[-1]
    return zkfsd_at(name, source / "build/released" / commit / "zkfsd")


def apache_server():
    classpath = os.environ["APACHE_CLASSPATH"]
    command = ("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
               "-Dzookeeper.admin.enableServer=false", "-cp", classpath,
               "org.apache.zookeeper.server.quorum.QuorumPeerMain")
    return Program("Apache", command, Path(classpath.split(":")[0]))


ZKFSD = zkfsd_at("zkfsd", Path(os.environ["builddir"], "zkfsd"))
LATEST_RELEASE = latest_release()
APACHE = apache_server()


class Ports(NamedTuple):
    client: int
    quorum: int
    election: int
    admin: int


class Contents(NamedTuple):
    znode_count: int
    zxid: int


def contents_in(output):
    """What --verify, --export or --import has printed."""
    match = re.search(r": (\d+) znodes and \d+ sessions, up to zxid (0x\w+)$", output, re.M)
    expect(match, f"no summary of the data in {output!r}")
    return Contents(int(match[1]), int(match[2], 16))


@functools.cache
def tls_context():
    context = ssl.create_default_context(cafile=config.AUTHORITY)
    context.load_cert_chain(config.CLIENT_KEY)
    return context


def connect(port, features, timeout):
    """A connection to a client port."""
    connection = socket.create_connection(("127.0.0.1", port), timeout)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if "TLS" not in features:
        return connection
    return tls_context().wrap_socket(connection, server_hostname="localhost")


class Server:
    def __init__(self, id, folder, ports, features, tell):
        self.id, self.folder, self.ports, self.features = id, folder, ports, features
        self.tell = tell
        self.cfg = folder / "conf/zoo.cfg"
        self.data_dir = folder / "data"
        self.log_dir = folder / "datalog" if "dataLogDir" in features else self.data_dir
        self.log = folder / "log"
        self.environment = dict(os.environ, SERVER_JVMFLAGS=" ".join(config.jvm_flags(features)))
        self.is_observer = False
        self.program = None
        self.process = None
        self.executables = set()    # the files that have served here, according to the kernel

    def __str__(self):
        return f"server {self.id}"

    # Files

    def configure(self, members):
        """Writes zoo.cfg, and removes the files that a reconfig left beside the old one."""
        shutil.rmtree(self.cfg.parent, ignore_errors=True)
        self.cfg.parent.mkdir(parents=True)
        self.cfg.write_text(config.zoo_cfg(self, members))

    def new_disk(self):
        """Leaves nothing but myid."""
        self.tell(f"{self} gets an empty disk")
        for directory in {self.data_dir, self.log_dir}:
            shutil.rmtree(directory, ignore_errors=True)
            directory.mkdir(parents=True)
        (self.data_dir / "myid").write_text(f"{self.id}\n")

    def has_data(self):
        return (self.data_dir / "zkfs-1").exists()

    def has_logged(self, text):
        """Whether the log has that text since the last start."""
        self.expect_alive()
        return text in self.log.read_text(errors="replace").rpartition(START_LINE)[2]

    def move_away(self, name):
        """Moves a folder such as zkfs-1 out of dataDir and dataLogDir."""
        self.tell(f"{self}: {name} is moved away")
        for directory in {self.data_dir, self.log_dir}:
            away = self.folder / f"old-{directory.name}-{name}"
            shutil.rmtree(away, ignore_errors=True)
            if (directory / name).exists():
                (directory / name).rename(away)

    # Commands

    def execute(self, *arguments):
        return subprocess.run([ZKFSD.file, *arguments], env=self.environment, text=True,
                              capture_output=True, timeout=PATIENCE_SECONDS)

    def run(self, *arguments, status=0):
        """Runs zkfsd, expects the exit status, and returns the standard output."""
        words = " ".join(map(str, ["zkfsd", *arguments])).replace(f"{self.folder.parent}/", "")
        result = self.execute(*arguments)
        if arguments[0] != "--check":
            self.tell(f"$ {words}\n{result.stdout}{result.stderr}".strip())
        expect(result.returncode == status, f"{words}: expected exit status {status}, got "
               f"{result.returncode}\n{result.stdout}{result.stderr}")
        expect(status != REFUSED or result.stderr, f"{words} is refused without a reason")
        return result.stdout

    def verify(self, source=None):
        """What a backup, a snapshot file, or else the disk of this stopped server holds."""
        return contents_in(self.run("--verify", source or self.cfg))

    def restore(self, *arguments):
        """Runs --restore or --recover, which has to keep the former data. Returns where."""
        had_data = self.has_data()
        output = self.run(*arguments, self.cfg)
        aside = re.search(r"this server had is now in (.*)\.$", output, re.M)
        expect(not had_data or aside and any(Path(aside[1]).rglob("state.db")),
               f"{arguments[0]} has not kept the data of {self}")
        return aside and aside[1]

    def check(self):
        """Runs --check, which has to accept the configuration and know what dataDir holds."""
        output = self.run("--check", self.cfg)
        expect_equal(f"--check finds data of zkfsd on {self}", self.has_data(),
                     "# dataDir has data of zkfsd" in output)
        return output

    # The process

    def start(self, program=ZKFSD):
        """Does not wait until it serves."""
        if program == ZKFSD:
            self.check()
        self.tell(f"{self} starts {program.name}")
        name, *arguments = program.command
        flags = config.jvm_flags(self.features) if program == APACHE else []
        with self.log.open("a") as log:
            print(START_LINE, program.name, file=log, flush=True)
            self.process = subprocess.Popen([name, *flags, *arguments, self.cfg], stdout=log,
                                            stderr=log, env=self.environment)
        self.program = program

    def stop(self):
        self.tell(f"{self} is stopped")
        status = self.end(signal.SIGTERM)
        expect(status == 0 or self.program == APACHE, f"{self} stopped with status {status}")

    def kill(self):
        self.tell(f"{self} is killed")
        self.end(signal.SIGKILL)

    def end(self, signal_number):
        self.expect_alive()
        self.process.send_signal(signal_number)
        wait_for(f"the end of {self}", lambda: self.process.poll() is not None)
        status, self.process = self.process.returncode, None
        return status

    def expect_alive(self):
        status = self.process.poll()
        expect(status is None, f"{self} ended by itself, with status {status}")

    # Questions to the running server

    def word(self, word):
        """The answer to a four-letter word, or an empty string."""
        self.expect_alive()
        try:
            connection = connect(self.ports.client, self.features, timeout=10)
            with connection, connection.makefile() as answer:
                connection.sendall(word.encode())
                return answer.read()
        except OSError:
            return ""

    def mode(self):
        """leader, follower, observer or standalone; None while it does not serve."""
        match = re.search(r"^Mode: (\w+)", self.word("srvr"), re.M)
        if match:
            self.executables.add(os.readlink(f"/proc/{self.process.pid}/exe"))
        return match and match[1]

    def tells_its_mode(self):
        """Whether --status agrees with srvr. An election between the two makes them differ."""
        result = self.execute("--status", self.cfg)
        return result.returncode == 0 and f"Mode: {self.mode()}\n" in result.stdout

    def http_get(self, path):
        """The status and the body of the answer to the super user."""
        login = base64.b64encode(config.SUPER_LOGIN.encode()).decode()
        connection = http.client.HTTPConnection("127.0.0.1", self.ports.admin, PATIENCE_SECONDS)
        connection.request("GET", path, headers={"Authorization": f"Basic {login}"})
        with connection.getresponse() as answer:
            return answer.status, answer.read()
