#include "sim_machine.h"

#include <algorithm>
#include <utility>

#include "report.h"

namespace dkron::sim {
namespace {

// Far fewer than in life, so that journals are rewritten at all.
constexpr std::size_t kBloatedRecords = 64;

// An executor knows a run by its file only.
RunKey key_of(const executor::RunContext& context) {
  RunKey key{0, context.group, context.attempt};
  key.uid = std::stoull(context.spool_path.filename().string());
  return key;
}

ProcessValues values_of(const executor::RunContext& context) {
  const auto command = context.config.find("command");
  const bool prints_json = command != context.config.end() && command->second == kPrintJsonCommand;
  return {
      context.node_name,
      key_of(context),
      prints_json,
      prints_json ? json_value_name(context.job_name) : context.job_name + "_" + context.node_name,
      std::to_string(context.group) + "/" + context.node_name + "/" +
          std::to_string(context.attempt),
      context.pipeline != nullptr ? context.pipeline->values : model::Values()};
}

executor::RunResult result_of(const ProcessValues& values, bool success) {
  executor::RunResult result{success, {}, {}};
  if (!success) result.exit_code = values.failure_code;
  if (values.prints_json) result.output = R"({"id": ")" + values.value + R"("})";
  return result;
}

std::string run_name(const RunKey& key) {
  return "attempt " + std::to_string(key.attempt) + " of run " + std::to_string(key.group);
}

Duration any_run_time(Random& random) {
  const std::uint64_t kind = random.below(100);
  if (kind < 70) return any_duration(random, milliseconds(2), milliseconds(300));
  if (kind < 97) return any_duration(random, milliseconds(300), seconds(6));
  return any_duration(random, seconds(6), seconds(90));
}

}  // namespace

// Writes what has gathered in one go, as the journal's thread does. What is written is synced, and
// is answered, some time later.
class SimMachine::SimJournal final : public node::Journal {
 public:
  SimJournal(SimMachine& machine, Post post)
      : machine_(machine), post_(std::move(post)), rewritten_(machine.journal_.size()) {}

  void append(const journal::Record& record, bool durable, Written written) override {
    put({record, nullptr, durable, std::move(written)});
  }
  void rewrite(std::function<std::vector<journal::Record>()> make) override {
    is_rewrite_queued_ = true;
    put({{}, std::move(make), true, nullptr});
  }
  bool is_bloated() const override {
    return !is_rewrite_queued_ && size_bytes() > std::max(kBloatedRecords, 2 * rewritten_);
  }
  std::uint64_t size_bytes() const override { return machine_.journal_.size(); }  // One a record.

 private:
  struct Item {
    journal::Record record;
    std::function<std::vector<journal::Record>()> replacement;
    bool durable = false;
    Written written;
  };

  void put(Item item) {
    waiting_.push_back(std::move(item));
    if (!std::exchange(is_busy_, true)) soon([this] { write(); });
  }
  void soon(Task task) {
    machine_.after(any_duration(machine_.random_, Duration(0), machine_.latency_), std::move(task));
  }
  void write() {
    written_ = std::exchange(waiting_, {});
    for (Item& item : written_) {
      if (item.replacement) {
        machine_.journal_ = item.replacement();
        rewritten_ = machine_.synced_ = machine_.journal_.size();
        is_rewrite_queued_ = false;
      } else {
        machine_.journal_.push_back(std::move(item.record));
      }
    }
    machine_.step();
    soon([this] { answer(); });
  }
  void answer() {
    for (Item& item : std::exchange(written_, {})) {
      if (item.durable) machine_.synced_ = machine_.journal_.size();
      if (item.written) post_([written = std::move(item.written)] { written({}); });
    }
    is_busy_ = !waiting_.empty();
    if (is_busy_) write();
  }

