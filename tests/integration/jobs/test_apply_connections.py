"""`job apply` keeps its connection between requests, and never sends a write twice."""

import contextlib
import json
import select
import socket
import socketserver
import threading
import urllib.parse

import cases
from harness import ServerTest, run_dkron


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        relay = self.server
        relay.connections += 1
        with contextlib.suppress(ConnectionError), socket.create_connection(relay.target) as server:
            while True:
                source = select.select([self.request, server], [], [])[0][0]
                data = source.recv(65536)
                if not data:
                    return
                if source is self.request and data.startswith(b"POST "):
                    relay.writes += 1
                    if relay.writes == relay.dropped_write:
                        return
                (server if source is self.request else self.request).sendall(data)


class Relay(socketserver.ThreadingTCPServer):
    """Counts connections and writes, and closes the connection when one of the writes arrives."""

    daemon_threads = True

    def __init__(self, node, dropped_write=0):
        super().__init__((node.ip, 0), Connection)
        self.target, self.dropped_write = (node.ip, urllib.parse.urlsplit(node.address).port), dropped_write
        self.connections = self.writes = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def apply(self, count):
        jobs = [{"name": f"job-{number}", "schedule": "@yearly", "executor": "shell",
                 "executor_config": {"command": "true"}} for number in range(count)]
        host, port = self.server_address
        return run_dkron("job", "apply", "-", f"--api-addr=http://{host}:{port}", stdin=json.dumps(jobs))


class ApplyConnections(ServerTest):
    def test_many_jobs_share_connections(self):
        with Relay(self.server().start()) as relay:
            self.assertIn("100 created", relay.apply(100).stdout)
        self.assertEqual(relay.writes, 100)
        self.assertLess(relay.connections, 20)

    def test_a_write_without_a_response_is_not_sent_again(self):
        with Relay(self.server().start(), dropped_write=3) as relay:
            result = relay.apply(5)
        self.assertEqual((result.returncode, relay.writes), (1, 3))
        self.assertIn("The changes listed so far were made", result.stderr)

    def test_a_failure_of_the_first_write_claims_no_changes(self):
        with Relay(self.server().start(), dropped_write=1) as relay:
            result = relay.apply(2)
        self.assertIn("No other change was sent", result.stderr)


if __name__ == "__main__":
    cases.main()
