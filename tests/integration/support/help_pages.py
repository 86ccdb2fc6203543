"""The tree of commands, read from the program's own --help."""

import re

from harness import run_dkron


def subcommands(text):
    lists = re.findall(r"^\w[\w ]* Commands:\n((?:  .*\n)+)", text, re.MULTILINE)
    return [line.split()[0] for line in "".join(lists).splitlines()]


def examples(text):
    """Pairs of a comment and a shell command."""
    section = re.search(r"^Examples:\n(.*?)\n\n(?=\S)", text, re.MULTILINE | re.DOTALL)
    return [re.fullmatch(r"  # (.+)\n  (.+)", one).groups() for one in section[1].split("\n\n")] if section else []


class HelpPage:
    def __init__(self, words, summary):
        self.words, self.name, self.summary = words, " ".join(words), summary
        self.text = run_dkron(*words, "--help").stdout
        self.subcommands = subcommands(self.text)
        self.examples = [line for _, line in examples(self.text)]
        self.arguments = re.findall(r"[A-Z|]+", re.search(r"^Usage:\n(.*)", self.text, re.MULTILINE)[1])
        # The type and the first line of the description of each flag.
        self.flags = dict(re.findall(r"^  (?:-\w,|   ) (--[\w-]+) (.*)", self.text, re.MULTILINE))


def help_pages(words=(), summary=""):
    """The pages of a command and of all below it, by name, such as "job list"."""
    page = HelpPage(words, summary)
    pages = {page.name: page}
    for name in page.subcommands:
        pages |= help_pages((*words, name), re.findall(rf"^  {name} +(.*)", page.text, re.MULTILINE)[-1])
    return pages