  SimMachine& machine_;
  const Post post_;
  std::vector<Item> waiting_;
  std::vector<Item> written_;
  std::size_t rewritten_;
  bool is_busy_ = false;
  bool is_rewrite_queued_ = false;
};

class SimMachine::Handle final : public executor::Run {
 public:
  Handle(SimMachine& machine, const RunKey& key)
      : machine_(machine), key_(key), life_(machine.life_) {}
  ~Handle() override {
    const auto process = machine_.processes_.find(key_);
    if (life_ == machine_.life_ && process != machine_.processes_.end())
      process->second.is_collected = true;
  }
  void cancel(std::string_view) override { machine_.cancel(key_); }

 private:
  SimMachine& machine_;
  const RunKey key_;
  const std::uint64_t life_;
};

// ---- Troubles

// The parent of all runs may still start what it was asked for, before the next program begins.
void SimMachine::kill_program() {
  ++life_;
  listeners_.clear();
  is_starting_ = false;
  for (const Start& start : std::exchange(to_start_, {})) {
    if (random_.below(2) == 0) spawn(start);
  }
}

void SimMachine::lose_power() {
  for (const auto& [key, process] : processes_) {
    if (workload != nullptr && process.boot == boot_ && !process.has_succeeded.has_value())
      workload->on_end(process.number, std::nullopt);
  }
  ++boot_;
  synced_ += random_.below(journal_.size() - synced_ + 1);
  journal_.resize(synced_);
  std::erase_if(spooled_, [this](const RunKey&) { return random_.below(2) == 0; });
}

void SimMachine::lose_disk() {
  journal_.clear();
  synced_ = 0;
  spooled_.clear();
}

void SimMachine::set_speed(Duration pace, Duration latency) {
  pace_ = pace;
  latency_ = latency;
}

void SimMachine::after(Duration delay, Task task) {
  time_.after(delay, [this, life = life_, task = std::move(task)] {
    if (life == life_) task();
  });
}

void SimMachine::step() {
  if (at_step_ && random_.below(4) == 0)
    after(any_duration(random_, Duration(0), kUsualLatency), std::exchange(at_step_, nullptr));
}

// ---- What must hold

void SimMachine::check_result(const RunKey& key, const model::Execution& result,
                              std::uint64_t boot) const {
  if (result.lost) {
    // With a workload, a recovery can send an attempt again whose record the node has deleted.
    if (boot == boot_ && workload == nullptr)
      fail_simulation(run_name(key) +
                      " is lost on a machine that never went down: " + result.output);
    return;
  }
  const auto process = processes_.find(key);
  const std::optional<bool> truth =
      process == processes_.end() ? false : process->second.has_succeeded;
  if (truth != result.success) {
    fail_simulation(run_name(key) + " has not ended as its node says: " +
                    (result.success ? "a success" : "a failure, " + result.output));
  }
}

bool SimMachine::is_idle() const {
  // The node removes no file for a result that holds its output.
  const auto has_file = [this](const RunKey& key) {
    return !processes_.at(key).values.prints_json;
  };
  if (std::ranges::any_of(spooled_, has_file)) return false;
  return std::ranges::none_of(processes_, [this](const auto& entry) {
    return entry.second.boot == boot_ && !entry.second.has_succeeded.has_value();
  });
}

// ---- Disk

Result<std::unique_ptr<node::Journal>> SimMachine::open_journal(Post post,
                                                                const node::Journal::Keep& keep,
                                                                node::Journal::OnStall) {
  journal_ = keep(journal_);
  synced_ = journal_.size();
  return std::make_unique<SimJournal>(*this, std::move(post));
}

// Below a device, where there is no file: who looks for what a run has written finds nothing.
Path SimMachine::spool_path(const RunKey& key) const {
  return "/dev/null/" + std::to_string(key.uid);
}

std::optional<process::ProcessId> SimMachine::find_process(const RunKey& key) const {
  const Process* process = find(key);
  return process == nullptr ? std::nullopt : std::optional(process->id);
}

std::optional<node::Disk::Collected> SimMachine::collect(const RunKey&, executor::RunResult result,
                                                         bool) const {
  return Collected{{std::move(result.error)}};
}

Result<std::string> SimMachine::read_values(const RunKey& key) const {
  const auto process = processes_.find(key);
  if (process == processes_.end() || process->second.values.prints_json) return std::string();
  return process->second.values.name + "=" + process->second.values.value + "\n";
}

void SimMachine::remove(const RunKey& key, Remains) {
  after(any_duration(random_, Duration(0), kUsualLatency), [this, key] { spooled_.erase(key); });
}

void SimMachine::remove_all_but(const std::set<RunKey>& keys) {
  std::erase_if(spooled_, [&keys](const RunKey& key) { return !keys.contains(key); });
}

// ---- Processes

std::unique_ptr<executor::Run> SimMachine::start(executor::RunContext context,
                                                 executor::Events events) {
  const RunKey key = key_of(context);
  listeners_[key] = std::move(events);
  to_start_.push_back({key, context, values_of(context)});
  start_next();
  return std::make_unique<Handle>(*this, key);
}

void SimMachine::start_next() {
  if (to_start_.empty() || std::exchange(is_starting_, true)) return;
  after(pace_, [this] {
    is_starting_ = false;
    if (to_start_.empty()) return;
    const Start start = to_start_.front();
    to_start_.pop_front();
    spawn(start);
    step();
    listeners_.at(start.key).started({processes_.at(start.key).id});
    start_next();
  });
}

void SimMachine::spawn(const Start& start) {
  const process::ProcessId id{static_cast<pid_t>(processes_.size() + 1), 1};
  if (!processes_.emplace(start.key, Process{id, boot_, start.values}).second)
    fail_simulation(run_name(start.key) + " gets a second process on its node");
  spooled_.insert(start.key);
  on_process(start.key, start.context.fence);
  on_values(start.values);
  const RunKey key = start.key;
  if (workload == nullptr) {
    time_.after(any_run_time(random_), [this, key] { end(key, happens(random_, 850)); });
    return;
  }
  Process& process = processes_.at(key);
  const Workload::Fate fate = workload->on_start(start.context, &process.values);
  process.number = fate.number;
  time_.after(fate.length, [this, key, fate] { end(key, fate.succeeds); });
}

std::unique_ptr<executor::Run> SimMachine::adopt(executor::RunContext context,
                                                 const executor::Handle&, executor::Events events) {
  const RunKey key = key_of(context);
  listeners_[key] = std::move(events);
  const Process* process = find(key);
  if (process == nullptr || process->is_collected) {
    tell_end(key, node::lost_result(executor::kLostText));
  } else if (process->has_succeeded) {
    tell_end(key, result_of(process->values, *process->has_succeeded));
  }
  return std::make_unique<Handle>(*this, key);
}

void SimMachine::cancel(const RunKey& key) {
  if (std::erase_if(to_start_, [&key](const Start& start) { return start.key == key; }) > 0)
    return tell_end(key, {false, "canceled", {}});
  time_.after(any_duration(random_, Duration(0), seconds(1)), [this, key] { end(key, false); });
}

void SimMachine::end(const RunKey& key, bool success) {
  if (find(key) == nullptr || processes_.at(key).has_succeeded.has_value()) return;
  processes_.at(key).has_succeeded = success;
  if (workload != nullptr) workload->on_end(processes_.at(key).number, success);
  step();
  tell_end(key, result_of(processes_.at(key).values, success));
}

void SimMachine::tell_end(const RunKey& key, executor::RunResult result) {
  const auto listener = listeners_.extract(key);
  if (listener.empty()) return;
  after(any_duration(random_, Duration(0), kUsualLatency),
        [finished = listener.mapped().finished, result = std::move(result)] { finished(result); });
}

const SimMachine::Process* SimMachine::find(const RunKey& key) const {
  const auto process = processes_.find(key);
  return process != processes_.end() && process->second.boot == boot_ ? &process->second : nullptr;
}

}  // namespace dkron::sim
