"""Compares the configuration keys of Apache ZooKeeper with those of zkfsd.

    apache-keys.py treated ZKFSD    Each of Apache's keys is implemented, harmless or refused.
    apache-keys.py own ZKFSD        zoo.cfg(5) names exactly the keys that Apache lacks.

The keys come from the string constants of the jars in APACHE_CLASSPATH, and from apache-keys.txt.
"""
import os
import re
import struct
import subprocess
import sys
import zipfile
from pathlib import Path

HERE = Path(__file__).parent
PREFIX = "zookeeper."
# The sizes of the constants of a class file, by their tags (JVM specification, section 4.4).
UTF8, LONG, DOUBLE, STRING = 1, 5, 6, 8
SIZES = {3: 4, 4: 4, 5: 8, 6: 8, 7: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4,
         19: 2, 20: 2}


def read_lists():
    parts = re.split(r"^\[(.*)\]$", re.sub(r"#.*", "", (HERE / "apache-keys.txt").read_text()),
                     flags=re.M)
    return {name: set(words.split()) for name, words in zip(parts[1::2], parts[2::2])}


def read_constants(data):
    """Returns the string literals of a class, and all its texts, such as the names of methods."""
    texts, literals = {}, []
    count, = struct.unpack_from(">H", data, 8)
    index, at = 1, 10
    while index < count:
        tag, number = struct.unpack_from(">BH", data, at)
        if tag == UTF8:
            texts[index] = data[at + 3:at + 3 + number].decode(errors="replace")
        elif tag == STRING:
            literals.append(number)
        at += 1 + (2 + number if tag == UTF8 else SIZES[tag])
        index += 2 if tag in (LONG, DOUBLE) else 1
    return [texts[number] for number in literals], set(texts.values())


def keys_of_class(name, literals, texts):
    reads_properties = texts & {"getProperty", "getInteger", "getLong", "getBoolean"}
    for text in literals:
        # In a concatenation, \1 stands for the variable part.
        if name.endswith("X509Util") and re.fullmatch(r"\x01[a-z][\w.]+", text):
            yield from ("ssl." + text[1:], "ssl.quorum." + text[1:])
        elif not re.fullmatch(r"[a-z][\w.-]*\w", text) or text.startswith("org."):
            continue
        elif (text.startswith(PREFIX) or name == "QuorumPeerConfig"
              or reads_properties and "." in text):
            yield text.removeprefix(PREFIX)


def apache_keys():
    keys = set(LISTS["more keys"])
    for path in map(Path, os.environ["APACHE_CLASSPATH"].split(":")):
        if path.name.startswith("zookeeper"):
            with zipfile.ZipFile(path) as jar:
                for name in jar.namelist():
                    if name.endswith(".class"):
                        keys.update(keys_of_class(Path(name).stem, *read_constants(jar.read(name))))
    assert {"tickTime", "skipACL", "jute.maxbuffer", "ssl.quorum.crl"} <= keys, "keys are missing"
    return keys - LISTS["not settings"]


def check(line):
    Path("probe.cfg").write_text(
        f"dataDir=data\nclientPort=0\nclientPortAddress=127.0.0.1\n{line}\n")
    return subprocess.run([ZKFSD, "--check", "--strict", "probe.cfg"], capture_output=True,
                          text=True, timeout=60)


def treatment(key):
    """A refusal of the value counts as a failing check. The values cover numbers and booleans."""
    for value in ("0", "true", "no"):
        result = check(f"{key}={value}")
        if f"{key}: unknown key" in result.stderr:
            return "unknown" if result.returncode == 2 else "silent"
        if result.returncode == 2:
            return "fails"
        if re.search(rf"^(# )?{re.escape(key)}(=| is set)", result.stdout, re.M):
            return "implemented"
    return "silent"


def report(what, keys):
    if keys:
        faults.append(f"{what}: {' '.join(sorted(keys))}")


def compare_treated():
    assert check("").returncode == 0, "the check fails without any key"
    found = {"implemented": set(), "fails": set(), "unknown": set(), "silent": set()}
    for key in apache_keys():
        found[treatment(key)].add(key)
    print({name: len(keys) for name, keys in found.items()})
    report("ignored silently, but not known to be harmless", found["silent"] - LISTS["harmless"])
    report("unknown to zkfsd", found["unknown"] - LISTS["may be unknown"])
    report("listed as harmless, but not ignored silently", LISTS["harmless"] - found["silent"])


def compare_own():
    page = (HERE / "../../src/man/zoo.cfg.5").read_text().partition(".Ss Keys without")[0]
    described = set(re.findall(r"^\.It Cm ([\w.-]*\w)\s", page, re.M))
    sentence = re.search(r"^Only\n.*?^\.Pp", page, re.M | re.S)[0]
    names = set(" ".join(re.findall(r"^\.Cm (.*)", sentence, re.M)).split())
    marked = {key for key in described if {key, key.partition(".")[0] + ".*"} & names}
    report("marked wrongly in zoo.cfg(5)", marked ^ (described - apache_keys()))


LISTS = read_lists()
ZKFSD = sys.argv[2]
faults = []
globals()["compare_" + sys.argv[1]]()
sys.exit("\n".join(faults) or None)
