"""A cluster whose nodes run the released or the current program, and the load that it carries during an upgrade."""

import http.client
import itertools
import os
import threading

from cluster import Cluster, Node
from harness import BINARY, DEADLINE_S, eventually, mark_once

RELEASE = os.environ["UPGRADE_FROM"]
RELEASED = os.environ["UPGRADE_FROM_BINARY"]
CURRENT = BINARY
DATES = ["2200-01-01"]


class SwitchableNode(Node):
    """Starts with the released program. Every node is a worker, so a restart never leaves a job without a target."""

    program = RELEASED
    program_flags = ()

    def command(self):
        _, *arguments = super().command()
        return [self.program, *arguments, "--tag=kind=worker", f"--tag=node={self.name}", "--drain-timeout=1s",
                "--enable-prometheus", *self.program_flags]

    def start_program(self, program, *flags):
        self.program, self.program_flags = program, flags
        return self.start()


class MixedCluster(Cluster):
    node_class = SwitchableNode

    @property
    def upgraded_servers(self):
        return [node for node in self.servers if node.program == CURRENT and node.is_running()]


def manual_job(name):
    return {"name": name, "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}


class Writer(threading.Thread):
    """Creates jobs and calendars through each server in turn, and records which ones were acknowledged."""

    def __init__(self, servers):
        super().__init__(daemon=True)
        self.servers = servers
        self.jobs = []
        self.calendars = []
        self.unexpected = []
        self.stopped = threading.Event()

    def run(self):
        for number, server in enumerate(itertools.cycle(self.servers)):
            if self.stopped.wait(0.1):
                return
            name = f"written-{number}"
            if self._write(server, "POST", "/v1/jobs", manual_job(name), 201):
                self.jobs.append(name)
            if self._write(server, "PUT", f"/v1/calendars/{name}", {"dates": DATES}, 200):
                self.calendars.append(name)

    def _write(self, server, method, path, body, success):
        try:
            answer = server.call(method, path, body, timeout=15)
        except (OSError, http.client.HTTPException):
            return False  # The server is restarting.
        if answer.status not in (success, 503):
            self.unexpected.append(f"{method} {path} at {server.name}: {answer.status} {answer.text}")
        return answer.status == success

    def stop(self):
        self.stopped.set()
        self.join(DEADLINE_S)

    def check(self, test, servers):
        """Stops writing. Each of `servers` must hold every acknowledged write in its own store."""
        self.stop()
        test.assertEqual(self.unexpected, [])
        test.assertGreater(min(len(self.jobs), len(self.calendars)), 20)
        print(f"{len(self.jobs)} jobs and {len(self.calendars)} calendars acknowledged")
        servers[0].set_job("last-write")
        for server in servers:
            eventually(lambda: server.call("GET", "/v1/jobs/last-write").status == 200, f"{server.name} catches up")
            lost = [name for name in self.jobs if server.call("GET", f"/v1/jobs/{name}").status != 200]
            test.assertEqual(lost, [], f"jobs lost at {server.name}")
            dates = {calendar["name"]: calendar["dates"] for calendar in server.get("/v1/calendars")}
            lost = [name for name in self.calendars if dates.get(name) != DATES]
            test.assertEqual(lost, [], f"calendars lost at {server.name}")


class LongRun:
    """A shell job that runs on `node` until `finish` is called."""

    def __init__(self, cluster, node):
        self.name = f"long-on-{node.name}"
        self.fifo, started, self.twice = (cluster.directory / f"{self.name}.{end}" for end in ("go", "once", "twice"))
        os.mkfifo(self.fifo)
        script = f'exec 3<> "{self.fifo}"; echo before; {mark_once(started, self.twice)}; read -r line <&3; echo $line'
        leader = cluster.wait_leader()
        leader.set_job(self.name, tags={"node": node.name}, executor_config={"command": script, "shell": "true"})
        leader.run(self.name, wait=False)
        eventually(started.exists, f"{self.name} starts")

    def finish(self, test, server):
        test.assertEqual(server.finished(self.name), [], f"{self.name} ended early")
        fifo = os.open(self.fifo, os.O_WRONLY | os.O_NONBLOCK)  # Fails if the job's process is gone.
        os.write(fifo, b"after\n")
        os.close(fifo)
        server.wait_finished(self.name)
        test.assertEqual([(e["success"], e["output"]) for e in server.executions(self.name)],
                         [(True, "before\nafter\n")], self.name)
        test.assertFalse(self.twice.exists(), f"{self.name} started twice")
