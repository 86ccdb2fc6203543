"""Finds the files that have changed since the last full pass of `./dev check`.

Contents are compared, so it makes no difference whether an edit is committed, and a reverted edit is no change.
"""

import hashlib
import os
import pathlib
import shutil
import subprocess

from catalog import Job
from records import read_record, write_record

Snapshot = dict[str, str]  # The ID that git gives to the content of each file, by path.

# A build directory without a pass starts from the last commit that it shares with the first of these that exists.
TESTED_BRANCHES = ("origin/main", "main", "HEAD")


def git(root: pathlib.Path, *arguments: str) -> str:
    result = subprocess.run(["git", "-C", str(root), *arguments], capture_output=True, text=True)
    if result.returncode:
        raise SystemExit(f"./dev check needs git to find your changes, and git {arguments[0]} failed: {result.stderr}")
    return result.stdout


def is_checkout(root: pathlib.Path) -> bool:
    """False also if git refuses the checkout, as it does one that belongs to another user."""
    return bool((root / ".git").exists() and shutil.which("git")
                and subprocess.run(["git", "-C", str(root), "rev-parse"], capture_output=True).returncode == 0)


def read_working_tree(root: pathlib.Path) -> Snapshot:
    """Includes the files that are not tracked yet, unless git ignores them."""
    snapshot = {}
    for name in git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0"):
        path = root / name
        if path.is_symlink() or path.is_file():
            content = os.readlink(path).encode() if path.is_symlink() else path.read_bytes()
            snapshot[name] = hashlib.sha1(b"blob %d\0" % len(content) + content).hexdigest()
    return snapshot


def read_commit(root: pathlib.Path, commit: str) -> Snapshot:
    entries = (entry.split("\t", 1) for entry in git(root, "ls-tree", "-r", "-z", commit).split("\0") if entry)
    return {name: fields.split()[2] for fields, name in entries}


def find_tested_commit(root: pathlib.Path) -> str:
    for branch in TESTED_BRANCHES:
        result = subprocess.run(["git", "-C", str(root), "merge-base", branch, "HEAD"], capture_output=True, text=True)
        if result.returncode == 0:
            return result.stdout.strip()
    return "HEAD"


def find_changed(before: Snapshot, after: Snapshot) -> set[str]:
    return {name for name, _ in before.items() ^ after.items()}


def read_declarations(tests: list[Job]) -> Snapshot:
    """Leaves out C++ tests, whose commands are unknown until they are built."""
    return {job.name: repr((job.command, job.environment)) for job in tests if not job.is_compiled}


class Baseline:
    """The files and the declarations of the tests as they were at the last full pass."""

    def __init__(self, root: pathlib.Path, build: pathlib.Path, declarations: Snapshot) -> None:
        self.path = build / "test-baseline.json"
        record = read_record(self.path)
        self.snapshot: Snapshot = record.get("files", {})
        self.declarations: Snapshot = record.get("declarations", {})
        if not self.snapshot:
            # It is saved at once, so that a commit on the main branch does not hide a change that has failed.
            self.move_to(read_commit(root, find_tested_commit(root)), declarations)

    def move_to(self, snapshot: Snapshot, declarations: Snapshot) -> None:
        self.snapshot, self.declarations = snapshot, declarations
        write_record(self.path, {"files": snapshot, "declarations": declarations})
