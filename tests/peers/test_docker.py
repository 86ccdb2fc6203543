"""The docker executor with real containers, under Docker and under Podman."""

import base64
import json
import signal

import cases
import container_engines
from cluster import ClusterTest
from container_engines import LOGIN
from harness import DEADLINE_S, eventually, freeze, take_address
from runs import ExecutorTest

WAIT = "until [ -e /shared/{} ]; do sleep 0.1; done"


class Containers:
    executor = "docker"

    def setUp(self):
        ip = take_address()
        self.registry = container_engines.start_registry(self, ip)
        self.engine = self.engine_type(self, self.registry)
        self.node = self.server(ip=ip, environment={"DOCKER_HOST": self.engine.url,
                                                    "DOCKER_CONFIG": str(self.engine.directory)})
        self.shared = self.node.directory / "shared"
        self.shared.mkdir()
        self.use_secrets()
        self.node.start()
        self.defaults = {"image": f"{self.registry}/busybox", "registryAuth": LOGIN, "network": "none",
                         "volumes": f"{self.shared}:/shared"}

    def start_script(self, script, config=None, **fields):
        return self.start_run({"entrypoint": "sh -c", "command": f"'{script}'", **(config or {})}, **fields)

    def wait_output(self, name, text):
        def has_text():
            return any(text in self.node.call("GET", f"/v1/jobs/{name}/executions/{execution['id']}/output").text
                       for execution in self.node.executions(name))

        eventually(has_text, f"the live output has {text!r}")

    def wait_removed(self):
        eventually(lambda: self.engine.containers() == [], "no container is left")

    def test_images_are_pulled_with_the_login_and_settings_reach_the_container(self):
        self.assertRegex(self.output({"pull": "never"}, False), "(?i)cannot create the container.*image")
        self.assertRegex(self.output({"registryAuth": "robot:wrong"}, False), "cannot pull the image.*wrong login")
        self.assertRegex(self.output({"image": f"{self.registry}/busybox:old"}, False), "cannot pull.*no such tag")
        (self.engine.directory / "config.json").write_text(json.dumps(
            {"auths": {self.registry: {"auth": base64.b64encode(LOGIN.encode()).decode()}}}))
        self.assertEqual(self.output({"registryAuth": "", "pull": "always"}), "default\n")

        name = self.start_script('echo "$A $DKRON_ATTEMPT $PWD $(id -u)" >&2; exit 3',
                                 {"env": "A=a b", "user": "7", "workdir": "/bin", "name": "fixed", "cpus": "0.5"})
        failed = self.finish(name, False)
        self.assertEqual((failed["output"], failed.get("exit_code")), ("exit status 3\na b 1 /bin 7\n", 3))
        self.finish(self.start_script("exit 3", {"success_codes": "3", "name": "fixed"}), True)
        self.assertRegex(self.output({"command": "missing"}, False), "cannot start the container.*missing")
        self.assertIn("docker-allow-privileged", self.output({"privileged": "true"}, False))
        name = self.start_script("head -c 200000000 /dev/zero | tail -c 190000000 >/dev/null", {"mem_limit": "16MB"})
        self.assertRegex(self.finish(name, False)["output"], "^exit status 137: .*out of memory")
        self.wait_removed()

    def test_a_container_survives_a_restart_of_its_node(self):
        self.set_secret("token", "very-secret")
        names = [self.start_script(f"echo before $TOKEN; {WAIT.format(mark)}; echo after $TOKEN; exit 5",
                                   secrets={"env": {"TOKEN": "token"}}) for mark in ("first", "second")]
        for name in names:
            self.wait_output(name, "before ***\n")
        self.node.kill()
        (self.shared / "first").touch()
        eventually(lambda: "exited" in [c["State"] for c in self.engine.containers()], "a container has exited")
        self.node.start()
        self.finish(names[0], False)
        (self.shared / "second").touch()
        for name in names:
            self.assertEqual(self.finish(name, False)["output"], "exit status 5\nbefore ***\nafter ***\n")
        self.wait_removed()

    def test_cancellation_and_timeouts_stop_the_container(self):
        name = self.start_script(f'trap "echo stopping; exit 0" TERM; echo ready; {WAIT.format("never")}')
        self.wait_output(name, "ready")
        self.assertLess(self.node.call("POST", f"/v1/jobs/{name}/cancel").status, 300)
        self.assertRegex(self.finish(name, False)["output"], "^canceled: .*\nready\nstopping\n$")
        slow = self.finish(self.start_script("sleep 1000", {"timeout": "2", "kill_grace": "0"}), False)
        self.assertRegex(slow["output"], "^docker: timed out after 2s")
        self.assertTrue(slow["timed_out"])
        self.wait_removed()

    def test_a_container_that_is_stopped_from_outside_has_failed(self):
        for action in self.visible_stops:
            name = self.start_script(f'trap "exit 0" TERM; echo ready; {WAIT.format("never")}')
            self.wait_output(name, "ready")
            self.engine.request("POST", f"/containers/{self.engine.containers()[0]['Id']}/{action}")
            self.assertEqual(self.finish(name, False)["output"],
                             "docker: the container was stopped while it ran\nready\n")
            self.wait_removed()

    def test_a_stop_is_remembered_after_a_restart(self):
        name = self.start_script(f'trap "echo stopping; {WAIT.format("end")}; exit 0" TERM; echo ready; '
                                 + WAIT.format("never"), {"kill_grace": "1h"})
        self.wait_output(name, "ready")
        self.assertLess(self.node.call("POST", f"/v1/jobs/{name}/cancel").status, 300)
        eventually(lambda: "stopping" in self.engine.containers()[0]["Names"][0], "the stop has begun")
        self.node.kill()
        self.engine.request("POST", f"/containers/{self.engine.containers()[0]['Id']}/kill?signal=TERM")
        (self.shared / "end").touch()
        eventually(lambda: self.engine.containers()[0]["State"] == "exited", "the container has exited")
        self.node.start()
        self.assertRegex(self.finish(name, False)["output"], "^canceled: .*\nready\nstopping\n")
        self.wait_removed()

    def test_the_engine_is_slow_killed_and_absent(self):
        freeze(self.engine.process.pid)
        self.assertEqual(self.output({"timeout": "300ms"}, False),
                         "docker: timed out after 300ms before the container started\n")
        self.engine.process.send_signal(signal.SIGCONT)

        name = self.start_script(f"echo before; {WAIT.format('end')}; echo after")
        self.wait_output(name, "before")
        self.engine.kill()
        self.node.wait_log("Cannot follow a run; retrying")
        self.assertRegex(self.output({}, False), "cannot reach the container engine: .*api.sock.*DOCKER_HOST")
        self.engine.start()
        (self.shared / "end").touch()
        self.assertEqual(self.finish(name, True)["output"], "before\nafter\n")
        self.wait_removed()

    def test_a_container_that_was_left_is_removed_after_a_later_run(self):
        name = self.start_script(f"echo ready; {WAIT.format('end')}")
        self.wait_output(name, "ready")
        self.node.kill()
        (self.shared / "end").touch()
        eventually(lambda: self.engine.containers()[0]["State"] == "exited", "the container has exited")
        # With this address, the node gives up on the run and so cannot remove its container.
        self.node.environment["DOCKER_HOST"] = "ssh://unsupported"
        self.node.start()
        self.assertTrue(self.finish(name, False)["lost"])
        self.node.stop()
        self.node.environment["DOCKER_HOST"] = self.engine.url
        self.node.start()
        self.assertEqual(self.output({}), "default\n")
        self.wait_removed()


