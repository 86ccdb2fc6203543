"""The outage drills that were recorded from the original, replayed: same outcome, same documented log lines.

An entry of tests/golden/recovery is a list of steps. What was done is done again; commands, requests and files are
compared by what they mean: exit status, rows of tables as cells, names of jobs. Where we differ on purpose, a line of
DIFFERENCES says why.
"""

import json
import re
import shutil

import cases
from cluster import ClusterTest
from harness import ROOT, eventually

GOLDEN = ROOT / "tests/golden/recovery"
# Lines that operators look for; they must come up in the node's log by the end of the entry.
DOCUMENTED = ("found peers.json file, recovering Raft configuration...",
              "deleted peers.json file after successful recovery", "dkron: cluster leadership acquired",
              "agent: Starting scheduler", "removed Raft peer", "agent: Raft layer failed to start")
FORWARDED = "any server passes the command on to the leader, so it would be carried out"
WAITS = "several voters decide together, so the file stays until all of them are there"
DIFFERENCES = {
    ("hangs.own_node_missing", "*"): "refused with the reason instead of a server that never leads",
    ("hangs.two_listed_one_alive", "file_still_there"): WAITS,
    ("hangs.two_listed_one_alive", DOCUMENTED[1]): WAITS,
    ("three.two_lost.peers_json_two_survivors", "peers_json_still_there"): WAITS,
    ("accepted.wrong_address_single", "list-peers"): "it shows where the server answers, not what the file says",
    ("accepted.single_debug_log", "*"): "the lines of the original's library",
    ("three.killed_and_removed", "<B>"): FORWARDED,
    ("single.damaged_store_file", "*"): "there is no raft.db; damaged logs are tried in test_damage.py",
}
STATUS = {500: 503}  # Without a leader the original answers 500.


