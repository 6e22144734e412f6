"""compared.py PART [PATTERN]: runs the same commands under zkrun lock, flock(1) and tini(1).

A row of TABLE has what zkrun must do. For each peer it says that the peer does the same, or names
the item of zkrun(1) that explains why not. PART is a key of TABLE, or "manual" to compare those
names with the page. PATTERN selects rows by their names. The mount is m1.

A command begins with the line "ready PID PARENT". Whatever is still running when its standard
input is closed prints "left running" and exits.
"""
import concurrent.futures
import contextlib
import dataclasses
import os
import re
import resource
import select
import shlex
import signal
import subprocess
import sys
import tempfile
import termios
import time
from signal import (SIGABRT, SIGALRM, SIGBUS, SIGCHLD, SIGCONT, SIGFPE, SIGILL, SIGKILL, SIGSEGV,
                    SIGSTOP, SIGSYS, SIGTERM, SIGTRAP, SIGTSTP, SIGTTIN, SIGTTOU, SIGURG, SIGUSR1,
                    SIGUSR2, SIGWINCH)
from typing import Callable

DEADLINE_S = 30
HANG_S = 0.5  # how long a dialogue waits for a peer that is expected to hang
GROUP_DELAY_S = 0.02  # "Signals" in zkrun(1)
PARALLEL_TRIALS = 8

SECTION = "Differences from flock and tini"
REMAINING, SIGNALS, GROUP, KILL = "Remaining processes", "Signals", "The process group", "SIGKILL"
SAME, NOT_COMPARED = "same", "not compared"

SUSPENDING = {SIGTSTP, SIGTTIN, SIGTTOU}
HARMLESS = {SIGCHLD, SIGCONT, SIGURG, SIGWINCH}
NOT_FORWARDED_BY_TINI = {SIGABRT, SIGBUS, SIGCHLD, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP,
                         SIGTTIN, SIGTTOU}

# The counter prints the number of each signal that it gets. With an argument, it is a server that
# needs so many seconds to stop after SIGTERM. It runs hundreds of times, so it imports little.
COUNTER = """
import _signal, os, select, sys, time
signals = _signal.valid_signals()
_signal.pthread_sigmask(_signal.SIG_BLOCK, signals)
if "LEAVES_GROUP" in os.environ:
    os.setpgid(0, 0)
os.write(1, b"ready %d %d\\n" % (os.getpid(), os.getppid()))
end = None
while not end or time.monotonic() < end:
    is_closed = select.select([0], [], [], 0)[0]
    if info := _signal.sigtimedwait(signals, 0.01):
        os.write(1, b"%d\\n" % info.si_signo)
        if info.si_signo == _signal.SIGTERM and sys.argv[1:]:
            end = end or time.monotonic() + float(sys.argv[1])
    elif is_closed and not end:
        break
os.write(1, b"saved\\n" if end else b"left running\\n")
"""


def counter(*arguments: str) -> list[str]:
    return [sys.executable, "-ISc", COUNTER, *arguments]


def bash(script: str) -> list[str]:
    return ["bash", "-c", f"echo ready $$ $PPID; {script}"]


def name_of(number: int) -> str:
    if number >= signal.SIGRTMIN:
        return f"SIGRTMIN+{number - signal.SIGRTMIN}"
    return signal.Signals(number).name


def stat_of(pid: int) -> list[str]:
    """The state, the parent, the group and the session. A process that is gone is a zombie."""
    try:
        with open(f"/proc/{pid}/stat", errors="replace") as file:
            return file.read().rpartition(")")[2].split()[:4]
    except (FileNotFoundError, ProcessLookupError):
        return ["Z", "", "", ""]


def is_suspended(pid: int) -> bool:
    return stat_of(pid)[0] == "T"


def has_ended(pid: int) -> bool:
    return stat_of(pid)[0] in "ZX"


# ---- one row under one wrapper ----

