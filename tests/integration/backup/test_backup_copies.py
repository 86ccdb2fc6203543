"""Copies of a cluster that use its backup location: a rehearsed recovery, a clone and a restored snapshot."""

import json
import pathlib
import shutil

import cases
from backups import back_up, build, findings, jobs_in, ranges, snapshot, wait_uploaded
from harness import ServerTest, eventually, run_dkron
from managed import succeed

# The directories `data` and `backup` of a server that was stopped at cluster version 9, with the job "old".
FORMAT_1_SERVER = pathlib.Path(__file__).parent / "testdata/format-1-server.tar.gz"
SNAPSHOTS = ["--snapshot-interval=1s", "--snapshot-keep=2"]


def contents(location):
    return {file: file.read_bytes() for file in location.rglob("*.*") if file.is_file()}


def wait_snapshots(server, count):
    eventually(lambda: sum("Saved and verified" in line for line in server.lines) >= count, f"{count} snapshots")


class Copies(ServerTest):
    def stopped_production(self, *arguments):
        """Returns a server that has a backup, and a copy of it."""
        production = self.server(arguments=arguments)
        self.location = back_up(production)
        production.start().set_job("old")
        eventually(lambda: ranges(production), "a base")
        production.stop()
        copy = self.server(arguments=production.arguments)
        shutil.copytree(production.directory / "data", copy.directory / "data",
                        ignore=shutil.ignore_patterns("runs", "members.snapshot"))
        return production, copy

    def run_copy(self, copy):
        copy.start().set_job("of-copy")
        eventually(lambda: ranges(copy), "the copy has a backup")

    def check_choice(self, production, jobs):
        wait_uploaded(production)
        health = production.get("/v1/cluster/health")
        self.assertEqual(health["status"], "degraded")
        self.assertIn("backup_second_writer", findings(production))
        own = health["backup"]["timeline"]
        refused = snapshot("build", self.location, production.directory / "file")
        self.assertEqual(refused.returncode, 1)
        offered = {line.split()[0] for line in refused.stderr.splitlines() if line.startswith("  ")}
        (other,) = offered - {own}
        self.assertEqual(jobs_in(build(self.location, "--timeline", own)), jobs)
        self.assertEqual(jobs_in(build(self.location, "--timeline", other)), {"old", "of-copy"})
        succeed(snapshot("verify", self.location))
        return other

    def test_a_rehearsed_recovery_is_never_taken_for_production(self):
        production, copy = self.stopped_production()
        production.start()
        eventually(lambda: ranges(production), "production continues its backup")
        peers = [{"id": copy.name, "address": f"{copy.ip}:6868"}]
        (copy.directory / "data/raft/peers.json").write_text(json.dumps(peers))
        copy.arguments.append("--rpc-port=6868")
        self.run_copy(copy)
        copy.stop()
        # Production is idle, and has uploaded nothing since the rehearsal began.
        self.assertIn("overlap in time", snapshot("build", self.location, copy.directory / "file").stderr)
        production.set_job("new")
        self.check_choice(production, {"old", "new"})

    def test_a_clone_changes_no_file_even_while_production_is_down(self):
        production, copy = self.stopped_production(*SNAPSHOTS)
        before = contents(self.location)
        self.run_copy(copy)
        wait_snapshots(copy, 4)
        copy.stop()
        after = contents(self.location)
        self.assertEqual([file for file in before if after.get(file) != before[file]], [])
        production.start().set_job("new")
        other = self.check_choice(production, {"old", "new"})
        self.assertEqual([file for file in after.keys() - before.keys() if not file.exists()], [])
        self.assertRegex(succeed(snapshot("list", self.location)), rf"\.snapshot .* {copy.ip}:\d+ from a copied")
        mixed = production.directory / "snapshots"
        mixed.mkdir()
        succeed(snapshot("save", mixed / "dkron-20200101T000000Z-1.snapshot", "--api-addr", production.address))
        shutil.copy(max(file for file in after if file.suffix == ".snapshot"), mixed)
        self.assertIn("a cluster and its copy", run_dkron("drill", mixed).stdout)

        for file in [*self.location.rglob(f"*{other.split('-')[-1]}*"), *after.keys() - before.keys()]:
            file.unlink(missing_ok=True)
        eventually(lambda: production.get("/v1/cluster/health")["status"] == "healthy", "the finding ends")
        self.assertEqual(jobs_in(build(self.location)), {"old", "new"})

    def test_a_restored_copy_deletes_only_its_own_snapshots(self):
        production = self.server(arguments=SNAPSHOTS)
        location = production.directory / "backup"
        production.arguments.append(f"--snapshot-dir={location}")
        wait_snapshots(production.start(), 3)
        production.stop()
        own = set(location.glob("*.snapshot"))
        copy = self.server(arguments=production.arguments)
        succeed(snapshot("restore", max(own), "--as-new-cluster", "--disable-jobs", "--node-name", copy.name,
                         "--data-dir", copy.directory / "data"))
        wait_snapshots(copy.start(), 4)
        self.assertLess(own, set(location.glob("*.snapshot")))
        self.assertNotIn("backup_second_writer", findings(copy))
        production.start()
        eventually(lambda: "backup_second_writer" in findings(production), "the finding")
        eventually(lambda: not any(file.exists() for file in own), "production deletes its own")
        eventually(lambda: len(list(location.glob("*.snapshot"))) == 4, "each keeps two")

    def test_a_chain_of_format_1_is_continued_after_the_upgrade(self):
        server = self.server()
        location = back_up(server)
        shutil.unpack_archive(FORMAT_1_SERVER, server.directory)
        (old,) = location.glob("continuous/*/*.base")
        base_index = int(old.name.split("-")[1])
        before = contents(location)
        self.assertEqual(len(list(location.glob("continuous/*/head"))), 1)
        server.start().set_job("new")
        (whole,) = wait_uploaded(server)
        self.assertEqual((whole["first_index"], whole["checked"]), (base_index, True))
        self.assertEqual(server.get("/v1/cluster/health")["status"], "healthy")
        self.assertLess(before.items(), contents(location).items())
        self.assertEqual(jobs_in(build(location, "--until", base_index)), {"old"})
        self.assertEqual(jobs_in(build(location)), {"old", "new"})


if __name__ == "__main__":
    cases.main()
