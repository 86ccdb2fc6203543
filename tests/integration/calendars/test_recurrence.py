"""Recurring calendar events, compared with python-dateutil."""

import datetime
import json
import pathlib
import random
import subprocess

import cases
from harness import ServerTest, run_dkron, sized

RULES = sized(40, 150)
THIS_YEAR = datetime.date.today().year
LAST_YEAR_COMPARED = THIS_YEAR + 9
WEEKDAYS = "MO TU WE TH FR SA SU".split()


def calendar(start, rule):
    return (f"BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nDTSTART;VALUE=DATE:{start.replace('-', '')}\r\n"
            f"RRULE:{rule}\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n")


def random_rule(chance):
    def some(values, most=3):
        return ",".join(map(str, chance.sample(list(values), chance.randint(1, most))))

    frequency = chance.choice(["YEARLY"] * 3 + ["MONTHLY"] * 2 + ["WEEKLY", "DAILY"])
    start = datetime.date(THIS_YEAR - 8, 1, 1) + datetime.timedelta(chance.randrange(3500))
    parts = {"FREQ": frequency}
    form = chance.random()
    if frequency == "YEARLY" and form < 0.1:
        parts["BYYEARDAY"] = some([1, 60, 100, 256, 366, -1])
    elif frequency == "YEARLY" and form < 0.25:
        parts["BYWEEKNO"] = some([2, 20, 42, -2])
    elif frequency != "WEEKLY" and form < 0.55:
        parts["BYMONTHDAY"] = some([1, 2, 3, 13, 28, 29, 30, 31, -1, -2], 4)
    if chance.random() < 0.5:
        parts["BYMONTH"] = some(range(1, 13))
    if chance.random() < 0.5:
        is_numbered = frequency in ("YEARLY", "MONTHLY") and form >= 0.55 and chance.random() < 0.6
        numbered = [f"{n}{d}" for n in (1, 2, 4, 5, -1) for d in WEEKDAYS]
        parts["BYDAY"] = some(numbered) if is_numbered else some(WEEKDAYS, 5)
    if chance.random() < 0.2:
        parts["WKST"] = chance.choice(["SU", "WE"])
    if any(name.startswith("BY") for name in parts) and chance.random() < 0.25:
        parts["BYSETPOS"] = some([1, 2, -1], 2)
        if frequency == "WEEKLY":  # dateutil counts the positions of the first week from DTSTART.
            start -= datetime.timedelta((start.weekday() - WEEKDAYS.index(parts.get("WKST", "MO"))) % 7)
    if chance.random() < 0.35:
        parts["INTERVAL"] = chance.randint(2, 5)
    if chance.random() < 0.3:
        parts.update(chance.choice([{"COUNT": chance.randint(1, 60)}, {"UNTIL": f"{THIS_YEAR + 3}0615"}]))
    return str(start), ";".join(f"{name}={value}" for name, value in parts.items())


def days_of(ranges):
    for text in ranges:
        first, last = (datetime.date.fromisoformat(text[part]) for part in (slice(10), slice(-10, None)))
        last = min(last, datetime.date(LAST_YEAR_COMPARED, 12, 31))
        yield from (str(first + datetime.timedelta(n)) for n in range((last - first).days + 1))


class Recurrence(ServerTest):
    def test_rules_give_the_days_that_dateutil_gives(self):
        server = self.server().start()
        chance = random.Random(25)
        rules = [random_rule(chance) for _ in range(RULES)]
        rules.append((f"{THIS_YEAR}-01-01", "FREQ=YEARLY;BYWEEKNO=53;BYDAY=MO"))
        rules.append((f"{THIS_YEAR}-01-01", "FREQ=YEARLY;BYYEARDAY=359,-1;BYMONTH=12;BYMONTHDAY=25"))
        script = pathlib.Path(__file__).with_name("recurrence_oracle.py")
        oracle = subprocess.run(["/usr/bin/python3", "-B", script, str(LAST_YEAR_COMPARED)],
                                input=json.dumps(rules), capture_output=True, text=True, check=True, timeout=120)
        for (start, rule), expected in zip(rules, json.loads(oracle.stdout), strict=True):
            with self.subTest(start=start, rule=rule):
                answer = server.call("PUT", "/v1/calendars/c", calendar(start, rule).encode())
                self.assertEqual(answer.status, 200, answer.text)
                end = answer.json.get("recurrence", {}).get("expanded_until", "9999")
                self.assertEqual([day for day in days_of(answer.json["dates"]) if day >= str(THIS_YEAR)],
                                 [day for day in expected if str(THIS_YEAR) <= day <= end])

    def test_a_job_follows_a_recurring_calendar_and_an_empty_one_is_warned_about(self):
        server = self.server().start()

        def save(name, text):
            return run_dkron("calendar", "set", name, "-", "--api-addr", server.address, stdin=text).stdout

        self.assertEqual(save("xmas", calendar("1970-12-25", "FREQ=YEARLY")), "calendar xmas saved\n")
        job = server.set_job("later", schedule="@daily", timezone="UTC", only_on=["xmas"],
                             starts_at=f"{THIS_YEAR + 80}-01-01T00:00:00Z")
        self.assertEqual(job["next"], f"{THIS_YEAR + 80}-12-25T00:00:00Z")
        self.assertIn("warning: the calendar has no days", save("none", "BEGIN:VCALENDAR\nEND:VCALENDAR\n"))


if __name__ == "__main__":
    cases.main()
