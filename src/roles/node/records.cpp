#include "roles/node/records.h"

#include <algorithm>
#include <memory>

#include "lib/base/random.h"
#include "roles/node/journal_format.h"

namespace dkron::node {
namespace {

journal::RunKey to_message(const RunKey& key) {
  journal::RunKey message;
  message.set_uid(key.uid);
  message.set_group(key.group);
  message.set_attempt(key.attempt);
  return message;
}

RunKey from_message(const journal::RunKey& message) {
  return RunKey{message.uid(), message.group(), message.attempt()};
}

}  // namespace

RunKey key_of(const journal::Record& record) {
  switch (record.kind_case()) {
    case journal::Record::kStarting: return from_message(record.starting().key());
    case journal::Record::kProcess: return from_message(record.process().key());
    case journal::Record::kFinished: return from_message(record.finished().key());
    case journal::Record::kEnded:
      return {record.ended().uid(), record.ended().group(), record.ended().attempt()};
    case journal::Record::kHeader:
    case journal::Record::KIND_NOT_SET: break;
  }
  return {};
}

journal::Record header_record(std::uint64_t id) {
  journal::Record record;
  record.mutable_header()->set_id(id);
  record.mutable_header()->set_format(kJournalFormat);
  return record;
}

std::uint64_t id_of(const std::vector<journal::Record>& records, Random& random) {
  for (const journal::Record& record : records) {
    if (record.has_header() && record.header().id() != 0) return record.header().id();
  }
  return std::max<std::uint64_t>(random.next(), 1);
}

journal::Record starting_record(const RunOrder& order, const executor::Config& config,
                                Instant started_at, std::uint64_t boot) {
  journal::Record record;
  journal::Starting* starting = record.mutable_starting();
  *starting->mutable_key() = to_message(order.key);
  starting->set_job_name(order.job_name);
  starting->set_started_at_ns(started_at.unix_nanos());
  starting->set_fence(order.fence);
  model::set_origin(order.origin, starting);
  starting->set_scheduled_at_ns(to_nanos(order.scheduled_at));
  starting->set_executor(order.executor);
  starting->mutable_config()->insert(config.begin(), config.end());
  starting->set_max_run_time_ns(order.max_run_time.count());
  starting->mutable_outputs()->insert(order.outputs.begin(), order.outputs.end());
  starting->set_has_secrets(order.has_secrets || (order.secrets && !order.secrets->all().empty()));
  starting->set_has_children(order.has_children());
  // Only a leader of ours, which gives a fence, orders a run again that it knows nothing of.
  if (order.fence != 0) starting->set_boot(boot);
  return record;
}

journal::Record process_record(const RunKey& key, const executor::Handle& work, std::uint64_t boot,
                               Instant started_at) {
  journal::Record record;
  journal::Process* process = record.mutable_process();
  *process->mutable_key() = to_message(key);
  process->set_pid(work.process.pid);
  process->set_start_time_ticks(work.process.start_time_ticks);
  process->set_token(work.token);
  process->set_boot(boot);
  process->set_started_at_ns(started_at.unix_nanos());
  return record;
}

journal::Record finished_record(const RunKey& key, Instant started_at, Instant finished_at,
                                const executor::RunResult& result, const std::string& canceled_by) {
  journal::Record record;
  journal::Finished* finished = record.mutable_finished();
  *finished->mutable_key() = to_message(key);
  finished->set_started_at_ns(started_at.unix_nanos());
  finished->set_finished_at_ns(finished_at.unix_nanos());
  finished->set_success(result.success);
  finished->set_lost(result.lost);
  finished->set_error(result.error.substr(0, executor::kOutputLimitBytes));
  finished->set_trailer(result.trailer.substr(0, executor::kOutputLimitBytes));
  if (result.exit_code) finished->set_exit_code(*result.exit_code);
  finished->set_retry_after_ns(result.retry_after.count());
  finished->set_timed_out(result.timed_out);
  finished->set_http_status(result.http_status);
  finished->set_canceled_by(canceled_by);
  if (result.output) finished->set_output(*result.output);
  return record;
}

journal::Record ended_record(const RunKey& key, const EndedRun& run) {
  journal::Record record;
  journal::Ended* ended = record.mutable_ended();
  ended->set_uid(key.uid);
  ended->set_group(key.group);
  ended->set_attempt(key.attempt);
  ended->set_job(run.job);
  model::set_origin(run.origin, ended);
  ended->set_was_canceled(run.was_canceled);
  ended->set_scheduled_at_ns(to_nanos(run.scheduled_at));
  ended->set_started_at_ns(to_nanos(run.started_at));
  ended->set_finished_at_ns(to_nanos(run.finished_at));
  ended->set_success(run.success);
  ended->set_lost(run.lost);
  if (run.exit_code) ended->set_exit_code(*run.exit_code);
  ended->set_timed_out(run.timed_out);
  ended->set_http_status(run.http_status);
  if (run.values) ended->mutable_values()->insert(run.values->begin(), run.values->end());
  return record;
}

EndedRun to_ended(const journal::Ended& record) {
  EndedRun run;
  run.job = record.job();
  run.origin = model::get_origin(record);
  run.was_canceled = record.was_canceled();
  run.scheduled_at = to_instant(record.scheduled_at_ns());
  run.started_at = to_instant(record.started_at_ns());
  run.finished_at = to_instant(record.finished_at_ns());
  run.success = record.success();
  run.lost = record.lost();
  if (record.has_exit_code()) run.exit_code = record.exit_code();
  run.timed_out = record.timed_out();
  run.http_status = record.http_status();
  if (const auto& values = record.values(); !values.empty())
    run.values = std::make_shared<const model::Values>(values.begin(), values.end());
  return run;
}

Instant to_instant(std::int64_t nanos) {
  return nanos == 0 ? Instant() : Instant::from_unix_nanos(nanos);
}

std::int64_t to_nanos(Instant instant) {
  return instant.is_zero() ? 0 : instant.unix_nanos();
}

}  // namespace dkron::node
