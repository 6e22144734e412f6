"""One mount: its process, its wire, and what it may still show of the past."""
import contextlib
import os
import signal
import subprocess
from pathlib import Path

from expect import SESSION_SECONDS, eventually
from processes import Actor, Daemon
from wire import Wire


class Mount:
    def __init__(self, number, setup, point, zkfs, servers, more_options=()):
        self.number, self.point = number, point
        self.options, has_chroot, self.has_mirror = setup.mounts[number]
        self.wire, self.chroot = None, ""
        source = servers.sources.get(number)
        if not source:
            self.wire, self.chroot = Wire(servers.ports), setup.top * has_chroot
            source = self.wire.address + self.chroot
        self.prefix = setup.top.removeprefix(self.chroot)   # of the top, within the mount
        self.top = f"{self.point}{self.prefix}"

        self.outage = None      # "cut", "silence" or "expire"
        self.trees = []         # all states since the last that it is known to show
        self.is_behind = False  # others have changed something since then
        self.needs_sync = False     # and one of those changes did not wait for it
        self.unreported = set()     # paths with changes that no watch reports

        self.point.mkdir(exist_ok=True)
        options = ",".join([f"timeout={SESSION_SECONDS}", *self.options, *more_options])
        self.daemon = Daemon(self.point.with_suffix(".log"),
                             [zkfs, "-f", "-o", options, source, self.point])
        self.inspector = self.new_inspector()

    def __str__(self):
        return f"mount {self.number}"

    def describe(self):
        traits = {"own server": not self.wire, "chroot": self.chroot, "mirror": self.has_mirror}
        return ", ".join([f"{self}: -o {','.join(self.options)}", *filter(traits.get, traits)])

    def new_inspector(self):
        """The actor of the judges. Its paths begin at the mount point."""
        return Actor(self.point, 0, self.point.with_name("actors.log"))

    def status(self):
        text = self.inspector.call("read", "/.zkfs/status")
        lines = [] if isinstance(text, str) else text.decode().splitlines()
        return dict(line.partition(" ")[::2] for line in lines)

    def is_mounted(self):
        return f" {self.point} " in Path("/proc/self/mounts").read_text()

    def wait(self):
        def find_objection():
            self.daemon.check()
            return self.inspector.call("sync_top") if self.is_mounted() else "it is not mounted"

        eventually(find_objection, "a mount connects")

    def start_mirror(self):
        if self.has_mirror:
            eventually(lambda: self.status().get("inotify") != "on", "inotify is on")
            self.inspector.must("scan_mirror", "")

    def forget_inodes(self):
        """As drop_unused_inodes in t/lib/zkfs.sh."""
        subprocess.run(["mount", "-i", "-n", "-o", "remount", self.point], check=True,
                       env={**os.environ, "LIBMOUNT_FORCE_MOUNT2": "always"})

    @contextlib.contextmanager
    def late_events(self):
        """Stops the notifier, so that local calls overtake the events of remote changes."""
        notifier = int(subprocess.check_output(
            ["pgrep", "-x", "-P", str(self.daemon.process.pid), "zkfs-notifier"]))
        os.kill(notifier, signal.SIGSTOP)
        try:
            yield
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(notifier, signal.SIGCONT)

    def stop(self):
        self.inspector.kill()
        if self.wire:
            self.wire.restore()
        self.daemon.stop()
        if self.is_mounted():
            subprocess.run(["umount", "-cnl", self.point], check=True)

    def close(self):
        self.stop()
        if self.wire:
            self.wire.close()
