"""Compares what the processes of `life_jobs` have left with what the cluster has recorded of them.

Where killed nodes come back within seconds, only these runs are lost: a process whose agent died in the moment of its
start, and the request of an http job whose agent died. With `may_lose` agents were away until their runs were taken for
lost. These may go on beside what took their place, and their real ends correct the record.
"""

import collections
import datetime

from harness import ZERO_TIME, eventually, parse_time
from life_jobs import GRACE_S, LIMIT_S, TIMEOUT_S, is_tried_again, is_unlucky, wanted_ends, was_withdrawn
from ticking import check_instants

LAUNCHED = ("launched", "late")
AWAY_S = 10  # A limit may rest while an agent is away, and a leader that dies hands it on to the next.


class Books:
    """The record of one job: its ledger, and its attempts by run."""

    def __init__(self, server, name, lost):
        """`lost`: attempts that have been so, by job, run and number."""
        self.rows = server.ledger(name)
        self.launched = [r for r in self.rows if r["outcome"] in LAUNCHED]
        self.runs = collections.defaultdict(list)
        for attempt in sorted(server.executions(name), key=lambda e: e["attempt"]):
            attempt["was_lost"] = attempt.get("lost", False) or (name, attempt["group_id"], attempt["attempt"]) in lost
            self.runs[attempt["group_id"]].append(attempt)
        self.attempts = [attempt for run in self.runs.values() for attempt in run]

    def find_open(self):
        """What is not over, or has something that must follow it and is not there."""
        return [row for row in self.launched if row["group"] not in self.runs] + [
            e for run in self.runs.values() for e in run
            if e["finished_at"] == ZERO_TIME or "retry_at" in e or (e is run[-1] and not e["success"] and is_tried_again(e))]

    def succeeded(self):
        """Runs that had ended well when it was decided what follows them."""
        return {group for group, run in self.runs.items() if run[-1]["success"] and not run[-1]["was_lost"]}


