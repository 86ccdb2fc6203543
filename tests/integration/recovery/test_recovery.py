"""A majority of the servers is lost: raft/peers.json, or `dkron recover`, makes what is left a new group."""

import json
import os

import cases
from cluster import ClusterTest, start_together
from fencing import restart_empty, wait_fenced
from harness import ROOT, ServerTest, eventually, run_dkron
from terminal import Terminal
from ticking import Ticking

GOLDEN = ROOT / "tests/golden/recovery/peers_json_malformed.json"


def peers_file(node):
    return node.directory / "data/raft/peers.json"


def recover_alone(node, address="127.0.0.1:1"):
    peers_file(node).write_text(json.dumps([{"id": node.name, "address": address}]))


def raft_files(node):
    """Names and contents of what a start without recovery would find."""
    data = node.directory / "data"
    return {str(p.relative_to(data)): p.read_bytes() for part in ("raft", "identity.json")
            for p in sorted([data / part, *(data / part).rglob("*")]) if p.is_file()}


class OneServer(ServerTest):
    def stopped_server(self):
        s = self.server()
        s.start()
        s.set_job("a")
        s.run("a")
        s.kill()
        return s

    def refused(self, s):
        """Starts a server that must not come up; gives its log."""
        s.launch()
        self.assertEqual(s.wait_exit(), 1, s.log())
        return "\n".join(s.lines)

    def test_what_a_server_held_leads_again_under_the_same_and_under_another_name(self):
        s = self.stopped_server()
        recover_alone(s)
        s.start()
        for pattern in (r"found peers.json file, recovering Raft configuration\.\.\.",
                        r"deleted peers.json file after successful recovery", r"cluster leadership acquired"):
            s.wait_log(pattern)
        self.assertFalse(peers_file(s).exists())
        self.assertEqual([j["name"] for j in s.get("/v1/jobs")], ["a"])
        self.assertEqual(len(s.finished("a")), 1)
        s.run("a")
        s.stop()
        s.name = "renamed"
        self.assertIn("belongs to the node", self.refused(s))
        recover_alone(s)
        s.start()
        s.run("a")
        self.assertEqual(len(s.finished("a")), 3)
        s.kill()
        s.start()
        self.assertNotIn("found peers.json", s.log())
        self.assertEqual(len(s.finished("a")), 3)

    def test_a_file_that_is_written_again_at_every_start_is_carried_out_once(self):
        s = self.stopped_server()
        for start in range(3):
            recover_alone(s)
            s.start()
            self.assertFalse(peers_file(s).exists())
            self.assertEqual(len(s.get("/v1/recoveries")), 1)
            if start > 0:
                s.wait_log(r"Ignoring peers.json: the Raft configuration needs no recovery")
            self.assertEqual(s.stop(), 0)
        self.assertEqual(len(list((s.directory / "data").glob("recovery.backup-*"))), 1)

    def test_a_malformed_file_is_refused_as_by_the_original_and_changes_nothing(self):
        s = self.stopped_server()
        # Unlike Dkron 4, dkron reads these two encodings.
        cases = [case for case in json.loads(GOLDEN.read_text())["entries"]
                 if case["name"] not in ("malformed.bom", "malformed.utf16")]
        for case in cases:
            step = case["steps"][0]
            file = peers_file(s)
            with self.subTest(case["name"]):
                if step.get("peers_json") == "<a directory>":
                    file.mkdir()
                elif "peers_json_hex" in step:
                    file.write_bytes(bytes.fromhex(step["peers_json_hex"]))
                else:
                    file.write_text(step["peers_json"].replace("<rpc-port-1>", "1"))
                before = raft_files(s)
                line = self.refused(s)
                expected = step["log"][-1].split('error="', 1)[1].rsplit('" node=', 1)[0]
                expected = expected.replace("<rpc-port-1>", "1").replace("<dir-1>", str(s.directory))
                self.assertIn(expected, line)
                self.assertEqual(raft_files(s), before)
            file.rmdir() if file.is_dir() else file.unlink()
        self.assertGreater(len(cases), 15)
        s.start()
        self.assertEqual(len(s.finished("a")), 1)

    def test_a_file_that_could_never_give_a_leader_is_refused_with_the_reason(self):
        s = self.stopped_server()
        for text, reason in (
                ('[{"id": "other", "address": "127.0.0.1:1"}]', "is not in peers.json"),
                (f'[{{"id": "{s.name}", "address": "http://127.0.0.1:1"}}]', "use host:port")):
            peers_file(s).write_text(text)
            self.assertIn(reason, self.refused(s))
        peers_file(s).unlink()
        s.start()

    def test_a_file_beside_raft_is_ignored_aloud(self):
        s = self.stopped_server()
        recover_alone(s)
        os.rename(peers_file(s), s.directory / "data/peers.json")
        s.start()
        s.wait_log(r"level=warning msg=.*Ignoring peers.json outside raft/; to recover, move it into raft/")

    def test_a_directory_without_state_is_refused_until_the_file_is_gone(self):
        s = self.server()
        peers_file(s).parent.mkdir(parents=True)
        recover_alone(s)
        for _ in range(2):
            self.assertIn("recovery failed: refused to recover cluster with no initial state, this is probably an "
                          "operator error", self.refused(s))
            self.assertTrue(peers_file(s).exists())
        peers_file(s).unlink()
        s.start()


