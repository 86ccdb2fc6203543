"""Stands in for the scheduler and the kubelet: runs the pods of one namespace as real processes.

Each pod has a loopback address. Each container has its own mount and PID namespaces, the pod's user, and a read-only
root that holds the host's /usr, the dkron under test and the pod's volumes. /etc/hosts stands in for DNS and Services.
It needs root.
"""

import base64
import os
import pathlib
import re
import shlex
import signal
import socket
import ssl
import subprocess
import time
import urllib.error
import urllib.request

from addresses import take_address
from harness import BINARY, DEADLINE_S, Server, eventually

NODE = "node"
MERGE = "application/merge-patch+json"
# Like the kubelet's probes, it does not verify certificates.
PROBER = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                     urllib.request.HTTPSHandler(context=ssl._create_unverified_context()))
MAKE_ROOT = """set -e
mount -t tmpfs -o mode=755 root root
cd root
mkdir usr dev proc run var etc
echo 'hosts: files' >etc/nsswitch.conf
echo 'multi on' >etc/host.conf
ln -s ../run var/run
for name in bin sbin lib lib64; do ln -s usr/$name $name; done
mount --bind -o ro /usr usr
mount --rbind /dev dev
mount -t proc proc proc
mount -t tmpfs -o mode=755 bin usr/local/bin
touch usr/local/bin/dkron etc/hosts
"""


