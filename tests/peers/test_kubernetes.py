"""The kubernetes executor against a real API server and Job controller.

There is no kubelet: the test sets the status of pods, and serves their logs.
"""

import base64
import http.server
import json
import ssl
import subprocess
import threading

import cases
import kubernetes_cluster
from harness import eventually, take_address
from runs import ExecutorTest

PODS = "/api/v1/namespaces/default/pods"
JOBS = "/apis/batch/v1/namespaces/default/jobs"
MERGE = "application/merge-patch+json"


class LogHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write("".join(f"2026-01-01T00:00:00Z {line}" for line in self.server.lines).encode())

    def log_message(self, *_):
        pass


class Kubernetes(ExecutorTest):
    executor, defaults = "kubernetes", {"image": "app"}

    def setUp(self):
        ip = take_address()
        self.cluster = kubernetes_cluster.Cluster(self, ip)
        self.node = self.server(ip=ip, environment={"no_proxy": "*"})
        self.node.environment["KUBECONFIG"] = str(self.write_kubeconfig(self.cluster.token))
        self.use_secrets()
        self.node.start()
        self.logs = self.serve_logs(ip)
        eventually(lambda: self.cluster.request("GET", "/api/v1/namespaces/default/serviceaccounts/default").status == 200,
                   "the controllers run")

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
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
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

    def set_status(self, job, phase, state=None, **status):
        if state:
            status["containerStatuses"] = [{"name": "job", "image": "app", "imageID": "", "ready": False,
                                            "restartCount": 0, "state": state}]
        self.api("PATCH", f"{PODS}/{self.pod_of(job)['metadata']['name']}/status", {"status": {"phase": phase, **status}},
                 MERGE)

    def check_a_job_survives_restarts_of_the_node_and_the_api_server(self):
        self.set_secret("token", "very-$$ecret")
        template = {"spec": {"nodeName": "worker", "containers": [{"name": "job"}]}}
        name = self.start_run({"command": "echo '$(A)'", "memory": "64Mi", "template": json.dumps(template)},
                              secrets={"env": {"TOKEN": "token"}})
        container = self.pod_of(name)["spec"]["containers"][0]
        self.assertEqual((container["command"], container["resources"]["limits"]), (["echo", "$$(A)"], {"memory": "64Mi"}))
        self.logs.lines = ["one\n"]
        self.set_status(name, "Running", {"running": {}})
        live = f"/v1/jobs/{name}/executions/{eventually(lambda: self.node.executions(name), 'it runs')[0]['id']}/output"
        eventually(lambda: self.node.call("GET", live).text == "one\n", "the output is live")
        self.node.kill()
        self.node.start()
        self.cluster.restart_apiserver()
        self.logs.lines = ["one\n", "very-$$ecret\n", "last"]
        self.set_status(name, "Failed", {"terminated": {"exitCode": 137, "reason": "OOMKilled"}})
        self.assertEqual(self.finish(name, False)["output"], "exit status 137: OOMKilled\none\n***\nlast")

    def check_failures_name_their_reason(self):
        unschedulable, unpullable = self.start_run({"start_timeout": "5s"}), self.start_run({})
        self.set_status(unschedulable, "Pending", conditions=[
            {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no memory"}])
        self.set_status(unpullable, "Pending", {"waiting": {"reason": "ErrImagePull", "message": "not found"}})
        self.assertEqual(self.finish(unpullable, False)["output"],
                         "kubernetes: the pod cannot start: ErrImagePull: not found\n")
        canceled = self.start_run({})
        self.pod_of(canceled)
        self.assertLess(self.node.call("POST", f"/v1/jobs/{canceled}/cancel").status, 300)
        self.assertRegex(self.finish(canceled, False)["output"], "^canceled: ")
        self.assertRegex(self.output({"timeout": "1s"}, False), "^kubernetes: timed out after 1s")
        self.assertIn('namespaces "other" not found', self.output({"namespace": "other"}, False))
        self.assertEqual(self.finish(unschedulable, False)["output"],
                         "kubernetes: the pod did not start within 5s: Unschedulable: no memory\n")

    # One case, because the control plane is expensive to start.
    def test_runs_are_jobs(self):
        self.check_failures_name_their_reason()
        self.write_kubeconfig("expired")
        self.assertIn("status 401", self.output({}, False))
        self.write_kubeconfig(self.cluster.token)
        self.check_a_job_survives_restarts_of_the_node_and_the_api_server()
        eventually(lambda: not self.api("GET", JOBS)["items"], "no Job is left")


if __name__ == "__main__":
    cases.main()
