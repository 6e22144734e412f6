"""The set-up that a seed chooses."""
import random
from typing import NamedTuple

MOUNTS = range(3)
LOGIN = "tester:secret"
SUPER_LOGIN = "super:secret"

# The keys of servers.KINDS, repeated by weight.
SERVERS = ["zkfsd"] * 5 + ["ensemble", "nodes", "embedded", "apache", "apache"]
# The probability that a mount has the option.
OPTIONS = {"stale": 0.25, "hard": 0.3, "watch=nodes": 0.35, "cache=64k": 0.35, "nocto": 0.15}


class MountSetup(NamedTuple):
    options: list
    has_chroot: bool    # ignored for a mount with a server of its own
    has_mirror: bool    # a mirror keeps the caches full, so some mounts have none


class Setup:
    def __init__(self, seed):
        def dice(*topic):
            """Each choice has its own generator, so that a new one changes none of the others."""
            return random.Random(repr((seed, *topic)))

        def chance(probability, *topic):
            return dice(*topic).random() < probability

        self.seed = seed
        self.servers = dice("servers").choice(SERVERS)
        self.top = "/app" if chance(0.7, "top") else ""     # the znode that the steps work in
        self.top_mode = 0o2777 if chance(0.2, "setgid") else 0o777
        self.ends_with_link = chance(0.6, "link")   # a symbolic link replaces the top
        self.has_login = chance(0.55, "login")
        # Other clients create znodes that only the login may read, beginning with the top.
        self.is_protected = self.has_login and chance(0.35, "protected")
        self.link_copies = chance(0.4, "link=copy")
        common = ["auth=digest:" + LOGIN] * self.has_login + ["link=copy"] * self.link_copies
        self.mounts = [
            MountSetup(common + [name for name, odds in OPTIONS.items() if chance(odds, name, at)],
                       chance(0.7, "chroot", at), chance(0.6, "mirror", at))
            for at in MOUNTS]