class MajorityLost(ClusterTest):
    def lost_cluster(self, servers=3, **arguments):
        """A cluster with jobs, all of whose servers but one follower are dead; that one is stopped."""
        cluster = self.cluster(servers=servers, **arguments).start()
        leader = cluster.wait_leader()
        for name in ("a", "b"):
            leader.set_job(name, tags={"dc": "dc1:1"})
        leader.run("a")
        survivor = cluster.followers()[0]
        eventually(lambda: survivor.finished("a"), "the survivor knows the run")
        for node in cluster.servers:
            if node is not survivor:
                node.kill()
        survivor.wait_log(r"no leader: ")
        return cluster, survivor

    def report(self, node):
        """Its report, in a file."""
        result = run_dkron("recover", "inspect", "--data-dir", str(node.directory / "data"), "--format", "json")
        self.assertEqual(result.returncode, 0, result.stderr)
        file = node.directory / "report.json"
        file.write_text(result.stdout)
        return file

    def plan(self, *reports, arguments=()):
        file = reports[0].parent / "plan.json"
        return run_dkron("recover", "plan", *map(str, reports), "--out", str(file), *arguments), file

    def apply(self, node, plan, *arguments):
        return run_dkron("recover", "apply", "--plan", str(plan), "--data-dir", str(node.directory / "data"),
                         *arguments)

    def test_a_survivor_alone_goes_on_and_the_cluster_grows_again(self):
        cluster = self.cluster_with_worker(servers=3)
        ticking = Ticking(self, cluster, 2)
        ticking.wait_new(3)
        survivor = cluster.followers()[0]
        lost = [n for n in cluster.servers if n is not survivor]
        for node in lost:
            node.kill()
        survivor.wait_log(r"no leader: quorum lost \(1 of 3 voters reachable, 2 required\): ")
        self.assertEqual(survivor.stop(), 0)
        recover_alone(survivor, survivor.rpc)
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        ticking.wait_new(3)
        self.assertEqual([n for n, p in survivor.peers().items() if p["voter"]], [survivor.name])

        # With its old data a lost server is kept out, and both sides say why.
        old, empty = lost
        old.start()
        wait_fenced([old])
        survivor.wait_log(r"A server with data from before the recovery is fenced")
        self.assertNotIn(old.name, survivor.peers())
        # Without them both join.
        for node in lost:
            restart_empty(node)
        cluster.wait_voters({n.name for n in cluster.servers})
        leader = cluster.wait_leader()
        ticking.wait_new(3)
        ticking.end_and_check(leader)

    def test_of_several_survivors_the_one_that_holds_the_most_goes_on(self):
        cluster = self.cluster(servers=3).start()
        leader = cluster.wait_leader()
        leader.set_job("early")
        behind, ahead = cluster.followers()
        behind.kill()
        leader.set_job("late")
        eventually(lambda: ahead.call("GET", "/v1/jobs/late").status == 200, "the other follower has it")
        leader.kill()
        ahead.kill()
        text = json.dumps([{"id": n.name, "address": n.rpc} for n in (behind, ahead)])
        for node in (behind, ahead):
            peers_file(node).write_text(text)
        # The first one waits, says why, and shows what it has.
        behind.start()
        behind.wait_log(r"found peers.json file, recovering Raft configuration\.\.\.")
        behind.wait_log(rf"recovery is waiting for the other voters in peers.json.* {ahead.name} \(")
        self.assertEqual(set(behind.peers()), {behind.name, ahead.name})
        self.assertEqual([j["name"] for j in behind.get("/v1/jobs")], ["early"])
        refused = behind.call("POST", "/v1/jobs", {"name": "no", "schedule": "@manually"})
        self.assertEqual(refused.status, 503)
        self.assertIn("recovery is waiting for", refused.text)
        self.assertTrue(peers_file(behind).exists())
        backup = run_dkron("snapshot", "save", str(behind.directory / "early"), "--stale", "--api-addr", behind.address)
        self.assertIn(" 1 job, ", backup.stdout, backup.stderr)
        ahead.start()
        for node in (behind, ahead):
            node.wait_log(r"deleted peers.json file after successful recovery")
            self.assertFalse(peers_file(node).exists())
            node.wait_up()
        self.assertIs(cluster.wait_leader([behind, ahead]), ahead)
        cluster.wait_voters({behind.name, ahead.name})
        for node in (behind, ahead):
            self.assertEqual([j["name"] for j in node.get("/v1/jobs?consistent=true")], ["early", "late"])
        behind.set_job("after")
        # Something that writes the file before every start does no harm.
        for node in (behind, ahead):
            node.kill()
            peers_file(node).write_text(text)
            node.start()
            node.wait_log("Ignoring peers.json: the Raft configuration needs no recovery")
            cluster.wait_leader([behind, ahead])
        self.assertEqual([j["name"] for j in ahead.get("/v1/jobs?consistent=true")], ["after", "early", "late"])

    def test_a_file_with_all_servers_does_no_harm_to_a_cluster_at_work(self):
        cluster = self.cluster(servers=3).start()
        cluster.wait_leader().set_job("a")
        text = json.dumps([{"id": n.name, "address": n.rpc} for n in cluster.servers])
        for node in cluster.servers:
            self.assertEqual(node.stop(), 0)
            peers_file(node).write_text(text)
            node.start()
            node.wait_log("Ignoring peers.json: the Raft configuration needs no recovery")
            cluster.wait_leader()
        self.assertEqual(cluster.servers[0].call("GET", "/v1/jobs/a?consistent=true").status, 200)

    def test_servers_that_came_back_without_their_data_are_lost(self):
        cluster, survivor = self.lost_cluster()
        others = [n for n in cluster.servers if n is not survivor]
        for node in others:
            os.rename(node.directory / "data", node.directory / "old-data")
            node.start()
        eventually(lambda: "is running without its data" in survivor.call("GET", "/health/ready").text, "the reason")
        survivor.kill()
        planned, plan = self.plan(*map(self.report, cluster.servers))
        self.assertEqual(planned.returncode, 0, planned.stderr)
        applied = self.apply(survivor, plan)
        self.assertEqual(applied.returncode, 0, applied.stderr)
        survivor.start()
        cluster.wait_voters({n.name for n in cluster.servers})
        eventually(lambda: others[0].call("GET", "/v1/jobs/a").status == 200, "they have the jobs")

    def test_unequal_files_are_noticed(self):
        cluster, survivor = self.lost_cluster()
        survivor.kill()
        other = next(n for n in cluster.servers if n is not survivor)
        both = [{"id": n.name, "address": n.rpc} for n in (survivor, other)]
        peers_file(survivor).write_text(json.dumps(both))
        peers_file(other).write_text(json.dumps([*both, {"id": "third", "address": "127.0.0.1:1"}]))
        for node in (survivor, other):
            node.start()
        survivor.wait_log(rf"{other.name} \(its peers.json differs, or it missed an earlier recovery\)")
        other.wait_log(rf"{survivor.name} \(its peers.json differs, or it missed an earlier recovery\)")
        self.assertEqual(survivor.stop(), 0)
        self.assertTrue(peers_file(survivor).exists())
        # Alone it need not wait for anybody.
        recover_alone(survivor, survivor.rpc)
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")

    def test_the_tool_plans_and_carries_out(self):
        cluster, survivor = self.lost_cluster()
        lost = [n for n in cluster.servers if n is not survivor]
        # A server that still runs gives its report itself.
        running, _ = self.plan(self.report(lost[0]), arguments=[survivor.address.removeprefix("http://"), "--force"])
        self.assertEqual(running.returncode, 0, running.stderr)
        self.assertEqual(survivor.stop(), 0)

        enough, _ = self.plan(*map(self.report, (survivor, lost[0])))
        self.assertEqual(enough.returncode, 1)
        self.assertRegex(enough.stderr,
                         r"there is nothing to recover: the surviving voters \(.*\) form a quorum, 2 of 3")
        planned, plan = self.plan(self.report(survivor))
        self.assertEqual(planned.returncode, 0, planned.stderr)
        self.assertIn(f"Recover as a single-server cluster from {survivor.name}", planned.stdout)
        for node in lost:
            self.assertIn(node.name, planned.stdout)

        before = raft_files(survivor)
        tried = self.apply(survivor, plan, "--dry-run")
        self.assertIn("would be recovered with 2 jobs", tried.stdout, tried.stderr)
        self.assertEqual(raft_files(survivor), before)
        self.assertIn("the plan does not include server", self.apply(lost[0], plan).stderr)
        done = self.apply(survivor, plan)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("Recovered this server with 2 jobs", done.stdout)
        again = self.apply(survivor, plan)
        self.assertIn("the plan was already applied", again.stderr)
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        self.assertEqual(len(survivor.finished("a")), 1)
        survivor.run("a")
        recovery = survivor.get("/v1/recoveries")[0]
        self.assertEqual(recovery["node"], survivor.name)
        self.assertEqual(set(recovery["old_voters"]), {n.name for n in cluster.servers})
        self.assertIn(recovery["text"], survivor.dkron("raft", "list-peers").stderr)
        survivor.wait_log(r"dkron: recovered from an outage at ")

    def test_a_server_of_the_plan_that_is_not_chosen_begins_empty(self):
        cluster = self.cluster(servers=5).start()
        leader = cluster.wait_leader()
        leader.set_job("a")
        survivors = cluster.followers()[:2]
        for node in cluster.servers:
            node.kill()
        planned, plan = self.plan(*map(self.report, survivors))
        self.assertEqual(planned.returncode, 0, planned.stderr)
        chosen = json.loads(plan.read_text())["chosen"]["node"]
        for node in survivors:
            result = self.apply(node, plan)
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn("Recovered this server with" if node.name == chosen else "was reset", result.stdout)
            node.launch()
        for node in survivors:
            node.wait_up()
        self.assertEqual(cluster.wait_leader(survivors).name, chosen)
        cluster.wait_voters({n.name for n in survivors})
        for node in survivors:
            eventually(lambda: node.call("GET", "/v1/jobs/a").status == 200, "it has the job")

    def recovered_and_not_started(self):
        """A cluster whose servers are all down, one of them behind `recover apply`."""
        cluster, survivor = self.lost_cluster()
        self.assertEqual(survivor.stop(), 0)
        _, plan = self.plan(self.report(survivor))
        applied = self.apply(survivor, plan)
        self.assertEqual(applied.returncode, 0, applied.stderr)
        return cluster, survivor, [n for n in cluster.servers if n is not survivor]

    def put_back(self, node):
        """As the guide tells under "the way back"."""
        data = node.directory / "data"
        backup = max(data.glob("recovery.backup-*"))
        for name in ("raft", "store", "identity.json"):
            os.rename(data / name, node.directory / f"new-{name}")
            os.rename(backup / name, data / name)

    def refused(self, node):
        """Starts a server that must not come up; gives its log."""
        node.launch()
        self.assertEqual(node.wait_exit(), 1, node.log())
        return node.log()

    def test_a_recovered_server_does_not_end_the_majority_that_came_back_before_its_start(self):
        cluster, survivor, others = self.recovered_and_not_started()
        start_together(others)
        leader = cluster.wait_leader(others)
        leader.set_job("acknowledged")
        for _ in range(2):
            log = self.refused(survivor)
            self.assertRegex(log,
                             r"recovery refused: server\d \(\S+\) has a leader: "
                             r"the pre-recovery cluster is running again")
            self.assertIn("To rejoin it, replace raft/, store/ and identity.json with the copies in", log)
        self.assertTrue(all(n.is_running() for n in others))
        # The way out that it names.
        self.put_back(survivor)
        survivor.start()
        cluster.wait_leader()
        eventually(lambda: survivor.call("GET", "/v1/jobs/acknowledged").status == 200, "it has caught up")

    def test_a_refused_recovery_stays_refused_until_its_server_rejoins(self):
        cluster, survivor, others = self.recovered_and_not_started()
        start_together(others)
        cluster.wait_leader(others).set_job("acknowledged")
        self.refused(survivor)
        for node in others:
            node.kill()
        self.assertIn("This was detected before the server last stopped", self.refused(survivor))
        self.assertEqual(run_dkron("recover", "rejoin", "--data-dir", str(others[0].directory / "data")).returncode, 1)
        reset = run_dkron("recover", "rejoin", "--data-dir", str(survivor.directory / "data"))
        self.assertEqual(reset.returncode, 0, reset.stderr)
        start_together(cluster.servers)
        eventually(lambda: survivor.call("GET", "/v1/jobs/acknowledged").status == 200, "it has resynced")

    def test_a_recovery_is_final_once_its_server_has_led(self):
        cluster, survivor, others = self.recovered_and_not_started()
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        survivor.kill()
        # While it is down, the old servers elect a leader and do much more than it has.
        start_together(others)
        leader = cluster.wait_leader(others)
        for i in range(60):
            leader.set_job(f"since{i}")
        survivor.start()
        wait_fenced(others)
        cluster.wait_leader([survivor])
        self.assertEqual(survivor.call("GET", "/v1/jobs/since0?consistent=true").status, 404)

        # The offline commands undo it, while the recovered server is running.
        for node in others:
            self.assertEqual(node.stop(), 0)
        planned, plan = self.plan(*map(self.report, others))
        self.assertIn("undoes that recovery", planned.stdout, planned.stderr)
        for node in others:
            applied = self.apply(node, plan)
            self.assertEqual(applied.returncode, 0, applied.stderr)
        # The server that was reset starts first, and must not join the side that is about to be fenced.
        chosen = cluster[json.loads(plan.read_text())["chosen"]["node"]]
        next(node for node in others if node is not chosen).start()
        survivor.wait_log(r"failed to reconcile.*waits for a later recovery")
        chosen.start()
        wait_fenced([survivor])
        self.assertEqual(cluster.wait_leader(others).call("GET", "/v1/jobs/since59").status, 200)

    def test_servers_that_founded_another_cluster_cost_no_data(self):
        cluster, survivor = self.lost_cluster()
        survivor.kill()
        founders = [n for n in cluster.servers if n is not survivor]
        for node in founders:
            os.rename(node.directory / "data", node.directory / "old-data")
            node.expect = 2
            node.launch()
        for node in founders:
            node.wait_up()
        cluster.wait_leader(founders)
        own = json.loads(self.report(survivor).read_text())["cluster_id"]
        recover_alone(survivor)
        log = self.refused(survivor)
        self.assertRegex(log, rf"belongs to another cluster, \d+, which was bootstrapped without .* \(cluster {own}\)")
        self.assertIn("Keep this data directory", log)
        self.assertNotRegex(log, "[Ee]mpty|[Dd]elete")
        # What it says to do.
        for node in founders:
            node.kill()
            os.rename(node.directory / "data", node.directory / "foreign-data")
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        for node in founders:
            node.start()
        cluster.wait_voters({n.name for n in cluster.servers})
        eventually(lambda: founders[0].call("GET", "/v1/jobs/a").status == 200, "they have the jobs")

    def test_what_two_recovered_apart_hold_is_compared(self):
        cluster, survivor = self.lost_cluster()
        survivor.kill()
        pair = [survivor, next(n for n in cluster.servers if n is not survivor)]
        for node in pair:
            recover_alone(node, node.rpc)
            node.start()
            node.wait_log(r"cluster leadership acquired")
            node.set_job(f"only-{node.name}")
            node.kill()
        compared, plan = self.plan(*map(self.report, pair))
        self.assertEqual(compared.returncode, 0, compared.stderr)
        self.assertIn("these servers were recovered separately", compared.stdout)
        told = compared.stdout.split(" was recovered with the entries of the old cluster")
        for node, text in zip(pair, told[1:]):
            self.assertIn(f'job "only-{node.name}" ', text)
        self.assertEqual(len(told), 3, compared.stdout)
        self.assertNotIn("nothing to recover", compared.stdout + compared.stderr)
        self.assertFalse(plan.exists())

    def test_the_way_back_does_not_recover_again(self):
        cluster, survivor = self.lost_cluster()
        survivor.kill()
        recover_alone(survivor, survivor.rpc)
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        survivor.stop()
        self.put_back(survivor)
        survivor.start()
        survivor.wait_log(r"no leader: ")
        self.assertNotIn("found peers.json", survivor.log())
        for node in cluster.servers:
            if node is not survivor:
                node.start()
        cluster.wait_leader()
        cluster.wait_voters({n.name for n in cluster.servers})

    def test_questions_lead_through_it(self):
        cluster, survivor = self.lost_cluster()
        self.assertEqual(survivor.stop(), 0)
        with Terminal("recover", "--data-dir", str(survivor.directory / "data"), cwd=survivor.directory) as terminal:
            terminal.expect(f"Node:           {survivor.name}")
            terminal.answer("Next server (press Enter if there are no more):", str(survivor.directory / "nothing"))
            terminal.expect("nothing: no such file or directory")
            terminal.answer("Next server (press Enter if there are no more):", "")
            while "Apply the plan to this server now (step 1)" not in terminal.expect(r"yes/no\]"):
                terminal.send("no")  # Nothing is dropped.
            terminal.send("yes")
            terminal.expect("Start the server now")
            self.assertEqual(terminal.wait(), 0)
        survivor.start()
        survivor.wait_log(r"cluster leadership acquired")
        self.assertEqual([j["name"] for j in survivor.get("/v1/jobs")], ["a", "b"])


