"""House rules that a machine can check, as an ordinary test: layers, lengths, banned words, includes, private names.

Run by ctest as `tidy`; prints every violation and fails when there is one.
"""

import pathlib
import re
import sys

import json_text
import standard_headers
import structure
import version_floor
import world

ROOT = pathlib.Path(__file__).resolve().parents[2]

FILE_LINES = 600
LINE_COLUMNS = 100
HEAVY = re.compile(r"#include <(boost/(asio|beast)|grpc|CLI/|rocksdb/|openssl/|curl/|raft|uv)")
BANNED = [
    (re.compile(r"\bco_(await|return|yield)\b"), "coroutines"),
    (re.compile(r"std::regex|#include <regex>"), "std::regex"),
    (re.compile(r"using namespace std;"), "using namespace std"),
    (re.compile(r"\b(TODO|FIXME|XXX)\b"), "a promise instead of code"),
]
# A benchmark lets time pass. Otherwise only blocking code that polls another process may sleep, and a compaction,
# which has a thread to itself.
POLLERS = ("live_group.cpp", "recover_online.cpp", "http_delivery.cpp", "import_command.cpp", "rocks_options.cpp")
SLEEP = re.compile(r"std::this_thread::sleep|\busleep\(|\bsleep_for\b")
SCRIPT_SLEEP = re.compile(r"""time\.sleep|\[\s*["']sleep["']""")
FORK = re.compile(r"(?<![_a-zA-Z])v?fork\(\)")
WALL_CLOCK = re.compile(r"system_clock::now\(\)")
UNNAMED_NAMESPACE = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
FUNCTION = re.compile(r"^\w[^(=\n]*[ *&]([a-z]\w*)\(", re.MULTILINE)


def sources_below(*folders):
    """C++ sources, without asking git: the tree may be a plain copy."""
    found = []
    for folder in folders:
        found += sorted(p for p in (ROOT / folder).rglob("*") if p.suffix in (".cpp", ".h"))
    return found


def check_source(path, problems):
    relative = path.relative_to(ROOT)
    lines = path.read_text().splitlines()
    if len(lines) > FILE_LINES:
        problems.append(f"{relative}: {len(lines)} lines, at most {FILE_LINES}")
    for number, line in enumerate(lines, 1):
        where = f"{relative}:{number}"
        is_text = 'R"' in line and relative.name.endswith("_test.cpp")  # Cannot be broken.
        if len(line) > LINE_COLUMNS and not is_text:
            problems.append(f"{where}: {len(line)} columns, at most {LINE_COLUMNS}")
        for pattern, what in BANNED:
            if pattern.search(line):
                problems.append(f"{where}: {what}")
        if SLEEP.search(line) and "bench" not in relative.parts and relative.name not in POLLERS:
            problems.append(f"{where}: sleeping")
        if WALL_CLOCK.search(line) and relative.name != "clock.cpp":
            problems.append(f"{where}: reads the wall clock outside base/clock.cpp")
        if FORK.search(line) and relative.name not in ("reaper.cpp", "init.cpp", "start.cpp"):
            problems.append(f"{where}: forks outside process/reaper.cpp, start.cpp and init.cpp")
        if path.suffix == ".h" and HEAVY.search(line) and relative.name not in ("libraft.h",):
            problems.append(f"{where}: a heavy library's header in a header")
    if path.suffix == ".h":
        for header in standard_headers.missing("\n".join(lines)):
            problems.append(f"{relative}: uses what <{header}> declares, and does not include it")


def check_private_names(problems):
    """A folder is compiled as one unit, where functions of two files would overload or hide each other without a word."""
    paths = [path for path in sources_below("src") if not re.search("test|fixture", path.name)]
    owners = {(structure.library_of(path.relative_to(ROOT / "src")), name): path for path in paths if path.suffix == ".h"
              for name in FUNCTION.findall(path.read_text())}
    for path in paths:
        for name in FUNCTION.findall("".join(UNNAMED_NAMESPACE.findall(path.read_text()))):
            owner = owners.setdefault((structure.library_of(path.relative_to(ROOT / "src")), name), path)
            if owner != path:
                problems.append(f"{path.relative_to(ROOT)}: {owner.name} has a function {name}() as well")


def main():
    problems = []
    sources = sources_below("src", "tests")
    if len(sources) < 20:
        problems.append(f"only {len(sources)} sources found in {ROOT}")
    for path in sources:
        check_source(path, problems)
    check_private_names(problems)
    problems += structure.find_problems(ROOT / "src")
    problems += json_text.find_problems(ROOT / "src")
    problems += version_floor.find_problems(ROOT / "src")
    problems += world.find_problems(ROOT)
    for problem in problems:
        print(problem)
    for path in sorted((ROOT / "tests").rglob("*.py")):
        is_benchmark = "bench" in path.relative_to(ROOT).parts
        if SCRIPT_SLEEP.search(path.read_text()) and path.name != "tidy.py" and not is_benchmark:
            problems.append(f"{path.relative_to(ROOT)}: sleeping")
            print(problems[-1])
    print(f"{len(sources)} files, {len(problems)} problems")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
