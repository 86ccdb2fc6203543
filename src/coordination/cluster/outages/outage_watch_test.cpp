// Three servers are stopped and suspended at random, under virtual time and over a model of Raft.
// As the manual says, each time of over 5 seconds without a leader must be stored, and no other.
#include "coordination/cluster/outages/outage_watch.h"

#include <algorithm>
#include <array>
#include <vector>

#include "coordination/cluster/test_support.h"
#include "core/state/cluster/outages.h"
#include "lib/base/random.h"
#include "lib/base/test_seed.h"

namespace dkron::cluster {
namespace {

class OutageWorld {
 public:
  explicit OutageWorld(std::uint64_t seed) : random_(seed) {
    for (Server& server : servers_) {
      server.name = "s" + std::to_string(&server - servers_.data());
      resume(server);
    }
    pass(seconds(10));
  }

  void disturb() {
    Server& server = servers_.at(random_.below(servers_.size()));
    if (!server.is_up) {
      resume(server);
    } else {
      server.is_up = false;
      if (random_.below(2) == 0) server.watch.reset();
    }
    pass(seconds(10 + random_.below(40)));
  }
  // The only follower that is away returns just as the leader stops, and may be elected.
  void swap_leader() {
    Server* old = leader_;
    for (Server& server : servers_) resume(server);
    if (old != nullptr) {
      old->is_up = false;
      old->watch.reset();
    }
    pass(seconds(10));
  }

  void check() const {
    ASSERT_EQ(stored_.list_size(), std::ssize(real_)) << stored_.DebugString();
    auto real = real_.begin();
    for (const store::Outage& outage : stored_.list()) {
      EXPECT_LE(std::chrono::abs(Instant::from_unix_nanos(outage.since_ns()) - real->first),
                state::kOutagePrecision);
      EXPECT_LE(std::chrono::abs(Instant::from_unix_nanos(outage.until_ns()) - real->second),
                state::kOutagePrecision);
      EXPECT_NE(outage.cause(), store::Outage::NO_LEADER);
      EXPECT_GE(outage.servers_size(), 2);
      ++real;
    }
  }
  std::size_t outages() const { return real_.size(); }

 private:
  struct Server {
    std::string name;
    bool is_up = false;
    OutageWatch::View view;  // It is stale for a moment after a suspension.
    store::Outage file;
    std::unique_ptr<OutageWatch> watch;
  };

  void resume(Server& server) {
    server.is_up = true;
    if (server.watch) return server.watch->look();
    server.view = {};
    server.watch = std::make_unique<OutageWatch>(OutageWatch::Services{
        loop_, clock_, server.name, [&server] { return server.view; },
        [this] { return find_cause(); },
        [this, &server](const auto& done) {
          done(leader_ != nullptr && server.view.term == term_);
        },
        [this](const auto& report, const auto& done) {
          done(leader_ != nullptr && state::merge_outage_report(report, &stored_));
        },
        [&server](const store::Outage& outage) { server.file = outage; }});
    server.watch->start(server.file);
  }

  store::Outage find_cause() const {
    store::Outage seen;
    seen.set_cause(store::Outage::QUORUM_LOST);
    for (const Server& server : servers_) {
      if (!server.is_up) seen.add_servers(server.name);
    }
    return seen.servers_size() > 1 ? seen : store::Outage();
  }

  void elect() {
    const bool has_quorum = std::ranges::count(servers_, true, &Server::is_up) > 1;
    if (leader_ != nullptr) {
      led_at_ = clock_.wall();
      if (!has_quorum || !leader_->is_up) leader_ = nullptr;
      return;
    }
    while (has_quorum && (leader_ == nullptr || !leader_->is_up))
      leader_ = &servers_.at(random_.below(servers_.size()));
    if (has_quorum && ++term_ > 1 && clock_.wall() - led_at_ > seconds(5))
      real_.emplace_back(led_at_, clock_.wall());
  }

  void pass(Duration length) {
    for (; length > Duration(0); length -= milliseconds(500)) {
      elect();
      for (Server& server : servers_) {
        if (!server.is_up) continue;
        server.view = {leader_ != nullptr, leader_ == &server, term_};
        server.watch->look();
      }
      clock_.advance(milliseconds(500));
    }
  }

