"""A second checkout takes its objects from the first one's cache, including those with a precompiled header."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from catalog import ROOT

FILES = {
    "CMakeLists.txt": f"""
        cmake_minimum_required(VERSION 4.4)
        project(sample LANGUAGES C CXX)
        set(DKRON_SANITIZE "")
        include({ROOT}/cmake/dkron_flags.cmake)
        add_library(sample STATIC sample.cpp)
        target_include_directories(sample PRIVATE ${{PROJECT_SOURCE_DIR}})
        target_precompile_headers(sample PRIVATE <cstddef>)
        """,
    "sample.cpp": "#include <sample.h>\nstd::size_t answer() { return kAnswer; }\n",
    "sample.h": "constexpr std::size_t kAnswer = 42;\n",
}


class SharedObjects(unittest.TestCase):
    def setUp(self):
        self.scratch = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def call(self, *command, directory=None):
        environment = {name: value for name, value in os.environ.items() if not name.startswith("CCACHE_")}
        return subprocess.run(command, cwd=directory, env={**environment, "CCACHE_DIR": str(self.scratch / "cache")},
                              check=True, capture_output=True, text=True).stdout

    def count_compiled(self, name, files, written_at):
        """Builds a new checkout, and returns how many files the compiler had to compile."""
        checkout = self.scratch / name
        checkout.mkdir()
        for file, content in files.items():
            (checkout / file).write_text(content)
        self.call("cmake", "-G", "Ninja", "-B", "build", directory=checkout)
        for header in checkout.rglob("cmake_pch.hxx"):
            os.utime(header, (written_at, written_at))
        self.call("ccache", "--zero-stats")
        self.call("cmake", "--build", "build", directory=checkout)
        return int(dict(line.split() for line in self.call("ccache", "--print-stats").splitlines())["cache_miss"])

    def test_a_later_checkout_compiles_only_what_differs(self):
        self.assertEqual(self.count_compiled("first", FILES, 1000), 2)
        self.assertEqual(self.count_compiled("second", FILES, 2000), 0)
        edited = {**FILES, "sample.h": "constexpr std::size_t kAnswer = 43;\n"}
        self.assertEqual(self.count_compiled("third", edited, 3000), 1)


if __name__ == "__main__":
    unittest.main()
