"""Measures runs as users have them: with HTTPS, three servers, alerts and metrics. See docs/benchmarks.md."""

import argparse
import contextlib
import math
import pathlib
import statistics
import time

import setups
from nginx import Nginx

# With the number of jobs, each of which is due every second.
SETUPS = {"plain": (setups.plain, 100), "https": (setups.https, 100), "webhook": (setups.webhook, 100),
          "handshake": (setups.handshake, 20), "bundle": (setups.bundle, 20),
          "bare": (setups.bare, 100), "production": (setups.production, 100)}
BASELINES = {"https": "plain", "webhook": "plain", "bundle": "handshake", "production": "bare"}
WARM_UP_S = 5
SCRAPE_EVERY_S = 15
HALF_MILLISECOND = 0.5  # The receiver's log cuts its times.


def cpu_seconds(nodes):
    """Of the threads that exist now, to the nanosecond."""
    return sum(int(path.read_text().split()[0]) for node in nodes
               for path in pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/schedstat")) / 1e9


def sleep_until(unix_time):
    time.sleep(max(0, unix_time - time.time()))


def take_turn(name, seconds):
    """The CPU time of all nodes for one run in microseconds, and the median lag at the receiver in milliseconds."""
    setup, jobs = SETUPS[name]
    with contextlib.closing(Nginx()) as nginx, setup(nginx) as (nodes, server, job):
        for number in range(jobs):
            server.set_job(f"run-{number}", schedule="* * * * * *", **job)
        begin = math.ceil(time.time()) + WARM_UP_S - 0.1
        sleep_until(begin)
        before = cpu_seconds(nodes)
        for offset in range(0, seconds, SCRAPE_EVERY_S) if name == "production" else ():
            sleep_until(begin + offset + 0.6)
            for node in nodes:
                assert not node.is_server or node.call("GET", "/metrics").status == 200
        sleep_until(begin + seconds)
        spent = cpu_seconds(nodes) - before
        arrivals = nginx.arrivals(begin, begin + seconds)
    if len(arrivals) != jobs * seconds:
        print(f"{name}: {len(arrivals)} of {jobs * seconds} requests arrived", flush=True)
    return spent / len(arrivals) * 1e6, statistics.median(one % 1 for one in arrivals) * 1e3 + HALF_MILLISECOND


def print_table(turns):
    """A ratio is the median of the ratios within the turns."""
    print(f"{'set-up':12}{'CPU (us)':>10}{'lag (ms)':>10}   ratios")
    for name, figures in turns.items():
        line = f"{name:12}" + "".join(f"{statistics.median(column):10.1f}" for column in zip(*figures))
        if base := turns.get(BASELINES.get(name)):
            cpu, lag = (statistics.median(one[i] / other[i] for one, other in zip(figures, base)) for i in (0, 1))
            line += f"   {cpu:.2f} and {lag:.2f} of {BASELINES[name]}"
        print(line)


def main():
    parser = argparse.ArgumentParser(prog="./dev bench production", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="SETUP", help=", ".join(SETUPS))
    parser.add_argument("--turns", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=30, help="of each turn; connections are replaced after 30")
    arguments = parser.parse_args()
    if unknown := set(arguments.names) - set(SETUPS):
        parser.error(f"unknown set-up {unknown.pop()}")
    if min(arguments.turns, arguments.seconds) < 1:
        parser.error("--turns and --seconds must be positive")
    turns = {name: [] for name in arguments.names or SETUPS}
    for turn in range(arguments.turns):
        for name in reversed(turns) if turn % 2 else turns:
            turns[name].append(take_turn(name, arguments.seconds))
    print_table(turns)


if __name__ == "__main__":
    main()
