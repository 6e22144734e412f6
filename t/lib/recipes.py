"""Runs the scripts of zkfs-recipes(7) on three hosts under faults, and judges them from outside.

A round starts new work, causes one fault, ends it, and waits for the results. The seed chooses the
order of the faults, their victims and their times. The programs that the recipes call report to
local files, so a verdict never depends on a mount.

A fault such as "mount-stopped+slow+expiry" has steps: a planned stop, which the leader does not
finish, optionally a whole session timeout, and optionally a fault during that stop.
"""
import argparse
import os
import random
import re
import shutil
import signal
import tarfile
import threading
import time
from pathlib import Path

from cluster import Cluster, cut_off, frozen, read, say, server_killed, wait_for

PAGE = os.environ["srcdir"] + "/src/man/zkfs-recipes.7"
EXAMPLES = Path(os.environ["srcdir"], "scripts/examples")
PRELUDE = """#!/bin/sh
violated () { echo "$* on $HOST" >>"$JUDGE/verdicts"; }
# The caller and its descendants hold a local lock until the last of them has ended.
alone () { exec 8>>"$JUDGE/$1"; flock -n -E 99 8; test $? != 99 || violated "two $1"; }
"""
# The recipes' own programs, by recipe and name. $STATE is the script's local directory.
PROGRAMS = {
    "leader/lead": """alone leaders
        trap '' TERM
        setsid sleep inf &
        trap ': >"$JUDGE/stopping"; test -e "$JUDGE/waits-for-child" || exit 1' TERM
        echo $HOST $! >"$JUDGE/leads"
        until wait; do :; done; exit 1""",
    "register/healthy": 'test "$(cat "$JUDGE/sick")" != $HOST',
    "upstream/nginx": """test $1 = -s || exit 0
        grep -q host web.servers || violated "an empty upstream list"
        cp web.servers "$STATE/loaded" """,
    "config/check": 'cp "$1" checked',
    "config/reload": """read -r version <web.conf || violated "an incomplete configuration"
        cmp -s checked web.conf || violated "an unchecked configuration"
        ! mkdir "failed-once-$version" 2>/dev/null && echo "$version" >loaded""",
    "switched/reload": """all=$(cat key.pem cert.pem web.conf) || exit
        set -- $all
        test $# = 3 -a "$1" = "$2" -a "$1" = "$3" || violated "mixed versions $*"
        echo $1 >"$STATE/loaded" """,
    "cron/date": 'cat "$JUDGE/round"',
    "cron/backup": 'alone backups; sleep 0.4 && cp "$JUDGE/round" "$JUDGE/backed-up"',
    "work/handle": """job=$(cat "$1") || exit
        test -n "$job" || violated "an empty job"
        alone "handlers-of-$job"
        case $job in bad-*) echo $HOST >>"$JUDGE/$job"; exit 1 ;; esac
        while grep -qsx $HOST "$JUDGE/stuck"; do echo $job >>"$JUDGE/held"; sleep 0.1; done
        sleep 0.1 && echo "$job" >>handled""",
    "restart/restart": """cd "$JUDGE"; : >down.$HOST
        set -- down.*
        test $# = 1 || violated "two machines down"
        cp round "$STATE/restarted" """,
    "restart/healthy": 'sleep 0.3; rm -f "$JUDGE/down.$HOST"',
}
# How a user calls some of the recipes.
CALLERS = {
    "barrier": """{}
        test ! -e "$JUDGE/closed" || echo "a passed barrier on $HOST" >>"$JUDGE/verdicts" """,
    "put": """while test -e "$JUDGE/producing"; do
        id=$HOST-$(date +%s%N); echo $id | ( {} ) && echo $id >>"$JUDGE/queued"; sleep 0.5; done""",
}
# The pauses are shortened, and the leader may take a minute to stop.
CHANGES = {"--settle 3": "--settle 0.1", "--retry 5": "--retry 0.3", "sleep 5": "sleep 0.1",
           "/zk/app/leader lead": "--grace 60 /zk/app/leader lead"}
