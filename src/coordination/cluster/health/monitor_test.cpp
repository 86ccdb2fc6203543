// A seeded simulation on virtual time: the real monitors, checks, reports and assessment, over
// models of RPC, gossip and Raft's status.
#include "coordination/cluster/health/monitor.h"

#include <array>
#include <set>

#include "coordination/cluster/health/assessment.h"
#include "coordination/cluster/health/checks.h"
#include "coordination/cluster/health/node_report.h"
#include "coordination/cluster/test_support.h"
#include "lib/base/test_seed.h"
#include "lib/base/text/lists.h"
#include "node_report.pb.h"

namespace dkron::cluster {
namespace {

class HealthSimulation : public testing::Test {
 protected:
  static constexpr std::array kServers{"s0", "s1", "s2"};
  static constexpr Duration kStep = milliseconds(100);

  struct Condition {
    NodeFacts facts{};
    Duration skew{0};
    std::optional<Error> refusal{};
    bool drops_packets = false;
    bool is_stuck = false;
  };

  struct Host final : Clock, rpc::test::FakeClient {
    explicit Host(HealthSimulation& simulation) : world(simulation) {}
    Instant wall() const override { return world.clock_.wall() + condition.skew; }
    Duration steady() const override { return world.clock_.steady(); }
    void check_health(const std::string& address, const std::string&, Duration timeout,
                      OnNodeReport done) override {
      world.respond(address.substr(0, address.find(':')), timeout, std::move(done));
    }
    HealthSimulation& world;
    Condition condition;
    std::optional<HealthMonitor> monitor;
  };

  void start(int agents) {
    for (const std::string name : kServers) {
      peers_.apply(testing_support::server(name));
      Host& host = hosts_.try_emplace(name, *this).first->second;
      host.monitor.emplace(HealthMonitor::Services{loop_, host, peers_, host, name,
                                                   [this] { return leader_; },
                                                   [this, name] { return own_findings(name); }});
      pass(kStep);
    }
    for (int i = 0; i < agents; ++i) {
      peers_.apply(testing_support::member("a" + std::to_string(i)));
      hosts_.try_emplace("a" + std::to_string(i), *this);
    }
  }

  Findings own_findings(const std::string& name) {
    Host& host = hosts_.at(name);
    host.condition.facts.name = name;
    Findings found = check_node(host.condition.facts, host.wall());
    raft::Status status;
    status.role = name == leader_ ? raft::Status::Role::Leader : raft::Status::Role::Follower;
    status.has_leader = !leader_.empty();
    status.configuration = {{1, name, name, true}};
    status.cannot_commit = host.condition.is_stuck;
    add_findings(&found, check_replication(name, status, clock_.steady()));
    return found;
  }

  void respond(const std::string& name, Duration timeout, rpc::Client::OnNodeReport done) {
    ++calls_;
    const Host& host = hosts_.at(name);
    Result<void> result;
    v1::NodeReport report;
    Duration delay = milliseconds(random_.below(300));
    if (host.condition.drops_packets) {
      result = fail(ErrorCode::OutcomeUnknown, "no response");
      delay = timeout;
    } else if (host.condition.refusal) {
      result = fail(*host.condition.refusal);
    } else {
      write_report(host.monitor ? host.monitor->report() : own_findings(name), host.wall(),
                   &report);
    }
    responses_.emplace(clock_.steady() + delay,
                       [result, report, done = std::move(done)] { done(result, report); });
  }

  void pass(Duration time) {
    for (; time > Duration(0); time -= kStep) {
      while (!responses_.empty() && responses_.begin()->first <= clock_.steady() + kStep)
        loop_.post(std::move(responses_.extract(responses_.begin()).mapped()));
      loop_.pass(kStep);
    }
  }

  // "CODE NODE" for each finding about a node.
  std::string shown_by(const std::string& name) {
    ClusterFacts facts{.reported = hosts_.at(name).monitor->findings()};
    for (const std::string id : kServers)
      facts.peers.servers.push_back({id, id, id, id == leader_, true, "", "alive", {}, {}});
    Findings findings = assess_cluster(facts).findings;
    std::erase_if(findings, [](const Finding& f) { return f.is("no_leader"); });
    return joined(findings, ", ", [](const Finding& f) { return f.code + " " + f.node; });
  }

  // Meanwhile, every server must show either `before` or `after`.
  void expect_change(const std::string& before, const std::string& after, int within_s = 15) {
    for (int second = 1; second <= within_s; ++second) {
      pass(seconds(1));
      for (const char* name : kServers) {
        const std::string shown = shown_by(name);
        if (second < within_s && shown == before) continue;
        ASSERT_EQ(shown, after) << name << " after " << second << " s; leader " << leader_;
      }
    }
  }

