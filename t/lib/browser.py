#!/usr/bin/env python3
"""Python from stdin with a headless Chromium, driven as its developer tools do it.

browser.py URL [ARG...]

  open(path)         a page below URL
  click(text)        the link of that text, or the first whose text begins so
  log_in(name, password)    by the link "Log in", and the browser's own dialog
  text(), html()     of the page as it is now
  evaluate(script)   its value
  emulate(width, scheme)    a screen so wide, "light" or "dark"
  args, wait_for(seconds, condition)
"""
import json
import os
import subprocess
import sys
import tempfile
import time


class Tools:
    """The pipe of --remote-debugging-pipe: messages in JSON, a zero byte behind each."""

    def __init__(self, profile):
        to_read, self.output = os.pipe()
        self.input, to_write = os.pipe()

        def place():
            for number, pipe in (3, os.dup(to_read)), (4, os.dup(to_write)):
                os.dup2(pipe, number)

        self.process = subprocess.Popen(
            ["chromium", "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run",
             "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--remote-debugging-pipe", "--user-data-dir=" + profile],
            preexec_fn=place, pass_fds=(3, 4), stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL)
        os.close(to_read)
        os.close(to_write)
        self.number, self.rest, self.session, self.login = 0, b"", None, None

    def message(self):
        while b"\0" not in self.rest:
            piece = os.read(self.input, 1 << 16)
            if not piece:
                sys.exit("the browser has ended")
            self.rest += piece
        message, self.rest = self.rest.split(b"\0", 1)
        return json.loads(message)

    def send(self, method, **params):
        self.number += 1
        call = {"id": self.number, "method": method, "params": params}
        if self.session:
            call["sessionId"] = self.session
        os.write(self.output, json.dumps(call).encode() + b"\0")
        return self.number

    def let_request_go_on(self, message):
        request = message.get("params", {}).get("requestId")
        if message.get("method") == "Fetch.requestPaused":
            self.send("Fetch.continueRequest", requestId=request)
        elif message.get("method") == "Fetch.authRequired":
            self.send("Fetch.continueWithAuth", requestId=request, authChallengeResponse=self.login)

    def call(self, method, until=None, **params):
        number, result = self.send(method, **params), None
        while result is None or until:
            message = self.message()
            self.let_request_go_on(message)
            if message.get("id") == number:
                if "error" in message:
                    sys.exit("%s: %s" % (method, message["error"]))
                result = message["result"]
            if message.get("method") == until:
                until = None
        return result


def wait_for(seconds, condition):
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            print("the page says:", text(), file=sys.stderr)
            raise TimeoutError("waited %s seconds in vain" % seconds)
        time.sleep(0.1)


def open(path):
    tools.call("Page.navigate", until="Page.loadEventFired", url=sys.argv[1] + path)


def evaluate(script):
    result = tools.call("Runtime.evaluate", expression=script, returnByValue=True)
    if "exceptionDetails" in result:
        sys.exit("%s: %s" % (script, result["exceptionDetails"]))
    return result["result"].get("value")


def click(name):
    find = "[...document.links].find(a => a.textContent.startsWith(%s))" % json.dumps(name)
    if not evaluate("!!" + find):
        sys.exit("there is no link %r in:\n%s" % (name, text()))
    tools.call("Runtime.evaluate", until="Page.loadEventFired", expression=find + ".click()")


def log_in(name, password):
    tools.login = {"response": "ProvideCredentials", "username": name, "password": password}
    tools.call("Fetch.enable", handleAuthRequests=True)
    click("Log in")
    tools.call("Fetch.disable")


def text():
    return evaluate("document.body.innerText")


def html():
    return evaluate("document.body.innerHTML")


def emulate(width, scheme):
    tools.call("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1,
               mobile=width < 500)
    tools.call("Emulation.setEmulatedMedia",
               features=[{"name": "prefers-color-scheme", "value": scheme}])


args = sys.argv[2:]
with tempfile.TemporaryDirectory(dir=".", ignore_cleanup_errors=True) as directory:
    tools = Tools(os.path.abspath(directory))
    try:
        target = tools.call("Target.createTarget", url="about:blank")["targetId"]
        tools.session = tools.call("Target.attachToTarget", targetId=target,
                                   flatten=True)["sessionId"]
        tools.call("Page.enable")
        exec(compile(sys.stdin.read(), "stdin", "exec"))
    finally:
        tools.process.terminate()
        tools.process.wait()
