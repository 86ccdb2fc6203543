"""The original's command line, replayed with the real program: test_golden_cli.py [PART OF AN ENTRY'S NAME]."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

import golden
import golden_cli
from addresses import GOSSIP_PORT, HTTP_PORT, RPC_PORT, take_address
from cluster import Cluster
from golden_cli_differences import DIFFERENCES
from harness import BINARY, DEADLINE_S, Server, eventually, http

RECORDED_IP = "127.0.0.1"
PORTS = {"gossip-port-1": str(GOSSIP_PORT), "rpc-port-1": str(RPC_PORT), "http-port-1": str(HTTP_PORT)}
QUIET_S = 0.3  # For so long nothing more may come from an agent that is to stay as it is.


def environment(directory, entry):
    variables = {k: v for k, v in os.environ.items() if not k.startswith("DKRON_")}
    return {**variables, "HOME": str(directory / "home"), **entry.get("env", {})}


def relocate(recorded, known):
    """Returns a copy of recorded data with the test's own address in place of the recorded one."""
    return json.loads(json.dumps(recorded).replace(RECORDED_IP, known["ip"]))


def compare(expected, actual, known):
    return golden_cli.compare(relocate(expected, known), actual, known)


class Place:
    """A working directory with the files of an entry, and its own loopback address."""

    def __init__(self, entry):
        self.entry = entry
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-golden-")).resolve()
        self.known = {"ip": take_address(), **PORTS}
        self.known |= {"cwd": str(self.directory), "dir": str(self.directory), "home": str(self.directory / "home")}
        for name, text in entry.get("files", {}).items():
            path = self.directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.directory, ignore_errors=True)

    def command(self):
        return [BINARY, *(golden.fill(a, self.known) for a in relocate(self.entry["argv"][1:], self.known))]


def run_command(entry, known=None):
    """A command that ends by itself."""
    with Place(entry) as place:
        place.known |= known or {}
        done = subprocess.run(place.command(), capture_output=True, text=True, timeout=DEADLINE_S, cwd=place.directory,
                              env=environment(place.directory, entry))
        actual = {"exit_code": done.returncode, "stdout": done.stdout, "stderr": done.stderr}
        return actual, place.known


def leads(ip):
    try:
        return http("GET", f"http://{ip}:{HTTP_PORT}/health/ready", timeout=2).json.get("leader") == "node1"
    except (OSError, ValueError):
        return False


def run_agent(report, entry):
    """An agent ends by itself, or it runs and is looked at until it shows what is expected."""
    expected = golden.apply(entry, golden.rows_for(entry, report.table))
    with Place(entry) as place:
        streams = {name: open(place.directory / f".{name}", "w+b") for name in ("stdout", "stderr")}
        process = subprocess.Popen(place.command(), cwd=place.directory, env=environment(place.directory, entry),
                                   start_new_session=True, **streams)

        def look():
            actual = {name: (place.directory / f".{name}").read_text() for name in streams}
            ended = process.poll()
            return {**actual, "exit_code": ended, "started": ended is None and leads(place.known["ip"])}

        actual = look()
        end = time.monotonic() + DEADLINE_S
        while time.monotonic() < end and actual["exit_code"] is None and \
                compare(expected, actual, place.known):
            try:
                process.wait(0.1)
            except subprocess.TimeoutExpired:
                pass
            actual = look()
        if actual["exit_code"] is None and not expected["started"]:
            try:
                process.wait(QUIET_S)  # It must stay without a leader.
            except subprocess.TimeoutExpired:
                pass
            actual = look()
        process.kill()
        process.wait()
        report.add(entry, lambda wanted: compare(wanted, actual, place.known))


