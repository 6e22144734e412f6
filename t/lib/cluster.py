"""Three servers and some mounts, each on a host with its own network namespace and host name.

The calling process routes between the hosts, and drops their packets. It must run in namespaces of
its own (cluster.sh), whose end removes all processes and mounts.
"""
import contextlib
import fcntl
import os
import signal
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

NET = "192.0.2"
ROUTER = NET + ".254"
DEADLINE_MISSED = 124
IOC_LEASE = 0xc0187a01
TIMEOUT = 10  # the default of a mount, in seconds
# The times are those of an installed node.
ZOO_CFG = "tickTime=2000\ninitLimit=10\nsyncLimit=5\nclientPort=2181\nadmin.enableServer=false\n"


def say(text):
    print(time.strftime("%T"), text, flush=True)


def read(path):
    """Return the text of a file, or nothing if it can't be read."""
    try:
        return Path(path).read_text().strip()
    except OSError:
        return ""


def ip(*lines, prefix=()):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(lines), text=True, check=True)


def check_verdicts():
    """Any process can fail the test, by appending a line to the file $JUDGE/verdicts.

    If $ONLY_VERDICT is set, the lines without that text are ignored.
    """
    for line in read("verdicts").splitlines():
        if os.environ.get("ONLY_VERDICT", "") in line:
            sys.exit("violated: " + line)


def wait_for(what, condition, seconds=60):
    end = time.monotonic() + seconds
    while not (result := condition()):
        check_verdicts()
        if time.monotonic() > end:
            say(f"waited {seconds} seconds in vain for: {what}")
            sys.exit(DEADLINE_MISSED)
        time.sleep(0.05)
    check_verdicts()
    return result


def lock(path):
    fd = os.open(path, os.O_CREAT | os.O_RDWR, 0o644)
    fcntl.flock(fd, fcntl.LOCK_EX)
    return fd


def lease_of(fd):
    """Return the seconds for which the lock is certainly held."""
    return struct.unpack("3q", fcntl.ioctl(fd, IOC_LEASE, bytes(24)))[1] / 1000


class Host:
    def __init__(self, number):
        self.number, self.name, self.address = number, f"host{number}", f"{NET}.{number}"
        self.home = Path(self.name).absolute()
        self.zk = self.home / "zk"
        self.zk.mkdir(parents=True)
        self.zkfs = self.zkfsd = self.program = self.mount_arguments = None
        self.init = subprocess.Popen(
            ["unshare", "-nu", "sh", "-c",
             f"echo {self.name} >/proc/sys/kernel/hostname && echo && exec sleep inf"],
            stdout=subprocess.PIPE)
        assert self.init.stdout.readline()
        self.enter = ["nsenter", "-n", "-u", "-t", str(self.init.pid)]
        ip(f"link add {self.name} up type veth peer name eth0 netns {self.init.pid}",
           f"address add {ROUTER} peer {self.address} dev {self.name}")
        ip("link set lo up", "link set eth0 up",
           f"address add {self.address} peer {ROUTER} dev eth0",
           f"route add default via {ROUTER}", prefix=self.enter)

    def start(self, log, command, **arguments):
        """The log is where the harness looks for crashes."""
        with open(f"{Path.cwd()}-{self.name}-{log}.log", "a") as output:
            return subprocess.Popen(self.enter + command, stdin=subprocess.DEVNULL, stdout=output,
                                    stderr=output, start_new_session=True, **arguments)

    def configure_server(self, program):
        self.program = program.split()
        (self.home / "data").mkdir()
        (self.home / "data/myid").write_text(f"{self.number}\n")
        lines = "".join(f"server.{n}={NET}.{n}:2888:3888;2181\n" for n in (1, 2, 3))
        (self.home / "zoo.cfg").write_text(f"{ZOO_CFG}dataDir={self.home}/data\n{lines}")

    def start_server(self):
        self.zkfsd = self.start("zkfsd", [*self.program, self.home / "zoo.cfg"])

    def server_pid(self):
        return self.zkfsd.pid if self.zkfsd else int(self.status("replica_pid"))

    def mode(self):
        address = self.address, 2181
        with contextlib.suppress(OSError), socket.create_connection(address, 1) as server:
            server.sendall(b"srvr")
            return server.makefile().read().partition("Mode: ")[2].partition("\n")[0]
        return ""

    def mount(self, *arguments):
        """Without arguments, mount as before."""
        self.mount_arguments = arguments or self.mount_arguments
        self.zkfs = self.start("zkfs", ["zkfs", "-f", *self.mount_arguments, self.zk])

    def end_mount(self, number):
        self.zkfs.send_signal(number)
        self.wait_for_end_of_mount()

    def wait_for_end_of_mount(self):
        wait_for("the end of the mount", lambda: self.zkfs.poll() is not None)
        assert self.zkfs.returncode in (0, -signal.SIGKILL), self.zkfs.returncode

    def status(self, key):
        assert self.zkfs.poll() is None, f"the mount of {self.name} has ended"
        lines = read(self.zk / ".zkfs/status").splitlines()
        return dict(line.partition(" ")[::2] for line in lines).get(key)


class Cluster:
    """The three clients are either nodes, which run the servers, or hosts of their own."""

    def __init__(self, has_nodes, options="", programs=("zkfsd -f",) * 3):
        os.environ["JUDGE"] = os.getcwd()
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        self.has_nodes, self.options, self.hosts = has_nodes, options, []
        self.servers = [self.add_host() for _ in range(3)]
        for host, program in zip(self.servers, programs):
            host.configure_server(program)
            if has_nodes:
                host.mount("-o", "stale,bg" + options, host.home / "zoo.cfg")
            else:
                host.start_server()
        self.settle()
        self.clients = self.servers if has_nodes else [self.add_client() for _ in range(3)]

    def add_host(self):
        self.hosts.append(Host(len(self.hosts) + 1))
        return self.hosts[-1]

    def add_client(self, servers=None):
        host = self.add_host()
        source = ",".join(each.address for each in servers or self.servers)
        host.mount("-o", "rw" + self.options, source)
        self.settle()
        return host

    def leader(self):
        return wait_for("a leader", lambda: [s for s in self.servers if s.mode() == "leader"])[0]

    def server_of(self, client):
        address = client.status("server").partition(":")[0]
        return next((each for each in self.servers if each.address == address), client)

    def settle(self):
        wait_for("all servers", lambda: sorted(each.mode() for each in self.servers) ==
                 ["follower", "follower", "leader"])
        wait_for("all mounts", lambda: all(each.status("state") == "CONNECTED"
                                           for each in self.hosts if each.zkfs))


# ---- faults, which last for a with statement


@contextlib.contextmanager
def server_killed(host):
    """A node restarts its server by itself."""
    os.kill(host.server_pid(), signal.SIGKILL)
    yield
    if host.zkfsd:
        host.zkfsd.wait()
        host.start_server()


@contextlib.contextmanager
def frozen(pid):
    os.kill(pid, signal.SIGSTOP)
    yield
    os.kill(pid, signal.SIGCONT)


@contextlib.contextmanager
def dropped(*selectors):
    ip(*(f"rule add priority 100 {each} blackhole" for each in selectors))
    yield
    ip(*("rule del priority 100" for _ in selectors))


def cut_off(host):
    return dropped(f"from {host.address}", f"to {host.address}")


def server_severed(host):
    """The server loses the other servers, and keeps its clients."""
    return dropped(*(f"{way} {host.address} ipproto tcp {end} {port}" for way in ("from", "to")
                     for end in ("sport", "dport") for port in (2888, 3888)))
