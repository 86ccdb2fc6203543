"""The rule about cluster versions finds what it forbids."""

import unittest

from version_floor import check_sources

FEATURES = """ClusterVersion kFirstClusterVersion = 1; ClusterVersion kOldestLiveVersion = 11;
    ClusterVersion kMaxClusterVersion = 12; ClusterVersion kOwedVersion = 11; ClusterVersion kNextVersion = 12;"""


def problems(text, path="roles/api/a.cpp"):
    return list(check_sources({"core/state/features.h": FEATURES, path: text}))


class VersionFloor(unittest.TestCase):
    def test_a_comparison_up_to_the_floor_is_found_outside_the_apply_rules(self):
        for text in ("version >= state::kOwedVersion", "replica.cluster_version() < 5", "9 <= peer->max_version",
                     "state::cluster_version_of(*cluster) >=\n  11", "since > state::kFirstClusterVersion",
                     "constexpr state::ClusterVersion kRegionsVersion = 9;"):
            self.assertEqual(len(problems(text)), 1, text)
            self.assertEqual(problems(text, "core/state/jobs/a.cpp"), [], text)

    def test_the_floor_and_later_versions_may_be_named(self):
        for text in ("version < state::kOldestLiveVersion", "version >= state::kNextVersion", "format_version > 1",
                     "config.max_cluster_version != 0", "ClusterVersion version = state::kFirstClusterVersion;"):
            self.assertEqual(problems(text), [], text)

    def test_a_release_adds_one_constant(self):
        self.assertEqual(problems("ClusterVersion kOtherVersion = 12;", "core/state/a.h"),
                         ["a release adds one constant, but version 12 has kNextVersion, kOtherVersion"])


if __name__ == "__main__":
    unittest.main()
