"""Every way in which a mount may differ from a local file system, in the words of the manual.

A judge or step that departs from the local file system calls allow() with a name from this list.

differences.py MANUAL: checks that the manual has each sentence, and that each name is used.
"""
import collections
import re
import sys
from pathlib import Path

DIFFERENCES = {
    "delay": "The writes of other clients show within a second",
    "uncommitted": "Until the commit, only the writer and its descendants of the same user can "
                   "read the new data",
    "one version": "An open file shows one version of the value. It moves to the newest version "
                   "when you read from offset 0 again",
    "size of a version": "stat and fstat by that process report the size of that version",
    "size in the kernel": "through a second descriptor also stops at that size",
    "owner in the kernel": "The kernel learns a new owner only from",
    "compare-and-set": "It fails with ESTALE if the file has changed since it was read.",
    "converted lock": "A lock that is converted without a release keeps the expected version.",
    "removed file": "Another client has changed the open file since it was read, or has removed "
                    "it.",
    "renamed file": "A descriptor or a working directory treats a rename on another mount as a "
                    "removal.",
    "replaced file": "On other mounts, a descriptor of the target keeps the old file, and writes "
                     "through it fail with ESTALE",
    "replaced in place": "Otherwise it treats the replacement as a write in place.",
    "replaced by a multi": "A multi that sets a file's value and changes its children, as a revert "
                           "may, can act as a replacement.",
    "renamed directory": "a working directory treats a rename on another mount as a removal.",
    "removed directory": "a directory that was removed or renamed there keeps its attributes, and "
                         "all names in it give ENOENT",
    "replaced twice": "A call by path gets ESTALE only if the path is replaced, or closed to "
                      "the caller, twice during that call.",
    "missing root": "operations fail with ENOENT until it exists again",
    "stays a directory": "A directory stays one until it is removed",
    "retyped file": "A descriptor of a file that becomes a directory goes on using the znode's "
                    "data",
    "data of a directory": "The file .data is listed if it is not empty",
    "rival creator": "If another client creates the same file first and makes it readable to more "
                     "users, the commit fails with EACCES",
    "locked": "Another process holds or waits for the lock of a file that would be removed.",
    "lock of a name": "It can still lock the name, but goes on reading the old file",
    "lock order": "Locks are granted in the order of the requests.",
    "broken lock": "or when another client deletes its znode. The mount then logs a warning, and "
                   "the descriptor fails with EIO",
    "fenced holder": "After the loss of an exclusive lock, all changes by its holder fail",
    "expiry": "When the session expires, its ephemeral znodes and locks are gone, and open files "
              "fail with EIO",
    "recreated file": "A write or a rename can overwrite the new file; the write then fails with "
                      "EIO",
    "stale reads": "anything that is not cached fails with ETIMEDOUT",
    "stale modes": "The cache does not notice ACL changes.",
    "stale changes": "changes, new locks and fsync fail at once with EROFS",
    "unreported ACL": "No events are raised for ACL changes",
    "link by setACL": "a name that was removed or has changed its type can give ENOTDIR",
    "kept attributes": "A mount that has a private file or directory in its cache keeps its mode "
                       "and owner",
    "hard links": "Without the option, link fails with EPERM",
    "copied link": "a later write changes only one name",
    "confined copy": "If the mode of a directory above the source keeps users out, the copy's mode "
                     "does too. The call fails with EACCES if no mode can do that",
    "special files": "FIFOs, devices, sockets or, by default, hard links fails with EPERM",
    "time of a directory": "The time of a directory is stored only together with other attributes.",
    "private for a moment": "close a public file until they set its mode",
    "default mode": "It then shows the default mode, unless that lets more users read or write, "
                    "or differs in a directory with a stored mode.",
}

used = collections.Counter()


def allow(name):
    """Returns True, so that it can end a condition."""
    assert name in DIFFERENCES, name
    used[name] += 1
    return True


def words_of(text):
    """Without mdoc's macros, the sections of cross references, and punctuation."""
    text = re.sub(r"^\.Xr (\S+) \d", r"\1", text, flags=re.M)
    return " ".join(re.findall(r"\w+", re.sub(r"^\.\w+", "", text, flags=re.M)))


def main():
    manual = words_of(Path(sys.argv[1]).read_text())
    code = "".join(path.read_text() for path in Path(__file__).parent.rglob("*.py"))
    faults = [f"the manual lacks: {sentence}" for sentence in DIFFERENCES.values()
              if words_of(sentence) not in manual]
    faults += [f"not both listed and used: {name}"
               for name in {*DIFFERENCES} ^ {*re.findall(r'allow\("(.*?)"\)', code)}]
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main()
