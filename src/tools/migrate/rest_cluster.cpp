#include "tools/migrate/rest_cluster.h"

#include <algorithm>
#include <ctime>

#include "domain/model/imported_history.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/migrate/source_job.h"

namespace dkron::migrate {
namespace {

using codec::JsonValue;

// Of the executions in one request, as JSON. A single larger one travels alone.
constexpr std::size_t kBatchBytes = model::kImportedOutputLimitBytes;
constexpr Duration kClockPrecision = milliseconds(100);
constexpr Duration kClockPoll = milliseconds(20);
constexpr int kClockSamplesLimit = 60;

std::string path_of(const std::string& name) {
  return "/v1/jobs/" + net::encode_segment(name);
}

// Null if the object has no such field.
JsonValue field_of(const JsonValue& object, std::string_view name) {
  if (!object.is(codec::ValueKind::Map)) return JsonValue("null");
  for (const auto& [key, value] : object) {
    if (key.text() == name) return value;
  }
  return JsonValue("null");
}

// The result refers to `body`.
Result<JsonValue> json_of(const Result<std::string>& body) {
  if (!body) return fail(body.error());
  std::size_t offset = 0;
  const auto value = codec::read_json_value(*body, &offset);
  if (!value || !*value)
    return fail(ErrorCode::Corrupt, "the response is not JSON; is this the address of the API?");
  return **value;
}

Result<std::set<std::string>> names_in(const Result<std::string>& body, std::string_view field) {
  const auto list = json_of(body);
  if (!list) return fail(list.error());
  std::set<std::string> names;
  for (const auto& entry : *list) names.insert(field_of(entry.value, field).text());
  return names;
}

std::optional<Instant> parse_http_date(const std::string& text) {
  std::tm parts{};
  if (strptime(text.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return std::nullopt;
  return Instant::from_unix(timegm(&parts));
}

// The JSON object is left open for further fields.
JsonWriter history_head(const model::Job& job, Counting counting) {
  auto body = JsonWriter::object();
  if (counting == Counting::Add) {
    body.field("add_to_counters", true);
  } else {
    body.field("success_count", std::max(job.success_count, 0));
    body.field("error_count", std::max(job.error_count, 0));
  }
  body.field_if_set("last_success", job.last_success).field_if_set("last_error", job.last_error);
  if (counting == Counting::Raise) body.field_if_set("next", job.next);
  body.field("status", job.status);
  return body;
}

}  // namespace

std::string definition_json(model::Job job) {
  job.success_count = job.error_count = 0;
  job.last_success = job.last_error = job.last_missed = job.next = Instant();
  job.status.clear();
  job.consecutive_failures = 0;
  job.disabled_reason.clear();
  job.is_success_overdue = false;
  job.blocked_by = job.held_by = job.held_reason = "";
  job.failed_pipeline_run = job.failed_pipeline_step = job.deadline_status = "";
  job.held_since = job.held_until = Instant();
  job.dependent_jobs.clear();
  job.needed_by.clear();
  job.waiting_times = 0;
  return model::to_json(job);
}

Result<std::string> RestCluster::call(const std::string& method, const std::string& path,
                                      std::string body) {
  auto response = send_(method, path, std::move(body));
  if (!response) return fail(response.error());
  const int status = response->status;
  if (status / 100 == 2) return std::move(response->body);
  const bool is_unsupported = status == 405 || status == 501;
  const ErrorCode other = is_unsupported ? ErrorCode::Unsupported : ErrorCode::Internal;
  return fail(status == 404 ? ErrorCode::NotFound : other,
              label_ + " refused " + method + " " + path + ": " + response->body, response->detail);
}

// Each response bounds the offset: the cluster's clock showed its Date while the request was open.
Result<void> RestCluster::measure_clock(const Sleep& sleep) {
  Duration lowest = -hours(24 * 365 * 100);
  Duration highest = -lowest;
  for (int i = 0; i < kClockSamplesLimit && highest - lowest > kClockPrecision; ++i) {
    if (i > 0) sleep(kClockPoll);
    const Instant sent = clock_.wall();
    const auto response = send_("GET", "/v1/isleader", {});
    if (!response) return fail(response.error());
    const auto date = parse_http_date(response->date);
    if (!date) {
      return invalid("cannot read the clock of " + label_ +
                     ": its responses have no Date header. Connect to it without a proxy");
    }
    lowest = std::max(lowest, *date - clock_.wall());
    highest = std::min(highest, *date + seconds(1) - sent);
  }
  offset_ = lowest / 2 + highest / 2;
  return {};
}

Result<std::string> RestCluster::leader_identity() {
  const auto body = call("GET", "/v1/leader");
  return json_of(body).transform([](const JsonValue& leader) {
    return field_of(leader, "Name").text() + " " + field_of(leader, "Addr").text() + " " +
           field_of(leader, "Port").text();
  });
}

Result<std::optional<model::Job>> RestCluster::find_job(const std::string& name) {
  const auto body = call("GET", path_of(name));
  if (!body && body.error().code == ErrorCode::NotFound) return std::nullopt;
  const auto value = json_of(body);
  if (!value) return fail(value.error());
  auto read = read_source_job(*value);
  if (!read) return fail(read.error());
  return std::move(read->job);
}

// If the stored job has a stray parent, Dkron 4 stores the new one, fails to find that parent, and
// leaves its scheduler as it was. Only a write over a job without stray values reaches the
// scheduler.
Result<void> RestCluster::save_job(const model::Job& job) {
  const auto post = [this](const model::Job& one) -> Result<void> {
    const auto saved = call("POST", "/v1/jobs?import=true", definition_json(one));
    if (saved) return {};
    const bool lacks_parent = saved.error().message.contains("parent job not found");
    return fail(lacks_parent ? ErrorCode::NotFound : saved.error().code, saved.error().message,
                saved.error().detail);
  };
  auto saved = post(job);
  if (saved || saved.error().code != ErrorCode::NotFound || job.is_child()) return saved;
  static_cast<void>(post(with_stray_guard(job)));
  return post(job);
}

Result<std::vector<model::Execution>> RestCluster::executions(const std::string& name) {
  const auto body = call("GET", path_of(name) + "/executions");
  std::vector<model::Execution> all;
  if (!body && body.error().code == ErrorCode::NotFound) return all;
  const auto list = json_of(body);
  if (!list) return fail(list.error());
  for (const auto& entry : *list) {
    auto execution = model::read_exported_execution(entry.value);
    if (!execution) return fail(execution.error());
    all.push_back(std::move(*execution));
  }
  return all;
}

Result<std::set<std::string>> RestCluster::running_jobs() {
  return names_in(call("GET", "/v1/busy"), "job_name");
}

Result<void> RestCluster::delete_job(const std::string& name) {
  const auto deleted = call("DELETE", path_of(name));
  if (deleted || deleted.error().code == ErrorCode::NotFound) return {};
  return fail(deleted.error());
}

Result<void> RestCluster::post_import(const std::string& name, std::string body) {
  return call("POST", path_of(name) + "/import", std::move(body)).transform([](const auto&) {});
}

Result<void> RestCluster::import_history(const model::Job& job,
                                         const std::vector<model::Execution>& executions,
                                         Counting counting) {
  const JsonWriter head = history_head(job, counting).key("executions").begin_array();
  JsonWriter body = head;
  std::size_t count = 0;
  for (const model::Execution& execution : executions) {
    JsonWriter one;
    model::write_listed_execution(one, execution, TimeZone::utc(),
                                  model::kImportedOutputLimitBytes);
    const bool is_full = count == model::kImportedExecutionsLimit ||
                         (count > 0 && body.size_bytes() + one.size_bytes() > kBatchBytes);
    if (is_full) {
      if (auto sent = post_import(job.name, body.take()); !sent) return sent;
      body = head;
      count = 0;
    }
    ++count;
    body.value(RawJson{one.take()});
  }
  return post_import(job.name, body.take());
}

Result<void> RestCluster::enable_after(const model::Job& job, Instant after) {
  auto body = JsonWriter::object();
  body.field_if_set("enable_after", after).field_if_set("next", job.next);
  return post_import(job.name, body.take());
}

Result<Verdict> RestCluster::validate(const model::Job& job) {
  std::string definition = definition_json(job);
  // The server would close the connection on a body far over its limit.
  if (definition.size() > model::kJobLimitBytes * 4)
    return Verdict{"the job is larger than 256 KiB", false, {}};
  const auto body = call("POST", "/v1/validate?import=true", std::move(definition));
  const auto answer = json_of(body);
  if (!answer) return fail(answer.error());
  Verdict verdict{field_of(*answer, "error").text(), field_of(*answer, "runs").raw() == "true", {}};
  for (const auto& warning : field_of(*answer, "warnings"))
    verdict.warnings.push_back(warning.value.text());
  return verdict;
}

Result<std::set<std::string>> RestCluster::executors() {
  return names_in(call("GET", "/v1/executors"), "name");
}

Result<std::set<std::string>> RestCluster::calendars() {
  return names_in(call("GET", "/v1/calendars"), "name");
}

Result<Instant> RestCluster::changed_at(const std::string& name) {
  const auto body = call("GET", path_of(name) + "/history?_start=0&_end=1");
  DK_ASSIGN(const auto versions, json_of(body));
  for (const auto& newest : versions)
    return parse_rfc3339(field_of(newest.value, "changed_at").text()).value_or(Instant());
  return Instant();
}

std::string RestCluster::cluster_id() {
  const auto body = call("GET", "/v1/leader");
  const auto leader = json_of(body);
  const auto tag = [&leader](std::string_view name) {
    const JsonValue value = field_of(field_of(*leader, "Tags"), name);
    return value.is(codec::ValueKind::String) ? value.text() : "";
  };
  if (!leader || tag("dkron:cluster_id").empty()) return "";
  const std::string epoch = tag("dkron:recovery_epoch");
  return tag("dkron:cluster_id") + (epoch.empty() ? "" : "/" + epoch);
}

Result<bool> RestCluster::is_scheduler_paused() {
  const auto body = call("GET", "/v1/scheduler");
  return json_of(body).transform(
      [](const auto& status) { return field_of(status, "paused").raw() == "true"; });
}

}  // namespace dkron::migrate
