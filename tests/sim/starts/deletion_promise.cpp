// Automatic deletion loses no work and repeats none (docs/owed-work.md,
// docs/reference/job-files.md).
//
//   - Only a user deletes a job that owes work.
//   - A one-off job that was deleted automatically is not created again with the same time within
//     a minute of that time.
#include <map>
#include <string>

#include "core/state/commands.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class DeletionPromise final : public Promise {
 public:
  using Promise::Promise;

  void on_changes(const state::Changes& changes) override {
    check_deletions();
    for (const state::Change& change : changes) {
      if (const auto* job = std::get_if<state::JobChanged>(&change)) {
        const state::JobSummary& now = job->summary;
        if (now.is_one_off && now.next.is_zero() && !now.disabled) {
          last_times_[now.uid] = now.last_instant;
        } else {
          last_times_.erase(now.uid);
        }
      } else if (const auto* deletion = std::get_if<state::JobDeleted>(&change)) {
        deleted_.insert_or_assign(deletion->name, *deletion);
      }
    }
  }

  void on_command(const raft::Command& command) override {
    const auto kind = static_cast<state::Kind>(command.kind);
    if (kind == state::Kind::Transaction) deleted_.clear();
    if (kind == state::Kind::DeleteJob) {
      const auto deletion = sim::decode<store::DeleteJobCommand>(command.payload);
      if (deletion.expected_version() == 0) deleted_.erase(deletion.name());
    }
    if (kind == state::Kind::SetJob) check_save(sim::decode<store::SetJobCommand>(command.payload));
  }

  void on_restore() override {
    deleted_.clear();
    finished_.clear();
    last_times_.clear();
  }

 private:
  // What is left of the previous entry's deletions was automatic.
  void check_deletions() {
    for (const auto& [name, deletion] : std::exchange(deleted_, {})) {
      if (deletion.owed_times > 0)
        fail_simulation("job " + name + " was deleted automatically while it owed work");
      if (const auto time = last_times_.extract(deletion.uid)) finished_[name] = time.mapped();
    }
  }

  void check_save(const store::SetJobCommand& save) {
    const auto finished = finished_.extract(save.definition().name());
    if (finished.empty() || save.is_restore() || !save.has_next() ||
        !model::is_one_time_schedule(save.definition().schedule()))
      return;
    const Instant time = model::get_time(save.next());
    if (time == finished.mapped() && model::get_time(save.now()) - time < minutes(1))
      fail_simulation("the finished job " + finished.key() + " is created again with its time");
  }

  std::map<std::uint64_t, Instant> last_times_;  // Of the one-off jobs that have no further time.
  std::map<std::string, state::JobDeleted> deleted_;
  std::map<std::string, Instant> finished_;
};

}  // namespace

std::unique_ptr<Promise> make_deletion_promise(const Scene& scene) {
  return std::make_unique<DeletionPromise>(scene);
}

}  // namespace dkron::sim
