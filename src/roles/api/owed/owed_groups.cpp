#include "roles/api/owed/owed_groups.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/state/reasons.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

using state::OwedEntry;

constexpr std::size_t kGroupedJobsLimit = 2'000;
constexpr std::size_t kGroupedEntriesLimit = 20'000;

// Entries with equal keys get the same advice.
struct OwedCause {
  const PastOutage* outage = nullptr;
  int cause = 0;
  bool is_uncertain = false;
  int reason = 0;
  std::string step{};
  bool needs_consent = false;
  bool is_requested = false;
  bool has_root_success = false;
  int uncommon_kind = 0;
  bool is_canceled_backfill = false;
  friend auto operator<=>(const OwedCause&, const OwedCause&) = default;
};

OwedCause owed_cause_of(const OwedView& view, const OwedEntry& entry, bool is_running) {
  const PastOutage* outage = view.outage_of(entry);
  return {outage,
          entry.cause(),
          state::is_uncertain(entry),
          outage == nullptr ? entry.reason() : 0,
          entry.step(),
          state::needs_consent(entry),
          is_running || entry.progress() != OwedEntry::IDLE,
          entry.has_root_success(),
          entry.kind() == OwedEntry::LATEST ? OwedEntry::TIMES : entry.kind(),
          is_canceled_backfill(entry)};
}

bool can_run_twice(const OwedCause& cause) {
  return cause.is_uncertain && !cause.is_requested && cause.uncommon_kind < OwedEntry::UNLISTED;
}

// A command selects times by their period, so consent for one of these groups would extend to the
// others. The user must then check them all.
void merge_interleaved(std::map<OwedCause, OwedGroup>* groups) {
  std::vector<std::map<OwedCause, OwedGroup>::iterator> uncertain;
  for (auto at = groups->begin(); at != groups->end(); ++at) {
    if (can_run_twice(at->first)) uncertain.push_back(at);
  }
  std::ranges::stable_sort(uncertain, {}, [](const auto& at) { return at->second.first; });
  OwedGroup* open = nullptr;
  for (const auto& at : uncertain) {
    OwedGroup& group = at->second;
    if (open == nullptr || open->last < group.first) {
      open = &group;
      continue;
    }
    open->times += group.times;
    open->is_mixed = true;
    if (group.last > open->last) open->example = std::move(group.example);
    open->last = std::max(open->last, group.last);
    groups->erase(at);
  }
}

Result<std::map<OwedCause, OwedGroup>> group_entries_of(const OwedView& view,
                                                        const state::FoundJob& job, Instant now) {
  DK_ASSIGN(const auto running, state::TimesInProgress::read(view.reader(), job.state));
  std::vector<OwedEntry> entries;
  DK_TRY(state::visit_owed(view.reader(), job.state.uid(), "", [&entries](OwedEntry&& entry) {
    entries.push_back(std::move(entry));
    return true;
  }));
  std::map<OwedCause, OwedGroup> groups;
  for (OwedEntry& entry : entries) {
    DK_ASSIGN(const bool is_running, running.has(entry));
    OwedGroup& group = groups[owed_cause_of(view, entry, is_running)];
    if (group.times == 0) {  // The oldest is finished first.
      group = {{job.state.name()}, 1};
      DK_ASSIGN(group.advice, runner::advise_on_owed(view.reader(), job, running, entry, now));
    }
    group.times += entry.count();
    group.first = std::min(group.first, entry.first());
    group.last = std::max(group.last, entry.last());
    group.example = std::move(entry);
  }
  merge_interleaved(&groups);
  for (auto& [cause, group] : groups) group.has_all_entries = groups.size() == 1;
  return groups;
}

// A failure is about one job, and so is a time that it skipped for its own runs or needs.
bool can_share_group(const OwedGroup& group) {
  const OwedEntry& entry = group.example;
  return !group.is_mixed && entry.cause() == OwedEntry::MISSED && entry.step().empty() &&
         entry.kind() != OwedEntry::MERGED && group.advice.target.empty() &&
         entry.reason() != store::LedgerRow::NEEDS_UNMET &&
         !state::has_trait(entry.reason(), state::kOverlaps);
}

void add_to_group(const OwedGroup& part, OwedGroup* group) {
  if (group->jobs.size() < OwedGroup::kNamedJobs) group->jobs.push_back(part.jobs.front());
  ++group->job_count;
  group->times += part.times;
  group->first = std::min(group->first, part.first);
  group->last = std::max(group->last, part.last);
  group->has_all_entries =
      group->has_all_entries && part.has_all_entries && group->job_count == group->jobs.size();
}

bool reaches_other_groups(const OwedGroup& group, const std::vector<OwedGroup>& groups) {
  const auto is_selected = [&group](const OwedGroup& other) {
    return group.job_count > group.jobs.size() ||
           std::ranges::find_first_of(other.jobs, group.jobs) != other.jobs.end();
  };
  return group.job_count > 1 && std::ranges::any_of(groups, [&](const OwedGroup& other) {
           return &other != &group && other.first <= group.last && group.first <= other.last &&
                  state::cause_name(other.example) == state::cause_name(group.example) &&
                  is_selected(other);
         });
}

}  // namespace

Result<std::vector<OwedGroup>> group_owed_work(const OwedView& view,
                                               const std::vector<std::uint64_t>& jobs,
                                               bool are_all_jobs, Instant now) {
  std::vector<OwedGroup> groups;
  std::map<std::pair<OwedCause, runner::OwedAdvice::Action>, std::size_t> shared;
  std::size_t entries = 0;
  for (std::size_t i = 0;
       i < std::min(jobs.size(), kGroupedJobsLimit) && entries < kGroupedEntriesLimit; ++i) {
    DK_ASSIGN(const auto job, state::find_job_rows(view.reader(), jobs[i]));
    if (!job) continue;
    entries += job->state.owed().entries();
    DK_ASSIGN(auto parts, group_entries_of(view, *job, now));
    for (auto& [cause, part] : parts) {
      std::size_t place = groups.size();
      if (can_share_group(part)) {
        const auto [last, is_new] = shared.try_emplace({cause, part.advice.action}, place);
        // The command for a larger group would select all jobs.
        if (!is_new && !are_all_jobs && groups[last->second].job_count == OwedGroup::kNamedJobs)
          last->second = place;
        place = last->second;
      }
      if (place < groups.size()) {
        add_to_group(part, &groups[place]);
      } else {
        groups.push_back(std::move(part));
      }
    }
  }
  for (OwedGroup& group : groups) group.reaches_other_groups = reaches_other_groups(group, groups);
  // What needs nobody's help must not push the rest off the list.
  std::ranges::stable_sort(groups, {}, [](const OwedGroup& group) {
    return std::tuple(group.advice.action == runner::OwedAdvice::Action::Wait, -group.last);
  });
  return groups;
}

}  // namespace dkron::api
