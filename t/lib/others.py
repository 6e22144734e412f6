#!/usr/bin/env python3
"""Uses a server's databases as shells, backup tools and cron lines do, by ordinary SQLite calls.

others.py hold DATABASE STATEMENT

  Runs it and keeps its locks: a select stays at its first row. Prints "holds"; ends at SIGTERM.

others.py loop DIRECTORY...

  Until SIGTERM: takes one database after the other, over and over, and does to each, by turns, all
  that is in TURNS. Prints how often what was done, and was refused because the server writes; one
  that is found malformed ends it with status 1.
"""
import collections
import glob
import random
import signal
import sqlite3
import sys
import tempfile
import time


def connect(database):
    return sqlite3.connect(database, timeout=0, isolation_level=None)


def hold(database, statement):
    rows = connect(database).execute(statement)
    if statement.startswith("select"):
        rows.fetchone()
    print("holds", flush=True)
    signal.pause()


def run(statement, held_s=0.0):
    def turn(connection):
        rows = connection.execute(statement)
        row = rows.fetchone()
        time.sleep(held_s)
        # A checkpoint that others prevent says so in its row.
        if row and "checkpoint" in statement and row[0]:
            raise sqlite3.OperationalError("database is locked")
    return turn


def vacuum_into(connection):
    with tempfile.TemporaryDirectory() as directory:
        connection.execute("vacuum into '%s/copy'" % directory)


def backup(connection):
    with tempfile.TemporaryDirectory() as directory:
        connection.backup(sqlite3.connect(directory + "/copy"))


TURNS = {
    "passive": run("pragma wal_checkpoint(passive)"),
    "full": run("pragma wal_checkpoint(full)"),
    "restart": run("pragma wal_checkpoint(restart)"),
    "truncate": run("pragma wal_checkpoint(truncate)"),
    "immediate": run("begin immediate", 0.3),
    "exclusive": run("begin exclusive", 0.3),
    "select": run("select * from sqlite_schema", 0.3),
    "check": run("pragma quick_check"),
    "vacuum-into": vacuum_into,
    "backup": backup,
    "mode": run("pragma journal_mode"),
    "delete-mode": run("pragma journal_mode = delete"),
}


def take_turn(database, name):
    """What came of it. The file may go away at any time, and one that is being made is none yet."""
    try:
        connection = sqlite3.connect("file:%s?mode=rw" % database, uri=True, timeout=0,
                                     isolation_level=None)
        try:
            TURNS[name](connection)
        finally:
            connection.close()
        return "done"
    except sqlite3.Error as error:
        if "malformed" in str(error):
            raise SystemExit("others: %s: %s" % (database, error))
        return "locked" if "locked" in str(error) else "gone"


def loop(directories):
    random.seed(1)
    counts = collections.Counter()
    is_over = []
    signal.signal(signal.SIGTERM, lambda *_: is_over.append(True))
    print("loops", flush=True)
    while not is_over:
        databases = [name for each in directories for name in glob.glob(each + "/*.db")]
        random.shuffle(databases)
        for database in databases:
            name = random.choice(list(TURNS))
            counts[name, take_turn(database, name)] += 1
            if is_over:
                break
    for (name, outcome), count in sorted(counts.items()):
        print(name, outcome, count)


if __name__ == "__main__":
    if sys.argv[1] == "hold":
        hold(*sys.argv[2:])
    else:
        loop(sys.argv[2:])
