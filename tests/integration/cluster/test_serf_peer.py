"""Our gossip among the original's agents: the 23 sequences of the plan for a live conformance peer.

C is a dkron_gossip_peer, S1 and S2 are agents of Debian's `serf`. Without arguments all tests run side by
side; DKRON_SOAK=1 waits as long as the plan says. One alone: test_serf_peer.py Steps.test_01_...
SEED=n repeats a run: the rubbish, and which half of the clusters is encrypted; DKRON_GOSSIP=encrypted or
=plain makes them all alike.
"""

import json
import os
import random
import re
import time

import cases
from cases import takes
from harness import IS_SOAK, SEED
from serf_agents import AgentKeys, Agents
from serf_cluster import KEY, OTHER_KEY, ClusterTest, Refused, alive, sets_keys
from serf_health import HealthMetrics
from serf_trouble import Rubbish, Traffic, resident_kib

# An agent hands the payload to the command with a line's end.
ECHO = "-event-handler=query:echo=tr -d '\\n'"
# Behind a freeze: 4 s of suspicion, and what probing and gossip take until then.
FAILURE_S = 30
# Gossip may miss one of many members; the next exchange of states does not.
# Serf's first exchange comes 30 to 60 seconds after its start, and its partner may have missed the same message.
STATES_S = 100


