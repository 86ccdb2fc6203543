"""The order in which overdue jobs take a concurrency key."""

import datetime

import cases
from clocks import clock_ahead
from harness import ServerTest, eventually, soon


def in_hours(hours):
    due = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours)
    return "@at " + due.strftime("%Y-%m-%dT%H:%M:%SZ")


class KeyOrder(ServerTest):
    def test_a_queued_time_that_expires_in_an_outage_does_not_cost_its_job_the_key(self):
        server = self.server().start()
        gate, order = server.directory / "gate", server.directory / "order"

        def set_job(name, command, **fields):
            server.set_job(name, concurrency="queue", concurrency_key="warehouse",
                           executor_config={"shell": "true", "command": f"echo {name} >> {order}; {command}"}, **fields)

        def reasons(name):
            return [row.get("reason") for row in server.ledger(name)]

        set_job("holder", f"until test -e {gate}; do sleep 0.05; done")
        server.run("holder", wait=False)
        eventually(order.exists, "the holder runs")
        set_job("newer", "true", schedule=in_hours(8.5), missed_runs={"policy": "latest", "window": "4h"})
        set_job("older", "true", schedule="", schedules=[soon(2), in_hours(8)],
                missed_runs={"policy": "all", "window": "4h"})
        eventually(lambda: reasons("older") == ["queued"], "the first time of the older job is queued")

        # The outage seems to last nine hours, which is beyond the window of the queued time.
        server.kill()
        server.environment.update(clock_ahead(server.directory))
        server.start()
        eventually(lambda: reasons("newer") == ["queued"], "the newer time is queued")
        gate.touch()

        server.wait_finished("older")
        server.wait_finished("newer")
        self.assertEqual(order.read_text().split(), ["holder", "older", "newer"])
        self.assertEqual(reasons("older")[-1], "outside window")


if __name__ == "__main__":
    cases.main()
