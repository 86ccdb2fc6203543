"""Recoveries that should not be made, and damage that nobody asked for: what is acknowledged stays, or is missed aloud."""

import json

import cases
from cluster import ClusterTest
from fencing import is_fenced
from harness import ServerTest, eventually, run_dkron
from test_recovery import peers_file, recover_alone


def flip_in_open_segment(node, needle):
    """One wrong bit in the entry that holds `needle`."""
    for file in (node.directory / "data/raft").glob("open-*"):
        content = bytearray(file.read_bytes())
        place = content.find(needle)
        if place >= 0:
            content[place] ^= 1
            file.write_bytes(content)
            return
    raise AssertionError(f"no open segment holds {needle!r}")


class Damage(ServerTest):
    def test_a_damaged_entry_does_not_silently_take_those_behind_it(self):
        s = self.server().start()
        for i in range(10):
            s.set_job(f"job-number-{i}")
        s.kill()
        flip_in_open_segment(s, b"job-number-3")
        s.launch()
        self.assertEqual(s.wait_exit(), 1)
        self.assertIn("are missing. A copy of the log segments", s.log())

        data, report, plan = s.directory / "data", s.directory / "report", s.directory / "plan"
        inspected = run_dkron("recover", "inspect", "--data-dir", str(data), "--format", "json")
        found = json.loads(inspected.stdout)
        self.assertIn("were committed but are missing because the log is damaged", found["verdict"])
        report.write_text(inspected.stdout)
        refused = run_dkron("recover", "plan", str(report), "--force", "--out", str(plan))
        self.assertIn(f"--up-to {found['last_index']}", refused.stderr)
        planned = run_dkron("recover", "plan", str(report), "--force", "--out", str(plan),
                            f"--up-to={found['last_index']}")
        self.assertIn("which WERE COMMITTED", planned.stdout, planned.stderr)
        applied = run_dkron("recover", "apply", "--plan", str(plan), "--data-dir", str(data))
        self.assertEqual(applied.returncode, 0, applied.stderr)
        s.start()
        self.assertEqual([j["name"] for j in s.get("/v1/jobs")], [f"job-number-{i}" for i in range(3)])


class NotLost(ClusterTest):
    def refused(self, node, why):
        node.launch()
        self.assertEqual(node.wait_exit(), 1, node.log())
        self.assertRegex(node.log(), why)

    def test_one_follower_is_not_recovered_while_the_others_have_a_leader(self):
        cluster = self.cluster(servers=3).start()
        follower = cluster.followers()[0]
        others = [n for n in cluster.servers if n is not follower]
        follower.kill()
        leader = cluster.wait_leader(others)
        leader.set_job("meanwhile")
        recover_alone(follower)
        self.refused(follower, "has a leader, so there is nothing to recover")
        both = [{"id": follower.name, "address": follower.rpc}, {"id": "server9", "address": "127.0.0.1:1"}]
        peers_file(follower).write_text(json.dumps(both))
        self.refused(follower, "has a leader, so there is nothing to recover")
        self.assertTrue(all(n.is_running() for n in others))
        peers_file(follower).unlink()
        follower.start()
        eventually(lambda: follower.call("GET", "/v1/jobs/meanwhile").status == 200, "it has caught up")

    def test_of_two_that_were_recovered_apart_the_later_epoch_wins(self):
        cluster = self.cluster(servers=3).start()
        cluster.wait_leader().set_job("before")
        for node in cluster.servers:
            node.kill()
        pair = cluster.servers[:2]
        for node in pair:
            recover_alone(node)
            node.start()
            node.wait_log("cluster leadership acquired")
            node.set_job(f"only-{node.name}")
            node.kill()
        epoch = lambda node: int(json.loads((node.directory / "data/identity.json").read_text())["recovery_epoch"])
        loser, winner = sorted(pair, key=epoch)
        for node in pair:
            node.start()
        eventually(lambda: is_fenced(loser), "the earlier epoch is fenced")
        self.assertEqual(cluster.wait_leader([winner]), winner)
        winner.kill()
        loser.kill()
        self.assertTrue(is_fenced(loser.start()))


if __name__ == "__main__":
    cases.main()
