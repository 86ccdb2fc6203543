"""Runs while they last: events, growing output, ending them early, and what they are given by hand."""

import base64
import datetime
import http.server
import os
import subprocess
import threading
import zoneinfo

import cases
from cluster import ClusterTest
from events import EventStream
from harness import BINARY, DEADLINE_S, Server, ServerTest, eventually, parse_time, run_dkron

SHELL = {"shell": "true"}


def shell(command, **more):
    return {"command": command, **SHELL, **more}


class LiveRuns(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.shared = Server().start()
        cls.addClassCleanup(cls.shared.close)

    def stream(self, path, last_id=None):
        stream = EventStream(self.shared.address + path, last_id)
        self.addCleanup(stream.close)
        return stream

    def start_long(self, name, command="echo begun; exec sleep 1000", **members):
        """A run that is recorded as started; gives its execution."""
        self.shared.set_job(name, executor_config=shell(command), **members)
        self.shared.run(name, wait=False)
        return eventually(lambda: next(iter(self.shared.executions(name)), None), f"{name} to be seen running")

    def test_events_tell_what_happens_and_go_on_where_a_client_stopped(self):
        s = self.shared
        events = self.stream("/v1/events")
        events.wait(lambda kind, data: kind == "leader" and data == {"leader": "node1"}, "who leads")
        s.set_job("ev1", command="false")
        s.run("ev1")
        saved = events.wait(lambda kind, data: kind == "job" and data["name"] == "ev1", "a job was saved")
        over = events.wait(lambda kind, data: kind == "run_finished" and data["job_name"] == "ev1", "a run is over")
        self.assertEqual(over[2]["status"], "failed")
        self.assertEqual(over[2]["id"], s.executions("ev1")[0]["id"])
        again = self.stream("/v1/events?types=run_finished&job=ev1", saved[0])
        self.assertEqual(again.wait(lambda kind, data: kind == "run_finished", "the same once more"), over)
        lost = self.stream("/v1/events", "1-1")
        lost.wait(lambda kind, data: kind == "reset", "that something was missed")

    def test_an_output_is_followed_until_its_end(self):
        os.mkfifo(self.shared.directory / "fifo")
        run = self.start_long("out1", "echo one; read line < fifo; echo $line; exit 3")
        path = f"/v1/jobs/out1/executions/{run['id']}/output"
        events = self.stream(path + "?follow=true")
        events.wait(lambda kind, data: kind == "output" and data["text"] == "one\n", "the first line")
        self.assertEqual(self.shared.call("GET", path).text, "one\n")
        (self.shared.directory / "fifo").write_text("two\n")
        end = events.wait(lambda kind, data: kind == "end", "the end")
        self.assertFalse(end[2]["success"])
        self.assertIn("one\ntwo\n", end[2]["output"])
        events.wait_over()
        self.assertEqual(self.shared.call("GET", path).text, end[2]["output"])

    def test_an_answer_over_http_is_seen_while_it_comes(self):
        goes_on = threading.Event()

        class Slow(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b"one\n")
                goes_on.wait(DEADLINE_S)
                self.wfile.write(b"two\n")

            def log_message(self, *_):
                pass

        target = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow)
        threading.Thread(target=target.serve_forever, daemon=True).start()
        self.addCleanup(target.server_close)
        self.addCleanup(target.shutdown)
        s = self.shared
        s.set_job("slow1", executor="http", executor_config={
            "method": "GET", "url": f"http://127.0.0.1:{target.server_port}/", "timeout": "60"})
        s.run("slow1", wait=False)
        run = eventually(lambda: next(iter(s.executions("slow1")), None), "it runs")
        events = self.stream(f"/v1/jobs/slow1/executions/{run['id']}/output?follow=true")
        events.wait(lambda kind, data: kind == "output" and data["text"] == "one\n", "the beginning")
        goes_on.set()
        end = events.wait(lambda kind, data: kind == "end", "the end")
        self.assertEqual((end[2]["success"], end[2]["output"]), (True, "one\ntwo\n"))

    def test_a_character_comes_when_it_is_whole(self):
        os.mkfifo(self.shared.directory / "fifo-half")
        run = self.start_long("half1", r"printf 'x\303'; read line < fifo-half; printf '\274'; exec sleep 1000")
        path = f"/v1/jobs/half1/executions/{run['id']}/output"
        events = self.stream(path + "?follow=true")
        events.wait(lambda kind, data: kind == "output" and data == {"offset": 0, "text": "x"}, "what is whole")
        self.assertEqual(self.shared.call("GET", path).text, "x")
        (self.shared.directory / "fifo-half").write_text("go on\n")
        events.wait(lambda kind, data: kind == "output" and data == {"offset": 1, "text": "ü"}, "the rest")
        self.assertEqual(self.shared.call("GET", path).text, "xü")

    def test_a_run_is_canceled_and_says_by_whom(self):
        s = self.shared
        run = self.start_long("cancel1", retries=5)
        answer = s.call("POST", f"/v1/jobs/cancel1/executions/{run['id']}/cancel?by=me")
        self.assertEqual((answer.status, answer.json), (202, {"cancelled": 1}))
        ended = s.wait_finished("cancel1")[0]
        self.assertEqual((ended["status"], ended["cancelled_by"], ended["success"]),
                         ("cancelled", "me from 127.0.0.1", False))
        job = eventually(lambda: (j := s.get("/v1/jobs/cancel1"))["status"] and j, "the job's status")
        self.assertEqual((job["status"], job["error_count"]), ("failed", 1))  # No retry followed.
        self.assertEqual(s.call("POST", f"/v1/jobs/cancel1/executions/{run['id']}/cancel").status, 409)
        self.assertEqual(s.call("POST", "/v1/jobs/cancel1/cancel").status, 409)
        self.assertEqual(s.call("POST", "/v1/jobs/cancel1/executions/1-none/cancel").status, 404)

    def test_the_command_line_follows_and_ends_runs(self):
        os.mkfifo(self.shared.directory / "fifo-cli")
        self.start_long("cli1", "echo one; read line < fifo-cli; echo $line; exit 3")
        address = f"--api-addr={self.shared.address}"
        follower = subprocess.Popen([BINARY, "job", "logs", "cli1", "--follow", address], stdout=subprocess.PIPE, text=True)
        self.addCleanup(follower.stdout.close)
        self.addCleanup(follower.kill)
        self.assertEqual(follower.stdout.readline(), "one\n")
        (self.shared.directory / "fifo-cli").write_text("two\n")
        self.assertEqual((follower.stdout.read(), follower.wait(DEADLINE_S)), ("two\n", 1))
        self.assertEqual(run_dkron("job", "logs", "cli1", address).stdout, "exit status 3\none\ntwo\n")
        self.start_long("cli2")
        self.assertEqual(run_dkron("job", "cancel", "cli2", address).stdout, "canceling 1 run of job cli2\n")
        self.shared.wait_finished("cli2")
        self.assertIn("cancelled", run_dkron("job", "executions", "cli2", address).stdout)

    def test_logs_right_behind_a_run_by_hand_are_those_of_that_run(self):
        address = f"--api-addr={self.shared.address}"
        self.shared.set_job("fresh", executor_config={"command": "echo $X; sleep 0.5", "shell": "true"})
        for word in ("one", "two"):
            run_dkron("job", "run", "fresh", f"--env=X={word}", address)
            self.assertEqual(run_dkron("job", "logs", "fresh", "--follow", address).stdout, word + "\n")

    def test_all_runs_of_a_job_are_canceled_at_once(self):
        s = self.shared
        s.set_job("cancel2", command="sleep 1000")
        for _ in range(20):
            s.run("cancel2", wait=False)
        eventually(lambda: len(s.executions("cancel2")) == 20, "20 runs")
        self.assertEqual(s.call("POST", "/v1/jobs/cancel2/cancel").json, {"cancelled": 20})
        s.wait_finished("cancel2", 20)

    def test_the_runs_of_many_jobs_are_canceled_by_a_filter(self):
        s = self.shared
        for name, team in (("bulk1", "web"), ("bulk2", "web"), ("bulk3", "data")):
            self.start_long(name, metadata={"team": team})
        for wrong in ("", "?ownr=ops", "?metadata[team]="):
            self.assertEqual(s.call("POST", "/v1/busy/cancel" + wrong).status, 400, wrong)
        none = s.call("POST", "/v1/busy/cancel?metadata[team]=web&node=nowhere")
        self.assertEqual((none.status, none.json), (202, {"cancelled": 0, "jobs": 0}))
        answer = s.call("POST", "/v1/busy/cancel?metadata[team]=web&by=me")
        self.assertEqual((answer.status, answer.json), (202, {"cancelled": 2, "jobs": 2}))
        self.assertEqual([s.wait_finished(name)[0]["cancelled_by"] for name in ("bulk1", "bulk2")], ["me from 127.0.0.1"] * 2)
        self.assertFalse(s.executions("bulk3")[0].get("cancelled_by"))
        address = f"--api-addr={s.address}"
        self.assertEqual(run_dkron("job", "cancel", "--where=metadata[team]=data", "--node=node1", address).stdout,
                         "canceling 1 run of 1 job\n")
        s.wait_finished("bulk3")
        s.set_job("bulk4", command="false", retries=1, retry={"delay": "1h"}, metadata={"team": "ops"})
        s.run("bulk4", wait=False)
        s.wait_finished("bulk4")
        self.assertEqual(s.call("POST", "/v1/busy/cancel?metadata[team]=ops").json, {"cancelled": 1, "jobs": 1})
        eventually(lambda: s.get("/v1/jobs/bulk4")["status"] == "failed", "no retry is waited for")

    def test_a_run_whose_job_was_deleted_can_be_ended(self):
        s = self.shared
        run = self.start_long("gone", "echo $$; exec sleep 1000")
        path = f"/v1/jobs/gone/executions/{run['id']}/output"
        process = int(eventually(lambda: s.call("GET", path).text, "its process"))
        s.call("DELETE", "/v1/jobs/gone")
        os.kill(process, 0)
        self.assertEqual(s.call("POST", "/v1/jobs/never/cancel").status, 404)
        self.assertEqual(s.call("POST", "/v1/jobs/gone/cancel").json, {"cancelled": 1})
        eventually(lambda: not os.path.exists(f"/proc/{process}"), "the process has ended")
        eventually(lambda: s.call("POST", "/v1/jobs/gone/cancel").status == 404, "nothing is left of it")

    def test_a_run_whose_job_was_deleted_ends_with_its_time(self):
        s = self.shared
        run = self.start_long("gone2", "echo $$; exec sleep 1000", max_run_time="2s")
        path = f"/v1/jobs/gone2/executions/{run['id']}/output"
        # If the time is up already, the output starts with the cause.
        process = int(eventually(lambda: s.call("GET", path).text, "its process").split()[-1])
        self.assertEqual(s.call("DELETE", "/v1/jobs/gone2").status, 200)
        eventually(lambda: not os.path.exists(f"/proc/{process}"), "the process has ended")

    def test_a_run_by_hand_may_bring_its_inputs(self):
        s = self.shared
        s.set_job("in1", executor_config=shell('echo "$WHAT $1 $2"; cat', payload=base64.b64encode(b"old").decode()))
        answer = s.call("POST", "/v1/jobs/in1/run?wait=true",
                        {"env": {"WHAT": "a b"}, "args": ["x y", "z"], "payload": "new"})
        self.assertEqual(answer.status, 200, answer.text)
        execution = s.executions("in1")[0]
        self.assertEqual(execution["output"], "a b x y z\nnew")
        self.assertEqual(execution["inputs"], {"env": {"WHAT": "a b"}, "args": ["x y", "z"], "payload": "new"})
        self.assertEqual(s.call("POST", "/v1/jobs/in1/run", {"env": {"DKRON_FENCE": "1"}}).status, 400)
        self.assertEqual(s.call("POST", "/v1/jobs/in1/run", {"args": 1}).status, 400)
        self.assertEqual(s.call("POST", "/v1/jobs/in1/run", '{"env":{"WHAT":"x"}').status, 400)
        unknown = s.call("POST", "/v1/jobs/in1/run", {"args": ["x"], "environment": {"WHAT": "x"}})
        self.assertEqual((unknown.status, "environment" in unknown.text), (400, True))
        self.assertEqual(len(s.executions("in1")), 1)
        s.run("in1")
        self.assertTrue(any(e["output"].endswith("old") for e in s.finished("in1")))

    def test_a_run_is_replayed_as_it_ran(self):
        s = self.shared
        s.set_job("replay1", executor_config=shell('echo "$WHAT $1"; cat; test "$WHAT" = good'), retries=1)
        s.call("POST", "/v1/jobs/replay1/run?wait=true", {"env": {"WHAT": "bad"}, "args": ["x"], "payload": "p"})
        first = s.executions("replay1")[0]
        path = f"/v1/jobs/replay1/executions/{first['id']}/replay"
        answer = s.call("POST", path + "?wait=true")
        self.assertEqual(answer.status, 200, answer.text)
        again = [e for e in s.executions("replay1") if e["group_id"] == answer.headers["X-Dkron-Group"]]
        self.assertEqual([(e["repeats"], e["inputs"], e["output"]) for e in again],
                         [(first["id"], first["inputs"], first["output"])] * 2)
        self.assertNotIn("repeats", first)
        self.assertEqual(run_dkron("job", "replay", "replay1", first["id"], "--wait",
                                   f"--api-addr={s.address}").returncode, 1)
        self.assertEqual(len(s.executions("replay1")), 6)
        self.assertEqual(s.call("POST", "/v1/jobs/replay1/executions/1-none/replay").status, 404)
        s.set_job("replay1", executor="http", executor_config={"method": "GET", "url": "http://127.0.0.1:1/"})
        refused = s.call("POST", path)
        self.assertEqual((refused.status, refused.text),
                         (400, "the http executor accepts only a payload, not env or args"))

    def test_a_replay_has_the_due_time_of_the_run(self):
        s = self.shared
        s.set_job("replay2", schedule="@every 1s", executor_config=shell("echo $DKRON_SCHEDULED_AT"))
        s.wait_finished("replay2")
        s.call("POST", "/v1/jobs/replay2/toggle?disabled=true")
        first = s.finished("replay2")[-1]
        s.call("POST", f"/v1/jobs/replay2/executions/{first['id']}/replay?wait=true")
        again = next(e for e in s.executions("replay2") if "repeats" in e)
        self.assertEqual((again["scheduled_at"], again["output"]), (first["scheduled_at"], first["output"]))

    def test_a_run_is_given_what_its_job_declares(self):
        s = self.shared
        inputs = {"TABLE": {"required": True}, "MODE": {"default": "full", "options": ["full", "quick"]}}
        s.set_job("declared1", executor_config=shell('echo "$TABLE $MODE"'), inputs=inputs)
        for body, reason in [({}, "missing required input TABLE"),
                             ({"env": {"TABLE": "t", "TABEL": "t"}},
                              "unknown input \"TABEL\"; the job's inputs are MODE, TABLE"),
                             ({"env": {"TABLE": "t", "MODE": "slow"}},
                              'input MODE must be one of "full", "quick", not "slow"')]:
            refused = s.call("POST", "/v1/jobs/declared1/run?wait=true", body)
            self.assertEqual((refused.status, refused.text), (400, reason))
        self.assertEqual(s.executions("declared1"), [])
        done = run_dkron("job", "run", "declared1", "--env", "TABLE=a, b", "--wait", f"--api-addr={s.address}")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        run = s.executions("declared1")[0]
        self.assertEqual(run["output"], "a, b full\n")
        self.assertEqual(run["inputs"]["env"], {"TABLE": "a, b", "MODE": "full"})
        answer = s.call("POST", "/v1/jobs", {**s.get("/v1/jobs/declared1"), "schedule": "@daily"})
        self.assertEqual(answer.status, 400)
        self.assertIn("input TABLE is required and must have a default", answer.text)
        s.set_job("declared2", schedule="@every 1s", executor_config=shell("echo $MODE"), inputs={"MODE": {"default": "full"}})
        self.assertEqual(s.wait_finished("declared2")[0]["output"], "full\n")
        s.call("DELETE", "/v1/jobs/declared2")

    def test_a_run_over_its_time_is_ended(self):
        self.start_long("limit1", max_run_time="1s", retries=3)
        ended = self.shared.wait_finished("limit1")[0]
        self.assertEqual(ended["cancelled_by"], "its max_run_time of 1s")

    def test_queue_runs_one_more_and_replace_the_newest(self):
        s = self.shared
        os.mkfifo(s.directory / "fifo-queue")
        s.set_job("queue1", schedule="@every 1s", concurrency="queue",
                  executor_config=shell("read line < fifo-queue"))
        eventually(lambda: [r for r in s.ledger("queue1") if r["reason"] == "concurrency"], "a full queue")
        self.assertEqual([r["reason"] for r in s.ledger("queue1")].count("queued"), 1)
        (s.directory / "fifo-queue").write_text("go\n")
        eventually(lambda: len(s.executions("queue1")) == 2, "the run that waited")
        s.call("POST", "/v1/jobs/queue1/toggle?disabled=true")  # Else a third would wait now.
        (s.directory / "fifo-queue").write_text("go\n")
        s.wait_finished("queue1", 2)
        s.set_job("replace1", schedule="@every 1s", concurrency="replace", command="sleep 1000")
        ended = s.wait_finished("replace1")[0]
        self.assertEqual(ended["cancelled_by"], "the next run of the job (concurrency replace)")
        s.call("DELETE", "/v1/jobs/replace1")

    def test_jobs_with_one_key_run_one_after_the_other(self):
        s = self.shared
        os.mkfifo(s.directory / "fifo-key")
        s.set_job("key1", concurrency="queue", concurrency_key="db", executor_config=shell("read line < fifo-key"))
        s.run("key1", wait=False)
        s.set_job("key2", schedule="@every 1s", concurrency="queue", concurrency_key="db")
        waiting = eventually(lambda: next((r for r in s.ledger("key2") if r["reason"] == "queued"), None), "a run to wait")
        self.assertEqual(waiting["blocked_by_job"], "key1")
        self.assertEqual(s.call("POST", "/v1/jobs/key2/run?respect_concurrency=true").status, 409)
        why = s.get(f"/v1/jobs/key2/explain?at={waiting['scheduled_at']}")
        self.assertEqual(why["text"],
                         f"It is waiting for run {waiting['blocked_by']} of job key1 to finish.")
        self.assertEqual(s.executions("key2"), [])
        (s.directory / "fifo-key").write_text("go\n")
        first = s.wait_finished("key2")[-1]
        self.assertEqual(first["scheduled_at"], waiting["scheduled_at"])
        s.call("DELETE", "/v1/jobs/key2")

    def test_a_schedule_is_shown_before_it_is_saved(self):
        s = self.shared
        preview = s.get("/v1/schedule/preview?schedule=0%200%203%20*%20*%20*&timezone=Europe/Berlin&count=200")
        self.assertEqual(len(preview["next"]), 200)
        self.assertTrue(all("T03:00:00+0" in at for at in preview["next"]))
        # The number of clock changes in 200 days depends on today's date.
        today = datetime.datetime.now(zoneinfo.ZoneInfo("Europe/Berlin")).isoformat()
        offsets = [at[-6:] for at in (today, *preview["next"])]
        self.assertEqual(len(preview["notes"]), sum(a != b for a, b in zip(offsets, offsets[1:])))
        self.assertTrue(all("the clocks change" in note for note in preview["notes"]))
        for policy, then in (("skip", "the job does not run then"),
                             ("run_once_after_gap", "the job runs at 03:00 instead")):
            notes = s.get("/v1/schedule/preview?schedule=0%2030%202%20*%20*%20*&timezone=Europe/Berlin&count=380"
                          f"&dst_policy={policy}")["notes"]
            self.assertTrue(any("the clocks change" in note for note in notes))
            gap = next(note for note in notes if "skip" in note)
            self.assertRegex(gap,
                             f"^on 20..-03-.. the clocks skip 02:00 to 03:00, which includes a scheduled time: {then}$")
        minute = (datetime.datetime.now().minute + 30) % 60  # The job must not run during the test.
        s.set_job("tea", schedule=f"0 {minute} * * * *", jitter="10m")
        shown = s.get(f"/v1/schedule/preview?schedule=0%20{minute}%20*%20*%20*%20*&name=tea&jitter=10m&load=true")
        self.assertEqual(parse_time(shown["next"][0]), parse_time(s.get("/v1/jobs/tea")["next"]))
        self.assertEqual(len(shown["load"]), 24 * 60)
        self.assertGreaterEqual(sum(shown["load"]), 24)
        s.call("DELETE", "/v1/jobs/tea")
        self.assertEqual(s.get("/v1/schedule/preview?schedule=@manually")["next"], [])
        self.assertEqual(s.call("GET", "/v1/schedule/preview?schedule=nonsense").status, 400)


    def test_children_run_behind_the_end_that_they_wait_for(self):
        s = self.shared
        s.set_job("family", command="false")
        s.set_job("repair", parent_job="family", on_parent="failure")
        s.set_job("next", parent_job="family")
        s.run("family")
        s.wait_finished("repair")
        self.assertEqual(s.executions("next"), [])
        graph = s.get("/v1/jobs/repair/graph")
        self.assertEqual([(j["name"], j["on_parent"]) for j in graph["jobs"]],
                         [("family", "success"), ("repair", "failure"), ("next", "success")])


    def test_a_child_waits_for_all_its_parents(self):
        s = self.shared
        s.set_job("top")
        for name in ("one", "two"):
            s.set_job(name, parent_job="top")
        s.set_job("bottom", parents=["one", "two"])
        s.run("top")
        s.wait_finished("bottom")
        for name in ("one", "two"):  # By hand it belongs to no run of the other.
            s.run(name)
        s.run("top")
        s.wait_finished("bottom", 2)
        self.assertEqual(len(s.executions("bottom")), 2)
        graph = s.get("/v1/jobs/two/graph")["jobs"]
        self.assertEqual([j["name"] for j in graph], ["top", "one", "two", "bottom"])
        self.assertEqual((graph[3]["parents"], graph[3]["parents_needed"]), (["one", "two"], "all"))
        answer = s.call("PUT", "/v1/jobs/top", {**s.get("/v1/jobs/top"), "parents": ["bottom"]})
        self.assertEqual(answer.status, 400)
        self.assertIn("parent job cycle: top -> bottom -> one -> top", answer.text)


