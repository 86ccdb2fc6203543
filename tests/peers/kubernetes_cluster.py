"""A real Kubernetes control plane on one loopback address: etcd, the API server and the controller manager.

There is no kubelet, which would retune the host's kernel, and no scheduler. Pods stay pending until a test sets their
status.
"""

import json
import os
import pathlib
import secrets
import shutil
import ssl
import subprocess
import tempfile
import urllib.error
import urllib.request

from harness import DEADLINE_S, Answer, eventually

PROGRAMS = pathlib.Path(os.environ["DKRON_PEERS"]) / "kubernetes/bin"
START_DEADLINE_S = 180


class Cluster:
    """Ready when it is constructed: the namespace `default` has its service account."""

    def __init__(self, test, ip):
        self.ip = ip
        self.url = f"https://{ip}:6443"
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="dkron-kubernetes-"))
        self.ca_file = self.directory / "apiserver.crt"
        self.kubeconfig = self.directory / "kubeconfig"
        self.token = secrets.token_hex(16)
        self._key = self.directory / "apiserver.key"  # It also signs the tokens of service accounts.
        self._processes = {}
        test.addCleanup(self._close)

        self._write_credentials()
        self._opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca_file)))
        clients, peers = f"http://{ip}:2379", f"http://{ip}:2380"
        self._launch("etcd", f"--data-dir={self.directory}/etcd", "--unsafe-no-fsync",
                     f"--listen-client-urls={clients}", f"--advertise-client-urls={clients}",
                     f"--listen-peer-urls={peers}", f"--initial-advertise-peer-urls={peers}",
                     f"--initial-cluster=default={peers}")
        self._start_apiserver()
        self._launch("kube-controller-manager", f"--kubeconfig={self.kubeconfig}", "--leader-elect=false",
                     "--secure-port=0", f"--flex-volume-plugin-dir={self.directory}/flex",
                     f"--service-account-private-key-file={self._key}", f"--root-ca-file={self.ca_file}",
                     "--kube-api-qps=500", "--kube-api-burst=1000", "--controllers=*,-node-lifecycle-controller")
        self._wait_for("/api/v1/namespaces/default/serviceaccounts/default")

    def request(self, method, path, body=None, content_type="application/json"):
        """As the administrator. A body that is not text or bytes is sent as JSON."""
        if body is not None and not isinstance(body, (bytes, str)):
            body = json.dumps(body)
        request = urllib.request.Request(
            self.url + path, data=body.encode() if isinstance(body, str) else body, method=method,
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": content_type})
        try:
            with self._opener.open(request, timeout=DEADLINE_S) as response:
                return Answer(response.status, response.headers, response.read())
        except urllib.error.HTTPError as error:
            return Answer(error.code, error.headers, error.read())

    def restart_apiserver(self):
        """Kills it, which breaks every watch, and returns when a new one is ready."""
        self._kill("kube-apiserver")
        self._start_apiserver()

    def _write_credentials(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-days", "2", "-subj", "/CN=kubernetes", "-addext", f"subjectAltName=IP:{self.ip}",
                        "-keyout", self._key, "-out", self.ca_file], check=True, capture_output=True)
        (self.directory / "tokens.csv").write_text(f"{self.token},admin,1,system:masters\n")
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": self.url, "certificate-authority": str(self.ca_file)}}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
        self.kubeconfig.chmod(0o600)

    def _start_apiserver(self):
        self._launch("kube-apiserver", f"--etcd-servers=http://{self.ip}:2379", f"--bind-address={self.ip}",
                     f"--advertise-address={self.ip}", "--endpoint-reconciler-type=none", "--secure-port=6443",
                     f"--tls-cert-file={self.ca_file}", f"--tls-private-key-file={self._key}",
                     f"--token-auth-file={self.directory}/tokens.csv", "--authorization-mode=RBAC",
                     f"--service-account-key-file={self.ca_file}", f"--service-account-signing-key-file={self._key}",
                     f"--service-account-issuer={self.url}", "--service-cluster-ip-range=127.200.0.0/24",
                     "--kubelet-preferred-address-types=Hostname")
        self._wait_for("/readyz")

    def _launch(self, program, *arguments):
        with (self.directory / f"{program}.log").open("a") as log:
            self._processes[program] = subprocess.Popen([PROGRAMS / program, *arguments], cwd=self.directory,
                                                        stdout=log, stderr=subprocess.STDOUT)

    def _wait_for(self, path):
        def answers():
            for program, process in self._processes.items():
                if process.poll() is not None:
                    log = (self.directory / f"{program}.log").read_text()
                    raise AssertionError(f"{program} has ended:\n{log[-3000:]}")
            try:
                return self.request("GET", path).status == 200
            except OSError:
                return False

        eventually(answers, f"the API server has {path}", START_DEADLINE_S)

    def _kill(self, program):
        process = self._processes.pop(program)
        process.kill()
        process.wait(DEADLINE_S)

    def _close(self):
        for program in reversed(list(self._processes)):
            self._kill(program)
        shutil.rmtree(self.directory, ignore_errors=True)
