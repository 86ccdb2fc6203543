"""Follows install.md, and then does to the cluster what happens to real machines."""

import re

import cases
from host_disks import package
from hosts import HostTest
from manual import INSTALL, PACKAGES, apt_install, change_user, example, follow, output_of

IDENTITY = 'echo "$(id -un) $PWD $HOME"'
JOBS = "/var/lib/dkron-jobs"


def wait_ready(server):
    server.wait_until(f"curl -sSf --cacert /etc/dkron/credentials/ca.pem https://{server.address}:8080/health/ready")


class Install(HostTest):
    def wait_voters(self, count, address="10.0.0.1"):
        self.hosts["server1"].wait_until(
            f"[ $(dkron raft list-peers --api-addr https://{address}:8080 | grep -c true) = {count} ]")

    def wait_runs(self):
        self.hosts["server1"].wait_until("dkron job run probe --wait")

    @cases.takes(120)
    def test_a_cluster(self):
        first, second, third, agent = hosts = [self.host(name) for name in ("server1", "server2", "server3", "agent1")]
        for host in hosts:
            self.assertIn("dkron init", apt_install(host, package()))
            self.assertEqual(host.unit("ActiveState"), "inactive")
        change_user(third)
        created = follow(INSTALL, self.hosts, {
            "server1 starts": lambda: self.assertEqual(first.unit("ActiveState"), "active"),
            "the cluster forms": lambda: self.wait_voters(3, "127.0.0.1"),  # The context has only this one yet.
            "the agent joins": lambda: first.wait_until("dkron members | grep 'agent1.*alive'")})
        agent.write("token.txt", re.search(r"Secret.*?([0-9a-f-]{36})", created)[1])
        agent.run("cp /etc/dkron/credentials/ca.pem .\n" + example(INSTALL, "context add prod") + "dkron job list")
        self.assertEqual(output_of(first, IDENTITY), f"dkron {JOBS} {JOBS}")

        change_user(agent)
        agent.run("dkron join -", stdin=first.run("dkron join-token create --agent 2>/dev/null"))
        self.wait_runs()
        self.assertEqual(output_of(first, "touch file; " + IDENTITY), f"batch {JOBS} {JOBS}")

        second.reboot()
        wait_ready(second)

        for host in hosts:
            host.cut_power()
        first.boot()
        self.assertEqual(first.unit("ActiveState"), "active", "a start does not wait for a quorum")
        self.assertIn("no leader", first.unit("StatusText"))
        for host in hosts[1:]:
            host.boot()
        self.wait_runs()

        # A node that has left stays out, also after a reinstallation.
        for host in (first, second, third):
            wait_ready(host)
        third.run("dkron leave --config /etc/dkron/dkron.yml --rpc-addr 10.0.0.3:6868")
        third.wait_until("[ $(systemctl is-active dkron) = inactive ]")
        self.wait_voters(2)
        third.run("apt-get remove -y dkron")
        self.assertIn("The service is disabled", third.install())
        self.wait_runs()

    def test_a_careless_job_leaves_the_data_alone(self):
        host = self.single_server()
        self.assertEqual(output_of(host, IDENTITY), f"dkron {JOBS} {JOBS}")
        output_of(host, "cd /missing; rm -rf *; rm -rf ~/* ~dkron/*")
        host.run("systemctl restart dkron")
        host.wait_ready()
        self.assertEqual(host.api("GET", "/v1/jobs/probe")["success_count"], 2)

    def test_offline_commands_of_root_use_the_key_and_the_user_of_the_node(self):
        host = self.host()
        host.install()
        change_user(host)
        host.run("dkron init; echo 'correct horse' | dkron secret set password; dkron snapshot save saved")
        for command in ("dkron recover plan --force /var/lib/dkron; dkron recover apply",
                        "rm -r /var/lib/dkron/*; "
                        "dkron snapshot restore saved --as-new-cluster --data-dir /var/lib/dkron --node-name server1"):
            self.assertNotIn("decrypt", host.run("systemctl stop dkron; " + command))
            self.assertEqual(host.run("find /var/lib/dkron* /etc/dkron/credentials ! -user batch"), "")
            host.run("systemctl start dkron")
            host.wait_until("dkron secret list | grep password")

    def test_the_archive(self):
        host = self.host()
        host.upload(package("DKRON_TAR"), "/root/dkron_test.tar.gz")
        host.run(example(PACKAGES, "sudo tar"))
        change_user(host)
        host.run("systemctl start dkron; systemctl reload dkron")
        host.wait_ready()
        self.assertEqual(output_of(host, IDENTITY), f"batch {JOBS} {JOBS}")


if __name__ == "__main__":
    cases.main()
