#include "domain/auth/audit_log.h"

#include <algorithm>
#include <utility>

#include "lib/base/random.h"
#include "security.pb.h"

namespace dkron::auth {
namespace {

constexpr std::size_t kSpoolCompactionBytes = std::size_t{16} * 1024 * 1024;

}  // namespace

AuditLog::AuditLog(TaskLoop& loop, const Clock& clock, const Options& options)
    : post_(loop.poster()),
      clock_(clock),
      is_enabled_(options.is_enabled),
      server_(options.server),
      source_(system_random().next()),
      pending_(std::make_unique<store::AuditBatch>()),
      files_(options.spool, options.json_lines),
      flush_timer_(loop.make_timer()),
      summary_timer_(loop.make_timer()) {}

AuditLog::~AuditLog() {
  summarize_dropped();
}

Result<void> AuditLog::open() {
  auto opened = files_.open(pending_.get());
  for (const store::AuditRecord& record : pending_->records()) ++series(record).pending;
  return opened;
}

void AuditLog::replicate_with(Submit submit) {
  submit_ = std::move(submit);
  on_flushed(0);
}

AuditLog::Series& AuditLog::series(const store::AuditRecord& record) {
  return series_.at(static_cast<std::size_t>(series_of(record)));
}

void AuditLog::record(const AuditEvent& event) {
  if (!is_enabled_) return;
  store::AuditRecord record;
  fill_record(event, &record);
  if (event.names.empty()) return admit(std::move(record));
  for (const std::string& detail : details_of(event)) {
    record.set_detail(detail);
    admit(record);
  }
}

void AuditLog::admit(store::AuditRecord record) {
  Series& own = series(record);
  const bool can_flood = series_of(record) >= AuditSeries::Logins;
  if (own.pending < kPendingLimit && (!can_flood || own.flood.take(clock_.steady()))) {
    add(std::move(record));
    return flush();
  }
  ++own.dropped;
  if (std::exchange(is_summary_due_, true)) return;
  summary_timer_->start(kRetryInterval, [this] {
    is_summary_due_ = false;
    summarize_dropped();
    flush();
  });
}

void AuditLog::add(store::AuditRecord record) {
  record.set_time_ns(clock_.wall().unix_nanos());
  record.set_server(server_);
  record.set_source(source_);
  record.set_sequence(++sequence_);
  ++series(record).pending;
  files_.append(record);
  *pending_->add_records() = std::move(record);
  // Writes that are committed together are recorded in one turn of the loop. The first record is
  // written at once, and the others share one further write.
  if (std::exchange(is_write_posted_, true)) return;
  files_.start_writing();
  post_([this, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    is_write_posted_ = false;
    files_.start_writing();
  });
}

// A summary joins the series that it describes, and waits while that series is full.
void AuditLog::summarize_dropped() {
  struct Summary {
    AuditKind kind;
    AuditOutcome outcome;
    const char* what;
  };
  static constexpr std::array<Summary, kAuditRecordsKept.size()> kSummaries{
      {{AuditKind::Write, AuditOutcome::Unknown, "writes"},
       {AuditKind::Run, AuditOutcome::Unknown, "manual runs and exports"},
       {AuditKind::Login, AuditOutcome::Unknown, "logins"},
       {AuditKind::Read, AuditOutcome::Denied, "denied or failed requests"}}};
  for (std::size_t i = 0; i < series_.size(); ++i) {
    if (series_.at(i).dropped == 0 || series_.at(i).pending >= kPendingLimit) continue;
    const Summary& summary = kSummaries.at(i);
    store::AuditRecord record;
    fill_record({.kind = summary.kind,
                 .action = "records omitted",
                 .outcome = summary.outcome,
                 .detail = std::to_string(std::exchange(series_.at(i).dropped, 0)) + " more " +
                           summary.what + " were not recorded individually"},
                &record);
    add(std::move(record));
  }
}

void AuditLog::flush() {
  if (is_flushing_ || !submit_ || pending_->records().empty()) return;
  is_flushing_ = true;
  const int count = std::min(pending_->records_size(), kBatchLimit);
  std::string batch;
  for (int i = 0; i < count; ++i) append_to_batch(&batch, pending_->records(i));
  submit_(std::move(batch), [this, count, alive = std::weak_ptr(alive_)](bool is_committed) {
    if (!alive.expired()) on_flushed(is_committed ? count : -1);
  });
}

// `count` is negative if the batch was not committed.
void AuditLog::on_flushed(int count) {
  if (count > 0) {
    for (int i = 0; i < count; ++i) --series(pending_->records(i)).pending;
    pending_->mutable_records()->DeleteSubrange(0, count);
    if (!is_summary_due_) summarize_dropped();
    if (pending_->records().empty() || files_.spool_bytes() > kSpoolCompactionBytes)
      files_.replace_spool(*pending_);
  }
  const bool has_backlog = pending_->records_size() >= kBatchLimit;
  const Duration pause = has_backlog ? Duration(0) : kBatchInterval;
  is_flushing_ = true;
  flush_timer_->start(count < 0 ? kRetryInterval : pause, [this] {
    is_flushing_ = false;
    flush();
  });
}

}  // namespace dkron::auth
