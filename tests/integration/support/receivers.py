"""Those to whom dkron sends something: servers on threads of their own that keep what they get."""

import contextlib
import http.server
import queue
import socketserver
import threading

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
