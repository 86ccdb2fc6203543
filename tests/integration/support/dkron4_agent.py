"""A stand-in for a Dkron 4 agent: Serf with its tags, and an AgentRun that reads settings as narrowly as Dkron 4 does.

It knows the shell and http executors, and reports only success and the output.
"""

import json
import os
import re
import shlex
import subprocess
import time

from addresses import take_address
from collector import Collector, fields
from golden_grpc import varint
from harness import eventually, http


def field(number, value):
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def timestamp():
    seconds, nanos = divmod(time.time_ns(), 10**9)
    return field(1, seconds) + field(2, nanos)


def run_shell(name, config):
    """Returns the error and the output."""
    entries = (entry.split("=", 1) for entry in config.get("env", "").split(",") if "=" in entry)
    words = ["/bin/sh", "-c", config["command"]] if config.get("shell") == "true" else shlex.split(config["command"])
    done = subprocess.run(words, env={"PATH": os.defpath, **dict(entries), "ENV_JOB_NAME": name}, input=b"",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return f"exit status {done.returncode}" if done.returncode else "", done.stdout


def run_http(_, config):
    lines = json.loads(config.get("headers", "[]"))
    headers = {line.split(":")[0]: line.split(":")[1].strip() for line in lines} if isinstance(lines, list) else {}
    response = http(config["method"], config["url"], config.get("body", "").encode(), headers)
    error = ""
    if config.get("expectCode") and f"{response.status}," not in config["expectCode"] + ",":
        error = "received response code does not match the expected code"
    elif not re.search(config.get("expectBody", ""), response.text):
        error = "received response body did not match the expected body"
    return error, response.body


class Dkron4Agent(Collector):
    """Joins the server as "go", with the tag kind=go."""

    def __init__(self, test, server, *more_tags):
        super().__init__()
        test.addCleanup(self.close)
        ip = take_address()
        tags = ["role=dkron", "region=global", "dc=dc1", "version=4.1.2", f"rpc_addr={self.address}", "kind=go"]
        serf = subprocess.Popen(["serf", "agent", "-node=go", f"-bind={ip}:8946", f"-rpc-addr={ip}:7373",
                                 f"-join={server.ip}:8946", *(f"-tag={tag}" for tag in [*tags, *more_tags])],
                                stdout=subprocess.DEVNULL)
        test.addCleanup(serf.wait)
        test.addCleanup(serf.kill)
        eventually(lambda: "go" in server.members(), "the Dkron 4 agent has joined")

    def respond(self, request):
        message = fields(request)
        job, execution = fields(message[1][0]), message[2][0]
        config = {entry[1][0].decode(): entry.get(2, [b""])[0].decode() for entry in map(fields, job.get(18, []))}
        started_at = timestamp()
        error, output = {b"shell": run_shell, b"http": run_http}[job[17][0]](job[1][0].decode(), config)
        output = (error.encode() + b"\n" if error else b"") + output
        return field(1, execution + field(2, int(not error)) + field(3, output[-256_000:]) + field(7, started_at)
                     + field(8, timestamp()))
