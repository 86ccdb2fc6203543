"""The original's metrics of Raft, gossip and shell runs move when the thing happens of which they tell."""

import cases
from cluster import ClusterTest
from harness import ServerTest, eventually, run_dkron
from metrics_text import parse_prometheus
from credentials import key

# Samples of /metrics that are not 0 any more. OTHER is another server.
OF_A_LEADER = """
dkron_raft_apply
dkron_raft_barrier
dkron_raft_commitTime_count
dkron_raft_commitNumLogs
dkron_raft_leader_dispatchNumLogs
dkron_raft_leader_dispatchLog_count
dkron_raft_leader_lastContact_count
dkron_raft_fsm_apply_count
dkron_raft_peers
dkron_raft_state_leader
dkron_raft_thread_main_saturation_count
dkron_raft_replication_heartbeat_count{peer_id="OTHER"}
dkron_raft_replication_heartbeat_OTHER_count
dkron_raft_replication_appendEntries_rpc_count{peer_id="OTHER"}
dkron_raft_replication_appendEntries_rpc_OTHER_count
dkron_raft_replication_appendEntries_logs{peer_id="OTHER"}
dkron_raft_replication_appendEntries_logs_OTHER
dkron_serf_member_join
dkron_serf_queries
dkron_serf_queries__serf_list_keys
dkron_serf_query_responses
dkron_serf_msgs_received_count
dkron_serf_msgs_sent_count
dkron_serf_queue_Intent_count
dkron_serf_queue_Event_count
dkron_serf_queue_Query_count
dkron_serf_coordinate_adjustment_ms_count
dkron_memberlist_gossip_count
dkron_memberlist_probeNode_count
dkron_memberlist_pushPullNode_count
dkron_memberlist_udp_sent
dkron_memberlist_udp_received
dkron_memberlist_tcp_sent
dkron_memberlist_tcp_accept
dkron_memberlist_tcp_connect
dkron_memberlist_msg_alive
dkron_memberlist_queue_broadcasts_count
dkron_memberlist_size_local
dkron_memberlist_size_remote_count
dkron_memberlist_node_instances{node_state="alive"}
"""

OF_A_FOLLOWER = """
dkron_raft_state_follower
dkron_raft_fsm_apply_count
dkron_raft_rpc_processHeartbeat_count
dkron_raft_rpc_appendEntries_count
dkron_raft_rpc_appendEntries_storeLogs_count
"""

BEHIND_A_RESTORE = """
dkron_raft_restore
dkron_raft_restoreUserSnapshot_count
"""

BEHIND_A_SNAPSHOT = """
dkron_raft_fsm_snapshot_count
dkron_raft_snapshot_persist_count
dkron_raft_snapshot_takeSnapshot_count
"""

OF_THE_SUCCESSOR = """
dkron_raft_transition_heartbeat_timeout
dkron_raft_candidate_preElectSelf_count
dkron_raft_candidate_electSelf_count
dkron_raft_state_candidate
dkron_memberlist_msg_suspect
dkron_memberlist_msg_dead
dkron_serf_member_failed
"""

# Nothing here makes them move.
ONLY_THERE = """
dkron_raft_transition_leader_lease_timeout
dkron_raft_fsm_restore_count
dkron_raft_fsm_lastRestoreDuration
dkron_raft_rpc_installSnapshot_count
dkron_serf_events
dkron_serf_member_left
dkron_serf_member_update
dkron_serf_query_acks
dkron_serf_query_duplicate_acks
dkron_serf_query_duplicate_responses
dkron_serf_coordinate_rejected
dkron_serf_coordinate_zero_rtt
dkron_memberlist_degraded_probe
dkron_memberlist_degraded_timeout
dkron_memberlist_health_score
dkron_memberlist_node_instances{node_state="suspect"}
dkron_memberlist_node_instances{node_state="dead"}
dkron_memberlist_node_instances{node_state="left"}
"""


def samples(server):
    families = parse_prometheus(server.call("GET", "/metrics").text)
    return {name: float(value) for family in families.values() for name, value in family["samples"].items()}


class Metrics(ClusterTest):
    def wait_moved(self, server, table, other=""):
        names = table.replace("OTHER", other).split()

        def resting():
            have = samples(server)
            return [name for name in names if not have.get(name)]
        try:
            eventually(lambda: not resting(), "all of them have moved")
        except AssertionError as error:
            raise AssertionError(f"at {server.name} these have not moved: {resting()}") from error

    def test_a_cluster_tells_of_its_inner_work(self):
        cluster = self.cluster(servers=3, arguments=["--enable-prometheus", f"--encrypt={key('a')}"]).start()
        leader = cluster.wait_leader()
        follower = cluster.followers()[0]
        leader.set_job("one")
        leader.run("one")
        listed = run_dkron("keys", "list", f"--api-addr={leader.address}")
        self.assertEqual(listed.returncode, 0, listed.stderr)
        self.wait_moved(leader, OF_A_LEADER, follower.name)
        self.wait_moved(follower, OF_A_FOLLOWER)
        have = samples(leader)
        self.assertEqual([name for name in ONLY_THERE.split() if name not in have], [])

        file = str(cluster.directory / "snapshot")
        for command, *more in (("save",), ("restore", "--yes")):
            done = run_dkron("snapshot", command, file, *more, "--api-addr", leader.address)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.wait_moved(leader, BEHIND_A_RESTORE)
        for i in range(80):  # A snapshot of raft is due behind 16 MiB of log.
            leader.set_job("large", metadata={"text": str(i) * 125_000})
        self.wait_moved(leader, BEHIND_A_SNAPSHOT)

        leader.kill()
        successor = cluster.wait_successor(leader)
        self.wait_moved(successor, OF_THE_SUCCESSOR)
        leader.start()
        self.wait_moved(successor, "dkron_serf_member_flap")


class Jobs(ServerTest):
    def test_statsd_that_is_not_found_is_told(self):
        self.server(arguments=["--statsd-addr=127.0.0.1:none"]).start().wait_log("Cannot send metrics to StatsD")

    def test_shell_runs_show_what_they_take(self):
        server = self.server(arguments=["--enable-prometheus"]).start()
        server.set_job("ends", executor_config={"command": "exit 3", "shell": "true"})
        server.run("ends")
        server.set_job("works", executor_config={"command": "while :; do :; done", "shell": "true"})
        server.run("works", wait=False)

        def shown():
            have = samples(server)
            return have if have.get('dkron_job_cpu_usage{job_name="works"}') else None
        have = eventually(shown, "its processor time")
        self.assertGreater(have['dkron_job_mem_usage_bytes{job_name="works"}'], 100_000)
        self.assertGreater(have['dkron_job_execution_time_seconds{job_name="works"}'], 0)
        self.assertEqual(have['dkron_job_execution_time_seconds{job_name="ends"}'], 0)
        self.assertEqual(have['dkron_job_exit_code{job_name="ends"}'], 3)
        self.assertEqual(have['dkron_job_execution_done_count{exit_code="3",job_name="ends"}'], 1)
        server.call("POST", "/v1/jobs/works/cancel")
        server.wait_finished("works")
        eventually(lambda: 'dkron_job_cpu_usage{job_name="works"}' not in samples(server), "it takes nothing more")
        server.call("DELETE", "/v1/jobs/ends")
        self.assertFalse([name for name in samples(server) if 'job_name="ends"' in name])


if __name__ == "__main__":
    cases.main()
