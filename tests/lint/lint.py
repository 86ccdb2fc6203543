"""Lints the files that were added after the first release. Run it with `./dev lint`."""

import argparse
import concurrent.futures
import functools
import os
import pathlib
import re
import subprocess
import sys
from collections.abc import Callable

import baseline
import clang_tidy
import new_files

ROOT = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77
CLANG_FORMAT = f"clang-format-{clang_tidy.CLANG_VERSION}"
LANGUAGES = {".cpp": "c++", ".h": "c++", ".py": "python", ".sh": "shell",
             ".ts": "typescript", ".tsx": "typescript", ".js": "typescript", ".mjs": "typescript"}
# The only Python below tests/ that is tooling rather than test code, and therefore has types.
TOOLS = ("tests/lint/", "tests/runner/", "tests/upgrade/previous/")

Check = Callable[[], subprocess.CompletedProcess[str]]


def language_of(path: pathlib.Path) -> str | None:
    if path.suffix:
        return LANGUAGES.get(path.suffix)
    with path.open("rb") as file:
        interpreter = re.match(rb"#!.*\b(sh|bash|python3)\b", file.readline(200))
    if not interpreter:
        return None
    return "python" if interpreter[1] == b"python3" else "shell"


def needs_types(name: str) -> bool:
    is_test_code = name.startswith("tests/") and not name.startswith(TOOLS)
    return not is_test_code and not pathlib.PurePath(name).name.startswith("test_")


def run_tool(command: list[str], files: list[str], directory: pathlib.Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*command, *(str(ROOT / name) for name in files)], cwd=directory, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True)


def plan_checks(files: list[str], build: pathlib.Path) -> dict[str, Check]:
    """Returns the checks by name, the slow ones first."""
    def written_in(language: str) -> list[str]:
        return [name for name in files if language_of(ROOT / name) == language]

    tidy = clang_tidy.ClangTidy(ROOT, build)
    checks: dict[str, Check] = {f"clang-tidy {name}": functools.partial(tidy.check, name, unit)
                                for name, unit in clang_tidy.group_into_units(ROOT, written_in("c++")).items()}
    tools = [
        (["mypy", "--strict", "--scripts-are-modules", f"--cache-dir={build / 'lint/mypy'}"],
         list(filter(needs_types, written_in("python"))), ROOT),
        (["node_modules/.bin/eslint", "--max-warnings=0"], written_in("typescript"), ROOT / "ui"),
        (["flake8"], written_in("python"), ROOT),
        (["shellcheck"], written_in("shell"), ROOT),
        ([CLANG_FORMAT, "--dry-run", "-Werror"], written_in("c++"), ROOT),
    ]
    for command, selected, directory in tools:
        if selected:
            checks[pathlib.PurePath(command[0]).name] = functools.partial(run_tool, command, selected, directory)
    return checks


def run_checks(checks: dict[str, Check]) -> int:
    """Prints the result of each check and returns the number of failures."""
    failures = 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for name, future in [(name, pool.submit(check)) for name, check in checks.items()]:
            result = future.result()
            print(f"FAILED {name}\n{result.stdout}" if result.returncode else f"ok     {name}", flush=True)
            failures += result.returncode != 0
    return failures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release", help="the build directory")
    parser.add_argument("--format", action="store_true", help="format the new C++ files instead of checking")
    parser.add_argument("--changed", action="store_true", help=f"only the files changed since {baseline.FILE}")
    parser.add_argument("paths", nargs="*", type=pathlib.Path, help="only the new files at or below these paths")
    arguments = parser.parse_args()

    released = new_files.RELEASED_COMMIT
    if not new_files.has_commit(ROOT, "HEAD"):
        print("lint: skipped, because new files cannot be identified outside a git checkout")
        return SKIPPED
    if not new_files.has_commit(ROOT, released):
        print(f"lint: the history lacks commit {released}, so only uncommitted files count as new. "
              "Run `git fetch --unshallow` to lint all new files.")
        released = "HEAD"
    files = [name for name in new_files.find_new_files(ROOT, released)
             if any((ROOT / name).is_relative_to(path.resolve()) for path in arguments.paths or [ROOT])]
    if arguments.changed:
        files = baseline.select_changed(ROOT, files)
    head = new_files.git(ROOT, "rev-parse", "HEAD").strip()

    if arguments.format:
        sources = [str(ROOT / name) for name in files if language_of(ROOT / name) == "c++"]
        return subprocess.call([CLANG_FORMAT, "-i", *sources]) if sources else 0
    checks = plan_checks(files, arguments.build.resolve())
    failures = run_checks(checks)
    print(f"lint: {len(files)} new files, {failures} of {len(checks)} checks failed")
    is_full = released != "HEAD" and not arguments.paths and not arguments.changed
    if is_full and not failures:
        print(f"lint: moved the baseline to {head[:8]}; commit {baseline.FILE}" if baseline.advance(ROOT, head)
              else "lint: the baseline was not moved, because there are uncommitted changes")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
