"""The alert rules and the dashboard of deploy/monitoring, with promtool and a real Prometheus."""

import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest
import urllib.parse

import alert_cases
import cases
from cluster import ClusterTest
from harness import ROOT, eventually, http
from credentials import Authority

RULES = ROOT / "deploy/monitoring/alerts.yml"
DASHBOARD = ROOT / "deploy/monitoring/dashboard.json"
MANUAL = ROOT / "docs/operations/prometheus.md"
ALERT_TABLE = ROOT / "docs/reference/alert-rules.md"
ALERTS = dict(re.findall(r"- alert: (\w+).*?runbook: (\S+)", RULES.read_text(), re.DOTALL))
VARIABLES = {"$job": "dkron", "$namespace": ".*", "$__rate_interval": "1m"}


def dashboard_queries():
    """(title, PromQL) for each query of a panel or a variable, with the variables filled in as Grafana does."""
    dashboard = json.loads(DASHBOARD.read_text())
    queries = [(panel["title"], target["expr"]) for panel in dashboard["panels"] for target in panel.get("targets", [])]
    queries += [(variable["name"], re.sub(r"label_values\((.*), (\w+)\)", r'\1 and {\2=~".+"}', variable["query"]))
                for variable in dashboard["templating"]["list"] if variable["type"] == "query"]
    return [(title, re.sub(r"\$\w+", lambda name: VARIABLES[name[0]], query)) for title, query in queries]


class Rules(unittest.TestCase):
    def promtool(self, arguments, text):
        """Runs it on a file that holds `text` and is next to the rules."""
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(RULES, directory)
        (directory / "input.yml").write_text(text)
        result = subprocess.run(["promtool", *arguments, directory / "input.yml"], capture_output=True, text=True)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        return result.stdout

    def test_each_alert_fires_when_it_should_and_only_then(self):
        tested = {alert for _, firing in alert_cases.CASES.values() for alerts in firing.values() for alert in alerts}
        self.assertEqual(tested, set(ALERTS))
        tests = {"rule_files": [RULES.name], "tests": list(alert_cases.promtool_tests())}
        self.promtool(["test", "rules"], json.dumps(tests))

    def test_the_configuration_in_the_manual_loads_the_rules(self):
        example = re.search(r"```yaml\n(rule_files.*?)```", MANUAL.read_text(), re.DOTALL)[1]
        self.assertIn(f"{len(ALERTS)} rules found", self.promtool(["check", "config"], example))

    def test_the_manual_links_each_alert_to_its_runbook(self):
        rows = re.findall(r"^\| \[`(\w+)`\]\((.*?)\)", ALERT_TABLE.read_text(), re.MULTILINE)
        self.assertEqual([(alert, (ALERT_TABLE.parent / link).resolve()) for alert, link in rows],
                         [(alert, ROOT / link) for alert, link in ALERTS.items()])


class Prometheus(ClusterTest):
    def start_prometheus(self, cluster):
        address = f"{cluster.servers[0].ip}:9090"
        self.url = f"http://{address}/api/v1"
        targets = {"targets": [f"{server.ip}:8080" for server in cluster.servers], "labels": {"namespace": "batch"}}
        config = cluster.directory / "prometheus.json"
        config.write_text(json.dumps({"global": {"scrape_interval": "500ms", "evaluation_interval": "1s"},
                                      "rule_files": [str(RULES)],
                                      "scrape_configs": [{"job_name": "dkron", "static_configs": [targets]}]}))
        log = cluster.directory / "prometheus.log"
        process = self.enterContext(subprocess.Popen(
            ["prometheus", f"--config.file={config}", f"--web.listen-address={address}",
             f"--storage.tsdb.path={cluster.directory}/prometheus"], stderr=self.enterContext(log.open("w"))))
        self.addCleanup(process.kill)

        def is_ready():
            self.assertIsNone(process.poll(), log.read_text())
            try:
                return http("GET", f"http://{address}/-/ready").status == 200
            except OSError:
                return False
        eventually(is_ready, "Prometheus is ready")

    def query(self, expression):
        """The values that are numbers."""
        response = http("GET", f"{self.url}/query?" + urllib.parse.urlencode({"query": expression}))
        self.assertEqual(response.status, 200, f"{expression}: {response.text}")
        return [float(one["value"][1]) for one in response.json["data"]["result"] if one["value"][1] != "NaN"]

    def wait_alerts(self, expected):
        """The disk of the machine that runs the test may be low."""
        def firing():
            alerts = http("GET", f"{self.url}/alerts").json["data"]["alerts"]
            return {alert["labels"]["alertname"]: alert["annotations"]["summary"] for alert in alerts
                    if alert["state"] == "firing" and "Disk" not in alert["labels"]["alertname"]}
        eventually(lambda: firing().keys() == expected, f"exactly {expected} fire")
        return firing()

    def test_the_dashboard_and_the_rules_find_the_metrics_of_a_cluster(self):
        cluster = self.cluster(servers=3, arguments=["--enable-prometheus", "--disable-http-tls",
                                                     "--snapshot-interval=1h", "--snapshot-continuous"])
        cluster.add("west1", True, arguments=["--region=west", "--federation-mode=passive"])
        authority = Authority(cluster.directory / "ca", "monitored")  # It expires in two days.
        for server in cluster.servers:
            certificate, key = authority.issue(server.name, server.ip)
            server.arguments += [f"--cert-file={certificate}", f"--key-file={key}",
                                 f"--trusted-ca-file={authority.certificate}"]
            server.launch()
        self.start_prometheus(cluster)
        for server in cluster.servers:
            server.wait_up()
        leader = cluster.wait_leader()
        eventually(lambda: leader.call("PUT", "/v1/pools/db", {"max_running": 1}).status < 300, "a pool")
        leader.set_job("succeeds", schedule="@every 1s")
        leader.set_job("fails", "false", schedule="@every 1s", processors={"slack": {"team": "none"}})
        leader.set_job("misses", schedule="@every 1s", tags={"no": "such node"})

        for title, expression in dashboard_queries():
            eventually(lambda expression=expression: self.query(expression), f"data for {title}: {expression}")
        for name in set(re.findall(r"\b(?:dkron|process)_\w+", RULES.read_text())):
            eventually(lambda name=name: self.query(name), f"the metric {name} of the rules")
        summaries = self.wait_alerts({"DkronJobFailing", "DkronRunsMissed", "DkronCertificateExpiring",
                                      "DkronCertificateExpiryImminent", "DkronProcessorFailing"})
        self.assertEqual(summaries["DkronRunsMissed"], "Scheduled runs were not launched: no target.")

        self.assertEqual(self.query("max(dkron_snapshot_interval_seconds)"), [3600])
        self.assertEqual(self.query("max(dkron_disk_size_bytes)"), [shutil.disk_usage(cluster.directory).total])
        self.assertEqual(self.query("dkron_disk_free_bytes > dkron_disk_size_bytes"), [])
        days_left = f'(dkron_certificate_expiry_time_seconds{{instance="{leader.ip}:8080"}} - {time.time()}) / 86400'
        eventually(lambda: self.query(f"round({days_left})") == [1], "the certificate has one day left")
        authority.issue(leader.name, leader.ip, days=30)
        leader.signal(signal.SIGHUP)
        eventually(lambda: self.query(f"round({days_left})") == [2], "after the reload, the CA expires first")


if __name__ == "__main__":
    cases.main()
