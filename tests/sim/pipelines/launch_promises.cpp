// The promises about which steps are launched, when, and with what.
#include <set>
#include <tuple>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "pipelines/transition.h"

namespace dkron::sim {
namespace {

using store::RunSummary;

// No command repeats a step that succeeded, or may be running, unless the user names it.
class RepeatPromise final : public PipelinePromise {
  struct Step {
    bool has_succeeded = false;
    std::int64_t last_group = 0;  // 0 once the user has accepted that it may have run.
    int launches = 0;
    int ends = 0;
  };

  void check(const Transition& t) override {
    if (t.is_new()) watched_.insert(t.after.id());
    if (t.is_recall()) watched_.erase(t.after.id());
    if (t.is_resume()) read_permissions(t);
    for (const auto& [name, run] : t.launched) {
      if (!t.is_recall()) check_launch(t, name, run);
      steps_[{t.after.id(), name}].last_group = run.group();
    }
    for (const auto& [name, step] : t.after.steps) {
      Step& known = steps_[{t.after.id(), name}];
      known.ends += static_cast<int>(t.ended.count(name));
      // A run that finishes an owed time can begin with a root that is already done.
      if (t.is_new() && t.after.run.finishes_owed() && step.is(RunSummary::SUCCESS)) known.ends = 1;
      if (step.has_outcome() || t.is_recall()) known.has_succeeded = step.is(RunSummary::SUCCESS);
      if (t.is_recall() && step.is_cleanup) known.last_group = 0;
    }
  }

  void read_permissions(const Transition& t) {
    store::ResumePipelineCommand::Request request;
    if (t.is(state::Kind::ResumePipeline))
      request = decode<store::ResumePipelineCommand>(t.command.payload).request();
    for (const auto& [name, step] : t.after.steps) {
      Step& known = steps_[{t.after.id(), name}];
      const bool is_named =
          name == request.from_step() || name == request.marked_step() || t.launched.contains(name);
      const bool is_replayed = is_repeated_by_replay(t, name);
      if (is_named || is_replayed || step.ancestors.contains(request.from_step()) ||
          step.is_cleanup)
        known.has_succeeded = false;
      if (is_named || is_replayed || request.include_may_have_run()) known.last_group = 0;
      // A repeating step may still be launched for parents that had not finished.
      if (known.has_succeeded && t.before.is_finished() && step.row.parts().empty())
        t.expect(step.is(RunSummary::SUCCESS), name, "a resume reopens a step that has succeeded");
    }
  }

  // See `job replay` in the manual: the steps below a replayed success run again, except those that
  // also need a parent on another branch.
  static bool is_repeated_by_replay(const Transition& t, const std::string& name) {
    if (!t.is(state::Kind::ManualRun)) return false;
    if (name == decode<store::ManualRunCommand>(t.command.payload).name()) {
      // A run of cluster version 9 has no graph yet, so `t.before` lacks its steps.
      const std::string key = state::step_key(t.after.run.root(), name);
      return must(state::read_message<store::PipelineStep>(t.reader_before, key)).outcome() ==
             RunSummary::SUCCESS;
    }
    const StepRows& step = t.after.steps.at(name);
    const auto repeated = std::ranges::count_if(
        step.parents, [&t](const std::string& parent) { return is_repeated_by_replay(t, parent); });
    return repeated > 0 && (step.node.needs_any() || repeated == std::ssize(step.parents));
  }

  void check_launch(const Transition& t, const std::string& name, const store::OpenGroup& run) {
    const StepRows& step = t.after.steps.at(name);
    Step& known = steps_[{t.after.id(), name}];
    ++known.launches;
    if (t.is_new()) check_caught_up_time(t);
    if (watched_.contains(t.after.id()) && t.after.run.revision() == 0 &&
        t.after.run.from_step().empty()) {
      int triggers = 0;
      for (const std::string& parent : step.parents)
        triggers += steps_[{t.after.id(), parent}].ends;
      t.expect(known.launches <= (step.repeats ? triggers : 1), name, "a step runs too often");
    }
    if (step.repeats) return;
    t.expect(!known.has_succeeded, name, "a step that has succeeded runs again");
    t.expect(known.last_group == 0 || !may_be_running(t.reader, run.uid(), known.last_group), name,
             "a step that may be running runs again");
  }

  static bool may_be_running(const store::Reader& reader, std::uint64_t uid, std::int64_t group) {
    const auto attempts = must(
        state::list_messages<store::Execution>(reader, store::keys::executions_from(uid, group)));
    return must(reader.get(store::keys::group(uid, group))) ||
           std::ranges::any_of(attempts,
                               [](const auto& one) { return one.lost() && !one.has_retry(); });
  }

