"""The set-ups that are measured. Each yields its nodes, the server that takes the jobs, and their fields."""

import contextlib

from cluster import Cluster
from harness import Server, eventually
from managed import WORKER, ManagedCluster

ON_AGENTS = {"tags": {"kind": "worker:1"}}
UNUSED_URL = "http://127.0.0.1:1/"  # No run fails, so nothing is sent there.


def call(url, **config):
    return {"executor": "http", "executor_config": {"method": "GET", "url": url, **config}}


@contextlib.contextmanager
def one_server(nginx, job, arguments=()):
    with contextlib.closing(Server(environment={"SSL_CERT_FILE": str(nginx.bundle)}, arguments=arguments)) as server:
        yield [server], server.start(), job


def plain(nginx):
    return one_server(nginx, call(nginx.http))


def https(nginx):
    return one_server(nginx, call(nginx.https))


def webhook(nginx):
    return one_server(nginx, call(nginx.http), [f"--webhook-endpoint={UNUSED_URL}", "--webhook-payload={{.JobName}}",
                                                "--webhook-notify-on=failure"])


def handshake(nginx):
    return one_server(nginx, call(nginx.https, headers='["Connection: close"]'))


def bundle(nginx):
    return one_server(nginx, call(nginx.https, headers='["Connection: close"]', tlsRootCAsFile=str(nginx.bundle)))


@contextlib.contextmanager
def bare(nginx):
    """The layout of `production`, with nothing turned on."""
    with contextlib.closing(Cluster(servers=3, agents=2)) as cluster:
        for node in cluster.nodes.values():
            node.arguments += [] if node.is_server else [WORKER]
        leader = cluster.start().wait_leader()
        eventually(lambda: len(leader.members()) == len(cluster.nodes), "the agents are members")
        yield list(cluster.nodes.values()), leader, {**call(nginx.http), **ON_AGENTS}


@contextlib.contextmanager
def production(nginx, parent=None):
    with contextlib.closing(ManagedCluster(servers=3, agents=2, parent=parent)) as cluster:
        for node in cluster.nodes.values():
            node.environment["SSL_CERT_FILE"] = str(nginx.bundle)
        for server in cluster.servers:
            server.arguments += ["--enable-prometheus", "--snapshot-continuous",
                                 f"--snapshot-dir={cluster.directory / 'backup'}"]
        leader = cluster.create(lifetime_s=86_400).wait_leader()
        leader.cli("notify", "add", "ops", UNUSED_URL, "--no-test")
        yield list(cluster.nodes.values()), leader, {**call(nginx.https), **ON_AGENTS}
