"""The container image under Podman: built from the .tar.gz on a base from debootstrap, in a private network.

DKRON_TEST_BASE and DKRON_TEST_BUNDLE name a base directory and a .tar.gz that exist already.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import yaml

from harness import BINARY, ROOT, eventually, http
from network import CANNOT, Namespace, Switch, ip, own_namespace
from systems import own_mirror, run

sys.path.append(str(ROOT / "tests/peers"))
from container_engines import Podman  # noqa: E402

JOB = {"name": "who", "schedule": "@manually", "timezone": "Asia/Kathmandu", "executor": "shell",
       "executor_config": {"command": "id -un; touch /etc/x 2>&1; true", "shell": "true"}}


def get(url):
    """Returns None until the server responds with status 200."""
    try:
        answer = http("GET", url)
    except OSError:
        return None
    return answer.json if answer.status == 200 else None


class Image(unittest.TestCase):
    def podman(self, *arguments):
        done = subprocess.run(["podman", *arguments], env=self.engine.environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout.strip()

    def build(self):
        self.engine = Podman(self, "127.0.0.1:1")
        archive = self.engine.directory / "base.tar"
        run("tar", "-C", os.environ["DKRON_TEST_BASE"], "--exclude=./var/cache/apt", "--exclude=./var/lib/apt",
            "--exclude=./usr/share", "--exclude=./dev/*", "-cf", archive, ".")
        self.podman("import", archive, "localhost/base")
        run(ROOT / "dev", "image", "--base=localhost/base", f"--bundle={os.environ['DKRON_TEST_BUNDLE']}",
            env=self.engine.environment)
        image, base = json.loads(self.podman("image", "inspect", "localhost/dkron", "localhost/base"))
        megabytes = (image["Size"] - base["Size"]) / 1e6
        print(f"\nimage size beyond its base: {megabytes:.0f} MB")
        self.assertLessEqual(megabytes, 120)
        self.assertEqual([image["Config"][key] for key in ("Entrypoint", "Cmd", "User", "Volumes")],
                         [["/usr/local/bin/dkron"], ["--help"], "65532:65532", {"/dkron.data": {}}])

    def create(self, name, namespace, command, *options):
        self.podman("create", f"--name={name}", "--read-only", "--cap-drop=ALL", "--security-opt=no-new-privileges",
                    f"--network=ns:/proc/{namespace.holder.pid}/ns/net", *options, "localhost/dkron", *command)

    def stop(self, name):
        self.podman("stop", "--time=45", name)
        self.assertEqual(self.podman("inspect", "--format={{.State.ExitCode}}", name), "0")
        self.podman("rm", name)

    def run_job(self, api):
        self.assertEqual(http("POST", f"{api}/v1/jobs", JOB).status, 201)
        self.assertEqual(http("POST", f"{api}/v1/jobs/who/run").status, 200)
        eventually(lambda: get(f"{api}/v1/jobs/who")["success_count"], "the job succeeds")
        return get(f"{api}/v1/jobs/who/executions")[0]

    def check_replacement(self, namespace):
        api = f"http://{namespace.address}:8080"
        for name in ("first", "second"):
            self.create(name, namespace, ["agent", "--server", "--bootstrap-expect=1", "--node-name=node1",
                                          "--allow-insecure-cluster"],
                        "--volume=data:/dkron.data")
            started = time.monotonic()
            self.podman("start", name)
            running = time.monotonic()
            eventually(lambda: get(f"{api}/health/ready"), "the server is ready")
            print(f"{name} container: ready after {time.monotonic() - started:.2f} s, "
                  f"of which podman start took {running - started:.2f} s")
            if name == "first":
                self.assertRegex(self.run_job(api)["output"], r"\Adkron\n.*Read-only file system")
            self.assertEqual(get(f"{api}/v1/jobs/who")["success_count"], 1)
            self.podman("healthcheck", "run", name)
            self.stop(name)

    def start_compose_file(self, namespaces):
        """Like `docker compose up`. `namespaces` has the network of each node."""
        services = yaml.safe_load((ROOT / "deploy/compose.yaml").read_text().replace("$$", "$"))["services"]
        # The first server does not get the address that `init` had.
        networks = {**namespaces, "init": namespaces["server2"], "tokens": namespaces["server1"]}
        for name, service in services.items():
            options = [f"--hostname={service.get('hostname', name)}",
                       *(f"--add-host={node}:{namespace.address}" for node, namespace in namespaces.items()),
                       *(f"--volume={volume}" for volume in service["volumes"]),
                       *(f"--env={key}={value}" for key, value in service["environment"].items())]
            if "entrypoint" in service:
                options.append(f"--entrypoint={json.dumps(service['entrypoint'])}")
            self.create(name, networks[name], service["command"], "--replace", *options)
        self.podman("start", "--attach", "init")
        self.podman("start", *namespaces, "tokens")

    def check_compose_file(self, namespaces):
        def dkron(*arguments):
            return self.podman("exec", "server1", "dkron", *arguments)

        def is_complete():
            text = self.podman("exec", "server1", "sh", "-c", "dkron status --format=json || true")
            return text and json.loads(text)["failure_tolerance"] == 1 and dkron("members").count("alive") == 4

        nodes = dict(zip(("server1", "server2", "server3", "agent1"), namespaces))
        self.start_compose_file(nodes)
        eventually(is_complete, "the nodes join")
        job = {**JOB, "tags": {"kind": "worker:1"}, "executor_config": {"command": "find /dkron.setup -type f"}}
        self.podman("exec", "server1", "sh", "-c", 'echo "$0" | dkron job apply -', json.dumps(job))
        self.assertIn("Secret", dkron("acl", "token", "create", "--name=me", "--type=management"))
        dkron("recovery-kit", "confirm")
        self.assertIn("authentication required",
                      self.podman("exec", "server2", "sh", "-c", "! dkron job list 2>&1"))
        for name in reversed(nodes):
            self.podman("healthcheck", "run", name)
            self.stop(name)

        self.start_compose_file(dict(zip(nodes, reversed(namespaces))))
        eventually(is_complete, "the nodes find each other at new addresses")
        dkron("job", "run", "who", "--wait")
        self.assertEqual(dkron("job", "logs", "who"), "/dkron.setup/agent/token")

    def test_a_server_keeps_its_data_and_the_compose_file_forms_a_cluster(self):
        self.addCleanup(Switch().close)
        ip("address", "add", "10.77.0.254/24", "dev", "side0")
        namespaces = [Namespace(number, has_api=False) for number in range(1, 5)]
        for namespace in namespaces:
            self.addCleanup(namespace.close)
        self.build()
        self.check_replacement(namespaces[0])
        self.check_compose_file(namespaces)


def main():
    if "DKRON_TEST_BASE" in os.environ and "DKRON_TEST_BUNDLE" in os.environ:
        own_namespace()
        unittest.main(verbosity=2)
    if os.geteuid() != 0 or not all(map(shutil.which, ("debootstrap", "buildah", "podman"))):
        print("the image needs root and the programs of packaging/install-deps --peers")
        sys.exit(CANNOT)
    with tempfile.TemporaryDirectory(prefix="dkron-image-") as directory:
        address, suite = own_mirror()
        run("debootstrap", "--variant=minbase", suite, f"{directory}/base", address)
        run(ROOT / "packaging/portable", BINARY, directory)
        environment = {**os.environ, "DKRON_TEST_BASE": f"{directory}/base",
                       "DKRON_TEST_BUNDLE": str(next(pathlib.Path(directory).glob("*.tar.gz")))}
        sys.exit(subprocess.run([sys.executable, "-B", *sys.argv], env=environment).returncode)


if __name__ == "__main__":
    main()
