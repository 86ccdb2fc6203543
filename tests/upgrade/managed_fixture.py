"""The `managed` folder of a fixture: a server from `dkron init`, with a snapshot, its recovery kit and a join token.
Since 1.2.0, it also has the credentials of a witness that has joined, but has never started.

No run is open in it. Any run that ends trims summaries that are older than 30 days, so only this server shows the
recorded run index at every later date.
"""

import tarfile

from harness import eventually, run_dkron
from managed import WORKER, ManagedCluster, succeed
from stored_state import load, pack, save

SERVER, WITNESS = "server1", "witness"
DELETED_JOB = "deleted"
# These replace what is particular to the recording in dkron.yml and in the join token.
DIRECTORY, ADDRESS, SERVER_ADDRESS = "<directory>", "<address>", "<server address>"
ALLOW_SHELL = "--executors-allow=shell"


def read_credentials(server):
    """What neither time nor a new address changes."""
    tokens = [{key: value for key, value in token.items() if key != "state"} for token in server.get("/v1/join-tokens")]
    return {"keys": server.get("/v1/credentials")["keys"], "join_tokens": tokens, "nodes": sorted(server.registered())}


def read_runs(server):
    return server.get("/v1/runs?since=2020-01-01T00:00:00Z")["runs"]


def write_runs(server):
    """Afterwards, only the run index knows of the deleted job."""
    for command in ("true", "false"):
        server.set_job(DELETED_JOB, command)
        server.run(DELETED_JOB)
    assert server.call("DELETE", f"/v1/jobs/{DELETED_JOB}").status == 200


def pack_node(path, node, server):
    config = node.config_dir / "dkron.yml"
    text = config.read_text().replace(str(node.directory), DIRECTORY)
    config.write_text(text.replace(node.ip, ADDRESS).replace(server.ip, SERVER_ADDRESS))
    pack(path, *(directory for directory in (node.directory / "data", node.config_dir) if directory.exists()))


def unpack_node(path, node, server):
    with tarfile.open(path) as archive:
        archive.extraction_filter = getattr(tarfile, "fully_trusted_filter", None)  # It keeps the private modes.
        archive.extractall(node.directory)
    config = node.config_dir / "dkron.yml"
    text = config.read_text().replace(DIRECTORY, str(node.directory))
    config.write_text(text.replace(ADDRESS, node.ip).replace(SERVER_ADDRESS, server.ip))
    return node


def record_managed(folder):
    folder.mkdir(exist_ok=True)
    cluster = ManagedCluster(servers=1, arguments=[ALLOW_SHELL])
    try:
        # A witness cannot issue its own certificate, so that lasts as long as the CA.
        server = cluster.create(lifetime_s=3650 * 86400)[SERVER]
        write_runs(server)
        witness = cluster.add(WITNESS, True).join(server.join_token("--witness", "--ttl=8760h"))
        pack_node(folder / "witness.tar.gz", witness, server)
        token = server.join_token("--agent", WORKER, "--ttl=8760h")
        (folder / "join-token").write_text(token.replace(server.ip, ADDRESS) + "\n")
        config = server.config_dir / "dkron.yml"
        kit = folder / "recovery-kit"
        kit.unlink(missing_ok=True)
        succeed(run_dkron("recovery-kit", "save", kit, "--config", config, environment=server.environment))
        server.cli("snapshot", "save", folder / "archive.snapshot")
        save(folder / "state.json",
             {"token": cluster.token, "credentials": read_credentials(server), "runs": read_runs(server)})
        assert server.stop() == 0
        pack_node(folder / "node.tar.gz", server, server)
    finally:
        cluster.close()


def start_managed(folder, cluster):
    """Starts the recorded server as the only server of `cluster`."""
    server = cluster[SERVER]
    unpack_node(folder / "node.tar.gz", server, server)
    cluster.token = load(folder / "state.json")["token"]
    server.start()
    eventually(server.leader, "the server leads")
    return server