  // Returns the code that the fault must cause.
  std::string inject(const std::string& name) {
    Condition& condition = hosts_.at(name).condition;
    NodeFacts& facts = condition.facts;
    switch (random_.below(hosts_.at(name).monitor && !leader_.empty() ? 9 : 8)) {
      case 0: facts.certificate_expiry = clock_.wall(); return "certificate_expired";
      case 1: facts.certificate_expiry = clock_.wall() + hours(719); return "certificate_expiring";
      case 2: facts.disk = DiskSpace{1U << 20U, 1U << 30U}; return "disk_full";
      case 3: facts.disk = DiskSpace{100U << 20U, 1U << 30U}; return "disk_low";
      case 4: facts.undecryptable_secrets = 1; return "secrets_undecryptable";
      case 5: condition.skew = seconds(random_.below(2) == 0 ? 4 : -3'600); return "clock_skew";
      case 6: condition.drops_packets = true; return "node_unreachable";
      case 7:
        condition.refusal = Error{ErrorCode::Unavailable, "certificate has expired"};
        return "node_unreachable";
      default: condition.is_stuck = true; return name == leader_ ? "cannot_commit" : "voter_stuck";
    }
  }

  testing_support::ManualClock clock_;
  testing_support::ManualLoop loop_{clock_};
  SeededRandom random_{test_seed()};
  PeerTable peers_{clock_, "global"};
  std::map<std::string, Host> hosts_;
  std::multimap<Duration, Task> responses_;
  std::string leader_ = "s0";
  int calls_ = 0;
};

TEST_F(HealthSimulation, a_server_trusts_its_clock_only_if_most_servers_are_not_far_ahead) {
  start(0);
  const auto may_be_behind = [this](const std::string& name) {
    return hosts_.at(name).monitor->may_be_behind(minutes(5));
  };
  EXPECT_TRUE(may_be_behind("s2")) << "it has checked no server yet";
  hosts_.at("s1").condition.skew = hours(9);
  pass(seconds(3));
  EXPECT_FALSE(may_be_behind("s0"));
  hosts_.at("s2").condition.drops_packets = true;
  pass(seconds(10));
  EXPECT_TRUE(may_be_behind("s0")) << "it is one against one";
  hosts_.at("s1").condition.skew = {};
  pass(seconds(3));
  EXPECT_FALSE(may_be_behind("s0"));
}

TEST_F(HealthSimulation, every_server_names_each_fault_within_15_seconds_and_then_stops) {
  start(3);
  for (int round = 0; round < 200 && !HasFailure(); ++round) {
    leader_ = random_.below(4) == 0 ? "" : kServers.at(random_.below(3));
    pass(milliseconds(random_.below(4'000)));
    const std::string name = (random_.below(2) == 0 ? "s" : "a") + std::to_string(random_.below(3));
    const std::string expected = inject(name).append(" ").append(name);
    expect_change("", expected);
    hosts_.at(name).condition = {};
    expect_change(expected, "");
  }
}

TEST_F(HealthSimulation, restarts_shutdowns_and_earlier_releases_cause_no_findings) {
  start(3);
  const Error refused{ErrorCode::Unavailable, "connection refused"};
  peers_.apply(testing_support::member("a0", {{std::string(kDrainingTag), "true"}}));
  peers_.apply(testing_support::without_tag(testing_support::member("a1"), kLedgerTag));
  for (const char* name : {"a0", "a1", "a2"}) hosts_.at(name).condition.refusal = refused;
  hosts_.at("s0").condition.refusal = Error{ErrorCode::Unsupported, "unknown method"};
  expect_change("", "", 2);
  hosts_.at("a2").condition = {};
  expect_change("", "");

  hosts_.at("a2").condition.refusal = refused;
  expect_change("", "node_unreachable a2");
  EXPECT_EQ(hosts_.at("s1").monitor->rpc_error("a2"), refused.message);
}

TEST_F(HealthSimulation, a_thousand_agents_cost_the_cluster_at_most_135_calls_a_second) {
  start(1'000);
  pass(seconds(8));  // The last agent has just been checked.
  calls_ = 0;
  hosts_.at("a999").condition.drops_packets = true;
  expect_change("", "node_unreachable a999");
  EXPECT_LE(calls_, 15 * 135);
}

}  // namespace
}  // namespace dkron::cluster
