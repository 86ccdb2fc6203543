// Nothing new starts while a job is on hold (docs/jobs.md, "Holding a job").
//
// That includes runs that are queued or wait for a slot. Runs that have started on some node, their
// retries, and manual runs that were accepted before the hold continue. A restore ends no hold.
#include <map>
#include <set>

#include "core/state/commands.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class HoldPromise final : public Promise {
 public:
  using Promise::Promise;

  void before_entry(const raft::Command& first) override {
    held_names_.clear();
    if (static_cast<state::Kind>(first.kind) != state::Kind::FinishRestore) return;
    must(state::visit_jobs(reader(), [this](const model::Job& job) {
      if (!job.held_since.is_zero()) held_names_.insert(job.name);
      return true;
    }));
  }

  void on_command(const raft::Command& command) override {
    if (static_cast<state::Kind>(command.kind) == state::Kind::RestoreObjects) read_holds();
    if (static_cast<state::Kind>(command.kind) != state::Kind::HoldJob) return;
    const auto request = sim::decode<store::HoldJobCommand>(command.payload);
    const auto job = must(state::find_job(reader(), request.name()));
    if (!job) return;
    holds_.erase(job->uid);
    // The rest of the entry may have released the job, or replaced it with a new one.
    if (request.has_hold() && !job->held_since.is_zero())
      holds_[job->uid] = model::get_time(request.hold().until());
  }

  void on_trigger(const Trigger& trigger) override {
    if (trigger.cause == Trigger::Cause::Manual && trigger.launched_job != nullptr &&
        is_held(trigger.uid, trigger.now))
      broken(*trigger.launched_job, describe(trigger) + " is accepted during a hold");
  }

  void on_start(const RunStart& start) override {
    if (start.trigger.cause == Trigger::Cause::Manual || !is_held(start.job.uid, start.now)) return;
    broken(start.job, describe(start.trigger) + " starts during a hold" +
                          (start.has_waited_for_slot ? ", after waiting for a slot" : ""));
  }

  void on_restore() override {
    for (const std::string& name : held_names_) {
      const auto job = must(state::find_job(reader(), name));
      // A later command of the entry may have released it.
      if (job && job->held_since.is_zero() && job->version != scene().index)
        broken(*job, "a restore ends its hold");
    }
    holds_.clear();
    read_holds();
  }

 private:
  void read_holds() {
    must(state::visit_jobs(reader(), [this](const model::Job& job) {
      if (!job.held_since.is_zero()) holds_[job.uid] = job.held_until;
      return true;
    }));
  }

  bool is_held(std::uint64_t uid, Instant now) const {
    const auto hold = holds_.find(uid);
    return hold != holds_.end() && (hold->second.is_zero() || now < hold->second);
  }

  std::map<std::uint64_t, Instant> holds_;  // The end of each job's hold; zero if it has none.
  std::set<std::string> held_names_;        // Before the restore of the current entry.
};

}  // namespace

std::unique_ptr<Promise> make_hold_promise(const Scene& scene) {
  return std::make_unique<HoldPromise>(scene);
}

}  // namespace dkron::sim
