#!/usr/bin/env python3
"""Compares what members say of their ensemble with the truth.

status.py ZKCLI MEMBERS GRADE TOLERATED STATE...

MEMBERS are the directories of those that are asked, separated by spaces. Each must give that
grade, that number of tolerated failures ("-": none is known), and one STATE for each server from 1
on: "ROLE:STATE" or "STATE". It must give them in zkcli status, its JSON and its exit status, on
the page, in /status.json and in /metrics.
"""
import json
import re
import subprocess
import sys
import urllib.request
from pathlib import Path

EXIT_STATUS = {"healthy": 0, "degraded": 1, "unknown": 1, "not serving": 2}


def fetch(member, path):
    port = Path(member, "http_port").read_text().strip()
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    return opener.open(f"http://127.0.0.1:{port}{path}", timeout=10).read().decode()


def run_status(zkcli, member, *options):
    server = "127.0.0.1:" + Path(member, "port").read_text().strip()
    return subprocess.run([zkcli, "-server", server, "status", *options], text=True,
                          stdout=subprocess.PIPE, timeout=60)


# Each of these returns the grade, the tolerated failures, and each member's role and state.
# Tolerated failures are ... where they are not shown as a number.

def from_json(text):
    view = json.loads(text)
    return (view["grade"], view["tolerated_failures"],
            [(member["role"] or "none", member["state"]) for member in view["members"]])


def from_table(result):
    grade = re.match(r"Status: ([a-z ]+?) for ", result.stdout)[1]
    assert result.returncode == EXIT_STATUS[grade], result
    rows = [re.split(r"  +", line) for line in result.stdout.splitlines()
            if re.match(r"\d+  ", line)]
    return grade, ..., [(row[1].replace("-", "none"), row[3]) for row in rows]


def from_page(text):
    return (re.search(r'id=verdict[^>]* data-grade="([^"]*)"', text)[1], ...,
            re.findall(r'data-sid=\d+ data-role="([^"]*)" data-state="([^"]*)"', text))


def from_metrics(text):
    grade = re.search(r'^zkfs_ensemble_grade{grade="(\w+)"} 1$', text, re.M)[1].replace("_", " ")
    tolerated = re.search(r"^zkfs_tolerated_failures (\d+)$", text, re.M)
    members = re.findall(r'^zkfs_member_info{member="(\d+)",role="(\w+)",state="([^"]*)"', text,
                         re.M)
    for sid, _, state in members:
        in_sync = re.findall(rf'^zkfs_member_in_sync{{member="{sid}"}} (\d)$', text, re.M)
        assert in_sync == {"in sync": ["1"], "unknown": [], "serving": []}.get(state, ["0"]), text
    if grade in ("healthy", "degraded"):
        assert "\nzkfs_has_leader 1\n" in text
    if all(role != "leader" for _, role, _ in members) and len(members) > 1:
        assert "\nzkfs_has_leader 0\n" in text
    return grade, tolerated and int(tolerated[1]), [member[1:] for member in members]


def sources(zkcli, member):
    yield "/status.json", from_json(fetch(member, "/status.json"))
    yield "/metrics", from_metrics(fetch(member, "/metrics"))
    yield "the page", from_page(fetch(member, "/"))
    yield "zkcli status", from_table(run_status(zkcli, member))
    yield "zkcli status --json", from_json(run_status(zkcli, member, "--json").stdout)


def main():
    zkcli, members, grade, tolerated, *states = sys.argv[1:]
    for member in members.split():
        for name, (its_grade, its_tolerated, rows) in sources(zkcli, member):
            if (its_grade != grade
                    or its_tolerated not in (..., None if tolerated == "-" else int(tolerated))
                    or len(rows) != len(states)
                    or any(state not in (row[1], ":".join(row))
                           for state, row in zip(states, rows))):
                sys.exit(f"{name} of {member} says: {its_grade}, {its_tolerated}, {rows}")


if __name__ == "__main__":
    main()
