"""The last commit that passed a full `./dev lint`. `./dev test` lints only the files that have changed since."""

import pathlib

import new_files

FILE = "tests/lint/baseline.txt"
# A change to one of these can fail any file.
RULES = {".clang-format", ".clang-tidy", ".flake8", "ui/eslint.config.js"}


def select_changed(root: pathlib.Path, files: list[str]) -> list[str]:
    """Returns all files if the baseline is not in the history, or if the rules have changed."""
    commit = (root / FILE).read_text().strip()
    if not new_files.has_commit(root, commit):
        return files
    changed = new_files.find_changed_files(root, commit)
    return files if changed & RULES else [name for name in files if name in changed]


def advance(root: pathlib.Path, linted_commit: str) -> bool:
    """Call it after a full lint has passed. It does nothing if the files differ from the commit."""
    if new_files.find_changed_files(root, linted_commit) - {FILE}:
        return False
    (root / FILE).write_text(linted_commit + "\n")
    return True
