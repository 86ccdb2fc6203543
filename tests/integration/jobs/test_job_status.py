"""What `dkron job status` shows on a terminal."""

import http.server
import json
import re
import threading

import cases
from harness import eventually, soon
from terminal import Terminal
from traced_pipelines import PipelineTest

MASKED = {
    "PGPASSWORD=hunter2 pg_dump shop": "PGPASSWORD=*** pg_dump shop",
    "backup --password 'hunter2 x' --to /srv": "backup --password *** --to /srv",
    "backup --api-key=hunter2 --token $TOKEN": "backup --api-key=*** --token $TOKEN",
    "mysqldump -uroot -phunter2 shop": "mysqldump -uroot -p*** shop",
    "curl -u me:hunter2 -H 'Authorization: Bearer hunter2' -s": "curl -u *** -H 'Authorization: ***' -s",
    "curl -su me:hunter2 -o x": "curl -su *** -o x",
    "TOKEN=hunter2;rm x; mysql -p; ls": "TOKEN=***;rm x; mysql -p; ls",
    "psql postgres://me:hunter2@db/shop": "psql postgres://***@db/shop",
    "post https://example.invalid/hunter2hunter2hunter2?a=hunter2": "post https://example.invalid/***?a=***",
    """post '{"token": "hunter2"}'""": """post '{"token": ***'""",
    "mkdir -p /srv/export-2035-01-02-nightly": "mkdir -p /srv/export-2035-01-02-nightly",
}


class OldServer(http.server.BaseHTTPRequestHandler):
    """Has only the routes and fields of Dkron 4."""

    BODIES = {"/v1/jobs/old": {"name": "old", "schedule": "@daily", "executor": "shell", "status": "failed",
                               "executor_config": {"command": "false"}, "success_count": 0, "error_count": 1},
              "/v1/jobs/old/executions": [{"group": 1799076841498049240, "attempt": 1, "node_name": "n1",
                                           "started_at": "2027-01-01T00:00:00Z",
                                           "finished_at": "2027-01-01T00:00:01Z"}]}

    def do_GET(self):
        found = self.BODIES.get(self.path.partition("?")[0])
        body = json.dumps(found).encode() if found else b"404 page not found"
        self.send_response(200 if found else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def log_message(self, *_):
        pass


class JobStatus(PipelineTest):
    def status(self, name, token=None, address=None):
        credentials = [f"--token={token or self.token}"] if self.token else []
        with Terminal("job", "status", name, "--api-addr", address or self.s.address, *credentials,
                      cwd="/") as terminal:
            text = terminal.read_to_end()
            self.assertEqual(terminal.wait(), 0, text)
        return re.sub(" +", " ", text.replace("\r", ""))

    def assert_shows(self, text, *patterns):
        for pattern in patterns:
            self.assertRegex(text, pattern)

    def team_token(self, name, *capabilities):
        rules = {"job": {"team-*": {"capabilities": capabilities}}}
        self.call("POST", f"/v1/acl/policies/{name}", {"Name": name, "Rules": json.dumps(rules)})
        return self.call("POST", "/v1/acl/tokens", {"name": name, "policies": [name]}).json["secret"]

    def test_a_root_and_its_failed_step(self):
        self.start()
        self.step("export", schedule=soon(2), on_no_node="wait", description="a\x1b[2Jb",
                  missed_runs={"policy": "latest", "window": "2h"})
        self.step("load", "export", "echo no such table; exit 3")
        eventually(lambda: self.s.get("/v1/owed")["entries"], "the time is owed")
        run = self.latest("export")["id"]
        self.assert_shows(self.status("export"), r"Description: a\\x1b\[2Jb", "Attention: pipeline failed at load",
                          "Next step: .*dkron ", "Followed by: load", "If no node: waits up to 2h",
                          r"Owed:\n Scheduled: .*\n Because: .*no such table", rf"\n {run} .* success ",
                          f"Pipeline: run {run} of export: failed", "If it fails: nobody")
        self.assert_shows(self.status("load"), "Runs after: export, on success", "waits up to 2h.*, like export",
                          "Scheduled: .* of export", "failed .* exit code 3: no such table")
        piped = self.dkron("job status load").stdout
        self.assertRegex(piped, r"\nSchedule: {6}after export\nLast attempt:  failed")
        self.assertNotIn("\n\n", piped)

    def test_what_a_job_waits_for(self):
        self.start()
        self.call("PUT", "/v1/calendars/holidays", {"dates": ["2035-01-01"]})
        self.dkron("pool apply db --max-running 2")
        self.dkron("pool pause db")
        self.step("export", schedule="@daily")
        self.step("report", schedule="@daily", pool="db", finish_by="90m", not_on=["holidays"], on_closed="next",
                  needs=[{"job": "export", "within": "24h"}], tags={"gpu": "yes:1"})
        self.dkron("job hold report --reason=migration")
        self.dkron("notify silence rep* --for 1h --reason known")
        self.assert_shows(self.status("report"), "State: held", "Held: by .*: migration",
                          'No node: .*server1 has no tag "gpu"', "Not on: holidays",
                          "If closed: moves the time to the next open day", "Needs: a success of export within 24h",
                          "Next skip: ", "Finish by: 90m", "Runs on: one node with gpu=yes",
                          "Pool: db: 0 running of at most 2, 0 waiting; paused by", "If no node: waits up to",
                          "Owed:\n Nothing", "Silenced: by .*: known")

    def test_credentials_and_the_jobs_of_others_stay_hidden(self):
        self.start("--acl-enabled")
        self.step("private")
        self.step("team-load", "private", tags={"gpu": "yes"})
        reader = self.team_token("reader", "read")
        text = self.status("team-load", reader)
        self.assert_shows(text, "No node: no live node can run the job\n", "fails, unless its root waits",
                          "you may not read the root")
        self.assertNotIn("has no tag", text)
        self.assertIn("server1 has no tag", self.status("team-load", self.team_token("developer", "read", "logs")))

        for command, shown in MASKED.items():
            self.step("masked", executor_config={"command": command, "env": "A=hunter2", "shell": "true"})
            self.assertIn(f"Command: {shown}\n Also sets: env (not shown)\n", self.status("masked"))
        self.step("masked", executor="nats", executor_config={
            "url": "me:hunter2@a:4222,hunter2@b:4222", "subject": "s", "password": "hunter2", "message": "hunter2"})
        self.assertNotIn("hunter2", self.status("masked"))

    def test_an_old_server_gives_what_it_has(self):
        with http.server.HTTPServer(("127.0.0.1", 0), OldServer) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            text = self.status("old", address=f"http://127.0.0.1:{server.server_port}")
            server.shutdown()
        self.assert_shows(text, "Command: false", "Last attempt: run 1799076841498049240: failed")
        self.assertNotIn("Owed", text)


if __name__ == "__main__":
    cases.main()
