"""A standby region: joining, readiness, planned switches, and the takeover after a site is lost."""

import json
import signal
import time

import cases
from cluster import ClusterTest, start_together
from fencing import job_names, wait_fenced, wait_no_leader
from harness import eventually, parse_time, run_dkron
from managed import WORKER, ManagedCluster, succeed
from sites import (
    PASSIVE,
    EverySecond,
    LongRun,
    Sites,
    Witnessed,
    cli,
    findings,
    region_of,
    region_status,
    request_switch,
)


class SitesTest(ClusterTest):
    cluster_class = Sites


class Standby(SitesTest):
    @cases.takes(15)
    def test_a_server_of_another_region_joins_only_with_the_setting(self):
        cluster = self.cluster(agents=False)
        east, west = cluster.servers
        west.arguments.remove(PASSIVE)
        west.expect = 0
        start_together(cluster.servers)
        eventually(lambda: "standby_refused" in findings(east), "the refusal is reported")
        self.assertEqual(set(east.peers()), {east.name})
        self.assertIn(request_switch(east, "west").status, (404, 409))

        west.kill()
        west.arguments.append(PASSIVE)
        west.start()
        cluster.wait_active("east")
        west.set_job("everywhere")
        west.run("everywhere")
        self.assertEqual([run["node_name"] for run in west.wait_finished("everywhere")], [east.name])
        self.assertEqual(request_switch(west, "north").status, 404)
        self.assertEqual(request_switch(west, 7).status, 400)
        self.assertFalse(request_switch(west, "east").json["changed"])
        self.assertIn("without a voter", east.dkron("leave").stderr)

    @cases.takes(20)
    def test_readiness_covers_the_secrets_key_tags_and_executors(self):
        cluster = self.cluster()
        east, west = cluster.servers
        key = cluster.directory / "key"
        key.touch(0o600)
        key.write_text(run_dkron("keygen").stdout)
        east.arguments += [f"--secrets-key-file={key}", "--tag=disk=ssd"]
        cluster["west-agent"].arguments.append("--executors-allow=http")
        cluster.start()
        cli(east, "secret", "set", "password", stdin="a long password")
        east.set_job("anywhere")
        east.set_job("needs-tag", tags={"disk": "ssd"})
        east.set_job("needs-shell", tags={"kind": "worker"})
        eventually(lambda: region_status(east, "west")["servers"][0]["can_decrypt"] is False, "the key is missed")
        status = region_status(east, "west")
        self.assertFalse(status["failover_ready"])
        self.assertCountEqual(status["jobs_without_node"]["examples"], ["needs-tag", "needs-shell"])
        self.assertEqual(request_switch(east, "west").status, 409)
        eventually(lambda: "standby_not_ready" in findings(east), "the finding appears")

        west.kill()
        west.arguments += [f"--secrets-key-file={key}", "--tag=disk=ssd"]
        west.start()
        plan = eventually(lambda: (answer := request_switch(east, "west", dry_run=True)).status == 200 and answer.json,
                          "a switch is possible")
        self.assertIn("needs-shell", plan["jobs_without_node"]["examples"])
        east.call("DELETE", "/v1/jobs/needs-shell")
        eventually(lambda: region_status(east, "west").get("failover_ready"), "the standby is ready")
        self.assertIs(cluster.wait_active("east"), east)

    @cases.takes(20)
    def test_dead_server_cleanup_removes_a_voter_but_no_standby(self):
        cluster = self.cluster(east=3, agents=False, arguments=["--dead-server-timeout=3s"]).start()
        west = cluster["west-1"]
        west.kill()
        eventually(lambda: "standby_lagging" in findings(cluster.wait_leader()), "it is reported")
        voter, survivor = cluster.followers()
        self.assertEqual(request_switch(survivor, "west").status, 409)
        voter.kill()
        peers = eventually(lambda: voter.name not in (now := survivor.peers()) and now, "the voter is removed")
        self.assertFalse(peers[west.name]["voter"])
        eventually(lambda: survivor.members().get(west.name, {}).get("Status") != 1, "gossip has given up the standby")
        succeed(survivor.dkron("raft", "remove-peer", f"--peer-id={west.name}"))
        eventually(lambda: "standby_lagging" not in findings(survivor), "the finding is gone")


