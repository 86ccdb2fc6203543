"""Real dkron processes for the integration tests: start, ask, kill, look at the log.

Each Server has its own directory and its own loopback address, so tests can run concurrently. Waiting
is for a log line, an exit, or a condition over HTTP, always with a deadline; nothing sleeps blindly.
"""

import contextlib
import datetime
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.error
import urllib.parse
import urllib.request

import sanitizers
import supervision
from addresses import take_address

ROOT = pathlib.Path(__file__).resolve().parents[3]
BINARY = os.environ.get("DKRON_BINARY", str(ROOT / "build/release/dkron"))
ZERO_TIME = "0001-01-01T00:00:00Z"
DEADLINE_S = 60  # Far above what is needed, also on a machine that does much else.
SET_UP_S = 12  # From now to a scheduled time that must not come before a few calls or kills have ended.
SEED = int(os.environ.get("SEED") or 1)  # Of every random choice in a test. `./dev soak` sets a new one.
IS_SOAK = os.environ.get("DKRON_SOAK") == "1"
IS_SANITIZED = sanitizers.is_sanitized(BINARY)

supervision.install(IS_SANITIZED)


def sized(small, full):
    """A size or a number of rounds: `small` in `./dev test`, and `full` in `./dev soak`."""
    return full if IS_SOAK else small


def describe_logs():
    return "".join(f"\n\nThe log of {server.name}:\n{server.log()}" for server in Server.launched)


def eventually(condition, what, deadline_s=DEADLINE_S):
    """Asks `condition` until it gives something true; that value is returned."""
    pause = threading.Event()
    began = time.monotonic()
    end = began + deadline_s
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > end:
            raise AssertionError(f"timed out after {deadline_s} s: {what}{describe_logs()}")
        # Long waits poll less often, which leaves the CPU to the servers.
        pause.wait(min(max(0.02, (time.monotonic() - began) / 10), 0.2))


def read_stat(path):
    """The fields of a stat file in /proc, from the state on. Empty if the task has ended."""
    try:
        return path.read_bytes().rpartition(b")")[2].decode().split()
    except (FileNotFoundError, ProcessLookupError):
        return []


def freeze(pid):
    """Sends SIGSTOP and waits for its effect: until one thread has handled the signal, the others keep working."""
    os.kill(pid, signal.SIGSTOP)
    threads = pathlib.Path(f"/proc/{pid}/task")

    def is_stopped():
        return all(fields[0] in "TtZX" for thread in threads.iterdir() if (fields := read_stat(thread / "stat")))

    eventually(is_stopped, f"all threads of process {pid} have stopped")


def freeze_group(group):
    for pid in filter(str.isdigit, os.listdir("/proc")):
        if read_stat(pathlib.Path(f"/proc/{pid}/stat"))[2:3] == [str(group)]:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                freeze(int(pid))


def parse_time(text):
    """An RFC 3339 time of the API."""
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))


def soon(seconds):
    """A schedule that comes due once, so many seconds from now, rounded up."""
    due = datetime.datetime.fromtimestamp(int(time.time()) + 1 + seconds, datetime.timezone.utc)
    return "@at " + due.strftime("%Y-%m-%dT%H:%M:%SZ")


def mark_once(mark, second):
    """Shell text that makes the file `mark`, and the file `second` when another process has made `mark` before.

    Not with `:`, a special builtin: the shell would end where it cannot make the file, and tell nobody.
    """
    return f'set -C; true > "{mark}" || true >> "{second}"'


def once(marks):
    """A shell job that leaves a file: a second process of the run would be seen in `twice`."""
    command = mark_once(f"{marks}/$DKRON_JOB_NAME.$DKRON_EXECUTION_GROUP", f"{marks}/../twice")
    return {"command": command, "shell": "true"}


class Answer:
    def __init__(self, status, headers, body):
        self.status = status
        self.headers = headers
        self.body = body

    @property
    def text(self):
        return self.body.decode()

    @property
    def json(self):
        return json.loads(self.body)


class NoRedirect(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *args):
        return None


OPENER = urllib.request.build_opener(NoRedirect, urllib.request.ProxyHandler({}))


