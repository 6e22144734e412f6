"""One seed: its story, and the checks after each step."""
import contextlib
import random
import re
import time
from pathlib import Path
from typing import NamedTuple

from . import clients, config
from .ensemble import Ensemble
from .expect import expect, expect_equal, wait_for
from .model import Model, expect_same_tree
from .server import ZKFSD


class Backup(NamedTuple):
    source: Path    # for --restore
    model: Model    # what it holds


class Life:
    def __init__(self, seed, folder, ports):
        self.seed, self.folder = seed, folder
        self.story = []
        self.features = config.draw_features(self.dice("features"))
        self.ensemble = Ensemble(folder, ports, self.features, self.tell)
        self.clients = clients.Clients(self.dice)
        self.backups = []
        self.path_count = 0
        self.checked_zxid = 0   # the last write that the last check saw on every member

    def dice(self, purpose):
        """Each purpose has its own generator, so that timing in one does not change another."""
        return random.Random(f"{self.seed} {purpose}")

    def tell(self, event):
        """Adds to the story, with a time that can be found in the servers' logs."""
        now = time.time()
        stamp = time.strftime("%H:%M:%S", time.gmtime(now)) + f".{int(now % 1 * 1000):03}"
        self.story.append(f"{stamp} {event}".replace("\n", "\n" + " " * 15))

    def new_path(self, kind):
        self.path_count += 1
        return self.folder / f"{kind}-{self.path_count}"

    def model_of(self, name, contents):
        """The model of a backup or a disk, from what --verify says that it holds."""
        expect(contents.zxid >= self.checked_zxid, f"{name} ends at zxid {contents.zxid:#x}, "
               f"but every member has served {self.checked_zxid:#x}")
        with self.clients.paused():
            model = self.clients.model.up_to(contents.zxid)
        model.expect_count(name, contents.znode_count)
        return model

    def keep_backup(self, source, contents):
        self.backups.append(Backup(source, self.model_of(source, contents)))

    def end(self):
        self.clients.stop()
        for machine in self.ensemble.machines:
            if machine.process:
                machine.process.kill()
                machine.process.wait()

    def check(self):
        """Every member serves, takes a write, holds the model's tree, and tells the truth."""
        members = self.ensemble.members
        self.ensemble.wait_until_serving()
        self.clients.see_progress()
        with self.clients.paused(), contextlib.ExitStack() as stack:
            self.clients.settle()
            sessions = {member: stack.enter_context(clients.session(member)) for member in members}
            for zk in sessions.values():
                clients.write(zk, self.clients.model.journals[clients.PROBE_ROOT])
            self.check_trees(sessions)
            self.checked_zxid = self.clients.model.last_zxid()
            for member, zk in sessions.items():
                if member.program == ZKFSD:
                    self.check_members(member, zk)
                    self.check_digests(member)
        if members[0].program == ZKFSD:
            self.check_reports(self.dice(self.checked_zxid).choice(members))

    def check_trees(self, sessions):
        first_stats = None
        for member, zk in sessions.items():
            znodes, stats = clients.read_tree(zk)
            first_stats = first_stats or stats
            expect_same_tree(member, self.clients.model.tree(), znodes)
            expect_same_tree(f"{member}, by the Stats of another member,", first_stats, stats)

    def check_members(self, member, zk):
        """/zookeeper/config names the members that the operator has chosen."""
        if self.ensemble.is_standalone:
            return
        lines = clients.ask(zk.get_async, "/zookeeper/config")[0].decode().splitlines()
        expect_equal(f"/zookeeper/config on {member}",
                     sorted(map(config.server_line, self.ensemble.members)),
                     sorted(line for line in lines if line.startswith("server.")))

    def check_reports(self, member):
        """--check and --status describe the member correctly."""
        ensemble = self.ensemble
        role = "# serves alone" if ensemble.is_standalone else (
            f"# is {member}, {'an observer' if member.is_observer else 'a participant'}, "
            f"of an ensemble of {len(ensemble.members)} with {len(ensemble.voters)} voters")
        expect_equal(f"--check on {member}", role, member.check().splitlines()[0])
        wait_for(f"--status to print the role of {member}", member.tells_its_mode)

    def check_digests(self, member):
        mismatches = wait_for(f"mntr on {member}", lambda: re.search(
            r"^zk_digest_mismatches_count\t(\d+)", member.word("mntr"), re.M))
        expect(mismatches[1] == "0", f"{member} has counted {mismatches[1]} digest mismatches")
