"""The ecs executor against moto, which imitates the APIs of ECS and CloudWatch Logs but runs no containers.

moto advances a task by one state at each DescribeTasks, and reports exit code 0.
"""

import json
import os
import pathlib
import re
import signal
import subprocess
import time

import cases
from harness import DEADLINE_S, eventually, freeze, http, take_address
from runs import ExecutorTest

MOTO = pathlib.Path(os.environ["DKRON_PEERS"]) / "moto/bin/moto_server"
TARGETS = {"ecs": "AmazonEC2ContainerServiceV20141113", "logs": "Logs_20140328"}
DEFINITION = {"family": "app", "networkMode": "awsvpc", "cpu": "256", "memory": "512",
              "containerDefinitions": [{"name": "main", "image": "app", "memory": 100}]}


class Ecs(ExecutorTest):
    executor = "ecs"

    def setUp(self):
        ip = take_address()
        self.url = f"http://{ip}:5000"
        self.node = self.server(ip=ip, environment={
            "AWS_ENDPOINT_URL": self.url, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret",
            "AWS_EC2_METADATA_DISABLED": "true", "no_proxy": "*"})
        self.use_secrets()
        log = self.node.directory / "moto.log"
        self.moto = self.enterContext(subprocess.Popen(
            [MOTO, "-H", ip, "-p", "5000"], stdout=self.enterContext(log.open("w")), stderr=subprocess.STDOUT,
            env={**os.environ, "MOTO_EC2_LOAD_DEFAULT_AMIS": "false"}))
        self.addCleanup(self.moto.kill)
        self.node.start()
        eventually(lambda: "Running on" in log.read_text(), "moto listens", 2 * DEADLINE_S)
        self.aws("ecs", "CreateCluster", clusterName="jobs")
        self.aws("logs", "CreateLogGroup", logGroupName="group")
        self.defaults = {
            "taskdefBody": json.dumps(DEFINITION), "region": "eu-west-1", "cluster": "jobs", "logGroup": "group",
            "fargate": "yes", "subnet": self.ec2("DescribeSubnets", "subnet"),
            "securityGroup": self.ec2("DescribeSecurityGroups", "sg")}

    def post(self, service, body, headers):
        credential = f"AWS4-HMAC-SHA256 Credential=key/20260101/eu-west-1/{service}/aws4_request"
        response = http("POST", self.url, body, {"Authorization": credential, **headers})
        self.assertEqual(response.status, 200, response.text)
        return response

    def aws(self, service, action, **request):
        response = self.post(service, request, {"X-Amz-Target": f"{TARGETS[service]}.{action}",
                                                "Content-Type": "application/x-amz-json-1.1"})
        return response.json if response.text else None

    def ec2(self, action, prefix):
        response = self.post("ec2", f"Action={action}&Version=2016-11-15".encode(),
                             {"Content-Type": "application/x-www-form-urlencoded"})
        return re.search(f">({prefix}-[0-9a-f]+)<", response.text)[1]

    def new_task(self, known=()):
        def find():
            arns = self.aws("ecs", "ListTasks", cluster="jobs")["taskArns"]
            return next((arn for arn in arns if arn not in known), None)

        return eventually(find, "the task exists")

    def describe(self, arn):
        return self.aws("ecs", "DescribeTasks", cluster="jobs", tasks=[arn])["tasks"][0]

    def log(self, stream, at_ms, *messages):
        self.aws("logs", "PutLogEvents", logGroupName="group", logStreamName=stream,
                 logEvents=[{"timestamp": at_ms, "message": message} for message in messages])

    def test_a_task_survives_a_restart_of_its_node(self):
        self.set_secret("token", "very-secret")
        name = self.start_run({"overrides": 'echo,"a, b"', "env": "A=1", "roleArn": "arn:aws:iam::123456789012:role/r"},
                              secrets={"env": {"TOKEN": "token"}})
        arn = self.new_task()
        self.node.kill()
        stream, now_ms = "dkron/main/" + arn.rpartition("/")[2], int(time.time() * 1000)
        self.aws("logs", "CreateLogStream", logGroupName="group", logStreamName=stream)
        self.log(stream, now_ms, "one", "very-secret")
        self.log(stream, now_ms + 1, "one")
        self.node.start()
        self.assertEqual(self.finish(name, True)["output"], "one\n***\none\n")

        task = self.describe(arn)
        overrides = task["overrides"]["containerOverrides"][0]
        self.assertEqual((task["launchType"], overrides["name"], overrides["command"]),
                         ("FARGATE", "main", ["echo", "a, b"]))
        self.assertIn({"name": "A", "value": "1"}, overrides["environment"])
        eventually(lambda: self.aws("ecs", "DescribeTaskDefinition", taskDefinition="app:1")["taskDefinition"]["status"]
                   == "INACTIVE", "the task definition is deregistered")

    def test_refusals_and_a_server_that_is_slow_killed_and_absent(self):
        self.aws("ecs", "RegisterTaskDefinition", **DEFINITION)
        self.defaults.update(taskdefBody="", taskdefName="app")
        self.assertIn("does not use awslogs", self.output({}))
        self.assertIn('no container "other"', self.output({"service": "other"}, False))
        self.assertIn("RunTask failed: ClusterNotFoundException", self.output({"cluster": "other"}, False))

        http("POST", self.url + "/moto-api/reset-auth", b"0", {"Content-Type": "text/plain"})
        self.assertRegex(self.output({}, False), "DescribeTaskDefinition failed: .*security token")
        http("POST", self.url + "/moto-api/reset-auth", b"inf", {"Content-Type": "text/plain"})

        freeze(self.moto.pid)
        self.assertEqual(self.output({"timeout": "300ms"}, False),
                         "ecs: timed out after 300ms before the task started\n")
        self.moto.send_signal(signal.SIGCONT)

        name = self.start_run({})
        self.new_task()
        self.moto.kill()
        self.assertIn("connection refused", self.output({}, False))
        self.assertEqual([e["success"] for e in self.node.finished(name)], [], "the task may still be running")


if __name__ == "__main__":
    cases.main()
