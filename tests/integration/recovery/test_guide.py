"""Follows the outage recovery guide through a real loss of quorum."""

import unittest

from fencing import wait_fenced, wait_no_leader
from harness import eventually
from pages import PageTest


class Guide(PageTest):
    def lose_two(self):
        leader = self.servers.start().wait_leader()
        leader.set_job("backup-db")
        survivor = self.servers["server2"]
        eventually(lambda: survivor.call("GET", "/v1/jobs/backup-db").status == 200, "server2 has the job")
        survivor.kill()
        others = [self.servers["server1"], self.servers["server3"]]
        self.servers.wait_leader(others).set_job("report")
        eventually(lambda: others[0].call("GET", "/v1/jobs/report").status == 200, "server1 has the job")
        for node in others:
            node.kill()
        survivor.start()
        survivor.wait_log(r"no leader: .*server1 .*server3 ")

    def add_two(self):
        voters = {"server2"}
        for name in ("server4", "server5"):
            voters.add(self.servers.add(name, True).start().name)
            self.servers.wait_voters(voters)

    def come_back(self):
        wait_fenced([self.servers[name].start() for name in ("server1", "server3")])
        eventually(lambda: len(self.servers["server2"].get("/v1/recovery")["fenced_servers"]) == 2, "both are known")

    def switch_off(self):
        self.servers["server3"].kill()
        self.servers.wait_voters({"server1", "server2", "server4", "server5"})

    def lose_the_rest(self):
        for name in ("server1", "server4", "server5"):
            self.servers[name].kill()
        wait_no_leader([self.servers["server2"]])

    def test_the_guide_to_outages(self):
        self.servers = self.cluster(servers=3)
        self.follow("docs/operations/outage-recovery.md", self.servers, {
            "two of three servers are lost": self.lose_two,
            "server2 leads": self.servers.wait_leader,
            "server4 and server5 join": self.add_two,
            "server1 and server3 start with their old data": self.come_back,
            "server3 is switched off": self.switch_off,
            "all servers but server2 are lost": self.lose_the_rest,
            "server2 is stopped": self.servers["server2"].stop,
        }, sections=lambda heading: "loss of a site" not in heading)  # docs.examples follows that one.


if __name__ == "__main__":
    unittest.main(verbosity=2)
