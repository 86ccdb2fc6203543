"""A stand-in for Dkron 4's REST API: a proxy in front of one of our servers.

It lets through only those routes of Dkron 4 that a migration needs, with no parameters and only Dkron 4's fields.
"""

import http.server
import json
import re
import threading

JOB_FIELDS = set("""id name displayname timezone schedule owner owner_email success_count error_count last_success
    last_error disabled tags metadata retries dependent_jobs parent_job processors concurrency executor executor_config
    status next ephemeral expires_at starts_at""".split())
EXECUTION_FIELDS = set("""id job_name started_at finished_at success output node_name group attempt
    output_truncated""".split())
ROUTES = {r"GET /v1/(isleader|leader)": None, r"(GET|POST) /v1/jobs|GET /v1/jobs/[^/?]+": JOB_FIELDS,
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
        self.refused = []
        self.saved = []
        self.after_save = lambda job: None
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def respond(self, method, path, job):
        if self.is_follower and path != "/v1/leader":
            return 404, b'"I am a follower"'
        matches = [fields for route, fields in ROUTES.items() if re.fullmatch(route, f"{method} {path}")]
        if not matches or set(job or ()) - JOB_FIELDS:
            self.refused.append((method, path, job))
            return 404, b""
        answer = self.backend.call(method, path, job)
        if job:
            self.saved.append(job)
            self.after_save(job)
        if answer.status >= 300 or matches[0] is None:
            return answer.status, answer.body
        return answer.status, json.dumps(only(matches[0], answer.json)).encode()
