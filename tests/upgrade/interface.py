"""Lists the public interface of the program in DKRON_BINARY as facts, one line each.

Run as a script (through `tests/upgrade/record`), it records them for a release: interface.py FIXTURE SOURCE_TREE.
"""

import contextlib
import pathlib
import re
import sys
import tempfile

import golden_grpc
from harness import Server, eventually, run_dkron
from help_pages import subcommands

PROTO_FILES = ("*.proto", "types/**/*.proto")
# Settings that cannot be empty.
SETTING_VALUES = {"executors-allow": "none"}
# Keys of the configuration file that have no flag.
FILE_ONLY_SETTINGS = ("acl", "bootstrap", "devmode", "reconcileinterval", "tags")
PROTO_TOKEN = re.compile(r"(?P<block>message|enum|service|oneof) (?P<name>\w+) \{|(?P<end>\})|(?P<statement>[^;{}]+);")


def command_facts(words=("dkron",)):
    """Every command that the help texts list, and each flag with its short form and type."""
    text = run_dkron(*words[1:], "--help").stdout
    command = " ".join(words)
    yield f"command {command}"
    for short, name, kind in re.findall(r"^  (?:(-\w), |    )(--[\w.-]+)(?: (\w+))?  ", text, re.MULTILINE):
        yield f"flag {command} {name} {kind or 'bool'}"
        if short:
            yield f"flag {command} {short} for {name}"
    for name in subcommands(text):
        yield from command_facts((*words, name))


def setting_facts(keys):
    """Those of `keys` that the program knows in a configuration file."""
    with tempfile.TemporaryDirectory(prefix="dkron-settings-") as directory:
        path = pathlib.Path(directory) / "dkron.yaml"
        path.write_text("".join(f"{key}: {SETTING_VALUES.get(key, '')}\n" for key in keys))
        result = run_dkron("agent", "--check-config", f"--config={path}", "--bind-addr=127.0.0.1",
                           "--advertise-addr=127.0.0.1")
    assert result.returncode == 0, result.stderr
    unknown = re.findall(r"unknown configuration key '(.*)'", result.stdout)
    return {f"setting {key}" for key in keys if key not in unknown}


def proto_facts(source_tree):
    """Every method, field and enum value of the messages that are sent to other nodes or stored."""
    for file in (file for pattern in PROTO_FILES for file in (source_tree / "proto").glob(pattern)):
        text = " ".join(re.sub(r"//.*", "", file.read_text()).split())
        scope = [re.search(r"package ([\w.]+);", text)[1]]
        position = 0
        while match := PROTO_TOKEN.match(text, position):
            position = match.end() + 1
            if match["block"]:
                scope.append(match["name"])
            elif match["end"]:
                scope.pop()
            elif len(scope) > 1 and not match["statement"].startswith("reserved"):
                yield f"proto {'.'.join(scope)} {match['statement']}"
        assert position >= len(text), f"{file}: cannot parse {text[position:position + 60]!r}"


def rpc_facts(methods):
    """Those of `methods` that a server implements. Leave stops the server, so each Leave gets its own."""
    leaves = [method for method in methods if method.endswith("/Leave")]
    for group in ([m for m in methods if m not in leaves], *([method] for method in leaves)):
        with contextlib.closing(Server()) as server:
            address = server.start().get("/v1/members")[0]["Tags"]["rpc_addr"]
            for method in group:
                code, _, _ = golden_grpc.call(address, method, b"\xff")  # Not a valid message.
                if code not in ("Unimplemented", "Unavailable"):
                    yield f"rpc {method}"


def metric_facts(server):
    """Every Prometheus metric with its type and the names of its labels."""
    text = server.call("GET", "/metrics").text
    facts = {f"metric {name} {kind}" for name, kind in re.findall(r"^# TYPE (\S+) (\w+)$", text, re.MULTILINE)}
    for name, labels in re.findall(r"^([\w:]+)\{(.*)\} \S+$", text, re.MULTILINE):
        facts |= {f"metric {name} label {label}" for label in re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels)}
    return facts


def start_busy_server(server):
    """Starts a server and gives it the work that creates the metrics of jobs and requests."""
    server.arguments += ["--enable-prometheus"]
    server.start()
    server.set_job("succeeds", schedule="@every 1s")
    server.set_job("fails", "false")
    server.run("fails")
    server.wait_finished("succeeds")
    server.call("POST", "/v1/jobs/succeeds/toggle")
    eventually(lambda: not server.get("/v1/busy"), "all runs end")
    return server


def record(fixture, source_tree, server):
    facts = set(command_facts()) | set(proto_facts(source_tree))
    flags = [fact.split()[3][2:] for fact in facts if fact.startswith("flag dkron agent --")]
    facts |= setting_facts(sorted({*flags, *FILE_ONLY_SETTINGS} - {"help", "config", "check-config"}))
    facts |= metric_facts(server)
    methods = re.findall(r"^proto (\S+) rpc (\w+)", "\n".join(facts), re.MULTILINE)
    facts |= set(rpc_facts([f"/{service}/{method}" for service, method in methods]))
    (fixture / "interface.txt").write_text("".join(f"{fact}\n" for fact in sorted(facts)))
    (fixture / "openapi.json").write_bytes(server.call("GET", "/v1/openapi.json").body)


def main():
    with contextlib.closing(Server()) as server:
        record(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), start_busy_server(server))


if __name__ == "__main__":
    main()
