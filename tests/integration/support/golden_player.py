"""Plays recorded exchanges (tests/golden) on servers of ours: sends the requests, waits as recorded, compares the answers.

A Stage is what an entry is played on: one server, one that finds no others, or a cluster of three. It is used for one entry
after the other and emptied in between.
"""

import datetime
import functools
import http.client
import json
import re
import threading

from cluster import Cluster
from golden_compare import Difference, compare
from golden_differences import find_line
from golden_schema import Description
from harness import Answer, Server, eventually, http as send_simple


COMPUTED = {"success_count", "error_count", "last_success", "last_error", "status"}
KNOWN_WAIT_S = 2  # For what is not to come.
# Dkron 4 runs siblings one after the other, so its recording waits only for the last. Here they run concurrently.
EXTRA_WAITS = {"dep.child_fails_siblings_run": {"path": "/v1/jobs/k1", "until": {"/error_count": 1}}}


def send(address, request):
    """Sends it to the letter; None when nobody answers."""
    connection = http.client.HTTPConnection(address.removeprefix("http://"), timeout=30)
    headers = request.get("headers", {})
    body = request.get("body", "").encode()
    if "body_hex" in request:
        body = bytes.fromhex(request["body_hex"])
    if "body_repeat" in request:
        r = request["body_repeat"]
        body = (r["prefix"] + r["unit"] * r["count"] + r["suffix"]).encode()
    try:
        connection.putrequest(request["method"], request["path"], skip_host="Host" in headers, skip_accept_encoding=True)
        for name, value in headers.items():
            connection.putheader(name, value)
        if body or request["method"] in ("POST", "PUT", "PATCH"):
            connection.putheader("Content-Length", str(len(body)))
        connection.endheaders(body or None)
        response = connection.getresponse()
        return Answer(response.status, response.headers, response.read())
    except (ConnectionError, http.client.HTTPException):
        return None
    finally:
        connection.close()


def find(value, pointer):
    """What a JSON pointer leads to, or None."""
    for part in pointer.split("/")[1:]:
        try:
            value = value[int(part)] if isinstance(value, list) else value[part]
        except (KeyError, IndexError, TypeError):
            return None
    return value


class Stage:
    def __init__(self, kind, flags):
        self.cluster = None
        # Dkron 4 accepts every origin and host name, which by default would let any web page run commands.
        flags = ["--cors-allowed-origins=*", "--allow-insecure-cluster", *flags]
        if kind == "three":
            self.cluster = Cluster(servers=3, arguments=["--profile=lan", *flags])
            self.nodes = self.cluster.start().servers
            return
        expect = ["--bootstrap-expect=3"] if kind == "unbootstrapped" else []
        server = Server(arguments=[*expect, *flags])
        self.nodes = [server]
        if kind == "unbootstrapped":
            server.launch()
            server.address = "http://" + server.wait_log(r'Running HTTP server" address="?([^" ]+)').group(1)
        else:
            server.start()

    @functools.cached_property
    def description(self):
        return Description(self.nodes[0].get("/v1/openapi.json"))

    def assign_roles(self):
        """Role to node, as things stand now."""
        if self.cluster is None:
            return {"leader": self.nodes[0]}
        leader = self.cluster.wait_leader()
        others = [n for n in self.nodes if n is not leader]
        return {"leader": leader, "follower": others[0], "follower2": others[1]}

    def hide_addresses(self, answer):
        """The recorded cluster had one address for all nodes."""
        if answer is None:
            return answer
        addresses = re.compile(re.escape(self.nodes[0].ip.rpartition(".")[0]).encode() + rb"\.\d+")
        return Answer(answer.status, answer.headers, addresses.sub(b"127.0.0.1", answer.body))

    def empty(self):
        """Deletes all jobs, children first, and waits until nothing runs and all servers know of it."""
        leader = self.assign_roles()["leader"]
        while jobs := leader.get("/v1/jobs"):
            for job in jobs:
                if not job["dependent_jobs"]:
                    leader.call("DELETE", "/v1/jobs/" + job["name"])
        if leader.get("/v1/pause")["paused"]:
            leader.call("POST", "/v1/unpause")
        for node in self.nodes:
            eventually(lambda n=node: not n.get("/v1/jobs") and not n.get("/v1/busy"), f"{node.name} is empty")

    def close(self):
        if self.cluster is not None:
            self.cluster.close()
        else:
            self.nodes[0].close()


