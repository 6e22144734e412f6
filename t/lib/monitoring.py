#!/usr/bin/env python3
"""Asks a Prometheus, or any HTTP server, on this machine.

monitoring.py get PORT PATH            prints the body
monitoring.py dashboard PORT FILE      fails with the panels that have no data
monitoring.py alerts PORT              prints the names of the pending and firing alerts
monitoring.py unknown PORT FILE        prints the metrics in these rules that nobody exports
"""
import json
import math
import re
import sys
import urllib.parse
import urllib.request


def get(port, path):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open("http://127.0.0.1:%s%s" % (port, path), timeout=10) as answer:
        return answer.read().decode()


def api(port, path):
    return json.loads(get(port, "/api/v1/" + path))["data"]


def has_data(port, expression):
    expression = expression.replace("$job", "zkfs").replace("$__rate_interval", "1m")
    result = api(port, "query?query=" + urllib.parse.quote(expression))["result"]
    return any(math.isfinite(float(sample["value"][1])) for sample in result)


def empty_panels(port, file):
    with open(file, encoding="utf-8") as text:
        panels = json.load(text)["panels"]
    assert len(panels) > 10
    return [panel["title"] for panel in panels
            if not all(has_data(port, target["expr"]) for target in panel["targets"])]


def unknown_metrics(port, file):
    with open(file, encoding="utf-8") as text:
        expressions = " ".join(re.findall(r"expr: (.*)", text.read()))
    used = set(re.findall(r"\b[a-z]+_[a-z_]+\b(?!\()", re.sub(r"\{.*?\}", "", expressions)))
    assert len(used) > 10
    return sorted(used - set(api(port, "label/__name__/values")))


def main(command, port, argument=None):
    if command == "get":
        print(get(port, argument), end="")
    elif command == "dashboard":
        sys.exit("\n".join(empty_panels(port, argument)) or None)
    elif command == "alerts":
        for name in sorted({each["labels"]["alertname"] for each in api(port, "alerts")["alerts"]}):
            print(name)
    else:
        for name in unknown_metrics(port, argument):
            print(name)


main(*sys.argv[1:])
