"""Runs and requests as traces of OpenTelemetry, and what the log and the metrics tell of them."""

import re

import cases
from collector import Collector
from harness import ServerTest, eventually

TRACE, SPAN = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"


class Traces(ServerTest):
    def traced(self, *arguments):
        self.collector = Collector()
        self.addCleanup(self.collector.close)
        return self.server(arguments=[f"--otel-endpoint=http://{self.collector.address}", *arguments]).start()

    def test_a_run_is_a_trace_that_its_process_knows(self):
        s = self.traced()
        s.set_job("job", retries=1, retry={"delay": "100ms"},
                  executor_config={"command": "echo $TRACEPARENT; exit 3", "shell": "true"})
        s.run("job")
        spans = eventually(lambda: len(found := self.collector.find("agent.Run", job_name="job")) == 2 and found,
                           "both attempts are told")
        first, second = sorted(spans, key=lambda span: span["attributes"]["attempt"])
        self.assertEqual((first["trace_id"], first["span_id"], first["parent"]), (second["trace_id"], second["parent"], ""))
        self.assertTrue(first["has_failed"])
        self.assertGreater(first["end"], first["start"])
        self.assertEqual(first["resource"]["service.name"], "dkron")
        self.assertEqual(first["resource"]["service.instance.id"], "node1")
        outputs = {e["attempt"]: e["output"] for e in s.executions("job")}
        for span in spans:
            parent = f"00-{span['trace_id']}-{span['span_id']}-01"
            self.assertIn(parent, outputs[int(span["attributes"]["attempt"])])

    def test_a_request_belongs_to_the_trace_of_its_caller(self):
        s = self.traced()
        s.set_job("job")
        s.call("GET", "/v1/jobs/job", headers={"traceparent": f"00-{TRACE}-{SPAN}-01"})
        s.call("GET", "/v1/jobs/none")
        found = eventually(lambda: len(f := self.collector.find("GET /v1/jobs/:job")) == 2 and f, "both requests are told")
        own, other = found if found[0]["parent"] else reversed(found)
        self.assertEqual((own["trace_id"], own["parent"], own["kind"]), (TRACE, SPAN, 2))
        self.assertEqual(own["attributes"]["http.response.status_code"], "200")
        self.assertEqual(other["attributes"]["http.response.status_code"], "404")
        self.assertFalse([span for span in self.collector.spans if "health" in span["name"]])

    def test_the_variables_of_exporters_count(self):
        self.collector = Collector()
        self.addCleanup(self.collector.close)
        s = self.server(arguments=[f"--otel-endpoint={self.collector.address}"], environment={
            "OTEL_EXPORTER_OTLP_INSECURE": "True", "OTEL_SERVICE_NAME": "cron",
            "OTEL_EXPORTER_OTLP_HEADERS": "X-Team=ops,Api-Key: abc==,authorization=Basic%20abc"})
        s.start()
        s.call("GET", "/v1/jobs")
        spans = eventually(lambda: self.collector.find("GET /v1/jobs"), "the request is told")
        self.assertEqual(spans[0]["resource"]["service.name"], "cron")
        s.wait_log("entry 2 of OTEL_EXPORTER_OTLP_HEADERS")
        for text in (b"x-team", b"ops", b"authorization", b"Basic abc"):
            self.assertIn(text, self.collector.heads)

    def test_what_waits_is_sent_at_the_end(self):
        s = self.traced()
        s.set_job("last")
        s.run("last")
        self.assertEqual(s.stop(), 0)
        self.assertEqual(len(self.collector.find("agent.Run", job_name="last")), 1)

    def test_a_collector_that_is_gone_holds_up_nothing(self):
        s = self.traced()
        self.collector.close()
        s.set_job("job")
        s.run("job")
        s.wait_log("Could not export traces")
        self.assertEqual(s.stop(), 0)

    def test_an_endpoint_that_is_none_ends_the_start(self):
        s = self.server(arguments=["--otel-endpoint=nowhere"]).launch()
        self.assertEqual(s.wait_exit(), 1)
        self.assertIn("agent: Can not setup tracing", s.log())


class Told(ServerTest):
    def test_the_log_says_what_alerts_look_for(self):
        s = self.server(arguments=["--log-level=debug"]).start()
        s.set_job("bad", "exit 3", executor_config={"command": "exit 3", "shell": "true"})
        s.run("bad")
        s.wait_log('msg="grpc_agent: Starting job".* job=bad')
        s.wait_log('level=error msg="grpc_agent: command error output" error="exit status 3" job=bad')
        s.set_job("nowhere", schedule="@every 1s", tags={"no": "such"})
        s.wait_log('level=error msg="job: Error running job" error="no node matches" job=nowhere')
        s.set_job("long", "sleep 10", schedule="@every 1s", concurrency="forbid")
        s.wait_log(r'msg="job: Skipping concurrent execution \(found running execution in storage\)" job=long')
        s.wait_log('msg="api: request".* method=POST .*path=/v1/jobs .*status=201')

    def test_requests_are_counted_by_route(self):
        s = self.server(arguments=["--enable-prometheus"]).start()
        for name in ("a", "b"):
            s.set_job(name)
            s.get(f"/v1/jobs/{name}")
        s.call("GET", "/v1/jobs/none")
        s.call("GET", "/nowhere")
        metrics = s.call("GET", "/metrics").text
        count = lambda code: re.search(rf'dkron_http_requests_total{{code="{code}",method="GET",route="/v1/jobs/:job"}} (\d+)',
                                       metrics)[1]
        self.assertEqual((count(200), count(404)), ("2", "1"))
        self.assertIn('dkron_http_request_duration_seconds_count{route="/v1/jobs/:job"}', metrics)
        self.assertNotIn("nowhere", metrics)


if __name__ == "__main__":
    cases.main()
