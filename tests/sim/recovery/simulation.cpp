#include "recovery/simulation.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "core/state/cluster/scheduler_pause.h"
#include "core/state/invariants.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/runs/node_reports.h"
#include "core/state/runs/open_run.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "recovery/lone_leader.h"
#include "report.h"
#include "roles/node/run_check.h"
#include "sim_store.h"

namespace dkron::sim {
namespace {

class LoadedRecoveries {
 public:
  explicit LoadedRecoveries(std::uint64_t seed) : random_(seed) {
    fleet_.find_headquarters = [this](const std::string& node) {
      return network_.is_open(node, LoneLeader::kName) ? leader_.get() : nullptr;
    };
    fleet_.on_process = [this](const auto& node, const auto& key, auto) { on_process(node, key); };
  }

  std::string run() {
    lead(first_commands());
    check_running_attempts();
    for (int round = 0; round < 3; ++round) {
      disturb();
      must(rows_.flush());  // The survivor receives nothing after this.
      disturb();
      recover();
    }
    pass(seconds(30));
    submit(state::Kind::PauseScheduler, store::PauseSchedulerCommand());
    pass(hours(1));
    check_end();
    return fmt::format("{} processes, {} recalled or reopened attempts; fingerprint {:016x}",
                       started_.size(), reattached_, time_.fingerprint());
  }

 private:
  // The uid, the root or scheduled time, the target's number and the attempt.
  using Work = std::tuple<std::uint64_t, std::int64_t, std::uint32_t, std::uint32_t>;
  struct Launched {
    Work work;
    bool was_held = false;
  };
  static constexpr std::uint64_t kParentUid = 1;
  static constexpr std::uint64_t kChildUid = 2;

