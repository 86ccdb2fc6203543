"""The count `production`: what the five nodes of that set-up in the timed benchmark do for a run."""

import contextlib
import http.client
import pathlib
import ssl
import sys

import harness
import workloads
from counted_process import TIMEOUT_S
from counted_server import CountedServer
from lockstep import Lockstep
from manual_clock import ManualClock, start_for_tls
from profiles import CLUSTER_BACKGROUND_WORK
from receiver import TlsReceiver

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "production"))
import setups  # noqa: E402

JOBS = 100
STEP_NS = 25 * 10**6
# In seconds on the nodes' clock.
FIRST_RUN_AT = 3
COUNTED_FROM = 7.7  # The agents have learned by then that they may keep their connections.
COUNTED_S = 10  # The continuous backup sends its changes once in this time.


class CountedNode(CountedServer):
    """A node of a cluster, started again under callgrind."""

    def __init__(self, node, clock, receiver):
        super().__init__(node.directory, clock, {**node.environment, **receiver.environment},
                         counts_start=False, name=node.name, ip=node.ip)
        self.node = node
        if not node.is_server:
            self.on_idle = lambda: receiver.respond(self)

    def command(self):
        return [*self.callgrind(), *self.node.command()]


@contextlib.contextmanager
def restarted_in_lockstep(nodes, clock, receiver):
    for node in nodes:
        node.kill()
    with contextlib.ExitStack() as stack:
        counted = [stack.enter_context(contextlib.closing(CountedNode(node, clock, receiver))).launch()
                   for node in nodes]
        yield Lockstep(clock, counted, STEP_NS)


class Scraper:
    """Keeps its connections open, as Prometheus does."""

    def __init__(self, cluster):
        context = ssl.create_default_context(cafile=cluster.servers[0].authority)
        self.connections = [http.client.HTTPSConnection(server.ip, 8080, context=context, timeout=TIMEOUT_S)
                            for server in cluster.servers]
        self.headers = {"Authorization": f"Bearer {cluster.token}"}

    def scrape(self):
        for connection in self.connections:
            connection.request("GET", "/metrics", headers=self.headers)
            response = connection.getresponse()
            body = response.read()
            assert response.status == 200 and not response.will_close, body


def list_backup(cluster):
    return set((cluster.directory / "backup").rglob("*"))


def count_runs(nodes, server, receiver, profile):
    nodes.run_until(COUNTED_FROM - 0.2)
    nodes.start_counting()
    nodes.run_until(COUNTED_FROM)
    size, earlier = nodes.call(workloads.stored_bytes, server), nodes.call(workloads.count_successes, server)
    connections, backup = receiver.connections, list_backup(server.cluster)
    scraper = Scraper(server.cluster)
    nodes.call(scraper.scrape)
    nodes.take_profiles()
    nodes.call(scraper.scrape)
    nodes.run_until(COUNTED_FROM + COUNTED_S)
    threads = nodes.take_profiles(profile, CLUSTER_BACKGROUND_WORK)
    runs = nodes.call(workloads.count_successes, server) - earlier
    assert runs == JOBS * COUNTED_S, f"{runs} runs succeeded:{harness.describe_logs()}"
    assert receiver.connections == connections, "the runs did not reuse their connections"
    assert list_backup(server.cluster) - backup, "the continuous backup has sent nothing"
    return workloads.divide(workloads.totals(threads, nodes.call(workloads.stored_bytes, server) - size), runs)


def count_production(profiles):
    """The cluster is set up at full speed, and then restarted."""
    with workloads.memory_directory() as directory:
        receiver, clock = TlsReceiver(directory), ManualClock(directory, start_for_tls())
        with setups.production(receiver, parent=directory) as (nodes, server, job):
            for number in range(JOBS):
                server.set_job(f"run-{number}", schedule="* * * * * *", starts_at=clock.format(FIRST_RUN_AT), **job)
            with restarted_in_lockstep(nodes, clock, receiver) as counted:
                return {"production": count_runs(counted, server, receiver, profiles / "production")}