  static void check_caught_up_time(const Transition& t) {
    const store::PipelineRun& run = t.after.run;
    const auto backfill = must(state::find_backfill(t.reader, run.root().uid()));
    if (!run.is_backfill() || run.finishes_owed() || !backfill ||
        !backfill->request().missed_only())
      return;
    for (const store::PipelineRun& other : t.siblings()) {
      if (other.root().group() == run.root().group() || other.graph_id() == 0 ||
          model::get_time(other.scheduled_at()) != model::get_time(run.scheduled_at()))
        continue;
      const StepRows root = PipelineRows::read(t.reader, other.root()).steps.at(other.job());
      t.expect(!root.is(RunSummary::SUCCESS) && root.row.open_runs() == 0, run.job(),
               "a catch-up repeats a time whose root has run");
    }
  }

  std::set<PipelineId> watched_;  // All of their runs were seen.
  std::map<StepKey, Step> steps_;
};

// A step starts only after its parents, and not in a canceled run unless it cleans up.
class TurnPromise final : public PipelinePromise {
  void check(const Transition& t) override {
    if (t.is(state::Kind::ResumePipeline))
      named_.emplace(t.after.id(),
                     decode<store::ResumePipelineCommand>(t.command.payload).request().from_step());
    if (t.is_recall()) return;
    for (const auto& [name, run] : t.launched) {
      const StepRows& step = t.after.steps.at(name);
      t.expect(step.is_cleanup || t.after.run.canceled_by().empty(), name,
               "a step of a canceled pipeline run starts");
      if (step.repeats || name == t.after.run.from_step() || t.is_resume() ||
          named_.contains({t.after.id(), name}))
        continue;
      for (const std::string& parent : step.parents) {
        const StepRows& above = t.after.steps.at(parent);
        const bool needs_success = step.node.condition() == store::PipelineGraph::SUCCESS;
        t.expect(t.after.is_outside_backfill(parent) ||
                     (needs_success ? above.is(RunSummary::SUCCESS) : above.has_outcome()),
                 name, "a step starts before its parents allow it");
      }
    }
  }

  std::set<StepKey> named_;
};

// The times of a catch-up or a backfill pass each step whose runs exclude each other, in order.
class StepOrderPromise final : public PipelinePromise {
  struct Passage {
    std::uint64_t run = 0;  // Counts the runs as they begin. Their IDs follow the leaders' clocks.
    std::int64_t second = 0;  // Of its scheduled time.
  };

  void check(const Transition& t) override {
    if (t.is_new() && (t.after.run.is_backfill() || is_caught_up(t)))
      ordered_[t.after.id()] = ++runs_;
    if (t.is_resume() || t.is_recall()) ordered_.erase(t.after.id());
    if (!ordered_.contains(t.after.id())) return;
    for (const auto& [name, step] : t.after.steps) {
      // A step that a backfill leaves out keeps the outcome that the time had before.
      if (t.after.is_outside_backfill(name)) continue;
      t.expect(!t.decides(name) || step.row.reason() != store::LedgerRow::CONCURRENCY, name,
               "a step of a catch-up or a backfill is skipped for concurrency");
      if (!t.launched.contains(name) || step.is_finally() || step.parents.empty()) continue;
      const store::JobDefinition job = t.find_job(name)->definition;
      if (job.concurrency() == "allow") continue;
      // A new backfill can go back in time.
      const Passage passage{ordered_.at(t.after.id()), t.after.run.scheduled_at().seconds()};
      const Passage last = std::exchange(
          newest_[{t.after.id().first, job.uid(), t.after.run.is_backfill()}], passage);
      t.expect(last.run <= passage.run || last.second < passage.second, name,
               "a later time has passed a step first");
    }
  }

  static bool is_caught_up(const Transition& t) {
    const auto root = t.launched.find(t.after.run.job());
    return root != t.launched.end() && root->second.kind() == store::OpenGroup::LATE &&
           t.find_job(root->first)->definition.missed_runs().policy() == store::MissedRuns::ALL;
  }

