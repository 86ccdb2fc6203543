"""No request within the stated limits holds the main loop for 50 ms of CPU time.

Every job field, executor setting, parameter and body is filled to its limit with repetitive text. Each gets all of
the patterns in the soak, and one that the seed draws otherwise. The routes, fields and settings come from
the server's own descriptions, so that new ones are covered.
"""

import itertools
import json
import random
import re
import signal
import unittest
import urllib.parse

import cases
import golden_grpc
from administered_server import AdministeredServer, ManagedServer
from cluster import Cluster
from harness import IS_SOAK, SEED, eventually, sized
from receivers import open_web

LIMIT_MS = sized(250, 50)  # Even CPU time grows severalfold on a busy machine.
JOB_BYTES = 250_000
BODY_BYTES = 1_000_000
LINE_BYTES = 60_000
GRPC_BYTES = 4_000_000
GRPC_NAME_BYTES = 64 << 10
GRPC_METHODS_WITH_NAME = ["GetJob", "RunJob", "ToggleJob", "DeleteJob", "DeleteExecutions", "RaftRemovePeerByID"]
FILE_BYTES = 63 << 20
PATTERNS = ["a", " ", "a ", "a,", "1,", "a?", "${", "$(", "(", "[", "{", '"', "'", "\\", "a@b,", "<a> ", "a=b,", "%",
            "\n", "a/", "*", "1h", "{{", "é", "a: b\n", "- "]
# These would stop the server or take it out of service.
SKIPPED_ROUTES = {"/v1/leave", "/v1/pause", "/v1/scheduler/pause", "/v1/events"}