class Play:
    """One entry on a stage. `differences` holds pairs of the request ("GET /v1/jobs") and a Difference."""

    def __init__(self, entry, stage):
        self.entry = entry
        self.stage = stage
        self.roles = stage.assign_roles()
        self.names = {role: node.name for role, node in self.roles.items()}
        self.variables = {"HTTP_PORT": self.roles["leader"].address.rpartition(":")[2]}
        self.differences = []
        self.description = stage.description  # Before a node dies.

    def set_up(self):
        """Creates the jobs. Those with members that only a restore takes over are restored."""
        for job in self.entry["setup"].get("jobs", []):
            if COMPUTED & job.keys():
                answer = self.roles["leader"].call("POST", "/v1/restore?format=json", [job])
                is_done = answer.status == 200 and answer.json[0] == "success create " + job["name"]
            else:
                # Dkron 4 runs a job without tags on every node.
                everywhere = {"nodes": "all"} if self.stage.cluster is not None and not job.get("tags") else {}
                answer = self.roles["leader"].call("POST", "/v1/jobs", job | everywhere)
                is_done = answer.status == 201
            if not is_done:
                raise AssertionError(f"{self.entry['name']}: a job of its setup was refused: {answer.text}")

    def play(self):
        self.set_up()
        for node in self.stage.nodes if self.entry["setup"].get("jobs") else []:
            send_simple("GET", node.address + "/v1/jobs?consistent=true")
        for step in self.entry.get("steps", [self.entry]):
            self.take(step)
        return self.differences

    def take(self, step):
        if "request" in step:
            self.exchange(step)
        elif "wait_for" in step:
            self.wait_for(step["wait_for"])
        elif "sleep_ms" in step:
            threading.Event().wait(step["sleep_ms"] / 1000)
        elif "set" in step:
            for name, text in step["set"].items():
                then = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=int(text[4:-1]))
                self.variables[name] = then.strftime("%Y-%m-%dT%H:%M:%SZ")
        elif "kill_node" in step:
            killed, leader = self.roles[step["kill_node"]], self.roles["leader"]
            killed.kill()
            if leader.is_running():  # On a busy machine, gossip can take longer than the recording's pause.
                eventually(lambda: leader.members()[killed.name]["statusText"] == "failed", "the failure is detected")
        else:  # Our executors are parts of the server.
            self.differences.append(("kill_plugin", Difference("process", step["kill_plugin"], "none")))

    def fill_in(self, text):
        text = text.replace("127.0.0.1:${HTTP_PORT}", self.roles["leader"].ip + ":${HTTP_PORT}")
        return re.sub(r"\$\{(\w+)\}", lambda m: self.variables.get(m[1], m[0]), text)

    def exchange(self, step):
        request = json.loads(json.dumps(step["request"]))
        for member in ("path", "body"):
            if member in request:
                request[member] = self.fill_in(request[member])
        address = self.roles[request.get("node", "leader")].address
        for _ in range(step.get("repeat", 1)):
            answer = send(address, request)
        problem = answer and self.description.find_problem(request["method"], request["path"], answer)
        if problem:
            self.differences.append((f"{request['method']} {request['path']}", Difference("openapi.json", "", problem)))
        answer = self.stage.hide_addresses(answer)
        for name, pointer in step.get("capture", {}).items():
            self.variables[name] = find(answer.json, pointer)
        what = f"{request['method']} {step['request']['path']}"
        is_pretty = re.search(r"[?&]pretty\b", request["path"]) is not None
        self.differences += [(what, d) for d in compare(step["response"], answer, self.names, is_pretty)]

    def wait_for(self, wish):
        address = self.roles[wish.get("node", "leader")].address
        status = wish.get("status", 200)

        def fulfilled():
            answer = send(address, {"method": "GET", "path": self.fill_in(wish["path"])})
            if answer is None:
                return False
            if status >= 500:  # Which one is compared where it is an answer's.
                return answer.status >= 500
            if answer.status != status or status != 200:
                return answer.status == status
            value = answer.json
            return (all(find(value, pointer) == wanted for pointer, wanted in wish.get("until", {}).items())
                    and wish.get("length", None) in (None, len(value)))
        what = f"{self.entry['name']}: {wish}"
        is_vain = find_line(self.entry["name"], "wait", Difference("entry", "played", what)) is not None
        eventually(fulfilled, what, KNOWN_WAIT_S if is_vain else wish.get("timeout_s", 20))
        if (extra := EXTRA_WAITS.get(self.entry["name"], wish)) is not wish:
            self.wait_for(extra)
