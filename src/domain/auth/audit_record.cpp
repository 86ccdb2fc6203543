#include "domain/auth/audit_record.h"

#include <algorithm>
#include <utility>

#include "domain/auth/rate_limit.h"
#include "domain/model/credentials/masked_text.h"
#include "domain/model/encoded_field.h"
#include "domain/model/jobs/job.h"
#include "domain/model/unicode.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/lists.h"
#include "security.pb.h"

namespace dkron::auth {
namespace {

std::string audit_text(std::string_view text) {
  std::string valid = model::to_valid_utf8(text.substr(0, kAuditTextLimitBytes));
  if (valid.size() > kAuditTextLimitBytes)
    valid.resize(model::whole_characters({valid.data(), kAuditTextLimitBytes}).size());
  return valid;
}

// An error can quote the URL of a job that the reader of the log may not write.
std::string masked_detail(const AuditEvent& event) {
  return event.detail.contains("://") ? model::mask_text(event.detail, "***") : event.detail;
}

// A newer server may have recorded a value that this one does not know.
template <class Names>
std::string_view audit_name(const Names& names, int value) {
  return static_cast<std::size_t>(value) < names.size() ? names[static_cast<std::size_t>(value)]
                                                        : "other";
}

}  // namespace

AuditOutcome outcome_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::Ok: return AuditOutcome::Succeeded;
    case ErrorCode::Unauthenticated:
    case ErrorCode::Forbidden:
    case ErrorCode::RateLimited: return AuditOutcome::Denied;
    case ErrorCode::OutcomeUnknown: return AuditOutcome::Unknown;
    default: return AuditOutcome::Failed;
  }
}

AuditSeries series_of(const store::AuditRecord& record) {
  using Record = store::AuditRecord;
  if (record.outcome() == Record::DENIED || record.outcome() == Record::FAILED)
    return AuditSeries::Failures;
  if (record.kind() == Record::RUN || record.kind() == Record::EXPORT) return AuditSeries::Runs;
  return record.kind() == Record::LOGIN ? AuditSeries::Logins : AuditSeries::Changes;
}

std::vector<std::string> details_of(const AuditEvent& event) {
  std::vector<std::string> details{masked_detail(event)};
  const char* separator = ": ";
  const auto add = [&](const std::string& name) {
    if (details.back().size() + 2 + name.size() > kAuditTextLimitBytes) {
      details.emplace_back("continued");
      separator = ": ";
    }
    details.back().append(std::exchange(separator, ", ")).append(name);
  };
  const std::size_t listed = std::min(event.names.size(), kAuditNamesLimit);
  for (std::size_t i = 0; i < listed; ++i)
    add(audit_text(event.names[i].substr(0, model::kNameLimitBytes)));
  if (listed < event.names.size())
    add("and " + std::to_string(event.names.size() - listed) + " more");
  return details;
}

bool is_about(const store::AuditRecord& record, const std::string& name) {
  if (record.target() == name) return true;
  const std::size_t colon = record.detail().find(": ");
  if (colon == std::string::npos || record.outcome() == store::AuditRecord::DENIED) return false;
  return std::ranges::contains(split_trimmed(record.detail().substr(colon + 1), ','), name);
}

void fill_record(const AuditEvent& event, store::AuditRecord* record) {
  record->set_kind(static_cast<store::AuditRecord::Kind>(event.kind));
  record->set_caller(audit_text(event.caller->describe()));
  record->set_accessor(event.caller->accessor);
  record->set_address(audit_text(host_of(event.address)));
  record->set_action(audit_text(event.action));
  record->set_target(audit_text(event.target));
  record->set_outcome(static_cast<store::AuditRecord::Outcome>(event.outcome));
  record->set_status(static_cast<std::uint32_t>(event.status));
  record->set_detail(audit_text(masked_detail(event)));
}

void append_to_batch(std::string* batch, const store::AuditRecord& record) {
  record.SerializeWithCachedSizesToArray(model::append_encoded_field(
      batch, store::AuditBatch::kRecordsFieldNumber, record.ByteSizeLong()));
}

std::string audit_json(const store::AuditRecord& record) {
  auto json = JsonWriter::object();
  json.field("time", Instant::from_unix_nanos(record.time_ns()));
  json.field("kind", audit_name(kAuditKindNames, record.kind()));
  json.field("caller", record.caller()).field_if_set("accessor", record.accessor());
  json.field("address", record.address()).field("server", record.server());
  json.field("action", record.action()).field_if_set("target", record.target());
  json.field("result", audit_name(kAuditOutcomeNames, record.outcome()));
  json.field_if_set("status", record.status()).field_if_set("detail", record.detail());
  return json.take();
}

}  // namespace dkron::auth
