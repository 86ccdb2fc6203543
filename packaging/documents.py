"""documents.py PROGRAM SHARE: writes manual pages and shell completions, made by the program, below SHARE."""

import gzip
import os
import pathlib
import re
import subprocess
import sys

COMPLETIONS = {"bash": "bash-completion/completions/dkron", "zsh": "zsh/vendor-completions/_dkron",
               "fish": "fish/vendor_completions.d/dkron.fish"}
HEADINGS = {"Usage:": "SYNOPSIS", "Aliases:": "ALIASES", "Examples:": "EXAMPLES", "Flags:": "OPTIONS",
            "Global Flags:": "GLOBAL OPTIONS"}


def ask(program: str, *arguments: str) -> str:
    emulator = os.environ.get("DKRON_EMULATOR", "").split()  # See packaging/target.
    return subprocess.run([*emulator, program, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def escape(text: str) -> str:
    text = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq").replace("`", r"\(ga")
    return re.sub(r"(?m)^\.", r"\\&.", text)


def split_help(text: str) -> dict[str, list[str]]:
    sections: dict[str, list[str]] = {"DESCRIPTION": []}
    lines = sections["DESCRIPTION"]
    for line in text.splitlines():
        if line in HEADINGS:
            lines = sections.setdefault(HEADINGS[line], [])
        elif re.fullmatch(r"\w[\w ]* Commands:", line):
            lines = sections.setdefault("COMMANDS", [])
        elif link := re.fullmatch(r"Manual: \S*/(?:docs|html)/(\S+)", line):
            sections["MANUAL"] = [f"See /docs/{link[1]} on any server."]
        elif not line.startswith('Use "dkron'):
            lines.append(line)
    return sections


def format_list(lines: list[str]) -> list[str]:
    """Flags or commands, each with a description that may continue on deeply indented lines."""
    result = []
    for line in filter(str.strip, lines):
        if entry := re.fullmatch(r" {2,6}(-.*?) {2,}(.*)", line) or re.fullmatch(r"  (\w\S*) +(.*)", line):
            result += [".TP", rf"\fB{escape(entry[1])}\fR", escape(entry[2])]
        else:
            result.append(escape(line.strip()))
    return result


def format_text(lines: list[str]) -> list[str]:
    """Indented lines are examples, and keep their line breaks."""
    return [".PP" if not line else f".nf\n{escape(line)}\n.fi" if line[0].isspace() else escape(line)
            for line in "\n".join(lines).strip("\n").splitlines()]


def write_pages(program: str, words: list[str], summary: str, version: str, directory: pathlib.Path) -> None:
    name = "-".join(["dkron", *words])
    sections = split_help(ask(program, "help", *words))
    commands = [line.split(None, 1) for line in sections.get("COMMANDS", []) if line.strip()]
    page = [f'.TH {name.upper()} 1 "" "dkron {version}" "dkron manual"', ".nh", ".ad l",
            ".SH NAME", rf"{escape(name)} \- {escape(summary)}"]
    for heading in ("SYNOPSIS", "DESCRIPTION", "ALIASES", "COMMANDS", "OPTIONS", "GLOBAL OPTIONS", "EXAMPLES",
                    "MANUAL"):
        if heading in sections:
            format_lines = format_list if heading.endswith(("COMMANDS", "OPTIONS")) else format_text
            page += [f".SH {heading}", *format_lines(sections[heading])]
    related = ["-".join(["dkron", *words[:-1]])] if words else []
    related += [f"{name}-{command}" for command, _ in commands]
    page += [".SH SEE ALSO", ",\n".join(rf"\fB{escape(other)}\fR(1)" for other in related), ""]
    (directory / f"{name}.1.gz").write_bytes(gzip.compress("\n".join(page).encode(), mtime=0))
    for command, text in commands:
        write_pages(program, [*words, command], text, version, directory)


def main(program: str, share: str) -> None:
    for shell, name in COMPLETIONS.items():
        path = pathlib.Path(share, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(ask(program, "completion", shell))
    pages = pathlib.Path(share, "man/man1")
    pages.mkdir(parents=True, exist_ok=True)
    version = ask(program, "version").splitlines()[1].removeprefix("Version: ")
    write_pages(program, [], "distributed, fault-tolerant job scheduler", version, pages)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(f"usage: {__doc__}")
    main(*sys.argv[1:])
