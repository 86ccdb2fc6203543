"""Runs clang-tidy on a few large translation units.

Checking the headers of the standard library, protobuf and GoogleTest is nearly all that clang-tidy costs, so the new
files of several directories are included in a single unit. A unit that passed is not checked again until its input
changes.
"""

import collections
import hashlib
import json
import pathlib
import re
import shlex
import subprocess

CLANG_VERSION = 22
# The groups of src/ that share a unit. Each folder has its own namespace, so their private names do not clash.
SHARED_UNITS = {
    "engine": "core storage coordination",
    "programs": "agent roles tools",
    "libraries": "extensions domain lib",
}
# Two files with an entry point cannot share a unit.
ENTRY_POINT = re.compile(r"^(int main|extern \"C\" int LLVMFuzzerTestOneInput)\(", re.MULTILINE)


def find_unit_name(name: str) -> str:
    path = pathlib.PurePath(name)
    for unit, directories in SHARED_UNITS.items():
        if path.parts[0] == "src" and path.parts[1] in directories.split():
            return unit
    return str(path.parent)


def group_into_units(root: pathlib.Path, files: list[str]) -> dict[str, list[str]]:
    """Returns the files of each unit by the unit's name, the largest unit first."""
    units = collections.defaultdict(list)
    for name in files:
        is_program = ENTRY_POINT.search((root / name).read_text())
        units[name if is_program else find_unit_name(name)].append(name)
    return dict(sorted(units.items(), key=lambda unit: -len(unit[1])))


def read_flags(build: pathlib.Path) -> list[str]:
    """Returns the include paths and definitions of all targets. The build's other flags are specific to GCC."""
    # Left alone, clang takes the standard library of Debian's GCC.
    libgcc = subprocess.run(["g++", "-print-libgcc-file-name"], capture_output=True, text=True, check=True).stdout
    flags = dict.fromkeys(["-std=c++23", f"--gcc-install-dir={pathlib.Path(libgcc.strip()).parent}"])
    for entry in json.loads((build / "compile_commands.json").read_text()):
        words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
        flags.update(dict.fromkeys(word for word in words if word.startswith(("-I", "-isystem", "-D"))))
    # As a flag, the compiler's own directory would come too early in the search path.
    return [flag for flag in flags if flag != "-isystem/usr/include"]


class ClangTidy:
    def __init__(self, root: pathlib.Path, build: pathlib.Path) -> None:
        self.root = root
        self.flags = read_flags(build)
        self.directory = build / "lint"
        self.directory.mkdir(exist_ok=True)

    def check(self, name: str, files: list[str]) -> subprocess.CompletedProcess[str]:
        unit = self.directory / (name.replace("/", "-") + ".cpp")
        paths = [self.root / file for file in files]
        unit.write_text("".join(f'#include "{path}"  // NOLINT(bugprone-suspicious-include)\n' for path in paths))
        own_files = "(^|/)(" + "|".join(re.escape(file) for file in files) + ")$"
        command = [f"clang-tidy-{CLANG_VERSION}", "--quiet", f"--config-file={self.root / '.clang-tidy'}",
                   f"--header-filter={own_files}", str(unit), "--", *self.flags]
        passed, digest = unit.with_suffix(".passed"), self.digest(unit, paths, command)
        if passed.exists() and passed.read_text() == digest:
            return subprocess.CompletedProcess(command, 0, "")
        result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if result.returncode == 0:
            passed.write_text(digest)
        return result

    def digest(self, unit: pathlib.Path, paths: list[pathlib.Path], command: list[str]) -> str:
        """Covers the files themselves as well as the preprocessed unit, which lacks their NOLINT comments."""
        preprocessed = subprocess.run([f"clang++-{CLANG_VERSION}", "-E", *self.flags, str(unit)], capture_output=True)
        digest = hashlib.sha256(preprocessed.stdout + preprocessed.stderr + shlex.join(command).encode())
        for path in [self.root / ".clang-tidy", *paths]:
            digest.update(path.read_bytes())
        return digest.hexdigest()
