"""`dkron drill`, and the drills that servers run. test_snapshot.py also gives it each damaged snapshot."""

import json
import pathlib
import shutil

import cases
from backups import back_up, findings, ranges, snapshot, wait_uploaded
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron
from managed import KINDS, ManagedCluster, succeed

CHAINS = pathlib.Path(__file__).parent / "chains"


def failed_steps(*arguments):
    result = run_dkron("drill", *arguments, "--format=json")
    steps = {step["name"]: step["result"] for step in json.loads(result.stdout)["steps"] if not step["passed"]}
    assert result.returncode == (1 if steps else 0), result.stderr
    return steps


def health(server):
    return server.get("/v1/cluster/health")


class Manual(ServerTest):
    def test_a_drill_touches_nothing_and_fails_for_each_damaged_file(self):
        s = self.server()
        location, mark, scratch = back_up(s), s.directory / "mark", s.directory / "scratch"
        s.start().set_job("report", f"touch {mark}", schedule="@every 5h")
        s.set_job("mail", f"touch {mark}", parent_job="report")
        eventually(lambda: ranges(s), "a base")
        s.set_job("held", schedule="@every 1h", missed_runs={"policy": "all", "window": "48h"})
        self.assertEqual(s.call("PUT", "/v1/jobs/held/hold", {"reason": "migration"}).status, 200)
        wait_uploaded(s)
        s.set_job("last")
        s.stop()

        scratch.mkdir()
        before = {file: file.stat().st_mtime_ns for file in location.rglob("*")}
        text = succeed(run_dkron("drill", location, environment={"TMPDIR": str(scratch)}))
        self.assertRegex(text, r"(?s)4 jobs.* 8 virtual runs of 2 jobs.*replayed 1 chain\nRestore proven in .* old")
        self.assertEqual({file: file.stat().st_mtime_ns for file in location.rglob("*")}, before)
        self.assertEqual((mark.exists(), list(scratch.iterdir())), (False, []))

        files = {kind: sorted(location.glob(f"continuous/*/*.{kind}")) for kind in ("base", "segment", "mark")}
        for file in (*files["base"], *files["segment"][-2:], files["mark"][-1]):
            good = file.read_bytes()
            for bad in (good[:-1], good[:30] + bytes([good[30] ^ 1]) + good[31:], files["segment"][0].read_bytes()):
                file.write_bytes(bad)
                self.assertIn(file.name, failed_steps(location)["build"])
            if file.suffix == ".segment":
                self.assertIn(" gap ", succeed(snapshot("list", location)))
            file.unlink()
            self.assertEqual("build" in failed_steps(location), file.suffix != ".mark")
            file.write_bytes(good)
        (location / "dkron-20200101T000000Z-1.snapshot").write_text("damaged")
        self.assertEqual(list(failed_steps(location)), ["history"])
        self.assertIn("no continuous backup and no automatic snapshot", failed_steps(scratch)["build"])

    def test_the_chains_of_all_releases_pass_but_for_their_missing_keys(self):
        for chain in CHAINS.iterdir():
            self.assertEqual(list(failed_steps(chain)), ["secrets"])
        copy = shutil.copytree(CHAINS / "1.1.0", self.server().directory / "chain")
        next(copy.glob("continuous/*/head")).unlink()
        self.assertIn("/head", failed_steps(copy)["build"])


class Managed(ClusterTest):
    cluster_class = ManagedCluster

    def test_an_outdated_kit_fails(self):
        cluster = self.cluster(servers=1)
        s = cluster["server1"]
        s.arguments += ["--drill-interval=1s", "--snapshot-interval=1s"]
        cluster.create(3600)
        config, kit, file = s.config_dir / "dkron.yml", s.config_dir / "recovery-kit", s.directory / "saved"
        self.assertIn("drill-interval: 168h", config.read_text())
        s.cli("job", "disable", "probe")  # It has no node, which would make the status degraded.
        s.cli("recovery-kit", "confirm")
        eventually(lambda: "restore proven " in s.cli("status").replace("no restore", ""), "the leader drills")
        self.assertIn("decrypted 1 secret", succeed(run_dkron("drill", "--config", config)))

        def drill_with_kit():
            s.cli("snapshot", "save", file)
            return failed_steps(file, "--recovery-kit", kit)

        for kind in KINDS:
            self.assertEqual(drill_with_kit(), {})
            s.cli("rotate", kind)
            self.assertIn("outdated", eventually(drill_with_kit, "the backup has the rotation")["secrets"])
            kit = s.directory / kind
            succeed(run_dkron("recovery-kit", "save", kit, "--config", config))
        eventually(lambda: "drill_failed" in findings(s), "the confirmed kit is outdated")
        s.cli("recovery-kit", "confirm", kit)
        eventually(lambda: "drill_failed" not in findings(s), "the next drill passes")


class Scheduled(ClusterTest):
    def test_a_follower_drills_and_every_server_shows_the_result(self):
        cluster = self.cluster(arguments=["--enable-prometheus"])
        location = back_up(cluster, *cluster.servers)
        leader = cluster.start().wait_leader()
        follower = cluster.followers()[0]
        follower.kill()
        follower.arguments.append("--drill-interval=2s")
        follower.start()
        self.assertEqual(eventually(lambda: health(leader).get("last_passed_drill"), "a drill")["node"], follower.name)
        status = run_dkron("status", "--api-addr", leader.address).stdout
        self.assertRegex(status, r"restore proven (now|\S+ ago), in \S+s\n")
        eventually(lambda: "\ndkron_drill_age_seconds -1" not in leader.call("GET", "/metrics").text, "the metric")

        min(location.glob("continuous/*/*.base")).write_text("damaged")
        eventually(lambda: "drill_failed" in findings(leader), "the finding")
        self.assertEqual(health(leader)["status"], "degraded")
        follower.wait_log(r"failed drill.*\.base")

    @cases.takes(30)
    def test_drills_that_cannot_be_recorded_are_overdue(self):
        cluster = self.cluster(servers=2, arguments=["--drill-interval=1s", "--snapshot-interval=1h"]).start()
        cluster["server2"].kill()
        eventually(lambda: "drill_overdue" in findings(cluster["server1"]), "the finding")


if __name__ == "__main__":
    cases.main()
