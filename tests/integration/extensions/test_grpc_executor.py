"""The grpc executor against a real Go server (grpc_server.go). Its settings are tested in grpc_test.cpp."""

import base64
import itertools
import json
import os
import pathlib
import re
import subprocess
import unittest

import cases
from harness import ROOT, Server, eventually, freeze, run_dkron

PROGRAM = pathlib.Path(os.environ.get("DKRON_TEST_PLUGINS", ROOT / "build/release/tests/plugins")) / "grpc-server"
SCHEMA = {
    "notes.proto": """import "note.proto";
        service Notes {
          rpc Echo(Note) returns (Note); rpc Fail(Note) returns (Note); rpc Hang(Note) returns (Note);
          rpc Header(Note) returns (Note); rpc Repeat(Note) returns (stream Note);
          rpc Join(stream Note) returns (Note); rpc Chat(stream Note) returns (stream Note);
        }""",
    "note.proto": """import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto"; import "kind.proto";
        message Note {
          string text = 1; int32 count = 2; google.protobuf.Any any = 3; google.protobuf.Timestamp due_at = 4;
          Kind kind = 5; NEW_FIELD
        }""",
    "kind.proto": "enum Kind { PLAIN = 0; URGENT = 1; }",
    # Nothing imports it, so its message must be looked up when an Any names it.
    "extra.proto": "message Extra { map<string, int64> sizes = 1; } service Other {}",
}
NOTE = {"text": "<é>", "dueAt": "2026-01-02T03:04:05Z", "kind": "URGENT",
        "any": {"@type": "type.googleapis.com/test.Extra", "sizes": {"a": "1"}}}


