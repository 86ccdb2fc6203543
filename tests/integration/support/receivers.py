"""Those to whom dkron sends something: servers on threads of their own that keep what they get."""

import collections
import contextlib
import http.server
import json
import queue
import re
import socketserver
import threading
import time
import urllib.parse

from harness import DEADLINE_S


class Receiver:
    """A server on a thread of its own; what it gets lies in `received`."""

    def __init__(self, test, server):
        self.server = server
        self.received = server.received = queue.Queue()
        self.port = server.server_address[1]
        threading.Thread(target=server.serve_forever, daemon=True).start()
        test.addCleanup(server.server_close)
        test.addCleanup(server.shutdown)

    def get(self):
        return self.received.get(timeout=DEADLINE_S)

    def take_all(self):
        """All that is there by now."""
        taken = []
        while not self.received.empty():
            taken.append(self.received.get())
        return taken


class Web(http.server.BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.received.put((self.path, dict(self.headers), body.decode()))
        statuses = self.server.statuses.get(self.path)
        status = statuses.pop(0) if statuses else 200
        status, headers = status if isinstance(status, tuple) else (status, {})
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    do_GET = do_POST = do_PUT = answer

    def log_message(self, *args):
        pass


class WebServer(http.server.ThreadingHTTPServer):
    request_queue_size = 200

    def handle_error(self, *_):
        """The client was killed."""


class Sink(socketserver.BaseRequestHandler):
    """Takes all that comes over a connection, until the client is done or dies."""

    def handle(self):
        parts = []
        with contextlib.suppress(ConnectionError):
            while part := self.request.recv(65536):
                parts.append(part)
        self.server.received.put(b"".join(parts))


def open_sink(test):
    return Receiver(test, socketserver.ThreadingTCPServer(("127.0.0.1", 0), Sink))


def open_web(test, **statuses):
    """`statuses`: the first answers to a path, without its slash. Each is a status, or (status, headers)."""
    server = WebServer(("127.0.0.1", 0), Web)
    server.statuses = {"/" + path: answers for path, answers in statuses.items()}
    return Receiver(test, server)


class Smtp(socketserver.StreamRequestHandler):
    """As much of RFC 5321 as a client needs. The first answers to an addressee may lie in `refusals` of the server."""

    def handle(self):
        with contextlib.suppress(ConnectionResetError):  # The client is done, and says no QUIT.
            self.talk()

    def talk(self):
        self.wfile.write(b"220 here\r\n")
        envelope = []
        for raw in self.rfile:
            line = raw.decode().rstrip("\r\n")
            verb = line[:4].upper()
            if verb == "QUIT":
                self.wfile.write(b"221 bye\r\n")
                return
            refusals = getattr(self.server, "refusals", {}).get(line)
            if refusals:
                self.wfile.write(refusals.pop(0))
                continue
            if verb in ("MAIL", "RCPT"):
                envelope.append(line)
            if verb == "DATA":
                self.wfile.write(b"354 go on\r\n")
                lines = []
                for text in self.rfile:
                    if text == b".\r\n":
                        break
                    lines.append(text.decode())
                self.server.received.put((envelope, "".join(lines)))
                if getattr(self.server, "drops_after_data", False):
                    return
            self.wfile.write(b"250 fine\r\n")


# What a chat shows. `mentions` are those whom it notifies, and `prose` is the part that is rendered as markup.
Shown = collections.namedtuple("Shown", "text prose mentions")


class Service(http.server.BaseHTTPRequestHandler):
    """A stand-in for a hosted service, by its documentation or source. Only what it accepts is in `received`.

    A subclass has the `TARGET` of a valid URL, and `respond`, which returns the status, the body and any headers.
    """

    TARGET = ""

    def do_POST(self):
        self.raw = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.url = urllib.parse.urlsplit(self.path)
        self.query = dict(urllib.parse.parse_qsl(self.url.query))
        try:
            body = json.loads(self.raw.decode())
        except ValueError:
            body = None
        with self.server.lock:
            status, reply, *headers = self.respond(body if isinstance(body, dict) else None)
        content = (reply if isinstance(reply, str) else json.dumps(reply)).encode()
        self.send_response(status)
        for name, value in [*headers, ("Content-Length", len(content))]:
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(content)

    def respond(self, body):
        raise NotImplementedError

    def exceeds_rate(self, count, period_s):
        """Counts the request, unless `count` others have arrived within the period."""
        now = time.monotonic()
        if sum(now - at < period_s for at in self.server.request_times) >= count:
            return True
        self.server.request_times.append(now)
        return False

    def log_message(self, *args):
        pass


class Slack(Service):
    TARGET = "/services/T0000000A/B0000000B/s3cretOfTheSlackWebhook0"

    def respond(self, body):
        if self.url.path != self.TARGET:
            return 404, "no_service"
        if body is None:
            return 400, "invalid_payload"
        if not body.get("text"):
            return 400, "no_text"
        if self.exceeds_rate(1, 1):
            return 429, "rate_limited", ("Retry-After", 1)
        for start in range(0, min(len(body["text"]), 40000), 4000):
            text = body["text"][start:start + 4000]
            prose = re.sub(r"```.*?```|`[^`\n]+`", "", text, flags=re.DOTALL)
            shown = text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
            self.server.received.put(Shown(shown, prose, re.findall(r"<[!@][^>]*>", text)))
        return 200, "ok"


class Discord(Service):
    TARGET = "/api/webhooks/123456789012345678/s3cretOfTheDiscordWebhook"

    def respond(self, body):
        version, path = re.fullmatch(r"(?:/api(?:/v(\d+))?)?(.*)", self.url.path).groups()
        version = int(version or 6)
        if not re.match(r"DiscordBot \(\S+, \S+\)", self.headers.get("User-Agent", "")):
            return 403, "error code: 1010"
        if "/api" + path != self.TARGET:
            return 404, {"message": "Unknown Webhook", "code": 10015}
        if body is None:
            return 400, {"message": "The request body contains invalid JSON.", "code": 50109}
        text = body.get("content", "")
        if not text.strip():
            return 400, {"message": "Cannot send an empty message", "code": 50006}
        if len(text) > 2000:
            return 400, {"message": "Invalid Form Body", "code": 50035}
        if self.exceeds_rate(5, 2):
            pause = 2 if version >= 8 else 2000
            return 429, {"message": "You are being rate limited.", "retry_after": pause}, ("Retry-After", pause)
        # Without `wait`, a message that is not saved causes no error. This stand-in always takes that liberty.
        if self.query.get("wait") not in ("true", "True", "1"):
            return 204, ""
        kinds = body.get("allowed_mentions", {"parse": ["everyone", "users", "roles"]}).get("parse", [])
        patterns = {"everyone": r"@everyone|@here", "users": r"<@!?\d+>", "roles": r"<@&\d+>"}
        prose = re.sub(r"\\[^\w\s]|\\_|```.*?```", "", text, flags=re.DOTALL)
        self.server.received.put(Shown(text, prose, [m for kind in kinds for m in re.findall(patterns[kind], text)]))
        return 200, {"id": "1", "content": text, "webhook_id": self.TARGET.split("/")[3]}


class Mattermost(Service):
    TARGET = "/hooks/s3cretofthemattermosthook0"

    def respond(self, body):
        if body is None:
            return 400, {"id": "web.incoming_webhook.decode.app_error", "status_code": 400}
        if self.url.path != self.TARGET or not body.get("text"):
            # The real error names the webhook's key too.
            return 400, {"id": "web.incoming_webhook.general.app_error", "status_code": 400,
                         "message": "Cannot handle the payload for " + self.url.path.rpartition("/")[2]}
        # It translates Slack's syntax before it looks at the Markdown.
        whole = re.sub(r"<!(channel|here|all)>", r"@\1", body["text"].replace("<!everyone>", "@all"))
        whole = re.sub(r"<([^\n<|>]+)\|([^|\n>]+)>", r"[\2](\1)", re.sub(r"<@(\w+)>", r"@\1", whole))
        for start in range(0, len(whole), 16383):
            text = whole[start:start + 16383]
            outside = re.sub(r"^```\n.*?^ {0,3}```+ *$", "", text, flags=re.DOTALL | re.MULTILINE)
            mentions = re.findall(r"(?<!\w)@[\w.-]+", outside)
            self.server.received.put(Shown(text, re.sub(r"\\[^\w\s]|\\_", "", outside), mentions))
        return 200, "ok"


class Teams(Service):
    """The trigger of a workflow. It accepts a request before the workflow runs, so a bad card is lost silently."""

    TARGET = "/workflows/0a1b2c3d4e5f/triggers/manual/paths/invoke?api-version=1&sig=s3cretOfTheTeamsWorkflow"

    def respond(self, body):
        if self.path != self.TARGET:
            return 401, {"error": {"code": "AuthorizationFailed"}}
        if body is None or self.headers.get_content_type() != "application/json":
            return 400, {"error": {"code": "InvalidRequestContent"}}
        if len(self.raw.decode().encode("utf-16")) <= 24000 and not self.exceeds_rate(25, 300):
            for attachment in body.get("attachments", []) if body.get("type") == "message" else []:
                if attachment.get("contentType") == "application/vnd.microsoft.card.adaptive":
                    self.post_card(attachment.get("content", {}))
        return 202, ""

    def post_card(self, card):
        if card.get("type") != "AdaptiveCard" or card.get("version") not in ("1.2", "1.3", "1.4", "1.5"):
            return
        prose = [block["text"] for block in card["body"] if block["type"] == "TextBlock"]
        runs = [run["text"] for block in card["body"] if block["type"] == "RichTextBlock"
                for run in block["inlines"] if run["type"] == "TextRun"]
        links = [action["url"] for action in card.get("actions", []) if action["type"] == "Action.OpenUrl"]
        mentions = [entity["text"] for entity in card.get("msteams", {}).get("entities", [])]
        self.server.received.put(Shown("\n".join(prose + runs + links), "\n".join(prose), mentions))


class PagerDuty(Service):
    """The Events API v2. `received` has the events that open, extend or resolve an alert."""

    TARGET = "/v2/enqueue"
    KEY = "s3cretOfThePagerDutyService00000"

    def respond(self, body):
        if self.url.path != self.TARGET:
            return 404, ""
        errors = ["The body is not valid"] if body is None or len(self.raw) > 512 * 1024 else self.check(body)
        if errors:
            return 400, {"status": "invalid event", "message": "Event object is invalid", "errors": errors}
        if body["routing_key"] != self.KEY:
            return 400, "Invalid routing key"
        if self.exceeds_rate(120, 60):
            return 429, {"status": "throttle event"}
        key = body.get("dedup_key") or str(time.monotonic_ns())
        if body["event_action"] == "trigger" or key in self.server.open_alerts:
            self.server.received.put(body)
        if body["event_action"] == "trigger":
            self.server.open_alerts.add(key)
        elif body["event_action"] == "resolve":
            self.server.open_alerts.discard(key)
        return 202, {"status": "success", "message": "Event processed", "dedup_key": key}

    @staticmethod
    def check(event):
        action, payload = event.get("event_action"), event.get("payload", {})
        rules = {"routing_key": len(event.get("routing_key", "")) == 32,
                 "event_action": action in ("trigger", "acknowledge", "resolve"),
                 "dedup_key": (action != "trigger") <= len(event.get("dedup_key", "")) <= 255}
        if action == "trigger":
            rules.update(summary=0 < len(payload.get("summary", "")) <= 1024, source=payload.get("source"),
                         severity=payload.get("severity") in ("critical", "error", "warning", "info"))
        return [f"'{field}' is missing or invalid" for field, holds in rules.items() if not holds]


def open_service(test, service):
    """Starts a subclass of Service. The result has its `url`."""
    server = WebServer(("127.0.0.1", 0), service)
    server.lock, server.request_times, server.open_alerts = threading.Lock(), [], set()
    receiver = Receiver(test, server)
    receiver.url = f"http://127.0.0.1:{receiver.port}{service.TARGET}"
    return receiver