  SeededRandom random_;
  dkron::ManualClock clock_{Instant::from_unix(1'000'000)};
  testing_support::ManualClock loop_clock_;
  testing_support::ManualLoop loop_{
      loop_clock_};  // It never runs, so only a server that is up looks.
  std::array<Server, 3> servers_;
  Server* leader_ = nullptr;
  std::uint64_t term_ = 0;
  Instant led_at_;
  std::vector<std::pair<Instant, Instant>> real_;
  store::Outages stored_;
};

TEST(OutageWatch, the_stored_outages_are_the_real_ones) {
  OutageWorld world(test_seed());
  for (int step = 1; step <= 300 && !HasFailure(); ++step) {
    step % 7 == 0 ? world.swap_leader() : world.disturb();
    world.check();
  }
  EXPECT_GT(world.outages(), 20U);
}

// The cause that a server reports if it starts after `stopped`, and a witness then leads first.
store::Outage::Cause cause_after_restart(Duration stopped, Duration witness_leads) {
  dkron::ManualClock clock{Instant::from_unix(1'000'000)};
  testing_support::ManualClock loop_clock;
  testing_support::ManualLoop loop{loop_clock};
  OutageWatch::View view;
  store::Outage seen;
  seen.set_cause(store::Outage::WITNESS_LEADING);
  store::Outage reported;
  OutageWatch watch({loop, clock, "server", [&view] { return view; }, [&seen] { return seen; },
                     [](const auto& done) { done(true); },
                     [&reported](const auto& report, const auto& done) {
                       reported = report.outage();
                       done(true);
                     },
                     [](const store::Outage&) {}});
  store::Outage saved;
  saved.set_since_ns((clock.wall() - stopped).unix_nanos());
  watch.start(saved);
  for (; witness_leads > Duration(0); witness_leads -= seconds(1)) {
    clock.advance(seconds(1));
    watch.look();
  }
  view = {true, true, 2};
  watch.look();
  return reported.cause();
}

TEST(OutageWatch, a_witness_that_leads_briefly_after_a_long_stop_is_not_the_cause) {
  EXPECT_EQ(cause_after_restart(seconds(3'600), seconds(5)), store::Outage::STOPPED);
  EXPECT_EQ(cause_after_restart(seconds(5), seconds(60)), store::Outage::WITNESS_LEADING);
}

TEST(OutageWatch, a_confirmation_that_arrives_after_this_server_was_elected_is_ignored) {
  testing_support::ManualClock clock;
  testing_support::ManualLoop loop{clock};
  OutageWatch::View view{true, false, 1};
  OutageWatch::OnAnswer confirm;
  int reports = 0;
  OutageWatch watch({loop, clock, "server", [&view] { return view; },
                     [] { return store::Outage(); },
                     [&confirm](const auto& done) { confirm = done; },
                     [&reports](const auto&, const auto& done) {
                       ++reports;
                       done(true);
                     },
                     [](const store::Outage&) {}});
  store::Outage saved;
  saved.set_since_ns((clock.wall() - seconds(60)).unix_nanos());
  watch.start(saved);
  view = {true, true, 2};
  watch.look();
  confirm(true);
  EXPECT_EQ(reports, 1);
}

TEST(OutageWatch, the_loss_of_a_first_leader_that_it_has_only_glimpsed_is_an_outage) {
  testing_support::ManualClock clock;
  testing_support::ManualLoop loop{clock};
  OutageWatch::View view;
  store::Outages stored;
  OutageWatch watch({loop, clock, "s1", [&view] { return view; }, [] { return store::Outage(); },
                     [](const auto& done) { done(false); },
                     [&stored](const auto& report, const auto& done) {
                       done(state::merge_outage_report(report, &stored));
                     },
                     [](const store::Outage&) {}});
  watch.start({});
  view = {.has_leader = true, .term = 2};
  loop.pass(milliseconds(100));
  view.has_leader = false;
  for (int second = 0; second < 30; ++second) loop.pass(seconds(1));
  view = {.has_leader = true, .is_leader = true, .term = 3};
  watch.look();
  EXPECT_EQ(stored.list_size(), 1);
}

}  // namespace
}  // namespace dkron::cluster
