#include "core/state/start/doubt.h"

#include <algorithm>

#include "core/state/cluster/run_reports.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "reports.pb.h"

namespace dkron::state {
namespace {

// As in the choice of nodes, the name of a tag may differ in case.
bool has_wanted_tag(const store::RosterNode& node, const std::string& name,
                    const std::string& wanted) {
  const auto filter = model::parse_tag_filter(wanted);
  return filter && std::ranges::any_of(node.tags(), [&](const store::RosterNode::Tag& tag) {
           return tag.value() == filter->value && ascii_lower(tag.name()) == ascii_lower(name);
         });
}

bool has_other_target(const DoubtScope& scope, const std::string& node) {
  return scope.run != nullptr &&
         std::ranges::any_of(scope.run->targets(), [&](const store::Target& other) {
           return &other != scope.target && other.node() == node;
         });
}

}  // namespace

std::string unreported_key(const std::string& node, std::uint64_t journal) {
  std::string key = std::string(kUnreportedRows) + node + '\0';
  store::keys::append_u64(&key, journal);
  return key;
}

Result<std::optional<LostHistory>> find_lost_history(const store::Reader& reader,
                                                     const store::SchedulerState& scheduler,
                                                     std::optional<Instant> now) {
  if (!scheduler.has_lost()) return std::nullopt;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) < kSafeDefaultsVersion) return std::nullopt;
  const store::LostHistory& row = scheduler.lost();
  Instant cut_off_until =
      now ? takeover_limit(scheduler, *now) : model::get_time(scheduler.takeover_at());
  if (now && scheduler.has_pause()) {
    DK_ASSIGN(const bool awaits_reports, awaits_run_reports(reader));
    if (awaits_reports) cut_off_until = std::max(cut_off_until, *now);  // As the resume will store.
  }
  const Instant recovered_at = model::get_time(row.recovered_at());
  return LostHistory{.since = model::get_time(row.since()),
                     .until = std::max(model::get_time(row.until()), cut_off_until),
                     .recovered_at = recovered_at,
                     .index = row.index(),
                     .earlier_until = model::get_time(row.earlier_until()),
                     .may_continue = cut_off_until >= recovered_at};
}

Result<std::optional<LostHistory>> find_lost_history(const store::Reader& reader,
                                                     std::optional<Instant> now) {
  DK_ASSIGN(const auto scheduler, read_scheduler(reader));
  return find_lost_history(reader, scheduler, now);
}

bool could_run(const store::RosterNode& node, const store::JobDefinition& job) {
  if (node.is_unknown()) return true;
  if (node.has_executors()) {
    if (node.executors() == "none") return false;
    if (!job.executor().empty() &&
        !std::ranges::contains(split_at(node.executors(), ','), std::string_view(job.executor())))
      return false;
  }
  return std::all_of(
      job.tags().entries().begin(), job.tags().entries().end(),
      [&node](const auto& tag) { return has_wanted_tag(node, tag.first, tag.second); });
}

Result<Instant> find_doubt_end(const store::Reader& reader, const LostHistory& lost,
                               const store::JobDefinition& job, const DoubtScope& scope) {
  DK_ASSERT(scope.target == nullptr || scope.run != nullptr);
  DK_ASSIGN(const auto reports, read_message<store::RunReports>(reader, kRunReportsKey));
  const std::uint64_t root = scope.root_uid != 0 ? scope.root_uid : job.uid();
  Instant end = std::ranges::contains(reports.unclear_jobs(), root) ? lost.until : Instant();
  DK_TRY(scan_prefix<store::RosterNode>(
      reader, std::string(kUnreportedRows), [&](std::string_view, const store::RosterNode& node) {
        const bool is_heard = node.is_recalled() && !scope.needs_results;
        if (!is_heard && could_run(node, job) && !has_other_target(scope, node.name()))
          end = std::max(end, node.has_until() ? model::get_time(node.until()) : lost.until);
        return end < lost.until;
      }));
  // A majority of the old servers knows every launch, on whichever node.
  const bool are_launches_known = reports.is_complete() && reports.covers_from_ns() != 0 &&
                                  !std::ranges::contains(reports.repaired_jobs(), root);
  if (!are_launches_known || scope.needs_results) return end;
  return std::min(end, Instant::from_unix_nanos(reports.covers_from_ns()));
}

}  // namespace dkron::state
