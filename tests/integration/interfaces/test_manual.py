"""A server serves the manual in every state, and its errors and findings link to sections that it has."""

import gzip
import re
import unittest
import urllib.parse

from cluster import ClusterTest
from fencing import recover, wait_fenced, wait_no_leader
from harness import eventually


class Manual(ClusterTest):
    def assert_serves(self, server, address):
        path, _, anchor = address.partition("#")
        page = server.call("GET", path)
        self.assertEqual(page.status, 200, address)
        if anchor:
            self.assertIn(f' id="{anchor}"', page.text)

    def assert_help(self, server, method, path, status, section):
        error = server.call(method, path)
        link = urllib.parse.urljoin("/prefix" + path, re.fullmatch(r'<(.*)>; rel="help"', error.headers["Link"])[1])
        self.assertEqual((error.status, link), (status, "/prefix/docs/" + section), error.text)
        self.assert_serves(server, "/docs/" + section)

    def test_it_needs_neither_credentials_nor_the_web_ui(self):
        flags = ["--acl-enabled", "--username=root", "--password=secret", "--ui=false"]
        server = self.cluster(servers=1, arguments=flags)["server1"].start()
        self.assert_help(server, "GET", "/v1/jobs", 401, "operations/access-control.html#tokens")
        self.assert_help(server, "GET", "/ui/", 404, "reference/api.html#errors")
        self.assert_serves(server, "/docs/jobs.md#retries")
        self.assertEqual(server.call("GET", "/docs/nothing.html").status, 404)

        start = server.call("GET", "/docs/")
        self.assertIn("default-src 'none'", start.headers["Content-Security-Policy"])
        self.assertIsNone(start.headers["Link"])
        self.assertEqual(server.call("GET", "/docs/", headers={"If-None-Match": start.headers["ETag"]}).status, 304)
        takes_gzip = {"Accept-Encoding": "gzip"}
        self.assertEqual(gzip.decompress(server.call("GET", "/docs/", headers=takes_gzip).body), start.body)
        self.assertEqual(server.call("GET", "/docs/images/runs.png", headers=takes_gzip).body[:4], b"\x89PNG")

    def test_errors_and_findings_lead_to_it_also_without_a_quorum_and_when_fenced(self):
        survivor, lost = self.cluster(servers=2).start().servers
        survivor.set_job("report")
        self.assert_help(survivor, "POST", "/v1/jobs", 400, "jobs.html#fields")
        self.assert_help(survivor, "POST", "/v1/jobs/report/backfill", 400, "backfill.html")
        self.assertIsNone(survivor.call("GET", "/a" * 33).headers["Link"])

        lost.kill()
        wait_no_leader([survivor])
        guide = "operations/outage-recovery.html"
        self.assert_help(survivor, "POST", "/v1/jobs/report/toggle", 503, guide + "#diagnosing-the-outage")
        self.assert_serves(survivor, "/" + survivor.get("/v1/cluster/health")["findings"][0]["manual"])

        eventually(lambda: survivor.members()[lost.name]["statusText"] == "failed", "gossip notices the loss")
        result = recover(survivor, "--yes")
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        wait_fenced([lost.start()])
        self.assert_help(lost, "POST", "/v1/jobs/report/toggle", 503, guide + "#fenced-servers")


if __name__ == "__main__":
    unittest.main(verbosity=2)
