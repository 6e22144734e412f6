"""The members as a whole: their roles, starts and stops."""
import contextlib

from kazoo import exceptions

from . import clients, config
from .expect import PATIENCE_SECONDS, wait_for
from .server import ZKFSD, Ports, Server

MACHINE_COUNT = 6
PORT_COUNT = MACHINE_COUNT * len(Ports._fields)


class Ensemble:
    """A single server, or several. All members run between two steps."""

    def __init__(self, folder, ports, features, tell):
        self.features, self.tell = features, tell
        self.machines = [Server(i + 1, folder / str(i + 1), Ports(*ports[i::MACHINE_COUNT]),
                                features, tell) for i in range(MACHINE_COUNT)]
        self.members = []
        self.is_standalone = True   # the configuration has no server lines

    @property
    def voters(self):
        return [member for member in self.members if not member.is_observer]

    @property
    def observers(self):
        return [member for member in self.members if member.is_observer]

    @property
    def running(self):
        return [member for member in self.members if member.process]

    @property
    def spare_voter_count(self):
        """How many voters may be down while the others serve."""
        return (len(self.voters) - 1) // 2

    @property
    def dispensable(self):
        """The members of which any one may be down while the others serve."""
        return self.members if self.spare_voter_count else self.observers

    def all_but(self, *servers):
        return [member for member in self.members if member not in servers]

    def new_machine(self, dice, is_observer=False):
        """Adds a machine with an empty disk to the members. No configuration names it yet."""
        machine = dice.choice([machine for machine in self.machines if machine not in self.members])
        machine.is_observer = is_observer
        machine.new_disk()
        self.members.append(machine)
        return machine

    def add_machines(self, dice, voter_count):
        """Adds machines up to that many voters, and configures all members alike."""
        while len(self.voters) < voter_count:
            self.new_machine(dice)
        self.is_standalone = voter_count == 1
        if "observers" in self.features and not self.is_standalone:
            self.new_machine(dice, is_observer=True)
        self.configure(*self.members)

    def configure(self, *servers):
        """Writes the present members into the zoo.cfg of servers."""
        for server in servers:
            server.configure([] if self.is_standalone else self.members)

    # Roles

    def wait_until_serving(self):
        """Waits until all running members serve in their roles. Returns the one that leads."""
        def leader():
            modes = {member: member.mode() for member in self.running}
            leaders = [member for member in modes if modes[member] in ("leader", "standalone")]
            if leaders and all(modes[member] == self.role(member, leaders[0]) for member in modes):
                return leaders[0]
        return wait_for("all running members to serve, with one leader", leader)

    def role(self, member, leader):
        if self.is_standalone:
            return "standalone"
        return "leader" if member is leader else "observer" if member.is_observer else "follower"

    def pick(self, dice, among=None):
        """Draws a role, and returns a member that has it."""
        leader = self.wait_until_serving()
        among = among or self.members
        role = dice.choice(sorted({self.role(member, leader) for member in among}))
        member = dice.choice([member for member in among if self.role(member, leader) == role])
        self.tell(f"the operator picks {member}, the {role}")
        return member

    def leader_last(self):
        leader = self.wait_until_serving()
        return [member for member in self.running if member is not leader] + [leader]

    def newest_voter(self):
        """The stopped voter with the highest zxid, which has every acknowledged write."""
        return max(self.voters, key=lambda voter: voter.verify().zxid)

    # Starts and stops

    def launch(self, dice, program=ZKFSD):
        """Starts the members that are down, in any order."""
        down = self.all_but(*self.running)
        for member in dice.sample(down, len(down)):
            member.start(program)

    def start(self, dice, program=ZKFSD):
        self.launch(dice, program)
        self.wait_until_serving()

    def stop(self):
        for member in self.leader_last():
            member.stop()

    def kill(self):
        for member in self.running:
            member.kill()

    def reconfig(self, joining=(), leaving=()):
        """Asks for the change until the configuration names the present members."""
        change = (",".join(map(config.server_line, joining)) or None,
                  ",".join(str(server.id) for server in leaving) or None, None, -1)
        self.tell(f"reconfig: add {change[0]}, remove {change[1]}")
        try_again = (*clients.NO_ANSWER, exceptions.NewConfigNoQuorumError,
                     exceptions.ReconfigInProcessError)
        with clients.session(self.all_but(*joining)[0]) as zk:
            clients.ask(zk.add_auth_async, "digest", config.SUPER_LOGIN)

            def is_committed():
                with contextlib.suppress(*try_again):
                    return zk.reconfig_async(*change).get(timeout=PATIENCE_SECONDS)
            wait_for("the answer to reconfig", is_committed)
