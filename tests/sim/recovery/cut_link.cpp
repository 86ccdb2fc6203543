#include "recovery/cut_link.h"

#include <fmt/format.h>

#include <map>
#include <set>
#include <utility>

#include "coordination/recover/online/run_reporter.h"
#include "core/state/backfill/backfill_plan.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/invariants.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/pipeline.h"
#include "core/state/reports/undecided.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "recovery/lone_leader.h"
#include "report.h"
#include "reports.pb.h"
#include "sim_store.h"

namespace dkron::sim {
namespace {

class CutLink {
 public:
  explicit CutLink(std::uint64_t seed) : random_(seed), way_(static_cast<Way>(seed % 3)) {}

  std::string run() {
    lead(east_, first_commands());
    pass(any_duration(random_, seconds(5), seconds(20)));
    for (const auto& [key, value] : east_.rows.rows()) west_.rows.batch().put(key, value);
    must(west_.rows.commit());
    pass(any_duration(random_, seconds(1), seconds(10)));
    lead(west_, takeover_commands());
    pass(any_duration(random_, seconds(5), seconds(40)));
    east_.leader.reset();
    const Instant fenced_at = clock_.wall();
    if (way_ == Way::BeforeResume) report_from_server();
    pass(seconds(5));
    submit(state::Kind::ResumeScheduler, store::ResumeSchedulerCommand());
    pass(seconds(10));
    check_catch_up(false);
    if (way_ == Way::BeforeResume) {
      if (!started_.contains({kParentUid, (fenced_at.floor_seconds() + seconds(2)).unix_nanos()}))
        fail_simulation("a time of the pause has run in neither site");
    } else {
      if (undecided_times() == 0) fail_simulation("unreported times are not undecided");
      if (owed_uncertain_times() == 0) fail_simulation("unreported times are no finding");
      way_ == Way::AfterResume ? report_from_server() : report_from_agents();
    }
    check_catch_up(true);
    check_results();
    check_owed_steps();
    dismiss_all();
    return fmt::format("{} runs; fingerprint {:016x}", started_.size(), time_.fingerprint());
  }

 private:
  enum class Way : std::uint8_t { BeforeResume, AfterResume, OnlyAgents };
  using Cause = std::pair<std::uint64_t, std::int64_t>;  // The uid, and the time or the root.
  static constexpr std::uint64_t kParentUid = 1;
  static constexpr std::uint64_t kChildUid = 4;  // The last job. The others have a schedule.

  struct Site {
    explicit Site(CutLink& world)
        : fleet(world.time_, world.random_, world.clock_, world.faults_, world.network_, 2,
                SIZE_MAX) {
      fleet.on_process = [&world](const auto&, const RunKey& key, auto) { world.on_process(key); };
    }
    Fleet fleet;
    Fleet* agents = &fleet;
    store::MemoryStore rows;
    std::unique_ptr<store::Store> store = open_store(rows);
    std::unique_ptr<LoneLeader> leader;
    Instant recovered_at;
  };