class Replay:
    """One entry on a cluster of its own."""

    def __init__(self, test, entry):
        self.test = test
        self.name = entry["name"]
        self.steps = entry["steps"]
        self.is_three = self.name.startswith("three.")
        self.expected_lines = set()
        self.cluster = test.cluster(servers=3 if self.is_three else 0)
        if not self.is_three:
            self.only = "node2" if self.name.startswith("empty_directory.") else "node1"
            self.nodes = {self.only: self.cluster.add(self.only, True, 1)}

    def differs(self, what):
        return (self.name, what) in DIFFERENCES or (self.name, "*") in DIFFERENCES

    def run(self):
        if self.is_three:
            self.cluster.start()
            leader = self.cluster.wait_leader()
            others = self.cluster.followers()
            self.nodes = {"<A>": leader, "<B>": others[0], "<C>": others[1]}
        elif self.name.startswith(("accepted.", "hangs.", "single.")) and "first start" not in self.steps[0].values():
            self.give_state()
        for step in self.steps:
            with self.test.subTest(entry=self.name, step={k: v for k, v in step.items() if k not in ("log", "body")}):
                self.step(step)
        self.check_lines()

    def give_state(self):
        """The recorded server had one job, and was stopped."""
        node = self.nodes["node1"]
        node.start()
        self.cluster.wait_leader()
        node.set_job("a")
        if "argv" not in self.steps[0]:
            node.kill()

    # -- steps

    def step(self, step):
        if "peers_json" in step:
            self.start_with_file(self.only, self.text(step["peers_json"]), step)
        elif "argv" in step:
            self.command(step)
        elif "request" in step:
            self.request(step)
        elif "do" in step:
            self.do(step)
        else:  # A start whose entry says what lies in the directory.
            self.start_with_file("node2", json.dumps([{"id": "node2", "address": "127.0.0.1:1"}]), step)

    def do(self, step):
        what = step["do"]
        roles = re.findall(r"<[ABC]>|node4", what)
        if match := re.fullmatch(r"signal (\d+)", what):
            node = self.nodes["node1"]
            node.signal(int(match.group(1)))
            self.test.assertEqual(node.wait_exit(40), step["exit_code"])
        elif what.startswith("kill"):
            self.run_what_was_run()
            for role in roles:
                self.nodes[role].kill()
            self.wait_what_is_left()
        elif what.startswith("terminate"):
            self.test.assertEqual(self.nodes[roles[0]].stop(), step["exit_code"])
        elif what.endswith("with peers.json"):
            survivors = ["<B>", "<C>"] if "two_survivors" in self.name else ["<B>"]
            file = json.dumps([{"id": self.nodes[r].name, "address": self.nodes[r].rpc} for r in survivors])
            self.start_with_file(roles[0], file, step)
        elif what == "a new empty server node4 joins; waits to be added":
            self.nodes["node4"] = self.cluster.add("node4", True, 0)
            self.nodes["node4"].start()
            self.cluster.wait_voters({self.nodes["<B>"].name, "node4"})
        elif what.startswith("log of"):
            self.expect_lines(roles[0] if roles else None, step)
        else:
            self.start(roles[0] if roles else self.only, what, step)

    def start(self, role, what, step):
        node = self.nodes[role]
        if what.endswith("with empty directory"):
            shutil.rmtree(node.directory / "data")
        if what.endswith("with expect 3"):
            node.expect = 3
        node.launch()
        if "exit_code" in step:
            self.test.assertEqual(node.wait_exit(), step["exit_code"])
        else:
            node.wait_up()
            self.cluster.wait_leader()
        self.expect_lines(role, step)

    def start_with_file(self, role, text, step):
        node = self.nodes[role]
        file = node.directory / "data/raft/peers.json"
        if not self.name.startswith("empty_directory.") or "do" not in step:
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(text)
        node.launch()
        if "exit_code" in step:
            self.test.assertEqual(node.wait_exit(), step["exit_code"])
        else:
            node.wait_up()
        if step.get("leader"):
            self.cluster.wait_leader([n for n in self.cluster.servers if n.is_running()])
        elif "leader" in step:
            self.test.assertEqual(node.leader(), "")
        for key in ("file_still_there", "peers_json_still_there"):
            if key in step and not self.differs(key):
                self.test.assertEqual(file.exists(), step[key])
        self.expect_lines(role, step)

    def expect_lines(self, role, step):
        """Who leads is chance, so its lines are looked for everywhere."""
        for line in step.get("log", ()):
            for documented in DOCUMENTED:
                if documented in line:
                    everywhere = self.is_three and "peers.json" not in documented
                    self.expected_lines.add((None if everywhere else role, documented))

    def check_lines(self):
        for role, line in self.expected_lines:
            nodes = [self.nodes[role]] if role else [n for n in self.cluster.servers if n.is_running()]
            if not self.differs(line):
                eventually(lambda: any(line in logged for n in nodes for logged in n.lines), f"{line} of {role}")

    def run_what_was_run(self):
        """The recorded clusters had a finished run of the job a; not every entry says how."""
        requests = [step.get("request", "") for step in self.steps]
        if "GET /v1/jobs/a/executions" in requests and "POST /v1/jobs/a/run" not in requests:
            self.nodes["<A>"].run("a")
            for node in self.cluster.servers:
                node.wait_finished("a")

    def wait_what_is_left(self):
        running = [n for n in self.cluster.servers if n.is_running()]
        if 2 * len(running) > len(self.cluster.servers):
            leader = self.cluster.wait_leader(running)
            dead = {n.name for n in self.cluster.servers} - {n.name for n in running}
            eventually(lambda: all(leader.members()[name]["Status"] == 4 for name in dead), "the dead are failed")
            if self.nodes["<A>"] not in running:  # The recorded names say who leads from then on.
                other = next(n for n in running if n is not leader)
                self.nodes.update({"<B>": leader, "<C>": other})
        else:
            running[0].wait_log("no leader: ")

    # -- comparing

    def text(self, recorded):
        """With the nodes' names and addresses for the placeholders."""
        for role, node in self.nodes.items():
            port = role.strip("<>").removeprefix("node")
            recorded = recorded.replace(f"127.0.0.1:<rpc-port-{port}>", node.rpc).replace(role, node.name)
        return recorded

    def command(self, step):
        _, group, command, _, address, *arguments = map(self.text, step["argv"])
        role, node = next((r, n) for r, n in self.nodes.items() if n.rpc == address)
        if command != "list-peers":
            if not self.differs(role):
                result = node.dkron(group, command, *arguments)
                self.test.assertEqual(result.returncode, step["exit_code"], result.stderr)
        elif not self.differs(command):
            rows = self.rows(self.text(step["stdout"]))
            eventually(lambda: self.rows(node.dkron(group, command).stdout) == rows, f"peers like {rows}")

    @staticmethod
    def rows(table):
        """The cells but for the state: who leads is chance, and dead leaders are shown as such for a while."""
        return sorted([*row[:3], *row[4:]] for row in (re.split(r"  +", line.rstrip()) for line in table.splitlines()))

    def request(self, step):
        node = self.nodes[step["node"]]
        method, path = step["request"].split(" ")
        status = STATUS.get(step["status"], step["status"])
        names = re.compile(r'"(?:job_)?name":"([^"]*)"')
        recorded = names.findall(self.text(step["body"])) if status == step["status"] else None

        def is_alike():
            answer = node.call(method, self.text(path), step.get("request_body"), timeout=30)
            return answer.status == status and (recorded is None or names.findall(answer.text) == recorded)
        # What a follower shows may be some milliseconds old.
        if method == "GET":
            eventually(is_alike, f"{status} and {recorded}")
        else:
            self.test.assertTrue(is_alike())


class Drills(ClusterTest):
    def replay(self, file):
        entries = json.loads((GOLDEN / f"{file}.json").read_text())["entries"]
        replayed = 0
        for entry in entries:
            if (entry["name"], "*") in DIFFERENCES:
                continue
            Replay(self, entry).run()
            replayed += 1
        print(f"{file}: {replayed} of {len(entries)} replayed")
        self.assertGreater(replayed, 0)


for name in ("one_of_three", "peers_json_accepted", "peers_json_empty_directory", "quorum_lost", "remove_peer",
             "single_restart"):
    setattr(Drills, f"test_{name}", lambda self, name=name: self.replay(name))

if __name__ == "__main__":
    cases.main()
