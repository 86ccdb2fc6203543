"""Ten thousand runs that are open at once, on two agents: the servers answer as ever, and no end is lost."""

import asyncio
import resource
import statistics
import threading
import time

import cases
from cluster import ClusterTest, memory_directory
from harness import IS_SOAK, eventually, sized

OPEN = sized(1_000, 10_000)
JOBS = 200
WRITES = 50
HEAD = b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n"


class HangingTarget:
    """Answers the head of each request at once and the rest when it is told to."""

    def __init__(self):
        self.open = 0
        self.seen = 0
        self.loop = asyncio.new_event_loop()
        self.released = asyncio.Event()
        self.listener = self.loop.run_until_complete(
            asyncio.start_server(self._serve, "127.0.0.1", 0, backlog=4096))
        self.address = "http://127.0.0.1:%d/" % self.listener.sockets[0].getsockname()[1]
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()

    async def _serve(self, reader, writer):
        try:
            await reader.readuntil(b"\r\n\r\n")
            self.seen += 1
            self.open += 1
            writer.write(HEAD)
            await self.released.wait()
            self.open -= 1
            writer.write(b"done")
            await writer.drain()
        finally:
            writer.close()

    def release(self):
        self.loop.call_soon_threadsafe(self.released.set)

    def close(self):
        self.release()
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join()


class OpenRuns(ClusterTest):
    def test_ten_thousand_hold_up_nothing(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        wanted = 2 * OPEN
        if hard != resource.RLIM_INFINITY:
            self.assertGreaterEqual(hard, wanted, "this test needs as many descriptors")
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, wanted), hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        target = HangingTarget()
        self.addCleanup(target.close)
        cluster = self.cluster_with_worker(servers=3, workers=2, parent=memory_directory())
        leader = cluster.wait_leader()
        names = [f"open{i}" for i in range(JOBS)]
        for name in names:
            leader.set_job(name, schedule="@every 1s", tags={"kind": "worker"}, executor="http", keep_executions=1000,
                           executor_config={"method": "GET", "url": target.address, "timeout": "600"})
        eventually(lambda: target.open >= OPEN, f"{OPEN} open runs", 120)
        for name in names:
            leader.call("POST", f"/v1/jobs/{name}/toggle?disabled=true")

        for server in cluster.servers:
            began = time.monotonic()
            eventually(lambda s=server: len(s.get("/v1/busy")) >= OPEN, f"{server.name} shows them", 60)
            print(f"{server.name}: busy shown within {time.monotonic() - began:.1f} s")
        times = []
        for i in range(WRITES):
            began = time.monotonic()
            leader.set_job(f"written{i}")
            times.append(time.monotonic() - began)
        print(f"{target.open} open; a write takes {statistics.median(times) * 1000:.1f} ms, "
              f"{max(times) * 1000:.0f} at worst", flush=True)
        if IS_SOAK:
            self.assertLess(statistics.median(times), 0.1)
        self.assertEqual(cluster.wait_leader().name, leader.name, "the leader has changed")

        target.release()
        began = time.monotonic()
        eventually(lambda: not leader.get("/v1/busy"), "all runs end", 120)
        print(f"all recorded within {time.monotonic() - began:.1f} s", flush=True)
        jobs = [leader.get(f"/v1/jobs/{name}") for name in names]
        self.assertEqual(sum(job["error_count"] for job in jobs), 0)
        self.assertEqual(sum(job["success_count"] for job in jobs), target.seen)


if __name__ == "__main__":
    cases.main()
