"""Runs the examples of the README and the manual. tests/integration/pages.py describes the notation."""

import json
import pathlib
import re
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "integration"))

from harness import BINARY, ROOT, eventually, run_dkron  # noqa: E402
from pages import BLOCK, PageTest, configure  # noqa: E402


def blocks(page, kind):
    return [block for block in BLOCK.finditer((ROOT / page).read_text()) if block["kind"] == kind]


class Examples(PageTest):
    def one_server(self, job=None):
        cluster = self.cluster(servers=1)
        server = cluster["server1"]
        path = configure(server, "log-level: info\n")
        server.arguments.append(f"--config={path}")
        cluster.start()
        if job:
            server.set_job(job)
        return cluster, server

    def test_readme(self):
        cluster, server = self.one_server()
        self.follow("README.md", cluster, {"the job has run": lambda: server.wait_finished("hello")})

    def test_jobs(self):
        self.follow("docs/jobs.md", self.one_server()[0])

    def test_schedules(self):
        self.follow("docs/schedules.md", self.one_server("report")[0])

    def test_job_definitions_are_accepted_without_warnings(self):
        _, server = self.one_server("report")
        server.call("PUT", "/v1/calendars/holidays", {"dates": ["2035-01-01"]})
        base = {"name": "example", "schedule": "@daily", "executor": "shell", "executor_config": {"command": "true"}}
        for page in ("jobs", "schedules", "executors", "notifications"):
            for block in blocks(f"docs/{page}.md", "json"):
                # Disabled, so that no example runs or contacts the hosts that it names.
                answer = server.call("POST", "/v1/jobs", {**base, **json.loads(block["body"]), "disabled": True})
                self.assertEqual((answer.status, answer.headers["X-Dkron-Warning"]), (201, None), block["body"])

    def test_install(self):
        cluster = self.cluster(servers=3, agents=1)
        files = {block["names"]: block["body"] for block in blocks("docs/operations/install.md", "yaml")}
        for number, node in enumerate(cluster.nodes.values(), 1):
            text = files["server.yml" if node.is_server else "agent.yml"].replace("server1", node.name)
            path = configure(node, re.sub(r"(?<=bind-addr: 10\.0\.0\.)\d+", str(number), text))
            configure(node, f"advertise-addr: {node.ip}:8946\n")  # A loopback address is not advertised by default.
            command = [BINARY, "agent", f"--config={path}", f"--http-addr={node.ip}:8080"]
            node.command = command.copy

        def wait_for_cluster():
            cluster.wait_leader()
            cluster.wait_voters({"server1", "server2", "server3"})

        self.follow("docs/operations/install.md", cluster, {
            "the cluster forms": wait_for_cluster,
            "the agent joins": lambda: eventually(lambda: "agent1" in cluster["server1"].members(), "agent1 joins"),
        })

    def test_cluster(self):
        cluster = self.cluster(servers=3).start()

        def wait_for_server3():
            if cluster.wait_leader().name == "server2":  # The page makes it the leader next.
                cluster["server2"].dkron("raft", "transfer-leadership", "--to", "server1")
                cluster.wait_successor(cluster["server2"])

        def add_and_kill_server4():
            server4 = cluster.add("server4", True).start()
            cluster.wait_voters({"server1", "server2", "server4"})
            server4.kill()
            eventually(lambda: all(cluster[name].members()["server4"]["statusText"] == "failed"
                                   for name in ("server1", "server2")), "server4 has failed")

        self.follow("docs/operations/cluster.md", cluster, {
            "server3 is ready": wait_for_server3,
            "server2 leads": lambda: eventually(lambda: cluster.wait_leader().name == "server2", "server2 leads"),
            "server3 has left": cluster["server3"].wait_exit,
            "server4 joins and fails": add_and_kill_server4,
        })

    def test_backup(self):
        cluster, server = self.one_server("report")
        self.follow("docs/operations/backup.md", cluster, {"the job is back": lambda: server.get("/v1/jobs/report")})

    def test_monitoring(self):
        self.follow("docs/operations/monitoring.md", self.one_server()[0])

    def test_security(self):
        cluster, server = self.one_server()

        def restart_with_gossip_key():
            server.stop()
            key = run_dkron("keygen").stdout
            (server.directory / "old.key").write_text(key)
            configure(server).write_text(f"encrypt: {key}")
            server.start()

        self.follow("docs/operations/security.md", cluster, {"a server with a gossip key": restart_with_gossip_key})


if __name__ == "__main__":
    unittest.main(verbosity=2)
