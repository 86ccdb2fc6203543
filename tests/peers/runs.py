"""A test with one dkron server whose jobs all have the same executor."""

import base64
import itertools
import os

from harness import DEADLINE_S, ServerTest


class ExecutorTest(ServerTest):
    """Subclasses set `node`, `executor` and `defaults`."""

    numbers = itertools.count(1)

    def start_run(self, config, **fields):
        name = f"job{next(self.numbers)}"
        self.node.set_job(name, executor=self.executor, executor_config={**self.defaults, **config}, **fields)
        self.node.run(name, wait=False)
        return name

    def finish(self, name, success):
        execution = self.node.wait_finished(name, deadline_s=2 * DEADLINE_S)[0]
        execution = self.node.get(f"/v1/jobs/{name}/executions/{execution['id']}")
        execution.setdefault("output", "")
        self.assertEqual(execution["success"], success, execution["output"])
        return execution

    def output(self, config, success=True, **fields):
        return self.finish(self.start_run(config, **fields), success)["output"]

    def use_secrets(self):
        """Call it before the node starts."""
        path = self.node.directory / "secrets.key"
        path.touch(mode=0o600)
        path.write_bytes(base64.b64encode(os.urandom(32)))
        self.node.arguments.append(f"--secrets-key-file={path}")

    def set_secret(self, name, value):
        response = self.node.call("PUT", f"/v1/secrets/{name}", value)
        self.assertLess(response.status, 300, response.text)
