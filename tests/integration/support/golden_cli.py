"""What a command printed, taken apart and compared with a recording of the original.

Log lines are compared by level, message and fields; tables cell by cell; help texts by their commands and flags, since
their words are free; everything else exactly. More than recorded is allowed where scripts do not mind: fields of a log
line, flags, commands.
"""

import dataclasses
import re
import socket

from golden import fill, fits

LOG_LINE = re.compile(r'time=(?:"[^"]*"|\S+) level=(\w+) msg=("(?:[^"\\]|\\.)*"|\S*)(.*)')
FIELD = re.compile(r' ([\w.]+)=("(?:[^"\\]|\\.)*"|\S*)')
FLAG = re.compile(r"^ +(?:-(\w), )?--([\w-]+)(?: (int|uint16|string|strings|duration))?(?:  |$)")
DEFAULT = re.compile(r"\(default ([^)]*)\)")


@dataclasses.dataclass
class Output:
    logs: list = dataclasses.field(default_factory=list)   # (level, message, {field: value})
    error: str = None                                      # Behind "Error: ".
    flags: dict = None                                     # Of a usage text: name -> (short, type, default).
    commands: set = None
    text: list = dataclasses.field(default_factory=list)   # The other lines.
    hint: str = ""                                         # "Run 'dkron --help' for usage."


def unquote(text):
    return re.sub(r'\\(.)', lambda m: {"n": "\n", "t": "\t"}.get(m[1], m[1]), text[1:-1]) if text[:1] == '"' else text


def parse(text):
    output = Output()
    head, usage = text, ""
    if match := re.search(r"^Usage:$", text, re.MULTILINE):
        head, usage = text[:match.start()], text[match.end():]
        output.flags, output.commands = {}, set()
    lines = []
    for line in head.splitlines():
        if match := LOG_LINE.fullmatch(line):
            fields = {name: unquote(value) for name, value in FIELD.findall(match[3])}
            output.logs.append((match[1], unquote(match[2]), fields))
        else:
            lines.append(line)
    rest = "\n".join(lines).strip("\n")
    if rest.startswith("Error: "):
        output.error, _, rest = rest.removeprefix("Error: ").partition("\nRun '")
        output.error, output.hint, rest = re.sub(r"\n+", "\n", output.error.rstrip("\n")), rest, ""
    if not usage:  # Words in front of a usage text are free.
        output.text = [re.split(r"\s{2,}", line.strip()) for line in rest.splitlines() if line.strip()]
    parse_usage(usage, output)
    return output


def parse_usage(usage, output):
    in_commands, last = False, None
    for line in usage.splitlines():
        if line and not line.startswith(" "):
            in_commands = line.endswith(" Commands:")
        elif in_commands and line.strip():
            output.commands.add(line.split()[0])
        elif match := FLAG.match(line):
            last = match[2]
            output.flags[last] = (match[1], match[3], None)
        if last and (match := DEFAULT.search(line)):
            output.flags[last] = (*output.flags[last][:2], match[1])


def has_log(wanted, logs):
    level, message, fields = wanted
    return any(level == l and fits(message, m) and
               all(k in f and fits(v, f[k]) for k, v in fields.items()) for l, m, f in logs)


def compare_stream(name, expected, actual):
    want, have = parse(expected), parse(actual)
    problems = [f"{name}: no log line {line}" for line in want.logs if not has_log(line, have.logs)]
    if not want.logs and have.logs and want.error is None:
        problems.append(f"{name}: log lines {have.logs[:3]}")
    if (want.error is None) != (have.error is None) or (want.error and not fits(want.error, have.error)):
        problems.append(f"{name}: error {have.error!r}, not {want.error!r}")
    if (want.flags is None) != (have.flags is None):
        problems.append(f"{name}: {'no' if want.flags else 'a'} usage text")
    elif want.flags is not None:
        problems += [f"{name}: flag {flag} is {have.flags.get(flag)}, not {value}"
                     for flag, value in want.flags.items() if have.flags.get(flag) != value]
        problems += [f"{name}: no command {c}" for c in want.commands - have.commands]
    if want.hint and want.hint != have.hint:
        problems.append(f"{name}: the hint is {have.hint!r}, not {want.hint!r}")
    # The rows of a table may have another order.
    cells = lambda lines: "\n".join(sorted("\t".join(line) for line in lines))
    if not fits(cells(want.text), cells(have.text)):
        problems.append(f"{name}: {cells(have.text)!r}, not {cells(want.text)!r}")
    return problems


def compare(expected, actual, known):
    """`expected` and `actual`: dictionaries with exit_code, started (agents only), stdout and stderr; `known`: values of
    placeholders."""
    known = {"hostname": socket.gethostname(), **known}
    problems = [f"{key} is {actual.get(key)}, not {expected[key]}"
                for key in ("exit_code", "started") if key in expected and expected[key] != actual.get(key)]
    for stream in ("stdout", "stderr"):
        if stream in expected:
            text = expected[stream]
            text = fill(text if isinstance(text, str) else "\n".join(text), known)
            problems += compare_stream(stream, text, actual[stream])
    return problems
