// Promise: one statement of the manual about which runs start, checked against the committed log.
//
// A promise is written from the manual. It may read rows, but must not call the code that decides
// whether a run starts, because it would then share that code's mistakes. StartPromises owns each
// one and reports the events of an entry to it, in the order of the entry's commands.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "core/state/changes.h"
#include "history.h"
#include "storage/store/store.h"

namespace dkron::sim {

// A committed command that asks for a run, with its outcome.
struct Trigger {
  enum class Cause : std::uint8_t { Schedule, Parent, Resume, Manual, Backfill };
  Cause cause = Cause::Schedule;
  std::uint64_t uid = 0;
  std::int64_t group = 0;
  Instant now{};
  Instant scheduled_at{};  // Zero unless the cause is the schedule.
  store::Root root{};
  bool was_queued = false;  // The command launches a run that has been queued.
  // Both count commands. A dependent run is triggered when its parent ends, before its command.
  std::uint64_t position = 0;
  std::uint64_t triggered_at = 0;
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;
  // Null unless the run was launched. It then starts at once, or waits for a slot.
  std::shared_ptr<const model::Job> launched_job{};
};

// The first attempt of a run may start on its first node.
struct RunStart {
  const Trigger& trigger;
  const model::Job& job;
  Instant now;
  bool has_waited_for_slot = false;
};

// The state that promises read, and the entry that is being checked.
struct Scene {
  const store::Reader& reader;
  std::uint64_t index = 0;
  Duration elapsed{0};  // Virtual time, which no clock step affects.
};

class Promise {
 public:
  explicit Promise(const Scene& scene) : scene_(scene) {}
  virtual ~Promise() = default;
  Promise(const Promise&) = delete;
  Promise& operator=(const Promise&) = delete;

  // Only here does the reader show the state before the entry, whose first command this is.
  virtual void before_entry(const raft::Command& /*first*/) {}
  virtual void on_changes(const state::Changes& /*changes*/) {}
  // For each accepted command, before its trigger and its start.
  virtual void on_command(const raft::Command& /*command*/) {}
  virtual void on_trigger(const Trigger& /*trigger*/) {}
  virtual void on_start(const RunStart& /*start*/) {}
  // The job was saved or rescheduled. It is reported before and after the commands of the entry.
  virtual void on_edit(std::uint64_t /*uid*/) {}
  virtual void on_new_leader() {}
  // Replaces all other events of its entry.
  virtual void on_restore() {}

 protected:
  const Scene& scene() const { return scene_; }
  const store::Reader& reader() const { return scene_.reader; }
  bool is_at_active_limit(const model::Job& job) const;
  [[noreturn]] void broken(const model::Job& job, const std::string& what) const;

 private:
  const Scene& scene_;
};

// Such as "the queued run for 2030-01-01T00:00:00Z".
std::string describe(const Trigger& trigger);
bool has_hold_at(const model::Job& job, Instant time);
Duration max_wait_for(const model::Need& need, const model::Job& job);

std::unique_ptr<Promise> make_hold_promise(const Scene& scene);
std::unique_ptr<Promise> make_order_promise(const Scene& scene);
std::unique_ptr<Promise> make_backlog_order_promise(const Scene& scene);
std::unique_ptr<Promise> make_deadline_promise(const Scene& scene);
std::unique_ptr<Promise> make_needs_promise(const Scene& scene);
std::unique_ptr<Promise> make_exclusion_promise(const Scene& scene);
std::unique_ptr<Promise> make_deletion_promise(const Scene& scene);
std::unique_ptr<Promise> make_due_preview_promise(const Scene& scene);
std::unique_ptr<Promise> make_resume_preview_promise(const Scene& scene);

}  // namespace dkron::sim
