#include "cli/job_upload.h"

#include <boost/json.hpp>
#include <cstdio>

#include "cli/job_support.h"
#include "model/json_text.h"
#include "model/unicode.h"

namespace dkron::cli {
namespace {

// The API keeps Dkron 4's validation errors unchanged. These are the ones that need advice.
std::string with_hint(const std::string& error) {
  static constexpr std::pair<std::string_view, std::string_view> kHints[] = {
      {"exactly 6 fields, found 5", "the first field is the second; put 0 before a crontab entry"},
      {"above maximum (6)", "the day of the week is 0 (Sunday) to 6"},
      {"empty spec string", "set the field \"schedule\"; @manually means no schedule"},
      {"unknown unit", "a duration takes the units h, m and s, such as 24h"},
      {"unknown time zone", "use an IANA name, such as Asia/Tokyo"},
      {"Error parsing job timeout value", "executor_config.timeout needs a unit, such as 30s"},
      {"name contains illegal character", "use lowercase letters, digits, _ and -"},
      {"invalid concurrency policy value", "\"queue\" and \"replace\" are also valid"}};
  for (const auto& [recorded, hint] : kHints) {
    if (error.find(recorded) != error.npos) return error + " (hint: " + std::string(hint) + ")";
  }
  return error;
}

}  // namespace

Result<json::value> parse_definitions(const std::string& text) {
  if (const std::size_t at = model::find_malformed_utf8(text); at != text.npos) {
    return fail(ErrorCode::Io, "invalid UTF-8 at byte " + std::to_string(at + 1));
  }
  json::stream_parser parser;
  json::error_code error;
  std::size_t position = parser.write_some(text, error);
  if (!error && !parser.done()) {
    parser.finish(error);
    position = text.size();
  }
  if (error) {
    return fail(ErrorCode::Io,
                model::describe_json_error(text, position,
                                           error == json::error::syntax ? "" : error.message()));
  }
  const std::size_t rest = text.find_first_not_of(" \t\r\n", position);
  if (rest != text.npos) return fail(ErrorCode::Io, model::describe_json_error(text, rest, ""));
  return parser.release();
}

void JobUpload::report_failure(const std::string& what, const std::string& why) {
  ++failed_;
  const std::string line = what + " failed: " + why + "\n";
  std::fwrite(line.data(), 1, line.size(), stderr);
}

void JobUpload::send(const json::value& job, const std::string& source) {
  const json::object* object = job.if_object();
  const std::string name = object == nullptr ? "" : text_of(*object, "name");
  const std::string what = (name.empty() ? "unnamed job" : "job " + name) + " (" + source + ")";
  bool is_known = false;
  if (!name.empty()) {
    const auto known = client_.ask("GET", job_path(name));
    is_known = known && ApiClient::is_success(*known);
  }
  const auto answer = client_.ask("POST", "/v1/jobs", json::serialize(job));
  is_reached_ = answer.has_value();
  if (!answer) return report_failure(what, answer.error().message);
  if (!ApiClient::is_success(*answer)) {
    return report_failure(what, with_hint(ApiClient::error_text(*answer)));
  }
  ++(is_known ? updated_ : created_);
  print_line(what + (is_known ? " updated" : " created"));
  for (const auto& [header, value] : answer->headers) {
    if (header == "X-Dkron-Warning") print_line("  warning: " + value);
  }
}

Result<int> JobUpload::finish() {
  if (created_ + updated_ + failed_ > 1) {
    print_line(std::to_string(created_) + " created, " + std::to_string(updated_) + " updated, " +
               std::to_string(failed_) + " failed");
  }
  if (!is_reached_)
    return fail(ErrorCode::Unavailable,
                "stopped because the server did not respond; any remaining jobs were not sent");
  return failed_ == 0 ? 0 : 1;
}

}  // namespace dkron::cli
