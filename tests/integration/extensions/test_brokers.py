"""The nats and rabbitmq executors against real servers. Kafka is tested in src/extensions/executor/kafka."""

import glob
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import unittest

import cases
from harness import DEADLINE_S, Server, eventually, freeze_group, run_dkron

NATS_CONFIG = """
listen: "{ip}:4222"
jetstream {{ store_dir: "{directory}/streams" }}
authorization {{ users: [{{user: u, password: "p@ss", permissions: {{publish: {{deny: forbidden}}}}}}] }}
"""
RABBITMQ_CONFIG = """
listeners.tcp.1 = {ip}:5672
listeners.ssl.1 = {ip}:5671
ssl_options.certfile = {directory}/server-broker.pem
ssl_options.keyfile = {directory}/server-broker-key.pem
distribution.listener.interface = 127.0.0.1
loopback_users = none
"""


def accepts(ip, port):
    with socket.socket() as probe:
        return probe.connect_ex((ip, port)) == 0


def free_ports(count):
    """Below the range from which the kernel picks, so that no other test takes one before Erlang binds it."""
    ports = (port for port in range(20000 + os.getpid() % 10000, 32768) if not accepts("127.0.0.1", port))
    return [next(ports) for _ in range(count)]


def relay_until(client, broker, marker):
    """Returns once the client's `marker` has been passed on, so that the client gets no response to it."""
    sent = b""
    while marker not in sent:
        source = select.select([client, broker], [], [], DEADLINE_S)[0][0]
        data = source.recv(65536)
        if not data:
            raise AssertionError("the connection was closed before the message was sent")
        (broker if source is client else client).sendall(data)
        sent += data if source is client else b""


class BrokerTest(unittest.TestCase):
    """One dkron server for the class. The broker has the same address and directory."""

    @classmethod
    def setUpClass(cls):
        cls.node = Server(arguments=[f"--executors-allow={cls.executor}"])
        cls.addClassCleanup(cls.node.close)
        cls.ip, cls.directory = cls.node.start().ip, cls.node.directory
        for words in (["ca", "create"], ["cert", "create", "--server", "--node-name=broker", f"--ip={cls.ip}"]):
            run_dkron("tls", *words, f"--dir={cls.directory}").check_returncode()
        cls.authority = str(cls.directory / "dkron-ca.pem")
        cls.jobs = 0

    @classmethod
    def start_program(cls, command, *addresses, **variables):
        """Returns the ID of its process group once it listens on all addresses."""
        log = cls.directory / f"{os.path.basename(command[0])}.log"
        with log.open("wb") as output:
            process = cls.enterClassContext(subprocess.Popen(
                command, cwd=cls.directory, env={**os.environ, **variables}, start_new_session=True,
                stdout=output, stderr=subprocess.STDOUT))
        cls.addClassCleanup(os.killpg, process.pid, signal.SIGKILL)

        def listens():
            # WNOWAIT keeps the process ID reserved for the cleanup.
            if os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                raise AssertionError(f"{command[0]} has exited")
            return all(accepts(*address) for address in addresses)

        try:
            eventually(listens, f"{command[0]} listens", 2 * DEADLINE_S)
        except AssertionError as error:
            raise AssertionError(f"{error}; its output:\n{log.read_text(errors='replace')[-8000:]}") from None
        return process.pid

    def start_run(self, config, **fields):
        type(self).jobs += 1
        name = f"job{self.jobs}"
        self.node.set_job(name, executor=self.executor, executor_config={**self.defaults(), **config}, **fields)
        self.node.run(name, wait=False)
        return name

    def finish(self, name, success, text):
        execution = self.node.wait_finished(name)[0]
        execution = self.node.get(f"/v1/jobs/{name}/executions/{execution['id']}")
        self.assertIn(text, execution["output"])
        self.assertEqual(execution["success"], success, execution["output"])
        return execution

    def succeeds(self, config, text):
        return self.finish(self.start_run(config), True, text)

    def fails(self, config, text):
        return self.finish(self.start_run(config), False, text)

    def is_refused(self, config, text):
        execution = self.fails(config, text)
        self.assertNotIn("may have been", execution["output"])
        return execution

    def check_connection_lost_after_sending(self, config):
        """The message in `config` must be "last words"."""
        with socket.create_server((self.ip, 0)) as relay:
            relay.settimeout(DEADLINE_S)
            name = self.start_run({"url": f"{self.defaults()['url']}:{relay.getsockname()[1]}", **config})
            with relay.accept()[0] as client, socket.create_connection((self.ip, self.port)) as broker:
                relay_until(client, broker, b"last words")
        self.finish(name, False, "; the message may have been published")

    def check_slow_killed_and_absent(self, group, text, text_when_absent):
        self.succeeds({}, "Result")
        freeze_group(group)
        self.fails({"timeout": "300ms"}, f"{self.executor}: timed out after 300ms while")
        name = self.start_run({"timeout": "1h"})
        eventually(lambda: self.node.get("/v1/busy") or self.node.finished(name), "the run has started")
        os.killpg(group, signal.SIGKILL)
        self.finish(name, False, text)
        eventually(lambda: not accepts(self.ip, self.port), "the broker has ended")
        self.is_refused({}, text_when_absent)


