#include "deadlines/simulation.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "core/state/commands.h"
#include "deadlines/night_cluster.h"
#include "domain/model/rows.h"
#include "report.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

// An outage affects all pipelines of a cluster, so many small clusters give steadier figures.
constexpr int kNightClusters = 64;
constexpr int kNightPipelines = 3;
constexpr int kNights = 12;
constexpr Duration kUsefulLead = minutes(10);

struct DeadlineFigures {
  int met = 0;
  int met_with_warning = 0;
  int missed = 0;
  int foreseeable = 0;
  int warned_in_time = 0;
};

// The record of one deadline, which owes nothing to the code under test.
struct Night {
  Instant deadline;
  Instant cause_at{};  // The first fault; zero: none.
  Instant held_at{};   // Set only if that was over a minute before its scheduled time.
  Instant succeeded_at{};
  Instant warned_at{};
  Instant reported_at{};

  void note_cause(Instant time) { cause_at = cause_at.is_zero() ? time : std::min(cause_at, time); }
};

class NightsSimulation {
 public:
  NightsSimulation(Random& random, Civil clock_change)
      : random_(random), change_(clock_change), cluster_(local_time(-1, 12 * 60), random) {
    cluster_.on_start = std::bind_front(&NightsSimulation::start_process, this);
    cluster_.on_alert = std::bind_front(&NightsSimulation::record_alert, this);
  }

  void run(DeadlineFigures* figures) {
    for (int number = 0; number < kNightPipelines; ++number) add_pipeline(number);
    for (int night = 0; night < kNights; ++night) plan_cluster_faults(night);
    cluster_.pass(local_time(kNights - 1, 20 * 60) - cluster_.now());
    cluster_.check_invariants();
    for (const auto& [key, night] : nights_) {
      check_early_warning(key.first, night);
      if (key.second < cluster_.now()) judge(key.first, night, figures);
    }
  }

 private:
  struct NightStep {
    Duration usual{0};
    std::string last_step;
  };

  int between(int least, int most) {
    return least + static_cast<int>(random_.below(static_cast<std::uint64_t>(most - least) + 1));
  }

  // The clocks change in the third night from the end.
  Instant local_time(int night, int minute) const {
    const int day = change_.day + night - (kNights - 3);
    return zone_.from_civil(normalize({change_.year, change_.month, day, 0, minute})).before;
  }

  // Watches the clock on the wall until it shows that minute of the day, or has jumped over it.
  Instant when_clock_reaches(Instant time, int minute) const {
    for (;; time = time + minutes(1)) {
      const Civil shown = zone_.to_civil(time).civil;
      if (shown.hour * 60 + shown.minute >= minute) return time;
    }
  }

  // A single job, a chain, or a diamond. The deadline leaves between 15 % and 80 % of slack.
  void add_pipeline(int number) {
    const int size = between(1, 4);
    const int start = between(10, 115);
    const bool is_time_of_day = happens(random_, 750);
    const auto name = [number](int step) { return fmt::format("p{}-{}", number, step); };
    std::map<std::string, int> ends;
    int allowed = 0;
    for (int step = 0; step < size; ++step) {
      model::Job job;
      job.name = name(step);
      if (step == 0) {
        job.schedule = fmt::format("0 {} {} * * *", start % 60, start / 60);
        job.timezone = zone_.name();
        if (happens(random_, 500)) job.missed_runs = model::MissedRuns{.window = hours(6)};
      } else {
        job.parents = {name(size == 4 && step == 2 ? 0 : step - 1)};
        if (step == 3) job.parents.push_back(name(1));
      }
      const int length = between(40, 100) / size;
      for (const std::string& parent : job.parents)
        ends[job.name] = std::max(ends[job.name], ends[parent]);
      ends[job.name] += length;
      steps_[job.name] = {minutes(length), name(size - 1)};
      if (step == size - 1) {
        allowed = ends[job.name] * between(115, 180) / 100;
        job.finish_by = is_time_of_day ? fmt::format("{:02}:{:02}", (start + allowed) / 60,
                                                     (start + allowed) % 60)
                                       : fmt::format("{}m", allowed);
      }
      cluster_.save(job);
    }
    // A hold in the last night also endangers the deadline after it.
    nights_[{name(size - 1), local_time(kNights, start)}];
    for (int day = 0; day < kNights; ++day) {
      const Instant time = local_time(day, start);
      Night& night = nights_[{name(size - 1), time}];
      night.deadline =
          is_time_of_day ? when_clock_reaches(time, start + allowed) : time + minutes(allowed);
      if (night.deadline - time < minutes(allowed)) night.note_cause(time);  // The lost hour.
      if (!happens(random_, 40)) continue;
      night.note_cause(time);
      plan_hold(name(between(0, size - 1)), time, night.deadline + hours(1));
    }
  }