DAEMONS = "leader", "register", "upstream", "config", "switched", "work"
FAULTS = ("server-killed", "server-silent", "host-cut-off", "expiry", "mount-stopped",
          "mount-killed", "mount-frozen", "scripts-killed")
STOPS = [stop + slow + fault for stop in ("mount-stopped", "zkrun-stopped")
         for slow in ("", "+slow") for fault in ("", "+expiry", "+mount-killed", "+mount-frozen")]


def read_recipes(page=PAGE):
    """Return the scripts by name. An old page has them all, and the present one the short ones."""
    text = Path(page).read_text()
    blocks = re.findall(r'^\.\\" (\w+)\.sh\n\.Bd[^\n]*\n(.*?)^\.Ed', text, re.M | re.S)
    recipes = {name: CALLERS.get(name, "{}").format(body.replace("\\e", "\\"))
               for name, body in blocks}
    if page == PAGE:
        recipes |= {path.stem: path.read_text() for path in EXAMPLES.glob("*.sh")}
    recipes["publish"] = re.search(r'Publish a version with\n\.Ql "(.*)"', text)[1]
    recipes["setup"] = recipes["setup"].partition("\n")[2]  # the cluster has mounted already
    return recipes


def write(path, text):
    path = Path(path)
    path.parent.mkdir(parents=True, exist_ok=True)
    new = Path(f"{path}.new")
    new.write_text(f"{text}\n")
    new.chmod(0o755)
    new.replace(path)


class Service(threading.Thread):
    """A script under a service manager, which restarts it until it succeeds."""

    def __init__(self, host, recipe, script):
        super().__init__(daemon=True)
        self.host, self.recipe, self.state = host, recipe, host.home / recipe
        write(self.state / "script",
              re.sub(r"/(zk|etc/nginx)\b", lambda m: f"{host.home}{m[0]}", script))
        self.launch()
        self.start()

    def launch(self):
        path = f"{Path.cwd()}/bin/{self.recipe}:{os.environ['PATH']}"
        environment = dict(os.environ, HOST=self.host.name, STATE=self.state, PATH=path)
        self.process = self.host.start("scripts", ["sh", "script"], cwd=self.state, env=environment)

    def run(self):
        while self.process.wait() != 0:
            time.sleep(0.5)
            self.launch()

    def finish(self):
        wait_for(f"the success of {self.recipe} on {self.host.name}", lambda: not self.is_alive())


