"""Several servers and agents: coming up, finding a leader, running jobs, losing nodes and getting them back."""

import os
import shutil
import signal
import socket
import subprocess
import threading
import time

import cases
from cluster import ClusterTest, memory_directory, start_together
from harness import BINARY, DEADLINE_S, IS_SOAK, ZERO_TIME, eventually, once, run_dkron, sized, soon


ROUNDS = int(os.environ.get("ROUNDS", sized(2, 10)))


def script(text):
    return {"command": text, "shell": "true"}


class BringUp(ClusterTest):
    def test_three_servers_that_start_at_once_form_one_cluster(self):
        cluster = self.cluster(servers=3)
        began = time.monotonic()
        start_together(cluster.servers)
        leader = cluster.wait_leader()
        took = time.monotonic() - began
        cluster.wait_voters({"server1", "server2", "server3"})
        print(f"leader {leader.name} after {took:.2f} s")
        ids = {m["Tags"].get("cluster_id") for m in eventually(
            lambda: (all(m["Tags"].get("cluster_id") for m in leader.get("/v1/members"))
                     and leader.get("/v1/members")), "every member tells its cluster")}
        self.assertEqual(len(ids), 1)
        refused = leader.dkron("raft", "transfer-leadership", "--to", "nobody")
        self.assertEqual(refused.returncode, 1, refused.stderr)
        self.assertRegex(refused.stderr, r"\AError: [^\n]*nobody[^\n]*\n\Z")
        self.assertNotIn("rpc error", refused.stderr)

    def test_one_server_that_expects_the_others_is_enough(self):
        """As the original's documentation has it for containers."""
        cluster = self.cluster(servers=3)
        for node in cluster.servers[:2]:
            node.expect = 0
        cluster.start()

    def test_starting_at_the_same_moment_forms_one_cluster_again_and_again(self):
        times = []
        for _ in range(ROUNDS):
            cluster = self.cluster(servers=3)
            began = time.monotonic()
            start_together(cluster.servers)
            cluster.wait_leader()
            times.append(time.monotonic() - began)
            cluster.wait_voters({"server1", "server2", "server3"})
            for node in cluster.servers:
                self.assertEqual(set(node.peers()), {"server1", "server2", "server3"})
            cluster.close()
        times.sort()
        print(f"{ROUNDS} starts: leader known to all after {times[ROUNDS // 2]:.2f} s (median), {times[-1]:.2f} s (worst)")
        if IS_SOAK:  # Only soak.starts, which sets ROUNDS, has the machine to itself.
            self.assertLess(times[-1] if "ROUNDS" in os.environ else times[ROUNDS // 2], 3)

    def test_a_server_that_comes_later_is_added_and_votes(self):
        cluster = self.cluster(servers=1)
        cluster.start()
        cluster["server1"].set_job("before")
        cluster.add("server2", True).start()
        cluster.wait_voters({"server1", "server2"})
        eventually(lambda: cluster["server2"].call("GET", "/v1/jobs/before").status == 200,
                   "the newcomer has the job")

    def test_a_single_server_leads_again_under_another_address(self):
        cluster = self.cluster(servers=1)
        node = cluster["server1"]
        cluster.start()
        node.set_job("kept")
        node.stop()
        node.ip = cluster.prefix + "99"
        node.start()
        cluster.wait_leader()
        self.assertEqual(node.get("/v1/jobs/kept")["name"], "kept")

    def test_three_servers_that_change_all_their_addresses_lead_again(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        cluster["server1"].set_job("kept")
        for node in cluster.servers:
            eventually(lambda n=node: n.call("GET", "/v1/jobs/kept").status == 200, "replicated")
        for node in cluster.servers:
            node.kill()
        for i, node in enumerate(cluster.servers):
            node.ip = cluster.prefix + str(201 + i)
        start_together(cluster.servers)
        leader = cluster.wait_leader()
        self.assertEqual(leader.get("/v1/jobs/kept")["name"], "kept")

    def test_a_node_that_stops_while_it_joins_ends_in_good_order(self):
        cluster = self.cluster(servers=1)
        cluster.joinable = []
        with socket.create_server((cluster.prefix + "99", 8946)) as silent:  # Takes connections and says nothing.
            agent = cluster.add("agent", False, arguments=[f"--retry-join={silent.getsockname()[0]}"])
            agent.start()
            server = cluster["server1"]
            server.arguments.append(f"--join={agent.ip}")
            server.start()
            agent.wait_log("event=member-join member=server1")
            silent.settimeout(DEADLINE_S)
            attempts = [silent.accept()[0] for _ in range(3)]  # It waits for the answer to the last.
            self.assertEqual(agent.stop(), 0)
            for attempt in attempts:
                attempt.close()
        log = "\n".join(agent.lines)
        self.assertNotIn("Join LAN", log[log.index("Gracefully shutting down"):])

    def test_two_clusters_that_meet_stay_two_and_say_so(self):
        one = self.cluster(servers=1)
        two = self.cluster(servers=1)
        one.start()
        two.start()
        stranger = two["server1"]
        stranger.stop()
        stranger.name = "stranger"
        stranger.directory = two.directory / "stranger"
        stranger.directory.mkdir()
        two.nodes["stranger"] = stranger
        stranger.start()
        eventually(lambda: stranger.leader() == "stranger", "the other cluster leads itself")
        stranger.kill()
        stranger.arguments.append(f"--retry-join={one['server1'].ip}:8946")
        stranger.start()
        stranger.wait_log("belongs to cluster")
        one["server1"].wait_log("belongs to cluster")
        self.assertEqual(set(one["server1"].peers()), {"server1"})
        self.assertEqual(eventually(stranger.peers, "peers").keys(), {"stranger"})


class Jobs(ClusterTest):
    def test_any_server_takes_writes_and_every_server_shows_them(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        follower = cluster.followers()[0]
        follower.set_job("everywhere", command="echo hello")
        for node in cluster.servers:
            eventually(lambda n=node: n.call("GET", "/v1/jobs/everywhere").status == 200, "replicated")
        follower.run("everywhere", wait=False)
        finished = follower.wait_finished("everywhere", 3)
        self.assertEqual({e["node_name"] for e in finished}, {"server1", "server2", "server3"})
        self.assertTrue(all(e["success"] and e["output"] == "hello\n" for e in finished))
        self.assertEqual(len({e["group"] for e in finished}), 1)
        answer = follower.call("DELETE", "/v1/jobs/everywhere")
        self.assertEqual(answer.status, 200)
        for node in cluster.servers:
            eventually(lambda n=node: n.call("GET", "/v1/jobs/everywhere").status == 404, "deleted")

    def test_a_follower_gives_the_notice_of_a_longer_jitter(self):
        cluster = self.cluster(servers=2).start()
        leader = cluster.wait_leader()
        job = {"name": "plain", "schedule": "* * * * * *", "executor": "shell", "executor_config": {"command": "true"}}
        leader.call("POST", "/v1/jobs", job)
        eventually(lambda: leader.ledger("plain"), "the first run")
        answer = cluster.followers()[0].call("POST", "/v1/jobs", {**job, "jitter": "12h"})
        self.assertIn("delays its next run until " + answer.json["next"], answer.headers.get("X-Dkron-Notice", ""))

    def test_a_write_is_seen_where_it_was_acknowledged(self):
        follower = self.cluster().start().followers()[0]
        for i in range(20):
            follower.set_job("changing", displayname=str(i))
            self.assertEqual(follower.get("/v1/jobs/changing")["displayname"], str(i))
            self.assertEqual(len(follower.get("/v1/jobs")), 1)
            follower.call("POST", "/v1/jobs/changing/toggle?disabled=true")
            self.assertTrue(follower.get("/v1/jobs/changing")["disabled"])
            follower.call("DELETE", "/v1/jobs/changing")
            self.assertEqual(follower.call("GET", "/v1/jobs/changing").status, 404)

    @cases.soak_only
    def test_a_write_behind_a_pause_does_not_wait_for_a_heartbeat(self):
        # Ten times the usual times of raft: a heartbeat a second.
        cluster = self.cluster(servers=3, arguments=("--raft-multiplier=10",), parent=memory_directory())
        leader = cluster.start().wait_leader()
        times = []
        for i in range(5):
            threading.Event().wait(2.2)
            begin = time.monotonic()
            leader.set_job("a", displayname=str(i))
            times.append(time.monotonic() - begin)
        # When writes wait, it is every second one, for half a second on average.
        self.assertLess(sum(times), 0.5, f"{times}")

    def test_a_job_runs_on_the_agents_that_its_tags_name(self):
        cluster = self.cluster(servers=1, agents=3)
        for i in (1, 2):
            cluster[f"agent{i}"].arguments.append("--tag=kind=worker")
        cluster.start()
        server = cluster["server1"]
        eventually(lambda: sum(m["Status"] == 1 for m in server.get("/v1/members")) == 4, "all members")
        server.set_job("all", executor_config=script("echo $DKRON_JOB_NAME"), tags={"kind": "worker"})
        server.set_job("one", tags={"kind": "worker:1"})
        server.run("all")
        server.run("one")
        self.assertEqual({e["node_name"] for e in server.wait_finished("all", 2)}, {"agent1", "agent2"})
        self.assertEqual({e["output"] for e in server.finished("all")}, {"all\n"})
        self.assertEqual(len(server.wait_finished("one", 1)), 1)

    def test_a_queued_time_waits_visibly_for_an_agent_that_returns_after_the_server(self):
        cluster = self.cluster_with_worker(servers=1)
        server, agent = cluster["server1"], cluster["agent1"]
        shared = {"concurrency": "queue", "concurrency_key": "key"}
        server.set_job("first", "sleep 1000", tags={"server": "true"}, **shared)
        server.run("first", wait=False)
        server.set_job("second", schedule=soon(2), tags={"kind": "worker"}, **shared)
        [row] = eventually(lambda: server.ledger("second"), "the time is queued")
        agent.kill()
        server.kill()
        server.start()
        cluster.wait_leader().call("POST", "/v1/jobs/first/cancel")
        explain = ["job", "explain", "second", row["scheduled_at"], "--api-addr", server.address]
        eventually(lambda: "requires a matching node" in run_dkron(*explain).stdout, "its turn has come")
        self.assertEqual([run["job"] for run in server.get("/v1/runs?outcome=waiting")["runs"]], ["second"])
        self.assertEqual(server.get("/v1/runs?outcome=waiting&job=first")["runs"], [])
        agent.start()
        self.assertEqual([run["success"] for run in server.wait_finished("second")], [True])

    def test_what_runs_on_an_agent_is_shown_as_busy_on_every_server(self):
        cluster = self.cluster_with_worker(servers=3)
        leader = cluster.wait_leader()
        fifo = cluster.directory / "go"
        os.mkfifo(fifo)
        leader.set_job("slow", executor_config=script(f"echo at work; cat {fifo}"), tags={"kind": "worker"})
        leader.run("slow", wait=False)
        for node in cluster.servers:
            busy = eventually(lambda n=node: n.get("/v1/busy"), "busy")
            self.assertEqual([(b["job_name"], b["node_name"]) for b in busy], [("slow", "agent1")])
            self.assertEqual(busy[0]["finished_at"], ZERO_TIME)
            eventually(lambda n=node: [b.get("output") for b in n.get("/v1/busy")] == ["at work\n"], "its output so far")
        with open(fifo, "w"):
            pass
        leader.wait_finished("slow", 1)
        eventually(lambda: not leader.get("/v1/busy"), "nothing is busy")


    def test_every_server_says_who_did_not_tell_what_it_runs(self):
        cluster = self.cluster_with_worker(servers=3)
        leader, agent = cluster.wait_leader(), cluster["agent1"]
        leader.set_job("asked", tags={"kind": "worker"})
        agent.signal(signal.SIGSTOP)
        leader.run("asked", wait=False)
        for node in cluster.servers:
            eventually(lambda n=node: n.call("GET", "/v1/busy").headers["X-Dkron-Partial"] ==
                       "no response yet from agent1", f"{node.name} says it")
        agent.signal(signal.SIGCONT)
        leader.wait_finished("asked")
        for node in cluster.servers:
            eventually(lambda n=node: "X-Dkron-Partial" not in n.call("GET", "/v1/busy").headers, "all have told")


class Losses(ClusterTest):
    def test_a_follower_that_was_away_catches_up(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        follower = cluster.followers()[0]
        follower.kill()
        leader = cluster.wait_leader()
        leader.set_job("meanwhile")
        follower.start()
        eventually(lambda: follower.call("GET", "/v1/jobs/meanwhile").status == 200, "caught up")

    def test_a_server_that_lost_its_data_comes_back_as_a_new_one(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        cluster.wait_leader().set_job("kept")
        follower = cluster.followers()[0]
        follower.kill()
        shutil.rmtree(follower.directory / "data")
        follower.start()
        eventually(lambda: follower.call("GET", "/v1/jobs/kept").status == 200, "has the job again")
        cluster.wait_voters({"server1", "server2", "server3"})

    def test_without_a_majority_writes_are_refused_and_the_reason_is_told(self):
        cluster = self.cluster(servers=3)
        cluster.start()
        leader = cluster.wait_leader()
        others = [n for n in cluster.servers if n is not leader]
        for node in others:
            node.kill()
        answer = eventually(lambda: (a := leader.call("POST", "/v1/jobs", {
            "name": "no", "schedule": "@manually", "executor": "shell",
            "executor_config": {"command": "true"}})).status == 503 and a, "refused")
        leader.wait_log(r"no leader: quorum lost \(1 of 3 voters reachable, 2 required\): ")
        text = eventually(lambda: (a := leader.call("GET", "/health/ready")).status == 503 and
                          "quorum lost" in a.text and a.text, "the reason")
        for node in others:
            self.assertIn(node.name, text)
        self.assertIn(answer.status, (503,))
        for node in others:
            node.start()
        cluster.wait_leader()

    def test_an_agent_that_all_have_forgotten_joins_again(self):
        cluster = self.cluster(servers=1, agents=1, reconnect_timeout="1s")
        cluster.start()
        server, agent = cluster["server1"], cluster["agent1"]
        agent.wait_log("event=member-join member=server1")
        server.kill()
        agent.wait_log("event=member-reap member=server1", 40)
        (server.directory / "data/members.snapshot").unlink()  # It knows nobody to join.
        server.start()
        eventually(lambda: "agent1" in server.members(), "the agent is a member again")

    def test_an_agent_that_dies_during_a_run_and_comes_back_tells_its_end(self):
        cluster = self.cluster_with_worker(servers=1)
        agent, server = cluster["agent1"], cluster["server1"]
        marker = cluster.directory / "ended"
        fifo = cluster.directory / "go"
        os.mkfifo(fifo)
        server.set_job("long", executor_config=script(f"cat {fifo}; echo x >> {marker}"), tags={"kind": "worker"})
        server.run("long", wait=False)
        eventually(lambda: server.get("/v1/busy"), "busy")
        agent.kill()
        agent.start()
        agent.wait_log("Reattaching to a run that was started before the restart")
        with open(fifo, "w"):
            pass
        executions = server.wait_finished("long", 1)
        self.assertEqual(len(executions), 1)
        self.assertEqual(marker.read_text(), "x\n")
        self.assertTrue(executions[0]["success"])

    def test_an_agent_that_dies_in_a_burst_runs_the_rest_when_it_is_back(self):
        count = 200
        cluster = self.cluster_with_worker(servers=1)
        agent, server = cluster["agent1"], cluster["server1"]
        marks = cluster.directory / "marks"
        marks.mkdir()
        # The pause makes it one burst, however long saving the jobs takes.
        self.assertEqual(server.call("POST", "/v1/scheduler/pause").status, 200)
        when = soon(-1).replace("@at", "@after") + " <PT10M"
        for i in range(count):
            server.set_job(f"burst{i}", schedule=when, tags={"kind": "worker"}, executor_config=once(marks))
        self.assertEqual(server.call("POST", "/v1/scheduler/resume").status, 200)
        eventually(lambda: len(list(marks.iterdir())) >= 5, "the first runs have begun")
        agent.kill()
        self.assertLess(len(list(marks.iterdir())), count, "the agent was killed too late to show anything")
        agent.start()
        for i in range(count):
            server.wait_finished(f"burst{i}")
        self.assertEqual(len(list(marks.iterdir())), count)
        self.assertFalse((cluster.directory / "twice").exists())

    def test_what_a_dead_agent_never_got_runs_on_another_one(self):
        """Until the others notice its death, every second run is meant for it."""
        cluster = self.cluster_with_worker(servers=1, workers=2)
        leader = cluster.wait_leader()
        names = [f"moved{i}" for i in range(16)]
        for name in names:
            leader.set_job(name, tags={"kind": "worker:1"})
        cluster["agent1"].kill()
        for name in names:
            leader.run(name, wait=False)
        for name in names:
            executions = leader.wait_finished(name)
            self.assertEqual([(e["node_name"], e["success"]) for e in executions], [("agent2", True)])
        leader.wait_log(r"Reassigning run: node failed before it started.* target_node=agent1")

    def test_an_agent_that_lost_its_data_starts_no_run_again(self):
        cluster = self.cluster_with_worker(servers=1)
        agent, server = cluster["agent1"], cluster["server1"]
        marker = cluster.directory / "started"
        fifo = cluster.directory / "go"
        os.mkfifo(fifo)
        server.set_job("once", tags={"kind": "worker"}, executor_config=script(f"echo x >> {marker}; cat {fifo}"))
        server.run("once", wait=False)
        run = eventually(lambda: server.get("/v1/busy"), "busy")[0]
        agent.kill()
        shutil.rmtree(agent.directory / "data")
        agent.start()
        executions = server.wait_finished("once", 1)
        self.assertEqual([(e["lost"], e["group"]) for e in executions], [(True, run["group"])])
        self.assertIn("lost its run journal", executions[0]["output"])
        self.assertEqual(marker.read_text(), "x\n")
        self.assertEqual(server.get("/v1/busy"), [])
        with open(fifo, "w"):
            pass  # The process is nobody's any more.

    def test_who_waits_for_a_run_is_answered_though_the_leader_is_lost(self):
        for end in (signal.SIGKILL, signal.SIGSTOP):
            with self.subTest(end.name):
                cluster = self.cluster_with_worker(servers=3)
                leader = cluster.wait_leader()
                follower = cluster.followers()[0]
                fifo = cluster.directory / "go"
                os.mkfifo(fifo)
                leader.set_job("long", executor_config=script(f"cat {fifo}"), tags={"kind": "worker"})
                answers = []
                client = threading.Thread(
                    target=lambda: answers.append(follower.call("POST", "/v1/jobs/long/run?wait=true", timeout=60)))
                client.start()
                eventually(lambda: follower.get("/v1/busy"), "the run is under way")
                leader.signal(end)
                others = [n for n in cluster.servers if n is not leader]
                cluster.wait_leader(others)
                with open(fifo, "w") as out:
                    out.write("end")
                client.join(40)
                self.assertEqual([a.status for a in answers], [200], [a.text for a in answers])
                self.assertEqual(len(follower.wait_finished("long")), 1)
                if end == signal.SIGSTOP:
                    leader.signal(signal.SIGCONT)

    def test_who_waits_on_the_command_line_outlasts_a_restart(self):
        server = self.cluster(servers=1).start()["server1"]
        fifo = server.directory / "go"
        os.mkfifo(fifo)
        server.set_job("long", f"cat {fifo}")
        with subprocess.Popen([BINARY, "job", "run", "long", "--wait", "--api-addr", server.address],
                              stdout=subprocess.PIPE, text=True) as waiting:
            eventually(lambda: server.get("/v1/busy"), "it runs")
            server.kill()
            server.start()
            with open(fifo, "w"):
                pass
            told = waiting.communicate(timeout=60)[0]
        self.assertEqual(waiting.returncode, 0, told)
        self.assertRegex(told, r"\Ajob long started, group \d+\nexecution \S+, attempt 1: success\njob long: success\n\Z")
        self.assertEqual(len(server.executions("long")), 1)

    def test_results_that_no_server_can_take_are_delivered_later(self):
        cluster = self.cluster_with_worker(servers=1)
        server = cluster["server1"]
        fifo = cluster.directory / "go"
        marker = cluster.directory / "ended"
        os.mkfifo(fifo)
        server.set_job("long", tags={"kind": "worker"},
                       executor_config=script(f"cat {fifo}; echo done; echo x >> {marker}"))
        server.run("long", wait=False)
        eventually(lambda: server.get("/v1/busy"), "busy")
        server.kill()
        with open(fifo, "w"):
            pass
        eventually(marker.exists, "the run ends without a server")
        server.start()
        executions = server.wait_finished("long", 1)
        self.assertEqual([(e["success"], e["output"]) for e in executions], [(True, "done\n")])


if __name__ == "__main__":
    cases.main()