  std::uint64_t runs_ = 0;
  std::map<PipelineId, std::uint64_t> ordered_;
  // By root and step, apart for backfills.
  std::map<std::tuple<std::uint64_t, std::uint64_t, bool>, Passage> newest_;
};

// No run begins, or is resumed, beyond the max_active_runs of its root.
class ActiveRunsPromise final : public PipelinePromise {
  void check(const Transition& t) override {
    if (t.after.is_finished() || t.is_recall() || (!t.is_new() && !t.before.is_finished())) return;
    const std::uint32_t limit = t.find_job(t.after.run.job())->definition.max_active_runs();
    if (limit == 0) return;
    const auto active = std::ranges::count_if(t.siblings(), [](const store::PipelineRun& run) {
      return run.graph_id() != 0 && !run.has_finished_at();
    });
    t.expect(active <= limit, t.after.run.job(), "a root exceeds its max_active_runs");
  }
};

// A step gets the root's inputs and the values of all its ancestors, of which the nearest wins. A
// replay gets what the execution got. A step's own default yields only to an input that was given.
class InheritancePromise final : public PipelinePromise {
  using Values = std::map<std::string, std::string>;

  void check(const Transition& t) override {
    if (t.is_recall()) return;
    for (const auto& [name, run] : t.launched) {
      const Values& received =
          received_[run.group()] = {run.step().received().begin(), run.step().received().end()};
      if (!run.repeats().empty()) {
        check_replay(t, name, run);
      } else if (name != t.after.run.job()) {
        // A part prefers the values of its own parent, which tests/checker judges.
        if (run.step().part() == 0) check_values(t, name, received);
        check_default(t, name, run);
      }
    }
  }

  void check_replay(const Transition& t, const std::string& name, const store::OpenGroup& run) {
    for (const auto& row : must(state::list_messages<store::Execution>(
             t.reader_before, store::keys::executions_of(run.uid())))) {
      if (model::to_execution(row, {}).id() != run.repeats()) continue;
      t.expect(!received_.contains(row.group()) || received_[row.group()] == received_[run.group()],
               name, "a replay does not get the values of the run that it repeats");
      return;
    }
  }

  static void check_default(const Transition& t, const std::string& name,
                            const store::OpenGroup& run) {
    const store::JobDefinition job = t.find_job(name)->definition;
    // The replay of a step that does not declare an input has it only among its values.
    Values roots(t.after.run.inputs().env().begin(), t.after.run.inputs().env().end());
    roots.insert(t.after.run.inherited().begin(), t.after.run.inherited().end());
    for (const auto& [input, declared] : job.inputs()) {
      const bool is_given = roots.contains(input) && roots.at(input) == "given";
      t.expect(run.inputs().env().at(input) == (is_given ? "given" : declared.default_value()),
               name, "a step gets neither its own default nor the input that was given");
    }
  }

  static void check_values(const Transition& t, const std::string& name, const Values& received) {
    std::map<std::string, std::map<int, std::set<std::string>>> offers;  // By name and distance.
    for (const auto& [key, value] : t.after.run.inputs().env())
      offers[key][INT32_MAX].insert(value);
    for (const auto& [key, value] : t.after.run.inherited()) offers[key][INT32_MAX].insert(value);
    for (const auto& [above, distance] : t.after.steps.at(name).ancestors) {
      for (const auto& [key, value] : t.after.steps.at(above).row.values())
        offers[key][distance].insert(value);
    }
    t.expect(offers.size() == received.size(), name,
             "a step does not get exactly the values above it");
    for (const auto& [key, value] : received)
      t.expect(offers.contains(key) && offers[key].begin()->second.contains(value), name,
               "a value is not that of the nearest ancestor");
  }

  std::map<std::int64_t, Values> received_;  // By group.
};

// Every attempt of a step is given the scheduled time of its pipeline run.
class StepTimePromise final : public PipelinePromise {
  void check(const Transition& t) override {
    if (t.is_recall() || !t.after.run.has_scheduled_at()) return;
    for (const auto& [name, run] : t.launched) {
      if (run.is_recalled() || run.targets().empty()) continue;
      t.expect(state::attempt_of(nullptr, run, 0, nullptr).given_time() ==
                   model::get_time(t.after.run.scheduled_at()),
               name, "a step is not given the scheduled time of its pipeline run");
    }
  }
};

}  // namespace

void add_launch_promises(PipelinePromises* promises) {
  promises->emplace("repeat", std::make_unique<RepeatPromise>());
  promises->emplace("turn", std::make_unique<TurnPromise>());
  promises->emplace("step-order", std::make_unique<StepOrderPromise>());
  promises->emplace("step-time", std::make_unique<StepTimePromise>());
  promises->emplace("active-runs", std::make_unique<ActiveRunsPromise>());
  promises->emplace("inheritance", std::make_unique<InheritancePromise>());
}

}  // namespace dkron::sim