class Trial:
    def __init__(self, row: "Row", wrapper: str, cleanup: contextlib.ExitStack):
        self.wrapper = wrapper
        self.cleanup = cleanup
        self.directory = tempfile.mkdtemp(prefix=wrapper + ".", dir=os.path.abspath("trials"))
        self.lock = f"{self.directory}/lock"
        if wrapper == "zkrun":
            self.lock = os.path.abspath(f"m1/{os.path.basename(self.directory)}")
        self.prefix = {
            "zkrun": ["zkrun", "lock", *row.options.split(), self.lock],
            "flock": ["flock", *(["--close"] if "--keep" in row.options else []), self.lock],
            "tini": ["tini", "-s", "--"],
        }[wrapper]
        self.may_hang = wrapper != "zkrun" and getattr(row, wrapper) != SAME
        self.output = ""
        self.is_at_end = False

    def start(self, command: list[str], around: tuple[str, ...] = ()) -> None:
        """Starts the wrapper in a new process group, and waits until the command is ready."""
        with open(f"{self.directory}/errors", "w") as errors:
            self.process = subprocess.Popen(
                [*around, *self.prefix, *command], cwd=self.directory, process_group=0,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors,
                env={**os.environ, "LOCK": self.lock})
        self.cleanup.enter_context(self.process)
        self.cleanup.callback(self.process.kill)
        self.fd = self.process.stdout.fileno()
        self.pid = self.process.pid
        self.await_ready()
        if around:
            self.pid = self.command
            while (parent := int(stat_of(self.pid)[1])) != self.process.pid:
                self.pid = parent

    def read(self) -> None:
        if not select.select([] if self.is_at_end else [self.fd], [], [], 0.005)[0]:
            return
        try:
            data = os.read(self.fd, 4096)
        except OSError:  # a terminal that nobody has open
            data = b""
        self.output += data.decode()
        self.is_at_end = not data

    def wait_for(self, what: str, condition: Callable, seconds: float = DEADLINE_S) -> None:
        end = time.monotonic() + seconds
        while not condition():
            if time.monotonic() > end:
                raise TimeoutError(f"waited in vain for {what}, with the output {self.output!r}")
            self.read()

    def expect(self, pattern: str, seconds: float = DEADLINE_S) -> re.Match:
        """Consumes the output up to the end of the match."""
        self.wait_for(repr(pattern), lambda: re.search(pattern, self.output), seconds)
        match = re.search(pattern, self.output)
        self.output = self.output[match.end():]
        return match

    def await_ready(self, seconds: float = DEADLINE_S) -> None:
        ready = self.expect(r"ready (\d+) (\d+)\r?\n", seconds)
        self.command, self.parent = map(int, ready.groups())

    def count(self, number: int) -> int:
        return self.output.split().count(str(int(number)))

    def suspend_wrapper(self) -> None:
        os.kill(self.pid, SIGSTOP)
        self.wait_for("SIGSTOP", lambda: is_suspended(self.pid))

    def await_status(self) -> int:
        status = self.process.wait(DEADLINE_S)
        return status if status >= 0 else 128 - status

    def close(self) -> None:
        self.process.stdin.close()
        self.wait_for("the end of all processes", lambda: self.is_at_end)

    def errors(self) -> str:
        with contextlib.suppress(FileNotFoundError), open(f"{self.directory}/errors") as file:
            return file.read()
        return ""


# ---- commands ----

def runs(command: list[str], number: int = 0, send: Callable = os.kill) -> Callable:
    """
    Observes the status and the output, perhaps after a signal. It leaves out SIGCONT, which zkrun
    adds in case a process that it stops is suspended.
    """
    def observe(trial: Trial) -> str:
        trial.start(command)
        if number:
            send(trial.pid, number)
        status = trial.await_status()
        if number == SIGKILL:
            trial.wait_for("the end of the command's parent", lambda: has_ended(trial.parent))
        trial.close()
        lines = [name_of(int(line)) if line.isdigit() else line
                 for line in trial.output.splitlines() if line != str(SIGCONT.value)]
        return ", ".join([f"status {status}", *lines])
    return observe