def filled(pattern, size):
    return pattern * (size // len(json.dumps(pattern)[1:-1]))


def names(size, overhead):
    """As many different names as fit, if each takes `overhead` further bytes."""
    return [f"{number:x}" for number in range(size // (4 + overhead))]


def job(**fields):
    return {"name": "job", "schedule": "" if "schedules" in fields else "@manually", "executor": "shell",
            "executor_config": {"command": "true"}, **fields}


def field(number, value):
    """A string or a nested message, encoded for gRPC."""
    value = value.encode() if isinstance(value, str) else value
    return golden_grpc.varint(number << 3 | 2) + golden_grpc.varint(len(value)) + value


class Stalls(unittest.TestCase):
    def setUp(self):
        self.random = random.Random(SEED)
        self.stalls = []
        self.start(AdministeredServer)

    def start(self, kind):
        self.s = kind("--log-level=debug", "--enable-prometheus")
        self.addCleanup(self.s.close)
        self.s.start()
        self.api = self.s.get("/v1/openapi.json")
        self.lines_read = 0
        self.barriers = itertools.count()

    def tearDown(self):
        self.assertEqual(self.stalls, [], "\n" + "\n".join(self.stalls))

    def patterns(self):
        return PATTERNS if IS_SOAK else [self.random.choice(PATTERNS)]

    def longest_hold_ms(self):
        """Of the handlers since the last call. The line that a later request logs shows that the log is complete."""
        mark = f"/v1/jobs/barrier-{next(self.barriers)}-"
        self.s.call("GET", mark)
        with self.s.changed:
            self.assertTrue(self.s.changed.wait_for(
                lambda: any(mark in line for line in self.s.lines[self.lines_read:]), 60), self.s.log())
            text = "\n".join(line for line in self.s.lines[self.lines_read:] if "blocked the event loop" in line)
            self.lines_read = len(self.s.lines)
        return max(map(int, re.findall(r"cpu_ms=(\d+)", text)), default=0)

    def measure(self, what, request):
        """A virtual machine can charge a pause of its host to any thread, so the least of three measurements counts."""
        for _ in range(3):
            response = request()
            if (held_ms := self.longest_hold_ms()) < LIMIT_MS:
                return response
        self.stalls.append(f"{held_ms} ms: {what}")
        return response

    def send(self, what, method, path, body=None, headers=None):
        return self.measure(f"{what} ({method} {path[:40]})", lambda: self.s.call(method, path, body, headers))

    def save(self, what, definition, runs=False):
        """Also reads, and may run, what was accepted."""
        if self.send(what, "POST", "/v1/jobs", definition).status != 201:
            return
        if runs:
            self.send(what, "POST", "/v1/jobs/job/run?wait=true")
        self.send(what, "POST", "/v1/jobs/job/toggle")

    def schema(self, node):
        return self.api["components"]["schemas"][node["$ref"].rpartition("/")[2]] if "$ref" in node else node

    def values(self, node, size):
        """Descriptions, and values of that size which have the schema's shape."""
        node = self.schema(node)
        types = node.get("type", "string")
        if "array" in types:
            yield "many items", names(size, 4)
        if "object" in types:
            yield "many keys", dict.fromkeys(names(size, 10), "a")
            yield "many objects", dict.fromkeys(names(size, 10), {})
            for name, inner in node.get("properties", {}).items():
                yield from ((f"{name}: {what}", {name: value}) for what, value in self.values(inner, size))
        holds_text = any(name in types for name in ("string", "array", "object"))
        for pattern in self.patterns() if holds_text else ():
            text = filled(pattern, size)
            yield repr(pattern), {"a": text} if "object" in types else [text] if "array" in types else text

    @cases.soak_only
    def test_job_fields(self):
        for name, node in self.api["components"]["schemas"]["JobDefinition"]["properties"].items():
            for what, value in self.values(node, JOB_BYTES):
                self.save(f"{name}: {what}", job(**{name: value}), runs=name != "executor")
        for name, value in (("owner_email", filled("a,", JOB_BYTES)), ("owner_email", filled("a@b ", JOB_BYTES)),
                            ("schedule", filled("1,", JOB_BYTES) + "1 1 1 1 1 *"),
                            ("schedule", "0 0 0 " + filled("L,", JOB_BYTES) + "L 2 *"),
                            ("schedule", "0 0 0 * 1 " + filled("1#1,", JOB_BYTES) + "1#2"),
                            ("schedules", [filled("1,", JOB_BYTES // 17) + f"1 {i} 1 1 1 *" for i in range(16)]),
                            ("processors", {"log": dict.fromkeys(names(JOB_BYTES, 10), "a")}),
                            ("inputs", {"A": {"options": names(JOB_BYTES, 4)}})):
            self.save(f"{name}: {str(value)[:20]}", job(**{name: value}), runs=True)
        self.save("unknown fields", job(**dict.fromkeys(names(BODY_BYTES, 8), 1)))

    @cases.soak_only
    def test_executor_settings(self):
        url = f"http://127.0.0.1:{open_web(self).port}/"
        usable = {"shell": {"command": "true"}, "http": {"method": "GET", "url": url}}
        for executor in self.s.get("/v1/executors"):
            name, settings = executor["name"], [setting["name"] for setting in executor["settings"]]
            required = usable.get(name) or {
                one["name"]: "a" for one in executor["settings"] if one["use"] == "required"}
            for setting in settings:
                for pattern in self.patterns():
                    # A regular expression of the full size takes a worker a minute.
                    text = filled(pattern, 20_000 if setting == "expectBody" else JOB_BYTES)
                    # A run must reach nothing but this test's receiver, and start no other program.
                    text = required[setting] + " " + text if name in usable and setting in required else text
                    self.save(f"{name} {setting}: {pattern!r}",
                              job(executor=name, executor_config={**required, setting: text}), runs=name in usable)
            self.save(f"{name}: unknown settings", runs=name in usable, definition=job(
                executor=name, executor_config={**dict.fromkeys(names(JOB_BYTES, 10), "a"), **required}))
        for setting, text in (("command", "true " + filled("${", JOB_BYTES)), ("env", "A=" + filled("${", JOB_BYTES))):
            self.save(f"shell {setting}: '${{'", job(executor_config={"command": "true", setting: text}), runs=True)
        for expression in (filled("a?", 20_000), r"\pL{300}"):
            self.save(f"expectBody: {expression[:8]}", runs=True, definition=job(
                executor="http", executor_config={**usable["http"], "expectBody": expression}))

    @cases.soak_only
    def test_routes(self):
        for template, operations in self.api["paths"].items():
            for method, operation in operations.items():
                if method != "parameters" and template not in SKIPPED_ROUTES:
                    self.s.call("DELETE", "/v1/jobs/job")
                    self.s.set_job("job")
                    self.try_route(method.upper(), template, operation)

    def test_paths_with_many_segments(self):
        for prefix in ("/v1/jobs/", "/v1/jobs/job/executions/", "/v1/secrets/", "/ui/"):
            # With an encoded slash, the router tries the path in two ways.
            for first in ("a", "a%2F"):
                self.send("slashes", "GET", prefix + first + "/" * LINE_BYTES + "a")

    @cases.soak_only
    def test_routes_of_managed_credentials(self):
        self.start(ManagedServer)
        for template, operations in self.api["paths"].items():
            for method, operation in operations.items():
                if method != "parameters" and "credentials" in operation["tags"]:
                    self.try_route(method.upper(), template, operation)
        # Without a valid role, the other fields are not read.
        for what, value in self.values(self.api["components"]["schemas"]["JoinTokenRequest"], BODY_BYTES * 9 // 10):
            self.send(what, "POST", "/v1/join-tokens", {"role": "agent", **value})
        for kind in ("ca", "gossip-key", "secrets-key"):
            self.assertEqual(self.send(kind, "POST", f"/v1/credentials/rotate/{kind}").status, 200)

    def try_route(self, method, template, operation):
        path = re.sub(r"{\w+}", "job", template)
        for pattern in self.patterns():
            text = urllib.parse.quote(pattern) * (LINE_BYTES // len(urllib.parse.quote(pattern)))
            if "{" in template:
                self.send(f"path: {pattern!r}", method, re.sub(r"{\w+}", "job", re.sub(r"{\w+}", text, template, 1)))
            for parameter in operation.get("parameters", []):
                if "$ref" in parameter:
                    parameter = self.api["components"]["parameters"][parameter["$ref"].rpartition("/")[2]]
                name = parameter["name"]
                if parameter["in"] == "header":
                    self.send(f"{name}: {pattern!r}", method, path, headers={name: text})
                elif parameter["in"] == "query":
                    self.send(f"{name}: {pattern!r}", method, f"{path}?{name}={text}")
                    self.send(f"many of {name}", method, path + "?" + "&".join(
                        f"{name}={value}" for value in names(LINE_BYTES, len(name) + 2)))
        for media, content in operation.get("requestBody", {}).get("content", {}).items():
            headers = {"Content-Type": media}
            for pattern in self.patterns():
                self.send(f"{media}: {pattern!r}", method, path, filled(pattern, BODY_BYTES), headers)
            # test_job_fields has the bodies that are jobs.
            if media == "application/json" and "schemas/Job" not in json.dumps(content):
                for what, value in self.values(content["schema"], BODY_BYTES * 9 // 10):
                    self.send(what, method, path, value, headers)

    def test_inputs_of_a_run(self):
        self.s.set_job("job")
        for count, status in ((10_000, 200), (10_001, 400)):
            inputs = {"env": {f"V{number}": "a" * 80 for number in range(count)}}
            self.assertEqual(self.send("env", "POST", "/v1/jobs/job/run?wait=true", inputs).status, status)

    @cases.soak_only
    def test_restores(self):
        many = [job(name=name, parent_job="root") for name in names(24_000, 4)]
        large = [job(name=f"large{number}", owner_email=filled("a,", JOB_BYTES)) for number in range(8)]
        unknown = {"command": "true", **dict.fromkeys(names(400, 0), "a")}
        doubtful = [{**child, "executor_config": unknown} for child in many[:800]]
        schedule = "0 0 0 " + filled("1,", JOB_BYTES) + "1 2 *"
        for what, body in (("one tree", json.dumps([job(name="root"), *many])), ("large jobs", json.dumps(large)),
                           ("many warnings", json.dumps([job(name="root"), *doubtful])),
                           *[("long schedules", json.dumps([job(schedule=schedule)] * 3))] * 2,
                           ("padding", '[{"name": "job", "schedule": "@manually"' + " " * FILE_BYTES + "}]")):
            self.assertEqual(self.send(what, "POST", "/v1/restore", body).status, 200)
        self.send("not an archive", "POST", "/v1/snapshot/verify", b"a" * FILE_BYTES)

    @cases.soak_only
    def test_regions_with_many_jobs_that_match_no_standby(self):
        cluster = Cluster(servers=1, arguments=["--log-level=debug"])
        self.addCleanup(cluster.close)
        self.s = cluster.start()["server1"]
        cluster.add("west1", True, arguments=["--region=west", "--federation-mode=passive"]).start()
        jobs = [job(name=name, schedule="@yearly", tags={"region": "global"}) for name in names(20_000, 0)]
        self.assertEqual(self.s.call("POST", "/v1/restore", json.dumps(jobs)).status, 200)
        request = "POST", "/v1/regions/switch", {"region": "west", "dry_run": True}
        eventually(lambda: self.s.call(*request).status == 200, "west is current")
        self.assertEqual(self.send("plan", *request).json["jobs_without_node"]["count"], len(jobs))
        for path in ("/v1/regions", "/v1/cluster/health"):
            self.assertEqual(self.send("status", "GET", path).status, 200)

    def test_grpc(self):
        address = self.s.get("/v1/leader")["Tags"]["rpc_addr"]
        options = ["-H", "authorization: " + self.s.credentials["Authorization"]]

        def call(what, method, request):
            return self.measure(f"{what} ({method})",
                                lambda: golden_grpc.call(address, f"/types.v1.Dkron/{method}", request, options))

        definition = field(1, "job") + field(3, "@manually")
        for number in (12, 18, 20, 27):  # The maps of a job.
            entries = b"".join(field(number, field(1, name)) for name in names(GRPC_BYTES, 8))
            self.assertIn("larger than 256 KiB", call(f"field {number}", "SetJob", field(1, definition + entries))[1])
        call("slashes", "GetJob", field(1, "/" * GRPC_BYTES))  # Each is escaped for the path of a policy.
        self.assertEqual(call("longest name", "GetJob", field(1, "/" * GRPC_NAME_BYTES))[:2], ("Unknown", "not found"))
        for method in GRPC_METHODS_WITH_NAME:
            for size in (GRPC_NAME_BYTES + 1, GRPC_BYTES):
                self.assertEqual(call("slashes", method, field(1, "/" * size))[:2],
                                 ("Unknown", f"the name is too long: it has {size} bytes"))
        for pattern in self.patterns():
            for number in (1, 2, 3, 7, 8, 15, 16, 17, 24):  # Its strings.
                call(f"field {number}: {pattern!r}", "SetJob",
                     field(1, definition + field(number, filled(pattern, JOB_BYTES))))
            for method in GRPC_METHODS_WITH_NAME:
                call(repr(pattern), method, field(1, filled(pattern, GRPC_BYTES)))

    def test_the_delay_is_a_metric(self):
        def samples_above(bound):
            text = self.s.call("GET", "/metrics").text
            counts = dict(re.findall(r'^dkron_event_loop_delay_seconds_bucket{le="(.+)"} (\d+)', text, re.MULTILINE))
            return int(counts["+Inf"]) - int(counts[bound])

        before = samples_above("0.25")
        self.s.signal(signal.SIGSTOP)
        with self.assertRaises(OSError):
            self.s.call("GET", "/v1", timeout=0.5)
        self.s.signal(signal.SIGCONT)
        eventually(lambda: samples_above("0.25") > before, "the stall is counted")


if __name__ == "__main__":
    cases.main()
