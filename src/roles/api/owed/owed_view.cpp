#include "roles/api/owed/owed_view.h"

#include <algorithm>

#include "core/state/owed/blocking_run.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::api {

using state::OwedEntry;

bool is_canceled_backfill(const OwedEntry& entry) {
  return entry.is_separate() && entry.reason() == store::LedgerRow::RESTORED &&
         entry.pipeline_run() == 0;
}

bool OwedView::is_shown(const std::string& job) const {
  return auth::may(caller_, auth::Capability::Read, job);
}

const PastOutage* OwedView::outage_of(const OwedEntry& entry) const {
  if (entry.cause() != OwedEntry::MISSED || entry.run() != 0 || entry.pipeline_run() != 0 ||
      entry.has_root_success() || entry.kind() == OwedEntry::MERGED)
    return nullptr;
  return outages_.blame(Instant::from_unix_nanos(state::time_to_finish(entry)),
                        Instant::from_unix_nanos(entry.last()), entry.reason());
}

bool OwedView::was_lost_in_outage(const OwedEntry& entry) const {
  if (!entry.is_lost()) return false;
  const Instant start = Instant::from_unix_nanos(entry.run() != 0 ? entry.run() : entry.last());
  const Instant end = std::max(start, model::get_time(entry.attempt().finished_at()));
  return std::ranges::any_of(outages_.all(),
                             [&](const PastOutage& one) { return one.overlaps(start, end); });
}

bool OwedView::was_replaced(const OwedEntry& entry) const {
  if (entry.reason() != store::LedgerRow::RESTORED)
    return entry.reason() == store::LedgerRow::FAILOVER;
  return entry.run() != 0 || entry.pipeline_run() != 0 ||
         Instant::from_unix_nanos(entry.last()) <= outages_.replaced_at();
}

Result<std::string> OwedView::describe_outcome(const state::FoundJob& job, const OwedEntry& entry) {
  if (entry.kind() == OwedEntry::MERGED) return "older times, which are only counted";
  if (entry.has_root_success()) return "the job has succeeded, but its steps have not run";
  if (is_canceled_backfill(entry)) return "its backfill was canceled by a recovery or a restore";
  if (const PastOutage* outage = outage_of(entry)) return "due in " + outage->text();
  const std::string& name = entry.step().empty() ? job.state.name() : entry.step();
  std::string text = name == job.state.name() ? "" : "step " + name_of(name) + " ";
  if (entry.cause() == OwedEntry::MISSED) {
    text += !state::is_uncertain(entry) ? "did not run: "
            : text.empty()              ? "no known result: "
                                        : "has no known result: ";
    // A blocked step is named only once nothing above it is undone any longer.
    if (entry.reason() == store::LedgerRow::BLOCKED && entry.pipeline_run() != 0)
      return text + "a step above it had not succeeded when its turn came";
    DK_ASSIGN(const auto rival, state::find_blocking_run(reader_, job.state, entry));
    if (!rival) return text.append(state::reason_row(entry.reason()).sentence);
    return text + (rival->is_pipeline ? "pipeline run " : "run ") + std::to_string(rival->id) +
           " of " + name_of(rival->job) + " is still in progress";
  }
  if (entry.cause() == OwedEntry::CANCELED) return text + "was canceled or replaced";
  text += entry.is_partial() ? "failed on some nodes" : "failed";
  if (!entry.has_attempt() || !is_shown(name)) return text;
  DK_ASSIGN(const auto step,
            state::read_message<store::JobDefinition>(reader_, store::keys::definition(name)));
  DK_ASSIGN(const auto cause, causes_.of_attempt(step.uid(), entry.attempt()));
  return cause.empty() ? text : text + ": " + cause;
}

Result<std::string> OwedView::cause_of(const state::FoundJob& job, const OwedEntry& entry) {
  DK_ASSIGN(auto text, describe_outcome(job, entry));
  if (entry.has_root_repeat())
    text += "; a backfill of " + name_of(job.state.name()) + " is undone too";
  const bool says_lost = entry.attempt().lost() && entry.cause() == OwedEntry::FAILED;
  if (entry.is_lost() || (entry.is_stale() && entry.cause() == OwedEntry::MISSED))
    return says_lost ? text : text + "; it may have run";
  return entry.is_stale() ? text + "; it may have been finished before the restore or recovery"
                          : text;
}

void OwedView::write_run(JsonWriter& json, const OwedEntry& entry) const {
  if (!entry.step().empty()) json.field("step", name_of(entry.step()));
  if (entry.run() != 0) json.field("run_id", std::to_string(entry.run()));
  if (entry.pipeline_run() != 0) json.field("pipeline_run", std::to_string(entry.pipeline_run()));
}

Result<void> OwedView::write_entry(JsonWriter& json, const state::FoundJob& job,
                                   const state::TimesInProgress& running, const OwedEntry& entry) {
  DK_ASSIGN(const auto cause, cause_of(job, entry));
  DK_ASSIGN(const bool is_running, running.has(entry));
  const bool is_requested = entry.progress() != OwedEntry::IDLE;
  json.field("job", job.state.name()).field("first", Instant::from_unix_nanos(entry.first()));
  json.field("last", Instant::from_unix_nanos(entry.last())).field("count", entry.count());
  json.field_if_set("count_is_minimum", entry.count_is_minimum());
  json.field("must_succeed", entry.kind() == OwedEntry::LATEST ? "latest" : "each");
  json.field_if_set("manual", entry.kind() == OwedEntry::MANUAL);
  json.field("code", state::cause_name(entry));
  json.field("cause", is_shown(job.state.name()) ? cause : "(hidden)");
  write_run(json, entry);
  json.field_if_set("needs_consent", state::needs_consent(entry));
  json.field("state", is_running ? "running" : is_requested ? "requested" : "owed");
  if (is_requested) json.field("requested_by", entry.requested_by());
  return {};
}

}  // namespace dkron::api