class Pod(Server):
    def __init__(self, kubelet, manifest):
        self.uid = manifest["metadata"]["uid"]
        super().__init__(kubelet.cluster.directory / self.uid, manifest["metadata"]["name"], ip=take_address())
        self.kubelet = kubelet
        self.spec = manifest["spec"]
        self.container = self.spec["containers"][0]
        self.fields = {"metadata.name": self.name, "metadata.namespace": kubelet.namespace, "status.podIP": self.ip}
        self.is_ready = None
        self.is_stopping = False
        (self.directory / "root").mkdir(parents=True)
        self.labels = manifest["metadata"]["labels"]
        self.volumes = {volume["name"]: self._make_volume(volume) for volume in self.spec.get("volumes", [])}

    def refresh_secrets(self):
        for volume in self.spec["volumes"]:
            if "secret" in volume:
                self._make_volume(volume)

    def command(self):
        return self._in_container(self.container)

    def signal(self, number):
        """To unshare and its child. unshare ignores SIGTERM, and waits."""
        os.killpg(self.process.pid, number)

    def kill(self):
        self.signal(signal.SIGKILL)
        super().kill()

    def initialize(self):
        for container in self.spec.get("initContainers", []):
            result = self._run(self._in_container(container))
            if result.returncode != 0:
                raise AssertionError(f"{container['name']} of {self.name} failed: {result.stderr}")

    def execute(self, *command):
        """Like `kubectl exec`."""
        return self._run(self._in_container(self.container, command))

    def dkron(self, *arguments):
        """All pods share the host's localhost, so the command gets the pod's address instead."""
        return self.execute("dkron", *arguments, f"--api-addr={self.kubelet.scheme}://{self.ip}:8080")

    def probe(self, kind):
        """True or False, or None if the container has no such probe or nothing answers."""
        probe = self.container.get(kind)
        if probe is None:
            return None
        action = probe.get("httpGet") or probe["tcpSocket"]
        port = next(p["containerPort"] for p in self.container["ports"] if p["name"] == action["port"])
        try:
            if "httpGet" in probe:
                url = f"{action['scheme'].lower()}://{self.ip}:{port}{action['path']}"
                PROBER.open(url, timeout=probe["timeoutSeconds"]).close()
            else:
                socket.create_connection((self.ip, port), probe["timeoutSeconds"]).close()
        except urllib.error.HTTPError:
            return False
        except OSError:
            return None
        return True

    def _run(self, command):
        return subprocess.run(command, cwd=self.directory, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=DEADLINE_S)

    def _in_container(self, container, command=None):
        variables = {"PATH": "/usr/local/bin:/usr/bin", "KUBERNETES_SERVICE_HOST": self.kubelet.cluster.ip,
                     "KUBERNETES_SERVICE_PORT": "6443"}

        def expand(text):
            return re.sub(r"\$\((\w+)\)", lambda match: variables.get(match[1], match[0]), text)

        for entry in container.get("env", []):
            source = entry.get("valueFrom", {})
            if "fieldRef" in source:
                value = self.fields[source["fieldRef"]["fieldPath"]]
            elif "secretKeyRef" in source:
                value = self.kubelet.secret(source["secretKeyRef"]["name"])[source["secretKeyRef"]["key"]]
            else:
                value = expand(entry.get("value", ""))  # The API server omits an empty one.
            variables[entry["name"]] = value

        runtime = str(pathlib.Path(BINARY).resolve().with_name("runtime"))  # See cmake/dkron_runtime.cmake.
        lines = [["mount", "--bind", "-o", "ro", BINARY, "usr/local/bin/dkron"],
                 ["mkdir", "-p", "." + runtime], ["mount", "--bind", "-o", "ro", runtime, "." + runtime],
                 ["mount", "--bind", "-o", "ro", str(self.kubelet.hosts_file), "etc/hosts"]]
        for mount in container.get("volumeMounts", []):
            target = "." + mount["mountPath"]
            lines += [["mkdir", "-p", target], ["mount", "--bind", "-o", "ro" if mount.get("readOnly") else "rw",
                                                str(self.volumes[mount["name"]]), target]]
        if container["image"] in self.kubelet.images:
            lines += [["cp", "-R", f"{self.kubelet.images[container['image']]}/.", "."]]
        user = self.spec["securityContext"]
        lines += [["mount", "-o", "remount,ro", "."],
                  ["exec", "chroot", f"--userspec={user['runAsUser']}:{user['runAsGroup']}",
                   f"--groups={user['fsGroup']}", ".", "env", "-i", *(f"{k}={v}" for k, v in variables.items()),
                   *(command or map(expand, container["command"] + container["args"]))]]
        script = MAKE_ROOT + "\n".join(map(shlex.join, lines))
        return ["unshare", "--mount", "--pid", "--fork", "sh", "-c", script]

    def _make_volume(self, volume):
        path = self.directory / volume["name"]
        if "persistentVolumeClaim" in volume:
            claim = self.kubelet.get("persistentvolumeclaims/" + volume["persistentVolumeClaim"]["claimName"])
            path = self.kubelet.cluster.directory / claim["metadata"]["uid"]
        group = self.spec["securityContext"]["fsGroup"]
        path.mkdir(exist_ok=True)
        os.chown(path, 0, group)
        path.chmod(0o2775)
        settings = volume.get("projected") or volume.get("secret") or volume.get("configMap") or {}
        for source in settings.get("sources", [volume]):
            for name, text in self._files(source).items():
                (path / name).write_text(text)
                os.chown(path / name, 0, group)
                (path / name).chmod(settings["defaultMode"])
        return path

    def _files(self, source):
        if "serviceAccountToken" in source:
            answer = self.kubelet.call("POST", f"serviceaccounts/{self.spec['serviceAccountName']}/token", {"spec": {}})
            return {source["serviceAccountToken"]["path"]: answer["status"]["token"]}
        if "downwardAPI" in source:
            return {item["path"]: self.fields[item["fieldRef"]["fieldPath"]] for item in source["downwardAPI"]["items"]}
        if "secret" in source:
            secret = source["secret"]  # A projected volume calls its name `name`.
            data, items = self.kubelet.secret(secret.get("secretName") or secret["name"]), secret.get("items")
        elif "configMap" in source:
            data = self.kubelet.get("configmaps/" + source["configMap"]["name"])["data"]
            items = source["configMap"].get("items")
        else:
            return {}
        return {item["path"]: data[item["key"]] for item in items} if items else data


