#include "roles/api/jobs/restore_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lib/base/text/json_writer.h"
#include "roles/api/warnings.h"

namespace dkron::api {

namespace {

// Each kind of note may take this much, or a quarter of the request's size if that is more.
constexpr std::size_t kLeastNotesLimitBytes = std::size_t{256} * 1024;
constexpr std::size_t kUsualLineBytes = 48;

}  // namespace

RestoreReport::RestoreReport(ExchangePtr exchange, std::size_t job_count)
    : exchange_(std::move(exchange)),
      is_list_(exchange_->query("format") == "json"),
      notes_limit_bytes_(std::max(kLeastNotesLimitBytes, exchange_->request().body.size() / 4)) {
  lines_.reserve(job_count * kUsualLineBytes);
}

void RestoreReport::add_file_warning(const std::string& warning) {
  log_warnings("", {warning});
  warnings_.for_header.push_back(warning);
}

void RestoreReport::add_success(std::string_view job, const std::vector<std::string>& warnings) {
  add_line(fmt::format("success create {}", job));
  exchange_->audit().names.emplace_back(job);
  for (const std::string& warning : warnings) add_note(&warnings_, job, warning);
}

void RestoreReport::add_failure(std::string_view job, const std::string& reason) {
  add_line(fmt::format("fail create {}", job));
  ++failures_;
  add_note(&reasons_, job, reason);
}

Response RestoreReport::finish() {
  auth::AuditEvent& audit = exchange_->audit();
  audit.detail = fmt::format("stored {} of {}", audit.names.size(), audit.names.size() + failures_);
  audit.set_changed(!audit.names.empty());
  if (audit.names.empty() && failures_ > 0) audit.outcome = auth::AuditOutcome::Failed;
  if (is_outcome_unknown_) audit.outcome = auth::AuditOutcome::Unknown;
  for (const Notes* notes : {&reasons_, &warnings_}) {
    if (is_list_ && notes->omitted > 0) {
      add_line(fmt::format("{}: {} more are omitted; see the server's log", notes->word,
                           notes->omitted));
    }
  }
  std::vector<std::string> header = std::move(reasons_.for_header);
  header.insert(header.end(), warnings_.for_header.begin(), warnings_.for_header.end());
  add_warning_header(exchange_, header);
  std::string body = is_list_ ? lines_.take() : '"' + lines_.take() + '"';
  if (failures_ == 0) return Response::json(200, std::move(body));
  // The body still says what has become of each job.
  const ErrorCode code = is_outcome_unknown_ ? ErrorCode::OutcomeUnknown
                         : is_unavailable_   ? ErrorCode::Unavailable
                                             : ErrorCode::InvalidArgument;
  return Response::json(is_unavailable_ ? 503 : 422, std::move(body)).as_error({code, {}});
}

// Dkron 4's clients expect a string that holds the list, so each line is escaped twice for them.
void RestoreReport::add_line(std::string_view line) {
  if (is_list_) {
    lines_.value(line);
    return;
  }
  const std::string twice = JsonWriter().value(JsonWriter().value(line).take()).take();
  lines_.value(RawJson{std::string_view(twice).substr(1, twice.size() - 2)});
}

void RestoreReport::add_note(Notes* notes, std::string_view job, const std::string& text) {
  if (notes->size_bytes <= kWarningLimitBytes)
    notes->for_header.push_back(fmt::format("job {}: {}", job, text));
  notes->size_bytes += job.size() + text.size();
  if (notes->size_bytes > notes_limit_bytes_) {
    ++notes->omitted;
  } else if (is_list_) {
    add_line(fmt::format("{} {}: {}", notes->word, job, text));
  }
}

}  // namespace dkron::api
