"""Servers whose clock is wrong."""

import subprocess

from harness import ROOT


def clock_ahead(directory):
    """The environment of a server whose clock is nine hours ahead."""
    library = directory / "clock_ahead.so"
    subprocess.run(["gcc", "-shared", "-fPIC", "-o", library, ROOT / "tests/integration/support/clock_ahead.c"],
                   check=True)
    return {"LD_PRELOAD": str(library)}
