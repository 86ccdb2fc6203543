"""Decides which files can affect each test.

A test names files with its labels `source=PATH`, with its script and the modules that it imports, and, if it is a C++
program, with the directories that it links. A file that no test names can affect every test. So can a file of the
product that only C++ tests name. A script that declares no sources can be affected by every file.
"""

import functools
import pathlib
import re
from collections.abc import Iterable

from catalog import Job, read_labels, read_tests
from programs import find_source_directory, read_link_inputs

SUPPORT = "tests/integration/support"
PRODUCT = ("src/", "proto/")
# No test of `./dev check` depends on these. A changed declaration selects only its own test.
UNTESTED = (".ci/", ".clang-", ".dockerignore", ".flake8", ".gitignore", ".shellcheckrc", "Containerfile", "LICENSE",
            "deploy/", "tests/CMakeLists.txt", "tests/arm64/", "tests/bench/", "tests/hosts/", "tests/peers/",
            "tests/docs/CMakeLists.txt", "tests/tsan", "tests/unit/")
# The cases of a unit test, which no other program contains.
UNIT_TEST_FILE = re.compile(r"^src/.*(_test\.cpp$|_test_main\.cpp$|/testdata/)")
# Helpers that unit tests share, and that dkron does not contain.
UNIT_TEST_HELPER = re.compile(r"^src/.*/test_[a-z_]+\.(cpp|h)$")
# These affect a script, or a C++ test, only if it runs, imports or links them.
CODE_OF_OTHER_TESTS = re.compile(r"^(tests/.*(/test_\w+\.py|\.cpp|\.h)|src/.*_test\.cpp)$")
CODE_OF_OTHER_PROGRAMS = re.compile(r"^(?!.*/(testdata|seeds|golden)/).*\.(py|cpp|h)$")
IMPORT = re.compile(r"^\s*(?:from|import) (\w+)", re.MULTILINE)


def as_prefixes(paths: Iterable[str]) -> tuple[str, ...]:
    return tuple(f"{path}/" for path in paths)


def is_below(path: str, prefixes: tuple[str, ...]) -> bool:
    return f"{path}/".startswith(prefixes)


@functools.cache
def find_imports(root: pathlib.Path, script: pathlib.Path) -> list[pathlib.Path]:
    candidates = (directory / f"{name}.py" for name in IMPORT.findall(script.read_text())
                  for directory in (script.parent, root / SUPPORT))
    return [path for path in candidates if path.is_file()]


def find_scripts(root: pathlib.Path, job: Job) -> set[str]:
    """Returns the Python files in the test's command, and all that they import from the repository."""
    pending = [path for word in job.command
               if word.endswith(".py") and (path := pathlib.Path(word).resolve()).is_relative_to(root)]
    found = set()
    while pending:
        if (script := pending.pop()) not in found and script.is_file():
            found.add(script)
            pending += find_imports(root, script)
    return {str(script.relative_to(root)) for script in found}


class Impact:
    """Knows all declared tests, including those that the suite leaves out."""

    def __init__(self, root: pathlib.Path, build: pathlib.Path) -> None:
        tests, link_inputs = read_tests(build, ["-C", "soak"]), read_link_inputs(build)
        self.named: dict[str, tuple[str, ...]] = {}
        self.own_directory: dict[str, tuple[str, ...]] = {}
        for job in tests:
            inputs = [path for target in job.targets if job.is_compiled for path in link_inputs[target]]
            self.named[job.name] = as_prefixes(
                {*read_labels(job.labels, "source"), *find_scripts(root, job), *map(find_source_directory, inputs)})
            self.own_directory[job.name] = as_prefixes(find_source_directory(p) for p in inputs if p.endswith(".o"))
        self.named_by_any = tuple({prefix for job in tests for prefix in self.named[job.name]})
        self.named_by_scripts = tuple({prefix for job in tests if job.runs_dkron for prefix in self.named[job.name]})
        self.affects_everything = functools.cache(self.is_unnamed)

    def is_unnamed(self, path: str) -> bool:
        if path.startswith(UNTESTED):
            return False
        is_product = path.startswith(PRODUCT) and not UNIT_TEST_FILE.match(path) and not UNIT_TEST_HELPER.match(path)
        return not is_below(path, self.named_by_scripts if is_product else self.named_by_any)

    def find_inputs(self, job: Job, paths: Iterable[str]) -> list[str]:
        """Returns those of `paths` that can affect the test."""
        if not job.is_compiled and not read_labels(job.labels, "source"):
            return sorted(paths)
        return sorted(path for path in paths if self.affects_everything(path) or self.names(job, path))

    def find_possible_inputs(self, job: Job, paths: Iterable[str]) -> list[str]:
        """Like `find_inputs`, but assumes that a test reads any file other than code, whatever it declares."""
        paths = list(paths)
        code = CODE_OF_OTHER_PROGRAMS if job.is_compiled else CODE_OF_OTHER_TESTS
        return sorted({*self.find_inputs(job, paths), *(path for path in paths if not code.match(path))})

    def names(self, job: Job, path: str) -> bool:
        if not is_below(path, self.named[job.name]):
            return False
        if UNIT_TEST_FILE.match(path):
            return is_below(path, self.own_directory[job.name])
        return job.is_compiled or not UNIT_TEST_HELPER.match(path)
