"""The API as programs around Dkron call it: curl in scripts, Python's standard library, admin pages, and editors that meet."""

import concurrent.futures
import json
import subprocess
import urllib.request

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually

HELLO = '{"name":"hello","schedule":"@manually","executor":"shell","executor_config":{"command":"echo hello"}}'


class Scripts(ServerTest):
    def setUp(self):
        self.one = self.server(arguments=["--cors-allowed-origins=http://admin.example"]).start()

    def curl(self, *arguments, path, stdin=None):
        result = subprocess.run(["curl", "-sS", "--noproxy", "*", *arguments, self.one.address + path], input=stdin,
                                capture_output=True, text=True, timeout=20, check=True)
        return result.stdout

    def test_curl_without_content_type_and_with_any_token(self):
        created = json.loads(self.curl("-d", HELLO, path="/v1/jobs"))
        self.assertEqual(created["id"], "hello")
        for header in ("Authorization: Bearer secret", "Authorization: Basic eDp5", "X-Dkron-Token: secret"):
            self.assertEqual(json.loads(self.curl("-H", header, path="/v1/jobs/hello"))["name"], "hello")
        self.curl("-X", "POST", path="/v1/jobs/hello")
        self.assertEqual(self.one.wait_finished("hello")[0]["output"], "hello\n")
        self.assertEqual(self.curl("-o", "/dev/null", "-w", "%{http_code}", "-X", "DELETE", path="/v1/jobs/hello"), "200")
        self.assertEqual(self.curl("-o", "/dev/null", "-w", "%{http_code}", path="/v1/jobs/hello"), "404")

    def test_a_short_run_is_there_when_its_request_is_answered(self):
        self.one.set_job("short", executor_config={"command": "sleep 0.03; echo ran", "shell": "true"})

        def run():
            group = self.one.call("POST", "/v1/jobs/short/run").headers["X-Dkron-Group"]
            return any(e["group_id"] == group and e["output"] == "ran\n" for e in self.one.executions("short"))
        eventually(run, "an answer that the run did not outlast")
        self.one.set_job("long", "sleep 1000")
        self.one.run("long", wait=False)
        self.assertEqual(self.one.finished("long"), [])

    def test_a_backup_by_curl_is_restored_by_curl(self):
        self.curl("-d", HELLO, path="/v1/jobs")
        self.curl("-d", '{"name":"child","parent_job":"hello"}', path="/v1/jobs")
        backup = self.curl(path="/v1/jobs")
        for name in ("child", "hello"):
            self.curl("-X", "DELETE", path="/v1/jobs/" + name)
        report = self.curl("-F", "file=@-;filename=jobs.json", path="/v1/restore", stdin=backup)
        self.assertEqual(json.loads(json.loads(report)), ["success create hello", "success create child"])
        self.assertEqual(self.one.get("/v1/jobs/hello")["dependent_jobs"], ["child"])
        self.assertEqual(self.curl("--data-binary", "@-", path="/v1/restore?format=json", stdin=backup),
                         '["success create hello","success create child",'
                         '"warning child: the job has no executor, so every run will fail"]')

    def test_a_job_that_was_read_is_sent_back_edited(self):
        self.one.set_job("edited", "true", metadata={"team": "a"})
        self.one.run("edited")
        job = self.one.get("/v1/jobs/edited")
        job["metadata"]["team"] = "b"
        request = urllib.request.Request(self.one.address + "/v1/jobs/edited", json.dumps(job).encode(), method="PUT")
        with urllib.request.urlopen(request, timeout=20) as answer:
            self.assertEqual(answer.status, 201)
            stored = json.load(answer)
        self.assertEqual((stored["metadata"], stored["success_count"]), ({"team": "b"}, 1))

    def test_an_admin_page_from_another_origin(self):
        for i in range(12):
            self.one.set_job(f"job{i:02}")
        page = {"Origin": "http://admin.example"}
        first = self.one.call("GET", "/v1/jobs?_end=10&_order=DESC&_sort=name&_start=0", headers=page)
        self.assertEqual([job["id"] for job in first.json], [f"job{i:02}" for i in range(11, 1, -1)])
        self.assertEqual(first.headers["X-Total-Count"], "12")
        self.assertIn("X-Total-Count", first.headers["Access-Control-Expose-Headers"])
        some = self.one.call("GET", "/v1/jobs?id=job03&id=job07", headers=page)
        self.assertEqual([job["id"] for job in some.json], ["job03", "job07"])
        asked = {**page, "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "content-type,if-match"}
        preflight = self.one.call("OPTIONS", "/v1/jobs/job03", headers=asked)
        self.assertEqual(preflight.status, 204)
        self.assertIn("If-Match", preflight.headers["Access-Control-Allow-Headers"])

    def test_a_request_that_comes_again_does_nothing_more(self):
        self.one.set_job("once", "echo x")
        key = {"Idempotency-Key": "order-1"}
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            answers = list(pool.map(lambda _: self.one.call("POST", "/v1/jobs/once/run", headers=key), range(8)))
        self.assertEqual({a.status for a in answers}, {200})
        self.assertEqual(len({a.headers["X-Dkron-Group"] for a in answers}), 1)
        self.one.wait_finished("once")
        self.assertEqual(self.one.call("POST", "/v1/jobs/once/run?wait=true", headers=key).status, 409)  # Another question.
        self.one.run("once")
        self.assertEqual(len(self.one.executions("once")), 2)


class Editors(ClusterTest):
    def test_no_edit_is_lost_when_many_edit_at_all_servers(self):
        cluster = self.cluster(servers=3).start()
        cluster.wait_leader().set_job("shared", metadata={"edits": "0"})
        for server in cluster.servers:
            eventually(lambda s=server: s.call("GET", "/v1/jobs/shared").status == 200, "the job is everywhere")

        def edit(number):
            server = cluster.servers[number % 3]
            done = 0
            while done < 10:
                read = server.call("GET", "/v1/jobs/shared")
                job = read.json
                job["metadata"]["edits"] = str(int(job["metadata"]["edits"]) + 1)
                answer = server.call("PUT", "/v1/jobs/shared", job, headers={"If-Match": read.headers["ETag"]})
                self.assertIn(answer.status, (201, 412), answer.text)
                done += answer.status == 201
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            list(pool.map(edit, range(6)))
        leader = cluster.wait_leader()
        self.assertEqual(leader.get("/v1/jobs/shared")["metadata"], {"edits": "60"})
        history = leader.get("/v1/jobs/shared/history")  # Of writes at all servers.
        self.assertEqual([v["job"]["metadata"]["edits"] for v in history], [str(60 - i) for i in range(51)])
        self.assertTrue(all(v["changed_by"] for v in history), history[:3])
        tag = leader.call("GET", "/v1/jobs/shared").headers["ETag"]
        follower = cluster.followers()[0]
        self.assertEqual(follower.call("POST", "/v1/jobs", HELLO, headers={"If-Match": "*"}).status, 412)
        self.assertEqual(follower.call("POST", "/v1/jobs", HELLO, headers={"If-None-Match": "*"}).status, 201)
        self.assertEqual(follower.call("POST", "/v1/jobs", HELLO, headers={"If-None-Match": "*"}).status, 412)
        self.assertEqual(follower.call("DELETE", "/v1/jobs/hello", headers={"If-Match": tag}).status, 412)
        self.assertEqual(follower.call("POST", "/v1/jobs/hello/toggle", headers={"If-Match": tag}).status, 412)
        self.assertEqual(follower.call("DELETE", "/v1/jobs/shared", headers={"If-Match": tag}).status, 200)


if __name__ == "__main__":
    cases.main()
