"""Where our command line differs from the original's on purpose, each with its reason."""

import re

from golden import Difference, named
from golden_cli import parse

ABOUT_FLAGS = re.compile(r'unknown (flag|shorthand)|invalid argument|flag needs an argument|unknown command')


def text_of(entry, stream):
    text = entry.get(stream, "")
    return text if isinstance(text, str) else "\n".join(text)


def is_log(line):
    return line.startswith("time=")


def repeats_error(entry):
    return any(line and not is_log(line) for line in text_of(entry, "stdout").splitlines()) and \
        text_of(entry, "stderr").find("Error: ") >= 0


def without_repeated_error(e):
    e["stdout"] = "\n".join(filter(is_log, text_of(e, "stdout").splitlines()))


def without_usage(e):
    e["stderr"] = text_of(e, "stderr").partition("Usage:\n")[0]


def logs_on_stdout(entry):
    return any(map(is_log, text_of(entry, "stdout").splitlines()))


def logs_to_stderr(e):
    lines = text_of(e, "stdout").splitlines()
    e["stdout"] = "\n".join(line for line in lines if not is_log(line))
    e["stderr"] = "\n".join([*filter(is_log, lines), text_of(e, "stderr")])


def with_error(error):
    """The command ends with this message."""
    def change(e):
        e |= {"exit_code": 1, "stdout": "", "stderr": "Error: " + error}
        if "started" in e:
            e["started"] = False
    return change


def replaced(old, new, stream="stderr"):
    def change(e):
        e[stream] = text_of(e, stream).replace(old, new)
    return change


def without_logs(*messages):
    def change(e):
        e["stderr"] = "\n".join(line for line in text_of(e, "stderr").splitlines()
                                if not any(m in line for m in messages))
    return change


def agents(*names):
    return named("agent_start", *names)


def is_quiet(entry):
    """The level is higher than that of the line that says which file was read."""
    return logs_on_stdout(entry) and not text_of(entry, "stderr")


def is_unreached(entry):
    return "context deadline exceeded" in text_of(entry, "stderr") and "99999" not in entry["name"] and \
        entry["name"] != "leave bad port"


def shows_agent_flags(entry):
    error = parse(text_of(entry, "stderr")).error
    return "--agent-run-max-retries int" in text_of(entry, "stdout") + text_of(entry, "stderr") and \
        (error is None or bool(ABOUT_FLAGS.match(error)))


def with_quicker_retries(e):
    """Nodes that know an order start it once, so it may be given them again soon, and for as long as a run may wait."""
    for stream in ("stdout", "stderr"):
        lines = text_of(e, stream).splitlines()
        for i, line in enumerate(lines):
            if "--agent-run-" in line:
                lines[i] = line.replace(" (default 3)", "").replace("default 1s", "default 500ms").replace("default 30s",
                                                                                                       "default 10s")
        e[stream] = "\n".join(lines)


