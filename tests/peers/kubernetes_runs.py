"""A dkron server whose jobs use the kubernetes executor, with a real API server and Job controller.

There is no kubelet: the test sets the status of pods, and serves their logs.
"""

import base64
import http.server
import ssl
import subprocess
import threading

import kubernetes_cluster
from harness import eventually, take_address
from runs import ExecutorTest

PODS = "/api/v1/namespaces/default/pods"
JOBS = "/apis/batch/v1/namespaces/default/jobs"
MERGE = "application/merge-patch+json"


def statuses(**states):
    return [{"name": name, "image": "app", "imageID": "", "ready": False, "restartCount": 0, "state": state}
            for name, state in states.items()]


class LogHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write("".join(f"2026-01-01T00:00:00Z {line}" for line in self.server.lines).encode())
        if "follow=true" in self.path:
            self.server.streams.add(self.path)
            self.server.streams_end.wait(600)

    def log_message(self, *_):
        pass


class KubernetesTest(ExecutorTest):
    executor, defaults = "kubernetes", {"image": "app"}

    def setUp(self):
        ip = take_address()
        self.cluster = kubernetes_cluster.Cluster(self, ip)
        self.node = self.server(ip=ip, environment={"no_proxy": "*"})
        self.node.environment["KUBECONFIG"] = str(self.write_kubeconfig(self.cluster.token))
        self.use_secrets()
        self.node.start()
        self.logs = self.serve_logs(ip)

    def write_kubeconfig(self, token):
        authority = base64.b64encode(self.cluster.ca_file.read_bytes()).decode()
        path = self.node.directory / "kubeconfig"
        path.write_text(f"current-context: c\ncontexts:\n- name: c\n  context: {{cluster: k, user: u}}\n"
                        f"clusters:\n- name: k\n  cluster:\n    server: {self.cluster.url}\n"
                        f"    certificate-authority-data: {authority}\nusers:\n- name: u\n  user: {{token: {token}}}\n")
        return path

    def serve_logs(self, ip):
        pem = self.node.directory / "kubelet.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=kubelet", "-keyout", pem, "-out", pem], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(pem)
        server = self.enterContext(http.server.ThreadingHTTPServer((ip, 0), LogHandler))
        server.socket, server.lines = context.wrap_socket(server.socket, server_side=True), []
        server.streams, server.streams_end = set(), threading.Event()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.addCleanup(server.streams_end.set)
        self.api("POST", "/api/v1/nodes", {"metadata": {"name": "worker"}, "status": {
            "addresses": [{"type": "Hostname", "address": ip}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": server.server_port}}}})
        return server

    def api(self, method, path, body=None, content_type="application/json"):
        response = self.cluster.request(method, path, body, content_type)
        self.assertLess(response.status, 300, response.text)
        return response.json

    def pod_of(self, job):
        def find():
            pods = self.api("GET", PODS)["items"]
            return next((pod for pod in pods if pod["metadata"]["name"].startswith(f"dkron-{job}-")), None)

        return eventually(find, f"{job} has a pod")

    def set_status(self, pod, phase, state=None, **status):
        if state:
            status["containerStatuses"] = statuses(job=state)
        self.api("PATCH", f"{PODS}/{pod['metadata']['name']}/status", {"status": {"phase": phase, **status}}, MERGE)