class Steps(ClusterTest):
    def trio(self, *peer_arguments, serf_arguments=(), **kwargs):
        """S1, S2 and C as one cluster."""
        s1 = self.serf("s1", *serf_arguments, **kwargs)
        s2 = self.serf("s2", *serf_arguments, join=s1, **kwargs)
        c = self.peer("c", *peer_arguments, join=[s1])
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c)
        return s1, s2, c

    def incarnation(self, peer, name):
        return peer.nodes()[name]["incarnation"]

    def test_01_c_joins(self):
        s1 = self.serf("s1", "-tag", "role=db", "-tag", "zone=a")
        c = self.peer("c", "--tag=role=web", "--tag=empty=")
        mark = s1.mark()
        self.assertEqual(c.join(s1)["joined"], 1)
        s1.wait_event("Join", "c", mark, deadline_s=5)
        self.wait_all(alive("s1", "c"), s1, c)
        self.assertEqual(s1.members()["c"]["tags"], {"role": "web", "empty": ""})
        self.assertEqual(c.members()["s1"]["tags"], {"role": "db", "zone": "a"})
        self.assertEqual(s1.members()["c"]["protocol"], {"min": 2, "max": 5, "version": 4})
        self.assertEqual(s1.members()["c"]["addr"], c.address)

    def test_02_s1_joins(self):
        s1 = self.serf("s1", "-tag", "role=db")
        c = self.peer("c", "--tag=role=web")
        s1.call("join", c.address)
        self.wait_all(alive("s1", "c"), s1, c)
        self.assertEqual(s1.members()["c"]["tags"], {"role": "web"})
        self.assertEqual(c.members()["s1"]["tags"], {"role": "db"})

    @takes(60)
    def test_03_idle(self):
        s1, s2, c = self.trio()
        profile = "lan" if IS_SOAK else "local"  # Exchanges states every 30 s or 15 s.
        t1 = self.serf("t1", f"-profile={profile}")
        d = self.peer("d", f"--profile={profile}", join=[t1])
        mark = t1.mark()
        s1.stays_without(r"Suspect|EventMemberFailed|Failed", 120 if IS_SOAK else 35)
        s2.stays_without(r"Suspect|EventMemberFailed|Failed", 0)
        # Two alone have only each other to exchange states with.
        t1.wait_line(r"memberlist: Initiating push/pull sync with", mark, 70)
        t1.wait_line(r"memberlist: Stream connection", mark, 70)
        self.assertEqual(t1.find(r"Suspect|Failed|\[ERR\]"), [])
        self.assert_no_failures(c, d)
        for peer in (c, d):
            counters = peer.counters()
            for name in ("suspicions", "packets_dropped", "messages_dropped", "serf_messages_dropped",
                         "coordinates_refused", "health_score"):
                self.assertEqual(counters[name], 0, name)
        # Both sides have coordinates of the other by now.
        self.assertIsNotNone(c.ask("rtt", a="c", b="s1")["seconds"])
        self.assertIn("rtt", s1.call("rtt", "c"))

    def test_04_tags_change(self):
        s1, _, c = self.trio()
        since = c.mark_events()
        c.ask("tags", tags={"role": "new", "x": "1"})
        s1.until(lambda: s1.members()["c"]["tags"] == {"role": "new", "x": "1"}, "S1 sees C's tags", 10)
        s1.call("tags", "-set", "colour=red")
        c.wait_event("member-update", since, member="s1")
        self.assertEqual(c.members()["s1"]["tags"], {"colour": "red"})
        s1.call("tags", "-delete", "colour")
        c.until(lambda: c.members()["s1"]["tags"] == {}, "C sees the tag go")

    def test_05_events_both_ways(self):
        s1 = self.serf("s1")
        s2 = self.serf("s2")
        c = self.peer("c", join=[s1])
        s2.call("join", s1.address)
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c)
        payload = "0123456789" * 30
        for agent, name in ((s1, "from-s1"), (s2, "from-s2")):
            agent.call("event", "-coalesce=false", name, payload)
            event = c.wait_event("user", name=name)
            self.assertEqual(event["payload"], payload)
        mark = [s.mark() for s in (s1, s2)]
        c.ask("event", name="from-c", payload=payload)
        for s, since in zip((s1, s2), mark):
            s.wait_line(r"Received event: user-event: from-c", since)
        c.wait_event("user", name="from-c")
        # Whatever gossip repeated, each came once.
        for name in ("from-s1", "from-s2", "from-c"):
            self.assertEqual(len(c.find_events("user", name=name)), 1)
        self.assertEqual(c.counters()["events"], 3)

    def test_05_events_of_before_are_replayed_as_asked_for(self):
        s1 = self.serf("s1")
        s1.call("event", "-coalesce=false", "old", "x")
        all_of_it = self.peer("c1", join=[s1])
        all_of_it.wait_event("user", name="old")
        new_only = self.peer("c2")
        new_only.ask("join", addresses=[s1.address], ignore_old=True)
        s1.call("event", "-coalesce=false", "new", "x")
        new_only.wait_event("user", name="new")
        self.assertEqual(new_only.find_events("user", name="old"), [])

    @takes(12)
    def test_06_queries_both_ways(self):
        s1, s2, c = self.trio("--tag=role=c", serf_arguments=(ECHO,))
        answer = json.loads(s1.call("query", "-format=json", "-timeout=3s", "echo", "hello"))
        self.assertEqual(sorted(answer["Acks"]), ["c", "s1", "s2"])
        self.assertEqual(answer["Responses"], {"c": "hello", "s1": "hello", "s2": "hello"})
        query = c.wait_event("query", name="echo")
        self.assertEqual((query["payload"], query["from"]), ("hello", "s1"))
        # Filters: only C by name, only C by tag, not C.
        for flags in (("-node=c",), ("-tag", "role=^c$")):
            answer = json.loads(s2.call("query", "-format=json", "-timeout=1s", *flags, "echo", "x"))
            self.assertEqual(answer["Responses"], {"c": "x"})
        answer = json.loads(s2.call("query", "-format=json", "-timeout=1s", "-node=s1", "-no-ack", "echo", "y"))
        self.assertEqual((answer["Acks"] or [], answer["Responses"]), ([], {"s1": "y"}))
        self.assertEqual(c.find_events("query", payload="y"), [])
        # And ours.
        answer = c.ask("query", name="echo", payload="ours", ack=True, timeout_ms=3000)
        self.assertEqual(sorted(answer["acks"]), ["c", "s1", "s2"])
        self.assertEqual(answer["responses"], {"c": "ours", "s1": "ours", "s2": "ours"})
        answer = c.ask("query", name="echo", payload="z", nodes=["s2"], timeout_ms=1000)
        self.assertEqual((answer["acks"], answer["responses"]), ([], {"s2": "z"}))
        answer = c.ask("query", name="echo", payload="t", filter_tags={"role": "^c"}, timeout_ms=1000)
        self.assertEqual(answer["responses"], {"c": "t"})
        text = s1.call("reachability")
        self.assertIn("Successfully contacted all live nodes", text)

    @takes(12)
    def test_07_relays(self):
        s1, s2, c = self.trio(serf_arguments=(ECHO,))
        answer = json.loads(s1.call("query", "-format=json", "-timeout=2s", "-relay-factor=2", "echo", "r"))
        self.assertEqual(answer["Responses"], {"c": "r", "s1": "r", "s2": "r"})
        # With two others to choose from, answers of each go by way of both.
        for s in (s1, s2):
            s.wait_line(f"serf: Relaying response to addr: {s1.address}")
        marks = [s.mark() for s in (s1, s2)]
        answer = c.ask("query", name="echo", payload="q", relay=2, ack=True, timeout_ms=2000)
        self.assertEqual(answer["responses"], {"c": "q", "s1": "q", "s2": "q"})
        for s, mark in zip((s1, s2), marks):
            s.wait_line(f"serf: Relaying response to addr: {c.address}", mark)
        self.assertEqual(c.counters()["serf_messages_dropped"], 0)

    @takes(15)
    def test_08_s2_is_frozen_for_a_moment(self):
        s1, s2, c = self.trio()
        before = self.incarnation(c, "s2")
        s2.freeze()
        c.until(lambda: c.nodes()["s2"]["state"] == 1, "C suspects S2")
        s2.thaw()
        c.until(lambda: self.incarnation(c, "s2") > before and c.nodes()["s2"]["state"] == 0, "S2 refutes")
        s1.stays_without(r"EventMemberFailed", 5)
        self.assert_no_failures(c)

    @takes(25)
    def test_09_s2_is_frozen_for_long(self):
        s1, s2, c = self.trio()
        s2.freeze()
        c.until(lambda: c.nodes()["s2"]["state"] == 1, "C suspects S2")
        begin = time.monotonic()
        event = c.wait_event("member-failed", deadline_s=FAILURE_S, member="s2")
        # 4 s by the rule; the suspicion was seen up to half a second late.
        if IS_SOAK:
            self.assertGreater(event["at"] - begin, 3)
            self.assertLess(event["at"] - begin, 8)
        s1.wait_event("Failed", "s2", deadline_s=FAILURE_S)
        since = c.mark_events()
        s2.thaw()
        c.wait_event("member-join", since, deadline_s=FAILURE_S, member="s2")
        for program in (s1, s2, c):
            program.wait_members(alive("s1", "s2", "c"), FAILURE_S)

    @takes(15)
    def test_10_c_is_frozen_for_a_moment(self):
        s1, s2, c = self.trio()
        before = self.incarnation(c, "c")
        c.freeze()
        s1.until(lambda: s1.find(r"Suspect c has failed") or s2.find(r"Suspect c has failed"), "C is suspected")
        c.thaw()
        c.until(lambda: self.incarnation(c, "c") > before, "C refutes")
        s1.stays_without(r"EventMemberFailed", 6)
        self.assert_no_failures(s1, s2, c)

    @takes(30)
    def test_10_c_is_frozen_for_long(self):
        s1, s2, c = self.trio()
        c.freeze()
        marks = [s.wait_event("Failed", "c", deadline_s=FAILURE_S) for s in (s1, s2)]
        c.thaw()
        for s, mark in zip((s1, s2), marks):
            s.wait_event("Join", "c", mark, deadline_s=FAILURE_S)
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c, deadline_s=FAILURE_S)
        self.assert_no_failures(c)

    @takes(20)
    def test_11_c_is_killed_and_comes_back(self):
        s1, s2, c = self.trio()
        c.kill()
        mark = s1.wait_event("Failed", "c", deadline_s=FAILURE_S)
        self.assertEqual(s1.statuses()["c"], "failed")
        again = self.peer("c", address=c.address, join=[s1])
        s1.wait_event("Join", "c", mark)
        s2.wait_members(alive("s1", "s2", "c"))
        again.wait_members(alive("s1", "s2", "c"))
        self.assertGreater(self.incarnation(again, "c"), 1)

    @takes(20)
    def test_11_c_is_killed_and_comes_back_before_it_is_missed(self):
        s1, s2, c = self.trio("--tag=life=1")
        c.kill()
        again = self.peer("c", "--tag=life=2", address=c.address, join=[s1])
        s1.until(lambda: s1.members()["c"]["tags"] == {"life": "2"}, "S1 sees the new life")
        s1.stays_without(r"EventMemberFailed", 8)
        self.wait_all(alive("s1", "s2", "c"), s1, s2, again)

    @takes(12)
    def test_12_leaving(self):
        s1, s2, c = self.trio()
        s2.call("leave")
        c.wait_event("member-leave", member="s2")
        s1.wait_event("Leave", "s2")
        c.ask("leave")
        self.assertEqual(c.wait_exit(), 0)
        s1.wait_event("Leave", "c")
        s1.wait_members({"s1": "alive", "s2": "left", "c": "left"})
        s1.stays_without("EventMemberFailed", 5)
        self.assert_no_failures(s1, c)

    @takes(12)
    def test_12_a_member_that_left_comes_back_elsewhere(self):
        s1, s2, c = self.trio()
        c.ask("leave")
        mark = s1.wait_event("Leave", "c")
        again = self.peer("c", join=[s1])
        s1.wait_event("Join", "c", mark)
        s2.until(lambda: s2.members()["c"]["addr"] == again.address, "S2 knows the new address")
        s2.call("leave")
        since = again.mark_events()
        again.wait_event("member-leave", member="s2")
        second = self.serf("s2", join=again)
        again.wait_event("member-join", since, member="s2")
        self.wait_all(alive("s1", "s2", "c"), s1, second, again)
        self.assertEqual(again.members()["s2"]["address"], second.address)

    @takes(12)
    def test_12_a_killed_member_that_comes_back_elsewhere_waits_until_it_is_missed(self):
        s1, _, c = self.trio()
        c.kill()
        again = self.peer("c", join=[s1])
        # Two addresses claim one name, and the members know the older one, where nobody answers.
        s1.wait_line("Conflicting address for c")
        s1.wait_event("Failed", "c", deadline_s=FAILURE_S)
        self.assertGreater(again.counters()["name_conflicts"], 0)
        self.assertEqual(again.find_events("name-lost"), [])

    @takes(25)
    def test_12_a_failed_member_cannot_come_back_elsewhere_at_once(self):
        s1, s2, c = self.trio()
        c.kill()
        failed = s1.wait_event("Failed", "c", deadline_s=FAILURE_S)
        again = self.peer("c", join=[s1, s2])
        # For 30 s the old record may be refuted by its owner; then it is dropped, and the new one counts.
        s1.wait_line("Conflicting address for c")
        self.assertEqual(s1.members()["c"]["status"], "failed")
        self.assertEqual(again.statuses(), alive("s1", "s2", "c"))
        if IS_SOAK:
            s1.wait_event("Join", "c", failed, deadline_s=180)
            self.assertEqual(s1.members()["c"]["addr"], again.address)

    @takes(20)
    def test_13_s1_forces_s2_out(self):
        s1, s2, c = self.trio()
        s2.kill()
        c.wait_event("member-failed", deadline_s=FAILURE_S, member="s2")
        s1.wait_event("Failed", "s2", deadline_s=FAILURE_S)
        s1.call("force-leave", "s2")
        c.wait_event("member-leave", member="s2")
        c.wait_members({"s1": "alive", "s2": "left", "c": "alive"})
        s1.call("force-leave", "-prune", "s2")
        c.wait_event("member-reap", member="s2")
        c.wait_members(alive("s1", "c"))

    @takes(20)
    def test_14_c_forces_s2_out(self):
        s1, s2, c = self.trio()
        s2.kill()
        c.wait_event("member-failed", deadline_s=FAILURE_S, member="s2")
        s1.wait_event("Failed", "s2", deadline_s=FAILURE_S)
        c.ask("force-leave", name="s2")
        s1.wait_line(r"EventMemberLeave \(forced\): s2 ")
        s1.wait_members({"s1": "alive", "s2": "left", "c": "alive"})
        c.ask("force-leave", name="s2", prune=True)
        s1.wait_members(alive("s1", "c"))
        self.assertRaises(Refused, c.ask, "force-leave", name="nobody")

    @takes(12)
    def test_14_a_living_member_is_not_forced_out(self):
        s1, s2, c = self.trio()
        s1.call("force-leave", "c")
        c.ask("force-leave", name="s2")
        s1.stays_without("EventMember(Leave|Failed): c", 5)
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c)
        self.assertEqual(c.find_events("member-leave"), [])

    @takes(25)
    def test_14_a_leave_that_nobody_passes_on_is_contradicted(self):
        s1 = self.serf("s1")
        c = self.peer("c", join=[s1])
        # The agent tells no one: it takes itself for the only member that is left.
        s1.call("force-leave", "c")
        s1.wait_members(alive("s1", "c"), STATES_S)
        for name in ("d", "e", "f"):
            self.peer(name, join=[c])
            s1.wait_members(s1.statuses() | {name: "alive"})
            s1.call("force-leave", name)
            s1.wait_members(s1.statuses() | {name: "alive"})

    @takes(12)
    def test_15_another_s2_joins_c(self):
        s1, s2, c = self.trio()
        newcomer = self.serf("s2", join=c)
        newcomer.wait_exit(30)
        self.assertTrue(newcomer.find(r"minority|shutting down|shutdown"), newcomer.log())
        self.assertTrue(s2.is_running())
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c)
        self.assertEqual(c.members()["s2"]["address"], s2.address)
        self.assertGreater(c.counters()["name_conflicts"], 0)

    @takes(12)
    def test_16_c_takes_a_name_that_is_taken(self):
        s1, s2, c = self.trio()
        thief = self.peer("s1", join=[c])
        thief.wait_event("name-lost", deadline_s=30)
        self.assertEqual(thief.wait_exit(), 3)
        second = self.peer("c", join=[s2])
        second.wait_event("name-lost", deadline_s=30)
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c)
        self.assertEqual(s1.members()["c"]["addr"], c.address)
        self.assertEqual(c.members()["s1"]["address"], s1.address)

    @takes(12)
    @sets_keys
    def test_18_keys_rotate_and_traffic_goes_on(self):
        s1 = self.serf("s1", f"-keyring-file={self.write_keyring('s1', KEY)}")
        s2 = self.serf("s2", f"-keyring-file={self.write_keyring('s2', KEY)}", join=s1)
        file = f"{self.directory}/c.keyring"
        c = self.peer("c", f"--encrypt={KEY}", f"--keyring-file={file}", join=[s1])
        d = self.peer("d", f"--encrypt={KEY}", join=[s2])
        self.wait_all(alive("s1", "s2", "c", "d"), s1, s2, c, d)
        with Traffic(c, d) as traffic:
            for action in (f"-install={OTHER_KEY}", f"-use={OTHER_KEY}", f"-remove={KEY}"):
                s1.call("keys", action)
                traffic.wait_more(3)
            listed = s2.call("keys", "-list")
            self.assertRegex(listed, re.escape(OTHER_KEY) + r" +\[4/4\]")
            self.assertNotIn(KEY, listed)
            for action, key in (("install", KEY), ("use", KEY), ("remove", OTHER_KEY)):
                report = c.ask("keys", action=action, key=key)
                self.assertEqual((report["members"], report["responses"], report["errors"]), (4, 4, 0), report)
                traffic.wait_more(3)
            report = d.ask("keys", action="list")
            self.assertEqual(report["keys"], {KEY: 4})
            self.assertEqual(json.loads(open(file).read()), [KEY])
            # What cannot be done is refused by all, and says so.
            self.assertIn("4/4 nodes reported failure", s1.call("keys", f"-remove={KEY}", status=1))
            self.assertEqual(c.ask("keys", action="use", key=OTHER_KEY)["errors"], 4)
            traffic.wait_more(3)
        self.wait_all(alive("s1", "s2", "c", "d"), s1, s2, c, d)
        self.assert_no_failures(s1, s2, c, d)
        # The rotated key is the one after a restart, though the command line still names the old one.
        for action, key in (("install", OTHER_KEY), ("use", OTHER_KEY), ("remove", KEY)):
            self.assertEqual(d.ask("keys", action=action, key=key)["errors"], 0)
        c.kill()
        again = self.peer("c", f"--encrypt={KEY}", f"--keyring-file={file}", address=c.address, join=[s1])
        again.wait_members(alive("s1", "s2", "c", "d"))

    def write_keyring(self, name, *keys):
        path = f"{self.directory}/{name}.keyring"
        with open(path, "w", opener=lambda p, flags: os.open(p, flags, 0o600)) as out:
            json.dump(keys, out)
        return path

    @takes(25)
    def test_19_c_has_tcp_only(self):
        s1, s2, c = self.trio()
        c.ask("drop", address="*")
        pattern = r"Was able to (connect|reach) (to )?c .*(probes failed|but not UDP)"
        mark = 0
        for _ in range(4 if IS_SOAK else 2):
            mark = s1.wait_line(pattern, mark, 40) + 1
        c.wait_line("responds over TCP but not UDP", deadline_s=40)
        self.assert_no_failures(s1, s2, c)
        c.ask("undrop", address="*")
        self.wait_all(alive("s1", "s2", "c"), s1, s2, c)

    @cases.soak_only
    @takes(25)
    def test_20_c_and_s2_do_not_hear_each_other(self):
        # In this profile a nack comes well before the end of a probe.
        s1, s2, c = self.trio("--profile=local", serf_arguments=("-profile=local",))
        c.ask("drop", address=s2.address)
        # Both ask S1, which reaches the other.
        mark, ours = s2.mark(), c.mark()
        for _ in range(3):
            mark = s2.wait_line(r"Failed (UDP )?ping: c \(timeout reached\)", mark, 40) + 1
            ours = c.wait_line("No response to ping; probing through other members", ours, 40) + 1
        self.assertEqual(s1.find("Suspect") + s2.find("Suspect"), [])
        self.assertEqual(c.counters()["suspicions"], 0)
        # S1 does not reach it either and says so (nacks): our own health is not in doubt then.
        c.ask("undrop", address=s2.address)
        c.until(lambda: c.counters()["health_score"] == 0, "C is well", 30)
        s2.freeze()
        c.wait_line("is unresponsive; marking it as suspect", deadline_s=FAILURE_S)
        self.assertEqual(c.counters()["health_score"], 0)

    @cases.soak_only
    def test_20_s1_hears_our_nacks(self):
        def stays_well():
            metrics = HealthMetrics()
            self.addCleanup(metrics.close)
            s1 = self.serf("s1", "-profile=local", config=metrics.config)
            s2 = self.serf("s2", "-profile=local", join=s1)
            c = self.peer("c", "--profile=local", join=[s1])
            self.wait_all(alive("s1", "s2", "c"), s1, s2, c)
            s2.freeze()
            s1.wait_line("Suspect s2 has failed|EventMemberFailed: s2", deadline_s=FAILURE_S)
            return s1.find("Suspect s2 has failed") and metrics.score_after_failed_probe() == 0 and \
                "health_score = 0" in s1.call("info")

        # Serf picks relays at random and asks none in 1 of 38 probes, so one of four probes must show the nack.
        self.assertTrue(any(stays_well() for _ in range(4)))

    @takes(45)
    def test_21_reaping(self):
        config = {"reconnect_timeout": "10s", "tombstone_timeout": "10s"}
        s1, s2, c = self.trio("--reconnect-timeout=10000", "--tombstone-timeout=10000", config=config)
        d = self.peer("d", "--reconnect-timeout=10000", "--tombstone-timeout=10000", "--reap-interval=2000",
                      join=[s1])
        s2.kill()
        failed = c.wait_event("member-failed", deadline_s=FAILURE_S, member="s2")
        d.ask("leave")
        reaped = c.wait_event("member-reap", deadline_s=40, member="s2")
        self.assertGreater(reaped["at"] - failed["at"], 9)
        c.wait_event("member-reap", deadline_s=40, member="d")
        s1.wait_event("Reap", "s2", deadline_s=40)
        s1.wait_event("Reap", "d", deadline_s=40)
        self.wait_all(alive("s1", "c"), s1, c)

    def assert_reaches(self, everyone, ask):
        """Gossip may miss a member and state syncs carry no queries, so each member must answer one of three."""
        answered = set()
        for _ in range(3):
            answered |= set(ask())
            if answered == set(everyone):
                return
        self.assertEqual(answered, set(everyone))

    @cases.soak_only
    @takes(50)
    def test_22_twenty_agents_and_c(self):
        c = self.peer("c")
        agents = [self.serf(f"s{i:02}", join=c if i == 0 else self.programs[1 + i // 2])
                  for i in range(20)]
        everyone = alive("c", *(s.name for s in agents))
        c.wait_members(everyone, 5 if IS_SOAK else STATES_S)
        self.wait_all(everyone, *agents, deadline_s=STATES_S)
        mark = [s.mark() for s in agents]
        agents[7].call("event", "-coalesce=false", "seven", "x")
        c.wait_event("user", name="seven", deadline_s=STATES_S)
        c.ask("event", name="ours", payload="y")
        for s, since in zip(agents, mark):
            s.wait_line("Received event: user-event: ours", since, STATES_S)
        self.assert_reaches(everyone, lambda: c.ask("query", name="nothing", ack=True, timeout_ms=4000)["acks"])
        agents[0].stays_without("EventMember(Failed|Leave)", 120 if IS_SOAK else 15)
        self.assert_no_failures(c, *agents)
        self.assertEqual(len(c.find_events("user", name="seven")), 1)

    @cases.soak_only
    @takes(30)
    def test_22_one_agent_among_twenty_of_ours(self):
        s1 = self.serf("s1", ECHO)
        peers = [self.peer(f"c{i:02}", join=[s1] if i == 0 else [self.programs[i // 2 + 1]])
                 for i in range(20)]
        everyone = alive("s1", *(p.name for p in peers))
        self.wait_all(everyone, s1, *peers, deadline_s=STATES_S)
        s1.call("event", "-coalesce=false", "one", "x")
        peers[13].ask("event", name="two", payload="y")
        for peer in peers:
            peer.wait_event("user", name="one", deadline_s=STATES_S)
            peer.wait_event("user", name="two", deadline_s=STATES_S)
        s1.wait_line("Received event: user-event: two", deadline_s=STATES_S)
        self.assert_reaches(everyone, lambda: json.loads(
            s1.call("query", "-format=json", "-timeout=4s", "echo", "all"))["Responses"])
        s1.stays_without("EventMember(Failed|Leave)", 120 if IS_SOAK else 5)
        self.assert_no_failures(s1, *peers)

    @cases.measured
    @takes(30)
    @sets_keys  # With one, all rubbish ends at the door.
    def test_23_rubbish_arrives_at_c(self):
        s1, s2, c = self.trio()
        rubbish = Rubbish(random.Random(SEED))
        rubbish.throw(c, packets=2_000, streams=100)
        before = resident_kib(c.process.pid)
        rubbish.throw(c, packets=200_000 if IS_SOAK else 20_000, streams=2_000 if IS_SOAK else 300)
        self.assertLess(resident_kib(c.process.pid) - before, 48 << 10)
        # Members that the rubbish made up take most of the gossip, so one event alone may miss C.
        c.until(lambda: s1.call("event", "-coalesce=false", "after", "x") or c.find_events("user", name="after"),
                "an event arrives behind the rubbish", 30)
        for program in (s1, s2, c):
            statuses = program.statuses()
            self.assertEqual([statuses[name] for name in ("s1", "s2", "c")], ["alive"] * 3)
        for s in (s1, s2):
            self.assertEqual(s.find(r"EventMemberFailed: (s1|s2|c) "), [], s.log())
        self.assertEqual([f for name in ("s1", "s2", "c") for f in c.find_events("member-failed", member=name)], [])


@sets_keys
class Keys(ClusterTest):
    """Step 17: who has no key cannot read what comes, so the agents' complaints are expected here."""

    may_be_unreadable = True

    def test_17_the_same_key(self):
        s1 = self.serf("s1", f"-encrypt={KEY}")
        c = self.peer("c", f"--encrypt={KEY}", join=[s1])
        self.wait_all(alive("s1", "c"), s1, c)
        s1.call("event", "-coalesce=false", "secret", "x")
        c.wait_event("user", name="secret")
        c.ask("event", name="ours", payload="y")
        s1.wait_line("Received event: user-event: ours")
        self.check_wholly_readable(s1)
        self.assertEqual(c.counters()["packets_dropped"], 0)

    def check_wholly_readable(self, agent):
        self.assertEqual(agent.find(r"Failed to decode|msg type|not supported|\[ERR\]"), [], agent.log())

    def test_17_another_key_or_none(self):
        sets = {"other": (KEY, OTHER_KEY), "none at S1": (None, KEY), "none at C": (KEY, None)}
        for what, (theirs, ours) in sets.items():
            with self.subTest(what):
                s1 = self.serf("s1", *([f"-encrypt={theirs}"] if theirs else []))
                c = self.peer("c", *([f"--encrypt={ours}"] if ours else []))
                with self.assertRaises(Refused):
                    c.join(s1)
                s1.call("join", c.address, status=1)
                self.assertEqual(s1.statuses(), alive("s1"))
                self.assertEqual(c.statuses(), alive("c"))
                self.assertTrue(s1.is_running() and c.is_running())


assert Agents and AgentKeys  # Their tests are of this group.

if __name__ == "__main__":
    print(f"SEED={SEED}", flush=True)
    cases.main()