class Nats(BrokerTest):
    executor, port = "nats", 4222

    def defaults(self):
        return {"url": f"nats://u:p%40ss@{self.ip}", "subject": "jobs", "message": "hello"}

    def start_nats(self, *arguments, settings=""):
        config = self.directory / "nats.conf"
        config.write_text(NATS_CONFIG.format(ip=self.ip, directory=self.directory) + settings)
        program = shutil.which("nats-server") or "/usr/sbin/nats-server"
        return self.start_program([program, "-c", config, *arguments], (self.ip, self.port))

    def stop_nats(self, group):
        os.killpg(group, signal.SIGKILL)
        eventually(lambda: not accepts(self.ip, self.port), "nats-server has ended")

    def test_a_stream_stores_the_message_under_the_id_of_the_run(self):
        self.addCleanup(self.stop_nats, self.start_nats())
        self.is_refused({"jetstream": "true"}, "no stream stores this subject")
        self.succeeds({"subject": "$JS.API.STREAM.CREATE.S", "request": "true",
                       "message": json.dumps({"name": "S", "subjects": ["jobs"]})}, '"created"')
        first = self.succeeds({}, "Result: Message successfully sent\n")
        key = f"{first['job_name']}/{first['group']}/1"
        self.succeeds({"jetstream": "true", "headers": {"Nats-Msg-Id": key}}, "sequence: 1 (duplicate)\n")
        self.succeeds({"jetstream": "true"}, "Stream: S, sequence: 2\n")
        self.succeeds({"subject": "$JS.API.STREAM.MSG.GET.S", "request": "true", "message": '{"seq": 2}'},
                      '"data":"aGVsbG8="')

    def test_declared_inputs_are_accepted_and_reported_as_ignored(self):
        self.addCleanup(self.stop_nats, self.start_nats())
        name = self.start_run({}, inputs={"MODE": {"default": "full"}})
        self.finish(name, True, "Warning: the nats executor ignores env and args.\n")

    def test_refusals_fail_the_run(self):
        self.addCleanup(self.stop_nats, self.start_nats())
        refused = self.fails({"userName": "u", "password": "wrong", "debug": "1"}, "Authorization Violation")
        self.assertRegex(refused["output"], r"(?s)^error connecting to NATS: .*password=\*\*\*")
        self.is_refused({"subject": "forbidden"}, "Permissions Violation")
        self.is_refused({"subject": "forbidden", "request": "true"}, "Permissions Violation")

    def test_a_connection_that_is_lost_after_sending_leaves_the_outcome_open(self):
        self.addCleanup(self.stop_nats, self.start_nats())
        for mode in ({}, {"jetstream": "true"}, {"request": "true"}):
            with self.subTest(mode):
                self.check_connection_lost_after_sending({"message": "last words", **mode})

    def test_tls_is_verified(self):
        self.addCleanup(self.stop_nats, self.start_nats(
            "--tls", "--tlscert=server-broker.pem", "--tlskey=server-broker-key.pem"))
        self.succeeds({"tlsCAFile": self.authority}, "Result")
        self.fails({}, "error connecting to NATS")
        self.succeeds({"tlsInsecureSkipVerify": "true"}, "Result")

    def test_tls_is_used_and_verified_if_the_server_only_offers_it(self):
        optional = 'allow_non_tls: true\ntls {cert_file: "server-broker.pem", key_file: "server-broker-key.pem"}'
        self.addCleanup(self.stop_nats, self.start_nats(settings=optional))
        self.succeeds({}, "Result")
        for _ in range(2):
            self.succeeds({"tlsCAFile": self.authority, "message": "x" * 100_000}, "Result")
        self.fails({"url": f"tls://u:p%40ss@{self.ip}"}, "SSL handshake error")

    def test_a_certificate_for_another_address_is_refused(self):
        run_dkron("tls", "cert", "create", "--server", "--node-name=other",
                  f"--dir={self.directory}").check_returncode()
        tls = 'tls {cert_file: "server-other.pem", key_file: "server-other-key.pem"}\n'
        for settings in (tls, tls + "allow_non_tls: true"):
            with self.subTest(settings):
                group = self.start_nats(settings=settings)
                try:
                    self.fails({"tlsCAFile": self.authority}, "mismatch")
                finally:
                    self.stop_nats(group)

    def test_a_server_that_restarts_is_slow_is_killed_and_is_absent(self):
        group = self.start_nats()
        self.succeeds({"url": f"{self.ip}:1,u:p%40ss@{self.ip}"}, "Result")
        self.succeeds({}, "Result")
        self.stop_nats(group)
        self.check_slow_killed_and_absent(self.start_nats(), "NATS: ", "error connecting to NATS: ")


