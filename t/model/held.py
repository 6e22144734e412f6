"""What users keep across steps: descriptors, working directories and locks."""
import dataclasses

from expect import eventually
from processes import Actor

# What others can do to a held file or directory. Its local twin then no longer stands for it.
REMOVED, RENAMED, REPLACED, BROKEN, EXPIRED = "removed", "renamed", "replaced", "broken", "expired"


class User:
    """A user on one mount: a process there, and its twin on the local file system."""

    def __init__(self, mount, uid, local, log):
        self.mount = mount
        self.actor, self.twin = Actor(mount.top, uid, log), Actor(local.top, uid, log)

    def kill(self):
        self.actor.kill()
        self.twin.kill()


@dataclasses.dataclass
class Held:
    user: User
    slot: str
    kind: str
    flags: str
    path: str               # None once it has no name
    values: set             # the values or listings that it has had while it was held
    fate: str = None
    draft: tuple = None     # a write that is not committed, and that the twin has yet to make
    read_zxid: int = None   # the mzxid of the version that it has read
    read_value: bytes = None
    was_renamed: bool = False   # since that read
    lock: str = None        # the full path of its lock's znode
    is_exclusive: bool = False  # its lock is, or was when it was lost, and is not unlocked yet

    @property
    def mount(self):
        return self.user.mount

    @property
    def is_gone(self):
        return self.fate is not None or self.path is None

    def lose(self, fate):
        """Its lock has ended on the server."""
        self.user.twin.must("lock", self.slot, "flock", "unlock", False)
        self.fate, self.lock = fate, None

    def await_release(self, znodes):
        """The kernel reports the end of a descriptor after close(2) has returned."""
        if self.lock:
            eventually(lambda: znodes.exists(self.lock), "a lock that is released ends")
        self.lock = None
