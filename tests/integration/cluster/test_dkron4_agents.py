"""A run goes to a Dkron 4 agent only if it can work there, with translated settings and results."""

import cases
from cluster import ClusterTest
from dkron4_agent import Dkron4Agent
from harness import eventually
from receivers import open_web

ON_GO = {"kind": "go"}
YEARLY = {"schedule": "0 0 0 1 1 *", "timezone": "UTC"}
TWO_YEARS = {"from": "2020-01-01T00:00:00Z", "to": "2021-01-01T00:00:00Z"}


def shell(command, **settings):
    return {"executor": "shell", "executor_config": {"command": command, "shell": "true", **settings}}


class Dkron4Agents(ClusterTest):
    def setUp(self):
        self.node = self.cluster(servers=1).start().wait_leader()
        Dkron4Agent(self, self.node)
        self.web = open_web(self)

    def post(self, **settings):
        return {"executor": "http",
                "executor_config": {"method": "POST", "url": f"http://127.0.0.1:{self.web.port}/", **settings}}

    def test_settings_and_results_are_translated(self):
        s = self.node
        s.set_job("post", tags=ON_GO, retries=2, **self.post(expectCode="2xx", username="u", password="p"))
        s.run("post")
        self.assertEqual([run["success"] for run in s.finished("post")], [True])
        self.assertEqual([headers["Authorization"] for _, headers, _ in self.web.take_all()], ["Basic dTpw"])
        s.set_job("codes", tags=ON_GO, retries=3, retry_on=["1"], **shell("exit $DKRON_ATTEMPT", success_codes="2-4"))
        s.run("codes")
        self.assertCountEqual([(run["exit_code"], run["success"]) for run in s.finished("codes")],
                              [(1, False), (2, True)])

    def test_a_backfill_has_its_time_or_says_why_it_waits(self):
        s = self.node
        s.set_job("shell", tags=ON_GO, **YEARLY, **shell("echo $DKRON_SCHEDULED_AT"))
        s.call("POST", "/v1/jobs/shell/backfill", TWO_YEARS)
        self.assertCountEqual([run["output"].strip() for run in s.wait_finished("shell", 2)], TWO_YEARS.values())
        s.set_job("post", tags=ON_GO, **YEARLY, **self.post())
        self.assertIn('runs that depend on passing the scheduled time do not go to "go", a Dkron 4 agent',
                      s.call("POST", "/v1/jobs/post/backfill", TWO_YEARS).json["warnings"])
        s.set_job("post", tags={"role": "dkron"}, **YEARLY, **self.post())
        self.assertEqual([self.web.get()[1]["Dkron-Scheduled-At"] for _ in range(2)], list(TWO_YEARS.values()))

    def test_runs_with_values_or_inputs_go_elsewhere(self):
        s = self.node
        s.set_job("parent", **shell("echo ROWS=7 >$DKRON_OUTPUT"))
        s.set_job("child", "env", parent_job="parent")
        s.run("parent")
        self.assertEqual([run["node_name"] for run in s.finished("parent")], [s.name])
        self.assertEqual([(run["node_name"], run["success"]) for run in s.wait_finished("child")], [(s.name, True)])
        s.set_job("pinned", tags=ON_GO)
        self.assertIn("go is a Dkron 4 agent, which does not support inputs",
                      s.call("POST", "/v1/jobs/pinned/run", {"env": {"A": "1"}}).text)

    def test_saving_explain_and_status_name_the_need(self):
        s = self.node
        job = {"name": "fenced", "schedule": "* * * * * *", "tags": ON_GO, **shell("echo $DKRON_FENCE")}
        saved = s.call("POST", "/v1/jobs", job)
        self.assertIn("DKRON_FENCE do not go to", saved.headers["X-Dkron-Warning"] or "")
        self.assertIn("DKRON_FENCE do not go to", s.get("/v1/jobs/fenced/explain?at=2090-01-01T00:00:00Z")["text"])
        cause = "go is a Dkron 4 agent, which does not support the variable DKRON_FENCE"
        at = s.wait_finished("fenced")[0]["scheduled_at"]
        self.assertIn(cause, s.get(f"/v1/jobs/fenced/explain?at={at}")["text"])
        eventually(lambda: cause in s.call("GET", "/v1/cluster/health").text, "the finding names the cause")


if __name__ == "__main__":
    cases.main()
