// SimMachine: what a node's program finds around it, and what of that outlasts the program: the
// file of the run journal, spool files, and processes.
//
// When the program dies, what it had written stays and its processes go on. When the machine loses
// power, processes end, and of what was not synced any part is gone. Outputs hold only values (see
// process_values.h). Fails the simulation when a run gets a second process, or when its result is
// not that of its process.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "process_values.h"
#include "roles/node/disk.h"
#include "sim_time.h"

namespace dkron::sim {

using model::RunKey;

// Decides what processes do, which is otherwise left to chance, and hears how they end.
class Workload {
 public:
  struct Fate {
    Duration length{0};
    bool succeeds = true;
    std::size_t number = 0;  // Of the process.
  };
  virtual ~Workload() = default;
  // It may replace the value that the process produces.
  virtual Fate on_start(const executor::RunContext& context, ProcessValues* values) = 0;
  // Without a result, its machine has lost power.
  virtual void on_end(std::size_t number, std::optional<bool> success) = 0;
};

class SimMachine final : public node::Disk, public executor::Executor {
 public:
  static constexpr Duration kUsualPace = microseconds(200);
  static constexpr Duration kUsualLatency = milliseconds(2);

  SimMachine(SimTime& time, Random& random) : time_(time), random_(random) {}

  std::function<void(const RunKey&, std::uint64_t fence)> on_process;
  std::function<void(const ProcessValues&)> on_values;
  Workload* workload = nullptr;

  // Soon behind one of the next steps in the life of a run: a write, a start, an end. They take
  // milliseconds, so a moment that is drawn from all time falls between none.
  void at_a_step(Task task) { at_step_ = std::move(task); }
  // Before the program's objects are destroyed, which then has no effect.
  void kill_program();
  void lose_power();  // Behind kill_program().
  void lose_disk();   // Behind lose_power().
  // Between two starts of processes, and of a write of the journal.
  void set_speed(Duration pace, Duration latency);

  // `boot`: in which the run was ordered here for the first time.
  void check_result(const RunKey& key, const model::Execution& result, std::uint64_t boot) const;
  bool is_idle() const;  // No process, and no file of a run.

  // Disk.
  Result<std::unique_ptr<node::Journal>> open_journal(Post post, const node::Journal::Keep& keep,
                                                      node::Journal::OnStall) override;
  std::uint64_t boot() const override { return boot_; }
  Path spool_path(const RunKey& key) const override;
  Path kept_path(const RunKey&) const override { return {}; }
  Path take_spare() override { return {}; }
  bool may_have_output(const RunKey& key) const override { return spooled_.contains(key); }
  std::optional<process::ProcessId> find_process(const RunKey& key) const override;
  std::optional<Collected> collect(const RunKey&, executor::RunResult result, bool) const override;
  Result<std::string> read_values(const RunKey& key) const override;
  void remove(const RunKey& key, Remains) override;
  void remove_all_but(const std::set<RunKey>& keys) override;

  // Executor.
  std::unique_ptr<executor::Run> start(executor::RunContext context,
                                       executor::Events events) override;
  std::unique_ptr<executor::Run> adopt(executor::RunContext context, const executor::Handle&,
                                       executor::Events events) override;

 private:
  class SimJournal;
  class Handle;
  struct Process {
    process::ProcessId id;
    std::uint64_t boot = 0;
    ProcessValues values;
    std::optional<bool> has_succeeded{};  // Absent: it has not come to an end of its own.
    bool is_collected = false;            // Nobody can hear of its exit any more.
    std::size_t number = 0;               // See Workload.
  };
  struct Start {
    RunKey key;
    executor::RunContext context;
    ProcessValues values;
  };

  // Unless the program dies before.
  void after(Duration delay, Task task);
  void step();
  void start_next();
  void spawn(const Start& start);
  void cancel(const RunKey& key);
  void end(const RunKey& key, bool success);
  void tell_end(const RunKey& key, executor::RunResult result);
  const Process* find(const RunKey& key) const;  // Of this boot.

  SimTime& time_;
  Random& random_;
  Duration pace_ = kUsualPace;
  Duration latency_ = kUsualLatency;
  std::uint64_t boot_ = 1;
  std::uint64_t life_ = 1;  // Of the program.
  Task at_step_;

  std::vector<journal::Record> journal_;
  std::size_t synced_ = 0;  // Records.
  std::set<RunKey> spooled_;

  std::deque<Start> to_start_;
  bool is_starting_ = false;
  std::map<RunKey, Process> processes_;           // All that there ever were.
  std::map<RunKey, executor::Events> listeners_;  // Of the present program.
};

}  // namespace dkron::sim
