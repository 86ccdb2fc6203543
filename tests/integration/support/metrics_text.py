"""Parses the Prometheus text format."""

import re

SAMPLE = re.compile(r"^([\w:]+)(?:\{(.*)\})? (\S+)$")


def parse_prometheus(text):
    families = {}
    for line in text.splitlines():
        if line.startswith("# HELP "):
            name, _, help_text = line[7:].partition(" ")
            families[name] = {"help": help_text, "samples": {}}
        elif line.startswith("# TYPE "):
            families[line.split()[2]]["type"] = line.split()[3]
        elif match := SAMPLE.match(line):
            base = re.sub(r"_(sum|count|bucket)$", "", match[1])
            family = families.get(match[1]) or families[base]
            family["samples"][line.rpartition(" ")[0]] = match[3]
    return families