def check_command(report, entry, known=None):
    actual, known = run_command(entry, known)
    if "stdout_first_line" in entry:
        first = actual["stdout"].partition("\n")[0]
        actual["stdout"] = first
        entry["stdout"] = entry["stdout_first_line"]
    if "key_bytes" in entry:
        known["base64-key"] = "<base64-key>"
        found = re.search(r"[A-Za-z0-9+/]{43}=", actual["stdout"] + actual["stderr"])
        if found:
            known["base64-key"] = found[0]
    report.add(entry, lambda wanted: compare(wanted, actual, known))


def check_steps(report, entry, known, alive, settle=lambda step: None):
    """`settle` waits for what a step sets off behind its answer."""
    for step in entry.get("steps", [entry]):
        step["file"] = entry["file"]
        if "alive" in step:
            report.add(step, lambda wanted: [] if wanted["alive"] == alive() else ["the process has ended"
                       if wanted["alive"] else "the process still runs"])
        else:
            check_command(report, step, known)
            settle(step)


def on_one_server(report, entries):
    ip = take_address()
    server = Server(ip=ip, arguments=[f"--bind-addr={ip}:{GOSSIP_PORT}", f"--advertise-addr={ip}:{GOSSIP_PORT}",
                                      f"--rpc-port={RPC_PORT}", f"--http-addr={ip}:{HTTP_PORT}"]).start()
    known = {"ip": ip, **PORTS}

    def alive():
        try:
            server.process.wait(DEADLINE_S)
        except subprocess.TimeoutExpired:
            return True
        return False

    try:
        for entry in entries:
            check_steps(report, entry, known, alive)
    finally:
        server.close()


def on_interface_address(report, entries):
    """An address template for `lo` always yields 127.0.0.1, so this server binds ports that the kernel picks."""
    server = Server(ip=RECORDED_IP)
    try:
        rpc_port = server.start().get("/v1/leader")["Tags"]["rpc_addr"].rpartition(":")[2]
        for entry in entries:
            check_command(report, entry, {"ip": server.ip, "rpc-port-1": rpc_port})
    finally:
        server.close()


def on_three_servers(report, entries):
    cluster = Cluster(servers=3).start()
    try:
        leader = cluster.wait_leader()
        nodes = dict(zip("ABC", [leader, *(n for n in cluster.servers if n is not leader)]))
        known = {role: node.name for role, node in nodes.items()}

        def settle(step):
            if step["argv"][1] == "leave":
                nodes["C"].wait_exit()
                eventually(lambda: nodes["C"].name not in leader.peers(), "the one that left is no peer")

        for entry in entries:
            for step in entry.get("steps", [entry]):
                for role, node in nodes.items():  # Each has an address of its own here.
                    step["argv"] = [a.replace(f"127.0.0.1:<rpc-port-{role}>", node.rpc) for a in step["argv"]]
                    for stream in ("stdout", "stderr"):
                        step[stream] = step[stream].replace(f"127.0.0.1:<rpc-port-{role}>", node.rpc)
            check_steps(report, entry, known, lambda: True, settle)
    finally:
        cluster.close()


def main():
    report = golden.Report("golden command line", DIFFERENCES)

    def take(name):
        return golden.selected(golden.load("cli", name))

    single = take("raft_single")
    templated = [e for e in single if "GetAllInterfaces" in " ".join(e.get("argv", []))]
    single = [e for e in single if e not in templated]
    unreached = take("rpc_errors")
    served = [e for e in unreached if "-port-1>" in " ".join(e["argv"])]
    three = take("raft_three")
    tasks = []
    if three:
        tasks.append(lambda: on_three_servers(report, three))
    if templated:
        tasks.append(lambda: on_interface_address(report, templated))
    if single or served:
        tasks.append(lambda: on_one_server(report, served + single))
    tasks += [lambda e=e: run_agent(report, e) for e in take("agent_start")]
    plain = [e for name in ("help", "unknown", "version", "keygen", "completion") for e in take(name)]
    tasks += [lambda e=e: check_command(report, e) for e in plain + [e for e in unreached if e not in served]]
    return report.run(tasks, is_whole=len(sys.argv) < 2)


if __name__ == "__main__":
    sys.exit(main())
