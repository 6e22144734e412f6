"""inherit.py WAY COMMAND...: runs the command with the state that an unusual caller leaves."""

import os
import resource
import signal
import sys
import tempfile

SIGNALS = signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}


def closed(digits):
    for digit in digits:
        os.close(int(digit))


def broken_stderr():
    reader, writer = os.pipe()
    os.close(reader)
    os.dup2(writer, 2)


def blocked_signals():
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)


def ignored_signals():
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def open_files(count):
    for _ in range(int(count)):
        os.set_inheritable(os.open("held", os.O_WRONLY | os.O_CREAT), True)


def umask(octal):
    os.umask(int(octal, 8))


def soft_limit(name, value):
    which = getattr(resource, "RLIMIT_" + name)
    resource.setrlimit(which, (int(value), resource.getrlimit(which)[1]))


def hard_limit(name, value):
    resource.setrlimit(getattr(resource, "RLIMIT_" + name), (int(value), int(value)))


def removed_directory():
    os.chdir(tempfile.mkdtemp(dir="."))
    os.rmdir(os.getcwd())


def empty_environment():
    """The harness finds its processes by their variables."""
    for name in list(os.environ):
        if not name.startswith(("TEST_", "ZKCLI_")) and not name.endswith("SAN_OPTIONS"):
            del os.environ[name]


def variable(name, value):
    os.environ[name] = value


if __name__ == "__main__":
    # Python itself ignores these two.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    way, *values = sys.argv[1].split(",")
    globals()[way](*values)
    os.execv(sys.argv[2], sys.argv[2:])
