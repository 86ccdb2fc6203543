"""An agent that restarts and delivers a result before gossip has told the leader that it is back."""

import cases
from cluster import ClusterTest
from harness import eventually

ALIVE = 1


class ReturningAgent(ClusterTest):
    def test_the_child_of_a_delivered_result_finds_the_agent(self):
        cluster = self.cluster_with_worker(3)
        leader, agent = cluster.wait_leader(), cluster["agent1"]
        began, gate, ended = (cluster.directory / name for name in ("began", "gate", "ended"))
        leader.set_job("parent", tags={"kind": "worker"}, executor_config={
            "shell": "true", "command": f"touch {began}; until test -e {gate}; do sleep 0.05; done; touch {ended}"})
        leader.set_job("child", parent_job="parent", tags={"kind": "worker"})
        leader.run("parent", wait=False)
        eventually(began.exists, "the parent runs")
        agent.kill()
        gate.touch()
        eventually(lambda: ended.exists() and leader.members()[agent.name]["Status"] != ALIVE, "the agent has failed")
        agent.arguments.append("--profile=wan")  # It gossips only twice a second.
        agent.start()
        child, = leader.wait_finished("child")
        self.assertTrue(child["success"], child)


if __name__ == "__main__":
    cases.main()
