"""The rules for the layout of src/ (docs/internals/architecture.md)."""

import collections
import pathlib
import re

# From the top down. A folder includes only folders that come after it here.
GROUPS = {
    "tools": "cli jobfile simulate migrate dkron4",
    "agent": "agent",
    "roles": "server api leader node",
    "coordination": "trust cluster recover rpc gossip",
    "core": "archive runner scheduler needs state",
    "extensions": "executor processor notify plugin discovery oidc",
    "storage": "raft store",
    "domain": "alerts auth secrets config model",
    "lib": "cloud process net cron codec telemetry base",
}
ORDER = " ".join(GROUPS.values()).split()
# The sub-folders of core/state, in the same way.
SUBJECTS = ("jobs backup pools reports owed deadlines needs pipelines backfill history runs start cluster calendars "
            "nodes secrets access alerts outbox index definitions").split()
MAX_FILES_PER_FOLDER = 42
MAX_FILES_PER_CLASS = 4

INCLUDE = re.compile(r'^#include "([\w/.]+)"', re.MULTILINE)
METHOD = re.compile(r"^(?:[A-Za-z][^(=\n]*[ *&])?((?:[A-Z]\w+::)+)~?\w+\(", re.MULTILINE)
TEST_CODE = re.compile(r"test|fixture|^fake_")


def library_of(path):
    """The folder whose namespace and library a file belongs to. The path is relative to src/."""
    return "agent" if path.parts[0] == "agent" else path.parts[1]


def check_includes(path, text):
    library = library_of(path)
    if library not in GROUPS.get(path.parts[0], "").split():
        yield f"src/{path}: the folder is not listed in tests/tidy/structure.py"
        return
    for included in map(pathlib.Path, INCLUDE.findall(text)):
        if included.parts[0] in GROUPS and library_of(included) not in ORDER[ORDER.index(library):]:
            yield f"src/{path}: {library} must not include {included}"


def subject_of(path):
    """The sub-folder of core/state that a file is in, or None."""
    return path.parts[2] if path.parts[:2] == ("core", "state") and len(path.parts) > 3 else None


def check_subject(path, text):
    """Tests may combine all subjects. The start policy reads rows, and must not reach any rule."""
    subject = subject_of(path)
    if subject is None or TEST_CODE.search(path.name):
        return
    if subject not in SUBJECTS:
        yield f"src/{path}: the subject is not listed in tests/tidy/structure.py"
        return
    for included in map(pathlib.Path, INCLUDE.findall(text)):
        is_above = subject_of(included) in SUBJECTS[:SUBJECTS.index(subject)]
        if is_above or (subject == "start" and included.name == "rules.h"):
            yield f"src/{path}: {subject} must not include {included}"


def find_problems(source):
    folders = collections.Counter()
    classes = collections.defaultdict(set)
    for file in sorted([*source.rglob("*.h"), *source.rglob("*.cpp")]):
        path, text = file.relative_to(source), file.read_text()
        yield from check_includes(path, text)
        yield from check_subject(path, text)
        if TEST_CODE.search(path.name):
            continue
        folders[path.parent] += 1
        for name in METHOD.findall(text):
            classes[f"{library_of(path)}::{name.rstrip(':')}"].add(path)
    for folder, count in folders.items():
        if count > MAX_FILES_PER_FOLDER:
            yield f"src/{folder}: {count} source files, at most {MAX_FILES_PER_FOLDER}; divide it by subject"
    for name, files in classes.items():
        if len(files) > MAX_FILES_PER_CLASS:
            yield f"{name} has methods in {len(files)} files, at most {MAX_FILES_PER_CLASS}; split the class"
