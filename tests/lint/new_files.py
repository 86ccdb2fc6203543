"""Finds the files that lint applies to: all except those of the first release, wherever they have moved since."""

import os
import pathlib
import shutil
import subprocess
import tempfile

RELEASED_COMMIT = "4b015a0"
# Rename detection gives up beyond its default limit, which would make moved files count as new.
CHANGES = ("--name-status", "--find-renames", "-l0", "--diff-filter=DR", "-z")


def git(root: pathlib.Path, *arguments: str, index: str | None = None) -> str:
    environment = {**os.environ, "GIT_INDEX_FILE": index} if index else None
    return subprocess.run(["git", "-C", str(root), *arguments], env=environment, check=True, capture_output=True,
                          text=True).stdout


def has_commit(root: pathlib.Path, commit: str) -> bool:
    """Whether `root` is a git checkout whose history contains `commit`."""
    if not (root / ".git").exists() or not shutil.which("git"):
        return False
    command = ["git", "-C", str(root), "merge-base", "--is-ancestor", commit, "HEAD"]
    return subprocess.run(command, capture_output=True).returncode == 0


def find_new_files(root: pathlib.Path, baseline: str) -> list[str]:
    """Returns the files of the working tree, committed or not, that do not descend from a file of `baseline`."""
    exempt = set(git(root, "ls-tree", "-r", "-z", "--name-only", baseline).split("\0"))
    # Commit by commit: a file that was moved and later rewritten no longer resembles its original.
    for changes in git(root, "log", "--reverse", "--topo-order", "--format=%x01", *CHANGES,
                       f"{baseline}..HEAD").split("\x01"):
        exempt = follow(exempt, changes)
    exempt = follow(exempt, uncommitted_changes(root))
    present = git(root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    return sorted(name for name in set(present) - exempt if (root / name).is_file())


def find_changed_files(root: pathlib.Path, commit: str) -> set[str]:
    """Returns the files of the working tree, committed or not, that differ from those of `commit`."""
    changed = git(root, "diff", "--name-only", "--no-renames", "-z", commit)
    return set((changed + git(root, "ls-files", "-z", "--others", "--exclude-standard")).split("\0")) - {""}


def uncommitted_changes(root: pathlib.Path) -> str:
    """Uses a copy of the index, so that git also recognises a file that was moved without `git mv`."""
    with tempfile.TemporaryDirectory() as directory:
        index = shutil.copy2(root / git(root, "rev-parse", "--git-path", "index").strip(), directory)
        git(root, "add", "--intent-to-add", ".", index=index)
        return git(root, "diff", *CHANGES, "HEAD", index=index)


def follow(exempt: set[str], changes: str) -> set[str]:
    """Applies the deletions and renames of one commit to the exempt paths."""
    fields = iter(changes.strip("\0\n").split("\0"))
    removed, added = set(), set()
    for status in filter(None, fields):
        source = next(fields)
        removed.add(source)
        if status.startswith("R"):
            target = next(fields)
            if source in exempt:
                added.add(target)
    return (exempt - removed) | added
