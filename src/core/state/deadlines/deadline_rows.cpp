#include "core/state/deadlines/deadline_rows.h"

#include <algorithm>

#include "core/state/runs/ledger_notes.h"
#include "core/state/typed_rows.h"

namespace dkron::state {

std::string deadlines_key(std::uint64_t uid) {
  return note_key(kDeadlineRows, uid);
}

std::string deadline_success_key(std::uint64_t uid, std::int64_t scheduled_at) {
  std::string key = note_key(kDeadlineSuccessRows, uid);
  store::keys::append_u64(&key, static_cast<std::uint64_t>(scheduled_at));
  return key;
}

Result<std::optional<store::JobDeadlines>> find_deadlines(const store::Reader& reader,
                                                          std::uint64_t uid) {
  return find_message<store::JobDeadlines>(reader, deadlines_key(uid));
}

Result<std::int64_t> find_deadline_success(const store::Reader& reader, std::uint64_t uid,
                                           std::int64_t scheduled_at) {
  DK_ASSIGN(const auto success,
            read_message<store::DeadlineSuccess>(reader, deadline_success_key(uid, scheduled_at)));
  return success.finished_at();
}

bool is_last_unfinished(const store::JobDeadlines& row) {
  return row.has_last() && row.last().finished_at() == 0;
}

std::string_view deadline_status_of(const store::JobDeadlines& row) {
  if (is_last_unfinished(row)) return "missed";
  if (!row.foreseen().empty()) return "at_risk";
  return std::ranges::any_of(row.open(), &store::Deadline::is_at_risk) ? "at_risk" : "";
}

}  // namespace dkron::state
