"""The arm64 packages under qemu-user, with data that the native program wrote. See tests/arm64/run."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import cases
from harness import ROOT, Server

BUILD = ROOT / "build/arm64"
LARGEST_PAGE = 65536


def output(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def package(suffix):
    return max(BUILD.glob("dkron_*_arm64" + suffix), key=os.path.getmtime)


class MovableServer(Server):
    program = None  # The command that replaces the native program.

    def command(self):
        native, *arguments = super().command()
        return [*(self.program or [native]), *arguments]


class Arm64(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def unpack_archive(self):
        output("tar", "-xf", package(".tar.gz"), "-C", self.directory, "--strip-components=1")
        return self.directory / "lib/dkron"

    def test_a_data_directory_moves_between_the_architectures(self):
        output("dpkg-deb", "-x", package(".deb"), self.directory)
        server = MovableServer()
        self.addCleanup(server.close)
        server.start().set_job("greet", "echo grüße", displayname="Grüße", schedule="0 ~ ~ 29 2 *")
        server.run("greet")
        server.wait_finished("greet")
        server.stop()
        server.start().set_job("only-in-the-log")
        emulated = ["qemu-aarch64", "-E", f"LD_PRELOAD={BUILD / 'aio.so'}",
                    "-E", f"LD_LIBRARY_PATH={self.directory / 'usr/lib/dkron'}", self.directory / "usr/bin/dkron"]
        for runs, program in ((2, emulated), (3, None)):
            before = server.get("/v1/jobs"), server.executions("greet")
            server.kill()
            server.program = program
            self.assertEqual((server.start().get("/v1/jobs"), server.executions("greet")), before)
            server.run("greet")
            for run in server.wait_finished("greet", runs):
                # The job is a native program, whose loader complains about the preloaded library.
                self.assertEqual((run["success"], run["output"].split()[-1]), (True, "grüße"))

    def test_the_packages_declare_their_architecture_and_libraries(self):
        self.assertEqual(output("dpkg-deb", "-f", package(".deb"), "Architecture"), "arm64\n")
        self.assertRegex(output("dpkg-deb", "-f", package(".deb"), "Depends"), r"libc6 \(>= .*libssl3")
        self.assertEqual(output("rpm", "--dbpath", self.directory, "-qp", "--qf=%{ARCH}", package(".rpm")), "aarch64")

    def test_every_bundled_file_can_be_mapped_with_the_largest_pages(self):
        for file in (*self.unpack_archive().iterdir(), self.directory / "bin/dkron"):
            headers = output("readelf", "-hlW", file)
            self.assertIn("AArch64", headers, file)
            for _, offset, address, *_ in (line.split() for line in headers.splitlines() if " LOAD " in line):
                self.assertEqual((int(address, 16) - int(offset, 16)) % LARGEST_PAGE, 0, file)

    def test_the_bundle_runs_on_its_own_libraries_and_jemalloc_has_the_largest_pages(self):
        libraries = self.unpack_archive()
        result = subprocess.run(["qemu-aarch64", "-L", "/nonexistent", "-E", "MALLOC_CONF=stats_print:true",
                                 libraries / "dkron-loader", libraries / "dkron", "version"],
                                check=True, capture_output=True, text=True)
        self.assertIn("Version: ", result.stdout)
        self.assertIn(f"Page size: {LARGEST_PAGE}\n", result.stderr)


if __name__ == "__main__":
    cases.main()
