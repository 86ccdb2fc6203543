"""Restoring straight from the location of a backup."""

import json

import cases
from backups import back_up, ranges, snapshot, wait_uploaded
from harness import ServerTest, eventually
from managed import succeed


class Locations(ServerTest):
    def test_a_running_cluster_goes_back_to_a_moment_of_its_continuous_backup(self):
        server = self.server()
        location = back_up(server)
        server.start().set_job("kept")
        eventually(lambda: ranges(server), "a base")
        server.set_job("report")
        index = server.call("GET", "/v1/jobs/report").headers["ETag"].strip('"')
        server.call("DELETE", "/v1/jobs/report")
        wait_uploaded(server)
        restore = ("restore", location, f"--until={index}", f"--api-addr={server.address}")

        self.assertRegex(succeed(snapshot(*restore, "--dry-run")), rf"(?s)index {index} .*1 added: report.*Dry run")
        self.assertEqual((server.call("GET", "/v1/jobs/report").status, list(location.glob("state.*"))), (404, []))
        result = json.loads(succeed(snapshot(*restore, "--yes", "--format=json")))
        self.assertEqual({job["name"] for job in server.get("/v1/jobs")}, {"kept", "report"})
        refused = snapshot("restore", result["previous_state"], "--until=5m", f"--api-addr={server.address}")
        self.assertIn("--until requires the directory", refused.stderr)

    def test_a_new_cluster_says_first_that_it_drops_the_pause_and_the_drains(self):
        server = self.server()
        location = back_up(server)
        server.start().set_job("report")
        for path in ("/v1/scheduler/pause", f"/v1/nodes/{server.name}/drain"):
            self.assertEqual(server.call("POST", path).status, 200)
        wait_uploaded(server)
        server.stop()
        data = server.directory / "new"
        restore = ("restore", location, "--as-new-cluster", f"--data-dir={data}", "--node-name=new")

        preview = succeed(snapshot(*restore, "--dry-run"))
        self.assertIn(f"the scheduler was paused, node {server.name} was drained", preview)
        self.assertFalse(data.exists())
        self.assertRegex(succeed(snapshot(*restore)), r"(?s)was drained.*created data directory")


if __name__ == "__main__":
    cases.main()
