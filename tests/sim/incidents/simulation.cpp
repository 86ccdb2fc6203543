#include "incidents/simulation.h"

#include <array>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/state/alerts/alert_rows.h"
#include "core/state/outbox/outbox.h"
#include "core/state/owed/owed_rows.h"
#include "incidents/servers.h"
#include "report.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

constexpr Instant kIncidentsStart = Instant::from_unix(1'800'000'007);

struct AlertingJob {
  const char* name;
  const char* root;
};
constexpr std::array<AlertingJob, 5> kAlertingJobs{{{"poll", "poll"},
                                                    {"import", "import"},
                                                    {"export", "export"},
                                                    {"pdf", "export"},
                                                    {"send", "export"}}};

class IncidentSimulation {
 public:
  // The jobs run every `step` minutes, or a multiple of that.
  IncidentSimulation(std::uint64_t seed, int step) : random_(seed) {
    cluster_.on_start = [this](const state::AttemptOpened& attempt) {
      return NightCluster::Process{any_duration(random_, seconds(2), seconds(4)),
                                   cluster_.now() >= broken_until_[attempt.job->name]};
    };
    cluster_.on_alert = [this](const state::Alert& alert) {
      if (alert.news != model::News::DeadlineMissed) return;
      missed_until_[alert.job_name] = cluster_.now() + seconds(30);
      record_.on_missed_deadline(cluster_.now(), "job/export");
    };
    const auto every = [step](int times) {
      return "0 */" + std::to_string(step * times) + " * * * *";
    };
    save({.name = "poll", .schedule = every(1)});
    save({.name = "import", .schedule = every(2), .must_succeed = "each"});
    save({.name = "export", .schedule = every(3), .must_succeed = "each"});
    save({.name = "pdf", .parent_job = "export"});
    save({.name = "send", .parent_job = "pdf", .finish_by = "2m"});
  }

  std::string run_with_faults() {
    servers_.receiver().is_flaky = true;
    for (const Instant end = cluster_.now() + hours(2); cluster_.now() < end;) {
      pass(any_duration(random_, seconds(1), minutes(3)));
      disturb();
      if (happens(random_, 250)) dismiss_owed_work();
    }
    servers_.receiver() = {};
    broken_until_.clear();
    for (int turn = 0; turn < 2; ++turn) {
      pass(minutes(15));
      dismiss_owed_work();
    }
    pass(minutes(70));  // A finding that keeps returning takes an hour to clear.
    record_.check_end();
    if (!must(state::list_notifications(cluster_.reader())).empty() ||
        !must(state::list_incidents(cluster_.reader())).empty())
      fail_simulation("messages or incidents are left in the end");
    cluster_.check_invariants();
    return record_.summary();
  }

  std::string run_quietly() {
    for (int day = 0; day < 7; ++day) {
      pass(hours(24));
      for (std::size_t server = 0; server < AlertingServers::kServers; ++server) {
        stop_server(server, any_duration(random_, seconds(5), seconds(25)));
        pass(any_duration(random_, seconds(30), seconds(90)));
      }
    }
    pass(minutes(5));
    if (record_.messages() > 0)
      fail_simulation("a healthy week sends messages: " + record_.summary());
    if (record_.heartbeats() < 7UL * 24 * 60)
      fail_simulation("heartbeats are missing: " + record_.summary());
    return record_.summary();
  }

 private:
  struct JobFields {
    std::string name;
    std::string schedule{};
    std::string parent_job{};
    std::string must_succeed{};
    std::string finish_by{};
  };

  void save(const JobFields& fields) {
    model::Job job;
    job.executor = "shell";
    std::tie(job.name, job.schedule, job.parent_job, job.must_succeed, job.finish_by) = std::tie(
        fields.name, fields.schedule, fields.parent_job, fields.must_succeed, fields.finish_by);
    cluster_.save(job);
  }

  void pass(Duration length) {
    for (const Instant end = cluster_.now() + length; cluster_.now() < end;) {
      cluster_.pass(seconds(1));
      servers_.tick();
      record_.observe(cluster_.now(), list_problems(), list_silenced());
    }
  }

  // What `dkron status` would show, and the deadlines that still count.
  std::set<std::string> list_problems() {
    std::set<std::string> keys = servers_.problems();
    for (const AlertingJob& one : kAlertingJobs) {
      state::JobRef ref;
      state::JobSummary job;
      if (!index_.find(one.name, &ref) || !index_.find(ref.uid, &job))
        fail_simulation("a job is gone");
      const bool is_failing = job.status == state::Status::Failed && !job.is_failure_settled;
      if (job.owes || is_failing || job.is_blocked || job.has_failed_pipeline ||
          job.has_missed_deadline || job.is_deadline_at_risk ||
          cluster_.now() < missed_until_[one.name])
        keys.insert(std::string("job/") + one.root);
    }
    return keys;
  }

  std::set<std::string> list_silenced() const {
    std::set<std::string> keys;
    for (const auto& [key, until] : silenced_until_) {
      if (cluster_.now() < until) keys.insert(key);
    }
    return keys;
  }

  // Of one pipeline, or else of everything. A new leader first gets the time to report an outage.
  void silence(const char* root, Duration length) {
    if (!cluster_.has_leader() || cluster_.now() < cluster_.elected_at() + seconds(30)) return;
    store::Silence command;
    std::vector<std::string> keys;
    for (const AlertingJob& one : kAlertingJobs) {
      if (root != nullptr && std::string_view(root) != one.root) continue;
      command.add_jobs(one.name);
      keys.push_back(std::string("job/") + one.root);
    }
    if (root == nullptr) {
      command.set_has_cluster(true);
      keys.insert(keys.end(), {"outage", "scheduler_paused", "notifications_failing",
                               "voter_down/server1", "voter_down/server2", "voter_down/server3"});
    }
    command.set_reason("maintenance");
    command.set_length_ns(length.count());
    must(cluster_.write(state::Kind::AddSilence, command));
    for (const std::string& key : keys)
      silenced_until_[key] = std::max(silenced_until_[key], cluster_.now() + length);
  }

  void pause_scheduler(Duration length) {
    if (!cluster_.has_leader()) return;
    must(cluster_.write(state::Kind::PauseScheduler, store::PauseSchedulerCommand()));
    resume_after(length);
  }

  void resume_after(Duration delay) {
    cluster_.at(cluster_.now() + delay, [this] {
      if (!cluster_.has_leader()) return resume_after(seconds(10));
      must(cluster_.write(state::Kind::ResumeScheduler, store::ResumeSchedulerCommand()));
    });
  }

  void stop_server(std::size_t server, Duration length) {
    if (!servers_.is_up(server)) return;
    servers_.stop(server, length);
    std::size_t up = 0;
    for (std::size_t i = 0; i < AlertingServers::kServers; ++i) up += servers_.is_up(i) ? 1U : 0U;
    if (up < 2) return cluster_.lose_leader(length + seconds(2));
    if (server == servers_.leader())
      cluster_.lose_leader(any_duration(random_, milliseconds(300), seconds(3)));
  }

  void disturb() {
    const Duration length =
        any_duration(random_, seconds(5), minutes(happens(random_, 500) ? 1 : 10));
    const std::size_t server = random_.below(AlertingServers::kServers);
    switch (random_.below(15)) {
      case 0: servers_.receiver().down_until = cluster_.now() + length; return;
      case 1: servers_.receiver().revoked_until = cluster_.now() + length; return;
      case 2: return cluster_.lose_leader(any_duration(random_, seconds(1), seconds(5)));
      case 3: return cluster_.lose_leader(length);
      case 4:
        for (std::size_t i = 0; i < AlertingServers::kServers; ++i) stop_server(i, length);
        return;
      case 5:
      case 6: return stop_server(server, length);
      case 7:
      case 8:
      case 9:
        broken_until_[kAlertingJobs.at(random_.below(kAlertingJobs.size())).name] =
            cluster_.now() + length;
        return;
      case 10: return silence(nullptr, length + minutes(1));
      case 11:
        return silence(kAlertingJobs.at(random_.below(kAlertingJobs.size())).root,
                       length + minutes(1));
      case 12: return pause_scheduler(length);
      default: return;
    }
  }

  void dismiss_owed_work() {
    if (!cluster_.has_leader()) return;
    for (const AlertingJob& one : kAlertingJobs) {
      store::ChangeOwedCommand command;
      command.set_uid(must(state::find_job_rows(cluster_.reader(), one.name)).value().state.uid());
      command.set_action(store::ChangeOwedCommand::DISMISS);
      must(state::visit_owed(cluster_.reader(), command.uid(), "", [&command](const auto& entry) {
        store::OwedRange& range = *command.add_ranges();
        range.set_kind(entry.kind());
        range.set_first(entry.first());
        range.set_last(entry.last());
        return command.ranges_size() < state::kOwedRangesLimit;
      }));
      if (!command.ranges().empty()) std::ignore = cluster_.write(state::Kind::ChangeOwed, command);
    }
  }

  SeededRandom random_;
  NightCluster cluster_{kIncidentsStart, random_};
  const state::JobIndex& index_ = cluster_.services().index;
  IncidentRecord record_;
  AlertingServers servers_{cluster_, random_, record_};
  std::map<std::string, Instant> broken_until_;
  std::map<std::string, Instant> missed_until_;
  std::map<std::string, Instant> silenced_until_;  // By the key of an incident.
};

}  // namespace

std::string simulate_incidents(std::uint64_t seed) {
  return IncidentSimulation(seed, 2).run_with_faults();
}

std::string simulate_quiet_week(std::uint64_t seed) {
  return IncidentSimulation(seed, 10).run_quietly();
}

}  // namespace dkron::sim
