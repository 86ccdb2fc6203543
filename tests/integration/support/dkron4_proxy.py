"""A stand-in for Dkron 4's REST API: a proxy in front of one of our servers.

It lets through only those routes of Dkron 4 that a migration needs, with no parameters and only Dkron 4's fields.
It adds Dkron 4's stray values, and keeps a hand-written dependent_jobs and a zero expires_at.
"""

import http.server
import json
import re
import threading

from dkron4_stray import stray_values

JOB_FIELDS = set("""id name displayname timezone schedule owner owner_email success_count error_count last_success
    last_error disabled tags metadata retries dependent_jobs parent_job processors concurrency executor executor_config
    status next ephemeral expires_at starts_at""".split())
EXECUTION_FIELDS = set("""id job_name started_at finished_at success output node_name group attempt
    output_truncated""".split())
ROUTES = {r"GET /v1/(isleader|leader|members)": None, r"(GET|POST) /v1/jobs|GET /v1/jobs/[^/?]+": JOB_FIELDS,
          r"GET /v1/busy|GET /v1/jobs/[^/?]+/executions": EXECUTION_FIELDS}


def only(fields, value):
    if isinstance(value, list):
        return [only(fields, item) for item in value]
    return {key: item for key, item in value.items() if key in fields}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, text = self.server.respond(self.command, self.path, json.loads(body) if body else None)
        try:
            self.send_response(status)
            self.send_header("X-Whom", self.server.name)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text)
        except ConnectionError:
            pass  # A test has killed the client.

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class Dkron4Proxy(http.server.ThreadingHTTPServer):
    """With `is_follower`, it only names the leader."""

    def __init__(self, server, address, is_follower=False):
        super().__init__(address, Handler)
        self.backend = server
        self.name = "follower" if is_follower else server.name
        self.is_follower = is_follower
        self.address = "http://%s:%d" % self.server_address
        self.is_down = False
        self.refused = []
        self.saved = []
        self.kept = {}  # By job, the fields that our server does not store.
        self.unscheduled = set()  # Jobs whose last write was stored, but did not reach the scheduler.
        self.members = None  # Takes the place of the server's list.
        self.after_save = lambda job: None
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def respond(self, method, path, job):
        path = path.removesuffix("?import=true")  # Dkron 4 ignores it, and an import does not rely on it there.
        if self.is_down:
            return 502, b""
        if self.is_follower and path != "/v1/leader":
            return 404, b'"I am a follower"'
        matches = [fields for route, fields in ROUTES.items() if re.fullmatch(route, f"{method} {path}")]
        if not matches or set(job or ()) - JOB_FIELDS:
            self.refused.append((method, path, job))
            return 404, b""
        if path == "/v1/members" and self.members:
            return 200, json.dumps(self.members).encode()
        if job:
            return self.save(job)
        answer = self.backend.call(method, path)
        if answer.status >= 300 or matches[0] is None:
            return answer.status, answer.body
        value = only(matches[0], answer.json)
        if matches[0] is JOB_FIELDS:
            value = [self.shown(one) for one in value] if isinstance(value, list) else self.shown(value)
        return answer.status, json.dumps(value).encode()

    def shown(self, job):
        job = {**job, **self.kept.get(job["name"], {})}
        return {**job, **stray_values(job)}

    def save(self, job):
        name = job["name"]
        before = self.backend.call("GET", f"/v1/jobs/{name}")
        answer = self.backend.call("POST", "/v1/jobs", job)
        self.saved.append(job)
        self.after_save(job)
        if answer.status >= 300:
            return answer.status, answer.body
        kept = self.kept.setdefault(name, {})
        had_stray_parent = before.status == 200 and "parent_job" in stray_values({**before.json, **kept})
        kept.pop("expires_at", None)
        if (job.get("expires_at") or "").startswith("0001-"):
            kept["expires_at"] = job["expires_at"]
        if job.get("dependent_jobs"):
            kept.setdefault("dependent_jobs", job["dependent_jobs"])
        # Dkron 4 stores the job, and then fails to remove it from its previous parent.
        if had_stray_parent:
            self.unscheduled.add(name)
            return 404, b"specified parent job not found"
        self.unscheduled.discard(name)
        return answer.status, json.dumps(only(JOB_FIELDS, answer.json)).encode()
