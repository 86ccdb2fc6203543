"""One node follows 1,000 Kubernetes Jobs at once."""

import json
import pathlib
import re
import resource
import time

import cases
from harness import eventually
from kubernetes_runs import JOBS, PODS, KubernetesTest

COUNT = 1000
DEADLINE_S = 400


class ManyJobs(KubernetesTest):
    def count(self, path):
        page = self.api("GET", path + "?limit=1")
        return len(page["items"]) + page["metadata"].get("remainingItemCount", 0)

    def pod_watches(self):
        metrics = self.cluster.request("GET", "/metrics").text
        return re.findall(r'(?m)^apiserver_longrunning_requests\{.*resource="pods",scope="namespace".*WATCH.* (\d+)',
                          metrics)

    def test_they_share_one_watch(self):
        hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
        template = json.dumps({"spec": {"nodeName": "worker", "containers": [{"name": "job"}]}})
        self.logs.lines = ["done\n"]
        self.logs.socket.listen(COUNT)
        names = [self.start_run({"template": template, "start_timeout": "0"}) for _ in range(COUNT)]
        eventually(lambda: self.count(PODS) == COUNT, "every Job has a pod", DEADLINE_S)
        pods = self.api("GET", PODS)["items"]
        for pod in pods:
            self.set_status(pod, "Running", {"running": {}})
        eventually(lambda: len({path.partition("?")[0] for path in list(self.logs.streams)}) == COUNT,
                   "every log is streamed", DEADLINE_S)
        self.assertEqual(len(self.node.get("/v1/busy")), COUNT)
        self.assertEqual(eventually(lambda: [n for n in self.pod_watches() if n != "0"], "a watch is open"), ["1"])
        status = pathlib.Path(f"/proc/{self.node.process.pid}/status").read_text()
        print(*re.findall(r"(?m)^(?:VmRSS|Threads):.*", status))

        for pod in pods:
            self.set_status(pod, "Succeeded", {"terminated": {"exitCode": 0}})
        self.logs.streams_end.set()
        ended_at = time.monotonic()
        eventually(lambda: not self.node.get("/v1/busy"), "every run has finished", DEADLINE_S)
        print(f"all results were recorded {time.monotonic() - ended_at:.1f} s after the logs ended")
        self.assertEqual({self.finish(name, True)["output"] for name in names}, {"done\n"})
        eventually(lambda: self.count(JOBS) == 0, "no Job is left", DEADLINE_S)


if __name__ == "__main__":
    cases.main()
