#include "core/state/runs/run_history.h"

#include <algorithm>
#include <map>
#include <string>

#include "domain/model/rows.h"
#include "storage/store/keys.h"
#include "store.pb.h"

namespace dkron::state {
namespace {

using RunRecords = std::map<std::int64_t, RunRecord>;

void merge_row(const store::Execution& row, RunRecord* run) {
  if (row.root_group() != 0) run->root_group = row.root_group();
  if (!row.node().empty()) run->has_node = true;
  if (!row.success() && !row.has_retry()) run->status = RunRecord::Status::Failed;
  run->has_success |= row.success();
  run->is_canceled |= !row.canceled_by().empty();
  if (row.lost()) return;
  const Instant launched_at = Instant::from_unix_nanos(row.group());
  run->length = std::max(run->length, model::get_time(row.finished_at()) - launched_at);
}

bool is_backfill_row(const store::Execution& row) {
  return row.is_backfill();
}

bool is_backfill_row(const store::OpenGroup& row) {
  return row.kind() == store::OpenGroup::BACKFILL;
}

void merge_row(const store::OpenGroup& row, RunRecord* run) {
  if (row.has_root()) run->root_group = row.root().group();
  run->has_node = true;
  run->status = RunRecord::Status::InProgress;
}

template <class Row>
Result<void> merge_rows(const store::Reader& reader, const std::string& prefix, RunRecords* runs) {
  bool is_readable = true;
  auto scanned = reader.scan(
      prefix, store::keys::end_of(prefix), [&](std::string_view, std::string_view value) {
        Row row;
        is_readable = row.ParseFromArray(value.data(), static_cast<int>(value.size()));
        if (!is_readable) return false;
        const RunRecord first{.group = row.group(), .root_group = row.group()};
        RunRecord& run = runs->try_emplace(row.group(), first).first->second;
        if (row.has_scheduled_at() && row.repeats().empty() && !is_backfill_row(row))
          run.scheduled_at = model::get_time(row.scheduled_at());
        merge_row(row, &run);
        return true;
      });
  if (!is_readable) return fail(ErrorCode::Corrupt, "store: unreadable run row");
  return scanned;
}

}  // namespace

std::string_view RunRecord::result() const {
  if (status != Status::Failed) return status == Status::Succeeded ? "success" : "running";
  if (is_canceled) return "cancelled";
  return has_success ? "partially_failed" : "failed";
}

Result<std::vector<RunRecord>> list_runs(const store::Reader& reader, std::uint64_t uid) {
  RunRecords runs;
  auto merged = merge_rows<store::Execution>(reader, store::keys::executions_of(uid), &runs);
  if (merged) merged = merge_rows<store::OpenGroup>(reader, store::keys::groups_of(uid), &runs);
  if (!merged) return fail(merged.error());
  std::vector<RunRecord> list;
  list.reserve(runs.size());
  for (const auto& [group, run] : runs) list.push_back(run);
  return list;
}

}  // namespace dkron::state
