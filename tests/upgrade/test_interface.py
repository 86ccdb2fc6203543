"""Nothing that the previous release has published may disappear, unless it is an intended break.

The interface.txt and openapi.json of its fixture list what it has published.
"""

import functools
import re
import unittest

import interface
import openapi_facts
from harness import ROOT, Server
from previous.intended_breaks import INTERFACE, read_breaks, settings_of
from releases import PREVIOUS_RELEASE
from stored_state import FIXTURES, load

RECORDED = FIXTURES / PREVIOUS_RELEASE
BREAKS = read_breaks()


def released(*kinds):
    return {line for line in (RECORDED / "interface.txt").read_text().splitlines() if line.split()[0] in kinds}


def names(facts):
    return sorted(fact.split()[1] for fact in facts)


def missing(promised, current):
    assert promised, "nothing was recorded"
    return set(promised) - set(current)


def missing_settings():
    current = interface.setting_facts([*names(released("setting")), "no-such-setting"])
    assert "setting no-such-setting" not in current
    return missing(released("setting"), current)


def missing_rpcs():
    current = set(interface.rpc_facts([*names(released("rpc")), "/types.v1.Dkron/NoSuchMethod"]))
    assert "rpc /types.v1.Dkron/NoSuchMethod" not in current
    return missing(released("rpc"), current)


def unserved_routes(server, document):
    @functools.cache
    def allowed_methods(path):
        return re.findall(r"\w+", server.call("OPTIONS", re.sub(r"\{\w+\}", "1", path)).headers.get("Allow", ""))

    assert allowed_methods("/v1/no-such-route") == []
    return {f"{method} {path}" for method, path, _ in openapi_facts.operations(document)
            if method not in allowed_methods(path)}


class ReleasedInterface(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        server, document = Server(), load(RECORDED / "openapi.json")
        cls.addClassCleanup(server.close)
        interface.start_busy_server(server)
        cls.missing = {
            "commands and flags": missing(released("command", "flag"), interface.command_facts()),
            "settings": missing_settings(),
            "protobuf methods and fields": missing(released("proto"), interface.proto_facts(ROOT)),
            "served RPCs": missing_rpcs(),
            "metrics": missing(released("metric"), interface.metric_facts(server)),
            "documented routes, parameters, status codes and fields":
                missing(set(openapi_facts.facts(document)), openapi_facts.facts(server.get("/v1/openapi.json"))),
            "served routes": unserved_routes(server, document),
        }

    def test_all_that_is_missing_is_an_intended_break(self):
        for kind, facts in self.missing.items():
            with self.subTest(kind):
                self.assertEqual(sorted(fact for fact in facts if not any(one.covers_fact(fact) for one in BREAKS)), [],
                                 "released, and now missing")

    def test_each_intended_break_of_the_interface_is_used(self):
        """Each fact uses the first entry that covers it, so a repeated entry is an unused one."""
        used = {next((one for one in BREAKS if one.covers_fact(fact)), None)
                for facts in self.missing.values() for fact in facts}
        self.assertEqual([str(one) for one in BREAKS if one.subject == INTERFACE and one not in used], [])

    def test_the_settings_for_the_released_tests_exist(self):
        settings = sorted(settings_of(BREAKS))
        self.assertEqual(names(interface.setting_facts([*settings, "no-such-setting"])), settings)


if __name__ == "__main__":
    unittest.main()
