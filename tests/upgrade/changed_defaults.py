"""An upgrade changes nothing about a job that `dkron upgrade check` did not list. See tests/upgrade/run."""

import json

from cluster import ClusterTest
from harness import eventually, run_dkron
from mixed_cluster import CURRENT, MixedCluster
from receivers import open_web

YEARLY = "0 0 9 1 1 *"


def shell(command, **settings):
    return {"executor": "shell", "executor_config": {"command": command, **settings}}


def request(method, url, **settings):
    return {"executor": "http", "executor_config": {"method": method, "url": url, **settings}}


class ChangedDefaults(ClusterTest):
    cluster_class = MixedCluster
    maxDiff = None

    def examples(self, directory):
        web = open_web(self, broken=[500] * 9, accepted=[500] * 9, moved=[(301, {"Location": "/new"})] * 9)
        url = f"http://127.0.0.1:{web.port}"
        (directory / "date").write_text("#!/bin/sh\necho own\n")
        (directory / "date").chmod(0o755)
        one = {"tags": {"role": "dkron:1"}, "schedule": "@manually"}
        return {"tagless": {**shell("true"), "schedule": "@manually"},
                "counted": {**shell("true"), **one},
                "piped": {**shell("false | cat", shell="true"), **one},
                "cut": {**shell("true && false"), **one},
                "redirected": {**shell("true > file"), **one},
                "misspelled": {**shell("true", timout="5m"), **one},
                "path": {**shell("date +%Y", env=f"PATH={directory}"), **one},
                "broken": {**request("GET", f"{url}/broken"), **one},
                "accepted": {**request("GET", f"{url}/accepted", expectCode="100-599"), **one},
                "moved": {**request("POST", f"{url}/moved"), **one},
                "pinned": {**request("GET", url, tlsRootCAsFile=str(directory / "missing.pem")), **one},
                "zoneless": {**shell("true"), **one, "schedule": YEARLY},
                "night": {**shell("true"), **one, "schedule": "0 30 2 25-31 3 *", "timezone": "Europe/Berlin"}}

    @staticmethod
    def observe(server, name):
        """What a user sees of the job: the results of a run, its next times, and whether it needs attention."""
        group = server.call("POST", f"/v1/jobs/{name}/run?wait=true").headers["X-Dkron-Group"]
        return ([(run["success"], run.get("output", "")) for run in server.executions(name) if run["group_id"] == group],
                server.get(f"/v1/jobs/{name}/next?count=8"),
                server.get(f"/v1/jobs/{name}?with_troubles=true")["troubles"])

    def test_only_what_the_check_lists_changes(self):
        cluster = self.cluster(servers=1, agents=1).start()
        server = cluster.wait_leader()
        eventually(lambda: len(server.members()) == 2, "the agent has joined")
        examples = self.examples(cluster.directory)
        for name, job in examples.items():
            self.assertEqual(server.call("POST", "/v1/jobs", {"name": name, **job}).status, 201)
        before = {name: self.observe(server, name) for name in examples}
        stored = server.get("/v1/jobs")
        settings = cluster.directory / "open.yml"
        settings.write_text("server: true\nbind-addr: 192.0.2.1\nacl_enabled: true\n")

        checked = run_dkron("upgrade", "check", str(settings), "-o", "json", "--api-addr", server.address)
        self.assertEqual((checked.returncode, server.get("/v1/jobs")), (1, stored), checked.stderr)

        def listed(*effects):
            return {name for entry in json.loads(checked.stdout) if entry["effect"] in effects
                    for name in entry["names"] if "hangs" not in entry["change"]
                    and "within its missed-run window" not in entry["change"] and "notifies" not in entry["change"]}

        self.assertEqual(listed("fails"), {"cut", "broken", str(settings)})
        for node in reversed(cluster.nodes.values()):
            self.assertEqual(node.stop(), 0)
            node.start_program(CURRENT)
        eventually(lambda: server.get("/v1/jobs/tagless").get("nodes"), "the jobs have the new defaults")
        eventually(lambda: all(one["statusText"] == "alive" and "draining" not in one["Tags"]
                               for one in server.members().values()), "both nodes are back")
        changed = {name for name in examples if self.observe(server, name) != before[name]}
        self.assertEqual(changed, listed("fails", "changes", "may_change") - {str(settings)})
        rewritten = {job["name"] for job, old in zip(server.get("/v1/jobs"), stored)
                     if any(job.get(key) != old.get(key) for key in ("nodes", "executor_config", "cluster_timezone"))}
        self.assertEqual(rewritten, listed("written"))
