"""A takeover while the link is only cut: the old site keeps running the jobs, and later reports those runs."""

import json

import cases
from cluster import ClusterTest
from fencing import job_names, recover, wait_fenced, wait_no_leader
from harness import eventually, parse_time
from managed import WORKER
from network import SwitchedCluster, enter_new_network, own_namespace
from sites import EverySecond, LongRun, Sites, cli, findings


class SplitSites(Sites, SwitchedCluster):
    """The servers run the jobs, so no agent can report the runs of the old site."""

    def __init__(self, east):
        super().__init__(east, 1, agents=False, arguments=[WORKER, "--lost-run-timeout=2s"])

    def take_over(self):
        self.split(self.site("east"), self.site("west"))
        wait_no_leader([self["west-1"]])
        cli(self["west-1"], "recover", "--yes")


class CutLink(ClusterTest):
    cluster_class = SplitSites

    def wait_recorded(self, server, runs):
        def recorded():
            return {parse_time(row["scheduled_at"]).timestamp() for row in server.ledger("tick")
                    if row.get("result") == "success"}
        eventually(lambda: {run.scheduled_at for run in runs} <= recorded(), "the ledger has the runs of the old site")

    @cases.takes(25)
    def test_a_resume_after_the_link_heals_repeats_nothing(self):
        cluster = self.cluster(east=2).start()
        east, west = cluster.site("east"), cluster["west-1"]
        long, tick = LongRun(cluster), EverySecond(cluster)
        self.assertIn("tick", job_names(west))
        cluster.take_over()
        long.release()
        self.assertFalse(west.wait_finished("long")[0]["success"])
        old_runs = tick.runs()
        self.assertEqual(tick.next_regions(2), {"east"})
        cluster.heal()
        wait_fenced(east, 60)

        cli(west, "scheduler", "resume")
        self.assertEqual(tick.next_regions(), {"west"})
        self.assertEqual(tick.repeated_times(), [])
        self.wait_recorded(west, old_runs)
        eventually(lambda: [(run["success"], run["output"]) for run in west.finished("long")] == [(True, "done\n")],
                   "the result replaces the lost record")

        refused = recover(west, "rejoin", "east-1", "east-9", "--yes")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("east-9 is not listed as fenced", refused.stderr)
        wait_fenced(east)
        cli(west, "recover", "rejoin", "east-1", "east-2", "--yes")
        eventually(lambda: all((server.ready() or {}).get("leader") == west.name for server in east), "both are back")
        cluster.wait_active("west")
        self.assertEqual(tick.repeated_times(), [])

    @cases.takes(20)
    def test_the_times_of_the_pause_may_have_run_until_the_old_site_reports(self):
        cluster = self.cluster(east=1).start()
        east, west = cluster.servers
        tick = EverySecond(cluster)
        self.assertIn("tick", job_names(west))
        cluster.take_over()
        old_runs = tick.runs()
        tick.next_regions(2)
        cli(east, "scheduler", "pause")

        resumed = cli(west, "scheduler", "resume")
        self.assertEqual(tick.next_regions(), {"west"})
        self.assertEqual(tick.repeated_times(), [])
        self.assertIn("have not reported", resumed)
        eventually(lambda: "times_undecided" in findings(west), "the times are a finding")
        cluster.heal()
        self.wait_recorded(west, old_runs)
        for job in json.loads(cli(west, "catch-up", "--all", "--include-may-have-run", "--yes", "-ojson"))["jobs"]:
            cli(west, "job", "backfill", job["job"], "--wait")
        eventually(lambda: "times_undecided" not in findings(west), "all times are decided")
        tick.assert_each_time_ran_once(self)


if __name__ == "__main__":
    own_namespace()
    cases.main(prepare=enter_new_network)
