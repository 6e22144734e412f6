"""Compares the lists in the manual pages with the programs, in both directions.

usage: manual.py options                  command-line options, also in --help
       manual.py mount-options            mount options, also in --help
       manual.py commands                 the commands of zkcli, and their options
       manual.py refusals                 the keys that zkfsd names when it refuses a configuration
       manual.py references               the sections that pages and messages refer to
       manual.py metrics FILE             FILE has the answer to /metrics
       manual.py admin-commands FILE      FILE has the answer to /commands

t/unit/zkfsd/test-config-keys.c does the same for the table of keys.
"""
import os
import re
import subprocess
import sys
from pathlib import Path

SOURCE = Path(os.environ["srcdir"])
BUILD = Path(os.environ["builddir"])
MOUNT_OPTIONS = "fs/host/options.c"
differences = []


def compare(what, documented, actual):
    assert documented and actual, f"no {what} found"
    differences.extend(f"{what}: {name} is not documented" for name in sorted(actual - documented))
    differences.extend(f"{what}: {name} does not exist" for name in sorted(documented - actual))


def source(name):
    return (SOURCE / name).read_text()


def table(name, variable):
    """Returns the initializer of a C array."""
    return re.search(variable + r"\[\] = \{(.*?)\};", source(name), re.S)[1]


def section(page, heading):
    text = source("src/man/" + page)
    level, rest = re.search(rf"^\.S([hs]) {heading}\n(.*)", text, re.S | re.M).groups()
    return re.split(r"^\.Sh " if level == "h" else r"^\.S[hs] ", rest, flags=re.M)[0]


def heads(text):
    """Returns the heads of all list items, each as one line, without their defaults."""
    text = re.sub(r"\.It Xo\n(.*?)\.Xc\n",
                  lambda match: ".It " + match[1].replace("\n.", " ")[1:], text, flags=re.S)
    return [head.split(" Pq ")[0] for head in re.findall(r"^\.It (.*)", text, re.M)]


def names(text):
    """Returns the names in heads such as "Cm a , b" and "Cm a Ns = Ns Ar value"."""
    return {part.removeprefix("Cm ").split()[0]
            for head in heads(text) if head.startswith("Cm ") for part in head.split(" , ")}


def flags(text):
    return {"-" + flag for flag in re.findall(r"\bFl (\S+)", text)}


def help_of(program):
    return subprocess.run([program, "--help"], check=True, capture_output=True, text=True).stdout


def explained(text):
    """Returns the names in the left column of a help text."""
    columns = re.findall(r"^  (\S+(?: \S+)*)(?:  |\n {20})", text, re.M)
    return {re.match(r"[-\w.]*", part)[0] for column in columns for part in column.split(", ")}


def getopt_options(name, variable):
    long = re.findall(r'\{"([-\w]+)"', table(name, variable))
    short = re.search(r'getopt\(argc, argv, (?:\w+ \? "\S+" : )?"(\S+)"', source(name))[1]
    return {"--" + option for option in long} | {"-" + letter for letter in short if letter != ":"}


def script_options(name):
    cases = re.findall(r"^\t(-[-\w |]+)\)", source(name), re.M)
    return SOURCE / name, {flag for case in cases for flag in case.split(" | ")} - {"--"}


def check_options():
    programs = {
        "zkfs.8": (BUILD / "zkfs", getopt_options("fs/host/command_line.c", "long_options")),
        "zkfsd.8": (BUILD / "zkfsd",
                    getopt_options("replica/zkfsd/command_line.c", "known_options")
                    - {"--s", "--st"}),
        "zkcli.1": (BUILD / "zkcli",
                    set(re.findall(r'"(--?[-\w]+)"', source("src/cli/settings.c"))) - {"-D"}),
        "zkfs-init.8": script_options("scripts/zkfs-init"),
        "zkfs-install.8": script_options("scripts/zkfs-install"),
    }
    for page, (program, options) in programs.items():
        compare(f"options in {page}", flags(" ".join(heads(section(page, "OPTIONS")))), options)
        if program.exists():
            listed = {name for name in explained(help_of(program)) if name.startswith("-")}
            compare(f"options in {program.name} --help", listed, options)