class Switch(SitesTest):
    @cases.takes(30)
    def test_a_switch_and_a_failback_with_a_crash_run_each_time_once(self):
        cluster = self.cluster(east=3, west=3).start()
        tick, long = EverySecond(cluster), LongRun(cluster)
        retried = LongRun(cluster, "retried", "[ $DKRON_ATTEMPT = 2 ]", retries=1)
        self.assertEqual(tick.next_regions(2), {"east"})

        leader = cluster.switch_to("west")
        self.assertEqual(tick.next_regions(2), {"west"})
        long.assert_finishes(self, leader)
        retried.release()
        leader.wait_finished("retried", 2)
        self.assertEqual([run.node for run in retried.runs()], ["east-agent", "west-agent"])

        cluster.begin_switch("east")
        leader.kill()
        eventually(lambda: cluster["east-1"].get("/v1/regions")["active"] == "east", "the others finish the switch")
        leader.start()
        cluster.wait_active("east")
        self.assertEqual(tick.next_regions(2), {"east"})
        tick.assert_each_time_ran_once(self)


class Takeover(SitesTest):
    @cases.takes(30)
    def test_a_restarted_standby_takes_over_and_the_old_region_returns(self):
        cluster = self.cluster(west=2).start()
        east, standbys = cluster["east-1"], cluster.servers_of("west")
        west = standbys[0]
        tick = EverySecond(cluster)
        LongRun(cluster)
        kept_at = time.time()
        eventually(lambda: time.time() - region_status(west, "west")["lag_seconds"] > kept_at + 2, "west has the run")
        for server in standbys:
            server.kill()
        cut_at = time.time()
        east.set_job("unreplicated")
        tick.next_regions(2)
        for node in cluster.site("east"):
            node.kill()
        start_together(standbys)
        wait_no_leader(standbys)

        takeover = west.call("POST", "/v1/recovery/plan").json["outlook"]["takeover"]
        self.assertEqual((takeover["from"], takeover["to"]), ("east", "west"))
        self.assertTrue(kept_at < parse_time(takeover["synced_at"]).timestamp() <= cut_at, takeover)
        self.assertIn("long", takeover["running"])
        text = cli(west, "recover", "--yes")
        for expected in ("east", "paused", "tick", "long"):
            self.assertIn(expected, text)
        cluster.wait_voters({server.name for server in standbys})
        self.assertEqual(job_names(west), {"tick", "long"})
        self.assertTrue(west.get("/v1/scheduler")["paused"])
        before = tick.runs()
        self.assertEqual({run.node for run in before}, {"east-agent"})

        cli(west, "scheduler", "resume")
        self.assertEqual(tick.next_regions(), {"west"})
        self.assertGreater(min(run.fence for run in tick.runs()[len(before):]), max(run.fence for run in before))
        unseen = max(run.scheduled_at for run in before)
        row, = [row for row in cluster.wait_leader().ledger("tick")
                if parse_time(row["scheduled_at"]).timestamp() <= unseen <= parse_time(row["until"]).timestamp()]
        self.assertEqual((row["outcome"], row["reason"], row["may_have_run"]), ("unknown", "failover", True))

        start_together(cluster.site("east"))
        wait_fenced([east])
        cli(east, "recover", "merge", "unreplicated")
        cli(east, "recover", "rejoin")
        cluster.wait_active("west")
        self.assertEqual(tick.next_regions(), {"west"})
        self.assertIn("unreplicated", job_names(cluster.switch_to("east")))
        self.assertEqual(tick.next_regions(), {"east"})
        self.assertEqual(tick.repeated_times(), [])

    def lose(self, cluster, region, survivor):
        for node in cluster.site(region):
            node.kill()
        wait_no_leader([survivor])
        return cli(survivor, "recover", "--yes")

    @cases.takes(25)
    def test_a_queued_time_is_not_repeated_and_the_lost_region_is_reported(self):
        cluster = self.cluster(arguments=["--lost-run-timeout=1s"]).start()
        west = cluster["west-1"]
        job = Witnessed(cluster, "queued", "[ $DKRON_NODE_NAME = west-agent ] || sleep 20", schedule="* * * * * *",
                        concurrency="queue")
        eventually(lambda: "queued" in job_names(west), "west has the job")
        queued, = eventually(lambda: [row for row in west.ledger("queued") if row["reason"] == "queued"], "one waits")
        self.lose(cluster, "east", west)
        cli(west, "scheduler", "resume")
        eventually(lambda: job.runs()[-1].node == "west-agent", "the job runs again")
        row, = [row for row in west.ledger("queued") if row["scheduled_at"] == queued["scheduled_at"]]
        self.assertEqual((row["outcome"], row["reason"]), ("unknown", "failover"))
        self.assertIn("standby_not_ready", findings(west))
        cli(west, "recover", "forget", "east")
        self.assertNotIn("standby_not_ready", findings(west))

    @cases.takes(35)
    def test_a_frozen_region_repeats_nothing_when_it_wakes_after_a_takeover(self):
        cluster = self.cluster().start()
        west, tick = cluster["west-1"], EverySecond(cluster)
        tick.next_regions()
        for node in cluster.site("east"):
            node.signal(signal.SIGSTOP)
            self.addCleanup(node.signal, signal.SIGCONT)
        lost_at = time.time()
        eventually(lambda: west.members()["east-1"]["Status"] != 1, "east counts as lost")
        cli(west, "recover", "--yes")
        cli(west, "scheduler", "resume")
        self.assertEqual(tick.next_regions(3), {"west"})
        # The old leader sees that times are due before any response can reach it.
        west.signal(signal.SIGSTOP)
        self.addCleanup(west.signal, signal.SIGCONT)
        for node in reversed(cluster.site("east")):
            node.signal(signal.SIGCONT)
        cluster["east-1"].wait_log("The event loop was delayed")
        cluster["east-1"].get("/v1/jobs/tick/executions")
        west.signal(signal.SIGCONT)
        wait_fenced([cluster["east-1"]])
        tick.next_regions(2)
        self.assertEqual({region_of(run.node) for run in tick.runs() if run.scheduled_at > lost_at}, {"west"})
        self.assertEqual(tick.repeated_times(), [])

    @cases.takes(25)
    def test_the_old_region_cannot_overrule_a_takeover_by_accident(self):
        cluster = self.cluster(east=2, agents=False).start()
        east, west = cluster["east-1"], cluster["west-1"]
        self.lose(cluster, "east", west)
        peers = east.directory / "data/raft/peers.json"
        peers.write_text(json.dumps([{"id": east.name, "address": east.rpc}]))
        east.launch()
        east.wait_log("recovery refused: west-1 .* has a leader")
        east.wait_exit()
        peers.unlink()

        wait_fenced([east.start()])
        west.kill()
        self.assertIn("Jobs that may have run in region west", cli(east, "recover", "--yes"))
        self.assertTrue(east.get("/v1/scheduler")["paused"])


