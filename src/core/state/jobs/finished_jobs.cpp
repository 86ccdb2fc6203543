#include "core/state/jobs/finished_jobs.h"

#include <algorithm>

#include "core/state/definitions/job_facts.h"
#include "core/state/definitions/node_wait.h"
#include "core/state/jobs/rules.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"

namespace dkron::state {
namespace {

// The clock of a later leader, which judges the window of a new job, may be behind.
constexpr Duration kFinishedJobMargin = minutes(1);

std::string finished_job_key(std::string_view name) {
  return std::string(kFinishedJobRows).append(name);
}

bool runs_at_fixed_times(const store::JobDefinition& job) {
  if (job.schedules().empty()) return model::is_one_time_schedule(job.schedule());
  return std::ranges::all_of(job.schedules(), model::is_fixed_time);
}

Duration window_of_finished_job(const store::JobDefinition& job, const store::JobState& state) {
  constexpr Duration kLongestWindow = hours(24 * 3'653);
  const Duration own = facts_of(job, state).max_delay.value_or(Duration(0));
  return std::min(std::max<Duration>({own, node_wait_of(job), model::default_window_of(job)}),
                  kLongestWindow);
}

}  // namespace

Result<void> check_not_finished(const store::Reader& reader, const std::string& name,
                                Instant time) {
  DK_ASSIGN(const auto row, find_message<store::FinishedJob>(reader, finished_job_key(name)));
  if (!row || model::get_time(row->time()) != time) return {};
  return fail(ErrorCode::Conflict,
              "job " + name + " has already finished its time " + format_rfc3339(time) +
                  " and was deleted; to run it again, give it another time",
              ErrorDetail::AlreadySucceeded);
}

Result<ExpiredFinishedJobs> find_expired_finished_jobs(const store::Reader& reader,
                                                       const std::string& from, Instant now) {
  ExpiredFinishedJobs found;
  const Instant before = now - kFinishedJobMargin;
  model::set_time(found.command.mutable_before(), before);
  int count = 0;
  DK_TRY(scan_rows<store::FinishedJob>(
      reader, finished_job_key(from), store::keys::end_of(finished_job_key("")),
      [&](std::string_view key, const store::FinishedJob& row) {
        const std::string name(key.substr(kFinishedJobRows.size()));
        if (count++ == kFinishedJobsPerPage) {
          found.next = name;
          return false;
        }
        if (model::get_time(row.until()) < before) found.command.add_names(name);
        return true;
      }));
  return found;
}

Result<void> remember_finished_job(Txn& txn, const store::JobDefinition& job,
                                   const store::JobState& state) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kSafeDefaultsVersion || !runs_at_fixed_times(job)) return {};
  // A manual run can finish an ephemeral job before its time.
  const bool is_early = state.has_next() && (job.schedules().empty() || !state.has_last_instant());
  if (!is_early && !state.has_last_instant()) return {};
  store::FinishedJob row;
  *row.mutable_time() = is_early ? state.next() : state.last_instant();
  model::set_time(row.mutable_until(),
                  model::get_time(row.time()) + window_of_finished_job(job, state));
  txn.put(finished_job_key(job.name()), row);
  return {};
}

Result<Outcome> refuse_finished_job(Txn& txn, const store::SetJobCommand& command) {
  const store::JobDefinition& job = command.definition();
  if (command.is_restore() || !command.has_next() || !runs_at_fixed_times(job)) return Outcome{};
  // No row exists below kSafeDefaultsVersion.
  const auto checked = check_not_finished(txn.batch(), job.name(), model::get_time(command.next()));
  if (checked) return Outcome{};
  const Error& error = checked.error();
  if (error.detail != ErrorDetail::AlreadySucceeded) return fail(error);
  return refuse(error.code, error.message, error.detail);
}

Result<Outcome> apply_forget_finished_jobs(Txn& txn,
                                           const store::ForgetFinishedJobsCommand& command) {
  for (const std::string& name : command.names()) {
    const std::string key = finished_job_key(name);
    DK_ASSIGN(const auto row, txn.find<store::FinishedJob>(key));
    if (row && model::get_time(row->until()) < model::get_time(command.before()))
      txn.batch().erase(key);
  }
  return Outcome{};
}

}  // namespace dkron::state
