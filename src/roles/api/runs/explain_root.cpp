#include "roles/api/runs/explain_root.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/scheduler/plan.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/start/need_status.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "roles/api/runs/explain_entry.h"
#include "roles/api/runs/explain_start.h"

namespace dkron::api {
namespace {

Result<std::vector<std::string>> list_roots_to_explain(const store::Reader& reader,
                                                       const model::Job& step) {
  std::vector<std::string> roots;
  std::set<std::string> seen;
  std::vector<std::string> open{step.name};
  while (!open.empty() && roots.size() < model::Job::kParentsLimit) {
    DK_ASSIGN(const auto job, state::find_job_definition(reader, open.back()));
    open.pop_back();
    if (!job) continue;
    if (!job->is_child()) roots.push_back(job->name);
    for (std::string& parent : job->all_parents()) {
      if (seen.insert(parent).second) open.push_back(std::move(parent));
    }
  }
  return roots;
}

// Its row ends at the latest scheduled time up to `at`.
Result<std::optional<LedgerEntry>> find_latest_entry(const store::Reader& reader,
                                                     const model::Job& root, Instant at,
                                                     Instant now) {
  DK_ASSIGN(auto entries, list_ledger_entries(reader, root, now));
  const auto entry = std::ranges::find_if(entries, [at](const LedgerEntry& one) {
    return !one.is_backfill && model::get_time(one.row.first()) <= at;
  });
  if (entry == entries.end()) return std::nullopt;
  const auto schedule = model::parse_or_estimate_schedule(root, TimeZone::local());
  const Instant last = model::get_time(entry->row.last());
  if (last > at) {
    const Instant first = model::get_time(entry->row.first());
    model::set_time(entry->row.mutable_last(),
                    schedule ? scheduler::newest_due(*schedule, first, at) : first);
  } else if (root.disabled && schedule && entry == entries.begin()) {
    // The times of a disabled job get no rows.
    if (const Instant due = scheduler::newest_due(*schedule, last, at); due > last) {
      *entry = {};
      entry->row.set_outcome(store::LedgerRow::SKIPPED);
      entry->row.set_reason(store::LedgerRow::DISABLED);
      model::set_time(entry->row.mutable_last(), due);
    }
  }
  return std::move(*entry);
}

std::string describe_effect(const LedgerEntry& entry) {
  if (is_uncertain(entry)) return "It has no recorded run after ";
  const bool is_waiting = entry.is_pending || state::is_awaiting_needs(entry.row) ||
                          entry.row.reason() == store::LedgerRow::QUEUED;
  return is_waiting ? "It is waiting for " : "It was blocked by ";
}

}  // namespace

Result<std::vector<UnstartedRoot>> find_unstarted_roots(const store::Reader& reader,
                                                        const auth::Principal& caller,
                                                        const model::Job& step, Instant at,
                                                        Instant now) {
  DK_ASSIGN(const auto names, list_roots_to_explain(reader, step));
  DK_ASSIGN(const auto launching, state::read_scheduler(reader));
  std::vector<UnstartedRoot> unstarted;
  for (const std::string& name : names) {
    DK_ASSIGN(const auto root, state::require_job(reader, name));
    DK_ASSIGN(auto entry, find_latest_entry(reader, root, at, now));
    if (!entry || entry->has_run() || entry->awaits_first_slot()) continue;
    const Instant time = model::get_time(entry->row.last());
    std::string text = describe_effect(*entry);
    if (auth::may(caller, auth::Capability::Read, name)) {
      hide_blocker(caller, &entry->row);
      text.append(name).append(", which was due at ").append(format_rfc3339(time));
      DK_ASSIGN(const auto advice, read_skip_advice(reader, root, entry->row, time));
      text.append(". That job").append(explain_entry(*entry, root, time, launching, advice), 2);
    } else {
      text += "a job that you may not read.";
    }
    unstarted.push_back({name, time, std::move(text)});
  }
  return unstarted;
}

}  // namespace dkron::api
