"""Runs: results, output, retries, dependents, concurrency, and what a crash leaves behind."""

import datetime
import http.server
import os
import pathlib
import signal
import threading

import cases
from harness import ZERO_TIME, Server, ServerTest, eventually, once, parse_time, run_dkron, soon


def is_alive(pid):
    try:
        state = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0]
    except FileNotFoundError:
        return False
    return state != "Z"


def size_on_disk(file):
    try:
        return file.stat().st_blocks * 512
    except FileNotFoundError:
        return 0


BURST = 400


class Runs(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.shared = Server().start()
        cls.addClassCleanup(cls.shared.close)

    def test_a_run_records_what_it_printed(self):
        s = self.shared
        s.set_job("out1", "echo hello; echo oops >&2", executor_config={"command": "echo hello; echo oops >&2",
                                                                        "shell": "true"})
        job = s.run("out1")
        self.assertEqual(job["status"], "success")
        self.assertEqual(job["success_count"], 1)
        execution = s.executions("out1")[0]
        self.assertEqual(sorted(execution["output"].split()), ["hello", "oops"])
        self.assertTrue(execution["success"])
        self.assertEqual(execution["node_name"], "node1")
        self.assertEqual(s.get(f"/v1/jobs/out1/executions/{execution['id']}")["output"], execution["output"])

    def test_a_failed_run_says_why(self):
        s = self.shared
        cases = {
            "fail1": ({"command": "false"}, "exit status 1"),
            "fail2": ({"command": "no-such-program"}, "executable file not found in $PATH"),
            "fail3": ({"command": "true", "cwd": "/no/such/directory"}, "no such file or directory"),
        }
        for name, (config, text) in cases.items():
            s.set_job(name, executor_config=config)
            self.assertEqual(s.run(name)["status"], "failed")
            execution = s.executions(name)[0]
            self.assertFalse(execution["success"])
            self.assertIn(text, execution["output"])

    def test_parts_that_are_not_there_are_warned_of_and_named_by_the_run(self):
        s = self.shared
        answer = s.call("POST", "/v1/jobs", {"name": "nope1", "schedule": "@manually", "executor": "nope\n",
                                             "processors": {"log": {"forward": "true"}, "nonsense": {}}})
        self.assertEqual(answer.status, 201)
        self.assertEqual(answer.headers["X-Dkron-Warning"],
                         "the executor nope? is not available, so every run will fail; unknown processor nonsense is "
                         "ignored")
        answer = s.call("POST", "/v1/jobs", {"name": "nope2", "schedule": "@manually", "executor": "shell",
                                             "executor_config": {"command": "true"},
                                             "processors": {"log": {"only": "sometimes"}, "syslog": {"facility": "none"}}})
        self.assertEqual(answer.headers["X-Dkron-Warning"],
                         'processor log: `only` must be success or failure, not "sometimes"; processor syslog: unknown '
                         'syslog facility or severity "none"')
        s.wait_log(r'level=warning msg="api: Accepted job with a warning" .*warning="the executor nope')
        self.assertEqual(s.run("nope1")["status"], "failed")
        self.assertIn("Specified executor is not present: nope", s.executions("nope1")[0]["output"])

    def test_a_restore_warns_of_the_same(self):
        s = self.shared
        jobs = [{"name": "back1", "schedule": "@manually", "executor": "nope"},
                {"name": "back2", "schedule": "@every 1h", "executor": "shell", "executor_config": {"command": "true"}},
                {"name": "back3", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"},
                 "processors": {"nonsense": {}}}]
        answer = s.call("POST", "/v1/restore?format=json", jobs)
        told = {"back1": "the executor nope is not available, so every run will fail",
                "back3": "unknown processor nonsense is ignored"}
        self.assertEqual(answer.json, ["success create back1", "warning back1: " + told["back1"], "success create back2",
                                       "success create back3", "warning back3: " + told["back3"]])
        self.assertEqual(answer.headers["X-Dkron-Warning"], "; ".join(f"job {name}: {text}" for name, text in told.items()))
        s.wait_log(r'level=warning msg="api: Accepted job with a warning" job=back3 ')
        plain = s.call("POST", "/v1/restore", jobs[:1])
        self.assertEqual((plain.json, plain.headers["X-Dkron-Warning"]), ('["success create back1"]', "job back1: " + told["back1"]))
        self.assertNotIn("X-Dkron-Warning", s.call("POST", "/v1/restore", jobs[1:2]).headers)

    def test_a_misspelt_member_is_refused_and_none_of_those_that_the_server_writes(self):
        s = self.shared
        job = {"name": "misspelt", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}
        answer = s.call("POST", "/v1/jobs", {**job, "retrys": 3})
        self.assertEqual(answer.status, 400)
        self.assertRegex(answer.text, 'unknown field .*retrys.*did you mean .*retry')
        self.assertEqual(s.call("POST", "/v1/jobs", job).status, 201)
        self.assertNotIn("X-Dkron-Warning", s.call("POST", "/v1/jobs", s.get("/v1/jobs/misspelt")).headers)

    def test_the_process_learns_which_run_it_is(self):
        s = self.shared
        s.set_job("env1", executor_config={"command": "env", "env": "A=1"})
        s.run("env1")
        execution = s.executions("env1")[0]
        lines = execution["output"].splitlines()
        self.assertIn("A=1", lines)
        self.assertIn("DKRON_JOB_NAME=env1", lines)
        self.assertIn("DKRON_ATTEMPT=1", lines)
        self.assertIn(f"DKRON_EXECUTION_ID={execution['id']}", lines)

    def test_a_timeout_ends_the_whole_group(self):
        s = self.shared
        pid_file = s.directory / "grandchild"
        s.set_job("slow1", executor_config={"command": f"sleep 1000 & echo $! > {pid_file}; wait", "shell": "true",
                                            "timeout": "500ms"})
        self.assertEqual(s.run("slow1")["status"], "failed")
        pid = pid_file.read_text().strip()
        eventually(lambda: not is_alive(pid), "the grandchild is gone")
        self.assertIn("timeout", s.executions("slow1")[0]["output"].lower())

    def test_retries_follow_until_one_succeeds(self):
        s = self.shared
        mark = s.directory / "retry-mark"
        s.set_job("retry1", retries=3, executor_config={
            "command": f"test -e {mark} || {{ touch {mark}; exit 1; }}", "shell": "true"})
        self.assertEqual(s.run("retry1")["status"], "success")
        executions = sorted(s.executions("retry1"), key=lambda e: e["attempt"])
        self.assertEqual([(e["attempt"], e["success"]) for e in executions], [(1, False), (2, True)])
        self.assertEqual(len({e["group"] for e in executions}), 1)

    def test_children_run_behind_a_successful_parent_only(self):
        s = self.shared
        flag = s.directory / "parent-flag"
        s.set_job("parent1", f"test -e {flag}")
        s.set_job("child1", schedule="", parent_job="parent1")
        s.set_job("grandchild1", schedule="", parent_job="child1")
        self.assertEqual(s.run("parent1")["status"], "failed")
        flag.touch()
        self.assertEqual(s.run("parent1")["status"], "success")
        s.wait_finished("grandchild1")
        self.assertEqual(len(s.executions("child1")), 1)

    def test_a_disabled_job_runs_by_hand(self):
        s = self.shared
        s.set_job("disabled1", disabled=True)
        self.assertEqual(s.run("disabled1")["status"], "success")

    def test_no_matching_node_is_a_conflict(self):
        s = self.shared
        s.set_job("nowhere1", tags={"rack": "7"})
        answer = s.call("POST", "/v1/jobs/nowhere1/run")
        self.assertEqual(answer.status, 409)
        self.assertIn("no target nodes found to run job nowhere1", answer.text)

    def test_an_ephemeral_job_goes_after_its_success(self):
        s = self.shared
        s.set_job("once1", ephemeral=True)
        s.run("once1")
        eventually(lambda: s.call("GET", "/v1/jobs/once1").status == 404, "the job is gone")

    def test_runoncreate_runs_at_once(self):
        s = self.shared
        s.call("POST", "/v1/jobs?runoncreate=true", {"name": "now1", "schedule": "@manually", "executor": "shell",
                                                     "executor_config": {"command": "true"}})
        s.wait_finished("now1")

    def test_runoncreate_tells_of_a_run_that_was_refused(self):
        answer = self.shared.call("POST", "/v1/jobs?runoncreate=true", {
            "name": "now2", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"},
            "tags": {"place": "nowhere"}})
        self.assertEqual(answer.status, 201)
        self.assertIn("runoncreate: ", answer.headers["X-Dkron-Warning"])

    def test_respect_concurrency_refuses_a_second_run(self):
        s = self.shared
        fifo = s.directory / "fifo-respect"
        os.mkfifo(fifo)
        s.set_job("busy1", f"cat {fifo}", concurrency="forbid")
        s.run("busy1", wait=False)
        busy = eventually(lambda: s.get("/v1/busy"), "the run is shown as busy")
        self.assertEqual(busy[0]["job_name"], "busy1")
        answer = s.call("POST", "/v1/jobs/busy1/run")
        self.assertEqual((answer.status, answer.headers["X-Dkron-Error-Detail"]), (409, "conflicting_run"))
        self.assertIn("--respect-concurrency=false", run_dkron("job", "run", "busy1", "--api-addr", s.address).stderr)
        s.set_job("busy1", concurrency="forbid")
        self.assertEqual(
            run_dkron("job", "run", "busy1", "--respect-concurrency=false", "--api-addr", s.address).returncode, 0)
        s.wait_finished("busy1")
        with open(fifo, "w") as out:
            out.write("done")
        self.assertIn("done", [one.get("output") for one in s.wait_finished("busy1", 2)])

    def test_long_output_keeps_its_end_and_says_so(self):
        s = self.shared
        s.set_job("long1", executor_config={"command": "seq 1 200000", "shell": "true"})
        s.run("long1")
        execution = s.executions("long1")[0]
        output = execution["output"]
        self.assertLessEqual(len(output.encode()), 256_000)
        self.assertTrue(output.rstrip().endswith("200000"))
        self.assertTrue(execution["output_truncated"])
        shown = run_dkron("job", "executions", "long1", "--output", environment={"DKRON_API_ADDR": s.address}).stdout
        self.assertIn(f"--- {execution['id']} (truncated: showing the end of 1288895 bytes)\n", shown)

    def test_a_run_that_writes_without_end_takes_little_of_the_disk(self):
        s = self.shared
        s.set_job("chatty1", "timeout 2 yes")
        s.run("chatty1", wait=False)
        largest = 0
        while not s.finished("chatty1"):
            largest = max([largest] + [size_on_disk(file) for file in s.directory.glob("**/spool/*")])
        self.assertGreater(largest, 0)
        self.assertLess(largest, 150_000_000)
        self.assertTrue(s.executions("chatty1")[0]["output"].endswith("y\ny\n"))

    def test_slow_http_jobs_hold_up_no_other(self):
        s = self.shared
        released = threading.Event()
        self.addCleanup(released.set)

        class Target(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if self.path == "/hold":
                    released.wait()
                self.send_response(200)
                self.end_headers()
                self.wfile.write(b"answer")

            def log_message(self, *_):
                pass

        class TargetServer(http.server.ThreadingHTTPServer):
            request_queue_size = 200

        target = TargetServer(("127.0.0.1", 0), Target)
        threading.Thread(target=target.serve_forever, daemon=True).start()
        self.addCleanup(target.server_close)
        self.addCleanup(target.shutdown)
        for name, path in [("hold", "hold"), ("instant", "")]:
            s.set_job(name, executor="http", keep_executions=200, executor_config={
                "method": "GET", "url": f"http://127.0.0.1:{target.server_port}/{path}"})
        for _ in range(100):
            s.run("hold", wait=False)
        self.assertEqual(s.run("instant")["status"], "success")
        self.assertEqual(s.finished("hold"), [])
        released.set()
        self.assertEqual([e["output"] for e in s.wait_finished("hold", 100)], ["answer"] * 100)

    def test_what_a_script_writes_through_a_helper_is_its_output(self):
        s = self.shared
        script = s.directory / "script"
        script.write_text(f"#!/bin/bash\nexec > >(tee -a {s.directory}/log) 2>&1\necho line\n")
        script.chmod(0o755)
        s.set_job("tee1", str(script), keep_executions=20)
        for _ in range(20):
            s.run("tee1")
        self.assertEqual([e["output"] for e in s.executions("tee1")], ["line\n"] * 20)

    def test_executions_are_kept_up_to_the_limit(self):
        s = self.shared
        s.set_job("keep1", keep_executions=5)
        for _ in range(9):
            s.run("keep1")
        self.assertEqual(len(s.executions("keep1")), 5)
        self.assertEqual(s.get("/v1/jobs/keep1")["success_count"], 9)

    def test_delete_executions_empties_the_history(self):
        s = self.shared
        s.set_job("wipe1")
        s.run("wipe1")
        self.assertEqual(s.call("DELETE", "/v1/jobs/wipe1/executions").status, 200)
        self.assertEqual(s.executions("wipe1"), [])


class Crash(ServerTest):
    def test_a_run_outlives_the_server_with_its_exit_status(self):
        s = self.server().start()
        fifo = s.directory / "fifo"
        os.mkfifo(fifo)
        s.set_job("survivor", f"cat {fifo}")
        s.run("survivor", wait=False)
        # A running execution is listed once its start is committed, well behind the journal's record of it.
        eventually(lambda: s.executions("survivor"), "the run is known to be under way")
        s.kill()
        s.start()
        s.wait_log("Reattaching to a run that was started before the restart")
        self.assertEqual(s.finished("survivor"), [])
        with open(fifo, "w") as out:
            out.write("kept")
        execution = s.wait_finished("survivor")[0]
        self.assertTrue(execution["success"])
        self.assertEqual(execution["output"], "kept")

    def test_a_run_that_ends_while_the_server_is_down_has_its_exit_status(self):
        s = self.server().start()
        marks = s.directory / "marks"
        marks.touch()
        for name, code in {"good": 0, "bad": 3}.items():
            fifo = s.directory / name
            os.mkfifo(fifo)
            command = f"cat {fifo}; echo {name} >> {marks}; exit {code}"
            s.set_job(name, executor_config={"command": command, "shell": "true"})
            s.run(name, wait=False)
            eventually(lambda name=name: s.executions(name), "the run is known to be under way")
        s.kill()
        for name in ("good", "bad"):
            with open(s.directory / name, "w"):
                pass
        eventually(lambda: len(marks.read_text().split()) == 2, "both have ended")
        restarted_at = datetime.datetime.now(datetime.timezone.utc)
        s.start()
        good, bad = (s.wait_finished(name)[0] for name in ("good", "bad"))
        self.assertTrue(good["success"], good)
        self.assertEqual(bad["output"], "exit status 3\n")
        self.assertLess(parse_time(good["finished_at"]), restarted_at)

    def test_the_limits_of_a_run_outlive_the_server(self):
        s = self.server().start()
        s.set_job("slow", executor_config={"command": "sleep 1000", "timeout": "5s"})
        s.set_job("stopped", executor_config={"command": "sleep 1000", "kill_grace": "1s"})
        for name in ("slow", "stopped"):
            s.run(name, wait=False)
            eventually(lambda name=name: s.executions(name), "the run is known to be under way")
        s.kill()
        s.start()
        run = s.executions("stopped")[0]
        self.assertEqual(s.call("POST", f"/v1/jobs/stopped/executions/{run['id']}/cancel").status, 202)
        self.assertIn("canceled", s.wait_finished("stopped")[0]["output"])
        slow = s.wait_finished("slow")[0]
        self.assertIn("execution time exceeding defined timeout 5s", slow["output"])

    def test_a_burst_that_is_cut_short_is_run_to_its_end(self):
        s = self.server().start()
        marks = s.directory / "marks"
        marks.mkdir()
        # The pause makes it one burst, however long saving the jobs takes.
        self.assertEqual(s.call("POST", "/v1/scheduler/pause").status, 200)
        when = soon(-1).replace("@at", "@after") + " <PT10M"
        for i in range(BURST):
            s.set_job(f"burst{i}", schedule=when, executor_config=once(marks))
        self.assertEqual(s.call("POST", "/v1/scheduler/resume").status, 200)
        eventually(lambda: len(list(marks.iterdir())) >= 5, "the first runs have begun")
        s.kill()
        begun = len(list(marks.iterdir()))
        self.assertLess(begun, BURST, "the server was killed too late to show anything")
        s.start()
        runs = [s.wait_finished(f"burst{i}")[0] for i in range(BURST)]
        marked = {mark.name.partition(".")[0] for mark in marks.iterdir()}
        unmarked = [run for run in runs if run["job_name"] not in marked]
        # One process is started at a time. Killed behind the making of its file, nobody can tell whether it began.
        self.assertLessEqual(len(unmarked), 1)
        self.assertEqual([run for run in unmarked if not run["lost"]], [])
        self.assertFalse((s.directory / "twice").exists())
        # Those that ended while nobody looked.
        self.assertLessEqual(sum(not run["success"] for run in runs), begun + len(unmarked))

    def test_a_run_whose_start_was_not_written_down_is_found_again(self):
        s = self.server().start()
        marks = s.directory / "marks"
        marks.mkdir()
        fifo = s.directory / "fifo"
        os.mkfifo(fifo)
        count = 40
        when = soon(2)
        for i in range(count):
            s.set_job(f"held{i}", schedule=when, concurrency="forbid",
                      executor_config={"command": f"echo > {marks}/$DKRON_JOB_NAME; read line < {fifo}", "shell": "true"})
        eventually(lambda: len(list(marks.iterdir())) >= 5, "the first runs have begun")
        s.kill()
        s.start()
        eventually(lambda: len(list(marks.iterdir())) == count, "each has begun")
        eventually(lambda: len(s.get("/v1/busy")) == count, "each is known to be under way")
        self.assertEqual(sum(len(s.finished(f"held{i}")) for i in range(count)), 0)
        for i in range(count):
            self.assertEqual(s.call("POST", f"/v1/jobs/held{i}/run?respect_concurrency=true").status, 409)
        with open(fifo, "w"):
            pass
        eventually(lambda: s.get("/v1/busy") == [], "each has ended")

    def test_a_run_that_died_with_the_machine_is_closed_as_lost(self):
        s = self.server().start()
        pid_file = s.directory / "pid"
        s.set_job("victim", executor_config={"command": f"echo $$ > {pid_file}; exec sleep 1000", "shell": "true"})
        s.run("victim", wait=False)
        pid = eventually(lambda: pid_file.exists() and pid_file.read_text().strip(), "the run wrote its pid")
        s.kill()
        os.kill(int(pid), signal.SIGKILL)
        s.start()
        execution = s.wait_finished("victim")[0]
        self.assertFalse(execution["success"])
        self.assertEqual(s.get("/v1/jobs/victim")["error_count"], 1)
        self.assertEqual(s.get("/v1/busy"), [])

    def test_a_pending_retry_survives_a_restart(self):
        s = self.server().start()
        mark = s.directory / "mark"
        s.set_job("again", retries=1, executor_config={
            "command": f"test -e {mark} || {{ touch {mark}; exit 1; }}", "shell": "true"})
        s.run("again", wait=False)
        s.wait_finished("again", 1)
        s.kill()
        s.start()
        executions = s.wait_finished("again", 2)
        self.assertEqual(sorted(e["attempt"] for e in executions), [1, 2])
        eventually(lambda: s.get("/v1/jobs/again")["status"] == "success", "the job's status")

    def test_everything_is_there_after_a_crash(self):
        s = self.server().start()
        for i in range(50):
            s.set_job(f"job{i:02}", displayname=f"Number {i}")
        s.run("job07")
        before = s.get("/v1/jobs?_start=0&_end=100")
        history = s.executions("job07")
        s.kill()
        s.start()
        self.assertEqual(s.get("/v1/jobs?_start=0&_end=100"), before)
        self.assertEqual(s.executions("job07"), history)
        self.assertNotEqual(history[0]["finished_at"], ZERO_TIME)


if __name__ == "__main__":
    cases.main()