def check_mount_options():
    tables = table(MOUNT_OPTIONS, "mount_options") + table(MOUNT_OPTIONS, "flag_options")
    options = set(re.findall(r'\{"([\w.]+)",', tables))
    compare("mount options in zkfs.8", names(section("zkfs.8", "MOUNT OPTIONS")), options)
    if (BUILD / "zkfs").exists():
        listed = explained(help_of(BUILD / "zkfs").partition("\nMount options")[2])
        compare("mount options in zkfs --help", listed, options)

    ignored = set(re.findall(r'"(\w+)"', table(MOUNT_OPTIONS, "ignored_options")))
    text = section("zkfs.8", "Options without an effect")
    words = " ".join(re.findall(r"^\.Cm (.*)", text, re.M))
    compare("ignored mount options",
            {word.removeprefix("no") for word in words.split() if re.fullmatch(r"\w+", word)},
            {option.removeprefix("no") for option in ignored})


def check_commands():
    text = section("zkcli.1", "COMMANDS")
    entries = re.split(r"\{\.name = ", table("src/cli/command.c", "commands"))
    commands = {match[1]: entry for entry in entries if (match := re.match(r'"(\w+)"', entry))}
    compare("zkcli commands", names(text), set(commands))
    for name, entry in commands.items():
        options = re.search(r"\.options = (\w+)", entry)
        if not options or ".instead" in entry:
            continue
        actual = set(re.findall(r'\.name = "-?(\w+)"', table("src/cli/command.c", options[1])))
        forms = " ".join(head for head in heads(text) if head.split()[1] == name)
        compare(f"options of {name}", {flag.lstrip("-") for flag in flags(forms)}, actual)


def check_refusals():
    """Every key that a check of several settings names must be under DIAGNOSTICS."""
    text = "".join(path.read_text() for path in (SOURCE / "replica/config").glob("*.c"))
    calls = r"(?:config_fail_missing|config_refuse_empty|check_auth|check_clients|check_quorum)"
    keys = set(re.findall(calls + r'\(\s*config,\s*"([\w.]+)"', text))
    documented = set(section("zoo.cfg.5", "DIAGNOSTICS").split())
    keys = {key.removesuffix("N") for key in keys}
    compare("keys that stop a start", documented & keys, keys)


def check_references():
    """A reference is 'SECTION in page(N)' or '"Subsection" in page(N)', or the same in mdoc."""
    pages = {path.name: re.findall(r"^\.S[hs] (.*)", path.read_text(), re.M)
             for path in SOURCE.glob("src/man/*.[1-8]")}
    patterns = ("README", "NEWS", "src/man/*.[1-8]", "src/*/*.[ch]", "fs/**/*.[ch]",
                "replica/*/*.[ch]", "scripts/*/*.y*ml")
    cited = set()
    for path in (path for pattern in patterns for path in SOURCE.glob(pattern)):
        text = path.read_text().replace('\\"', '"')
        text = re.sub(r"^\.Xr (\S+) (\d)", r"\1(\2)", text, flags=re.M)
        text = re.sub(r"^\.Dq (.*)", r'"\1"', text, flags=re.M)
        found = re.findall(r'(?:"([A-Z][\w ]+)"|\b([A-Z][A-Z ]+)) (?:in|of) (z[-\w.]+)\((\d)\)',
                           " ".join(text.split()))
        cited |= {f"{quoted or bare} in {page}.{number}" for quoted, bare, page, number in found}
    existing = {f"{heading} in {page}" for page in pages for heading in pages[page]}
    compare("sections", cited, cited & existing)


def check_metrics(answer):
    exported = set(re.findall(r"^# TYPE (\S+)", Path(answer).read_text(), re.M))
    exported -= {name + "_total" for name in exported}
    exported = {re.sub(r"^(ttl_node_.*)_total$", r"\1", name) for name in exported}
    compare("metrics", names(section("zkfsd-http.7", "METRICS")),
            {re.sub(r"^op_count_(?!total).*", "op_count_*", name) for name in exported})


def check_admin_commands(answer):
    documented = {head.split()[1] for head in heads(section("zkfsd-http.7", "COMMANDS"))}
    compare("admin commands", documented, set(re.findall(r">(\w+)</a>", Path(answer).read_text())))


globals()["check_" + sys.argv[1].replace("-", "_")](*sys.argv[2:])
sys.exit("\n".join(differences) or None)