class Trial:
    def __init__(self, arguments):
        self.recipes = read_recipes(arguments.page)
        for old, new in CHANGES.items():
            assert old in "".join(self.recipes.values()) or arguments.page != PAGE, old
            self.recipes = {name: text.replace(old, new) for name, text in self.recipes.items()}
        self.chance = random.Random(arguments.seed)
        options = arguments.options
        if arguments.layout == "nodes":
            write("auth", "digest:nodes:secret")
            os.chmod("auth", 0o600)
            options += f",authfile={Path.cwd()}/auth"
        self.cluster = Cluster(arguments.layout == "nodes", options)
        self.hosts = self.cluster.clients
        self.admin = self.cluster.add_client()  # no fault is aimed at it
        self.timeout = int(self.admin.status("timeout_ms")) / 1000
        self.services = []
        self.repeated = 0  # the number of jobs that were finished twice

    def start(self, host, recipe, script=None):
        self.services.append(Service(host, recipe, script or self.recipes[recipe]))
        return self.services[-1]

    def run(self, script):
        self.start(self.admin, "admin", script).finish()

    def output(self, recipe):
        self.run(f"( {self.recipes[recipe]} ) >output; :")
        return read(self.admin.home / "admin/output")

    def leader(self):
        """Return the host on which the child of "lead" is running, or None."""
        name, _, pid = read("leads").partition(" ")
        return next((h for h in self.hosts if h.name == name and Path("/proc", pid).exists()), None)

    def set_up(self):
        for name, text in PROGRAMS.items():
            write("bin/" + name, PRELUDE + text)
        servers = ",".join(host.address for host in self.cluster.servers)
        login = '-authfile "$JUDGE/auth"' if self.cluster.has_nodes else ""
        write("bin/switch/zkcli",
              f'{PRELUDE}exec {shutil.which("zkcli")} -server {servers} {login} "$@"')
        write("sick", "")
        if self.cluster.has_nodes:
            self.run(self.recipes["etc"].replace("/etc/zkfs/login.auth", '"$JUDGE/auth"'))
        else:
            self.run("mkdir /zk/etc")
        self.run(self.recipes["setup"] + "echo precious >/zk/app/saved")
        for host in self.hosts:
            if self.cluster.has_nodes:
                self.start(host, "local").finish()
            (host.home / "etc/nginx").mkdir(parents=True)
            for recipe in DAEMONS:
                if recipe in self.recipes:
                    self.start(host, recipe)

    # ---- faults

    def linger(self, seconds):
        time.sleep(self.chance.uniform(0, seconds))

    def outlast_session(self, host):
        wait_for("the expiry", lambda: self.canary not in os.listdir(self.admin.zk / "app"))
        wait_for("a leader elsewhere", lambda: self.leader() not in (None, host))
        wait_for("the held job elsewhere", lambda: set(read("held").split()) <= set(self.handled()))

    def stop_slowly(self, host, stop, *steps):
        leader = read("leads")
        Path("stopping").unlink(missing_ok=True)
        Path("waits-for-child").unlink(missing_ok=True)
        if self.chance.random() < 0.5:
            write("waits-for-child", "")
        zkrun = next(s.process for s in self.services if (s.host, s.recipe) == (host, "leader"))
        (host.zkfs if stop == "mount-stopped" else zkrun).terminate()
        wait_for("the leader's SIGTERM", Path("stopping").exists)
        time.sleep(self.timeout + 1 if "slow" in steps else self.chance.uniform(0, 0.3))
        assert read("leads") == leader and self.leader(), "the leader had no time to stop"
        if steps and steps[-1] != "slow":
            self.cause(steps[-1], host)
            wait_for("the next leader", lambda: read("leads") != leader)
        else:
            os.kill(int(leader.split()[1]), signal.SIGKILL)
        if stop == "mount-stopped" and "mount-killed" not in steps:
            host.wait_for_end_of_mount()
            host.mount()

    def cause(self, fault, host):
        if fault in STOPS and host is self.leader():
            self.stop_slowly(host, *fault.split("+"))
        elif fault in ("server-killed", "server-silent"):
            server = self.chance.choice([self.cluster.server_of(host), self.cluster.leader()])
            with server_killed(server) if fault == "server-killed" else frozen(server.server_pid()):
                self.linger(self.timeout)
        elif fault == "host-cut-off":
            with cut_off(host):
                self.linger(self.timeout)
        elif fault in ("expiry", "mount-frozen"):
            with cut_off(host) if fault == "expiry" else frozen(host.zkfs.pid):
                self.outlast_session(host)
        elif fault in ("mount-stopped", "mount-killed"):
            host.end_mount(signal.SIGTERM if fault == "mount-stopped" else signal.SIGKILL)
            self.linger(2)
            host.mount()
        elif fault == "mount-removed":
            host.end_mount(signal.SIGTERM)
            wait_for("a violation", lambda: False)
        else:
            assert fault == "scripts-killed", f"{host.name} no longer leads"
            for service in self.services:
                if service.host is host:
                    service.process.kill()

    # ---- a round

    def start_work(self, version):
        for name in "round", "producing":
            write(name, version)
        write("sick", self.chance.choice(self.hosts).name)
        publisher = self.chance.choice(self.hosts)
        for name in ("publish/web.conf", "switch/key.pem", "switch/cert.pem",
                     "switch/web.conf"):
            write(publisher.home / name, version)
        work = [self.start(host, recipe)
                for host in self.hosts for recipe in ("put", "cron", "restart")]
        self.run(f"echo bad-{version} >/zk/tmp/bad && mv /zk/tmp/bad /zk/jobs/.sequential/entry-1-")
        for recipe in "switch", "publish":
            delay = self.chance.uniform(0, 1.5)  # before the fault, or during it
            work.append(self.start(publisher, recipe, f"sleep {delay:.2f}\n{self.recipes[recipe]}"))
        return work

    def judge(self, version):
        for host in self.hosts:
            for name in "config/loaded", "switched/loaded", "restart/restarted":
                wait_for(f"{version} in {name} of {host.name}",
                         lambda: read(host.home / name) == version)
            if self.cluster.has_nodes:
                assert read(host.zk / "etc/local/listen.conf") == f"listen {host.name}:443"
        assert read("backed-up") == version, "the daily job did not run"
        healthy = [f"{host.name}:8080" for host in self.hosts if host.name != read("sick")]
        wait_for(f"the services {healthy}", lambda: self.output("services").split() == healthy)
        for host in self.hosts:
            wait_for(f"the upstream list of {host.name}", lambda: healthy ==
                     re.findall(r"server (.*);", read(host.home / "upstream/loaded")))
        self.judge_queue(version)
        if "who" in self.recipes:
            wait_for("the leader's name",
                     lambda: (h := self.leader()) and h.name in self.output("who"))

    def judge_queue(self, version):
        wait_for("all queued jobs", lambda: set(read("queued").split()) <= set(self.handled()))
        wait_for("the bad job in /zk/failed",
                 lambda: f"bad-{version}" in map(read, self.admin.zk.glob("failed/*")))
        assert len(read(f"bad-{version}").split()) <= 3, "the bad job ran too often"
        # A fault can stop each worker once between its handler and the removal of the job.
        repeated = len(jobs := self.handled()) - len(set(jobs))
        assert repeated <= self.repeated + len(self.hosts), "finished jobs were repeated"
        self.repeated = repeated

    def handled(self):
        return [job for host in self.hosts for job in read(host.home / "work/handled").split()]

    def play(self, version, fault, aims_at_leader):
        leader, anyone = wait_for("a leader", self.leader), self.chance.choice(self.hosts)
        victim = leader if aims_at_leader or fault not in FAULTS else anyone
        say(f"{version}: {fault} at {victim.name}, while {leader.name} leads")
        self.canary = "canary-" + version
        self.start(victim, "canary", f"touch /zk/app/.ephemeral/{self.canary}").finish()
        self.run("touch /zk/app/barrier")
        write("closed", "")
        waiters = [self.start(host, "barrier") for host in self.hosts]
        if self.chance.random() < 0.5:
            self.run("rm -f /zk/config/web")  # the next version is a new file
        write("stuck", victim.name)  # its next job lasts until the fault has ended
        work = self.start_work(version)
        saver = self.start(victim, "save")
        self.linger(1)
        self.cause(fault, victim)
        os.remove("producing")
        os.remove("stuck")
        self.cluster.settle()
        for service in *work, saver:
            service.finish()
        self.judge(version)
        with tarfile.open(saver.state / "zk.tgz") as archive:
            assert archive.extractfile("./app/saved").read() == b"precious\n"
        os.remove("closed")
        self.run("rm -f /zk/app/barrier")
        for service in waiters:
            service.finish()

    def restore(self):
        for script in self.recipes["save"], "rm /zk/app/saved", self.recipes["load"]:
            self.run(script)
        assert read(self.admin.zk / "app/saved") == "precious"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("layout", choices=["clients", "nodes"])
    parser.add_argument("--page", default=PAGE)
    parser.add_argument("--options", default="", help="more mount options, each after a comma")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--faults", nargs="+", choices=(*FAULTS, *STOPS, "mount-removed"),
                        help="only these, and at the leader")
    arguments = parser.parse_args()
    trial = Trial(arguments)
    trial.set_up()
    faults = [*FAULTS, trial.chance.choice(STOPS)]
    for number, fault in enumerate(arguments.faults or trial.chance.sample(faults, len(faults))):
        trial.play(f"v{number + 1}", fault, arguments.faults or trial.chance.random() < 0.75)
    trial.restore()
    assert read("queued"), "no job was queued"
    say(f"all promises held; {len(read('queued').split())} jobs were queued")


if __name__ == "__main__":
    main()
