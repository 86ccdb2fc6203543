"""Reads the tests of a build directory from CTest, which is the only place where tests are declared."""

import dataclasses
import json
import pathlib
import re
import subprocess
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
# A case that has reached its time limit gets this long to clean up and to report the failure itself.
CLEANUP_S = 60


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
    timeout_s: float | None = None  # Counts from the last output, because each finished case prints.
    skip_status: int | None = None
    runs_alone: bool = False

    @property
    def is_batch(self) -> bool:
        """Whether the job only computes, so that its result does not depend on when it gets the CPU."""
        return "batch" in self.labels

    @property
    def is_compiled(self) -> bool:
        """Whether the test is a C++ program of its own, which links the code that it tests."""
        return bool(self.labels & {"unit", "sim"})

    @property
    def runs_dkron(self) -> bool:
        return "DKRON_BINARY" in self.environment

    @property
    def targets(self) -> list[str]:
        """What must be built before the test can start."""
        return (["dkron"] if self.runs_dkron else []) + read_labels(self.labels, "needs")


def read_labels(labels: frozenset[str], key: str) -> list[str]:
    """Returns the values of the labels `key=VALUE`."""
    return sorted(label.partition("=")[2] for label in labels if label.startswith(f"{key}="))


def reconfigure(build: pathlib.Path) -> None:
    """Runs CMake if a declaration has changed, so that the list of tests is current before anything is built."""
    result = subprocess.run(["cmake", "--build", ".", "--target", "build.ninja"], cwd=build, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if result.returncode:
        raise SystemExit(result.stdout)


def read_tests(build: pathlib.Path, selection: list[str]) -> list[Job]:
    """`selection` holds arguments for ctest. CTest only reports the command of a test whose program is built."""
    listing = subprocess.run(["ctest", "--show-only=json-v1", *selection], cwd=build, check=True, capture_output=True)
    return [parse_test(test) for test in json.loads(listing.stdout)["tests"]]


def parse_test(test: dict[str, Any]) -> Job:
    properties = {entry["name"]: entry["value"] for entry in test["properties"]}
    labels = frozenset(properties.get("LABELS", []))
    environment = dict(re.findall(r"^(\w+)=(.*)$", "\n".join(properties.get("ENVIRONMENT", [])), re.MULTILINE))
    case_limit_s = environment.get("TEST_TIMEOUT_S")
    return Job(
        name=test["name"],
        command=test.get("command", []),
        directory=pathlib.Path(properties["WORKING_DIRECTORY"]),
        environment=environment,
        labels=labels,
        timeout_s=float(case_limit_s) + CLEANUP_S if case_limit_s else properties.get("TIMEOUT"),
        skip_status=properties.get("SKIP_RETURN_CODE"),
        runs_alone=properties.get("RUN_SERIAL", False))
