"""Files as users save them: configuration, job files and backups, up to their limits."""

import concurrent.futures
import json
import pathlib
import signal

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron
from credentials import Authority, openssl

JOB = {"schedule": "@manually", "executor": "shell", "executor_config": {"command": "true"}}
ALIASES = "- &n0 x\n" + "".join(f"- &n{i + 1} [*n{i}, *n{i}, *n{i}]\n" for i in range(30))


def peak_growth_bytes(server, action):
    pathlib.Path(f"/proc/{server.process.pid}/clear_refs").write_text("5")  # Resets the peak.
    before = server.resident_mb()
    result = action()
    return (server.resident_mb("VmHWM") - server.resident_mb("RssFile") - before) * 2**20, result


def check_config(*arguments, **options):
    return run_dkron("agent", "--check-config", "--bind-addr=127.0.0.1", "--advertise-addr=127.0.0.1",
                     *arguments, **options)


class Configuration(ServerTest):
    @cases.measured
    def test_nesting_and_expansion_are_refused_under_a_cap_and_at_a_reload(self):
        s = self.server(arguments=["--config=dkron.yml"])
        for name, text, cause in (("a.toml", "a." * 400_000 + "a = 1", "more than 64 levels"),
                                  ("a.json", '{"a":' * 200_000, "more than 64 levels"),
                                  ("a.yml", "[" * 1_000_000, "more than 64 levels"),
                                  ("a.yml", ALIASES, "aliases expand to more than")):
            (s.directory / name).write_text(text)
            result = check_config(f"--config={s.directory / name}", prefix=("prlimit", "--cpu=5", "--data=200000000"))
            self.assertEqual(result.returncode, 1, result.stderr)
            self.assertRegex(result.stderr, rf"{name}: line \d+, column \d+: .*{cause}")
        config = s.directory / "dkron.yml"
        config.write_text("mail-host: 127.0.0.1:25\n")
        s.start().wait_log("'mail-host' is set but 'mail-from' is not")
        config.write_text("tags: &t {a: *t}\n")
        s.signal(signal.SIGHUP)
        s.wait_log("keeping the current one.*this alias refers to a value that contains it")
        config.write_text("agent-run-retry-max-interval: 20\n")
        s.signal(signal.SIGHUP)
        s.wait_log("20 is read as seconds")

    def test_the_check_refuses_what_a_start_refuses(self):
        directory = self.server().directory
        authority = Authority(directory / "ca", "ours")
        certificate, key = authority.issue("node", "127.0.0.1")
        openssl("pkey", "-in", str(key), "-aes256", "-passout", "pass:secret", "-out", str(directory / "locked"))
        good = (f"--cert-file={certificate}", f"--key-file={key}", f"--trusted-ca-file={authority.certificate}")
        self.assertNotIn("cert-file", check_config(*good).stdout)
        untrusted = check_config(*good, f"--trusted-ca-file={certificate}")
        self.assertIn("warning: cert-file does not verify", untrusted.stdout)
        for flag, cause in ((f"--cert-file={directory / 'missing'}", "no such file"),
                            (f"--trusted-ca-file={key}", str(key)),
                            (f"--key-file={authority.key}", "does not match"),
                            (f"--key-file={directory / 'locked'}", "the key is encrypted"),
                            (f"--data-dir={key}/data", "is not a directory"),
                            ("--rpc-port=8946", "use the same port"),
                            ("--otel-endpoint=127.0.0.1", "host:port")):
            result = check_config(*good, flag)
            self.assertEqual(result.returncode, 1, flag)
            self.assertIn(cause, result.stderr)

    def test_an_invalid_variable_in_a_dotenv_file_is_an_error(self):
        config = self.server().directory / "a.env"
        for line, cause in (("PROFILE=x", "unknown profile: x"), ("HTTP_ADDR=a:b:c", "a:b:c"), ("TAGS=a=b", "line 2")):
            config.write_text(f"DKRON_SERVER=true\nDKRON_{line}\n")
            result = check_config(f"--config={config}")
            self.assertEqual(result.returncode, 1, line)
            self.assertIn(cause, result.stderr)

    def test_the_check_looks_at_a_servers_data(self):
        s = self.server().start()
        data = s.directory / "data"
        peers = data / "raft" / "peers.json"

        def error(*flags):
            return check_config("--server", f"--data-dir={data}", *flags).stderr

        self.assertEqual(error("--node-name=node1"), "")
        self.assertIn("is not a directory", error("--data-dir=/dev/null"))
        self.assertIn('belongs to the node "node1"', error("--node-name=other"))
        peers.write_text('[{"id": "other", "address": "127.0.0.1:6868"}]')
        self.assertEqual(error("--node-name=other"), "")
        self.assertIn("is not in peers.json", error("--node-name=node1"))
        peers.write_text("[{")
        self.assertIn(str(peers), error("--node-name=node1"))

    def test_a_server_keeps_its_data_when_its_file_is_read_differently(self):
        s = self.server(name="a # name").start()
        s.set_job("kept")
        s.stop()
        data = s.directory / "data"
        for name, text in (("a.env", f"node-name=a # name\ndata-dir={data}"),
                           ("a.env", f"DKRON_NODE_NAME=b\ndata-dir={data}"),
                           ("a.yml", f"data-dir: {data}\n---\ndata-dir: new"),
                           ("a.yml", f"data-dir: {data}\n<<: {{node-name: b}}")):
            (s.directory / name).write_text(text)
            self.assertIn(f"node: a # name (server)\ndata directory: {data}\n",
                          check_config("--server", f"--config={s.directory / name}").stdout, text)
        (s.directory / "a.env").write_text("node-name=a # name\ndata-dir=data # where")
        command = [word for word in s.command() if not word.startswith(("--node-name", "--data-dir"))]
        s.command = lambda: [*command, "--config=a.env"]
        data.rename(s.directory / "data # where")
        s.start().wait_log("keeping node-name")
        self.assertEqual(s.get("/v1/jobs/kept")["name"], "kept")


