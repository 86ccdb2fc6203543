"""`dkron job convert`: its times, compared with croniter and systemd-analyze, and its jobs, run on a real server."""

import datetime
import json
import os
import pwd
import random
import re
import subprocess

import cases
from harness import sized
from test_job_files import JobCommandTest, ask_oracle

EXPRESSIONS = sized(15, 40)
SEED = int(os.environ.get("SEED", "29"))
STARTS = ["2034-02-27T21:58:30+00:00", "2034-08-14T05:07:30+00:00", "2034-12-31T23:59:30+00:00"]
# A calendar of several weekdays is expanded for ten years at a time.
END = datetime.datetime.fromisoformat("2036-12-01T00:00:00+00:00")
WEEKDAYS = "Mon Tue Wed Thu Fri Sat Sun".split()
CRON_JOB = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "pod"}, "spec": {
    "schedule": "0 3 * * 1", "timeZone": "Etc/UTC", "suspend": True, "jobTemplate": {"spec": {"template": {"spec": {
        "restartPolicy": "Never", "terminationGracePeriodSeconds": 5,
        "containers": [{"name": "a", "image": "app"}]}}}}}}


def random_field(chance, low, high, dash, open_step):
    """Never covers all values without a star, which croniter would read as a star and cron does not."""
    def part():
        first = chance.randint(low, high - 3)
        last, step = chance.randint(first + 2, high - 1), chance.randint(2, 3)
        span = f"{first}{dash}{last}"
        return chance.choice([f"{first}", f"{high}", span, f"{span}/{min(step, last - first)}"])

    return chance.choice(["*", part(), part(), f"{part()},{low + 1}", open_step.format(low + 1, chance.randint(2, 4))])


def random_cron(chance):
    return " ".join(random_field(chance, low, high, "-", "*/{1}")
                    for low, high in ((0, 59), (0, 23), (1, 28), (1, 12), (0, 6)))


def random_event(chance):
    def field(low, high):
        return random_field(chance, low, high, "..", "{0}/{1}")

    first = chance.randrange(6)
    span = f"{WEEKDAYS[first]}..{chance.choice(WEEKDAYS[first + 1:])}"
    weekdays = chance.choice(["", "", WEEKDAYS[first], span, "Sun,Tue"])
    day = chance.choice([f"-{field(1, 31)}"] * 3 + ["-1..7", "~7/1", "~1", "~9/3", "~2..8/4", "~3,5"])
    date = chance.choice(["", "*-", "*-", "2034..2035-", "35-"]) + field(1, 12) + day
    time = f"{field(0, 23)}:{field(0, 59)}" + chance.choice(["", f":{field(0, 59)}"])
    zone = chance.choice(["", "UTC", "Asia/Tokyo"])
    return " ".join(filter(None, [weekdays, date, chance.choice(["", time, time]), zone]))


def compared(times):
    return [time for time in map(datetime.datetime.fromisoformat, times) if time < END]


def systemd_times(expressions, start):
    text = subprocess.run(["systemd-analyze", "calendar", "--iterations=3", f"--base-time={start[:10]} {start[11:19]}",
                           *expressions], env={**os.environ, "TZ": "UTC", "LC_ALL": "C"}, stdout=subprocess.PIPE,
                          text=True, check=True, timeout=120).stdout
    return [[f"{day}T{time}+00:00" for day, time in re.findall(r"(?:elapse|#\d): \w+ (\S+) (\S+) UTC", block)]
            for block in text.split("Normalized form")[1:]]


