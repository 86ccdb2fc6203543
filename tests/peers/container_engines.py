"""Docker and Podman with a socket, a store and cgroups of their own, and a registry that serves a busybox image."""

import base64
import gzip
import hashlib
import http.server
import io
import json
import os
import pathlib
import platform
import shutil
import signal
import subprocess
import tarfile
import tempfile
import threading

from harness import DEADLINE_S, eventually

LOGIN = "robot:p@ss word"
MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def busybox_image():
    """Returns the registry's responses by the last segment of their path."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        archive.add("/usr/bin", "bin", recursive=False)
        archive.add(os.path.realpath(shutil.which("busybox")), "bin/busybox")
        for name in ("sh", "cat", "sleep", "id", "head", "tail"):
            link = tarfile.TarInfo(f"bin/{name}")
            link.type, link.linkname = tarfile.SYMTYPE, "busybox"
            archive.addfile(link)
    layer = gzip.compress(buffer.getvalue(), 1)
    config = json.dumps({
        "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux",
        "config": {"Env": ["PATH=/bin"], "Cmd": ["sh", "-c", "echo default"]},
        "rootfs": {"type": "layers", "diff_ids": [digest(buffer.getvalue())]}}).encode()

    def describe(kind, content):
        return {"mediaType": f"application/vnd.docker.{kind}", "size": len(content), "digest": digest(content)}

    manifest = json.dumps({
        "schemaVersion": 2, "mediaType": MANIFEST_TYPE, "config": describe("container.image.v1+json", config),
        "layers": [describe("image.rootfs.diff.tar.gzip", layer)]}).encode()
    return {"": b"{}", "latest": manifest, **{digest(content): content for content in (manifest, config, layer)}}


class RegistryHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, body = 200, self.server.files.get(self.path.rpartition("/")[2])
        if self.headers["Authorization"] != "Basic " + base64.b64encode(LOGIN.encode()).decode():
            status, body = 401, b'{"errors": [{"code": "UNAUTHORIZED", "message": "wrong login"}]}'
        elif body is None:
            status, body = 404, b'{"errors": [{"code": "MANIFEST_UNKNOWN", "message": "no such tag"}]}'
        self.send_response(status)
        self.send_header("Content-Type", MANIFEST_TYPE if status == 200 else "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("WWW-Authenticate", 'Basic realm="test"')
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


def start_registry(test, ip):
    """Returns its address."""
    server = test.enterContext(http.server.ThreadingHTTPServer((ip, 0), RegistryHandler))
    server.files = busybox_image()
    threading.Thread(target=server.serve_forever, daemon=True).start()
    test.addCleanup(server.shutdown)
    return f"{ip}:{server.server_port}"


class Engine:
    """`process` serves the API at `url`. Containers outlive it."""

    def __init__(self, test, registry):
        test.assertEqual(os.geteuid(), 0, "containers need root")
        self.test = test
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-engine-"))
        self.url = f"unix://{self.directory}/api.sock"
        self.environment = {"PATH": os.environ["PATH"] + ":/usr/sbin", "HOME": str(self.directory)}
        self.processes = []
        test.addCleanup(self.close)
        self.configure(registry)
        self.start()

    def spawn(self, *command):
        with (self.directory / "log").open("a") as log:
            self.processes.append(subprocess.Popen(command, cwd=self.directory, env=self.environment,
                                                   stdout=log, stderr=log))
        return self.processes[-1]

    def request(self, method, path):
        """Returns the JSON of the response, or None."""
        done = subprocess.run(["curl", "-sfm", str(DEADLINE_S), "--noproxy", "*", "-X", method, "--unix-socket",
                               self.directory / "api.sock", "http://localhost" + path], capture_output=True)
        return json.loads(done.stdout) if done.returncode == 0 and done.stdout else None

    def containers(self):
        """Waits for the list, because a request to Podman can fail while a container exits."""
        return eventually(lambda: (found := self.try_containers()) is not None and [found], "the containers")[0]

    def try_containers(self):
        return self.request("GET", "/containers/json?all=1")

    def start(self):
        self.process = self.spawn(*self.command())

        def is_ready():
            self.test.assertIsNone(self.process.poll(), (self.directory / "log").read_text())
            return self.try_containers() is not None

        eventually(is_ready, "the engine is ready", 2 * DEADLINE_S)

    def kill(self):
        self.process.kill()
        self.process.wait()
        for name in ("api.sock", "pid"):
            (self.directory / name).unlink(missing_ok=True)

    def close(self):
        for process in self.processes:
            process.send_signal(signal.SIGCONT)
        for container in self.try_containers() or []:
            self.request("DELETE", f"/containers/{container['Id']}?force=1")
        for process in reversed(self.processes):
            process.terminate()
            process.wait(DEADLINE_S)
        mounts = [line.split()[1] for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
        for mount in sorted((m for m in mounts if m.startswith(f"{self.directory}/")), reverse=True):
            subprocess.run(["umount", "--lazy", mount], check=False)
        shutil.rmtree(self.directory, ignore_errors=True)


class Podman(Engine):
    def configure(self, registry):
        files = {
            "CONTAINERS_CONF": f'[containers]\ndefault_ulimits = []\nlog_driver = "k8s-file"\n[engine]\n'
                               f'cgroup_manager = "cgroupfs"\nevents_logger = "file"\nruntime = "runc"\n'
                               f'lock_type = "file"\ntmp_dir = "{self.directory}/tmp"\n'
                               f'[network]\nnetwork_config_dir = "{self.directory}/networks"\n',
            "CONTAINERS_STORAGE_CONF": f'[storage]\ndriver = "vfs"\ngraphroot = "{self.directory}/store"\n'
                                       f'runroot = "{self.directory}/run"\n',
            "CONTAINERS_REGISTRIES_CONF": f'[[registry]]\nlocation = "{registry}"\ninsecure = true\n'}
        for variable, text in files.items():
            (self.directory / variable).write_text(text)
            self.environment[variable] = str(self.directory / variable)

    def command(self):
        return "podman", "system", "service", "--time=0", self.url


class Docker(Engine):
    def configure(self, _):
        d = self.directory
        (d / "containerd.toml").write_text(
            f'version = 2\nroot = "{d}/containerd"\nstate = "{d}/state"\n'
            f'disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n'
            f'[grpc]\naddress = "{d}/containerd.sock"\n')
        (d / "daemon.json").write_text('{"live-restore": true, "storage-driver": "vfs"}')
        self.spawn("containerd", "--config", d / "containerd.toml")
        eventually((d / "containerd.sock").exists, "containerd listens")

    def command(self):
        d = self.directory
        return ("dockerd", f"--config-file={d}/daemon.json", f"--host={self.url}", f"--containerd={d}/containerd.sock",
                f"--data-root={d}/store", f"--exec-root={d}/run", f"--pidfile={d}/pid", "--iptables=false",
                "--ip-forward=false", "--ip-masq=false", "--bridge=none")