class Jobs(ServerTest):
    def test_settings_may_be_lists_and_text_after_the_inputs_is_reported(self):
        s = self.server().start()
        s.set_job("a", executor="shell", executor_config={"command": "printenv A B", "env": ["A=1,2"]})
        answer = s.call("POST", "/v1/jobs/a/run?wait", '{"env":{"B":"b"}};')
        self.assertEqual(answer.status, 200, answer.text)
        self.assertIn("the text after the inputs is ignored", answer.headers["X-Dkron-Warning"])
        self.assertEqual(s.get("/v1/jobs/a/executions")[0]["output"], "1,2\nb\n")

    def test_apply_reads_yaml_and_stores_parents_first_across_files(self):
        s = self.server().start()
        (s.directory / "child.yml").write_text(
            "name: child\nparent_job: 100\nretries: 1\nexecutor: shell\nmax_run_time: 1d\n"
            "executor_config: {command: true, shell: true}\ntags: {v: 1.10}\n", encoding="utf-16")
        (s.directory / "none.json").write_text("[]")
        result = run_dkron("job", "apply", str(s.directory / "child.yml"), "-", "--api-addr", s.address,
                           stdin="- {name: 100, schedule: '@manually', retries: 2}")
        self.assertEqual(result.returncode, 0, result.stderr)
        child = s.get("/v1/jobs/child")
        self.assertEqual((child["executor_config"], child["tags"], child["max_run_time"]),
                         ({"command": "true", "shell": "true"}, {"v": "1.10"}, "24h0m0s"))
        result = run_dkron("job", "apply", "-", "--api-addr", s.address,
                           stdin="- {name: child, parent_job: 100, retires: 1}")
        self.assertEqual(result.returncode, 1)
        self.assertIn('job child: unknown field "retires"', result.stderr)
        self.assertIn("none.json contains no jobs",
                      run_dkron("import", str(s.directory / "none.json"), "--api-addr", s.address).stdout)

    @cases.measured
    def test_a_refused_restore_takes_less_than_three_times_its_size(self):
        s = self.server().start()
        valid = "".join(f'{{"name":"j{i}","schedule":"@daily"}},' for i in range(200_000))
        for body in ("[" + "{}," * 3_000_000 + "{}]", "[" + valid + '{"name":"a","parent_job":"missing"}]',
                     '[{"x":[' + "0," * 4_000_000 + "0]}]"):
            growth, answer = peak_growth_bytes(s, lambda body=body: s.call("POST", "/v1/restore", body))
            self.assertEqual(answer.status, 400, answer.text)
            self.assertLess(growth, 3 * len(body))

    def test_a_parent_with_8000_children_is_backed_up_restored_and_listed(self):
        old, new = self.server().start(), self.server().start()
        names = [f"child-with-a-name-of-a-usual-length-{i}" for i in range(8000)]
        jobs = [{"name": name, "parent_job": "parent", **JOB} for name in names] + [{"name": "parent", **JOB}]
        for s in (old, new):
            eventually(lambda s=s: s.get("/v1/cluster/version")["cluster_version"] >= 4, "cluster version 4")
            lines = s.call("POST", "/v1/restore?format=json", jobs).json
            self.assertEqual([line for line in lines if line.startswith(("fail", "error"))][:2], [])
            self.assertCountEqual(s.get("/v1/jobs/parent")["dependent_jobs"], names)
            jobs = s.call("GET", "/v1/backup").text
        listed = run_dkron("job", "list", "--format=json", "--api-addr", new.address)
        self.assertEqual((len(json.loads(listed.stdout)), listed.stderr), (8001, ""))
        self.assertIn("showing 5 of 8001", run_dkron("job", "list", "--limit=5", "--api-addr", new.address).stderr)


class History(ClusterTest):
    def test_only_the_request_that_creates_a_job_sets_its_counters(self):
        cluster = self.cluster(servers=2).start()
        s = cluster.followers()[0]
        history = {"success_count": 7, "status": "failed", "last_error": "2020-01-02T03:04:05Z"}
        self.assertLessEqual(history.items(), s.set_job("a", **history).items())
        self.assertLessEqual(history.items(), s.set_job("a", success_count=9).items())
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            for name in "bcdef":
                answers = pool.map(lambda count, name=name: s.set_job(name, success_count=count), range(1, 9))
                self.assertEqual(len({job["success_count"] for job in answers}), 1)


if __name__ == "__main__":
    cases.main()