class GrpcExecutor(unittest.TestCase):
    """One dkron server for the class. Each test has its own gRPC server, on the same IP address."""

    @classmethod
    def setUpClass(cls):
        s = cls.node = Server()
        cls.addClassCleanup(s.close)
        key = s.directory / "secrets.key"
        key.write_text(base64.b64encode(bytes(range(32))).decode() + "\n")
        key.chmod(0o600)
        s.arguments.append(f"--secrets-key-file={key}")
        # Nothing listens there, so every call would fail if it used the proxy.
        s.environment = {"no_proxy": "", "no_grpc_proxy": "",
                         **dict.fromkeys(("grpc_proxy", "https_proxy", "http_proxy"), f"http://{s.ip}:1")}
        s.start()
        cls.numbers = itertools.count()
        cls.protoset = cls.compile("first", "")

    @classmethod
    def compile(cls, name, new_field):
        for file, text in SCHEMA.items():
            (cls.node.directory / file).write_text(
                'syntax = "proto3"; package test; ' + text.replace("NEW_FIELD", new_field))
        subprocess.run(["protoc", "--include_imports", f"--descriptor_set_out={name}", "notes.proto", "extra.proto"],
                       cwd=cls.node.directory, check=True)
        return str(cls.node.directory / name)

    def serve(self, *arguments):
        self.assertTrue(PROGRAM.exists(), "the Go server was not built; run packaging/install-deps")
        self.log = self.node.directory / f"server{next(self.numbers)}.log"
        with self.log.open("w") as log:
            self.server = self.enterContext(subprocess.Popen(
                [PROGRAM, f"-listen={self.node.ip}:0", f"-protoset={self.protoset}", *arguments],
                cwd=self.node.directory, stdout=log))
        self.addCleanup(self.server.kill)
        self.address = self.wait_log(r"listening (\S+)\n")[1]

    def wait_log(self, pattern):
        return eventually(lambda: re.search(pattern, self.log.read_text()), f"the server prints {pattern}")

    def calls(self):
        return re.findall(r"called (\S+) (\S+)", self.log.read_text())

    def begin(self, method, *messages, fields=None, inputs=None, **config):
        name = f"job{next(self.numbers)}"
        config = {"url": f"{self.address}/test.Notes/{method}", **config}
        if messages:
            config["body"] = "\n".join(map(json.dumps, messages))
        saved = self.node.set_job(name, executor="grpc", executor_config=config, **(fields or {}))
        self.assertFalse(saved.get("warnings"))
        self.assertEqual(self.node.call("POST", f"/v1/jobs/{name}/run", inputs).status, 200)
        return name

    def finish(self, name, success):
        path = f"/v1/jobs/{name}/executions/{self.node.wait_finished(name)[0]['id']}"
        self.execution = self.node.get(path)
        self.assertEqual(self.execution["success"], success, self.execution.get("output", "")[:1000])
        return self.execution.get("output", "")

    def succeeds(self, method, *messages, **config):
        """Returns the responses."""
        output = self.finish(self.begin(method, *messages, **config), True)
        return [json.loads(text) for text in re.split(r"(?m)^(?=\{)", output)[1:]]

    def fails(self, text, method, *messages, **config):
        self.assertIn(text, self.finish(self.begin(method, *messages, **config), False))

    def check_schema(self, **config):
        self.assertEqual(self.succeeds("Echo", NOTE, **config), [NOTE])
        self.fails('service "test.Notes" does not include a method named "Nothing"', "Nothing", **config)
        self.fails('service "test.Missing"', "", url=f"{self.address}/test.Missing.Echo", **config)

    def test_reflection_v1alpha(self):
        self.serve()
        self.check_schema()

    def test_reflection_v1_with_one_file_per_response(self):
        self.serve("-reflection=v1")
        self.check_schema()

    def test_a_descriptor_set_replaces_reflection(self):
        self.serve("-reflection=none")
        self.fails("Failed querying reflection server: server does not support the reflection API", "Echo")
        self.check_schema(protoset=self.protoset)
        self.fails("protoset: the file descriptors are malformed", "Echo", protoset=f"{self.node.directory}/note.proto")

    def test_a_new_schema_is_used_at_once(self):
        self.serve()
        self.fails("Failed querying reflection server: error getting request data: ", "Echo", {"added": True})
        self.assertEqual(self.calls(), [])
        self.succeeds("Echo")
        self.server.kill()
        self.server.wait()
        self.serve(f"-listen={self.address}", f"-protoset={self.compile('second', 'bool added = 6;')}")
        self.assertEqual(self.succeeds("Echo", {"added": True}), [{"added": True}])

    def test_streams_share_one_connection(self):
        self.serve()
        a, b = {"text": "a"}, {"text": "b", "count": 2}
        self.assertEqual(self.succeeds("Echo"), [{}])
        self.assertEqual(self.succeeds("Repeat", b), [b, b])
        self.assertEqual(self.succeeds("Join", a, b), [{"text": "ab"}])
        self.assertEqual(self.succeeds("Chat", a, b), [a, b])
        self.assertEqual(self.succeeds("Chat"), [])
        self.assertEqual(len({client for _, client in self.calls()}), 1)
        self.fails('"test.Notes.Echo" is a unary RPC, but request data contained more than 1 message', "Echo", a, b)
        self.assertEqual([method for method, _ in self.calls()], ["Echo", "Repeat", "Join", "Chat", "Chat"])

    def test_expectations_payload_and_metadata(self):
        self.serve()
        missing = {"count": 5, "text": "no such note"}
        self.fails("server returned NotFound code, expected OK: no such note", "Fail", missing)
        self.assertEqual(self.finish(self.begin("Fail", missing, expectCode="0,NOT_FOUND"), True),
                         "Status: NotFound: no such note\n")
        self.fails("server returned Unavailable code", "Fail", {"count": 14})
        self.assertEqual(len(self.calls()), 3)
        self.fails("did not match the expected body", "Echo", {"text": "a"}, expectBody='"text": "b"')
        self.succeeds("Echo", {"text": "a"}, expectBody='"text": "b"', inputs={"payload": '{"text": "b"}'})
        key = self.succeeds("Header", {"text": "idempotency-key"})[0]["text"]
        self.assertEqual(key, f"{self.execution['job_name']}/{self.execution['group']}/1")
        self.assertEqual(self.succeeds("Header", {"text": "x-bin"}, headers='["X-Bin: aGk="]'), [{"text": "hi"}])

    def test_credentials_are_sent_and_masked(self):
        self.serve("-token=Bearer right-token")
        for name in ("right", "wrong"):
            value = json.dumps([f"authorization: Bearer {name}-token"])
            eventually(lambda: self.node.call("PUT", f"/v1/secrets/{name}", value).status == 200, "it is stored")
        right, wrong = ({"secrets": {"config": {"headers": name}}} for name in ("right", "wrong"))
        self.assertEqual(self.succeeds("Header", {"text": "authorization"}, fields=right), [{"text": "***"}])
        self.fails("Failed querying reflection server: Unauthenticated: unknown token ***", "Echo", fields=wrong)
        self.fails("server returned Unauthenticated code, expected OK: unknown token ***", "Echo", fields=wrong,
                   protoset=self.protoset)

    def cancel(self, name):
        run = eventually(lambda: self.node.executions(name), "the run has started")[0]
        self.assertEqual(self.node.call("POST", f"/v1/jobs/{name}/executions/{run['id']}/cancel").status, 202)
        return self.finish(name, False)

    def test_cancel_and_timeout_end_the_call_on_the_server(self):
        self.serve()
        name = self.begin("Hang", {"text": "canceled"}, timeout="1h")
        self.wait_log("called Hang")
        self.assertIn("canceled", self.cancel(name))
        self.wait_log("ended canceled")
        self.fails("grpc: timed out after 2s while waiting for the response", "Hang", {"text": "slow"}, timeout="2")
        self.wait_log("ended slow")

    def test_an_endless_stream_stops_writing(self):
        self.serve()
        name = self.begin("Repeat", {"text": "x" * 100_000, "count": -1}, timeout="1h")
        self.wait_log("sent 400")
        self.assertIn("}\nWarning: the output is full; only the last response will follow.\n", self.cancel(name))
        self.assertLess(self.execution["output_bytes"], 17 << 20)
        self.wait_log("ended Repeat")

    def test_a_server_that_is_stopped_is_killed_and_is_absent(self):
        self.serve()
        name = self.begin("Hang", timeout="1h")
        self.wait_log("called Hang")
        freeze(self.server.pid)
        self.fails("grpc: timed out after 300ms while ", "Echo", timeout="300ms")
        self.server.kill()
        self.assertIn("server returned Unavailable code, expected OK: ", self.finish(name, False))
        self.server.wait()
        self.fails(f"error connecting to {self.address}: ", "Echo")
        self.assertIn("Connection refused", self.execution["output"])

    def test_tls_is_verified(self):
        directory = self.node.directory
        for words in (["ca", "create"], ["cert", "create", "--server", "--node-name=right", f"--ip={self.node.ip}"],
                      ["cert", "create", "--server", "--node-name=other"]):
            run_dkron("tls", *words, f"--dir={directory}").check_returncode()
        trusting = {"tlsEnable": "true", "tlsRootCAsFile": f"{directory}/dkron-ca.pem"}
        careless = {"tlsEnable": "true", "tlsNoVerifyPeer": "true"}
        identity = {"tlsCertificateFile": f"{directory}/server-other.pem",
                    "tlsCertificateKeyFile": f"{directory}/server-other-key.pem"}
        self.serve("-certificate=server-right", "-client-ca=dkron-ca.pem")
        self.succeeds("Echo", **trusting, **identity)
        self.succeeds("Echo", **careless, **identity)
        mismatched = {**identity, "tlsCertificateKeyFile": f"{directory}/server-right-key.pem"}
        for config in ({}, trusting, {"tlsEnable": "true", **identity}, {**trusting, **mismatched},
                       {**careless, **mismatched}):
            self.fails("", "Echo", **config)
        self.fails("has no valid CERTIFICATE block", "Echo", tlsEnable="true", tlsRootCAsFile=self.protoset)
        self.assertEqual(len(self.calls()), 2)
        self.serve("-certificate=server-other")
        self.fails("is not in peer certificate", "Echo", **trusting)
        self.succeeds("", url=f"grpcs://{self.address}/test.Notes/Echo", tlsNoVerifyPeer="true")


if __name__ == "__main__":
    cases.main()
