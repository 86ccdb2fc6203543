"""Nothing that a release has published may disappear: fixtures/*/interface.txt and openapi.json list it."""

import re
import unittest

import interface
import openapi_facts
from harness import ROOT, Server
from stored_state import FIXTURES, load


def released(*kinds):
    """The facts of these kinds, from all releases."""
    lines = [line for file in FIXTURES.glob("*/interface.txt") for line in file.read_text().splitlines()]
    return {line for line in lines if line.split()[0] in kinds}


def names(facts):
    return sorted(fact.split()[1] for fact in facts)


def released_documents():
    return [load(file) for file in FIXTURES.glob("*/openapi.json")]


class ReleasedInterface(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.server = Server()
        cls.addClassCleanup(cls.server.close)
        interface.start_busy_server(cls.server)

    def assert_kept(self, promised, current):
        self.assertTrue(promised, "nothing was recorded")
        self.assertEqual(sorted(set(promised) - set(current)), [], "released, and now missing")

    def test_commands_and_flags(self):
        self.assert_kept(released("command", "flag"), interface.command_facts())

    def test_settings(self):
        current = interface.setting_facts([*names(released("setting")), "no-such-setting"])
        self.assert_kept(released("setting"), current)
        self.assertNotIn("setting no-such-setting", current)

    def test_protobuf_methods_and_fields(self):
        self.assert_kept(released("proto"), interface.proto_facts(ROOT))

    def test_rpcs_are_served(self):
        current = set(interface.rpc_facts([*names(released("rpc")), "/types.v1.Dkron/NoSuchMethod"]))
        self.assert_kept(released("rpc"), current)
        self.assertNotIn("rpc /types.v1.Dkron/NoSuchMethod", current)

    def test_metrics(self):
        # The first release declared this counter as a gauge. Its name and values are unchanged.
        promised = {fact.replace("process_cpu_seconds_total gauge", "process_cpu_seconds_total counter")
                    for fact in released("metric")}
        self.assert_kept(promised, interface.metric_facts(self.server))

    def test_routes_parameters_status_codes_and_fields_are_documented(self):
        promised = {fact for document in released_documents() for fact in openapi_facts.facts(document)}
        self.assert_kept(promised, openapi_facts.facts(self.server.get("/v1/openapi.json")))

    def test_routes_are_served(self):
        routes = {(method, re.sub(r"\{\w+\}", "1", path)) for document in released_documents()
                  for method, path, _ in openapi_facts.operations(document)}
        served = {(method, path) for path in {path for _, path in routes} for method in self.allowed_methods(path)}
        self.assert_kept(routes, served)
        self.assertEqual(self.allowed_methods("/v1/no-such-route"), [])

    def allowed_methods(self, path):
        return re.findall(r"\w+", self.server.call("OPTIONS", path).headers.get("Allow", ""))


if __name__ == "__main__":
    unittest.main()