class RabbitMq(BrokerTest):
    executor, port = "rabbitmq", 5672

    def defaults(self):
        return {"url": f"amqp://{self.ip}", "queue.name": "jobs", "queue.create": "true", "queue.durable": "true"}

    def start_rabbitmq(self):
        directory, (mapper, distribution) = self.directory, free_ports(2)
        (directory / "rabbitmq.conf").write_text(RABBITMQ_CONFIG.format(ip=self.ip, directory=directory))
        (directory / "plugins").write_text("[].")
        self.start_program(["epmd", "-address", "127.0.0.1", "-port", str(mapper)], ("127.0.0.1", mapper))
        return self.start_program(
            glob.glob("/usr/lib/rabbitmq/lib/rabbitmq_server-*/sbin/rabbitmq-server"),
            (self.ip, self.port), (self.ip, 5671),
            HOME=str(directory), ERL_EPMD_PORT=str(mapper), RABBITMQ_DIST_PORT=str(distribution),
            RABBITMQ_NODENAME="test@localhost", RABBITMQ_MNESIA_BASE=f"{directory}/queues",
            RABBITMQ_LOG_BASE=f"{directory}/log", RABBITMQ_ENABLED_PLUGINS_FILE=f"{directory}/plugins",
            RABBITMQ_CONFIG_FILE=f"{directory}/rabbitmq.conf", RABBITMQ_ALLOW_INPUT="1",
            RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-noinput +S 1 +sbwt none +sbwtdcpu none +sbwtdio none")

    def take_message(self):
        return subprocess.run(["amqp-get", f"--url=amqp://{self.ip}", "--queue=jobs"], capture_output=True,
                              timeout=DEADLINE_S).stdout

    def check_publishing(self):
        self.succeeds({"message.body": "hello", "exchange": "amq.default", "message.delivery_mode": "2",
                       "message.headers": {"n": 1, "s": "x"}}, "Result: message published\n")
        self.succeeds({"message.base64Body": "AP8="}, "Result")
        self.assertEqual([self.take_message() for _ in range(3)], [b"hello", b"\0\xff", b""])
        for _ in range(2):
            self.succeeds({"queue.name": "mine", "queue.exclusive": "true"}, "Result")
        self.succeeds({"queue.name": "none", "queue.create": "0", "confirm": "false"}, "Result")

    def check_refusals(self):
        self.fails({"url": f"amqp://guest:wrong@{self.ip}"},
                   'Exception (403) Reason: "username or password not allowed"')
        self.is_refused({"queue.name": "none", "queue.create": "false"}, "message returned: 312 NO_ROUTE")
        self.is_refused({"exchange": "none"}, 'Exception (404) Reason: "NOT_FOUND')
        self.fails({"queue.durable": "false"}, 'Exception (406) Reason: "PRECONDITION_FAILED')
        small = {"queue.name": "small", "queue.arguments": {"x-max-length": 1, "x-overflow": "reject-publish"}}
        self.succeeds(small, "Result")
        self.is_refused(small, "message rejected by the server")

    def check_lost_connections(self):
        for confirm in ("true", "false"):
            self.check_connection_lost_after_sending({"message.body": "last words", "confirm": confirm})

    def check_tls(self):
        self.succeeds({"url": f"amqps://{self.ip}?cacertfile={self.authority}"}, "Result")
        secure = {"url": f"amqps://{self.ip}"}
        self.fails(secure, "verification failed")
        self.fails({**secure, "tls.ca_file": self.authority, "tls.server_name": "other"}, "verification failed")
        self.succeeds({**secure, "tls.insecure_skip_verify": "true"}, "Result")

    def test_one_server_from_its_start_until_it_is_killed(self):
        """A single test, because the server takes many seconds to start."""
        group = self.start_rabbitmq()
        for check in (self.check_publishing, self.check_refusals, self.check_lost_connections, self.check_tls):
            with self.subTest(check.__name__):
                check()
        self.check_slow_killed_and_absent(group, "", "dial tcp")


if __name__ == "__main__":
    cases.main()
