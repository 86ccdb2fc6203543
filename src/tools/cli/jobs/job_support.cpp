#include "tools/cli/jobs/job_support.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "lib/net/loop.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_store.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

model::Job schedule_fields_of(const json::object& stored) {
  model::Job job;
  job.name = text_of(stored, "name");
  job.schedule = text_of(stored, "schedule");
  job.timezone = text_of(stored, "timezone");
  job.cluster_timezone = text_of(stored, "cluster_timezone");
  for (const json::value& entry : array_in(stored, "schedules")) {
    if (entry.is_string()) job.schedules.emplace_back(entry.get_string().c_str());
  }
  return job;
}

// Any other code reads as words, including those of later releases.
std::string trouble_text(const json::object& job, std::string code) {
  const std::string step = text_of(job, "failed_pipeline_step");
  if (code == "auto_disabled") return "auto-disabled";
  if (code == "pipeline_failed" && !step.empty()) return "pipeline failed at " + step;
  if (code == "blocked" && job.contains("blocked_by"))
    return "blocked by " + text_of(job, "blocked_by");
  std::ranges::replace(code, '_', ' ');
  return code;
}

}  // namespace

std::string concurrency_query(const Flags& flags) {
  if (!flags.has("respect-concurrency")) return "";
  return flags.is_on("respect-concurrency") ? "&respect_concurrency=true"
                                            : "&respect_concurrency=false";
}

std::string job_path(const std::string& name) {
  return "/v1/jobs/" + net::encode_segment(name);
}

Operands one_job_name() {
  return {"NAME", kNoJobName};
}

Operands job_names(const char* usage) {
  return Operands(usage, "expected at least one job name").refusing_empty(kEmptyJobName);
}

Result<std::string> where_query(const Flags& flags) {
  std::string query;
  if (!flags.has("where")) return query;
  for (const std::string& filter : flags.given.at("where")) {
    const std::size_t sign = filter.find('=');
    if (sign == filter.npos) return usage_error("--where must be NAME=VALUE");
    query += "&" + net::encode_query(filter.substr(0, sign)) + "=" +
             net::encode_query(filter.substr(sign + 1));
  }
  return query;
}

std::string execution_result(const json::object& execution) {
  if (time_of(execution, "finished_at") == "-") return "running";
  if (is_true(execution, "success")) return "success";
  if (text_of(execution, "status") == "cancelled") return "cancelled";
  return is_true(execution, "lost") ? "lost" : "failed";
}

std::string cause_suffix(const json::object& object) {
  if (!object.contains("cause")) return "";
  return " (" + escape_control_characters(text_of(object, "cause")) + ")";
}

std::string execution_duration(const json::object& execution, Instant now) {
  const Instant started = instant_of(execution, "started_at");
  const Instant finished = instant_of(execution, "finished_at");
  return started.is_zero() ? "-"
                           : readable_duration((finished.is_zero() ? now : finished) - started);
}

std::string elapsed_text(const json::object& execution) {
  return execution_duration(execution, system_clock().wall());
}

std::string job_trigger(const json::object& job) {
  const std::string parent = job.contains("parents") ? "several" : text_of(job, "parent_job");
  return parent.empty() ? model::schedule_text(schedule_fields_of(job)) : "after " + parent;
}

std::string job_attention(const json::object& job) {
  std::vector<std::string> codes = strings_in(job, "troubles");
  // A root whose own run has failed the pipeline has only one problem.
  if (std::ranges::count(codes, "failing") > 0 &&
      text_of(job, "failed_pipeline_step") == text_of(job, "name"))
    std::erase(codes, "pipeline_failed");
  if (codes.size() > 1) std::erase(codes, "owed");  // The others say why.
  return joined(codes, ", ", [&job](const std::string& code) { return trouble_text(job, code); });
}

Result<json::object> object_from(const Result<std::string>& body) {
  auto value = body.and_then(parse);
  if (!value) return fail(value.error());
  if (!value->is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not a JSON object");
  return std::move(value->get_object());
}

Result<json::array> array_from(const Result<std::string>& body) {
  auto value = body.and_then(parse);
  if (!value) return fail(value.error());
  if (!value->is_array()) return fail(ErrorCode::Corrupt, "the server's response is not a list");
  return std::move(value->get_array());
}

Result<TimeSpan> read_job_time(const ApiClient& client, const std::string& job,
                               const std::string& text) {
  TimeZone zone = TimeZone::local();
  DK_ASSIGN(const Instant local, read_time_argument(text));
  const Instant now = system_clock().wall();
  const bool needs_zone = parse_time_argument(text, now, now, TimeZone::utc()) !=
                          parse_time_argument(text, now, now, TimeZone::fixed(hours(1)));
  if (needs_zone) {
    const auto stored = object_from(client.call("GET", job_path(job)));
    if (!stored) return fail(stored.error());
    model::Job own = schedule_fields_of(*stored);
    if (!own.has_schedule()) own.schedule = "@manually";
    const auto schedule = model::parse_schedule(own, JobStore(client, local).guess_server_zone());
    if (!schedule) return fail(schedule.error());
    zone = schedule->zone();
  }
  DK_ASSIGN(const Instant first, read_time_argument(text, zone));
  if (!needs_zone || text.find(':') != text.npos) return TimeSpan{first, first};
  const auto end = parse_time_argument("tomorrow", first + hours(12), now, zone);
  return TimeSpan{first, end ? *end - seconds(1) : first};
}

bool is_server_away(const Result<net::FetchResult>& response) {
  return !response || (response->status >= 502 && response->status <= 504);
}

void let_pass(Duration time) {
  net::Loop loop;
  const auto timer = loop.make_timer();
  timer->start(time, [&loop] { loop.stop(); });
  loop.run();
}

}  // namespace dkron::cli
