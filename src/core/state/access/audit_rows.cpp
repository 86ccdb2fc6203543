#include "core/state/access/audit_rows.h"

#include <algorithm>
#include <map>

#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// How far a server's clock may be ahead of the leader's before a page can miss its records.
constexpr Duration kAuditClockSkew = minutes(5);

std::string audit_series_prefix(std::size_t series) {
  return "m/audit/" + std::string(1, static_cast<char>(series));
}

class NewestRecords {
 public:
  explicit NewestRecords(const AuditQuery& query) : query_(query) {}

  void offer(const store::AuditRecord& record) {
    const Instant time = Instant::from_unix_nanos(record.time_ns());
    if (!could_include(time) || (!query_.until.is_zero() && time >= query_.until)) return;
    if (!query_.matches(record)) return;
    by_time_.emplace(time, record);
    if (by_time_.size() > query_.limit) by_time_.erase(by_time_.begin());
  }
  bool could_include(Instant time) const {
    return time >= query_.since && (by_time_.size() < query_.limit ||
                                    (!by_time_.empty() && time > by_time_.begin()->first));
  }
  std::vector<store::AuditRecord> take() {
    std::vector<store::AuditRecord> records;
    records.reserve(by_time_.size());
    for (auto& [time, record] : by_time_) records.push_back(std::move(record));
    std::ranges::reverse(records);
    return records;
  }

 private:
  const AuditQuery& query_;
  std::multimap<Instant, store::AuditRecord> by_time_;
};

store::AuditRecord record_of_recovery(const store::Recovery& recovery) {
  store::AuditRecord record;
  record.set_time_ns(model::get_time(recovery.at()).unix_nanos());
  record.set_server(recovery.node());
  record.set_kind(store::AuditRecord::RECOVERY);
  record.set_caller(recovery.by().empty() ? "unknown" : recovery.by());
  record.set_action("recovery");
  record.set_target(recovery.way());
  record.set_detail(describe(recovery));
  return record;
}

}  // namespace

std::string audit_batch_key(std::size_t series, std::uint64_t number) {
  std::string key = audit_series_prefix(series);
  store::keys::append_u64(&key, ~number);
  return key;
}

bool has_audit_record(const store::AuditState& state, const store::AuditRecord& record) {
  const auto source =
      std::ranges::find(state.sources(), record.source(), &store::AuditState::Source::id);
  return source != state.sources().end() && record.sequence() <= source->last_sequence();
}

Result<std::vector<store::AuditRecord>> list_audit(const store::Reader& reader,
                                                   const store::AuditBatch& pending,
                                                   const AuditQuery& query) {
  DK_ASSIGN(const auto row, reader.get(kAuditStateKey));
  store::AuditState state;
  bool is_intact = state.ParseFromString(row.value_or(""));
  NewestRecords newest(query);
  for (const store::AuditRecord& record : pending.records()) {
    if (!has_audit_record(state, record)) newest.offer(record);
  }
  DK_ASSIGN(const auto recoveries, read_recoveries(reader));
  for (const store::Recovery& recovery : recoveries.list())
    newest.offer(record_of_recovery(recovery));
  const auto visit = [&](std::string_view, std::string_view value) {
    store::AuditBatch batch;
    is_intact = batch.ParseFromArray(value.data(), static_cast<int>(value.size()));
    for (const store::AuditRecord& record : batch.records()) newest.offer(record);
    return is_intact &&
           newest.could_include(Instant::from_unix_nanos(batch.recorded_at_ns()) + kAuditClockSkew);
  };
  for (std::size_t series = 0; series < auth::kAuditRecordsKept.size() && is_intact; ++series) {
    const std::string prefix = audit_series_prefix(series);
    DK_TRY(reader.scan(prefix, store::keys::end_of(prefix), visit));
  }
  if (!is_intact) return fail(ErrorCode::Corrupt, "a row of the audit log cannot be decoded");
  return newest.take();
}

}  // namespace dkron::state