class Kubelet:
    """It acts only during `until`. A node that ends by itself or fails its liveness probe, or a failed Job,
    fails the test."""

    def __init__(self, test, cluster, namespace):
        self.test = test
        self.cluster = cluster
        self.namespace = namespace
        self.scheme = "https"  # Of the servers' API.
        self.pods = {}  # By name.
        self.images = {}  # By name, a directory with further files for the root.
        self.pending = set()  # Names of pods that are not started.
        self.hosts_file = cluster.directory / "hosts"
        self.hosts_file.touch(0o644)
        cluster.request("POST", "/api/v1/nodes", {"metadata": {"name": NODE}})

    def call(self, method, path, body=None, content_type="application/json"):
        answer = self.cluster.request(method, f"/api/v1/namespaces/{self.namespace}/{path}", body, content_type)
        self.test.assertLess(answer.status, 300, answer.text)
        return answer.json

    def get(self, path):
        return self.call("GET", path)

    def secret(self, name):
        return {key: base64.b64decode(value).decode() for key, value in self.get(f"secrets/{name}")["data"].items()}

    def until(self, condition, what, deadline_s=2 * DEADLINE_S):
        def step():
            for manifest in self.get("pods")["items"]:
                self._sync(manifest)
            self._publish_services()
            return condition()
        return eventually(step, what, deadline_s)

    def crash(self, *names):
        """Kills the pods together. Their controller then creates new ones."""
        for name in names:
            self.pods[name].close()
        for name in names:
            self._remove(name)

    def _publish_services(self):
        text = "".join(f"{pod.ip} {service['metadata']['name']}.{self.namespace}.svc\n"
                       for service in self.get("services")["items"] for pod in self.pods.values()
                       if service["spec"]["selector"].items() <= pod.labels.items()
                       and (pod.is_ready or service["spec"].get("publishNotReadyAddresses")))
        with self.hosts_file.open("r+") as file:  # In place, because it is mounted.
            file.write(text)
            file.truncate()

    def _remove(self, name):
        self.pods.pop(name).close()
        self.call("DELETE", f"pods/{name}?gracePeriodSeconds=0")

    def _sync(self, manifest):
        name, is_deleted = manifest["metadata"]["name"], "deletionTimestamp" in manifest["metadata"]
        pod = self.pods.get(name)
        if pod is None:
            if not is_deleted and name not in self.pending and manifest["status"]["phase"] != "Succeeded":
                self._start(manifest)
        elif pod.process.poll() == 0 and pod.spec["restartPolicy"] == "Never":
            self.pods.pop(name).close()
            self.call("PATCH", f"pods/{name}/status", {"status": {"phase": "Succeeded"}}, MERGE)
        elif pod.process.poll() is not None:
            self.test.assertEqual((pod.is_stopping, pod.process.returncode), (True, 0), f"{name}:\n{pod.log()}")
            self._remove(name)
        elif not is_deleted:
            for kind in ("startupProbe", "livenessProbe"):
                self.test.assertIsNot(pod.probe(kind), False, f"{kind} of {name}")
            self._report(pod, bool(pod.probe("readinessProbe")))
        elif not pod.is_stopping:
            pod.is_stopping = True
            self._report(pod, False)
            pod.signal(signal.SIGTERM)

    def _start(self, manifest):
        name = manifest["metadata"]["name"]
        self.call("POST", f"pods/{name}/binding", {"metadata": {"name": name}, "target": {"name": NODE}})
        pod = self.pods[name] = Pod(self, manifest)
        self.test.addCleanup(pod.close)
        pod.initialize()
        pod.launch()

    def _report(self, pod, is_ready):
        if is_ready == pod.is_ready:
            return
        pod.is_ready = is_ready
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        condition = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}
        self.call("PATCH", f"pods/{pod.name}/status", {"status": {
            "phase": "Running", "podIP": pod.ip, "podIPs": [{"ip": pod.ip}], "conditions": [condition]}}, MERGE)
