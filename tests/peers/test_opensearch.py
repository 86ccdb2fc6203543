"""The elasticsearch processor against a real OpenSearch."""

import os
import pathlib
import shutil
import subprocess

import cases
from harness import ServerTest, eventually, http

HOME = pathlib.Path(os.environ["DKRON_PEERS"]) / "opensearch/libexec/opensearch"
START_DEADLINE_S = 180


class OpenSearch(ServerTest):
    def start_opensearch(self, ip, directory):
        """Returns its process and its URL."""
        shutil.copytree(HOME / "config", directory / "config")
        (directory / "config/jvm.options").write_text("-Xms256m\n-Xmx256m\n-XX:TieredStopAtLevel=1\n")
        java = pathlib.Path(shutil.which("java")).resolve().parents[1]
        # It refuses to run as root.
        prefix = ["unshare", "--map-user=1000", "--map-group=1000"] if os.geteuid() == 0 else []
        log = directory / "opensearch.log"
        process = self.enterContext(subprocess.Popen(
            [*prefix, HOME / "bin/opensearch", "-Ediscovery.type=single-node", f"-Enetwork.host={ip}",
             "-Ehttp.port=9200", "-Ecluster.routing.allocation.disk.threshold_enabled=false",
             f"-Epath.data={directory}/data", f"-Epath.logs={directory}/logs"],
            env={**os.environ, "OPENSEARCH_JAVA_HOME": str(java), "OPENSEARCH_PATH_CONF": str(directory / "config"),
                 "OPENSEARCH_TMPDIR": str(directory)},
            stdout=self.enterContext(log.open("w")), stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        url = f"http://{ip}:9200"

        def is_ready():
            self.assertIsNone(process.poll(), log.read_text())
            try:
                return http("GET", url + "/_cluster/health").status == 200
            except OSError:
                return False

        eventually(is_ready, "OpenSearch is ready", START_DEADLINE_S)
        return process, url

    def test_every_attempt_is_a_document_and_a_refused_output_is_kept(self):
        s = self.server().start()
        process, url = self.start_opensearch(s.ip, s.directory / "opensearch")

        def run(name, command, index, **members):
            s.set_job(name, executor_config={"command": command, "shell": "true"}, **members,
                      processors={"elasticsearch": {"url": url, "index": index}})
            s.run(name)
            return s.executions(name)[0]["output"]

        def documents(count):
            http("POST", url + "/runs/_refresh")
            hits = http("GET", url + "/runs/_search?sort=attempt").json.get("hits", {}).get("hits", [])
            return len(hits) == count and [hit["_source"] for hit in hits]

        run("twice", r"printf 'a\000\377\042'; exit 1", "runs", retries=1)
        stored = eventually(lambda: documents(2), "both attempts are stored")
        self.assertEqual([(d["job_name"], d["attempt"], d["success"], d["output"]) for d in stored],
                         [("twice", attempt, False, 'exit status 1\na\0\ufffd"') for attempt in (1, 2)])
        fields = http("GET", url + "/runs/_mapping").json["runs"]["mappings"]["properties"]
        self.assertEqual((fields["@timestamp"]["type"], fields["group"]["type"]), ("date", "long"))

        self.assertEqual(http("PUT", url + "/strict", {"mappings": {"dynamic": "strict"}},
                              {"Content-Type": "application/json"}).status, 200)
        self.assertEqual(run("refused", "echo kept", "strict"), "kept\n")
        s.wait_log("A processor failed.*status 400.*strict_dynamic_mapping")
        process.kill()
        process.wait()
        self.assertEqual(run("absent", "echo kept", "runs"), "kept\n")
        s.wait_log("A processor failed.*connection refused")


if __name__ == "__main__":
    cases.main()