DIFFERENCES = [
    Difference("an error is told once, on stderr (spec cli 2)", repeats_error, without_repeated_error),
    Difference("the usage text follows wrong flags only, so that it hides no other message (cli 2)",
               lambda e: e.get("exit_code") == 1 and "Usage:" in text_of(e, "stderr") and
               not ABOUT_FLAGS.match(parse(text_of(e, "stderr")).error or ""), without_usage),
    Difference("all log lines go to stderr (metrics 10)", lambda e: logs_on_stdout(e) and not is_quiet(e),
               logs_to_stderr),
    Difference("log-level holds from the first line on (metrics 10)", is_quiet,
               lambda e: e.update(stdout="")),
    # Commands.
    Difference("the key is all that is printed, for \"$(dkron keygen)\" (cli 10.4)",
               named("keygen", "keygen 0", "keygen 1"),
               lambda e: e.update(stdout="<base64-key>\n", stderr="")),
    Difference("there is a command with a similar name", named("unknown", "args: nope"),
               replaced('for "dkron"\n', 'for "dkron"\n\nDid you mean this?\n\tnode\n\n')),
    Difference("no command ignores an argument: keygen", named("keygen", "keygen extra argument"),
               with_error('unexpected argument "x": `dkron keygen` takes no arguments'), True),
    Difference("no command ignores an argument: version", named("version", "version extra argument"),
               with_error('unexpected argument "x": `dkron version` takes no arguments'), True),
    Difference("an unknown subcommand is an error", named("unknown", "args: raft nope"),
               with_error('unknown command "nope" for "dkron raft"'), True),
    Difference("an unknown subcommand is an error, with a suggestion", named("unknown", "args: raft list"),
               with_error('unknown command "list" for "dkron raft"\nDid you mean this?\n\tlist-peers'), True),
    Difference("help for an unknown subcommand is an error", named("unknown", "args: help raft nope"),
               with_error('unknown command "nope" for "dkron raft"'), True),
    Difference("help for an unknown command is an error", named("help", "help unknown"),
               lambda e: e.update(exit_code=1)),
    Difference("we have a code name of our own (cli 10.5)", named("version"), replaced("Apat", "C++", "stdout")),
    Difference("the version names the commit", named("version", "version"),
               replaced("to: 2)\n", "to: 2)\nCommit: <commit>\n", "stdout")),
    Difference("--config is a flag of all commands (cli 2)", named("unknown", "args: --config x version"),
               lambda e: e.update(exit_code=0, stderr="warning: ignoring --config: `dkron version` reads no settings",
                                  stdout="Name: Dkron\nVersion: <version>\nCodename: C++\n"
                                  "Agent Protocol: 5 (Understands back to: 2)\nCommit: <commit>\n"), True),
    Difference("who is not reached is told at once, with the reason (cli 10.1)", is_unreached,
               replaced("context deadline exceeded", "<reason>")),
    Difference("addresses are checked before anybody is called (cli 10.1)", named("rpc_errors", "leave bad port"),
               with_error("address 127.0.0.1:99999: invalid port"), True),
    Difference("an empty address is named as such (cli 10.1)",
               named("rpc_errors", "leave empty", "raft remove-peer --peer-id x empty"),
               with_error("--rpc-addr is empty: set it to the RPC address of a node"), True),
    Difference("an empty --peer-id is refused (cli 10.3)", named("raft_single", "remove-peer without id"),
               with_error("--peer-id is required: set it to the name of the server to remove"), True),
    Difference("the process ends when it has left (cli 10.1)", named("raft_single", "process still running"),
               lambda e: e.update(alive=False)),
    Difference("the process ends when it has left (cli 10.1): nobody answers",
               named("raft_single", "leave again", "list-peers after leave"),
               lambda e: e.update(exit_code=1, stdout="", stderr=(
                   'time="<t>" level=error msg="grpc: error dialing." server_addr="127.0.0.1:<rpc-port-1>"\n'
                   "Error: <reason>")), True),
    Difference("who leaves gives up its vote (recovery 2)", named("raft_three", "list-peers after leave"),
               lambda e: e.update(stdout="\n".join(line for line in e["stdout"].splitlines() if "<C>" not in line))),
    Difference("who leaves gives up its vote (recovery 2): nothing is left to remove",
               named("raft_three", "remove-peer of the one that left"),
               lambda e: e.update(exit_code=1, stderr=(
                   'time="<t>" level=error msg="grpc: Error calling gRPC method" method=RaftRemovePeerByID\n'
                   'Error: rpc error: code = Unknown desc = id "<C>" was not found in the Raft configuration'))),
    # Settings of an agent.
    Difference("runs are offered again sooner, and until lost-run-timeout by default (cli 5.7)", shows_agent_flags,
               with_quicker_retries),
    Difference("a configuration file that cannot be used is no reason to run on defaults (cli 4.2)",
               agents("config yaml tabs", "config toml broken", "config extension ini", "config extension conf",
                      "config directory"), with_error("config: <path>: <reason>"), True),
    Difference("0 is the default of raft-multiplier (cli 5.2)", agents("raft multiplier 0"),
               lambda e: e.update(exit_code=None, started=True, stderr=without_fatal(e))),
    Difference("settings are checked before anything starts: raft-multiplier (cli 3)",
               agents("raft multiplier -1", "environment bad port"),
               with_error("raft-multiplier cannot be <n>. Must be between 1 and 10"), True),
    Difference("the C library does not say which name server it asked", agents("advertise hostname unknown"),
               replaced(" on <dns-server>", "")),
    Difference("retry-max ends the process, and discovery has providers (cli 8)", agents("retry join dead max 1"),
               lambda e: e.update(exit_code=1, stderr=text_of(e, "stderr").replace("supported for: ", "supported for: <p>")
                                  .replace("Join LAN failed: <nil>, retrying in 1s", "Join LAN failed: <reason>, retrying in <t>")
                                  + '\ntime="<t>" level=error msg="agent: Retry join failed" node=node1')),
    Difference("our own words for an address that does not answer", agents("join dead"),
               replaced(r"1 error occurred:\n\t* failed to join 127.0.0.1:1: dial tcp 127.0.0.1:1: connect: connection "
                        r"refused\n\n", "<reason>")),
    Difference("settings are checked before the first line is logged (cli 3)",
               agents("encrypt bad base64", "profile bad", "retry interval bad"),
               lambda e: with_error(parse(text_of(e, "stderr")).error)(e), True),
    Difference("an API that nobody can reach ends the process (cli 3)", agents("http port in use by itself"),
               lambda e: e.update(exit_code=1, stderr=(
                   'time="<t>" level=error msg="api: Error starting HTTP server" error="<reason>" node=node1'))),
    Difference("an API that nobody can reach ends the process (cli 3): its address is checked", agents("http addr bad"),
               with_error("HTTP address resolution failed: address 999:1:1: too many colons in address"), True),
    Difference("the data directory is opened before the API, and not only for raft", agents("data dir is a file"),
               with_error("the data directory file cannot be used: file: <reason>"), True),
    Difference("the tags are complete from the start, so nothing is updated without a cluster", agents("bootstrap expect 0"),
               without_logs("member-update", "Updating LAN server")),
]


def without_fatal(e):
    return "\n".join(line for line in text_of(e, "stderr").splitlines() if "level=fatal" not in line)