  template <class Command>
  void submit_at(Instant time, state::Kind kind, const Command& command,
                 const Task& on_submit = nullptr) {
    const auto make = [this, kind, command, on_submit] {
      if (on_submit) on_submit();
      Command stamped = command;
      model::set_time(stamped.mutable_now(), cluster_.now());
      return state::make_command(kind, stamped);
    };
    cluster_.at(time, [this, make] { cluster_.submit(make); });
  }

  void plan_hold(const std::string& job, Instant scheduled_at, Instant to) {
    const Instant from = scheduled_at - minutes(5);
    const std::string last_step = steps_.at(job).last_step;
    store::HoldJobCommand command;
    command.set_name(job);
    submit_at(to, state::Kind::HoldJob, command, [this, last_step] {
      held_.erase(last_step);
      nights_.upper_bound({last_step, cluster_.now()})->second.warned_at = Instant();
    });
    model::set_time(command.mutable_hold()->mutable_since(), from);
    submit_at(from, state::Kind::HoldJob, command, [this, last_step, scheduled_at] {
      held_.insert(last_step);
      if (cluster_.now() + minutes(1) < scheduled_at)
        nights_.at({last_step, scheduled_at}).held_at = cluster_.now();
    });
  }

  void plan_outage(Instant from, Duration length) {
    cluster_.at(from, [this, length] { cluster_.lose_leader(length); });
    outages_.emplace(from, from + length);
  }

  void plan_cluster_faults(int day) {
    const auto any_time = [&] { return local_time(day, 0) + any_duration(random_, {}, hours(3)); };
    for (int count = 0; count < 2; ++count) plan_outage(any_time(), seconds(between(1, 20)));
    if (!happens(random_, 150)) return;
    const bool is_outage = happens(random_, 330);
    const Instant from = any_time();
    const Instant to = from + minutes(between(5, is_outage ? 60 : 180));
    if (is_outage) {
      plan_outage(from, to - from);
    } else {
      submit_at(from, state::Kind::PauseScheduler, store::PauseSchedulerCommand());
      submit_at(to, state::Kind::ResumeScheduler, store::ResumeSchedulerCommand());
    }
    for (auto& [key, night] : nights_) {
      // A pause does not stop a pipeline run that has started.
      if (key.second < to && (is_outage ? night.deadline : key.second) > from)
        night.note_cause(std::max(from, key.second));
    }
  }

  NightCluster::Process start_process(const state::AttemptOpened& attempt) {
    const std::string& job = attempt.job->name;
    const Instant scheduled_at =
        attempt.pipeline ? attempt.pipeline->scheduled_at : attempt.scheduled_at;
    const NightStep& step = steps_.at(job);
    Night& night = nights_.at({step.last_step, scheduled_at});
    NightCluster::Process process{any_duration(random_, step.usual * 8 / 10, step.usual * 12 / 10)};
    if (happens(random_, 40)) {
      process = {any_duration(random_, seconds(1), process.length), false};
      night.note_cause(cluster_.now() + process.length);
    } else if (happens(random_, 20)) {
      process.length *= between(2, 5);
      night.note_cause(cluster_.now() + step.usual * 12 / 10);
    }
    if (process.succeeds && job == step.last_step)
      night.succeeded_at = cluster_.now() + process.length;
    return process;
  }

