"""`dkron demo`: its prompt, its isolation and its cleanup. docs.tutorial covers the examples and a recovery."""

import os
import pathlib
import signal
import socket
import tempfile
import unittest
from unittest import mock

import cases
from addresses import take_address
from demo import Demo, processes_under
from harness import DEADLINE_S, eventually, http, run_dkron
from terminal import Terminal


class DemoTest(unittest.TestCase):
    def scratch(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def succeed(self, demo, line):
        status, output = demo.shell(line)
        self.assertEqual(status, 0, output)
        return output

    def assert_nothing_is_left(self, parent):
        eventually(lambda: not processes_under(parent) and not list(parent.iterdir()), "the demo has cleaned up")

    def test_it_is_isolated_and_controls_its_nodes(self):
        address, home = take_address(), self.scratch()
        other = self.enterContext(socket.create_server((address, 18081)))
        target = f"{address}:18081"
        (home / ".dkron").mkdir()
        (home / ".dkron/dkron.yml").write_text("acl-enabled: true\n")
        demo = self.enterContext(Demo(address=address, environment={
            "HOME": str(home), "DKRON_API_ADDR": target, "DKRON_RETRY_JOIN": target, "DKRON_CONTEXT": "production",
            "DKRON_CONFIG": str(home / ".dkron/dkron.yml"), "http_proxy": f"http://{target}"}))
        self.assertEqual(demo.urls[0], f"http://{address}:18100")
        self.succeed(demo, "dkron job run ping --wait && dkron job validate --strict examples")
        self.assertIn("export", run_dkron("job", "list", environment={"DKRON_API_ADDR": demo.urls[0]}).stdout)
        for headers in ({"Origin": "http://localhost:3000"}, {"Origin": "null"}, {"Host": "page.example"}):
            for url in (demo.urls[0], demo.ui_url):
                self.assertIn(http("POST", url + "/v1/jobs/ping/run", headers=headers).status, (403, 421))

        self.assertIn("there is no node server9", demo.type("stop server2 server9"))
        self.assertIn("cannot start: server2 is running", demo.type("start server2"))
        self.assertIn("outside the demo", demo.type("cd . && dkron demo --port=1"))
        self.assertIn("outside the demo", demo.type("dkron join"))
        self.assertIn("longer than 64 KiB", demo.type("#" * 70000))
        self.assertEqual(demo.type("freeze server1"), "server1 is frozen\n")
        self.assertEqual(http("GET", demo.ui_url + "/health/live").status, 200)
        eventually(lambda: "(leader)" in demo.type("nodes"), "another server leads")
        for line, state in (("thaw server1", "running"), ("kill agent1", "stopped"), ("start agent1", "running"),
                            ("destroy server3", "destroyed"), ("restart server3", "running")):
            self.assertEqual(demo.type(line), f"{line.split()[1]} is {state}\n")
        eventually(lambda: http("GET", demo.urls[2] + "/v1/jobs/ping").status == 200, "server3 has the jobs again")
        self.assertEqual(demo.type("stop server1"), "server1 is stopped\n")
        self.assertIn("cannot use port 18100", run_dkron("demo", f"--address={address}", "--port=18100").stderr)

        demo.send("quit")
        self.assertEqual(demo.process.wait(DEADLINE_S), 0)
        self.assertEqual((processes_under(demo.parent), list(demo.parent.iterdir())), ([], []))
        self.assertEqual([path.name for path in home.iterdir()], [".dkron"])
        other.setblocking(False)
        self.assertRaises(BlockingIOError, other.accept)

    def test_the_address_of_the_web_ui_survives_the_loss_of_any_server(self):
        demo = self.enterContext(Demo("--empty"))
        page = http("GET", demo.urls[0] + "/docs/reference/api.html").text
        job = {"name": "a", "schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}
        self.assertEqual(demo.type("stop leader"), "server1 is stopped\n")
        eventually(lambda: http("POST", demo.ui_url + "/v1/jobs", job, {"Origin": demo.ui_url}).status == 201,
                   "the web UI can save a job")
        for line in ("kill server2", "start server1", "destroy server3"):
            demo.type(line)
            self.assertEqual(http("GET", demo.ui_url + "/ui/").status, 200, line)
        self.assertEqual(http("GET", demo.ui_url + "/docs/reference/api.html").text, page)

    def test_killing_its_process_group_ends_frozen_nodes_and_detached_processes(self):
        demo = self.enterContext(Demo("--empty"))
        self.succeed(demo, "dkron job create slow --schedule @manually --tag kind=worker --shell -- "
                           "'env -i setsid sleep 300 & touch started; sleep 300' && dkron job run slow")
        eventually((demo.directory / "started").exists, "the job runs")
        demo.type("kill agent1")
        demo.type("freeze server2")
        demo.send("setsid sleep 300 & touch typed; sleep 300")
        eventually((demo.directory / "typed").exists, "the command runs")
        self.assertGreater(len(processes_under(demo.parent)), 10)
        os.killpg(demo.process.pid, signal.SIGKILL)
        self.assert_nothing_is_left(demo.parent)

    def test_a_terminal_has_a_history_and_closing_it_ends_the_demo(self):
        parent = self.scratch()
        abandoned = parent / "dkron-demo-123456"
        abandoned.mkdir()
        (abandoned / "temporary").write_text(abandoned.name)
        self.enterContext(mock.patch.dict(os.environ, TMPDIR=str(parent), TERM="xterm"))
        with Terminal("demo", "--empty", f"--address={take_address()}", cwd=parent) as terminal:
            terminal.answer("demo> ", "echo $((6*7))")
            terminal.expect("42\r\n")
            terminal.answer("demo> ", "\x1b[A\x1b[D\x1b[D\x7f9")
            terminal.expect("54\r\n")
            terminal.answer("demo> ", "quit\x03echo started$?; exec sleep 300")
            terminal.expect("(?s)Ctrl-C again.*started0")
            os.killpg(terminal.process.pid, signal.SIGINT)
            terminal.expect("demo> ")
            with open(os.devnull) as null:
                os.dup2(null.fileno(), terminal.master)
            self.assert_nothing_is_left(parent)

    def test_invalid_flags_are_refused(self):
        self.assertIn("127.0.0.0/8", run_dkron("demo", "--address=127.1", stdin="").stderr)
        self.assertIn("between 1024", run_dkron("demo", f"--address={take_address()}", "--port=65530", stdin="").stderr)


if __name__ == "__main__":
    cases.main()