def leaves(script: str, check: str) -> Callable:
    """Observes what another script prints after the first and all its processes have ended."""
    def observe(trial: Trial) -> str:
        result = runs(bash(script))(trial)
        printed = subprocess.run(check, shell=True, cwd=trial.directory, text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout
        return f"{result}, {printed.strip()}"
    return observe


DAEMON = """
    exec 9<&0; mkfifo up
    setsid -f bash -c 'echo >up; read <&9; echo left running'
    read <up
"""


def lock_beside_daemon(trial: Trial) -> str:
    trial.start(bash(DAEMON))
    trial.await_status()
    is_free = subprocess.run(["flock", "-w", str(DEADLINE_S), trial.lock, "true"]).returncode == 0
    trial.close()
    return f"{'free' if is_free else 'locked'}, {trial.output.strip()}"


FORKS_AT_SIGTERM = """
    exec 9<&0
    trap '(read <&9; echo left running) & exit 0' TERM
    read <&9 &
    echo ready $$ $PPID
    wait
"""


def start_script(command: list[str]) -> list[str]:
    return ["sh", "-c", '"$@"; echo the script went on', "sh", *command]


# ---- signals ----

def count_deliveries(trial: Trial, number: int) -> str:
    """Observes how often the counter has got that signal, and what it has done to the wrapper."""
    marker = SIGUSR1 if number == SIGUSR2 else SIGUSR2
    fates = []

    def is_past(condition: Callable) -> bool:
        if is_suspended(trial.pid):
            fates.append("the wrapper is suspended")
            os.kill(trial.pid, SIGCONT)
        return condition() or has_ended(trial.pid)

    # The first marker may overtake the signal, but the second is sent after the first has arrived.
    for count in () if trial.wrapper == "flock" else (1, 2):
        if not has_ended(trial.pid):
            os.kill(trial.pid, marker)
        trial.wait_for("a marker", lambda: is_past(lambda: trial.count(marker) >= count))
    trial.process.stdin.close()
    trial.wait_for("the end of the wrapper", lambda: is_past(lambda: False))
    trial.close()
    if status := trial.await_status():
        fates.append(f"status {status}")
    others = set(map(int, re.findall(r"\d+", trial.output))) - {number, marker, SIGCONT}
    return ", ".join([f"{trial.count(number)} delivered", *fates, *map(name_of, sorted(others))])


def to_process(number: int) -> Callable:
    def observe(trial: Trial) -> str:
        trial.start(counter())
        os.kill(trial.pid, number)
        return count_deliveries(trial, number)
    return observe


def to_group(number: int, *environment: str) -> Callable:
    """
    The kernel merges a signal with one that is still pending, so the wrapper is suspended until the
    command has taken the original. That is impossible for the signals of job control, which cancel
    each other. A copy of those is seen unless the command is slower than the wrapper.
    """
    def observe(trial: Trial) -> str:
        is_held = number not in SUSPENDING | {SIGCONT}
        trial.start(["env", *environment, *counter()])
        if is_held:
            trial.suspend_wrapper()
        os.killpg(trial.pid, number)
        if os.getpgid(trial.command) == trial.pid:
            trial.wait_for("the original", lambda: trial.count(number))
        if is_held:
            os.kill(trial.pid, SIGCONT)
        return count_deliveries(trial, number)
    return observe


def to_executable(trial: Trial) -> str:
    """Signals the wrapper and its children with the same program, like start-stop-daemon --exec."""
    trial.start(counter())
    family = subprocess.check_output(["pgrep", "-P", str(trial.pid)]).split()
    for pid in [pid for pid in (trial.pid, *map(int, family))
                if os.path.samefile(f"/proc/{pid}/exe", f"/proc/{trial.pid}/exe")]:
        os.kill(pid, SIGTERM)
    return count_deliveries(trial, SIGTERM)


def in_a_burst(trial: Trial) -> str:
    """Real-time signals are queued, and one with a higher number comes after them."""
    def has_caught_up() -> bool:
        os.kill(trial.pid, signal.SIGRTMAX)
        return trial.count(signal.SIGRTMAX) > 0 or has_ended(trial.pid)

    trial.start(counter())
    for _ in range(1000):
        os.kill(trial.pid, signal.SIGRTMIN)
    trial.wait_for("the end of the burst", has_caught_up)
    return f"{trial.count(signal.SIGRTMIN)} delivered"


def under_timeout(trial: Trial) -> str:
    """timeout(1) signals its child and then its group, and continues both."""
    trial.start(counter(), around=("timeout", "300"))
    trial.suspend_wrapper()  # or a busy machine could separate the two signals
    os.kill(trial.process.pid, SIGALRM)
    trial.wait_for("SIGTERM", lambda: trial.count(SIGTERM) and not is_suspended(trial.pid))
    return count_deliveries(trial, SIGTERM)


def to_process_and_group(trial: Trial) -> str:
    """Does the same to a running wrapper, and starts again if this test was too slow."""
    for _ in range(50):
        trial.output, trial.is_at_end = "", False
        trial.start(counter())
        begun = time.monotonic()
        os.kill(trial.pid, SIGTERM)
        time.sleep(GROUP_DELAY_S / 4)
        os.killpg(trial.pid, SIGTERM)
        was_in_time = time.monotonic() - begun < GROUP_DELAY_S * 0.9
        result = count_deliveries(trial, SIGTERM)
        if was_in_time:
            return result
    raise TimeoutError("the machine is too busy to send two signals in time")


# ---- a terminal ----

SUSPENDED, RUNNING = is_suspended, lambda pid: not is_suspended(pid)
PROGRAMS = {
    "reader": bash("while read line; do echo got $line; done; exit 7"),
    "worker": bash("read <gate; exit 7"),
}


def kill_session(leader: subprocess.Popen) -> None:
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        if stat_of(pid)[3] == str(leader.pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, SIGKILL)
    leader.wait()


def start_shell(trial: Trial) -> None:
    trial.fd, terminal = os.openpty()
    trial.cleanup.callback(os.close, trial.fd)
    modes = termios.tcgetattr(terminal)
    modes[3] = modes[3] & ~termios.ECHO | termios.NOFLSH
    termios.tcsetattr(terminal, termios.TCSANOW, modes)
    os.mkfifo(f"{trial.directory}/gate")
    shell = subprocess.Popen(
        ["setsid", "--ctty", "bash", "--norc", "--noediting", "+o", "history", "-bi"],
        cwd=trial.directory, stdin=terminal, stdout=terminal, stderr=terminal,
        env={**os.environ, "PS1": "prompt> ", "HISTFILE": ""})
    trial.cleanup.callback(kill_session, shell)
    os.close(terminal)
    trial.expect("prompt> ")


def dialogue(line: str, *steps: tuple) -> Callable:
    """
    Types the line into an interactive bash. A step has the keys to type, a pattern for the answer,
    and perhaps the state that the command must reach.
    """
    def observe(trial: Trial) -> str:
        seconds = HANG_S if trial.may_hang else DEADLINE_S
        jobs = {name: shlex.join(trial.prefix + command) for name, command in PROGRAMS.items()}
        start_shell(trial)
        os.write(trial.fd, f"{line.format(**jobs)}\n".encode())
        try:
            trial.await_ready(seconds)
            for keys, answer, *states in steps:
                os.write(trial.fd, keys.encode())
                trial.expect(answer, seconds)
                for state in states:
                    trial.wait_for("the command's state", lambda: state(trial.command), seconds)
        except TimeoutError as error:
            if trial.may_hang:
                return str(error)
            raise
        return "works"
    return observe


CTRL_C, CTRL_D, CTRL_Z = "\x03", "\x04", "\x1a"
SUSPEND = CTRL_Z, "Stopped", SUSPENDED
RESUME = "fg\n", "", RUNNING
TYPE = "text\n", "got text"


def status_is(status: int) -> tuple:
    return "echo status $?\n", f"status {status}"


# ---- the table ----

@dataclasses.dataclass
class Row:
    name: str
    observe: Callable[[Trial], str]
    zkrun: str
    flock: str = SAME
    tini: str = SAME
    options: str = ""
    message: str = ""  # a pattern for zkrun's standard error


def signal_rows(number: int) -> list[Row]:
    name = name_of(number)
    tini = SIGNALS if number in NOT_FORWARDED_BY_TINI else SAME
    if number in SUSPENDING:
        group = "1 delivered, the wrapper is suspended", SAME, GROUP
    else:
        group = "1 delivered", SAME if number in HARMLESS else SIGNALS, tini
    return [Row(f"{name} to the process", to_process(number), "1 delivered", SIGNALS, tini),
            Row(f"{name} to the group", to_group(number), *group)]


TABLE = {
    "commands": [
        Row("a stop that takes longer than the grace period", runs(counter("2"), SIGTERM),
            "status 0, SIGTERM, saved", flock=SIGNALS, options="--grace 0.1"),
        Row("an exit status", runs(bash("exit 7")), "status 7"),
        Row("a command that is killed", runs(bash("kill -s KILL $$")), "status 137"),
        # The last command keeps the standard output open until gzip has ended.
        Row("tee into a slow gzip",
            leaves("seq 1000 | tee >(sleep 0.5; gzip >f; :) >/dev/null", "zcat <f | wc -l"),
            "status 0, 1000", options="--grace 60"),
        Row("a slow logger",
            leaves("exec > >(while read n; do sleep 0.1; echo $n; done >log); seq 5; exit 7",
                   "xargs <log"),
            "status 7, 1 2 3 4 5", options="--grace 60"),
        Row("the lock of a slow remaining process",
            runs(bash('(sleep 0.5; flock -n "$LOCK" true || echo locked) &')),
            "status 0, locked", tini=NOT_COMPARED, options="--grace 60"),
        Row("a forking daemon", runs(bash(DAEMON)), "status 0", REMAINING, REMAINING,
            "--grace 0.1", "sent SIGTERM to bash.*--keep"),
        Row("a daemon that ignores SIGTERM", runs(bash(f"trap '' TERM; {DAEMON}")), "status 0",
            REMAINING, REMAINING, "--grace 0.1", "sent SIGTERM to bash.*sent SIGKILL to bash"),
        Row("a forking daemon with --keep", lock_beside_daemon, "free, left running",
            options="--keep --grace 0.1"),
        Row("a failure with --keep", runs(bash(f"{DAEMON} exit 7")), "status 7",
            REMAINING, REMAINING, "--keep --grace 0.1", "sent SIGTERM to bash"),
        Row("SIGTERM above a start script", runs(start_script(counter("0.5")), SIGTERM),
            "status 143, SIGTERM, saved", SIGNALS, REMAINING, "--grace 60",
            "sent SIGTERM to python"),
        Row("SIGTERM to the group of a start script",
            runs(start_script(counter("0.5")), SIGTERM, os.killpg),
            "status 143, SIGTERM, saved", tini=GROUP, options="--grace 60"),
        Row("a process that is forked after SIGTERM to the group",
            runs(["bash", "-c", FORKS_AT_SIGTERM], SIGTERM, os.killpg),
            "status 0", SIGNALS, REMAINING, "--grace 0.1", "sent SIGTERM to bash"),
        Row("SIGTERM to each process of the executable", to_executable, "1 delivered", SIGNALS),
        Row("a burst of real-time signals", in_a_burst, "1000 delivered", SIGNALS),
        Row("timeout(1)", under_timeout, "1 delivered, status 124"),
        # Whether tini passes on one signal or two depends on its speed.
        Row("SIGTERM to the process and then to the group", to_process_and_group, "1 delivered",
            SIGNALS, NOT_COMPARED),
        Row("SIGTERM to a group that the command has left", to_group(SIGTERM, "LEAVES_GROUP=1"),
            "1 delivered", flock=SIGNALS),
        Row("SIGKILL to the process", runs(bash("read; echo left running"), SIGKILL),
            "status 137", KILL, KILL),
        Row("SIGKILL to the group", runs(bash("read; echo left running"), SIGKILL, os.killpg),
            "status 137", tini=KILL),
    ],
    "signals": [row for number in sorted(signal.valid_signals() - {SIGKILL, SIGSTOP})
                for row in signal_rows(number)],
    "terminal": [
        Row("Ctrl-C",
            # flock may end before its command, which would then read the line for the shell.
            dialogue("{reader}", TYPE, (CTRL_C, "prompt> ", has_ended), status_is(130)),
            "works", tini=NOT_COMPARED),  # tini's command races with Bash for the terminal
        Row("Ctrl-Z and fg, twice",
            dialogue("{reader}", SUSPEND, RESUME, TYPE, SUSPEND, RESUME, TYPE,
                     (CTRL_D, "prompt> "), status_is(7)),
            "works", tini=GROUP),
        Row("Ctrl-Z and bg",
            dialogue("{worker}", SUSPEND, ("bg\n", "", RUNNING), ("echo >gate\n", "Exit 7")),
            "works", tini=GROUP),
        Row("kill %1 for a running job",
            dialogue("{worker} </dev/null &", ("kill %1\n", "Terminated|Exit 143", has_ended)),
            "works"),
        Row("kill %1 for a suspended job",
            # Bash may notice the end of a job that it has continued only at a later prompt.
            dialogue("{worker}", SUSPEND, ("kill %1\n", "", has_ended),
                     ("while jobs %1; do sleep 0.1; done; echo jobs left: $(jobs | wc -l)\n",
                      "jobs left: 0")),
            "works", tini=GROUP),
        Row("a read in the background",
            dialogue("{reader} &", ("", "Stopped", SUSPENDED), RESUME, TYPE),
            "works", tini=GROUP),
        Row("a pipeline whose other end reads the terminal",
            dialogue("{worker} | (head -n 1; read line </dev/tty; echo got $line; echo >gate)",
                     TYPE, ("echo status ${PIPESTATUS[*]}\n", "status 7 0")),
            "works", tini=GROUP),
    ],
}


def run_trial(row: Row, wrapper: str) -> str:
    with contextlib.ExitStack() as cleanup:
        trial = Trial(row, wrapper, cleanup)
        try:
            result = row.observe(trial)
        except (TimeoutError, subprocess.TimeoutExpired) as error:
            raise TimeoutError(f"{row.name}, under {wrapper}: {error} {trial.errors()}") from None
        if wrapper == "zkrun" and not re.search(row.message or r"\A\Z", trial.errors(), re.S):
            result += f", with the messages {trial.errors()!r}"
        return result


def judge(row: Row, results: dict[str, str]) -> list[str]:
    faults = []
    for wrapper, result in results.items():
        claim = SAME if wrapper == "zkrun" else getattr(row, wrapper)
        if claim == SAME and result != row.zkrun:
            faults.append(f"{row.name}: expected '{row.zkrun}' under {wrapper}, got '{result}'")
        if claim != SAME and result == row.zkrun:
            faults.append(f"{row.name}: {wrapper} does not differ, despite the item '{claim}'")
    return faults


def compare(rows: list[Row]) -> list[str]:
    faults = []
    os.makedirs("trials", exist_ok=True)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    pool = concurrent.futures.ThreadPoolExecutor(PARALLEL_TRIALS)
    trials = [{wrapper: pool.submit(run_trial, row, wrapper)
               for wrapper in ("zkrun", "flock", "tini") if getattr(row, wrapper) != NOT_COMPARED}
              for row in rows]
    try:
        for row, futures in zip(rows, trials):
            results = {wrapper: future.result() for wrapper, future in futures.items()}
            print(f"{row.name}: {results}", flush=True)
            faults += judge(row, results)
    except TimeoutError:
        if not faults:  # a wrong result is final, but a missed deadline gets a second try
            raise
    finally:
        pool.shutdown(cancel_futures=True)
    return faults


def check_manual() -> list[str]:
    with open(f"{os.environ['srcdir']}/src/man/zkrun.1") as file:
        section = re.search(rf"^\.Ss {SECTION}\n(.*?)^\.S[sh] ", file.read(), re.M | re.S)[1]
    listed = set(re.findall(r"^\.It (?:Dv )?(.*)", section, re.M))
    named = {claim for rows in TABLE.values() for row in rows for claim in (row.flock, row.tini)}
    named -= {SAME, NOT_COMPARED}
    return ([f"zkrun(1) lacks the item '{item}'" for item in named - listed] +
            [f"no row shows the item '{item}'" for item in listed - named])


def main(part: str, pattern: str = "") -> None:
    if part == "manual":
        faults = check_manual()
    else:
        faults = compare([row for row in TABLE[part] if re.search(pattern, row.name)])
    sys.exit("\n".join(faults) or 0)


if __name__ == "__main__":
    main(*sys.argv[1:])
