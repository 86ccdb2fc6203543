"""Small JSON files in the build directory, in which the runner keeps what it knows between runs."""

import json
import os
import pathlib
from typing import Any


def read_record(path: pathlib.Path) -> dict[str, Any]:
    """A missing or damaged file is empty, which at worst repeats some tests."""
    try:
        return dict(json.loads(path.read_text()))
    except (FileNotFoundError, ValueError, TypeError):
        return {}


def write_record(path: pathlib.Path, record: dict[str, Any]) -> None:
    """Replaces the file atomically, because a run can be killed at any moment."""
    temporary = path.with_suffix(f".{os.getpid()}")
    lines = (f"{json.dumps(key)}: {json.dumps(record[key], sort_keys=True)}" for key in sorted(record))
    temporary.write_text("{\n" + ",\n".join(lines) + "\n}\n")
    temporary.replace(path)
