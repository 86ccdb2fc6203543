"""Clusters with the regions east and west, and jobs that record where and when they ran."""

import collections
import time

from cluster import Cluster, start_together
from harness import eventually, parse_time, run_dkron
from managed import WORKER, succeed

PASSIVE = "--federation-mode=passive"
OTHER = {"east": "west", "west": "east"}

Run = collections.namedtuple("Run", "node attempt fence started_at scheduled_at")


def region_of(node_name):
    return node_name.partition("-")[0]


def region_status(server, region):
    return next((entry for entry in server.get("/v1/regions")["regions"] if entry["name"] == region), {})


def findings(server):
    return {finding["code"] for finding in server.call("GET", "/v1/cluster/health").json["findings"]}


def request_switch(server, region, **options):
    return server.call("POST", "/v1/regions/switch", {"region": region, **options})


def cli(server, *arguments, stdin=None):
    return succeed(run_dkron(*arguments, f"--api-addr={server.address}", stdin=stdin, prefix=server.prefix,
                             deadline_s=90))


class Sites(Cluster):
    """Nodes have names such as east-1 and west-agent. East is active at first."""

    def __init__(self, east=1, west=1, agents=True, **options):
        super().__init__(servers=0, **options)
        for region, count, flags in (("east", east, []), ("west", west, [PASSIVE])):
            for number in range(1, count + 1):
                self.add(f"{region}-{number}", True, count, [f"--region={region}", *flags])
            if agents and count:
                self.add(f"{region}-agent", False, arguments=[f"--region={region}", WORKER])
        self.joinable = self.servers

    def site(self, region):
        return [node for node in self.nodes.values() if region_of(node.name) == region]

    def servers_of(self, region):
        return [node for node in self.site(region) if node.is_server]

    def start(self):
        start_together(self.nodes.values())
        self.wait_active("east")
        return self

    def wait_active(self, region):
        """Waits until only this region votes, all servers are current and all nodes are alive. Returns the leader."""
        expected = {(server.name, region_of(server.name) == region, "current") for server in self.servers}

        def is_settled(server):
            answer = server.call("GET", "/v1/regions")
            if answer.status != 200:
                return False
            status = answer.json
            servers = {(s["name"], s["voter"], s["status"]) for entry in status["regions"] for s in entry["servers"]}
            return (status["active"] == region and "switch" not in status and servers == expected
                    and sum(entry["live_nodes"] for entry in status["regions"]) == len(self.nodes))
        eventually(lambda: all(map(is_settled, self.servers)), f"{region} is active and all servers are current")
        return self.wait_leader()

    def begin_switch(self, region):
        """A refusal is repeated, because a standby can lag for a moment on a busy machine."""
        def is_accepted():
            answer = request_switch(self.wait_leader(), region)
            assert answer.status in (200, 409, 503), answer.text
            return answer.status == 200
        eventually(is_accepted, f"the switch to {region} is accepted")

    def switch_to(self, region):
        self.begin_switch(region)
        return self.wait_active(region)


class Witnessed:
    """A job for one worker. Each attempt appends a line to a file, which is evidence independent of the cluster."""

    def __init__(self, cluster, name, then="true", **fields):
        self.name = name
        self.path = cluster.directory / f"{name}.runs"
        self.path.touch()
        record = f"echo $DKRON_NODE_NAME $DKRON_ATTEMPT $DKRON_FENCE $(date +%s.%N) $DKRON_SCHEDULED_AT >> {self.path}"
        cluster.wait_leader().set_job(name, tags={"kind": "worker:1"},
                                      executor_config={"shell": "true", "command": f"{record}; {then}"}, **fields)

    def runs(self):
        rows = (line.split() for line in self.path.read_text().split("\n")[:-1])
        return [Run(node, int(attempt), int(fence), float(started), parse_time(due[0]).timestamp() if due else None)
                for node, attempt, fence, started, *due in rows]


class EverySecond(Witnessed):
    def __init__(self, cluster, name="tick"):
        super().__init__(cluster, name, schedule="* * * * * *", missed_runs={"policy": "all", "window": "10m"})

    def next_regions(self, count=1):
        """Waits for runs that are not due yet, and returns the regions in which they ran."""
        now = time.time()
        runs = eventually(lambda: len(new := [run for run in self.runs() if run.scheduled_at > now]) >= count and new,
                          f"{count} new runs of {self.name}")
        return {region_of(run.node) for run in runs}

    def repeated_times(self):
        return [due for due, count in collections.Counter(run.scheduled_at for run in self.runs()).items() if count > 1]

    def assert_each_time_ran_once(self, test):
        due = set(range(int(self.runs()[0].scheduled_at), int(time.time())))
        eventually(lambda: due <= {run.scheduled_at for run in self.runs()}, f"{self.name} has run at every time")
        test.assertEqual(self.repeated_times(), [])


class LongRun(Witnessed):
    """Starts a run whose attempts last until `release`."""

    def __init__(self, cluster, name="long", then="echo done", **fields):
        self.gate = cluster.directory / f"{name}.gate"
        super().__init__(cluster, name, f"until [ -e {self.gate} ]; do sleep 0.2; done; {then}", **fields)
        cluster.wait_leader().run(name, wait=False)
        eventually(self.runs, f"{name} has started")

    def release(self):
        self.gate.touch()

    def assert_finishes(self, test, server):
        test.assertEqual(server.finished(self.name), [])
        self.release()
        test.assertEqual([(run["success"], run["output"]) for run in server.wait_finished(self.name)],
                         [(True, "done\n")])
        test.assertEqual(len(self.runs()), 1)
