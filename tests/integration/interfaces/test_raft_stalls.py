"""No log entry holds the Raft thread for 100 ms of CPU time, for pipelines of the largest stated sizes.

Each case takes one shape through its life, and prints the longest entry of each phase. Only the soak has full sizes.
"""

import concurrent.futures
import json
import re
import unittest

import cases
from harness import Server, eventually, sized

LIMIT_MS = 100
SCALE = sized(0.1, 1)
KEPT_RUNS = sized(4, 100)
PHASE_DEADLINE_S = 180
RUNS = "/v1/jobs/root/pipeline-runs"


def layers(count, width):
    """The steps below the root. Each depends on all steps of the layer above it."""
    names = [f"step-{number}" for number in range(int(count * SCALE))]
    return [{"name": name, "executor": "shell", "executor_config": {"command": "true"}, "pool": "steps",
             "parents": names[(number // width - 1) * width:][:width] if number >= width else ["root"]}
            for number, name in enumerate(names)]


class Life:
    """The phases of one pipeline, on a server of its own."""

    def __init__(self, server, steps):
        self.server, self.steps = server, steps
        self.lines_read = 0
        self.run = self.oldest = None

    def measure(self):
        phases = (self.save, self.fail, self.resume, self.cancel, self.succeed, self.repeat, self.age, self.edit,
                  self.delete, self.trim, self.uproot)
        return {phase.__name__: self.longest_entry(phase) for phase in phases}

    def longest_entry(self, phase):
        """The line that a later request logs shows that the log is complete."""
        phase()
        self.server.call("GET", f"/v1/jobs/after-{phase.__name__}?consistent=true")
        self.server.wait_log(f"after-{phase.__name__}")
        lines = self.server.lines[self.lines_read:]
        self.lines_read += len(lines)
        return max(((int(re.search(r"cpu_ms=(\d+)", line)[1]), " ".join(re.findall(r"(?:commands|kind)=\d+", line)))
                    for line in lines if "An entry took long to apply" in line), default=(0, "all below 10 ms"))

    def send(self, method, path, body=None):
        response = self.server.call(method, path, body, timeout=PHASE_DEADLINE_S)
        assert response.status < 300, f"{method} {path}: {response.status} {response.text[:500]}"
        return response.json

    def restore(self, jobs):
        results = json.loads(self.send("POST", "/v1/restore", jobs))
        assert all(line.startswith("success") for line in results), results[-1]

    def set_root(self, command):
        self.server.set_job("root", command)

    def await_end(self, status):
        def ended():
            pipeline = self.server.get("/v1/pipelines")["pipelines"][0]
            return pipeline["active_runs"] == 0 and pipeline["runs"][0]
        run = eventually(ended, "the end of the pipeline run", PHASE_DEADLINE_S)
        assert run["status"] == status, run
        self.run = f"{RUNS}/{run['id']}"

    def save(self):
        self.send("PUT", "/v1/pools/steps", {"max_running": 1, "max_wait": "1h"})
        self.restore([{"name": "root", "schedule": "@manually", "executor": "shell",
                       "executor_config": {"command": "true"}}, *self.steps])

    def fail(self):
        self.set_root("false")
        self.server.run("root")
        self.await_end("failed")

    def resume(self):
        """The first layer is launched, and waits for the pool."""
        self.server.set_job("occupant", "sleep 600", pool="steps")
        self.server.run("occupant", wait=False)
        self.set_root("true")
        self.send("POST", self.run + "/resume", {})
        width = sum(step["parents"] == ["root"] for step in self.steps)
        eventually(lambda: self.server.get("/v1/pools/steps")["waiting"] == width, "the steps wait", PHASE_DEADLINE_S)

    def cancel(self):
        self.send("POST", self.run + "/cancel", {})
        self.await_end("cancelled")

    def succeed(self):
        self.send("PUT", "/v1/pools/steps", {"max_running": 256, "max_wait": "1h"})
        self.send("POST", self.run + "/resume", {})
        self.await_end("success")

    def repeat(self):
        self.set_root("false")
        self.send("POST", self.run + "/resume", {"from": "root"})
        self.await_end("failed")

    def age(self):
        self.oldest = self.run
        for _ in range(KEPT_RUNS - 1):
            self.fail()

    def edit(self):
        """Moves the last steps to another parent at once, and back in concurrent requests."""
        self.server.set_job("other")
        moved = self.steps[-256:]
        self.restore([{**step, "parents": ["other"]} for step in moved])
        with concurrent.futures.ThreadPoolExecutor(64) as clients:
            list(clients.map(lambda step: self.send("POST", "/v1/jobs", {**step, "parents_needed": "any"}), moved))

    def delete(self):
        while (result := self.send("POST", "/v1/bulk/jobs/delete?q=step-"))["matched"]:
            assert result["succeeded"] and not result["failed"], result

    def trim(self):
        """Small runs displace the oldest large one."""
        self.server.set_job("child", parent_job="root")
        for _ in range(120 - KEPT_RUNS):
            self.server.run("root")
        assert self.server.call("GET", self.oldest).status == 404, "the oldest pipeline run is kept"

    def uproot(self):
        """Deletes the root with the rest of its history."""
        for name in ("child", "root"):
            self.send("DELETE", f"/v1/jobs/{name}")


class RaftStalls(unittest.TestCase):
    def check(self, steps):
        """A virtual machine can charge a pause of its host to any thread, so the least of three measurements counts."""
        least = {}
        for _ in range(3):
            server = Server(arguments=["--log-level=debug"])
            self.addCleanup(server.close)
            for phase, longest in Life(server.start(), steps).measure().items():
                print(f"{self._testMethodName} {phase:8} {longest[0]:4} ms  {longest[1]}")
                least[phase] = min(longest, least.get(phase, longest))
            if max(least.values())[0] < LIMIT_MS:
                return
        self.fail({phase: longest for phase, longest in least.items() if longest[0] >= LIMIT_MS})

    def test_chain(self):
        self.check(layers(1_000, 1))

    @cases.takes(30)
    def test_fan(self):
        self.check(layers(4_999, 4_999))

    def test_full_layers(self):
        self.check(layers(1_024, 64))


if __name__ == "__main__":
    cases.main()
