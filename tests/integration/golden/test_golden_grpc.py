"""The original's gRPC side, replayed against the real program: test_golden_grpc.py [PART OF AN ENTRY'S NAME]."""

import re
import subprocess
import sys
import time

import golden
import golden_grpc
from addresses import GOSSIP_PORT, HTTP_PORT, RPC_PORT, take_address
from cluster import Cluster
from golden_grpc_differences import ANYTHING, DIFFERENCES
from harness import DEADLINE_S, Server, eventually

RECORDED_GROUP = bytes.fromhex("8980a8b1e39fe7cb17")  # 1700000000000000009 as a varint.
RECORDED_HTTP = b"http://127.0.0.1:25161"  # The API of the server that was recorded.


class Place:
    """Where an entry is replayed: who is asked, and what its texts stand for."""

    def __init__(self, address, leader, http, names, process=None):
        self.address, self.leader, self.http, self.names, self.process = address, leader, http, names, process

    def localise(self, line):
        """A recorded field with the names and addresses of this place."""
        line = re.sub(r'(address: )".*"', r'\1"<address>"', line)
        return re.sub(r'"(node\d|agent1)"', lambda m: f'"{self.names.get(m[1], m[1])}"', line)


def own_run(request, index):
    """The recorded orders are all of one run, which a node of ours starts once only: each gets a run of its own."""
    return request.replace(RECORDED_GROUP, bytes([0x80 + index]) + RECORDED_GROUP[1:])


def step_name(entry, index):
    step = entry["steps"][index]
    return f"{entry['name']} {index + 1} {step.get('method', '').rpartition('/')[2]}".rstrip()


def fields_of(step, answers, place):
    """What counts of the answers. Of a stream that is the last one: how often progress is told is free."""
    decoded = [[place.localise(line) for line in golden_grpc.decode(step["method"], a)] for a in answers]
    return decoded[-1:] if "stream" in step else decoded


def ask(step, place, number):
    recorded = bytes.fromhex(step["request"]["hex"])
    request = own_run(golden_grpc.replace_prefix(recorded, RECORDED_HTTP, f"http://{place.http}".encode()), number)
    address = place.leader if step.get("server") == "leader" else place.address
    code, text, answers = golden_grpc.call(address, step["method"], request)
    return code, text, fields_of(step, answers, place)


def compare(expected, code, text, fields):
    problems = []
    if expected["code"] != code or not golden.fits(expected["message"], text):
        problems.append(f"{code} {text!r}, not {expected['code']} {expected['message']!r}")
    if expected["fields"] != ANYTHING and [sorted(f) for f in expected["fields"]] != [sorted(f) for f in fields]:
        problems.append(f"answered {fields}, not {expected['fields']}")
    return problems


def run_entry(report, entry, place, number=0):
    waits = False
    order = list(enumerate(entry["steps"]))
    if entry["file"] == "client_agent":
        order.sort(key=lambda item: item[1].get("method", "").endswith("/Leave"))  # An agent of ours goes then.
    for index, step in order:
        if "method" not in step:
            waits = True  # A pause, until the next answer was as recorded.
            continue
        wanted = step.get("stream") or ([step["response"]] if step.get("response") else [])
        step |= {"file": entry["file"], "name": step_name(entry, index),
                 "fields": fields_of(step, [bytes.fromhex(w["hex"]) for w in wanted], place)}
        end = time.monotonic() + (DEADLINE_S if waits else 0)
        while True:
            answer = ask(step, place, number)
            judged = golden.judge(step, report.table, lambda expected: compare(expected, *answer))
            if not judged[0] or time.monotonic() >= end:
                break
        waits = False
        report.add(step, lambda expected: compare(expected, *answer))
    if "server_process_alive_after" in entry and place.process is not None:
        try:
            place.process.wait(DEADLINE_S if entry["file"] == "leave" else 0)
        except subprocess.TimeoutExpired:
            pass
        alive = place.process.poll() is None
        report.add({"file": entry["file"], "name": entry["name"] + " end", "alive": entry["server_process_alive_after"]},
                   lambda e: [] if e["alive"] == alive else [f"the process {'lives' if alive else 'has ended'}"])


def on_own_server(report, entries, arguments=()):
    ip = take_address()
    server = Server(ip=ip, arguments=[f"--bind-addr={ip}:{GOSSIP_PORT}", f"--advertise-addr={ip}:{GOSSIP_PORT}",
                                      f"--rpc-port={RPC_PORT}", f"--http-addr={ip}:{HTTP_PORT}", *arguments])
    try:
        if arguments:
            server.launch().wait_log("monitoring leadership")
        else:
            server.start()
        place = Place(f"{ip}:{RPC_PORT}", f"{ip}:{RPC_PORT}", f"{ip}:{HTTP_PORT}", {}, server.process)
        for number, entry in enumerate(entries):
            run_entry(report, entry, place, number)
    finally:
        server.close()


def on_cluster(report, entries, asks_agent):
    cluster = Cluster(servers=1 if asks_agent else 3, agents=1 if asks_agent else 0).start()
    try:
        leader = cluster.wait_leader()
        others = [n for n in cluster.nodes.values() if n is not leader]
        if asks_agent:
            eventually(lambda: "agent1" in leader.members(), "the agent is known")
        for entry in entries:
            names = {"node3": leader.name, "node1": others[0].name, "node2": others[-1].name}
            run_entry(report, entry, Place(others[0].rpc, leader.rpc, "", names))
    finally:
        cluster.close()


def main():
    report = golden.Report("golden gRPC", DIFFERENCES)

    def take(*names):
        return [e for name in names for e in golden.selected(golden.load("grpc", name))]

    tasks = []
    if agent := take("client_agent"):
        tasks.append(lambda: on_cluster(report, agent, True))
    if three := take("follower"):
        tasks.append(lambda: on_cluster(report, three, False))
    if plain := take("job", "agentrun", "done", "run", "unimplemented", "raft"):
        tasks.append(lambda: on_own_server(report, plain))
    if alone := take("no_leader"):
        tasks.append(lambda: on_own_server(report, alone, ["--bootstrap-expect=0"]))
    tasks += [lambda e=e: on_own_server(report, [e]) for e in take("leave")]
    if malformed := take("malformed"):
        tasks.append(lambda: on_own_server(report, malformed))
    return report.run(tasks, is_whole=len(sys.argv) < 2)


if __name__ == "__main__":
    sys.exit(main())
