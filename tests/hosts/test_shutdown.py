"""What a shutdown, a restart and `systemctl kill` do to running jobs (docs/reference/failure-rules.md)."""

import cases
from harness import ZERO_TIME, eventually
from host_disks import released_package
from hosts import HostTest

TRAP = "trap 'sleep 1; echo cleaned; exit 0' TERM"
SHUTDOWN = "the host or container was shut down"
SIGNALED = "the service manager told the job to stop"


class Shutdown(HostTest):
    def start(self, deb=None, service="", prepare=":", drain="1s"):
        host = self.node = self.host()
        host.install(deb)
        host.write("/etc/systemd/system/dkron.service.d/test.conf",
                   f"[Service]\nEnvironment=DKRON_DRAIN_TIMEOUT={drain} DKRON_ALLOW_INSECURE_CLUSTER=true\n{service}\n")
        host.run(f"{prepare}\nsystemctl daemon-reload; systemctl enable --now dkron")
        host.wait_ready()
        return host

    def start_job(self, name, trap=TRAP, until=None, **settings):
        command = f"{trap}; touch /tmp/{name}; until {until or f'[ -e /tmp/{name}.go ]'}; do sleep 0.2; done"
        self.launch(name, command, **settings)
        self.node.wait_until(f"test -e /tmp/{name}")

    def launch(self, name, command, **settings):
        job = {"name": name, "schedule": "@manually", "executor": "shell"}
        self.node.api("POST", "/v1/jobs", {**job, "executor_config": {"command": command, "shell": "true", **settings}})
        self.node.api("POST", "/v1/jobs", {**job, "name": f"{name}-child", "parent_job": name,
                                           "executor_config": {"command": "true"}})
        self.node.api("POST", f"/v1/jobs/{name}/run")

    def result(self, name):
        self.node.wait_ready()
        run, = eventually(lambda: [run for run in self.node.api("GET", f"/v1/jobs/{name}/executions")
                                   if run["finished_at"] != ZERO_TIME], f"{name} has a result")
        return run

    def assert_interrupted(self, name, cause=SHUTDOWN, ending="exit status 0.*cleaned"):
        run = self.result(name)
        self.assertEqual((run["success"], run.get("lost", False)), (False, False), run)
        self.assertRegex(run["output"], f"(?s)^interrupted: {cause}.*{ending}")
        self.assertEqual(self.node.api("GET", f"/v1/jobs/{name}-child")["blocked_by"], name)
        self.assertEqual(self.node.api("GET", f"/v1/jobs/{name}-child/executions"), [])

    def test_a_reboot_fails_the_jobs_that_outlast_the_drain_before_their_disk_is_unmounted(self):
        host = self.start(drain="5s", service="Environment=DKRON_DATA_DIR=/srv/data/node", prepare="""
            install -d -o dkron /srv/disk /srv/data
            echo '/srv/disk /srv/data none bind' >>/etc/fstab
            systemctl daemon-reload; systemctl start srv-data.mount""")
        self.start_job("traps")
        self.start_job("quiet", f"exec >/dev/null 2>&1; {TRAP}")
        self.start_job("ignores", "trap '' TERM", kill_grace="2s")
        self.start_job("finishes", until="[ -e /tmp/stopping ]")
        # It stops just before dkron does.
        host.run("systemd-run -r -p After=dkron.service -p 'ExecStop=/bin/touch /tmp/stopping' true")
        host.reboot()
        self.assert_interrupted("traps")
        self.assert_interrupted("quiet", ending="exit status 0")
        self.assert_interrupted("ignores", ending="signal: killed")
        self.assertTrue(self.result("finishes")["success"])
        self.assertRegex(host.run("journalctl --output=cat _PID=1; ls /srv/disk/node"),
                         "(?s)Stopped dkron.service.*Stopped dkron-jobs.service.*Unmounted srv-data.mount")

    def test_a_reboot_fails_the_jobs_whose_work_runs_in_another_cgroup(self):
        # The drain outlasts every job, so none of them is signaled by dkron.
        host = self.start(drain="60s", prepare="""
            echo 'dkron ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dkron
            install -d -o dkron /srv/flags""")
        host.write("/srv/work", "trap 'echo cleaned; exit 0' TERM; touch /srv/flags/$1\n"
                                "until [ -e /srv/flags/$1.go ]; do sleep 0.2; done\n")
        outside = {"login": "exec sudo -i sh /srv/work login",
                   "nested": "sudo -i sh /srv/work nested; true",
                   "scope": "sudo systemd-run --quiet --scope sh /srv/work scope; true",
                   "unit": "sudo systemd-run --quiet --wait --pipe sh /srv/work unit; true",
                   "continues": "sudo -i sh /srv/work continues; until [ -e /tmp/stopping ]; do sleep 0.2; done"}
        waits = "touch /srv/flags/{}; until [ -e /tmp/stopping ]; do sleep 0.2; done"
        others = {"earlier": "sudo -i sh /srv/work earlier",
                  "returned": f"sudo -i sh /srv/work returned; {waits.format('back')}",
                  "inside": f"sudo sh -c '{waits.format('inside')}'"}
        for name, command in {**outside, **others}.items():
            self.launch(name, command)
            host.wait_until(f"test -e /srv/flags/{name}")
        host.run("touch /srv/flags/returned.go /srv/flags/earlier.go")
        host.wait_until("test -e /srv/flags/back")
        self.assertTrue(self.result("earlier")["success"])
        # It stops just before dkron does.
        host.run("systemd-run -r -p After=dkron.service -p 'ExecStop=/bin/touch /tmp/stopping' true")
        host.reboot()
        for name in outside:
            with self.subTest(name):
                self.assert_interrupted(name, ending="exit status 0" if name != "login" else "")
        for name in others:
            with self.subTest(name):
                self.assertTrue(self.result(name)["success"], self.result(name))

    def test_jobs_survive_a_restart_and_a_stop_but_not_the_reboot_after_them(self):
        host = self.start()
        self.start_job("traps")
        self.start_job("finishes")
        self.assertIn("still running", host.attempt("dkron stop-jobs dkron.service").stdout)
        host.attempt("systemctl restart 'dkron*'")
        host.wait_ready()
        host.run("systemctl stop dkron; touch /tmp/finishes.go")
        host.wait_until("! pgrep -u dkron -f /tmp/finishes")
        host.reboot()
        self.assert_interrupted("traps")
        self.assertTrue(self.result("finishes")["success"])

    def test_a_reboot_fails_a_job_that_release_1_1_0_started(self):
        host = self.start(released_package("1.1.0"))
        self.start_job("traps")
        self.start_job("finishes")
        host.install()
        host.wait_ready()
        host.run("systemctl restart dkron; touch /tmp/finishes.go")
        self.assertTrue(self.result("finishes")["success"])
        host.reboot()
        self.assert_interrupted("traps")

    def test_such_a_job_is_lost_if_no_newer_node_has_started_before_the_reboot(self):
        host = self.start(released_package("1.1.0"))
        self.start_job("traps", "trap 'exit 0' TERM")
        host.run("systemctl stop dkron")
        host.install()
        host.reboot()
        self.assertTrue(self.result("traps").get("lost"))

    def test_systemctl_kill_and_the_default_kill_mode_interrupt_jobs(self):
        host = self.start(service="KillMode=control-group\nTimeoutStopSec=6")
        self.start_job("killed", "trap 'echo cleaned; exit 0' TERM")
        host.run("systemctl kill dkron")
        host.wait_until("systemctl show -p NRestarts dkron | grep =1")
        self.assert_interrupted("killed", SIGNALED)
        self.start_job("traps")
        self.start_job("ignores", "trap '' TERM")
        host.run("systemctl restart dkron")
        self.assert_interrupted("traps", SIGNALED)
        self.assert_interrupted("ignores", SIGNALED, ending="")

    def test_without_the_second_unit_the_last_signal_of_the_shutdown_interrupts_jobs(self):
        host = self.start(prepare="systemctl mask dkron-jobs")
        self.start_job("traps")
        host.reboot()
        self.assert_interrupted("traps", SIGNALED)


if __name__ == "__main__":
    cases.main()
