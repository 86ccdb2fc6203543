"""Runs the examples of a manual page against real nodes.

A page is followed from top to bottom:

    ```console [NODE...]   Runs each `$ ` line on those nodes, or on server1. It must succeed. If output is shown,
                           it must match; `...` stands for any text, and numbers and column widths may differ.
    ```json FILE           Writes the file on server1. A block named dkron.yml is appended to its configuration.
    <!-- test: EVENT -->   Calls the test's function for that event.

Other blocks are not run. Addresses and paths are replaced by those of the test, `sudo` is dropped, and `systemctl`
acts on the node's process. An `export` holds for the rest of the page.
"""

import os
import re
import signal
import subprocess

from cluster import ClusterTest
from harness import BINARY, DEADLINE_S, ROOT

BLOCK = re.compile(r"^<!-- test: (?P<event>[^\n]*) -->$|^```(?P<kind>\w+) ?(?P<names>[^\n]*)\n(?P<body>.*?)^```$",
                   re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"^\$ (.*)\n((?:(?!\$ ).*\n)*)", re.MULTILINE)  # With the output that is shown.
SYSTEMCTL = re.compile(r"sudo systemctl (start|enable --now|stop|restart|reload) dkron")


def normalize(text):
    text = re.sub(r"\b(leader|follower)\b", "ROLE", text)
    return re.sub(r"\s+", " ", re.sub(r"\d+", "N", text)).strip()


def matches(shown, actual):
    pattern = ".*".join(re.escape(normalize(part)) for part in shown.split("..."))
    return re.fullmatch(pattern, normalize(actual)) is not None


def localize(text, node):
    """Replaces the addresses, paths and user of the manual by those of the node."""
    local = {
        "sudo ": "", "build/release/dkron": "dkron", "localhost:8080": f"{node.ip}:8080",
        "10.0.0.": node.cluster.prefix, "/var/lib/dkron": str(node.directory / "data"),
        "/etc/dkron": str(node.directory / "etc"),
        "dkron:dkron": f"{os.getuid()}:{os.getgid()}", "-g dkron": f"-g {os.getgid()}",
    }
    return re.sub("|".join(map(re.escape, local)), lambda found: local[found[0]], text)


def configure(node, text=""):
    """Appends to the node's configuration file, and returns the file's path."""
    path = node.directory / "etc/dkron.yml"
    path.parent.mkdir(exist_ok=True)
    with path.open("a") as file:
        file.write(localize(text, node))
    return path


def systemctl(verb, node):
    if verb == "reload":
        node.signal(signal.SIGHUP)
        node.wait_log("Reloading configuration")
    if verb in ("stop", "restart"):
        node.stop()
    if verb in ("start", "enable --now", "restart"):
        node.start()
        if len(node.cluster.nodes) == 1:
            node.wait_log("cluster leadership acquired")


class PageTest(ClusterTest):
    exports = ""

    def follow(self, page, cluster, events=None, sections=lambda heading: True):
        events = dict(events or {})
        parts = (ROOT / page).read_text().split("\n## ")
        for block in BLOCK.finditer("\n".join(part for part in parts if sections(part.partition("\n")[0]))):
            if block["event"]:
                events.pop(block["event"])()
            elif block["kind"] == "console":
                for name in block["names"].split() or ["server1"]:
                    self.run_block(block["body"], cluster[name])
            elif block["names"] == "dkron.yml":
                configure(cluster["server1"], block["body"])
            elif block["names"]:
                (cluster["server1"].directory / block["names"]).write_text(block["body"])
        self.assertEqual(list(events), [], f"{page} does not have these events")

    def run_block(self, body, node):
        environment = {name: value for name, value in os.environ.items()
                       if not name.startswith("DKRON_") and not name.lower().endswith("_proxy")}
        environment["PATH"] = os.path.dirname(os.path.abspath(BINARY)) + os.pathsep + environment["PATH"]
        environment["DKRON_API_ADDR"] = f"http://{node.ip}:8080"
        for command, shown in COMMAND.findall(body):
            if service := SYSTEMCTL.fullmatch(command):
                systemctl(service[1], node)
                continue
            if command.startswith("export "):
                self.exports += localize(command, node) + "\n"
                continue
            # Without --fail, curl succeeds whatever the HTTP status is.
            script = self.exports + localize(re.sub(r"^curl ", "curl --fail ", command), node)
            result = subprocess.run(["bash", "-o", "pipefail", "-c", script], cwd=node.directory, env=environment,
                                    text=True, timeout=DEADLINE_S, stdin=subprocess.DEVNULL,
                                    stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.assertEqual(result.returncode, 0, f"$ {command}\n{result.stdout}")
            if shown:
                self.assertTrue(matches(shown, result.stdout), f"$ {command}\n{result.stdout}\nThe page has:\n{shown}")
