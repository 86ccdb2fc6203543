"""Remembers each pass of a test under a hash of everything that the test depends on."""

import hashlib
import json
import os
import pathlib
import shutil
from collections.abc import Callable, Iterable

from catalog import Job
from changes import Snapshot
from programs import read_link_inputs
from records import read_record, write_record

# The prefixes of the variables that choose a test's tools, cases, sizes or random numbers.
VARIABLES = ("PATH", "SEED", "ROUNDS", "DKRON_", "GTEST_", "TEST_")
# It changes with the version of any library or tool of the system.
INSTALLED_PACKAGES = pathlib.Path("/var/lib/dpkg/status")
# These need not come from a Debian package.
TOOLS = ("node", "python3", "g++", "cmake")


class Passes:
    """`find_inputs` selects the files that a test depends on. With `repeats`, no test counts as passed."""

    def __init__(self, root: pathlib.Path, build: pathlib.Path, files: Snapshot,
                 find_inputs: Callable[[Job, Iterable[str]], list[str]], repeats: bool = False) -> None:
        self.root = root
        self.build = build
        self.files = files
        self.written_at = {path: self.find_write_time(path) for path in files}
        self.find_inputs = find_inputs
        self.repeats = repeats
        self.link_inputs = read_link_inputs(build)
        self.path = build / "test-passes.json"
        self.recorded = read_record(self.path)
        self.keys: dict[str, str] = {}
        self.hashes: dict[pathlib.Path, str] = {}
        self.machine = [os.getuid(), sorted(item for item in os.environ.items() if item[0].startswith(VARIABLES)),
                        INSTALLED_PACKAGES.exists() and self.hash_file(INSTALLED_PACKAGES),
                        [os.stat(path).st_mtime_ns for path in map(shutil.which, TOOLS) if path]]

    def has_passed(self, job: Job) -> bool:
        """Call it when the test's targets are built, and before the test starts."""
        objects = [path for target in job.targets for path in self.link_inputs.get(target, [])]
        inputs = [job.command, job.environment, self.machine,
                  [(path, self.files[path]) for path in self.find_inputs(job, self.files)],
                  [self.hash_file(self.build / path) for path in objects]]
        self.keys[job.name] = hashlib.sha256(json.dumps(inputs).encode()).hexdigest()
        return not self.repeats and self.recorded.get(job.name) == self.keys[job.name]

    def record(self, job: Job) -> None:
        """A test may have read a file that was edited during the run, so its pass proves nothing about `files`."""
        if any(self.find_write_time(path) != self.written_at[path] for path in self.find_inputs(job, self.files)):
            return
        self.recorded[job.name] = self.keys[job.name]
        write_record(self.path, self.recorded)

    def forget(self, job: Job) -> None:
        """Call it after a failure, which an earlier pass with the same inputs must not hide."""
        if self.recorded.pop(job.name, None):
            write_record(self.path, self.recorded)

    def find_write_time(self, path: str) -> int | None:
        try:
            return (self.root / path).lstat().st_mtime_ns
        except FileNotFoundError:
            return None

    def hash_file(self, path: pathlib.Path) -> str:
        if path not in self.hashes:
            with path.open("rb") as file:
                self.hashes[path] = hashlib.file_digest(file, "sha1").hexdigest()
        return self.hashes[path]
