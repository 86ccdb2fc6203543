"""Running code knows only the previous release (src/core/state/features.h)."""

import collections
import pathlib
import re
from collections.abc import Iterator

from structure import TEST_CODE

CONSTANT = re.compile(r"\bClusterVersion (k\w+) = (\d+);")
BOUNDS = {"kFirstClusterVersion", "kOldestLiveVersion", "kMaxClusterVersion"}
COMPARISON = r"\s*(?:[<>]=?|[=!]=)\s*"
# Other things have versions too, such as file formats and protocols.
VERSION = r"(?:cluster_version\w*(?:\([^()]*\))?|max_version|node_version|\bcommitted(?:\(\))?)"
BARE_NUMBER = re.compile(rf"{VERSION}{COMPARISON}([1-9]\d*)\b|\b([1-9]\d*){COMPARISON}[\w.:>-]*{VERSION}")
FIRST_VERSION = re.compile(rf"{COMPARISON}(?:state::)?kFirstClusterVersion|kFirstClusterVersion{COMPARISON}")
# The apply rules read stored logs, and a recovery plans on a state that may not be converted yet.
READERS_OF_OLD_STATE = ("core/state/", "coordination/recover/outlook.cpp")


def check_sources(sources: dict[str, str]) -> Iterator[str]:
    """`sources` has the text of each file of the product, by its path in src/."""
    constants = {name: int(value) for text in sources.values() for name, value in CONSTANT.findall(text)}
    floor = constants["kOldestLiveVersion"]
    by_version = collections.defaultdict(list)
    for name in sorted(constants.keys() - BOUNDS):
        by_version[constants[name]].append(name)
    for version, names in by_version.items():
        if version > floor and len(names) > 1:
            yield f"a release adds one constant, but version {version} has {', '.join(names)}"
    old_names = {name for version, names in by_version.items() if version <= floor for name in names}
    for path, text in sources.items():
        if path.startswith(READERS_OF_OLD_STATE):
            continue
        found = old_names.intersection(re.findall(r"\bk\w+Version\b", text))
        found.update(match[0].strip() for match in FIRST_VERSION.finditer(text))
        found.update(match[0] for match in BARE_NUMBER.finditer(text) if int(match[1] or match[2]) <= floor)
        for use in sorted(found):
            yield f"src/{path}: running code may assume cluster version {floor}, so it needs no `{use}`"


def find_problems(src: pathlib.Path) -> list[str]:
    return list(check_sources({str(path.relative_to(src)): path.read_text() for path in sorted(src.rglob("*"))
                               if path.suffix in (".cpp", ".h") and not TEST_CODE.search(path.name)}))
