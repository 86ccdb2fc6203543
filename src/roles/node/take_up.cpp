// What an earlier process of this node has left behind: the journal's records, and runs under way.
#include "lib/base/log.h"
#include "roles/node/node_runs.h"
#include "roles/node/records.h"

namespace dkron::node {

// What is not over, and the newest ended keys, so that an order that arrives late is still
// recognised.
std::vector<journal::Record> NodeRuns::keep_open(const std::vector<journal::Record>& records) {
  std::set<RunKey> ended;
  for (const journal::Record& record : records) {
    if (record.kind_case() == journal::Record::kEnded) ended.insert(key_of(record));
  }
  std::vector<journal::Record> kept;
  std::size_t spare = ended.size() > EndedRuns::kLimit ? ended.size() - EndedRuns::kLimit : 0;
  for (const journal::Record& record : records) {
    if (record.has_header()) continue;
    if (record.kind_case() == journal::Record::kEnded) {
      if (spare > 0) {
        --spare;
      } else {
        kept.push_back(record);
      }
    } else if (ended.count(key_of(record)) == 0) {
      kept.push_back(record);
    }
  }
  return kept;
}

void NodeRuns::take_up(const std::vector<journal::Record>& records) {
  for (const journal::Record& record : records) take_up(record);
  settle_taken_up();
  std::set<RunKey> known;
  for (const auto& [key, run] : runs_) known.insert(key);
  env_.disk->remove_all_but(known);
}

void NodeRuns::take_up(const journal::Record& record) {
  const RunKey key = key_of(record);
  switch (record.kind_case()) {
    case journal::Record::kStarting: {
      Run& run = runs_[key];
      run.phase = Phase::Starting;
      run.order.key = key;
      run.order.job_name = record.starting().job_name();
      run.order.fence = record.starting().fence();
      run.order.origin = model::get_origin(record.starting());
      run.order.scheduled_at = to_instant(record.starting().scheduled_at_ns());
      run.order.executor = record.starting().executor();
      run.order.config = {record.starting().config().begin(), record.starting().config().end()};
      run.order.max_run_time = Duration(record.starting().max_run_time_ns());
      run.order.outputs = {record.starting().outputs().begin(), record.starting().outputs().end()};
      run.order.has_secrets = record.starting().has_secrets();
      if (record.starting().has_children())
        run.order.pipeline = std::make_shared<model::PipelineContext>(model::PipelineContext{true});
      run.file_tells_start = record.starting().boot() == boot_ && boot_ != 0;
      run.started_at = Instant::from_unix_nanos(record.starting().started_at_ns());
      last_started_at_ = std::max(last_started_at_, run.started_at);
      break;
    }
    case journal::Record::kProcess: {
      const auto found = runs_.find(key);
      if (found == runs_.end()) break;
      found->second.phase = Phase::Running;
      found->second.started_at = Instant::from_unix_nanos(record.process().started_at_ns());
      found->second.work.token = record.process().token();
      // Of an earlier boot the number says nothing any more.
      if (record.process().boot() == boot_ && boot_ != 0) {
        found->second.work.process = {record.process().pid(), record.process().start_time_ticks()};
      }
      break;
    }
    case journal::Record::kFinished: {
      const auto found = runs_.find(key);
      if (found == runs_.end()) break;
      Run& run = found->second;
      run.phase = Phase::Collecting;
      ++unrecorded_;
      run.started_at = Instant::from_unix_nanos(record.finished().started_at_ns());
      run.finished_at = Instant::from_unix_nanos(record.finished().finished_at_ns());
      run.result = {record.finished().success(), record.finished().error(),
                    record.finished().trailer(), record.finished().lost()};
      if (record.finished().has_exit_code()) run.result.exit_code = record.finished().exit_code();
      run.result.timed_out = record.finished().timed_out();
      run.result.http_status = record.finished().http_status();
      run.result.retry_after = Duration(record.finished().retry_after_ns());
      if (record.finished().has_output()) run.result.output = record.finished().output();
      run.canceled_by = record.finished().canceled_by();
      run.never_started = record.finished().never_started();
      break;
    }
    case journal::Record::kEnded: ended_.add(key, to_ended(record.ended())); break;
    case journal::Record::kHeader:
    case journal::Record::KIND_NOT_SET: break;
  }
}

journal::Record NodeRuns::describe_end(const Run& run) {
  journal::Record record =
      finished_record(run.order.key, run.started_at, run.finished_at, run.result, run.canceled_by);
  record.mutable_finished()->set_never_started(run.never_started);
  return record;
}

bool NodeRuns::may_have_started(const RunKey& key) const {
  if (const auto run = runs_.find(key); run != runs_.end()) return !run->second.never_started;
  const auto ended = ended_.all().find(key);
  return ended != ended_.all().end() && !ended->second.finished_at.is_zero();
}

// Decides what became of the runs that were under way when the process ended.
void NodeRuns::settle_taken_up() {
  settle_uncertain_starts();
  for (const RunKey& key : sorted_keys()) settle_taken_up(key, runs_.at(key));
}

void NodeRuns::settle_uncertain_starts() {
  for (auto entry = runs_.begin(); entry != runs_.end();) {
    auto& [key, run] = *entry;
    const bool never_began =
        run.phase == Phase::Starting && run.file_tells_start && !env_.disk->may_have_output(key);
    if (never_began) {
      never_began_.insert(key);
      entry = runs_.erase(entry);
      continue;
    }
    if (run.phase == Phase::Starting) {
      if (const auto process = env_.disk->find_process(key)) {
        run.phase = Phase::Running;
        run.work.process = *process;
        journal_->append(process_record(key, run.work, boot_, run.started_at), false, nullptr);
      }
    }
    ++entry;
  }
}

void NodeRuns::settle_taken_up(const RunKey& key, Run& run) {
  run.is_taken_up = true;
  if (run.phase == Phase::Collecting) {
    run.ended_at = env_.clock.steady();
    to_collect_.push_back(key);
    return;
  }
  run.phase = Phase::Running;
  if (executor::Executor* executor = env_.executors.get(run.order.executor)) {
    executor::Events events;
    events.finished = [this, key](executor::RunResult result) { finish(key, std::move(result)); };
    run.handle = executor->adopt(context_of(run), run.work, std::move(events));
  }
  if (run.handle == nullptr) return settle(key, run, lost_result(executor::kLostText));
  watch_time(key, &run);
  log::info("node: Reattaching to a run that was started before the restart",
            {{"job_name", run.order.job_name}, {"pid", run.work.process.pid}});
}

}  // namespace dkron::node