  void record_alert(const state::Alert& alert) {
    const bool is_missed = alert.news == model::News::DeadlineMissed;
    if (!is_missed && alert.news != model::News::DeadlineAtRisk) return;
    const auto night = nights_.find({alert.job_name, alert.scheduled_at});
    if (night == nights_.end()) fail_simulation("a report for no scheduled time: " + alert.text);
    Instant& sent_at = is_missed ? night->second.reported_at : night->second.warned_at;
    if (!sent_at.is_zero()) fail_simulation("a report is repeated: " + alert.text);
    sent_at = cluster_.now();
    if (sent_at < alert.scheduled_at && (is_missed || !held_.contains(alert.job_name)))
      fail_simulation("a report before the scheduled time, without a hold: " + alert.text);
  }

  void check_early_warning(const std::string& job, const Night& night) const {
    if (night.held_at.is_zero()) return;
    const Instant latest = night.held_at + minutes(1);
    for (const auto& [from, to] : outages_) {
      if (from <= latest && to >= night.held_at) return;
    }
    if (night.warned_at.is_zero() || night.warned_at > latest)
      fail_simulation("a hold does not warn at once: " + job + " at " + format_rfc3339(latest));
  }

  void judge(const std::string& job, const Night& night, DeadlineFigures* figures) const {
    const std::string name = job + " at " + format_rfc3339(night.deadline);
    const bool was_warned = !night.warned_at.is_zero();
    if (!night.succeeded_at.is_zero() && night.succeeded_at <= night.deadline) {
      if (!night.reported_at.is_zero()) fail_simulation("a met deadline is reported: " + name);
      ++figures->met;
      if (was_warned) ++figures->met_with_warning;
      return;
    }
    Instant latest = night.deadline + minutes(1);
    for (const auto& [from, to] : outages_) {
      if (from < latest) latest = std::max(latest, to + minutes(1));
    }
    if (night.reported_at < night.deadline || night.reported_at > latest)
      fail_simulation("a missed deadline is not reported in time: " + name);
    ++figures->missed;
    if (night.cause_at.is_zero() || night.deadline - night.cause_at <= kUsefulLead) return;
    ++figures->foreseeable;
    if (was_warned && night.deadline - night.warned_at >= kUsefulLead) ++figures->warned_in_time;
  }

  Random& random_;
  const TimeZone zone_ = must(TimeZone::load("Europe/Berlin"));
  const Civil change_;
  NightCluster cluster_;
  std::map<std::string, NightStep> steps_;
  std::map<std::pair<std::string, Instant>, Night> nights_;  // By job and scheduled time.
  std::set<std::string> held_;  // The last steps of the pipelines that have a job on hold.
  std::multimap<Instant, Instant> outages_;
};

}  // namespace

std::string simulate_deadlines(std::uint64_t seed) {
  SeededRandom random(seed);
  DeadlineFigures sum;
  for (int number = 0; number < kNightClusters; ++number)
    NightsSimulation(random, number % 2 == 0 ? Civil{2027, 3, 28} : Civil{2027, 10, 31}).run(&sum);
  std::string story = fmt::format(
      "{} deadlines missed, all reported; {} of {} with an early cause warned in time; {} of {} "
      "met deadlines warned",
      sum.missed, sum.warned_in_time, sum.foreseeable, sum.met_with_warning, sum.met);
  if (sum.foreseeable == 0 || sum.warned_in_time * 10 < sum.foreseeable * 9 ||
      sum.met_with_warning * 20 >= sum.met)
    fail_simulation(story);
  return story;
}

}  // namespace dkron::sim
