"""Remembers each pass of `./dev check` under a hash of everything that the test depends on."""

import hashlib
import json
import os
import pathlib

from catalog import Job
from changes import Snapshot
from impact import Impact
from programs import read_link_inputs
from records import read_record, write_record


class Passes:
    def __init__(self, build: pathlib.Path, files: Snapshot, impact: Impact) -> None:
        self.build = build
        self.files = files
        self.impact = impact
        self.link_inputs = read_link_inputs(build)
        self.path = build / "test-passes.json"
        self.recorded = read_record(self.path)
        self.keys: dict[str, str] = {}
        self.object_hashes: dict[str, str] = {}

    def has_passed(self, job: Job) -> bool:
        """Call it when the test's targets are built, and before the test starts."""
        objects = [path for target in job.targets for path in self.link_inputs.get(target, [])]
        inputs = [job.command, job.environment, os.environ.get("SEED"),
                  [(path, self.files[path]) for path in self.impact.find_inputs(job, self.files)],
                  [self.hash_object(path) for path in objects]]
        self.keys[job.name] = hashlib.sha256(json.dumps(inputs).encode()).hexdigest()
        return self.recorded.get(job.name) == self.keys[job.name]

    def record(self, job: Job) -> None:
        self.recorded[job.name] = self.keys[job.name]
        write_record(self.path, self.recorded)

    def hash_object(self, path: str) -> str:
        if path not in self.object_hashes:
            with (self.build / path).open("rb") as file:
                self.object_hashes[path] = hashlib.file_digest(file, "sha1").hexdigest()
        return self.object_hashes[path]