  // Nothing keeps the second job from following the first. The others have random options.
  std::vector<raft::Command> first_commands() {
    store::SetClusterVersionCommand version;
    version.set_version(state::kMaxClusterVersion);
    std::vector commands{state::make_command(state::Kind::SetClusterVersion, version)};
    store::Pool pool;
    pool.set_name("shared");
    pool.set_max_running(3);
    pool.set_max_wait_ns(Duration(seconds(20)).count());
    commands.push_back(state::make_command(state::Kind::SetPool, pool));
    const std::vector<std::vector<std::string>> parents = {{}, {"j0"}, {"j0"}, {"j1", "j2"},
                                                           {}, {"j4"}, {"j5"}};
    for (std::size_t i = 0; i < parents.size(); ++i) {
      store::SetJobCommand command;
      store::JobDefinition& job = *command.mutable_definition();
      job.set_name(fmt::format("j{}", i));
      job.set_executor("shell");
      job.set_schedule(fmt::format("@every {}s", 1 + random_.below(3)));
      job.mutable_parents()->Assign(parents[i].begin(), parents[i].end());
      if (parents[i].empty()) model::set_time(command.mutable_next(), clock_.wall() + seconds(1));
      job.set_retries(static_cast<std::uint32_t>(random_.below(3)));
      if (i >= kChildUid && happens(random_, 400)) job.set_pool("shared");
      if (happens(random_, 500)) job.set_retry_node("other");
      (*job.mutable_tags()->mutable_entries())["pool"] =
          happens(random_, 700) ? "main:1" : "main:2";
      const char* policies[] = {"allow", "forbid", "queue", "queue", "replace"};
      job.set_concurrency(policies[i < kChildUid ? 0 : random_.below(std::size(policies))]);
      job.set_keep_executions(i < kChildUid || happens(random_, 500) ? 1'000 : 2);
      if (i >= kChildUid && !parents[i].empty() && happens(random_, 300))
        job.set_on_parent("always");
      commands.push_back(state::make_command(state::Kind::SetJob, command));
    }
    return commands;
  }

  void lead(const std::vector<raft::Command>& offline = {}) {
    leader_.reset();
    leader_ = std::make_unique<LoneLeader>(
        LoneLeader::World{time_, random_, clock_, faults_, network_, fleet_, *store_, recovered_at_,
                          std::bind_front(&LoadedRecoveries::on_change, this)},
        offline);
  }

  void pass(Duration length) {
    time_.run_until(time_.now() + length);
    for (const std::string& violation : must(state::check_invariants(store_->reader())))
      fail_simulation(violation);
  }

  template <class Command>
  void submit(state::Kind kind, const Command& command) {
    leader_->control().submit(state::make_write(kind, command), [](const auto&) {});
  }

  void disturb() {
    pass(any_duration(random_, milliseconds(1), seconds(20)));
    const std::size_t node = random_.below(fleet_.size());
    switch (random_.below(5)) {
      case 0: fleet_.crash(node, Fleet::Loss::Program); return fleet_.start(node);
      case 1: return lead();
      case 2: return cut_off(fleet_.names()[node]);
      default: return;
    }
  }

  void cut_off(const std::string& node) {
    network_.cut_both(node, LoneLeader::kName);
    pass(SimNodes::kLostAfter + seconds(15));
    network_.heal();
    pass(seconds(15));
    for (const RunKey& run : fleet_.runs(node).under_way()) {
      if (must(store_->reader().get(store::keys::execution(run.uid, run.group, node, run.attempt))))
        fail_simulation(fmt::format("{} is back, but run {} is still lost", node, run.group));
    }
  }

  // What node::RunCheck and a server's RpcService do together.
  void check_running_attempts() {
    time_.after(node::RunCheck::kEvery, [this] { check_running_attempts(); });
    for (const std::string& node : fleet_.names()) {
      if (fleet_.find_headquarters(node) == nullptr) continue;
      const auto running = fleet_.runs(node).under_way();
      for (const RunKey& run : running) {
        const std::string why = must(state::why_unwanted(store_->reader(), run, node));
        if (!why.empty()) must(fleet_.stop({node, run, why}));
      }
      const auto lost = must(state::plan_reopening(store_->reader(), node, running));
      if (!lost.attempts().empty()) submit(state::Kind::ReopenRuns, lost);
    }
  }

  void recover() {
    leader_.reset();
    pass(any_duration(random_, seconds(1), seconds(20)));
    rows_.crash();
    recovered_at_ = clock_.wall();
    std::vector offline = recovery_commands(recovered_at_);
    is_held_ = happens(random_, 400);
    if (is_held_) offline.push_back(state::make_pause_command(recovered_at_, "recovery"));
    faults_.unavailable_permille = faults_.busy_permille = 100;
    lead(offline);
    pass(any_duration(random_, milliseconds(1), milliseconds(100)));
    if (happens(random_, 300)) lead();
    pass(seconds(5));
    faults_ = {};
    pass(seconds(5));
    is_held_ = false;
    submit(state::Kind::ResumeScheduler, store::ResumeSchedulerCommand());
    pass(seconds(1));
  }

  void on_change(const state::Change& change) {
    const auto* opened = std::get_if<state::AttemptOpened>(&change);
    if (opened == nullptr) return;
    const std::uint64_t uid = opened->job->uid;
    if (opened->fence <= std::exchange(fences_[uid], opened->fence))
      fail_simulation("the fence of job " + opened->job->name + " falls");
    if (!opened->is_first_order) ++reattached_;
    const std::int64_t cause = opened->scheduled_at.is_zero() ? opened->origin.root_group
                                                              : opened->scheduled_at.unix_nanos();
    const Work work{uid, cause, opened->origin.target_number, opened->attempt};
    const std::pair key(opened->node, RunKey{uid, opened->group, opened->attempt});
    if (opened->is_first_order) launched_[key] = {work, is_held_};
    if (uid == kChildUid) followed_.insert(cause);
  }

  void on_process(const std::string& node, const RunKey& key) {
    const Launched& launched = launched_.at({node, key});
    const std::string name = fmt::format("attempt {} of run {} of job j{} on {}", key.attempt,
                                         key.group, key.uid - 1, node);
    if (launched.was_held) fail_simulation(name + " starts during the pause");
    const auto [first, is_new] = started_.emplace(launched.work, name);
    if (!is_new) fail_simulation(name + " repeats " + first->second);
  }

  bool is_child_in_doubt(std::int64_t parent_run) const {
    const auto steps =
        must(state::list_steps(store_->reader(), state::pipeline_root(kParentUid, parent_run)));
    return std::ranges::any_of(steps, [](const store::PipelineStep& step) {
      return step.uid() == kChildUid && step.reason() == store::LedgerRow::FAILOVER;
    });
  }

  void check_end() {
    const store::Reader& reader = store_->reader();
    const auto work = must(state::list_open_work(reader));
    if (!fleet_.is_idle()) fail_simulation("a process never ends");
    for (const store::OpenGroup& run : work.groups) {
      for (const store::Target& target : run.targets()) {
        const bool is_paused = target.phase() == store::Target::WAITING &&
                               work.scheduler.has_pause() && state::is_scheduled(run) &&
                               !target.has_admitted_at();
        if (!is_paused && target.phase() != store::Target::FINAL)
          fail_simulation("a run never ends");
      }
      followed_.insert(run.group());
    }
    for (const store::FollowUp& pending : work.follow_ups) {
      if (!pending.has_queued_instant()) fail_simulation("a dependent job never starts");
    }
    for (const auto& row : must(state::list_ledger(reader, kChildUid, 0, UINT64_MAX)).rows)
      followed_.insert(row.blocked_by());
    std::map<std::int64_t, bool> has_failed;
    for (const auto& run : must(state::list_messages<store::Execution>(
             reader, store::keys::executions_of(kParentUid))))
      has_failed[run.group()] |= !run.success() && !run.has_retry();
    for (const auto& [group, failed] : has_failed) {
      if (!failed && !followed_.contains(group) && !is_child_in_doubt(group))
        fail_simulation(fmt::format("run {} succeeded, but its child has no outcome", group));
    }
  }

  SimTime time_;
  SeededRandom random_;
  SimClock clock_{time_};
  Faults faults_;
  SimNetwork network_{time_, random_};
  Fleet fleet_{time_, random_, clock_, faults_, network_, 3, SIZE_MAX};
  store::MemoryStore rows_;
  std::unique_ptr<store::Store> store_ = open_store(rows_);
  std::unique_ptr<LoneLeader> leader_;
  Instant recovered_at_;
  bool is_held_ = false;
  std::map<std::pair<std::string, RunKey>, Launched> launched_;
  std::map<Work, std::string> started_;
  std::map<std::uint64_t, std::uint64_t> fences_;  // By uid.
  std::set<std::int64_t> followed_;                // The parent's runs that its child has followed.
  std::size_t reattached_ = 0;
};

}  // namespace

std::string simulate_recovery(std::uint64_t seed) {
  return LoadedRecoveries(seed).run();
}

}  // namespace dkron::sim
