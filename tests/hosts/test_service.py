"""The packaged unit: starts, reloads, drains, the watchdog and the journal."""

import cases
from hosts import HostTest
from manual import save_job

CONFIG = "/etc/dkron/dkron.yml"


class Service(HostTest):
    def test_an_invalid_configuration_fails_a_reload_and_a_restart(self):
        host = self.single_server()
        host.run("systemctl restart dkron; systemctl reload dkron")
        pid = host.unit("MainPID")
        host.run(f"echo 'profile: none' >>{CONFIG}")
        self.assertNotEqual(host.attempt("systemctl reload dkron").returncode, 0)
        self.assertRegex(host.unit("StatusText"), "reload failed: .*unknown profile")
        self.assertEqual((host.unit("MainPID"), host.unit("NRestarts")), (pid, "0"))

        self.assertNotEqual(host.attempt("systemctl restart dkron").returncode, 0)
        self.assertEqual(host.unit("SubState"), "failed", "no restart is pending")
        self.assertRegex(host.run("systemctl status dkron || true"), "Status: .*unknown profile")
        warnings = host.journal("--priority=warning")
        self.assertRegex(warnings, "(?m)^time=.*The new configuration is invalid")
        self.assertRegex(warnings, "(?m)^time=.*Could not start")
        self.assertNotIn("level=info", warnings)
        host.run(f"sed -i /^profile/d {CONFIG}; systemctl start dkron; curl -sf localhost:8080/health/live")

    def test_a_rescued_snapshot_outlasts_a_private_tmp(self):
        host = self.single_server()
        host.write("/etc/systemd/system/dkron.service.d/private.conf", "[Service]\nPrivateTmp=yes\n")
        host.run("systemctl daemon-reload; systemctl restart dkron")
        host.wait_ready()
        save_job(host, "report", "true")
        host.run("rm -rf /var/lib/dkron/*")
        host.wait_until("[ $(systemctl show --value --property=NRestarts dkron) = 1 ]")
        host.wait_until("dkron status | grep started_empty")
        self.assertIn("report", host.run("dkron snapshot jobs /var/lib/dkron-rescue/server/*.snapshot"))

    @cases.takes(40)
    def test_systemd_ends_only_a_node_that_hangs(self):
        host = self.host()
        host.install()
        host.write("/etc/systemd/system/dkron.service.d/short.conf",
                   "[Service]\nWatchdogSec=4\nTimeoutSec=4\nLimitCORE=0\n")
        host.run("systemctl daemon-reload; systemctl start dkron")
        host.wait_ready()

        # The drain, and then a start that reads from a pipe, outlast all three timeouts.
        save_job(host, "long", "touch /tmp/started; sleep 7")
        host.run("dkron job run long")
        host.wait_until("test -e /tmp/started")
        host.run("systemctl stop dkron")
        self.assertEqual(host.unit("Result"), "success")
        host.run(f"mv {CONFIG} saved; mkfifo {CONFIG}; systemctl start --no-block dkron; exec 3>{CONFIG}; "
                 f"mv saved {CONFIG}; sleep 6; cat {CONFIG} >&3; exec 3>&-; systemctl start dkron")
        self.assertEqual(host.unit("NRestarts"), "0")

        # Reading a pipe blocks only the main loop.
        host.run(f"mv {CONFIG} saved; mkfifo {CONFIG}; systemctl kill --kill-whom=main --signal=HUP dkron")
        host.run(f"exec 3>{CONFIG}; mv saved {CONFIG}; tail --pid={host.unit('MainPID')} -f /dev/null")
        host.wait_ready()
        self.assertIn("Watchdog timeout", host.journal())
        host.run("systemctl kill --kill-whom=main --signal=KILL dkron")
        host.wait_until("[ $(systemctl show --value --property=NRestarts dkron) = 2 ]")
        host.wait_ready()
        self.assertEqual(host.api("GET", "/v1/jobs/long")["success_count"], 1)


if __name__ == "__main__":
    cases.main()
