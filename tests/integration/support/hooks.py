"""A webhook receiver whose response a test can change at any time."""

import collections
import http.server
import json

from harness import DEADLINE_S, eventually
from receivers import Receiver, WebServer

PAYLOAD = ('{"job": "{{.JobName}}", "news": "{{.News}}", "execution": "{{.ExecutionID}}", "reason": "{{.Reason}}", '
           '"output": "{{.Output}}"}')
RESPONSE_BODY = "from the receiver"

Request = collections.namedtuple("Request", "method path id message status")


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        message = json.loads(body) if self.command == "POST" else {}
        hook = self.server.hook
        status = hook.status
        hook.requests.append(Request(self.command, self.path, self.headers["webhook-id"], message, status))
        hook.before_response()
        self.send_response(status)
        for name, value in hook.headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(RESPONSE_BODY.encode())

    do_GET = do_POST = respond

    def log_message(self, *args):
        pass


class Hook:
    def __init__(self, test, status=200):
        self.status = status
        self.headers = {}
        self.requests = []
        self.before_response = lambda: None
        server = WebServer(("127.0.0.1", 0), Handler)
        server.hook = self
        self.url = f"http://127.0.0.1:{Receiver(test, server).port}/secret-path"
        self.flags = [f"--webhook-endpoint={self.url}", f"--webhook-payload={PAYLOAD}", "--webhook-secret=key"]

    def accepted(self, text=""):
        """The messages that contain the text, without repetitions of a webhook-id."""
        return list({request.id or i: request.message for i, request in enumerate(self.requests[:])
                     if request.status == 200 and text in json.dumps(request.message)}.values())

    def events(self, text):
        return [message["news"] for message in self.accepted(text)]

    def wait(self, event, text=""):
        """A finding takes half a minute even on an idle machine."""
        return eventually(lambda: [message for message in self.accepted(text) if message["news"] == event],
                          f"{event} with {text!r}", 2 * DEADLINE_S)[0]


def wait_queue(server, pending=0, failed=0):
    def read():
        queue = server.get("/v1/notifications")
        return (queue["pending"], queue["failed"]) == (pending, failed) and queue
    return eventually(read, f"{pending} pending and {failed} failed deliveries")["deliveries"]