class Docker(Containers, ExecutorTest):
    engine_type = container_engines.Docker
    visible_stops = ["stop?t=60", "kill?signal=TERM"]

    def test_a_container_that_the_engine_stops_when_it_restarts_is_no_success(self):
        def restart():
            self.engine.process.terminate()
            self.engine.process.wait(DEADLINE_S)
            self.engine.start()

        (self.engine.directory / "daemon.json").write_text('{"storage-driver": "vfs"}')  # Without live-restore.
        restart()
        name = self.start_script(f'trap "exit 0" TERM; echo ready; {WAIT.format("never")}')
        self.wait_output(name, "ready")
        self.node.kill()
        restart()
        self.node.start()
        self.assertRegex(self.finish(name, False)["output"], "^docker: the engine has restarted")


class Podman(Containers, ExecutorTest):
    engine_type = container_engines.Podman
    visible_stops = ["kill?signal=TERM"]  # Podman 4.3 often keeps no record of a stop.


class Placement(ClusterTest):
    def test_runs_go_only_to_nodes_with_an_engine(self):
        cluster = self.cluster(servers=1, agents=1)
        server, agent = cluster["server1"], cluster["agent1"]
        registry = container_engines.start_registry(self, agent.ip)
        agent.environment["DOCKER_HOST"] = container_engines.Podman(self, registry).url
        cluster.start()
        eventually(lambda: len(server.get("/v1/members")) == 2, "the agent has joined")
        server.set_job("all", executor="docker",
                       executor_config={"image": f"{registry}/busybox", "registryAuth": LOGIN, "network": "none"})
        server.run("all")
        self.assertEqual([(e["node_name"], e["success"]) for e in server.executions("all")], [("agent1", True)])


if __name__ == "__main__":
    cases.main()