class Backup(ClusterTest):
    def test_a_backup_without_a_leader_holds_what_the_log_knows_to_be_committed(self):
        cluster = self.cluster(servers=3).start()
        cluster.wait_leader().set_job("monday")
        node = cluster.followers()[0]
        self.assertEqual(node.stop(), 0)  # It writes its state down; what follows is in the log only.
        node.start()
        for i in range(5):
            cluster.wait_leader().set_job(f"tuesday{i}")
        eventually(lambda: len(node.get("/v1/jobs")) == 6, "it has them all")
        for n in cluster.servers:
            n.kill()
        node.start()
        file = node.directory / "emergency.snapshot"
        saved = run_dkron("snapshot", "save", str(file), "--stale", "--api-addr", node.address)
        self.assertEqual(saved.returncode, 0, saved.stderr)
        listed = run_dkron("snapshot", "inspect", str(file), "--jobs").stdout
        # Whether the last one was committed is not known to every log; then it is named.
        for name in ("monday", *(f"tuesday{i}" for i in range(4))):
            self.assertIn(f"  {name}: ", listed)
        self.assertTrue("  tuesday4: " in listed or 'job "tuesday4" created' in saved.stdout, saved.stdout)
        self.assertEqual(list((node.directory / "data/recovery.making").glob("*")), [])


if __name__ == "__main__":
    cases.main()
