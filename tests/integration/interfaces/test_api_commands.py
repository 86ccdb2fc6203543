"""Commands over the HTTP API: lists of addresses, `dkron raft`, `dkron leave` and `dkron debug`."""

import base64
import json
import socket
import tarfile
import time

import cases
from cluster import ClusterTest
from harness import eventually, run_dkron


def via(nodes, *arguments):
    return run_dkron(*arguments, "--api-addr", ",".join(node.address for node in nodes))


def unpack(file):
    with tarfile.open(file) as archive:
        return {m.name.removeprefix("dkron-debug/"): archive.extractfile(m).read().decode() for m in archive}


class ApiCommands(ClusterTest):
    def assert_succeeds(self, result):
        self.assertEqual(result.returncode, 0, result.stderr)
        return result

    def assert_refused(self, result, message):
        self.assertEqual(result.returncode, 1, result.stderr)
        self.assertIn(message, result.stderr)

    def test_the_cluster_is_managed_through_a_follower(self):
        cluster = self.cluster(servers=3).start()
        old_leader, (new_leader, other) = cluster.wait_leader(), cluster.followers()
        self.assertEqual(via([other], "raft", "list-peers").stdout, other.dkron("raft", "list-peers").stdout)
        self.assert_succeeds(via([other], "raft", "transfer-leadership", "--to", new_leader.name))
        self.assertIs(cluster.wait_successor(old_leader), new_leader)

        self.assert_refused(via([other], "raft", "remove-peer", "--peer-id", "nobody"), "hint: use an ID")
        self.assertEqual(other.call("DELETE", "/v1/peers/nobody").status, 404)
        self.assertEqual(other.call("DELETE", f"/v1/members/{old_leader.name}").status, 409)
        self.assert_refused(via([other, old_leader], "leave"), "lists several servers")
        self.assert_refused(via([other], "leave", "--node", ""), "--node is empty")
        self.assert_refused(via([other], "leave", "--node", "a", "--node", "b"), "more than once")
        self.assert_refused(via([other], "leave", "--api-addr", old_leader.address), "more than once")
        self.assert_refused(via([other], "leave", "--rpc-addr", other.rpc), "cannot be used with --rpc-addr")
        self.assert_refused(via([other], "leave", "--cert-file", "x"), "https://")

        old_leader.kill()
        eventually(lambda: new_leader.members()[old_leader.name]["statusText"] == "failed", "the failure is seen")
        self.assert_succeeds(via([old_leader, other], "leave", "--node", old_leader.name))
        cluster.wait_voters({new_leader.name, other.name})
        self.assert_succeeds(via([other], "leave", "--force"))
        self.assertEqual(other.wait_exit(), 0)

    def test_a_server_that_hangs_or_has_no_state_is_skipped(self):
        server = self.cluster(servers=1).start()["server1"]
        empty = self.cluster(servers=1, expect=3)["server1"].start()
        server.set_job("kept")
        hanging = self.enterContext(socket.create_server((server.ip, 0)))
        addresses = f"{server.ip}:{hanging.getsockname()[1]},{empty.address},{server.address}"
        began = time.monotonic()
        listed = self.assert_succeeds(run_dkron("job", "list", environment={"DKRON_API_ADDR": addresses}))
        self.assertIn("kept", listed.stdout)
        self.assertLess(time.monotonic() - began, 15, "half of the timeout of a request")
        server.kill()
        refused = via([server, empty], "job", "run", "kept")
        self.assert_refused(refused, f"cannot reach the HTTP API at {server.address}")
        self.assertIn(f"{empty.address} responded: ", refused.stderr)

    def test_the_support_archive_holds_no_secret(self):
        cluster = self.cluster(servers=1)
        server = cluster["server1"]
        # Nothing listens on this port of the server's own address.
        url = f"http://{server.ip}:9"
        key = base64.b64encode(b"0123456789abcdef").decode()
        config = server.directory / "dkron.yml"
        config.write_text(f"encrypt: {key}\nmail-password: SECRET1\nwebhook-headers: ['Authorization: SECRET2']\n")
        server.environment = {"DKRON_WEBHOOK_SECRET": "SECRET3", "DKRON_MAIL_FROM": "SECRET4@example.com"}
        server.arguments += [f"--config={config}", "--enable-prometheus", f"--webhook-url={url}/SECRET5",
                             "--webhook-payload", "SECRET6", "--snapshot-command=true SECRET7",
                             '--retry-join=provider=exec command=/nonexistent/SECRET8', "SECRET9"]
        cluster.start()
        server.set_job("backup", "echo SECRET10", metadata={"token": "SECRET11"}, owner="SECRET12",
                       owner_email="SECRET13@example.com", displayname="SECRET14",
                       processors={"files": {"log_dir": str(server.directory / "SECRET15")}})
        server.run("backup")
        self.assertNotIn("SECRET", server.call("GET", "/debug/vars").text)

        file = server.directory / "support.tar.gz"
        addresses = f"http://SECRET16:SECRET17@{server.ip}:9,http://user:SECRET18@{server.ip}:8080"
        result = self.assert_succeeds(run_dkron("debug", "--api-addr", addresses, "--output", str(file)))
        files = unpack(file)
        for secret in ("SECRET", key):
            self.assertNotIn(secret, json.dumps(files) + result.stdout + result.stderr)
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.assertIn("connection refused", files["server-1/errors.txt"])
        settings = json.loads(files["server-2/config.json"])
        self.assertEqual([settings[name] for name in ("encrypt", "webhook-secret", "node-name", "cronitor-endpoint")],
                         [["***"], ["***"], ["server1"], []])
        self.assertEqual(json.loads(files["server-2/jobs.json"])[0]["schedule"], "@manually")
        self.assertIn("dkron_is_leader", files["server-2/metrics.txt"])
        self.assertIn(files["index.txt"], result.stdout)
        self.assert_refused(via([server], "debug", "--output", str(file)), "already exists")
        self.assertEqual(unpack(file), files)

    def test_an_archive_and_a_stale_snapshot_need_no_leader(self):
        cluster = self.cluster(servers=2).start()
        leader, (survivor,) = cluster.wait_leader(), cluster.followers()
        survivor.set_job("kept")
        survivor.get("/v1/jobs?consistent=true")
        leader.kill()
        eventually(lambda: not survivor.leader(), "the leader is lost")
        self.assertEqual(survivor.call("GET", "/v1/snapshot").status, 503)
        snapshot = survivor.directory / "stale.snapshot"
        snapshot.write_bytes(survivor.call("GET", "/v1/snapshot?stale=true").body)
        self.assertIn('"kept"', self.assert_succeeds(run_dkron("snapshot", "jobs", str(snapshot))).stdout)

        file = survivor.directory / "support.tar.gz"
        self.assert_succeeds(via([survivor], "debug", "--output", str(file)))
        files = unpack(file)
        self.assertIn("no leader", files["server-1/ready.json"])
        self.assertIn('"kept"', files["server-1/jobs.json"])
        self.assertIn("GET /metrics: status 404", files["server-1/errors.txt"])
        self.assert_refused(via([leader], "debug", "--output", f"{file}.2"), "no server responded")


if __name__ == "__main__":
    cases.main()
