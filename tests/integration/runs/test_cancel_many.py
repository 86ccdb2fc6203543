"""Canceling more runs than one log entry takes."""

import concurrent.futures

import cases
from harness import ServerTest, eventually, run_dkron

RUNS = 4_200


class CancelMany(ServerTest):
    def start_runs(self):
        """One of them holds the pool's only slot, and the others wait."""
        server = self.server().start()
        eventually(lambda: server.call("PUT", "/v1/pools/one", {"max_running": 1}).status == 200, "the pool is saved")
        server.set_job("many", "sleep 600", pool="one")
        with concurrent.futures.ThreadPoolExecutor(64) as clients:
            list(clients.map(lambda _: server.run("many", wait=False), range(RUNS)))
        return server

    def test_all_runs_are_canceled(self):
        server = self.start_runs()
        canceled = run_dkron("job", "cancel", "--where=pool=one", "--api-addr", server.address)
        self.assertEqual((canceled.returncode, canceled.stdout), (0, f"canceling {RUNS} runs of 1 job\n"))
        eventually(lambda: (pool := server.get("/v1/pools/one"))["running"] + pool["waiting"] == 0, "no run is left")


if __name__ == "__main__":
    cases.main()