def http(method, url, body=None, headers=None, timeout=DEADLINE_S):
    if body is not None and not isinstance(body, (bytes, str)):
        body = json.dumps(body)
    data = body.encode() if isinstance(body, str) else body
    request = urllib.request.Request(url, data=data, method=method, headers=headers or {})
    try:
        with OPENER.open(request, timeout=timeout) as response:
            return Answer(response.status, response.headers, response.read())
    except urllib.error.HTTPError as error:
        return Answer(error.code, error.headers, error.read())


class Server:
    """One `dkron agent --server`. `directory` lives on over restarts of the process.

    In `environment`, None removes a variable that the harness would set.
    """

    launched = []  # All that were not closed since.

    def __init__(self, directory=None, name="node1", environment=None, arguments=(), ip=None):
        self.ip = ip or take_address()
        self.owns_directory = directory is None
        self.directory = pathlib.Path(directory or tempfile.mkdtemp(prefix="dkron-test-"))
        self.name = name
        self.environment = environment or {}
        self.arguments = list(arguments)
        self.process = None
        self.address = None
        self.lines = []
        self.changed = threading.Condition()
        self.reader = None

    # -- life

    def command(self):
        return [BINARY, "agent", "--server", "--bootstrap-expect=1", f"--node-name={self.name}",
                f"--data-dir={self.directory / 'data'}", f"--bind-addr={self.ip}:0",
                f"--advertise-addr={self.ip}:0", f"--http-addr={self.ip}:0", "--rpc-port=0", *self.arguments]

    def launch(self):
        """Starts the process and returns at once."""
        if self not in self.launched:
            self.launched.append(self)
        self.lines = []
        environment = {k: v for k, v in os.environ.items() if not k.startswith("DKRON_")}
        # Never the machine's own container engine or Kubernetes cluster.
        environment.update(DOCKER_HOST=f"unix://{self.directory}/none", KUBECONFIG=f"{self.directory}/none")
        environment["DKRON_RESCUE_DIR"] = str(self.directory / "rescue")
        # Tests exchange files with their jobs in `directory`.
        environment["DKRON_INITIAL_JOB_DIR"] = ""
        if not self.ip.startswith("127."):  # It is in a network namespace of the test.
            environment["DKRON_ALLOW_INSECURE_CLUSTER"] = "true"
        environment.update(self.environment)
        environment = {name: value for name, value in environment.items() if value is not None}
        self.process = subprocess.Popen(self.command(), stderr=subprocess.PIPE, stdout=subprocess.DEVNULL,
                                        cwd=self.directory, env=environment, start_new_session=True)
        self.reader = threading.Thread(target=self._read_log, args=(self.process,), daemon=True)
        self.reader.start()
        return self

    def start(self):
        """Starts the process and waits until it leads."""
        self.launch()
        match = self.wait_log(r'msg="api: Running HTTP server" address="?([^" ]+)')
        self.address = "http://" + match.group(1)
        self.wait_log(r"cluster leadership acquired")
        return self

    def _read_log(self, process):
        for raw in process.stderr:
            with self.changed:
                self.lines.append(raw.decode(errors="replace").rstrip("\n"))
                self.changed.notify_all()
        process.stderr.close()
        with self.changed:
            self.lines.append("<end of log>")
            self.changed.notify_all()

    def wait_log(self, pattern, deadline_s=DEADLINE_S):
        expression = re.compile(pattern)
        end = time.monotonic() + deadline_s
        seen = 0
        with self.changed:
            while True:
                for line in self.lines[seen:]:
                    match = expression.search(line)
                    if match:
                        return match
                    if line == "<end of log>":
                        raise AssertionError(f"the process ended without {pattern!r}:\n" + self.log())
                seen = len(self.lines)
                if not self.changed.wait(end - time.monotonic()):
                    raise AssertionError(f"no {pattern!r} in the log:\n" + self.log())

    def log(self):
        return "\n".join(self.lines[-60:])

    def signal(self, number):
        if number == signal.SIGSTOP and self.process.poll() is None:
            freeze(self.process.pid)
        else:
            self.process.send_signal(number)

    def copy_data(self, copy):
        """Copies the data directory as a crash would leave it. A copy of a node that keeps writing can be torn."""
        self.signal(signal.SIGSTOP)
        try:
            shutil.copytree(self.directory / "data", copy)
        finally:
            self.signal(signal.SIGCONT)

    def kill(self):
        """SIGKILL, as a crash; the runs' processes stay."""
        self.process.kill()
        self.process.wait(DEADLINE_S)
        self.reader.join(DEADLINE_S)

    def stop(self, deadline_s=40):
        """SIGTERM; gives the exit status."""
        self.signal(signal.SIGTERM)
        return self.wait_exit(deadline_s)

    def wait_exit(self, deadline_s=DEADLINE_S):
        try:
            status = self.process.wait(deadline_s)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"{self.name} has not ended after {deadline_s} s:\n" + self.log()) from None
        self.reader.join(DEADLINE_S)
        return status

    def close(self):
        if self.process is not None and self.process.poll() is None:
            self.kill()
        if self in self.launched:
            self.launched.remove(self)
        (remove_with_jobs if self.owns_directory else kill_processes_in)(self.directory)

    def resident_mb(self, field="RssAnon"):
        """By default without the pages of the program file, which become resident when their code first runs."""
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(rf"{field}:\s*(\d+)", status)[1]) / 1024

    # -- requests

    def call(self, method, path, body=None, headers=None, timeout=DEADLINE_S):
        return http(method, self.address + path, body, headers, timeout)

    def get(self, path):
        answer = self.call("GET", path)
        if answer.status != 200:
            raise AssertionError(f"GET {path}: {answer.status} {answer.text}")
        return answer.json

    def set_job(self, name, command="true", **members):
        job = {"name": name, "schedule": "@manually", "executor": "shell",
               "executor_config": {"command": command}, **members}
        answer = self.call("POST", "/v1/jobs", job)
        if answer.status != 201:
            raise AssertionError(f"POST of {name}: {answer.status} {answer.text}")
        return answer.json

    def run(self, name, wait=True):
        answer = self.call("POST", f"/v1/jobs/{name}/run" + ("?wait=true" if wait else ""))
        if answer.status != 200:
            raise AssertionError(f"run of {name}: {answer.status} {answer.text}")
        return answer.json

    def executions(self, name):
        return self.get(f"/v1/jobs/{name}/executions")

    def finished(self, name):
        return [e for e in self.executions(name) if e["finished_at"] != ZERO_TIME]

    def wait_finished(self, name, count=1, deadline_s=DEADLINE_S):
        return eventually(lambda: len(f := self.finished(name)) >= count and f,
                          f"{count} finished executions of {name}", deadline_s)

    def is_behind(self, name):
        """Whether instants of the job that were due seconds ago have no outcome yet."""
        now = datetime.datetime.now(datetime.timezone.utc)
        return now - parse_time(self.get(f"/v1/jobs/{name}")["next"]) > datetime.timedelta(seconds=2)

    def ledger(self, name):
        return self.get(f"/v1/jobs/{name}/ledger?_start=0&_end=1000")


def kill_processes_in(directory):
    """Processes of jobs outlive their node; those that are left in its directory end with it."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            if (os.readlink(f"/proc/{pid}/cwd") + "/").startswith(f"{directory}/"):
                os.kill(int(pid), signal.SIGKILL)
        except OSError:
            continue  # It has ended.


def remove_with_jobs(directory):
    kill_processes_in(directory)
    shutil.rmtree(directory, ignore_errors=True)


class ServerTest(unittest.TestCase):
    """Closes every server that a test made."""

    def server(self, *args, **kwargs):
        server = Server(*args, **kwargs)
        self.addCleanup(server.close)
        return server


def run_dkron(*arguments, environment=None, stdin=None, deadline_s=DEADLINE_S, prefix=()):
    variables = {k: v for k, v in os.environ.items() if not k.startswith("DKRON_")}
    variables.update(environment or {})
    return subprocess.run([*prefix, BINARY, *arguments], env=variables, input=stdin, capture_output=True, text=True,
                          timeout=deadline_s)

