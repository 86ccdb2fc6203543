"""Recoveries that are killed at one system call after the other, and then done again: same state, nothing lost.

strace ends the process when one of its threads makes its nth call that changes the disk. A run of --rounds draws the places at random (SEED=n
repeats them); --all takes every one.
"""

import argparse
import json
import os
import random
import shutil
import signal
import subprocess
import tempfile
import unittest

import cases
from cluster import Cluster
from harness import BINARY, SEED, eventually, run_dkron, sized
from sanitizers import NO_LEAK_CHECK

ROUNDS = sized(2, 6)
ALL = False
CHANGES = "rename,renameat,renameat2,unlink,unlinkat,rmdir,mkdir,mkdirat,link,linkat,write,pwrite64,pwritev,pwritev2," \
          "ftruncate,fallocate,fsync,fdatasync,io_submit"


def kill_at(call):
    """The beginning of a command that is killed at its `call`th change of the disk. -D: it stays our child."""
    return ["strace", "-D", "-f", "-qq", "-o", os.devnull, "-E", NO_LEAK_CHECK, "-e", f"trace={CHANGES}",
            "-e", f"inject={CHANGES}:signal=KILL:when={call}"]


def killed_at(call, *arguments):
    """Runs dkron until the `call`th change of the disk; whether it came so far."""
    result = subprocess.run([*kill_at(call), BINARY, *arguments], capture_output=True, timeout=60)
    return result.returncode == -signal.SIGKILL


class Killed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        """What the followers of three have when all are killed."""
        cls.cluster = Cluster(servers=3)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start()
        leader = cls.cluster.wait_leader()
        cls.jobs = [f"job{i}" for i in range(20)]
        for name in cls.jobs:
            leader.set_job(name)
        cls.survivors = cls.cluster.followers()
        for node in cls.survivors:
            eventually(lambda: node.call("GET", f"/v1/jobs/{cls.jobs[-1]}").status == 200, "it has all jobs")
        for node in cls.cluster.servers:
            node.kill()
        for node in cls.survivors:
            os.rename(node.directory / "data", node.directory / "left")
        cls.survivor = cls.survivors[0]
        print(f"SEED={SEED}")

    def places(self, run):
        """The numbers of system calls at which `run` is killed, up to its end."""
        if ALL:
            yield from range(1, 100_000)
            return
        last = 1
        while run(last):
            last *= 2
        low, last = last // 2, last
        while low + 1 < last:
            middle = (low + last) // 2
            low, last = (middle, last) if run(middle) else (low, middle)
        print(f"{last} changes of the disk")
        chance = random.Random(SEED)
        yield from (chance.randrange(1, last) for _ in range(ROUNDS))
        yield last

    def fresh_copy(self, node):
        data = node.directory / "data"
        shutil.rmtree(data, ignore_errors=True)
        shutil.copytree(node.directory / "left", data)
        return data

    def started_until(self, node, call, done):
        """Starts a server until the `call`th change of the disk; whether it came so far before `done` stood in its log."""
        node.prefix = kill_at(call)
        node.launch()
        node.prefix = []
        try:
            node.wait_log(done, 60)
        except AssertionError:
            self.assertEqual(node.wait_exit(), -signal.SIGKILL, node.log())
            return True
        node.kill()
        return False

    def kill_starts(self, node, done, then):
        """Starts it with a kill at one change after the other until it is `done`, or at some by chance, and `then`."""
        chance = random.Random(SEED + 1)
        for call in range(1, 100_000) if ALL else [chance.randrange(1, 200) for _ in range(ROUNDS // 2)]:
            with self.subTest(call=call):
                was_killed = self.started_until(node, call, done)
                then()
                if ALL and not was_killed:
                    break

    def check(self, data, call):
        found = json.loads(run_dkron("recover", "inspect", "--data-dir", str(data), "--format", "json").stdout)
        self.assertTrue(found["usable"], (call, found))
        self.assertEqual(found["jobs"], len(self.jobs), call)
        self.assertEqual([s["id"] for s in found["servers"]], [self.survivor.name], call)
        self.assertNotEqual(found["recovery_epoch"], "0", call)

    def leads(self):
        self.survivor.start()
        self.survivor.wait_log(r"cluster leadership acquired")
        self.assertEqual(sorted(j["name"] for j in self.survivor.get("/v1/jobs")), sorted(self.jobs))
        self.survivor.set_job("new")
        self.survivor.kill()

    def test_apply(self):
        with tempfile.TemporaryDirectory() as directory:
            plan = f"{directory}/plan.json"
            made = run_dkron("recover", "plan", str(self.survivor.directory / "left"), "--out", plan)
            self.assertEqual(made.returncode, 0, made.stderr)

            def run(call):
                data = self.fresh_copy(self.survivor)
                return killed_at(call, "recover", "apply", "--plan", plan, "--data-dir", str(data))

            for count, call in enumerate(self.places(run)):
                was_killed = run(call)
                data = self.survivor.directory / "data"
                again = run_dkron("recover", "apply", "--plan", plan, "--data-dir", str(data))
                if again.returncode != 0:  # It was decided before the kill.
                    self.assertRegex(again.stderr, "was completed instead|the plan was already applied", call)
                self.check(data, call)
                if count % 4 == 0 or not was_killed:
                    self.leads()
                if not was_killed:
                    break

    def write_peers(self, nodes):
        for node in nodes:
            data = self.fresh_copy(node)
            (data / "raft/peers.json").write_text(json.dumps([{"id": n.name, "address": n.rpc} for n in nodes]))

    def test_start_with_peers_json(self):
        """The start of a server does more than the recovery, and is killed there as well."""
        def then():
            self.leads()
            self.check(self.survivor.directory / "data", "start")
            self.write_peers([self.survivor])

        self.write_peers([self.survivor])
        self.kill_starts(self.survivor, r"cluster leadership acquired", then)

    def test_start_of_several_with_peers_json(self):
        """One is killed while they decide who goes on: one history comes of it, with everything."""
        killed, other = self.survivors

        def begin():
            self.write_peers(self.survivors)
            other.start()

        def then():
            killed.start()
            leader = self.cluster.wait_leader(self.survivors)
            self.cluster.wait_voters({n.name for n in self.survivors})
            leader.set_job("new")
            for node in self.survivors:
                jobs = sorted(j["name"] for j in node.get("/v1/jobs?consistent=true"))
                self.assertEqual(jobs, sorted([*self.jobs, "new"]))
            for node in self.survivors:
                node.kill()
            begin()

        begin()
        self.kill_starts(killed, r"deleted peers.json file after successful recovery", then)
        other.kill()


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=ROUNDS)
    parser.add_argument("--all", action="store_true")
    options, rest = parser.parse_known_args()
    ROUNDS, ALL = options.rounds, options.all
    cases.main(rest)
