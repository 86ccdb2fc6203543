"""One server with access control and secrets, called over plain HTTP with the management token."""

from harness import DEADLINE_S, Server, eventually
from secured import checked_dkron


class AdministeredServer(Server):
    def __init__(self, *arguments):
        super().__init__(arguments=["--acl-enabled", *arguments], environment={"DKRON_EXECUTORS_ALLOW": "all"})
        key_file = self.directory / "secrets.key"
        key_file.write_text(checked_dkron("keygen"))
        key_file.chmod(0o600)
        self.arguments.append(f"--secrets-key-file={key_file}")
        self.credentials = {}

    def start(self):
        super().start()
        self.credentials = {"Authorization": "Bearer " + self.call("POST", "/v1/acl/bootstrap").json["secret"]}
        return self

    def call(self, method, path, body=None, headers=None, timeout=DEADLINE_S):
        return super().call(method, path, body, {**self.credentials, **(headers or {})}, timeout)


class ManagedServer(AdministeredServer):
    """Also has managed credentials."""

    def __init__(self, *arguments):
        super().__init__("--disable-http-tls", f"--encrypt={checked_dkron('keygen').strip()}", *arguments)
        directory = self.directory
        checked_dkron("tls", "ca", "create", f"--dir={directory}")
        self.arguments += [f"--trusted-ca-file={directory}/dkron-ca.pem", f"--ca-key-file={directory}/dkron-ca-key.pem",
                           f"--credentials-dir={directory}/credentials"]

    def start(self):
        super().start()
        eventually(lambda: self.get("/v1/nodes"), "the server has registered itself")
        return self
