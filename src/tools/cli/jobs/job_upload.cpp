#include "tools/cli/jobs/job_upload.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>

#include "domain/model/jobs/job_file.h"
#include "domain/model/jobs/job_order.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/saved_text.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/jobfile/check.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kYamlFileLimitBytes = std::size_t{16} * 1024 * 1024;

// Without indentation and needless escapes, which could take a stored job over the limit of a
// request. Numbers and repeated fields stay, for the server to read.
void append_compact(std::string* out, std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] == '"') {
      const codec::JsonValue string = codec::read_json_value(text, &at).value().value();
      *out += json::serialize(json::string_view(string.text()));
    } else if (const char c = text[at++]; c > ' ') {
      *out += c;
    }
  }
}

std::string request_body(const codec::JsonValue& job, const JobUpload::Edits& edits) {
  static constexpr std::string_view kHistory[] = {"success_count", "error_count", "last_success",
                                                  "last_error",    "last_missed", "status"};
  if (!job.is(codec::ValueKind::Map)) return std::string(job.raw());
  auto body = JsonWriter::object();
  body.field_if_set("disabled", edits.disable);
  for (const auto& [key, value] : job) {
    const std::string name = ascii_lower(key.text());
    // The server ignores dependent_jobs, and a long list would exceed the limit of a request.
    if (name == "dependent_jobs" || (edits.disable && name == "disabled") ||
        (edits.drop_history && std::ranges::count(kHistory, name) > 0))
      continue;
    std::string compact;
    append_compact(&compact, value.raw());
    body.key(RawJson{key.raw()}).value(RawJson{compact});
  }
  return body.take();
}

void add_needed_jobs(const codec::JsonValue& needs, std::vector<std::string>* names) {
  for (const auto& need : needs) {
    for (const auto& [key, value] : need.value) {
      if (key.text() == "job") names->push_back(value.text());
    }
  }
}

// A needed job counts as a parent, because it must be uploaded first too.
void read_name_and_parents(const codec::JsonValue& job, std::string* name,
                           std::vector<std::string>* parents) {
  for (const auto& [key, value] : job) {
    const std::string field = ascii_lower(key.text());
    if (field == "name") *name = value.text();
    if (field == "parent_job" && !value.text().empty()) parents->push_back(value.text());
    if (field == "needs") add_needed_jobs(value, parents);
    if (field != "parents") continue;
    for (const auto& parent : value) parents->push_back(parent.value.text());
  }
}

void print_upload_note(const std::string& text) {
  std::fputs((escape_control_characters(text) + "\n").c_str(), stderr);
}

}  // namespace

Result<void> JobUpload::add_file(const std::string& source, std::string_view bytes) {
  const auto file = model::JobFile::open(bytes, source, kYamlFileLimitBytes);
  if (!file) return fail(file.error());
  if (const auto position = file->find_malformed_character())
    return codec::invalid_at(*position, "invalid character; save the file as UTF-8");
  const std::size_t before = jobs_.size();
  auto read = file->for_each([&](const codec::JsonValue& value, TextPosition position) {
    Definition job{source, position.line, request_body(value, edits_)};
    read_name_and_parents(value, &job.name, &job.parents);
    if (const auto other = edits_.replacements.find(job.name); other != edits_.replacements.end()) {
      const codec::JsonValue replacement(other->second);
      job = {source, position.line, request_body(replacement, edits_)};
      read_name_and_parents(replacement, &job.name, &job.parents);
    }
    jobs_.push_back(std::move(job));
    return Result<void>();
  });
  if (!read) {
    jobs_.resize(before);
    return read;
  }
  const std::string prefix = "warning: " + source + ": ";
  for (const std::string& warning : file->warnings()) print_upload_note(prefix + warning);
  if (jobs_.size() == before) print_line(source + " contains no jobs");
  return {};
}

void JobUpload::report_failure(const std::string& what, const std::string& why) {
  ++failed_;
  print_upload_note(what + " failed: " + why);
}

bool JobUpload::send(const Definition& job) {
  const std::string what =
      job.name.empty() ? "unnamed job on line " + std::to_string(job.line) : "job " + job.name;
  const std::string label = what + " (" + job.source + ")";
  bool is_known = false;
  if (!job.name.empty()) {
    const auto known = client_.ask("GET", job_path(job.name));
    is_known = known && ApiClient::is_success(*known);
  }
  const auto answer = client_.ask("POST", "/v1/jobs?import=true", job.json);
  if (!answer || !ApiClient::is_success(*answer)) {
    const std::string error = answer ? ApiClient::error_text(*answer) : answer.error().message;
    const std::string advised = edits_.advise == nullptr ? error : edits_.advise(error);
    report_failure(label, advised == error ? jobfile::with_hint(error) : advised);
    return answer.has_value();
  }
  stored_names_.insert(job.name);
  ++(is_known ? updated_ : created_);
  print_line(label + (is_known ? " updated" : " created"));
  // A proxy may change the case of a header's name.
  print_item_warning(net::find_header(answer->headers, "X-Dkron-Warning"));
  return true;
}

Result<int> JobUpload::send_all() {
  model::JobOrder order;
  for (const Definition& job : jobs_) order.add(job.name, job.parents);
  auto arranged = order.arrange();
  for (std::size_t job = 0; job < jobs_.size(); ++job) {
    const auto same = order.find(jobs_[job].name);
    if (jobs_[job].name.empty() || same.size() < 2 || same.back() != job) continue;
    print_upload_note("warning: job " + jobs_[job].name + " is defined " +
                      std::to_string(same.size()) + " times; the last definition (" +
                      jobs_[job].source + ", line " + std::to_string(jobs_[job].line) +
                      ") replaces the others");
  }
  // The server says what is wrong with these.
  arranged.jobs.insert(arranged.jobs.end(), arranged.in_cycles.begin(), arranged.in_cycles.end());
  const bool is_reached =
      std::ranges::all_of(arranged.jobs, [this](std::size_t job) { return send(jobs_[job]); });
  if (created_ + updated_ + failed_ > 1) {
    print_line(std::to_string(created_) + " created, " + std::to_string(updated_) + " updated, " +
               std::to_string(failed_) + " failed");
  }
  if (!is_reached)
    return fail(ErrorCode::Unavailable,
                "stopped because the server did not respond; any remaining jobs were not sent");
  return failed_ == 0 ? 0 : 1;
}

}  // namespace dkron::cli