class AcrossTheCluster(ClusterTest):
    def test_any_server_follows_and_ends_a_run_on_an_agent(self):
        cluster = self.cluster_with_worker(3)
        leader = cluster.wait_leader()
        follower = next(n for n in cluster.servers if n is not leader)
        events = EventStream(follower.address + "/v1/events")
        self.addCleanup(events.close)
        follower.set_job("far", executor_config=shell("echo here; exec sleep 1000"), tags={"kind": "worker"})
        follower.run("far", wait=False)
        started = events.wait(lambda kind, data: kind == "run_started", "the run", deadline_s=30)
        self.assertEqual(started[2]["node_name"], "agent1")
        path = f"/v1/jobs/far/executions/{started[2]['id']}"
        output = EventStream(follower.address + path + "/output?follow=true")
        self.addCleanup(output.close)
        output.wait(lambda kind, data: kind == "output" and data["text"] == "here\n", "its output")
        self.assertEqual(follower.call("POST", path + "/cancel").status, 202)
        self.assertEqual(output.wait(lambda kind, data: kind == "end", "its end")[2]["status"], "cancelled")
        over = events.wait(lambda kind, data: kind == "run_finished", "that it is over")
        other = EventStream(leader.address + "/v1/events", started[0])
        self.addCleanup(other.close)
        self.assertEqual(other.wait(lambda kind, data: kind == "run_finished", "the same elsewhere"), over)

    def test_pieces_of_output_come_to_who_asks_for_them_at_any_server(self):
        cluster = self.cluster_with_worker(3)
        leader = cluster.wait_leader()
        follower = next(n for n in cluster.servers if n is not leader)
        follower.set_job("slow", executor_config=shell("i=0; while :; do i=$((i+1)); echo line $i; sleep 0.2; done"),
                         tags={"kind": "worker"})
        follower.set_job("chatty", "yes", tags={"kind": "worker"})
        plain, one, every = (EventStream(node.address + path) for node, path in (
            (follower, "/v1/events"), (follower, "/v1/events?types=output&job=slow"), (leader, "/v1/events?output=true")))
        for stream in (plain, one, every):
            self.addCleanup(stream.close)
        for name in ("slow", "chatty"):
            follower.run(name, wait=False)
        one.wait(lambda kind, data: "line 15\n" in data["text"], "its lines")
        pieces = [data for _, _, data in one.events]
        self.assertEqual({(p["job_name"], p["node_name"]) for p in pieces}, {("slow", "agent1")})
        self.assertEqual({p["id"] for p in pieces}, {follower.executions("slow")[0]["id"]})
        text = "".join(p["text"] for p in pieces)
        self.assertEqual(text, "".join(f"line {i + 1}\n" for i in range(text.count("\n"))))
        self.assertEqual([p["offset"] for p in pieces], [len("".join(p["text"] for p in pieces[:i])) for i in range(len(pieces))])
        self.assertGreater(len(pieces), 1)

        every.wait(lambda kind, data: kind == "output" and data["job_name"] == "slow", "the same at the leader")
        every.wait(lambda kind, data: kind == "run_started" and data["job_name"] == "chatty", "other events too")
        piece = every.wait(lambda kind, data: kind == "output" and data["job_name"] == "chatty" and data["offset"] > 10**6,
                           "the newest of what is too much")
        self.assertLessEqual(len(piece[2]["text"]), 4096)
        late = EventStream(follower.address + "/v1/events?output=true&job=chatty")
        self.addCleanup(late.close)
        late.wait(lambda kind, data: kind == "output", "what was under way before")
        self.assertNotIn("output", {kind for _, kind, _ in plain.events})
        for name in ("slow", "chatty"):
            follower.call("POST", f"/v1/jobs/{name}/cancel")

    def test_a_long_output_is_had_from_its_node(self):
        cluster = self.cluster_with_worker(servers=2, workers=1, arguments=["--output-keep-size=20"])
        server = cluster.servers[0]
        numbers = "".join(f"{i}\n" for i in range(1, 400_001))
        server.set_job("long", tags={"kind": "worker"},
                       executor_config=shell("seq 400000; exit 3"))
        server.run("long")
        run = server.executions("long")[0]
        self.assertTrue(run["output_truncated"])
        path = f"/v1/jobs/long/executions/{run['id']}/output"
        for node in cluster.servers:
            # The file is put aside right behind the record.
            eventually(lambda: node.call("GET", path).text == numbers + "\nexit status 3\n", "all of it is there")
        logs = run_dkron("job", "logs", "long", "--api-addr", server.address)
        self.assertEqual(logs.stdout, numbers + "\nexit status 3\n")
        kept = cluster["agent1"].directory / "data/runs/outputs"
        for file in kept.iterdir():
            file.unlink()
        note, _, text = server.call("GET", path).text.partition("\n")
        self.assertRegex(note, r"^dkron: \d+ bytes omitted; only the end of a long output is kept$")
        self.assertEqual(text, run["output"])

    def test_with_scope_node_a_run_goes_where_none_is(self):
        cluster = self.cluster_with_worker(3)
        leader = cluster.wait_leader()
        leader.set_job("each", "sleep 1000", tags={"role": "dkron:1"}, concurrency="forbid", concurrency_scope="node")
        for _ in range(4):
            answer = leader.call("POST", "/v1/jobs/each/run?respect_concurrency=true")
            self.assertEqual(answer.status, 200, answer.text)
        runs = eventually(lambda: len(e := leader.executions("each")) == 4 and e, "four runs")
        self.assertEqual(len({e["node_name"] for e in runs}), 4)
        self.assertEqual(leader.call("POST", "/v1/jobs/each/run?respect_concurrency=true").status, 409)

    def test_the_death_of_a_member_is_told(self):
        cluster = self.cluster_with_worker(3)
        leader = cluster.wait_leader()
        victim = next(n for n in cluster.servers if n is not leader)
        events = EventStream(leader.address + "/v1/events?types=member")
        self.addCleanup(events.close)
        victim.kill()
        events.wait(lambda kind, data: data["name"] == victim.name, "the failed member", deadline_s=60)


if __name__ == "__main__":
    cases.main()
