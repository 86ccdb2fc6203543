"""The original's metrics after the same work: /metrics, /debug/vars, StatsD: test_golden_metrics.py [PART OF A NAME]."""

import gzip
import re
import signal
import socket
import sys
import threading

import golden
import golden_grpc
from cluster import Cluster
from golden import Difference, named
from harness import Server, eventually
from metrics_text import parse_prometheus

RUNTIME = re.compile(r"^(go|process)_|^dkron\.?_?(<hostname>)?.?runtime.*(gc|malloc|free_count|heap_objects)")


def without_host(expected):
    expected["name"] = expected["name"].replace("<hostname>_", "")
    expected["help"] = None
    expected["series"] = [{**s, "sample": s["sample"].replace("<hostname>_", "")} for s in expected.get("series", [])]


def without_deleted(expected):
    expected["series"] = [s for s in expected["series"] if '"multi"' not in s["sample"]]


def without_parent(expected):
    expected["series"] = [s for s in expected["series"] if '"ok"' not in s["sample"]]


def is_absent(expected):
    expected["is_absent"] = True


DIFFERENCES = [
    Difference("gauges have no host name in Prometheus, which has the instance label (spec metrics 1.2)",
               lambda e: "<hostname>" in e["name"] and e["file"].startswith("prometheus") and not RUNTIME.match(e["name"]),
               without_host),
    Difference("series of deleted jobs are removed (spec metrics 12)",
               lambda e: e["file"] in ("prometheus_after_mixed_workload", "prometheus_three_servers_leader") and
               any('="multi"' in s["sample"] for s in e.get("series", [])), without_deleted),
    Difference("a job stays in the schedule when it becomes a parent",
               lambda e: e["name"] == "dkron_scheduler_job_delete" and e.get("series"), without_parent),
    Difference("series of deleted jobs are removed (spec metrics 12): they are not sent either",
               named("statsd_statsd", "dkron.scheduler.job_delete.multi:<n>|c"), is_absent),
    Difference("a job stays in the schedule when it becomes a parent: nothing is sent",
               named("statsd_statsd", "dkron.scheduler.job_delete.ok:<n>|c"), is_absent),
]


def compare_family(families):
    def compare(expected):
        family = families.get(expected["name"])
        if family is None:
            return ["the family is missing"]
        problems = [f"{key} is {family[key]!r}, not {expected[key]!r}" for key in ("type", "help")
                    if expected.get(key) and family[key] != expected[key]]
        return problems + [f"no sample {s['sample']}" for s in expected.get("series", [])
                           if s["sample"] not in family["samples"]]
    return compare


def settle(server, name, count):
    return server.wait_finished(name, count)


def work(server):
    """The recorded workload; see the README of the recordings."""
    server.set_job("ok", "sleep 0.4")  # Starts are recorded of runs that last.
    server.set_job("kid", parent_job="ok", schedule="")
    server.set_job("bad", "false", retries=1)
    server.set_job("multi")
    server.set_job("dis", disabled=True)
    server.set_job("sched", schedule="@every 1s")
    server.set_job("fb", schedule="@every 1s", concurrency="forbid")
    for name in ("ok", "ok", "bad", "multi"):
        server.run(name)
    settle(server, "kid", 2)
    settle(server, "bad", 2)
    server.get("/v1/busy")
    settle(server, "sched", 2)
    settle(server, "fb", 2)
    server.call("DELETE", "/v1/jobs/multi")
    for name in ("sched", "fb"):
        server.set_job(name, schedule="@every 1s", disabled=True)