class Checks:
    def __init__(self, test, life, server, promised, lost, ended_at, may_lose=False):
        """`promised`: runs by hand whose start was acknowledged, by job. All jobs were disabled from `ended_at` on."""
        self.test, self.life, self.promised, self.lost = test, life, promised, lost
        self.ended_at, self.may_lose = ended_at, may_lose
        names = [job["name"] for job in server.get("/v1/jobs?_start=0&_end=100")]
        self.books = {}
        self.open = names
        try:
            eventually(lambda: self.settle(server, names), "the end of all that was launched")
        finally:
            print(f"open: {self.open}")
            for _, group in (item for item in self.open if isinstance(item, tuple)):
                print(server.call("GET", f"/v1/jobs/top/pipeline-runs/{group}").text, "seen as lost:", sorted(lost))
        self.marks = {name: life.marks(name) for name in names}
        for name in names:
            attempts = self.books[name].attempts
            print(f"{name}: {len(self.books[name].runs)} runs, {len(attempts)} attempts, "
                  f"{sum(e['was_lost'] for e in attempts)} lost, {sum(e.get('lost', False) for e in attempts)} for good")

    def settle(self, server, names):
        for name in names:
            if name not in self.books or self.books[name].find_open() or self.promised[name] - set(self.books[name].runs):
                self.books[name] = Books(server, name, self.lost)
        self.open = [e for books in self.books.values() for e in books.find_open()]
        self.open += [(name, group) for name, groups in self.promised.items() for group in groups
                      if group not in self.books[name].runs]
        if not self.open:
            self.open = [(name, group) for name, wanted in self.wanted_children().items() for group in wanted
                         if group not in self.roots(name)]
            for name, _ in self.open:
                self.books.pop(name, None)  # To be read again.
        return not self.open

    def wanted_children(self):
        """The runs behind which each child runs."""
        top = self.books["top"]
        good = top.succeeded()
        return {"then": good, "left": good, "right": good, "repair": set(top.runs) - good, "always": set(top.runs),
                "merge": self.good_roots("left") & self.good_roots("right")}

    def roots(self, name):
        return collections.Counter(run[0]["root_group_id"] for run in self.books[name].runs.values())

    def good_roots(self, name):
        books = self.books[name]
        return {books.runs[group][0]["root_group_id"] for group in books.succeeded()}

    def check_processes(self):
        """Each attempt has been one process, save those that are lost or were ended before their begin."""
        self.test.assertFalse((self.life.directory / "twice").exists(), "an attempt ran twice")
        for name, books in self.books.items():
            if name in ("asked", "fetched"):
                continue
            recorded = {(e["group_id"], e["attempt"]): e for e in books.attempts}
            self.test.assertLessEqual(set(self.marks[name]), set(recorded), f"{name}: processes that nobody knows")
            silent = [e for run, e in recorded.items() if run not in self.marks[name] and not e.get("lost") and
                      "cancelled_by" not in e and ("exit_code" in e or not self.may_lose)]
            self.test.assertEqual(silent, [], f"{name}: attempts without a process")

    def check_instants(self):
        """Every due instant has one outcome, and a run unless its job says otherwise."""
        for name, step in self.life.steps.items():
            books = self.books[name]
            self.test.assertGreater(len(books.launched), 0, name)
            others = [r for r in books.rows if r["outcome"] not in LAUNCHED]
            reasons = {"alone": {"concurrency"}, "queued": {"concurrency"}, "window": {"not started yet", "expired"}}
            # What was due, and had not begun, when the job was disabled.
            since = self.ended_at - AWAY_S
            if name in ("alone", "queued"):
                # They catch up one run at a time, so they can be any distance behind. No later time may have run.
                since = max(parse_time(r["until"]).timestamp() for r in books.launched)
            at_the_end = [r for r in others if r["reason"] in ("disabled", "edited") and
                          parse_time(r["until"]).timestamp() > since]
            # A lost time that never started meets the job as it is then, and must not replace a newer run.
            too_late = {"disabled", "edited"} | ({"superseded"} if name == "replaced" else set())
            at_the_end += [r for r in others if self.may_lose and r.get("never_started") and r["reason"] in too_late]
            if name == "queued" and self.may_lose:  # Nor does it run after a later time of a queue.
                at_the_end += [r for r in others if r.get("never_started") and r["reason"] == "superseded" and
                               parse_time(r["until"]).timestamp() < since]
            unexpected = [r for r in others if r["reason"] not in reasons.get(name, ()) and r not in at_the_end]
            self.test.assertEqual(unexpected, [], f"{name}: instants that were left out")
            groups = [r["group"] for r in books.launched] + self.abandoned_runs(name)
            self.test.assertEqual(sorted(groups), sorted(books.runs), f"{name}: runs and launches")
            if name != "closes":
                check_instants(self.test, name, books.rows, step)

    def abandoned_runs(self, name):
        """Runs that had no process, and whose ledger row says that their time was given another chance."""
        books = self.books[name]
        launched = {r["group"] for r in books.launched}
        times = {r["scheduled_at"] for r in books.rows if r["reason"] == "lost" or r.get("never_started")}
        with_process = {group for group, _ in self.marks[name]}
        return [group for group, run in books.runs.items()
                if self.may_lose and group not in launched | with_process and run[0]["scheduled_at"] in times]

    def check_retries(self):
        for run in self.books["flaky"].runs.values():
            wanted = wanted_ends(run[0]["scheduled_at"])
            self.check_attempts(run, wanted)
        for run in self.books["moves"].runs.values():
            self.check_attempts(run, [75, 0])

    def check_attempts(self, run, wanted):
        """One follows each end that is to be tried again, and no other."""
        self.test.assertEqual([e["attempt"] for e in run], list(range(1, len(run) + 1)), run)
        self.test.assertEqual([is_tried_again(e) for e in run[:-1]], [True] * (len(run) - 1), run)
        self.test.assertTrue(run[-1]["success"] or not is_tried_again(run[-1]), run)
        marks = self.marks[run[0]["job_name"]]
        codes = [(e["exit_code"], wanted[min(i, len(wanted) - 1)]) for i, e in enumerate(run)
                 if (e["group_id"], e["attempt"]) in marks and not e.get("lost")]
        self.test.assertEqual([c for c in codes if c[0] != c[1]], [], run)

    def check_concurrency(self):
        for name in ("alone", "queued"):
            # One that was taken for lost leaves its place to others, and may go on.
            lost = {(e["group_id"], e["attempt"]) for e in self.books[name].attempts if e["was_lost"]}
            lives = sorted((m.begin, m.end) for run, m in self.marks[name].items() if run not in lost)
            overlaps = [(a, b) for a, b in zip(lives, lives[1:]) if a[1] is None or b[0] < a[1]]
            self.test.assertEqual(overlaps, [], f"{name}: runs at the same time")
        runs = self.books["replaced"].runs
        for group in sorted(runs)[:-1]:  # All but the newest have a successor.
            last = runs[group][-1]
            # Canceled and lost, it may still have reached its end.
            is_exempt = self.may_lose and (last["was_lost"] or last["success"] or was_withdrawn(last))
            self.test.assertTrue(is_exempt or "concurrency replace" in last.get("cancelled_by", ""), last)

    def check_family(self):
        top = self.books["top"]
        good = top.succeeded()
        for group, run in top.runs.items():
            if not run[-1]["was_lost"] and not (self.may_lose and was_withdrawn(run[-1])):
                self.test.assertEqual(group not in good, is_unlucky(run[0]["scheduled_at"]), run)
        for name, wanted in self.wanted_children().items():
            self.test.assertGreater(len(wanted), 0, name)
            self.test.assertEqual(self.roots(name), collections.Counter(wanted), f"{name}: its runs and those before it")

    def lifetimes(self, name):
        """The group, start and end of each process. A signal that arrives before the shell has set its traps leaves no
        end mark, so the recorded end is used, unless the attempt was lost."""
        for attempt in self.books[name].attempts:
            mark = self.marks[name].get((attempt["group_id"], attempt["attempt"]))
            if mark and (mark.end or not attempt.get("lost")):
                yield attempt["group_id"], mark.begin, mark.end or parse_time(attempt["finished_at"]).timestamp()

    def check_limits(self):
        """Runs are ended when their time is over, also when who watched it has died meanwhile."""
        for run in self.books["limited"].runs.values():
            self.test.assertTrue(run[-1].get("lost") or "max_run_time" in run[-1].get("cancelled_by", ""), run)
            self.check_attempts(run, [143])
        for run in self.books["stubborn"].runs.values():
            self.check_attempts(run, [137])
        # The time of a run counts from its launch, which is its number; that of an attempt from its process on.
        limited = [end - int(group) / 1e9 - LIMIT_S for group, _, end in self.lifetimes("limited")]
        stubborn = [end - begin - TIMEOUT_S - GRACE_S for _, begin, end in self.lifetimes("stubborn")]
        for name, over in (("limited", sorted(limited)), ("stubborn", sorted(stubborn))):
            half = over[len(over) // 2]
            print(f"{name}: ended {over[0]:.2f} to {over[-1]:.2f} s behind the limit, half of them {half:.2f} s")
            self.test.assertGreater(over[0], -0.3, name)
            self.test.assertLess(half, 2, name)
            self.test.assertLess(over[-1], AWAY_S, name)

    def check_days(self, changes):
        """Each due instant has a run while the calendar was open, and none while it was closed."""
        launched_at = {parse_time(r["scheduled_at"]).timestamp(): int(r["group"]) / 1e9
                       for r in self.books["closes"].launched}
        seconds = set(launched_at)
        begin, end = min(seconds), max(seconds)
        # A run that was launched and lost is not repeated once the calendar has changed.
        seconds |= {parse_time(r["scheduled_at"]).timestamp() for r in self.books["closes"].rows
                    if self.may_lose and r.get("never_started") and r["reason"] == "edited"}
        sure = {True: set(), False: set()}
        for before, after in zip(changes, changes[1:]):
            until = int(after.begin)
            # A job that is behind when its day is excluded keeps only its oldest due time (docs/calendars.md).
            last = max((time for time in launched_at if before.end < time < until), default=None)
            if after.is_closed and last and launched_at[last] > after.begin:
                until = int(last) + 1
            sure[before.is_closed] |= {s for s in range(int(before.end) + 2, until) if begin <= s <= end}
        self.test.assertTrue(sure[True] and sure[False], "the calendar was not closed and open for long enough")
        self.test.assertEqual((sure[True] & seconds, sure[False] - seconds), (set(), set()), "closed days and others")
        first, last = self.life.window
        launched = [parse_time(r["scheduled_at"]) for r in self.books["window"].launched]
        self.test.assertEqual(sorted(launched), [first + datetime.timedelta(seconds=s)
                                                 for s in range(int((last - first).total_seconds()) + 1)])
