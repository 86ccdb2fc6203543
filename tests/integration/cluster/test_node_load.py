"""max-running-jobs as a setting, and what the API, the metrics and the status show of busy nodes and pools."""

import signal

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron
from managed import ManagedTest


def loads(server):
    return {node["name"]: node for node in server.get("/v1/nodes/load")}


def causes(server, code):
    return [finding["cause"] for finding in server.get("/v1/cluster/health")["findings"] if finding["code"] == code]


class Load(ClusterTest):
    def test_a_follower_shows_the_load_of_every_node(self):
        cluster = self.cluster(servers=2)
        cluster.add("agent", False, arguments=["--max-running-jobs=1", "--tag=kind=worker"])
        leader = cluster.start().wait_leader()
        follower = cluster.followers()[0]
        eventually(lambda: sum(bool(node["free_memory_bytes"]) for node in loads(follower).values()) == 3, "all loads")
        leader.set_job("slow", "sleep 1000", tags={"kind": "worker"})
        for _ in range(2):
            leader.run("slow", wait=False)
        eventually(lambda: loads(follower)["agent"]["running_jobs"] == 1, "a running job")
        table = run_dkron("members", "--api-addr", follower.address).stdout
        self.assertRegex(table, r"agent .* no +1 +1 +\d+\.\d\d +\d+MiB")
        self.assertRegex(table, r"server1 .* no +0 +- +\d+\.\d\d +\d+MiB")


class Managed(ManagedTest):
    def test_an_agent_with_bound_tags_reloads_its_limit(self):
        cluster = self.managed(agents=1)
        server, agent = cluster.servers[0], cluster.agents[0]
        with next(agent.directory.rglob("dkron.yml")).open("a") as file:
            file.write("max-running-jobs: 7\n")
        agent.signal(signal.SIGHUP)
        eventually(lambda: loads(server).get(agent.name, {}).get("max_running_jobs") == 7, "the limit")
        self.assertNotIn("tags_ignored", server.findings())
        with next(agent.directory.rglob("dkron.yml")).open("a") as file:
            file.write("tags: {rack: b}\n")
        agent.signal(signal.SIGHUP)
        agent.wait_log("level=warning.*Ignoring tags.*rack")


class Findings(ServerTest):
    def test_runs_that_wait(self):
        server = self.server(arguments=["--enable-prometheus"]).start()
        server.call("PUT", "/v1/pools/db", {"max_running": 1})
        server.set_job("slow", "sleep 1000", pool="db")
        for _ in range(3):
            server.run("slow", wait=False)
        expected = {'dkron_pool_running{pool="db"} 1', 'dkron_pool_waiting{pool="db"} 2'}
        eventually(lambda: expected <= set(server.call("GET", "/metrics").text.splitlines()), "the gauges")
        self.assertEqual(causes(server, "runs_waiting"), [])
        server.call("PUT", "/v1/pools/db", {"max_running": 1, "max_wait": "10s"})
        server.run("slow", wait=False)
        self.assertIn("pool db", eventually(lambda: causes(server, "runs_waiting"), "the finding")[0])
        eventually(lambda: not causes(server, "runs_waiting"), "the end of the wait")


if __name__ == "__main__":
    cases.main()
