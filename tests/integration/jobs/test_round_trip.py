"""Any job that is accepted comes back as it was sent: at once, after a restart, and from a backup in another server.

Jobs are drawn by a seed, which is printed; SEED=n draws the same ones again.
"""

import datetime
import json
import random
import sys
import urllib.parse

from harness import SEED, Server, sized

JOBS = sized(60, 200)
COMPUTED = {"id", "success_count", "error_count", "last_success", "last_error", "last_missed",
            "dependent_jobs", "status", "next", "blocked_by", "failed_pipeline_run", "failed_pipeline_step", "cluster_timezone"}
LETTERS = "abcdefghijklmnopqrstuvwxyz0123456789-_ßñëäïüøáéčœż"
TEXTS = ["", "plain", "Ünï cödé 中文 🎉", "<b>&amp;</b>", "\"quoted\\\" 'text'", "line\nbreak\ttab\r", "\u2028\u2029\u007f\u0001",
         " blanks ", "x" * 3000, "null", "${HOME} $(date) %s"]
SCHEDULES = ["@manually", "@every 1000h", "0 0 3 29 2 *", "@yearly", "@at 2093-01-02T03:04:05+02:00", "TZ=Asia/Tokyo 0 0 0 1 1 *",
             "@after 2093-01-02T03:04:05Z <PT2H", "~ ~ 3 1 1 *"]


class Draw:
    """Random jobs, each with the members that were chosen for it."""

    def __init__(self, seed):
        self.chance = random.Random(seed)
        self.names = []

    def text(self):
        return self.chance.choice(TEXTS)

    def texts(self):
        count = self.chance.randrange(4)
        return {self.text() + str(i): self.text() for i in range(count)}

    def time(self, first_year):
        moment = datetime.datetime(first_year, 1, 1) + datetime.timedelta(seconds=self.chance.randrange(10 ** 8))
        return moment.strftime("%Y-%m-%dT%H:%M:%S") + self.chance.choice(["Z", ".5Z", ".123456789Z"])

    def job(self):
        chance = self.chance
        name = "".join(chance.choice(LETTERS) for _ in range(chance.randrange(1, 30))) + f"-{len(self.names)}"
        optional = {
            "displayname": self.text(), "owner": self.text(), "owner_email": self.text(), "disabled": chance.random() < 0.5,
            "timezone": chance.choice(["", "UTC", "Europe/Berlin", "America/New_York"]), "retries": chance.randrange(5),
            "tags": {"a" + key: value.replace(":", "") for key, value in self.texts().items()}, "metadata": self.texts(),
            "processors": {"log": self.texts(), "files": {}}, "concurrency": chance.choice(["allow", "forbid", "queue", "replace", ""]),
            "executor": chance.choice(["", "shell", "kafka"]), "ephemeral": chance.random() < 0.5,
            "executor_config": {"command": self.text(), "shell": "true", **{"x" + k: v for k, v in self.texts().items()}},
            "starts_at": self.time(2031), "expires_at": self.time(2041), "keep_executions": chance.randrange(1, 10_000),
            "retry": {"delay": "1s", "factor": chance.choice([1, 1.5]), "max_delay": "1h0m0s", "jitter": 0.25},
            "notify_on": chance.choice([["none"], ["failure", "missed"]]),
            "notify": chance.choice([["ops"], ["team", "ops"]]),
            "inputs": {"MODE": {"required": chance.random() < 0.5, "default": "full", "options": ["full", self.text()]},
                       "NOTE": {"required": False}},
            "nodes": chance.choice([1, 3, "all"]), "max_run_time": "1h30m0s", "jitter": "30s", "dst_policy": chance.choice(["skip", "run_once_after_gap"]),
            "missed_runs": {"policy": chance.choice(["latest", "skip", "all"]), "window": "1h0m0s"}}
        job = {"name": name, "schedule": chance.choice(SCHEDULES)}
        job.update({key: value for key, value in optional.items() if chance.random() < 0.5})
        if job.get("concurrency") in ("forbid", "queue"):
            job.update(concurrency_key="key-" + str(chance.randrange(9)), concurrency_scope="node")
        if self.names and chance.random() < 0.3:
            job["parent_job"] = chance.choice(self.names)
            job["on_parent"] = chance.choice(["failure", "always"])
        self.names.append(name)
        return job


def expected(job):
    """The job as it must be shown, without what the server computes."""
    empty = dict.fromkeys(["displayname", "timezone", "owner", "owner_email", "parent_job", "executor"], "")
    shown = {**empty, "disabled": False, "tags": None, "metadata": None, "retries": 0, "processors": {}, "concurrency": "allow",
             "executor_config": None, "ephemeral": False, "starts_at": None, "expires_at": None, **job}
    for member in ("tags", "metadata", "executor_config"):
        shown[member] = shown[member] or None
    return shown if shown["tags"] else {"nodes": 1, **shown}


def check(server, jobs, when):
    stored = {job["name"]: job for job in server.get("/v1/backup")}
    assert stored.keys() == jobs.keys(), f"{when}: {stored.keys() ^ jobs.keys()}"
    for name, job in jobs.items():
        shown = {key: value for key, value in stored[name].items() if key not in COMPUTED}
        assert shown == expected(job), f"{when}:\nsent  {expected(job)}\nshown {shown}"
        children = sorted(j["name"] for j in jobs.values() if j.get("parent_job") == name)
        assert sorted(stored[name]["dependent_jobs"] or []) == children, f"{when}: the children of {name}"
    return stored


def main():
    print(f"SEED={SEED}", flush=True)
    draw = Draw(SEED)
    first, second = Server(), Server(name="node2")
    try:
        first.start()
        jobs = {}
        for _ in range(JOBS):
            job = draw.job()
            answer = first.call("POST", "/v1/jobs", job)
            assert answer.status == 201, f"{answer.text}\n{job}"
            jobs[job["name"]] = job
        check(first, jobs, "at once")
        first.run(urllib.parse.quote(next(name for name, job in jobs.items()
                                          if not job.get("ephemeral") and not job.get("tags"))))
        first.kill()
        first.start()
        check(first, jobs, "after a crash")
        second.start()
        backup = first.call("GET", "/v1/backup").body
        lines = second.call("POST", "/v1/restore?format=json", backup).json
        lines = [line for line in lines if not line.startswith("warning ")]
        assert sorted(lines) == sorted("success create " + name for name in jobs), lines
        restored = check(second, jobs, "from the backup")
        for job in json.loads(backup):
            name = job["name"]
            for member in ("success_count", "error_count", "last_success", "last_error", "status"):
                assert restored[name][member] == job[member], f"{member} of {name}"
        assert second.call("POST", "/v1/restore", backup).status == 200
        check(second, jobs, "from the backup once more")
        print(f"{len(jobs)} jobs came back from everywhere")
    except BaseException:
        print(first.log())
        raise
    finally:
        first.close()
        second.close()


if __name__ == "__main__":
    sys.exit(main())
