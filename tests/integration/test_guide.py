"""Follows the outage recovery guide through a real loss of quorum."""

import os
import unittest

from harness import eventually
from pages import PageTest


class Guide(PageTest):
    def lose_two(self):
        leader = self.servers.start().wait_leader()
        leader.set_job("backup-db")
        survivor = self.servers["server2"]
        eventually(lambda: survivor.call("GET", "/v1/jobs/backup-db").status == 200, "server2 has the job")
        for name in ("server1", "server3"):
            self.servers[name].kill()
        survivor.wait_log(r"no leader: .*server1 .*server3 ")

    def come_back(self):
        for name in ("server1", "server3"):
            node = self.servers[name]
            os.rename(node.directory / "data", node.directory / "old-data")
            node.start()
        self.servers.wait_voters({"server1", "server2", "server3"})
        self.servers.wait_leader().get("/v1/jobs/backup-db")

    def test_the_guide_to_outages(self):
        self.servers = self.cluster(servers=3)
        self.follow("docs/operations/outage-recovery.md", self.servers, {
            "two of three servers are lost": self.lose_two,
            "server2 leads": self.servers.wait_leader,
            "server1 and server3 come back empty": self.come_back,
            "server2 is stopped": self.servers["server2"].stop,
        })


if __name__ == "__main__":
    unittest.main(verbosity=2)