  std::vector<raft::Command> first_commands() {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    std::vector commands{state::make_command(state::Kind::SetClusterVersion, version)};
    for (std::uint64_t uid = kParentUid; uid <= kChildUid; ++uid) {
      store::SetJobCommand command;
      store::JobDefinition& job = *command.mutable_definition();
      job.set_name(fmt::format("j{}", uid));
      job.set_executor("shell");
      job.set_schedule("* * * * * *");
      (*job.mutable_tags()->mutable_entries())["pool"] = "main:1";
      const bool is_plain = uid == kParentUid || uid == kChildUid;
      const char* policies[] = {"allow", "forbid", "queue", "replace"};
      job.set_concurrency(policies[is_plain ? 0 : random_.below(std::size(policies))]);
      job.set_keep_executions(is_plain ? 1'000 : 2);
      job.set_retries(is_plain ? 0 : static_cast<std::uint32_t>(random_.below(3)));
      job.mutable_missed_runs()->set_window_ns(Duration(hours(1)).count());
      if (is_plain || happens(random_, 500))
        job.mutable_missed_runs()->set_policy(store::MissedRuns::ALL);
      if (uid == kChildUid) {
        job.add_parents("j1");
      } else {
        model::set_time(command.mutable_next(), began_at_ + seconds(1));
      }
      commands.push_back(state::make_command(state::Kind::SetJob, command));
    }
    return commands;
  }

  std::vector<raft::Command> takeover_commands() {
    west_.recovered_at = clock_.wall();
    store::UpdateRegionsCommand regions;
    regions.set_leader_region("east");
    for (const char* name : {"east", "west"}) {
      auto& server = *regions.add_servers();
      server.set_name(name);
      server.set_region(name);
    }
    store::RecordRecoveryCommand record;
    record.mutable_recovery()->set_node("west");
    model::set_time(record.mutable_recovery()->mutable_at(), west_.recovered_at);
    return {state::make_command(state::Kind::UpdateRegions, regions),
            state::make_command(state::Kind::RecordRecovery, record),
            state::make_pause_command(west_.recovered_at, "recovery")};
  }

  void lead(Site& site, const std::vector<raft::Command>& offline = {}) {
    site.leader.reset();
    site.agents->find_headquarters = [&site](const std::string&) { return site.leader.get(); };
    site.leader = std::make_unique<LoneLeader>(
        LoneLeader::World{time_, random_, clock_, faults_, network_, *site.agents, *site.store,
                          site.recovered_at, std::bind_front(&CutLink::on_change, this)},
        offline);
  }

  void pass(Duration length) {
    time_.run_until(time_.now() + length);
    for (const std::string& violation : must(state::check_invariants(west_.store->reader())))
      fail_simulation(violation);
  }

  template <class Command>
  void submit(state::Kind kind, const Command& command) {
    west_.leader->control().submit(state::make_write(kind, command), [](const auto& written) {
      if (!written) fail_simulation("a write fails: " + written.error().message);
    });
  }

  void report_from_server() {
    raft::Server voter;
    voter.node_name = "east";
    voter.is_voter = true;
    const auto send = [this](state::Write write, const state::OnWritten& done) {
      west_.leader->control().submit(std::move(write), [this, done](const auto& written) {
        done(happens(random_, 200) ? fail(ErrorCode::OutcomeUnknown, "no response") : written);
      });
    };
    recover::RunReporter reporter(
        {loop_, [this]() -> Workers& { return workers_; }, *east_.store, send, "east", 0, {voter}});
    faults_.unavailable_permille = faults_.busy_permille = 100;
    bool is_reported = false;
    for (int tries = 0; !is_reported; ++tries) {
      if (tries == 100) fail_simulation("the report never arrives");
      reporter.wait_until_reported(1, [&](const auto& sent) { is_reported = sent.has_value(); });
      pass(seconds(1));
    }
    faults_ = {};
    if (happens(random_, 500)) lead(west_);
    pass(seconds(5));
  }

  // The agents of the two sites have the same names, so the state must forget who has reported.
  void report_from_agents() {
    west_.recovered_at = west_.recovered_at - hours(2);
    store::RecordRecoveryCommand record;
    model::set_time(record.mutable_recovery()->mutable_at(), west_.recovered_at);
    west_.agents = &east_.fleet;
    faults_.unavailable_permille = faults_.busy_permille = 100;
    lead(west_, {state::make_command(state::Kind::RecordRecovery, record)});
    pass(any_duration(random_, milliseconds(1), seconds(2)));
    faults_ = {};
    lead(west_);
    pass(seconds(10));
  }

  void on_change(const state::Change& change) {
    const auto* opened = std::get_if<state::AttemptOpened>(&change);
    if (opened == nullptr) return;
    const std::uint64_t uid = opened->job->uid;
    causes_[{uid, opened->group}] =
        uid == kChildUid ? opened->origin.root_group : opened->scheduled_at.unix_nanos();
  }

  void on_process(const RunKey& key) {
    const Cause cause{key.uid, causes_.at({key.uid, key.group})};
    const std::int64_t first = started_.emplace(cause, key.group).first->second;
    if (first != key.group && (key.uid != kChildUid || way_ == Way::BeforeResume))
      fail_simulation(fmt::format("run {} of job j{} repeats run {}", key.group, key.uid, first));
  }

  // The old leader may not know whether its last launches have started.
  bool has_finished_in_east(std::uint64_t uid, Instant time) const {
    const store::Reader& reader = east_.store->reader();
    const auto row = must(state::find_outcome(reader, uid, time));
    return row && row->group() != 0 && !must(reader.get(store::keys::group(uid, row->group())));
  }

  void check_catch_up(bool is_reported) {
    store::BackfillRequest request;
    model::set_time(request.mutable_from(), began_at_);
    model::set_time(request.mutable_to(), clock_.wall());
    request.set_parallel(1);
    request.set_missed_only(true);
    request.set_include_may_have_run(true);
    const store::Reader& reader = west_.store->reader();
    for (std::uint64_t uid = kParentUid; uid < kChildUid; ++uid) {
      const auto plan = must(state::plan_backfill(reader, *must(state::find_job(reader, uid)),
                                                  request, TimeZone::utc(), clock_.wall()));
      for (const Instant time : plan.times) {
        const bool may_be_listed = plan.uncertain_times.contains(time) &&
                                   !(is_reported && has_finished_in_east(uid, time));
        if (started_.contains({uid, time.unix_nanos()}) && !may_be_listed)
          fail_simulation(fmt::format("catch-up repeats {} of j{}", format_rfc3339(time), uid));
      }
    }
  }

  void check_results() {
    const store::Reader& east = east_.store->reader();
    for (const std::uint64_t uid : {kParentUid, kChildUid}) {
      for (const auto& run :
           must(state::list_messages<store::Execution>(east, store::keys::executions_of(uid)))) {
        if (!run.success() || must(east.get(store::keys::follow_up(uid, run.group())))) continue;
        const std::string key = store::keys::execution(uid, run.group(), run.node(), run.attempt());
        if (!must(state::read_message<store::Execution>(west_.store->reader(), key)).success())
          fail_simulation(fmt::format("the success of run {} of j{} is lost", run.group(), uid));
      }
    }
  }

  // From the manual: a step that the old site has not run stays owed, and one that it has run is
  // not owed as work that is known to be undone.
  void check_owed_steps() const {
    const store::Reader& east = east_.store->reader();
    const store::Reader& west = west_.store->reader();
    for (const auto& parent : must(state::list_messages<store::Execution>(
             east, store::keys::executions_of(kParentUid)))) {
      if (!parent.success()) continue;
      const Instant time = model::get_time(parent.scheduled_at());
      const auto entry = must(state::find_owed_around(west, kParentUid, time.unix_nanos()));
      const auto run = must(state::find_pipeline_at(west, kParentUid, time));
      const bool has_started = started_.contains({kChildUid, parent.group()});
      if (!has_started && !entry && !(run && state::is_running(*run)))
        fail_simulation("the child of " + format_rfc3339(time) + " is forgotten");
      const auto own = must(state::find_pipeline(east, state::root_of(parent)));
      if (own && state::has_succeeded(*own) && entry &&
          (way_ != Way::OnlyAgents || !state::is_uncertain(*entry)))
        fail_simulation("the finished time " + format_rfc3339(time) + " is owed");
    }
  }

  // What `dkron catch-up` lists. It leaves out the times of which only a step may have run.
  std::uint64_t undecided_times() const {
    const store::Reader& west = west_.store->reader();
    std::uint64_t times = 0;
    for (std::uint64_t uid = kParentUid; uid <= kChildUid; ++uid) {
      const model::Job job = must(state::find_job(west, uid)).value();
      for (const auto& range :
           must(state::list_undecided(west, job, Instant(), clock_.wall(), TimeZone::utc())))
        times += range.count;
    }
    return times;
  }

  std::uint64_t owed_uncertain_times() const {
    std::uint64_t times = 0;
    for (const auto& job : must(state::list_messages<store::JobState>(west_.store->reader(), "s/")))
      times += job.owed().uncertain_times();
    return times;
  }

  void dismiss_all() {
    for (std::uint64_t uid = kParentUid; uid < kChildUid; ++uid) {
      store::DismissTimesCommand command;
      command.set_name(fmt::format("j{}", uid));
      model::set_time(command.mutable_from(), began_at_);
      model::set_time(command.mutable_to(), clock_.wall());
      submit(state::Kind::DismissTimes, command);
    }
    pass(seconds(1));
    if (undecided_times() > 0) fail_simulation("dismissed times are still undecided");
  }

  SimTime time_;
  SeededRandom random_;
  const Way way_;
  SimClock clock_{time_};
  const Instant began_at_ = clock_.wall().floor_seconds();
  Faults faults_;
  SimNetwork network_{time_, random_};
  SimLoop loop_{time_};  // Of the fenced server.
  SimWorkers workers_{loop_, random_, faults_};
  Site east_{*this};
  Site west_{*this};
  std::map<std::pair<std::uint64_t, std::int64_t>, std::int64_t> causes_;  // By uid and group.
  std::map<Cause, std::int64_t> started_;                                  // The first run of each.
};

}  // namespace

std::string simulate_cut_link(std::uint64_t seed) {
  return CutLink(seed).run();
}

}  // namespace dkron::sim
