"""A server with authentication and a key for secrets, which tokens, policies and secrets need."""

import base64

from harness import DEADLINE_S, Server, eventually

LOGIN = {"DKRON_USERNAME": "admin", "DKRON_PASSWORD": "a password for tests"}
# The secrets in the fixtures are encrypted with KEY.
KEY, OTHER_KEY = (base64.b64encode(letter * 32).decode() for letter in (b"a", b"b"))
REPORT_RULES = '{"job": {"report*": {"capabilities": ["read"]}}}'
THREE_DAYS = {"from": "2024-03-01T00:00:00Z", "to": "2024-03-03T00:00:00Z"}


def bearer(secret):
    return {"Authorization": f"Bearer {secret}"}


class SecuredServer(Server):
    """Sends `credentials` with each request that has none of its own."""

    credentials = {"Authorization": "Basic " + base64.b64encode(":".join(LOGIN.values()).encode()).decode()}

    def launch(self):
        self.write_keys(KEY)
        self.environment.update(LOGIN, DKRON_ACL_ENABLED="true", DKRON_SECRETS_KEY_FILE="secrets.key")
        self.environment.setdefault("DKRON_EXECUTORS_ALLOW", "http,shell")
        return super().launch()

    def write_keys(self, *keys):
        (self.directory / "secrets.key").write_text("\n".join(keys) + "\n")

    def call(self, method, path, body=None, headers=None, timeout=DEADLINE_S):
        return super().call(method, path, body, {**self.credentials, **(headers or {})}, timeout)

    def wait_version(self):
        """Waits until the cluster is at the highest version that all its servers support."""
        def has_risen():
            state = self.get("/v1/cluster/version")
            return state["cluster_version"] == min(node["max_cluster_version"] for node in state["nodes"])
        eventually(has_risen, "the cluster version rises")
        return self

    def wait_backfill(self, job):
        path = f"/v1/jobs/{job}/backfill"
        eventually(lambda: self.get(path)["status"] == "completed", f"the backfill of {job} completes")
        return self.get(path)
