"""Mistakes with managed credentials get a message that names the cause, and advice that works."""

import shutil

import cases
from clocks import clock_ahead
from harness import eventually, run_dkron
from managed import WORKER, ManagedTest, succeed


def command(node, *arguments):
    """Uses the context that `dkron init` has saved."""
    return run_dkron(*arguments, environment={name: node.environment[name] for name in ("HOME", "XDG_CONFIG_HOME")})


class Mistakes(ManagedTest):
    def test_a_cluster_that_was_created_with_the_clock_ahead_works_once_that_is_corrected(self):
        cluster = self.cluster(servers=1, agents=1)
        server, agent = cluster.nodes.values()
        is_right = cluster.directory / "clock-is-right"
        server.environment |= {**clock_ahead(cluster.directory), "CLOCK_IS_RIGHT": str(is_right)}

        def wait_for_refusal(*flags):
            eventually(lambda: "Correct the clock" in command(server, "status", *flags).stderr, "it names the clock")

        succeed(server.set_up("init", "--cert-lifetime=1h"))
        server.launch()
        wait_for_refusal()
        wait_for_refusal(f"--api-addr=https://{server.ip}:8080,https://{agent.ip}:8080",
                         f"--trusted-ca-file={server.authority}")
        is_right.touch()
        token = eventually(lambda: command(server, "join-token", "create", "--agent").stdout, "the API is usable")
        is_right.unlink()
        wait_for_refusal()
        self.assert_refused(agent, token, "not yet valid by the clock of .*: it is valid from .* Correct the clock")
        is_right.touch()
        eventually(lambda: command(server, "node", "list").stdout, "the API is usable again")
        agent.join(token)

    def test_a_clone_follows_the_advice_and_the_original_keeps_working(self):
        cluster = self.managed(agents=1)
        server, original = cluster.nodes.values()
        clone, token = cluster.add("clone", False), server.join_token("--agent", WORKER)
        shutil.copytree(original.config_dir, clone.config_dir)
        config = clone.config_dir / "dkron.yml"
        config.write_text(config.read_text().replace(str(original.directory), str(clone.directory))
                          .replace(f"{original.ip}:", f"{clone.ip}:"))
        self.assertEqual(clone.launch().wait_exit(), 1)
        self.assertIn("A copy of a machine", clone.log())
        messages = [clone.set_up("join", token).stderr]
        unnamed = run_dkron("join", server.join_token("--agent", WORKER), f"--config-dir={clone.config_dir}",
                            environment=clone.environment)
        self.assertIn(f"has the identity of the node {original.name}", unnamed.stderr)
        config.write_text(config.read_text().replace(original.name, clone.name))
        self.assertEqual(clone.launch().wait_exit(), 1)
        for message in (*messages, clone.log(), clone.set_up("join", token).stderr):
            self.assertIn("move its dkron.yml, credentials-dir and data-dir away", message)
            self.assertNotIn("node remove", message)
        config.unlink()
        shutil.rmtree(clone.credentials)
        shutil.rmtree(clone.directory / "data")
        cluster.wait_working([original, clone.join(token).start()])

    def test_a_damaged_token_is_called_that(self):
        cluster = self.managed()
        node, token = cluster.add("new", False), cluster["server1"].join_token("--agent")
        for damaged in (token[:100], token[:90] + token[91:]):
            self.assert_refused(node, damaged, "the join token is truncated or mistyped")
        node.environment["DKRON_JOIN_TOKEN"] = token[:-1]
        node.launch().wait_log("the join token is truncated or mistyped")

    def test_a_duration_without_a_unit_gets_one_warning(self):
        cluster = self.managed()
        server, other = cluster["server1"], cluster.add("other", True)
        for result in (other.set_up("init", "--cert-lifetime=365"),
                       command(other, "agent", "--check-config", "--session-ttl=3600", f"--bind-addr={other.ip}",
                               f"--advertise-addr={other.ip}", f"--data-dir={other.directory}/unused"),
                       command(server, "join-token", "create", "--agent", "--ttl=24"),
                       command(server, "pool", "apply", "db", "--max-running=1", "--max-wait=10")):
            self.assertEqual((succeed(result) + result.stderr).count("is read as seconds"), 1, result)
        self.assertNotIn("warning", command(server, "join-token", "create", "--agent", "--ttl=24s").stderr)

    def test_a_rotation_is_prepared_by_the_body_and_audited_as_that(self):
        server = self.managed()["server1"]
        for body, detail in (({"prepare": True}, "prepare only"), ({}, "full rotation")):
            stage = server.call("POST", "/v1/credentials/rotate/ca", body).json["keys"]["ca"]["stage"]
            self.assertEqual(stage == "prepared", bool(body))
            eventually(lambda: detail in str(server.get("/v1/audit?target=ca")), "the audit log has the request")


if __name__ == "__main__":
    cases.main()