class Listener:
    """What StatsD would get."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.socket.getsockname()[1]
        self.lines = set()
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        while data := self.socket.recv(65536):
            assert len(data) <= 1400 and data.endswith(b"\n"), data
            self.lines |= {re.sub(r":[-\d.]+\|", ":<n>|", line) for line in data.decode().splitlines()}


def entries_of(name):
    for entry in golden.load("metrics", name):
        for family in entry.get("families", []):
            if not RUNTIME.match(family["name"]):
                yield {**family, "file": name}


def check_families(report, name, server):
    families = parse_prometheus(server.call("GET", "/metrics").text)
    for family in entries_of(name):
        report.add(family, compare_family(families))


def check_lines(report, listener):
    for entry in golden.load("metrics", "statsd_statsd"):
        for line in entry["lines"]:
            if RUNTIME.match(line):
                continue
            wanted = line.replace("<hostname>", socket.gethostname())

            def compare(expected, wanted=wanted):
                if expected.get("is_absent"):
                    return ["it was sent"] if wanted in listener.lines else []
                return [] if wanted in listener.lines else ["it was not sent"]

            report.add({"file": "statsd_statsd", "name": line}, compare)


def check_variables(report, server):
    answer = server.call("GET", "/debug/vars")
    for entry in golden.load("metrics", "debug_vars"):
        def compare(expected):
            have = answer.json
            problems = [] if list(have) == expected["keys_in_order"] else [f"the members are {list(have)}"]
            entries = expected["shape"]["cron_entries"]
            problems += [f"no entry of {job}" for job in entries if not have["cron_entries"][job].startswith(f"Job: {job}, ")]
            lines = answer.text.splitlines()
            return problems + [f"no line starts with {line[:12]}" for line in expected["first_lines"]
                               if not any(have_line.startswith(line[:12]) for have_line in lines)]
        report.add(entry, compare)


def one_server(report):
    plain, dog = Listener(), Listener()
    server = Server(arguments=["--enable-prometheus", f"--statsd-addr={plain.address}", f"--dog-statsd-addr={dog.address}",
                               ])
    settings = server.directory / "config/dkron.yml"
    settings.parent.mkdir()
    settings.write_text("dog-statsd-tags: env:test\n")
    try:
        server.start()
        work(server)
        for name in ("prometheus_after_mixed_workload", "prometheus_with_statsd_too"):
            check_families(report, name, server)
        check_variables(report, server)
        last = {"dkron.grpc.delete_job:<n>|ms", *(f"dkron.scheduler.job_delete.{n}:<n>|c" for n in ("sched", "fb"))}
        eventually(lambda: last <= plain.lines, "the last work is sent")
        check_lines(report, plain)
        eventually(lambda: "dkron.scheduler.job_add:<n>|c|#job:ok,env:test" in dog.lines, "labels as tags of DogStatsD")
        settings.write_text("dog-statsd-tags: env:other\n")
        server.signal(signal.SIGHUP)
        eventually(lambda: any(line.endswith("env:other") for line in dog.lines), "a reload changes the tags")
        address = server.get("/v1/leader")["Tags"]["rpc_addr"]
        assert golden_grpc.call(address, "/types.v1.Dkron/GetJob", b"\n\x02ok")[0] == "OK"
        packed = server.call("GET", "/metrics", headers={"Accept-Encoding": "gzip"})
        assert packed.headers["Content-Encoding"] == "gzip", packed.headers
        assert "dkron_grpc_get_job_count 1\n" in gzip.decompress(packed.body).decode()
        only = server.call("GET", "/metrics?name[]=dkron_jobs&name[]=dkron_is_leader").text
        assert re.findall("^# TYPE (.*)", only, re.MULTILINE) == ["dkron_is_leader gauge", "dkron_jobs gauge"], only
    finally:
        server.close()


def three_servers(report):
    cluster = Cluster(servers=3, arguments=["--enable-prometheus"]).start()
    try:
        leader = cluster.wait_leader()
        work(leader)
        check_families(report, "prometheus_three_servers_leader", leader)
    finally:
        cluster.close()


def main():
    report = golden.Report("golden metrics", DIFFERENCES)
    return report.run([lambda: one_server(report), lambda: three_servers(report)])


if __name__ == "__main__":
    sys.exit(main())
