"""What runs of `life_jobs` did beside their processes: outputs, news, and what clients were promised of them."""

import collections
import json

from harness import parse_time
from life_jobs import LINES, was_withdrawn


def is_once(found, group):
    """Of a run that was asked for with an answer (`group`), or without."""
    return found == [group] if group else len(found) <= 1


def check_given(checks, giver):
    """Each run that was promised is there, once and with its inputs; of the others there is one or none."""
    test = checks.test
    for name, given in giver.given.items():
        replays = {group: run for job, run, group in giver.replays if job == name}
        found = collections.defaultdict(list)
        for group, run in checks.books[name].runs.items():
            inputs = run[0]["inputs"]
            key = inputs["env"]["KEY"] if name == "given" else inputs["payload"]
            test.assertEqual(run[0].get("repeats"), replays.pop(group, None), run)
            if "repeats" not in run[0]:
                found[key].append(group)
            mark = checks.marks[name].get((group, 1))
            test.assertIn(mark.key if mark else key, (key, ""), run)  # Empty: killed in between.
        test.assertEqual(replays, {}, f"{name}: promised repetitions")
        test.assertLessEqual(set(found), set(given), f"{name}: runs that nobody wanted")
        wrong = {key: (group, found[key]) for key, group in given.items() if not is_once(found[key], group)}
        test.assertEqual(wrong, {}, f"{name}: promised runs")


def check_requests(checks, requests):
    """Each success of an http job had its request, and no run had two."""
    for name in ("asked", "fetched"):
        sent = collections.Counter(body for path, _, body in requests if path == "/" + name)
        runs = [(e["inputs"]["payload"] if "inputs" in e else "", e["success"]) for e in checks.books[name].attempts]
        wanted = collections.Counter(payload for payload, _ in runs)
        answered = collections.Counter(payload for payload, success in runs if success)
        checks.test.assertTrue(answered, name)
        checks.test.assertEqual((sent - wanted, answered - sent), (collections.Counter(),) * 2, f"{name}: too many, too few")


def check_canceled(checks, canceled):
    books, marks = checks.books["long"], checks.marks["long"]
    checks.test.assertGreater(len(canceled), 0)
    for cancel in canceled:
        run = books.runs.get(cancel.group)
        checks.test.assertIsNotNone(run, cancel)
        # The leader may have given up on the node before the request to cancel arrived.
        if not was_withdrawn(run[-1]):
            checks.test.assertEqual(run[-1].get("status"), "cancelled", run)
    late = [m for run, m in marks.items() for c in canceled if run[0] == c.group and m.end and m.end > c.at + 10]
    checks.test.assertEqual(late, [], "canceled processes that went on")


def check_followed(checks, followed):
    """What was shown of an output while it grew stands in its record."""
    checks.test.assertGreater(sum(len(pieces) for pieces, _ in followed), 0)
    for pieces, end in followed:
        record = next(e for e in checks.books["alone"].attempts if e["id"] == end["id"])
        checks.test.assertEqual(end["output"], record["output"])
        wrong = [p for p in pieces if record["output"].encode()[p["offset"]:].find(p["text"].encode()) != 0]
        checks.test.assertEqual(wrong, [], record)


def check_processed(checks, sinks):
    """Each processor got each output, whole; files once, by the name of the attempt."""
    received = {name: b"".join(sink.take_all()) for name, sink in sinks.items()}
    for name in ("flaky", "moves"):
        folder = checks.life.directory / name
        files = {file.name: file.read_text() for file in folder.iterdir()}
        attempts = checks.books[name].attempts
        checks.test.assertEqual(sorted(files), sorted(e["id"] + ".log" for e in attempts), name)
        for e in attempts:
            text = files[e["id"] + ".log"]
            line = f"run {name} {e['group_id']} {e['attempt']}\n"
            checks.test.assertTrue(e.get("lost") or line + "over\n" in text, (e, text))
            if name == "moves":
                checks.test.assertEqual(e["output"], f"{folder}/{e['id']}.log")
                continue
            checks.test.assertEqual(e["output"], text)
            if not e.get("lost"):
                missing = [sink for sink, got in received.items() if line.encode() not in got]
                checks.test.assertEqual(missing, [], e)


def check_events(checks, watcher):
    """Who goes on at another server with the last event that he has seen misses none."""
    checks.test.assertEqual(watcher.resets, 0)
    ends = {(name, e["group_id"], e["attempt"]) for name, books in checks.books.items() for e in books.attempts
            if parse_time(e["finished_at"]).timestamp() > watcher.begun_at + 1}
    checks.test.assertGreater(len(ends), 0)
    checks.test.assertEqual(ends - set(watcher.finished), set(), "ends of attempts that no event told")


def check_news(checks, requests):
    """Every failed run is notified, and always under the same ID."""
    failed = [run[-1]["id"] for run in checks.books["flaky"].runs.values() if not run[-1]["success"]]
    messages = {headers["webhook-id"]: json.loads(body)["execution"] for _, headers, body in requests if body}
    checks.test.assertCountEqual(messages.values(), failed)


def check_lines(checks):
    """Outputs are whole, whoever read them."""
    for e in checks.books["alone"].attempts:
        if not e.get("lost"):
            checks.test.assertIn(LINES, e["output"])
