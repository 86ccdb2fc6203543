// Two simulated clusters on one virtual clock, for the tests of the cutover and the rollback.
//
// The source follows the rules of Dkron 4: a save restarts an interval, `starts_at` and
// `expires_at` are compared with the clock, and nothing is made up for.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "domain/model/imported_history.h"
#include "tools/migrate/handover.h"

namespace dkron::migrate::testing_support {

inline constexpr Instant kStart = Instant::from_unix(1'780'000'000);

struct Killed {};

class World;

class FakeCluster final : public Target {
 public:
  FakeCluster(World& world, bool is_dkron4) : world_(world), is_dkron4_(is_dkron4) {}

  Result<std::optional<model::Job>> find_job(const std::string& name) override {
    request();
    return jobs.contains(name) ? std::optional(jobs.at(name)) : std::nullopt;
  }
  Result<void> save_job(const model::Job& job) override {
    request();
    if (refuses_saves) return fail(ErrorCode::Internal, "paused");
    pass(std::exchange(next_save_delay, Duration(0)));
    if (!std::exchange(drops_next_save, false)) put(job);
    return {};
  }
  Result<std::vector<model::Execution>> executions(const std::string& name) override {
    request();
    return runs[name];
  }
  Result<std::set<std::string>> running_jobs() override {
    request();
    std::set<std::string> names;
    for (const auto& [name, run] : running_) names.insert(name);
    return names;
  }
  Instant now() override;
  Result<void> delete_job(const std::string& name) override {
    jobs.erase(name);
    return {};
  }
  Result<void> import_history(const model::Job&, const std::vector<model::Execution>&,
                              Counting) override {
    request();
    return {};
  }
  Result<void> enable_after(const model::Job& job, Instant after) override {
    request();
    if (std::exchange(fails_next_enable, false)) return fail(ErrorCode::Unavailable, "no leader");
    model::Job& own = jobs.at(job.name);
    if (!std::exchange(own.disabled, false)) return {};
    const cron::Schedule schedule = schedule_of(own);
    if (schedule.kind() == cron::Schedule::Kind::Every)
      after = model::newest_in_phase(job.next, schedule.interval(), after);
    own.next = due_[job.name] = schedule.next_after(after);
    return {};
  }

  Result<Instant> changed_at(const std::string&) override {
    return last_change.is_zero() ? now() : last_change;
  }

  void put(model::Job job) {
    const auto old = jobs.find(job.name);
    const bool is_known = old != jobs.end();
    if (!job.is_child() && (is_dkron4_ || !is_known || old->second.disabled != job.disabled))
      due_[job.name] = schedule_of(job).next_after(now());
    job.next = is_known && is_dkron4_ ? old->second.next : due_[job.name];
    jobs[job.name] = job;
  }

  void tick() {
    for (auto& [name, job] : jobs) {
      if (job.disabled || job.is_child() || due_[name].is_zero() || due_[name] > now()) continue;
      const Instant due = std::exchange(due_[name], schedule_of(job).next_after(due_[name]));
      if (!is_dkron4_) job.next = due_[name];
      if (!admits(job, due)) continue;
      job.next = due_[name];
      start(job, due);
    }
    for (const auto& [name, run] : std::exchange(running_, {})) {
      if (run.finished_at <= now()) {
        end(name, run.scheduled_at);
      } else {
        running_.emplace(name, run);
      }
    }
  }

  std::map<std::string, model::Job> jobs;
  std::map<std::string, std::vector<model::Execution>> runs;
  Instant last_change;  // Of all jobs. Zero: now.
  Duration skew{0};
  Duration run_length{0};
  Duration next_save_delay{0};
  bool drops_next_save = false;
  bool refuses_saves = false;
  bool fails_next_enable = false;

 private:
  static cron::Schedule schedule_of(const model::Job& job) {
    return model::parse_schedule(job, TimeZone::utc()).value();
  }
  void request();
  void pass(Duration length);

  bool admits(const model::Job& job, Instant due) {
    const Instant time = is_dkron4_ ? now() : due;
    const bool is_superseded = !is_dkron4_ && job.missed().policy != model::MissedPolicy::All &&
                               !due_[job.name].is_zero() && due_[job.name] <= now();
    return !is_superseded && now() - due <= job.missed().window && time >= job.starts_at &&
           (job.expires_at.is_zero() || time <= job.expires_at) &&
           (job.concurrency != "forbid" || !running_.contains(job.name));
  }
  void start(const model::Job& job, Instant due) {
    model::Execution run;
    run.group = now().unix_nanos();
    run.scheduled_at = due;
    run.started_at = now() - skew;
    run.finished_at = now() + run_length;
    runs[job.name].push_back(run);
    running_.emplace(job.name, run);
  }
  void end(const std::string& name, Instant due) {
    for (const auto& [child, job] : jobs) {
      if (job.parent_job == name && !job.disabled) start(job, due);
    }
    if (jobs.at(name).ephemeral) jobs.erase(name);
  }

  World& world_;
  const bool is_dkron4_;
  std::map<std::string, Instant> due_;
  std::multimap<std::string, model::Execution> running_;
};

class World {
 public:
  void pass(Duration length) {
    for (const Instant end = time + length; time < end;) {
      time = time + milliseconds(20);
      source.tick();
      target.tick();
    }
  }

  model::Job add(const std::string& name, const std::string& schedule,
                 const std::string& parent = "") {
    model::Job job;
    job.name = name;
    job.schedule = schedule;
    job.parent_job = parent;
    source.put(job);
    return job;
  }

  // Nullopt if it was killed before request number `kill_at`, counted from 1.
  std::optional<Summary> run(decltype(&cut_over) command, int kill_at = 0) {
    JobList list;
    for (const auto& [name, job] : source.jobs) list.jobs.push_back(job);
    requests_left = kill_at;
    const Session session{source,
                          target,
                          [this](Duration length) { pass(length); },
                          [this] { return !interrupt_at.is_zero() && time >= interrupt_at; },
                          [this](const auto&, const auto& text) { reports += text + "\n"; },
                          seconds(20),
                          target_id};
    try {
      return command(session, arrange_trees(list).trees);
    } catch (const Killed&) {
      return std::nullopt;
    }
  }

  // In seconds from kStart, of both clusters.
  std::multiset<std::int64_t> scheduled_times(const std::string& name) {
    std::multiset<std::int64_t> times;
    for (FakeCluster* cluster : {&source, &target}) {
      for (const model::Execution& run : cluster->runs[name])
        times.insert((run.scheduled_at - kStart) / seconds(1));
    }
    return times;
  }

  Instant time = kStart;
  Instant interrupt_at;
  int requests_left = 0;
  std::string reports;
  std::string target_id = "1";
  FakeCluster source{*this, true};
  FakeCluster target{*this, false};
};

inline Instant FakeCluster::now() {
  return world_.time + skew;
}
inline void FakeCluster::pass(Duration length) {
  world_.pass(length);
}
inline void FakeCluster::request() {
  if (--world_.requests_left == 0) throw Killed();
  pass(milliseconds(20));
}

}  // namespace dkron::migrate::testing_support
