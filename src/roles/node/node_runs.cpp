#include "roles/node/node_runs.h"

#include <algorithm>

#include "domain/model/run_limit.h"
#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"
#include "lib/process/masker.h"
#include "roles/node/collection.h"
#include "roles/node/records.h"
#include "roles/node/run_context.h"

namespace dkron::node {

NodeRuns::NodeRuns(Environment environment, Callbacks callbacks)
    : env_(std::move(environment)), callbacks_(std::move(callbacks)), boot_(env_.disk->boot()) {}
NodeRuns::~NodeRuns() {
  *self_ = nullptr;
}

Result<std::unique_ptr<NodeRuns>> NodeRuns::open(Environment environment, Callbacks callbacks) {
  std::unique_ptr<NodeRuns> runs(new NodeRuns(std::move(environment), std::move(callbacks)));
  std::vector<journal::Record> kept;
  auto journal = runs->env_.disk->open_journal(
      runs->env_.loop.poster(),
      [&kept, id = &runs->journal_id_,
       &random = runs->env_.random](const std::vector<journal::Record>& records) {
        *id = id_of(records, random);
        kept = keep_open(records);
        kept.insert(kept.begin(), header_record(*id));
        return kept;
      },
      [self = runs->self_](bool stalled) {
        if (*self != nullptr && (*self)->callbacks_.on_stall) (*self)->callbacks_.on_stall(stalled);
      });
  if (!journal) return fail(journal.error());
  runs->journal_ = std::move(*journal);
  runs->announce_timer_ = runs->env_.loop.make_timer();
  runs->collect_timer_ = runs->env_.loop.make_timer();
  runs->take_up(kept);
  return runs;
}

void NodeRuns::resume() {
  resumed_ = true;
  redeliver();
}

NodeRuns::Known NodeRuns::start(RunOrder order) {
  const RunKey key = order.key;
  if (ended_.all().count(key) != 0) return Known::Ended;
  auto [entry, added] = runs_.try_emplace(key);
  if (!added) {
    // Known: its result comes, or comes again.
    if (entry->second.phase == Phase::Finished && entry->second.delivered) {
      entry->second.delivered = false;
      --collecting_;
      to_collect_.push_back(key);
      collect_next();
    }
    return Known::Open;
  }
  Run& run = entry->second;
  run.order = std::move(order);
  const bool has_started = never_began_.erase(key) == 0 && !run.order.started_at.is_zero();
  run.started_at = has_started ? run.order.started_at : env_.clock.wall();
  const bool is_for_other_journal = run.order.journal != 0 && run.order.journal != journal_id_;
  if (is_for_other_journal || has_started) {
    settle(key, run, lost_result(is_for_other_journal ? kJournalLost : kJournalReverted));
    collect_next();
    return Known::New;
  }
  ++waiting_;
  run.never_started = true;
  freezes_.start();
  watch_time(key, &run);
  journal_->append(describe_start(run), true, when_written(&NodeRuns::on_journalled, key));
  return Known::New;
}

Journal::Written NodeRuns::when_written(void (NodeRuns::*step)(const RunKey&), const RunKey& key) {
  return [self = self_, step, key](const Result<void>& written) {
    if (*self != nullptr && written) ((*self)->*step)(key);
  };
}

void NodeRuns::watch_time(const RunKey& key, Run* run) {
  const Duration length = run->order.max_run_time;
  if (length <= Duration(0)) return;
  const Duration passed = env_.clock.wall() - run->started_at;
  run->limit_timer = env_.loop.make_timer();
  run->limit_timer->start(
      std::clamp<Duration>(length - passed, Duration(0), length) + env_.limit_grace,
      [this, key, run, length] {
        if (run->phase == Phase::Collecting || run->phase == Phase::Finished) return;
        run->canceled_by = model::name_run_limit(length);
        cancel(key, run->canceled_by);
      });
}

journal::Record NodeRuns::describe_start(const Run& run) const {
  const executor::Executor* executor = env_.executors.get(run.order.executor);
  const bool is_known = executor != nullptr;
  return starting_record(run.order,
                         is_known ? executor->config_to_keep(run.order.config) : executor::Config(),
                         run.started_at, boot_);
}

void NodeRuns::on_journalled(const RunKey& key) {
  const auto found = runs_.find(key);
  if (found == runs_.end()) return;
  const executor::Descriptor* descriptor = env_.executors.find(found->second.order.executor);
  if (!found->second.order.is_confined || descriptor == nullptr) return on_files_checked(key, {});
  const bool is_posted = run_on_worker(
      env_.workers, env_.loop,
      [credentials = env_.credentials,
       files = executor::named_files(*descriptor, context_of(found->second).config)] {
        return check_confined_files(credentials, files);
      },
      [self = self_, key](const Result<void>& allowed) {
        if (*self != nullptr) (*self)->on_files_checked(key, allowed);
      });
  if (!is_posted)
    on_files_checked(key, fail(ErrorCode::Overloaded, "the node is too busy to check its files"));
}

void NodeRuns::on_files_checked(const RunKey& key, const Result<void>& allowed) {
  const auto found = runs_.find(key);
  if (found == runs_.end()) return;
  if (!allowed && found->second.phase == Phase::Journaling) {
    found->second.started_at = next_start();
    return finish(key, {false, "not started: " + allowed.error().message, {}});
  }
  lane_of(found->second).waiting.push_back(key);
  launch_next();
}

NodeRuns::Lane& NodeRuns::lane_of(const Run& run) {
  if (const auto known = lanes_.find(run.order.executor); known != lanes_.end())
    return known->second;
  const executor::Descriptor* descriptor = env_.executors.find(run.order.executor);
  if (descriptor == nullptr) return lanes_[std::string()];
  Lane& lane = lanes_[descriptor->name];
  lane.returns_output = descriptor->capabilities.returns_output;
  return lane;
}

void NodeRuns::launch_next() {
  if (std::exchange(is_launching_, true)) return;  // From a run that ended inside launch().
  for (auto& [executor, lane] : lanes_) launch_next(lane);
  is_launching_ = false;
}

void NodeRuns::launch_next(Lane& lane) {
  const std::size_t limit = lane.returns_output ? kQuickStartsAtOnce : kStartsAtOnce;
  while (lane.starting < limit && !lane.waiting.empty()) {
    const RunKey key = lane.waiting.front();
    lane.waiting.pop_front();
    const auto found = runs_.find(key);
    if (found == runs_.end() || found->second.phase != Phase::Journaling) continue;
    Run& run = found->second;
    run.is_in_lane = true;
    ++lane.starting;
    if (!lane.returns_output) {
      launch(key);
      continue;
    }
    // Only now, because a crash after this record loses the run.
    run.is_start_recorded = true;
    journal_->append(process_record(key, {}, boot_, run.started_at), false,
                     when_written(&NodeRuns::launch, key));
  }
}

void NodeRuns::launch(const RunKey& key) {
  const auto found = runs_.find(key);
  if (found == runs_.end() || found->second.phase != Phase::Journaling) return;
  Run& run = found->second;
  run.phase = Phase::Starting;
  run.started_at = next_start();
  if (run.order.executor.empty()) {
    finish(key, {false, "grpc_agent: No executor defined, nothing to do", {}});
    return;
  }
  if (const std::string refusal = refusal_of(run.order); !refusal.empty())
    return finish(key, {false, "not started: " + refusal, {}});
  executor::Executor* executor = env_.executors.get(run.order.executor);
  if (executor == nullptr) {
    log::error("grpc_agent: Specified executor is not present", {{"executor", run.order.executor}});
    finish(key,
           {false, "grpc_agent: Specified executor is not present: " + run.order.executor, {}});
    return;
  }
  executor::Events events;
  events.started = [this, key](const executor::Handle& work) { on_began(key, work); };
  events.finished = [this, key](executor::RunResult result) { finish(key, std::move(result)); };
  if (!run.is_start_recorded) run.spare = env_.disk->take_spare();
  run.never_started = false;
  run.handle = executor->start(context_of(run), std::move(events));
  if (to_announce_.empty()) {
    announce_timer_->start(kAnnounceAfter, [this] { announce_long_runs(); });
  }
  to_announce_.emplace_back(env_.clock.steady() + kAnnounceAfter, key);
}

std::string NodeRuns::refusal_of(const RunOrder& order) {
  if (freezes_.was_frozen_at(order.start_by))
    return "node " + env_.node_name + " was frozen, or its clock jumped, past the start deadline";
  if (!env_.executors.is_allowed(order.executor)) {
    return "node " + env_.node_name + " does not allow the " + order.executor +
           " executor; see its executors-allow setting";
  }
  return order.secrets ? "" : order.secrets.error().message;
}

executor::RunContext NodeRuns::context_of(const Run& run) const {
  executor::RunContext context = make_run_context(run.order);
  context.execution_id = model::Execution::make_id(run.started_at, env_.node_name);
  context.node_name = env_.node_name;
  context.started_at = run.started_at;
  context.make_spool_path = [disk = env_.disk, key = run.order.key] {
    return disk->spool_path(key);
  };
  if (!run.is_start_recorded) context.spool_path = context.make_spool_path();
  context.spare_path = run.spare;
  return context;
}

// Taken before the spawn, so that id and environment are fixed; never twice the same.
Instant NodeRuns::next_start() {
  return last_started_at_ = std::max(env_.clock.wall(), last_started_at_ + nanoseconds(1));
}

void NodeRuns::on_began(const RunKey& key, const executor::Handle& work) {
  const auto found = runs_.find(key);
  if (found == runs_.end() || found->second.phase != Phase::Starting) return;
  Run& run = found->second;
  leave_start(&run);
  run.phase = Phase::Running;
  if (!work.is_empty()) {
    run.work = work;
    journal_->append(process_record(key, work, boot_, run.started_at), false, nullptr);
  }
  if (callbacks_.on_began) callbacks_.on_began(key, describe(key, run));
  launch_next();
}

// The run's work has begun, or will never begin.
void NodeRuns::leave_start(Run* run) {
  if (run->phase != Phase::Journaling && run->phase != Phase::Starting) return;
  --waiting_;
  leave_lane(run);
}

void NodeRuns::leave_lane(Run* run) {
  if (std::exchange(run->is_in_lane, false)) --lane_of(*run).starting;
}

// The end of a run that an executor of this process had.
void NodeRuns::finish(const RunKey& key, executor::RunResult result) {
  const auto found = runs_.find(key);
  DK_ASSERT(found != runs_.end());
  Run& run = found->second;
  DK_ASSERT(run.phase != Phase::Collecting && run.phase != Phase::Finished);
  leave_start(&run);
  settle(key, run, std::move(result));
  collect_next();
  launch_next();
}

void NodeRuns::settle(const RunKey& key, Run& run, executor::RunResult result) {
  run.phase = Phase::Collecting;
  ++unrecorded_;
  run.finished_at = std::max(result.finished_at.value_or(env_.clock.wall()), run.started_at);
  run.ended_at = env_.clock.steady();
  if (!run.order.outputs.empty() && run.order.secrets) run.secrets = run.order.secrets->all();
  run.order.has_secrets |= !run.secrets.empty();
  // Errors quote settings, and are journalled and logged.
  if (const auto secrets = std::exchange(run.order.secrets, executor::SecretValues());
      secrets && !(result.error.empty() && result.trailer.empty())) {
    const std::vector<std::string> patterns = process::mask_patterns(secrets->all());
    result.error = process::mask_text(patterns, result.error);
    result.trailer = process::mask_text(patterns, result.trailer);
  }
  run.result = std::move(result);
  // The handle, which is on the stack of this call, goes when the end is written down. Work with a
  // token is then removed, so its result must survive a power failure.
  const bool must_sync = !run.work.token.empty();
  journal_->append(
      describe_end(run), must_sync,
      [handle = std::shared_ptr<executor::Run>(std::move(run.handle))](const auto&) {});
  to_collect_.push_back(key);
}

// Reads outputs on the worker threads, a bounded number at a time. Those that go on wait outside of
// that number.
void NodeRuns::collect_next() {
  if (!resumed_) return;
  while (!to_collect_.empty() && collecting_ < kShortResultsInMemory) {
    const RunKey key = to_collect_.front();
    const auto found = runs_.find(key);
    const bool is_due = found != runs_.end() && !found->second.delivered;
    if (is_due && !found->second.result.output && collecting_ >= kResultsInMemory) return;
    if (is_due && !post_collection(key, found->second)) {
      collect_timer_->start(kCollectRetry, [this] { collect_next(); });
      return;
    }
    to_collect_.pop_front();
    if (!is_due) continue;
    found->second.phase = Phase::Finished;
    found->second.delivered = true;
    ++collecting_;
  }
}

bool NodeRuns::post_collection(const RunKey& key, const Run& run) {
  const auto make_completion = [self = self_, key](std::optional<Disk::Collected> collected) {
    return [self, key, collected = std::move(collected)]() mutable {
      if (*self == nullptr) return;
      collected ? (*self)->on_collected(key, std::move(*collected)) : (*self)->await_output(key);
    };
  };
  if (run.result.output && run.order.outputs.empty()) {
    env_.loop.post(make_completion(Disk::Collected{collect_output({}, run.result)}));
    return true;
  }
  const bool may_wait = env_.clock.steady() - run.ended_at < kOutputGrace;
  Collection collection{key, run.result, run.order.has_children(), run.order.outputs, run.secrets};
  collection.has_lost_secrets = run.order.has_secrets && run.secrets.empty();
  return env_.workers.try_post(
      [make_completion, may_wait, disk = env_.disk, collection = std::move(collection),
       post = env_.loop.poster()] { post(make_completion(collection.read(*disk, may_wait))); });
}

void NodeRuns::await_output(const RunKey& key) {
  const auto found = runs_.find(key);
  if (found == runs_.end() || found->second.phase != Phase::Finished) return;
  Run& run = found->second;
  run.phase = Phase::Collecting;
  if (std::exchange(run.delivered, false)) --collecting_;
  const Duration waited = env_.clock.steady() - run.ended_at;
  const Duration left = std::max(kOutputGrace - waited, Duration(0));
  run.output_timer = env_.loop.make_timer();
  run.output_timer->start(std::min(std::clamp(waited / 4, kOutputPauseMin, kOutputPauseMax), left),
                          [this, key] {
                            to_collect_.push_back(key);
                            collect_next();
                          });
  collect_next();
}

void NodeRuns::on_collected(const RunKey& key, Disk::Collected collected) {
  const auto found = runs_.find(key);
  if (found == runs_.end()) return;
  Run& run = found->second;
  run.is_closed = collected.is_closed;
  run.is_cut = collected.output.truncated;
  if (!collected.values) {
    run.result.success = false;
    run.result.error = collected.values.error().message;
  } else if (!collected.values->empty()) {
    run.values = std::make_shared<const model::Values>(std::move(*collected.values));
  }
  model::Execution execution = describe(key, run);
  execution.output = std::move(collected.output.text);
  execution.output_bytes = collected.output.total_bytes;
  execution.output_truncated = collected.output.truncated;
  callbacks_.on_finished(key, std::move(execution));
}

void NodeRuns::acknowledge(const RunKey& key) {
  const auto found = runs_.find(key);
  if (found == runs_.end() || found->second.phase != Phase::Finished) return;
  if (found->second.delivered) --collecting_;
  Run& run = found->second;
  const bool has_file = !run.result.output;
  Disk::Remains remains{std::move(run.spare), run.is_closed, run.is_taken_up};
  if (run.is_cut) remains.note = note_of(run.result);
  remains.may_have_values = run.order.has_children();
  remains.may_have_streams = !run.order.outputs.empty();
  EndedRun ended{checksum64(run.order.job_name),
                 run.order.scheduled_at,
                 run.started_at,
                 run.finished_at,
                 run.result.exit_code,
                 run.result.success,
                 run.result.lost,
                 run.result.timed_out,
                 run.order.origin,
                 run.was_canceled || !run.canceled_by.empty(),
                 run.values,
                 run.result.http_status};
  runs_.erase(found);
  --unrecorded_;
  journal_->append(ended_record(key, ended), false, nullptr);
  ended_.add(key, std::move(ended));
  if (has_file) env_.disk->remove(key, std::move(remains));
  compact_journal();
  collect_next();
}

void NodeRuns::redeliver() {
  if (!resumed_) return;
  to_collect_.clear();
  collecting_ = 0;
  for (const RunKey& key : sorted_keys()) {
    Run& run = runs_.at(key);
    if (run.phase != Phase::Finished && run.phase != Phase::Collecting) continue;
    run.delivered = false;
    to_collect_.push_back(key);
  }
  collect_next();
}

void NodeRuns::tell_end(const RunKey& key, const std::string& job_name) {
  auto execution = ended_.find_result(key);
  if (!execution) return;
  execution->job_name = job_name;
  execution->node_name = env_.node_name;
  execution->output = kOutputGoneText;
  if (execution->finished_at.is_zero()) {
    execution->finished_at = env_.clock.wall();
    execution->output = kBarredText;
    execution->never_started = true;
  }
  callbacks_.on_finished(key, std::move(*execution));
}

std::vector<RunKey> NodeRuns::sorted_keys() const {
  std::vector<RunKey> keys;
  keys.reserve(runs_.size());
  for (const auto& [key, run] : runs_) keys.push_back(key);
  std::ranges::sort(keys);
  return keys;
}

void NodeRuns::compact_journal() {
  if (!journal_->is_bloated()) return;
  std::vector<journal::Record> open;
  for (const auto& [key, run] : runs_) {
    open.push_back(describe_start(run));
    if (!run.work.is_empty() || run.is_start_recorded)
      open.push_back(process_record(key, run.work, boot_, run.started_at));
    if (run.phase != Phase::Collecting && run.phase != Phase::Finished) continue;
    open.push_back(describe_end(run));
  }
  std::vector<std::pair<RunKey, EndedRun>> ended;
  ended.reserve(ended_.oldest_first().size());
  for (const RunKey& key : ended_.oldest_first()) ended.emplace_back(key, ended_.all().at(key));
  journal_->rewrite([id = journal_id_, ended = std::move(ended), open = std::move(open)] {
    std::vector<journal::Record> records;
    records.reserve(1 + ended.size() + open.size());
    records.push_back(header_record(id));
    for (const auto& [key, run] : ended) records.push_back(ended_record(key, run));
    records.insert(records.end(), open.begin(), open.end());
    return records;
  });
}

void NodeRuns::announce_long_runs() {
  const Duration now = env_.clock.steady();
  while (!to_announce_.empty() && to_announce_.front().first <= now) {
    const auto found = runs_.find(to_announce_.front().second);
    to_announce_.pop_front();
    if (found == runs_.end() || !is_seen(found->second)) continue;
    leave_lane(&found->second);
    callbacks_.on_started(found->first, found->second.started_at);
  }
  launch_next();
  if (to_announce_.empty()) return;
  announce_timer_->start(to_announce_.front().first - now, [this] { announce_long_runs(); });
}

NodeRuns::Canceled NodeRuns::cancel(const RunKey& key, std::string_view reason) {
  const auto found = runs_.find(key);
  if (found == runs_.end()) {
    if (ended_.all().count(key) != 0) return Canceled::IsOver;
    journal_->append(ended_record(key, {}), false, nullptr);
    ended_.add(key, {});
    return Canceled::NeverBegins;
  }
  Run& run = found->second;
  run.was_canceled |= reason.starts_with(kCanceledByPrefix);
  switch (run.phase) {
    case Phase::Journaling:
      // It may wait for the journal without end.
      run.started_at = next_start();
      finish(key, {false, "canceled: " + std::string(reason), {}});
      return Canceled::NeverBegins;
    case Phase::Starting:
    case Phase::Running: run.handle->cancel(reason); return Canceled::Ends;
    case Phase::Collecting:
    case Phase::Finished: return Canceled::IsOver;
  }
  return Canceled::IsOver;
}

std::size_t NodeRuns::active() const {
  return static_cast<std::size_t>(std::count_if(runs_.begin(), runs_.end(), [](const auto& entry) {
    return entry.second.phase != Phase::Finished;
  }));
}

bool NodeRuns::is_under_way(const Run& run) {
  return run.phase == Phase::Running || run.phase == Phase::Starting;
}

bool NodeRuns::is_seen(const Run& run) {
  return is_under_way(run) || (run.phase == Phase::Collecting && run.output_timer != nullptr);
}

std::vector<model::Execution> NodeRuns::running() const {
  std::vector<model::Execution> running;
  for (const RunKey& key : sorted_keys()) {
    const Run& run = runs_.at(key);
    if (!is_seen(run)) continue;
    running.push_back(describe(key, run));
    running.back().finished_at = {};
  }
  return running;
}

std::vector<RunProcess> NodeRuns::processes() const {
  std::vector<RunProcess> processes;
  for (const RunKey& key : sorted_keys()) {
    const Run& run = runs_.at(key);
    if (run.phase == Phase::Running && run.work.process.pid != 0)
      processes.push_back({run.order.job_name, run.work.process.pid, run.started_at});
  }
  return processes;
}

std::vector<RunKey> NodeRuns::under_way() const {
  std::vector<RunKey> keys;
  for (const RunKey& key : sorted_keys()) {
    const Run& run = runs_.at(key);
    if (is_under_way(run)) keys.push_back(key);
  }
  return keys;
}

std::vector<model::KnownRun> NodeRuns::list_known(Instant since) const {
  std::vector<model::KnownRun> known;
  for (const auto& [key, run] : runs_)
    known.push_back(
        {key, checksum64(run.order.job_name), run.order.scheduled_at, run.order.origin});
  // A group is numbered by the time of its launch.
  for (const auto& [key, run] : ended_.all()) {
    if (!run.finished_at.is_zero() &&
        std::max(run.finished_at, Instant::from_unix_nanos(key.group)) > since)
      known.push_back({key, run.job, run.scheduled_at, run.origin, run.started_at, run.finished_at,
                       run.exit_code, run.success, run.lost, run.values != nullptr,
                       run.http_status});
  }
  std::ranges::sort(known, {}, &model::KnownRun::key);
  return known;
}

std::optional<model::Execution> NodeRuns::find_running(const RunKey& key) const {
  const auto found = runs_.find(key);
  if (found == runs_.end() || !is_under_way(found->second)) return std::nullopt;
  return describe(key, found->second);
}

const std::string* NodeRuns::find_returned_output(const RunKey& key) const {
  const auto found = runs_.find(key);
  if (found == runs_.end() || !found->second.result.output) return nullptr;
  return &*found->second.result.output;
}

model::Execution NodeRuns::describe(const RunKey& key, const Run& run) const {
  model::Execution execution;
  execution.job_name = run.order.job_name;
  execution.started_at = run.started_at;
  execution.finished_at = run.finished_at;
  execution.success = run.result.success;
  execution.exit_code = run.result.exit_code;
  execution.timed_out = run.result.timed_out;
  execution.http_status = run.result.http_status;
  execution.retry_after = run.result.retry_after;
  if (run.values) execution.values = *run.values;
  execution.lost = run.result.lost;
  execution.never_started = run.never_started;
  execution.canceled_by = run.canceled_by;
  execution.node_name = env_.node_name;
  execution.group = key.group;
  execution.attempt = key.attempt;
  execution.scheduled_at = run.order.scheduled_at;
  return execution;
}

}  // namespace dkron::node
