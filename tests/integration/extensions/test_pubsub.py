"""The gcppubsub executor against the stand-in of pubsub_server.py."""

import json
import subprocess

import cases
from harness import DEADLINE_S, ServerTest, eventually
from pubsub_server import Google, Schema

UNCONFIRMED = "; the message may have been published"
PUBLISHING = 'publish message to topic "jobs": '


class PubSub(ServerTest):
    @classmethod
    def setUpClass(cls):
        cls.schema = Schema()

    def start(self, uses_emulator=False):
        """Every address and file that the executor would use by default is replaced by one of the test."""
        self.node = self.server(arguments=["--executors-allow=gcppubsub"])
        self.directory = self.node.directory
        self.google = self.start_google()
        self.node.environment = {
            "HOME": str(self.directory), "CLOUDSDK_CONFIG": "", "GOOGLE_APPLICATION_CREDENTIALS": "",
            "GCE_METADATA_HOST": self.google.host, "CLOUDSDK_API_ENDPOINT_OVERRIDES_PUBSUB": self.google.url + "/",
            "PUBSUB_EMULATOR_HOST": self.google.host if uses_emulator else ""}
        self.node.start()
        self.jobs = 0

    def start_google(self):
        google = Google(self.node.ip, self.schema, self.directory)
        self.addCleanup(google.close)
        return google

    def write_credentials(self, name, **fields):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps({**fields, "token_uri": f"{self.google.url}/token"}))
        return str(path)

    def write_key(self, name):
        key = self.directory / f"{name}.pem"
        subprocess.run(["openssl", "genrsa", "-out", key, "2048"], check=True, capture_output=True, timeout=DEADLINE_S)
        return self.write_credentials(f"{name}.json", type="service_account", client_email="jobs@example.com",
                                      private_key=key.read_text())

    def write_user(self, name, refresh_token="1//refresh"):
        return self.write_credentials(name, type="authorized_user", client_id="id", client_secret="s&c",
                                      refresh_token=refresh_token, quota_project_id="payer")

    def start_run(self, config, **fields):
        self.jobs += 1
        name = f"job{self.jobs}"
        self.node.set_job(name, executor="gcppubsub",
                          executor_config={"project": "shop", "topic": "jobs", "data": "AP8=", **config}, **fields)
        self.node.run(name, wait=False)
        return name

    def finish(self, name, success):
        execution = self.node.wait_finished(name)[0]
        execution = self.node.get(f"/v1/jobs/{name}/executions/{execution['id']}")
        self.assertEqual(execution["success"], success, execution["output"])
        return execution["output"].removesuffix("\n")

    def succeeds(self, **config):
        return self.finish(self.start_run(config), True)

    def fails(self, **config):
        return self.finish(self.start_run(config), False)

    def test_a_service_account_publishes_and_its_token_is_reused_until_it_is_refused(self):
        self.start()
        key = self.write_key("account")
        self.assertEqual(self.succeeds(credentialsFile=key, topic="a%b+c", attributes={"ä": '"'}, orderingKey="k"),
                         "1001")
        run_id = f"job1/{self.node.finished('job1')[0]['group']}/1"
        self.assertEqual(self.google.published, [{"topic": "projects/shop/topics/a%b+c", "messages": [
            {"data": b"\0\xff", "attributes": {"ä": '"', "dkron-run-id": run_id}, "orderingKey": "k"}]}])
        self.assertEqual(self.succeeds(credentialsFile=key), "1002")
        self.assertEqual((self.google.grants, len(self.google.clients)), (["key"], 1))
        self.google.tokens.clear()
        self.assertEqual(self.succeeds(credentialsFile=key), "1003")
        self.assertEqual(self.google.grants, ["key", "key"])
        self.google.faults = [401, 401]
        self.assertEqual(self.fails(credentialsFile=key), PUBLISHING + "401 FAULT: refused Bearer ***")
        self.assertEqual(self.fails(credentialsFile=self.write_key("stranger")),
                         'create client for project "shop": error getting a token: 400 INVALID_ARGUMENT: '
                         "invalid JWT signature")

    def test_default_credentials_come_from_gcloud_or_else_the_metadata_server(self):
        self.start()
        self.assertRegex(self.fails(), '^create client for project "shop": .*no Google credentials were found: set')
        self.google.has_metadata, self.google.lifetime_s = True, 60
        self.succeeds()
        self.write_user(".config/gcloud/application_default_credentials.json")
        self.succeeds()
        self.assertEqual(self.google.grants, ["metadata", "user"], "a token with a minute left is not reused")
        self.assertEqual([headers["X-Goog-User-Project"] for headers in self.google.headers], [None, "payer"])
        self.assertIn(": *** has been revoked", self.fails(credentialsFile=self.write_user("old.json", "1//old")))
        self.assertIn("use credentials of the type service_account or authorized_user",
                      self.fails(credentialsFile=self.write_credentials("other.json", type="external_account")))
        self.assertIn("/missing.json", self.fails(credentialsFile=str(self.directory / "missing.json")))

    def test_an_endpoint_that_only_the_job_names_gets_no_token(self):
        self.start()
        self.google.has_metadata = True
        self.succeeds(endpoint=self.google.url)
        other = self.start_google()
        self.assertIn("401 UNAUTHENTICATED: invalid credentials; endpoint gets no credentials unless",
                      self.fails(endpoint=other.url))
        self.assertIn("credentialsFile cannot be used",
                      self.fails(endpoint=other.url, credentialsFile=self.write_user("user.json")))
        other.requires_token = False
        self.succeeds(endpoint=other.url)
        self.assertEqual([headers["Authorization"] for headers in other.headers], [None, None])
        self.assertEqual(self.google.grants, ["metadata"])

    def test_an_emulator_gets_a_payload_without_credentials(self):
        self.start(uses_emulator=True)
        self.google.requires_token = False
        self.succeeds()
        self.assertLess(self.node.call("POST", "/v1/jobs/job1/run", {"payload": "other"}).status, 300)
        self.node.wait_finished("job1", count=2)
        self.assertEqual([request["messages"][0]["data"] for request in self.google.published], [b"\0\xff", b"other"])
        self.assertEqual([headers["Authorization"] for headers in self.google.headers], [None, None])

    def test_a_server_that_is_overloaded_slow_killed_and_absent(self):
        self.start()
        google = self.google
        google.has_metadata = True
        google.faults = [429, 503]
        self.assertEqual(self.succeeds(), "1001")
        self.assertEqual(len(google.headers), 3)
        google.faults = ["close", 404]
        self.assertRegex(self.fails(), f"^{PUBLISHING}404.*{UNCONFIRMED}$")
        google.faults = [429, 403]
        self.assertEqual(self.fails(), PUBLISHING + "403 FAULT: refused Bearer ***")
        for faults in ([500, 404], ["no ID"], ["close"]):
            google.faults = faults
            self.assertRegex(self.fails(), f"^{PUBLISHING}.*{UNCONFIRMED}$")
        google.faults = [429] * 10
        self.assertRegex(self.fails(timeout="500ms"), "429 FAULT|timed out after 500ms")
        google.faults = ["hang"] * 10
        name = self.start_run({"timeout": "1h"})
        eventually(lambda: len(google.faults) < 10, "the server has the request")
        self.assertLess(self.node.call("POST", f"/v1/jobs/{name}/cancel").status, 300)
        self.assertIn("canceled", self.finish(name, False))
        self.assertTrue(google.hung_up.wait(DEADLINE_S), "the canceled run closes its connection")
        self.assertRegex(self.fails(timeout="2s"), f"^gcppubsub: timed out after 2s while .*{UNCONFIRMED}$")
        google.close()
        self.assertRegex(self.fails(), f"^{PUBLISHING}.*connection refused$")
        self.assertEqual(len(google.published), 1)


if __name__ == "__main__":
    cases.main()
