"""What each program of a build is linked from, according to build.ninja."""

import pathlib
import re

LINK_STATEMENT = re.compile(r"^build [^:\n]*: C(?:XX)?_EXECUTABLE_LINKER__(\S+)_[A-Za-z]* (.*)$", re.MULTILINE)
# It holds only the commit ID, which changes without changing what a test finds.
COMMIT_LIBRARY = "libdkron_commit.a"


def read_link_inputs(build: pathlib.Path) -> dict[str, list[str]]:
    """Returns each program's objects and libraries, relative to `build`. Libraries of the system are left out."""
    return {target: sorted({path for path in inputs.partition("||")[0].split()
                            if path.endswith((".o", ".a")) and not path.startswith("/")
                            and not path.endswith(COMMIT_LIBRARY)})
            for target, inputs in LINK_STATEMENT.findall((build / "build.ninja").read_text())}


def find_source_directory(link_input: str) -> str:
    """The build tree mirrors the source tree."""
    directory, is_object, _ = link_input.partition("/CMakeFiles/")
    return directory if is_object else str(pathlib.PurePath(link_input).parent)