class ManagedSites(Sites, ManagedCluster):
    def start(self):
        first, *others = self.nodes.values()
        succeed(first.set_up("init", *first.arguments))
        self.token = json.loads((first.directory / "user/dkron/contexts/default.json").read_text())["token"]
        first.arguments = []
        first.start()
        self.wait_leader()
        for node in others:
            token = first.join_token("--server") if node.is_server else first.join_token("--agent", WORKER)
            succeed(node.set_up("join", token, *(flag for flag in node.arguments if flag != WORKER)))
            node.arguments = []
        start_together(others)
        self.wait_active("east")
        return self


class Managed(ClusterTest):
    cluster_class = ManagedSites

    def check_team_token(self, server):
        rules = {"job": {"billing-*": {"capabilities": ["read"]}},
                 "path": {"/v1/regions*": {"capabilities": ["read", "create", "update"]}}}
        policy = server.call("POST", "/v1/acl/policies/team", {"Name": "team", "Rules": json.dumps(rules)})
        self.assertLess(policy.status, 300, policy.text)
        token = server.call("POST", "/v1/acl/tokens", {"name": "team", "policies": ["team"]}).json
        team = {"Authorization": f"Bearer {token['secret']}"}
        for name in ("billing-report", "hr-report"):
            server.set_job(name, tags={"region": "east"})
        shown = server.call("GET", "/v1/regions", headers=team).text
        self.assertIn("billing-report", shown)
        self.assertNotIn("hr-report", shown)
        self.assertEqual(server.call("POST", "/v1/regions/switch", {"region": "west"}, team).status, 403)

    @cases.takes(25)
    def test_a_cluster_made_with_init_and_join_switches_and_takes_over(self):
        cluster = self.cluster().start()
        east, west = cluster.servers
        cluster.add_probe([cluster["east-agent"]])
        self.check_team_token(east)
        cluster.switch_to("west")
        cluster.wait_working([cluster["west-agent"]])

        for node in cluster.site("west"):
            node.kill()
        wait_no_leader([east])
        east.cli("recover", "--yes", "--paused=false")
        self.assertFalse(east.get("/v1/scheduler")["paused"])
        cluster.wait_working([cluster["east-agent"]])
        start_together(cluster.site("west"))
        wait_fenced([west])
        west.cli("recover", "rejoin")
        cluster.wait_active("east")

        saved = cluster.directory / "saved.snapshot"
        east.cli("snapshot", "save", saved)
        new = ManagedCluster.add(cluster, "new", True)
        restored = new.set_up("init", "--restore", saved, "--recovery-kit", east.config_dir / "recovery-kit")
        self.assertIn("region east get runs", succeed(restored))
        self.assertRegex((new.config_dir / "dkron.yml").read_text(), 'region: "?east')


if __name__ == "__main__":
    cases.main()