class Convert(JobCommandTest):
    def check_times(self, source, text, expressions, oracle):
        entries = json.loads(self.job("convert", "--from", source, "--timezone=UTC", "-ojson", "-", stdin=text).stdout)
        calendars = [entry for entry in entries if "kind" in entry]
        jobs = entries[len(calendars):]
        # A job can run at starts_at itself, whereas the oracles start after it.
        copies = [{**job, "name": f"{job['name']}_{n}", "starts_at": start.replace("+", ".5+")}
                  for job in jobs for n, start in enumerate(STARTS)]
        diff = self.job("diff", "-", stdin=calendars + copies, status=1).stdout
        runs = dict(re.findall(r"(?s)create job (\S+) .*?next runs: (?:none)?([^\n]*)", diff))
        for n, start in enumerate(STARTS):
            for expression, job, expected in zip(expressions, jobs, oracle(start), strict=True):
                with self.subTest(expression=expression, schedule=job["schedule"], start=start, seed=SEED):
                    self.assertEqual(compared(runs[f"{job['name']}_{n}"].split()), compared(expected))

    def test_crontab_times_are_those_of_croniter(self):
        chance = random.Random(SEED)
        lines = ["@yearly", "@monthly", "@weekly", "@daily", "@hourly", "0 9 * jan-mar MON-fri", "0 0 31 * 7"]
        lines += [random_cron(chance) for _ in range(EXPRESSIONS)]
        self.check_times("crontab", "".join(f"{line} true\n" for line in lines), lines,
                         lambda start: ask_oracle("cron", [(line, start) for line in lines]))

    def test_timer_times_are_those_of_systemd(self):
        chance = random.Random(SEED)
        events = "minutely hourly daily weekly monthly quarterly semiannually yearly".split()
        events += ["weekly Pacific/Auckland", "Fri *-*-13 9:00", "Wed, 17:48", "*:0/15", "*-03-26 2:30 Europe/Berlin"]
        events += [random_event(chance) for _ in range(EXPRESSIONS)]
        text = "# /a.service\n[Service]\nExecStart=true\n"
        text += "".join(f"# /t{n:05}.timer\n[Timer]\nUnit=a.service\nOnCalendar={e}\n" for n, e in enumerate(events))
        self.check_times("systemd", text, events, lambda start: systemd_times(events, start))

    def test_the_lines_of_a_timer_share_a_job_if_their_zones_and_calendars_agree(self):
        def convert(*events):
            text = "# /a.service\n[Service]\nExecStart=true\n# /a.timer\n[Timer]\n"
            text += "".join(f"OnCalendar={event}\n" for event in events)
            entries = json.loads(self.job("convert", "--from=systemd", "-ojson", "-", stdin=text).stdout)
            return [entry for entry in entries if "kind" not in entry]

        [job] = convert("hourly", "2:30")
        self.assertEqual((job["schedules"], job["dst_policy"]), (["0 0 * * * *", "0 30 2 * * *"], "skip"))
        self.assertNotIn("concurrency_key", job)
        jobs = convert("1:00 Asia/Tokyo", "Fri *-*-13", *(f"{hour}:00" for hour in range(18)))
        self.assertEqual([(len(job.get("schedules", [])), job["concurrency_key"]) for job in jobs],
                         [(0, "a"), (0, "a"), (16, "a"), (2, "a")])

    def test_converted_jobs_are_valid_and_run(self):
        directory = self.shared.directory
        (directory / "unit.service.d").mkdir()
        (directory / "unit.service.d/more.conf").write_text('[Service]\nEnvironment="A=x  y"\n')
        (directory / "unit.service").write_text(
            "[Service]\nExecStartPre=-false\nExecStart=printf [%%s] $A ${A} '>' %N\n")
        (directory / "unit.timer").write_text("[Timer]\nOnCalendar=Fri *-02-13\n")
        crontab = f"HOME={directory}\nB='1, 2'\n@reboot true\n@yearly cat; echo \"$B\" 5\\% $PWD%in%put\n"
        converted = [self.job("convert", "--from=crontab", "--timezone=UTC", "-", stdin=crontab, status=1),
                     self.job("convert", "--from=systemd", directory / "unit.timer"),
                     self.job("convert", "--from=kubernetes", "-", stdin={"kind": "List", "items": [CRON_JOB]})]
        self.assertRegex(converted[0].stderr, r"\Awarning: -:4: % ends .*\nerror: -:3: not converted: @reboot .*\n\Z")
        file = "".join(result.stdout for result in converted)
        self.assertEqual(self.job("validate", "--strict", "-", stdin=file).stdout,
                         "3 jobs, 1 calendar: 0 errors, 0 warnings\n")
        self.job("apply", "-", stdin=file)
        self.job("diff", "-", stdin=file)
        for name, output in (("cat", f"in\nput\n1, 2 5% {directory}\n"), ("unit", "[x][y][x  y][>][unit]")):
            self.shared.run(name)
            self.assertEqual(self.shared.executions(name)[0]["output"], output)

    def test_a_service_starts_and_stops_as_in_systemd(self):
        unit = ("# /stop.timer\n[Timer]\nOnCalendar=yearly\n# /stop.service\n[Service]\nRuntimeMaxSec=2\n"
                "WorkingDirectory=-/missing\nExecStart=sh -c \"trap 'echo bye; exit' TERM; pwd; sleep 60 & wait\"\n")
        self.job("apply", "-", stdin=self.job("convert", "--from=systemd", "-", stdin=unit).stdout)
        self.shared.run("stop")
        self.assertRegex(self.shared.executions("stop")[0]["output"], r"(?m)^/\nbye$")

    def test_su_keeps_the_shell_of_cron_even_if_the_node_has_the_same(self):
        user = pwd.getpwuid(os.getuid()) if os.getuid() else pwd.getpwnam("nobody")
        self.shared = self.server(environment={"SHELL": "/bin/sh"}).start()
        line = f"@yearly {user.pw_name} echo $SHELL $HOME\n"
        self.job("apply", "-", stdin=self.job("convert", "--from=crontab", "--system=true", "-", stdin=line).stdout)
        self.shared.run("echo")
        self.assertEqual(self.shared.executions("echo")[0]["output"], f"/bin/sh {user.pw_dir}\n")


if __name__ == "__main__":
    cases.main()
