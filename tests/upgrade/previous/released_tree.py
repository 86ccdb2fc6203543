"""The source tree of the previous release, prepared so that its tests run today's program.

Everything stays as it was released, including the alert rules, the protobuf files, the example plugins and the guides
that tests follow, because those must keep working. The exceptions are the files that a test expects to agree with the
very build that it runs.
"""

import pathlib
import re
import shutil
import subprocess

from intended_breaks import Break, fields_of, settings_of

# The program prints or recognizes exactly these files.
FILES_OF_THE_BUILD = ("docs/reference/job-file.schema.json", "packaging/dkron.yml")
HEADING = re.compile(r"^#+ .*$", re.MULTILINE)
SUPPORT = "tests/integration/support"
TEST_OF_EVERY_FIELD = "tests/integration/jobs/test_job_files.py"
MAIN = 'if __name__ == "__main__":'


def find_previous_release(root: pathlib.Path) -> tuple[str, str]:
    """Returns the version and the commit of the last line of releases.txt."""
    lines = (root / "tests/upgrade/releases.txt").read_text().splitlines()
    version, commit, _ = [line for line in lines if line[:1].isdigit()][-1].split()
    return version, commit


def extract(root: pathlib.Path, commit: str, tree: pathlib.Path) -> None:
    """Also undoes the changes of an earlier run. The archive has fixed file times, so nothing is built again."""
    archive = subprocess.run(["git", "-C", root, "archive", commit], capture_output=True)
    if archive.returncode != 0:
        raise ValueError(f"cannot read the released commit {commit}: {archive.stderr.decode().strip()}. "
                         "Use a full clone (git fetch --unshallow)")
    tree.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "-C", tree], input=archive.stdout, check=True)


def adapt(root: pathlib.Path, version: str, tree: pathlib.Path, breaks: list[Break]) -> None:
    for name in FILES_OF_THE_BUILD:
        shutil.copyfile(root / name, tree / name)
    add_new_headings(root / "docs", tree / "docs")
    shutil.copyfile(pathlib.Path(__file__).with_name("additions.py"), tree / SUPPORT / "additions.py")
    table, interface = root / SUPPORT / "access_table.py", root / "tests/upgrade/fixtures" / version / "interface.txt"
    differences = root / SUPPORT / "golden_differences.py"
    for module, statement in (
            ("access_table.py", f"REST = additions.with_new_routes(REST, {str(table)!r})"),
            ("golden_differences.py", f"TABLE = additions.with_new_members(TABLE, {str(differences)!r})"),
            ("harness.py", f"Server.launch = additions.with_settings(Server.launch, {settings_of(breaks)!r})"),
            ("cluster.py", f"Node.set_job = additions.with_fields(Node.set_job, {fields_of(breaks)!r})"),
            ("help_pages.py", f"help_pages = additions.only_released_pages(help_pages, {str(interface)!r})")):
        append(tree / SUPPORT / module, ["import additions", statement])
    statement = f"EVERY_FIELD = additions.with_new_fields(EVERY_FIELD, {str(root / TEST_OF_EVERY_FIELD)!r})"
    test = tree / TEST_OF_EVERY_FIELD
    test.write_text(test.read_text().replace(MAIN, f"import additions\n{statement}\n{MAIN}"))


def add_new_headings(current: pathlib.Path, released: pathlib.Path) -> None:
    """The program links to sections of today's manual, and a test checks that those exist."""
    for page in current.rglob("*.md"):
        copy = released / page.relative_to(current)
        known = HEADING.findall(copy.read_text()) if copy.exists() else []
        if new := [heading for heading in HEADING.findall(page.read_text()) if heading not in known]:
            copy.parent.mkdir(parents=True, exist_ok=True)
            append(copy, new)


def append(file: pathlib.Path, lines: list[str]) -> None:
    with file.open("a") as stream:
        stream.writelines(f"\n{line}\n" for line in lines)


def configure(tree: pathlib.Path) -> pathlib.Path:
    """Returns the build directory, in which CTest lists the release's tests. This compiles nothing of dkron."""
    build = tree / "build/release"
    if not (build / "build.ninja").exists():
        subprocess.run(["cmake", "--preset", "release"], cwd=tree, stdout=subprocess.DEVNULL, check=True)
    return build


def install_programs(build: pathlib.Path, program: pathlib.Path, gossip_peer: pathlib.Path) -> None:
    """Puts today's programs where the release's tests expect their own. A copy is safe from a build during the run."""
    for source, name in ((program, "dkron"), (gossip_peer, "tests/serf_peer/dkron_gossip_peer")):
        (build / name).unlink(missing_ok=True)
        if source.exists():  # Only the tests of gossip need the peer.
            shutil.copy(source, build / name)
