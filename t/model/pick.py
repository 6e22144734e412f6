"""Chooses steps and their arguments. It looks only at the model, so timing changes no choice."""
import collections
import random

from expect import require
from setups import MOUNTS
from trees import DIR, FILE, LINK, USERS

# Few names, so that steps meet. No name or link has "..", so no call leaves the tree.
NAMES = "abcd"
DEPTH_MAX = 3
MODES = {FILE: [0o666, 0o666, 0o644, 0o644, 0o660, 0o600, 0o400, 0o4777, 0o2775],
         DIR: [0o777, 0o777, 0o777, 0o755, 0o770, 0o711, 0o700, 0o1777, 0o2777]}

Step = collections.namedtuple("Step", "function weight choose")
STEPS = {}


def step(weight, choose=lambda pick: ()):
    def register(function):
        assert function.__name__ not in STEPS
        STEPS[function.__name__] = Step(function, weight, choose)
        return function
    return register


class Picker:
    def __init__(self, world):
        self.world, self.random = world, random.Random(world.setup.seed)
        self.last_mount, self.last_path = 0, ""
        self.weights = [one.weight * self.emphasis(one.function.__module__)
                        for one in STEPS.values()]

    def emphasis(self, theme):
        return random.Random(f"{self.world.setup.seed} {theme}").choice([0.3, 1, 1, 2])

    def step(self):
        """Its name, followed by its arguments."""
        [name] = self.random.choices(list(STEPS), self.weights)
        if len(self.world.tree) < 6 and self.chance(0.4):
            name = "create" if self.world.tree else "restore_top"
        return (name, *STEPS[name].choose(self))

    def chance(self, probability):
        return self.random.random() < probability

    def among(self, *choices):
        require(choices)
        return self.random.choice(choices)

    def mount(self):
        """Mostly one that is connected, so that an outage lasts for some steps."""
        connected = [mount.number for mount in self.world.mounts if not mount.outage]
        if self.last_mount not in connected or self.chance(0.6):
            self.last_mount = self.among(*(connected if connected and self.chance(0.9) else MOUNTS))
        return self.last_mount

    def who(self):
        return self.mount(), self.among(0, *USERS)

    def held(self, is_suitable=lambda held: True):
        return self.among(*[key for key, held in self.world.held.items() if is_suitable(held)])

    def name(self):
        return self.among(*NAMES)

    def path(self, *kinds):
        """An existing path below the top, often the last one or one that is held."""
        paths = [path for path, entry in self.world.tree.items()
                 if path and entry.kind in (kinds or (FILE, DIR, LINK))]
        busy = {self.last_path, *(held.path for held in self.world.held.values())}
        self.last_path = self.among(*paths, *[path for path in paths if path in busy] * 3)
        return self.last_path

    def place(self):
        """A name in a directory; it may exist."""
        parents = [path for path, entry in self.world.tree.items()
                   if entry.kind != FILE and path.count("/") < DEPTH_MAX]
        self.last_path = f"{self.among('', *parents)}/{self.name()}"
        return self.last_path

    def likely(self, *kinds):
        return self.path(*kinds) if self.world.tree and self.chance(0.8) else self.place()

    def mode(self, kind):
        return self.among(*MODES.get(kind, MODES[FILE]))

    def value(self):
        """It is also a harmless target for a link."""
        return b"v%d" % self.random.randrange(10 ** self.among(2, 4, 7))

    def target(self):
        return self.among(self.name(), self.name(), f"{self.name()}/{self.name()}")
