// Appends records to the audit log, and drops the oldest ones of a series that is over its limit.
#include <algorithm>
#include <array>

#include "core/state/access/audit_rows.h"
#include "core/state/access/rules.h"
#include "domain/auth/audit_log.h"

namespace dkron::state {
namespace {

constexpr int kAuditSourcesLimit = 64;

void remember_audit_source(const store::AuditRecord& record, store::AuditState* state) {
  auto& sources = *state->mutable_sources();
  if (sources.empty() || sources.rbegin()->id() != record.source()) {
    const auto known = std::find_if(sources.begin(), sources.end(), [&record](const auto& source) {
      return source.id() == record.source();
    });
    if (known != sources.end()) sources.erase(known);
    if (sources.size() >= kAuditSourcesLimit) sources.erase(sources.begin());
    sources.Add()->set_id(record.source());
  }
  sources.rbegin()->set_last_sequence(record.sequence());
}

}  // namespace

Result<void> prepare_append_audit(const PrepareContext& context, store::AuditBatch* batch) {
  constexpr std::size_t kRecordLimitBytes = 4'096;
  const auto is_too_large = [](const auto& one) { return one.ByteSizeLong() > kRecordLimitBytes; };
  if (batch->records_size() > auth::AuditLog::kBatchLimit ||
      std::ranges::any_of(batch->records(), is_too_large))
    return invalid("the batch of audit records is too large");
  batch->set_recorded_at_ns(context.now.unix_nanos());
  return {};
}

Result<Outcome> apply_append_audit(Txn& txn, const store::AuditBatch& command) {
  DK_ASSIGN(auto state, txn.read<store::AuditState>(kAuditStateKey));
  struct Encoded {
    std::string bytes;
    std::uint64_t records = 0;
  };
  std::array<Encoded, auth::kAuditRecordsKept.size()> batches;
  while (state.series_size() < static_cast<int>(batches.size())) state.add_series();
  for (const store::AuditRecord& record : command.records()) {
    if (has_audit_record(state, record)) continue;
    remember_audit_source(record, &state);
    Encoded& batch = batches.at(static_cast<std::size_t>(auth::series_of(record)));
    auth::append_to_batch(&batch.bytes, record);
    ++batch.records;
  }
  for (std::size_t i = 0; i < batches.size(); ++i) {
    Encoded& batch = batches.at(i);
    if (batch.records == 0) continue;
    store::AuditState::Series& series = *state.mutable_series(static_cast<int>(i));
    store::AuditBatch rest;
    rest.set_recorded_at_ns(command.recorded_at_ns());
    rest.AppendToString(&batch.bytes);
    txn.batch().put(audit_batch_key(i, series.next_batch()), batch.bytes);
    series.set_next_batch(series.next_batch() + 1);
    series.set_records(series.records() + batch.records);
    while (series.records() > auth::kAuditRecordsKept.at(i) &&
           series.first_batch() < series.next_batch()) {
      const std::string key = audit_batch_key(i, series.first_batch());
      DK_ASSIGN(const auto oldest, txn.batch().get(key));
      const auto count = count_field(oldest.value_or(""), store::AuditBatch::kRecordsFieldNumber);
      if (!count) return unreadable_row();
      txn.batch().erase(key);
      series.set_records(series.records() - *count);
      series.set_first_batch(series.first_batch() + 1);
    }
  }
  txn.put(kAuditStateKey, state);
  return Outcome{};
}

}  // namespace dkron::state
