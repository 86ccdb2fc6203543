#include <fmt/format.h>

#include "backup/replica.h"
#include "backup/simulation.h"
#include "core/archive/drill_schedule.h"
#include "core/state/backup/records.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

class DrillSimulation {
 public:
  explicit DrillSimulation(std::uint64_t seed) : random_(seed) {}

  std::string run() {
    for (const char* name : kNames) start(name);
    pass(3 * kInterval);
    check_settled();
    has_faults_ = true;
    for (int round = 0; round < 30; ++round) {
      const std::string name = kNames.at(random_.below(kNames.size()));
      if (servers_.erase(name) == 0) start(name);
      if (driller_ == name) driller_.clear();
      leader_ = servers_.size() < 2 ? "" : servers_.rbegin()->first;
      pass(any_duration(random_, seconds(1), happens(random_, 100) ? 6 * kInterval : kInterval));
    }
    for (const char* name : kNames) start(name);
    leader_ = kNames[0];
    pass(3 * kInterval);
    check_settled();
    return fmt::format("{} drills", row_.count());
  }

 private:
  static constexpr std::array kNames{"a", "b", "c"};
  static constexpr Duration kInterval = minutes(4);

  struct Server {
    explicit Server(SimTime& time) : loop(time), started_at(time.now()) {}
    SimLoop loop;
    Duration started_at;
    std::optional<archive::DrillSchedule> schedule;
  };

  void start(const std::string& name) {
    const auto [entry, is_new] = servers_.try_emplace(name, time_);
    if (!is_new) return;
    entry->second.schedule.emplace(archive::DrillSchedule::Services{
        entry->second.loop, clock_, name, "location", kInterval, [this] { return row_; },
        std::bind_front(&DrillSimulation::submit, this), [this, name] { return leader_ == name; },
        [this](const std::string& node) { return servers_.contains(node); },
        [this, name](const auto& done) { done(is_shared_ || leader_ == name); },
        std::bind_front(&DrillSimulation::run_drill, this, name)});
  }

  void submit(const state::Write& write, const state::OnWritten& done) {
    if (leader_.empty()) return done(fail(ErrorCode::Unavailable, "no leader"));
    const raft::Outcome outcome = replica_.apply(
        {static_cast<std::uint16_t>(write.kind), state::kCommandVersion, 0, write.payload});
    if (has_faults_ && happens(random_, 100)) return done(fail(ErrorCode::OutcomeUnknown, "lost"));
    if (outcome.code != ErrorCode::Ok) return done(fail(outcome.code, outcome.message));
    done("");
  }

  void run_drill(const std::string& name, const std::function<void(Result<Instant>)>& done) {
    if (!driller_.empty()) fail_simulation(name + " drills while " + driller_ + " does");
    if (clock_.wall() < Instant::from_unix_nanos(read().last_passed().finished_at_ns()) + kInterval)
      fail_simulation(name + " drills before the interval has passed");
    if (!has_faults_ && is_shared_ && name == leader_) fail_simulation("the leader drills");
    driller_ = name;
    servers_.at(name).loop.post_after(any_duration(random_, seconds(1), minutes(1)), [this, done] {
      driller_.clear();
      finished_at_ = time_.now();
      has_passed_ = happens(random_, 700);
      done(has_passed_ ? Result<Instant>(clock_.wall()) : invalid("damaged"));
    });
  }

  store::Drills read() {
    return must(state::read_message<store::Drills>(replica_.store().reader(), state::kDrillsKey));
  }

  void pass(Duration length) {
    for (const Duration end = time_.now() + length; time_.now() < end; row_ = read())
      time_.run_until(time_.now() + seconds(2));
    for (const auto& [name, server] : servers_) {
      const Duration waited = time_.now() - std::max(finished_at_, server.started_at);
      if (waited > 4 * kInterval && !server.schedule->is_overdue())
        fail_simulation(name + " does not report an overdue drill");
    }
  }

  void check_settled() {
    if (!row_.has_last() || row_.last().failure().empty() != has_passed_)
      fail_simulation("the result of the latest drill is not recorded");
    for (const auto& [name, server] : servers_) {
      if (server.schedule->is_overdue()) fail_simulation("a drill is overdue on " + name);
    }
  }

  SeededRandom random_;
  SimTime time_;
  SimClock clock_{time_};
  InstantReplica replica_;
  store::Drills row_;  // Up to two seconds old.
  std::map<std::string, Server> servers_;
  const bool is_shared_ = happens(random_, 700);
  std::string leader_ = kNames[0];
  std::string driller_;
  Duration finished_at_{0};
  bool has_passed_ = false;
  bool has_faults_ = false;
};

}  // namespace

std::string simulate_drills(std::uint64_t seed) {
  return DrillSimulation(seed).run();
}

}  // namespace dkron::sim
