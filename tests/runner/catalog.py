"""Reads the tests of a build directory from CTest, which is the only place where tests are declared."""

import dataclasses
import json
import pathlib
import re
import subprocess
from typing import Any

CORES_LABEL = "cores="


@dataclasses.dataclass
class Job:
    """A test, or a build that tests wait for."""

    name: str
    command: list[str]
    directory: pathlib.Path
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    labels: frozenset[str] = frozenset()
    cores: float = 1.0  # Reserved while the job runs.
    expected_s: float = 0.0
    timeout_s: float | None = None
    skip_status: int | None = None
    runs_alone: bool = False

    @property
    def is_batch(self) -> bool:
        """Whether the job only computes, so that its result does not depend on when it gets the CPU."""
        return "batch" in self.labels


def read_tests(build: pathlib.Path, selection: list[str]) -> list[Job]:
    """`selection` holds arguments for ctest. CTest only reports the command of a test whose program is built."""
    listing = subprocess.run(["ctest", "--show-only=json-v1", *selection], cwd=build, check=True, capture_output=True)
    return [parse_test(test) for test in json.loads(listing.stdout)["tests"]]


def parse_test(test: dict[str, Any]) -> Job:
    properties = {entry["name"]: entry["value"] for entry in test["properties"]}
    labels = frozenset(properties.get("LABELS", []))
    cores = [float(label.removeprefix(CORES_LABEL)) for label in labels if label.startswith(CORES_LABEL)]
    return Job(
        name=test["name"],
        command=test.get("command", []),
        directory=pathlib.Path(properties["WORKING_DIRECTORY"]),
        environment=dict(re.findall(r"^(\w+)=(.*)$", "\n".join(properties.get("ENVIRONMENT", [])), re.MULTILINE)),
        labels=labels,
        cores=max(cores, default=1.0),
        expected_s=properties.get("COST", 0.0),
        timeout_s=properties.get("TIMEOUT"),
        skip_status=properties.get("SKIP_RETURN_CODE"),
        runs_alone=properties.get("RUN_SERIAL", False))
