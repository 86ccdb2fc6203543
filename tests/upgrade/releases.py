"""The releases that this build must stay compatible with."""

import pathlib

_LINES = pathlib.Path(__file__).with_name("releases.txt").read_text().splitlines()
# The highest cluster version of each release.
CLUSTER_VERSIONS = {line.split()[0]: int(line.split()[2]) for line in _LINES if line[:1].isdigit()}
PREVIOUS_RELEASE = list(CLUSTER_VERSIONS)[-1]
