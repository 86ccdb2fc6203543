#include "tools/dkron4/stored_job.h"

#include <boost/json.hpp>
#include <cstdint>
#include <string>

#include "domain/model/jobs/job_json.h"
#include "lib/base/text/base64.h"
#include "lib/codec/json_fields.h"

namespace dkron::dkron4 {
namespace {

namespace json = boost::json;

std::int64_t signed_number_of(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  return value != nullptr && value->is_int64() ? value->get_int64() : 0;
}

// {"seconds":N,"nanos":N}, without what is zero.
Instant timestamp_of(const json::object& object, std::string_view name) {
  const json::value* time = object.if_contains(name);
  if (time == nullptr || !time->is_object()) return {};
  const json::object& parts = time->get_object();
  return Instant::nearest(signed_number_of(parts, "seconds"), signed_number_of(parts, "nanos"));
}

// {"has_value":true,"time":{"seconds":N,"nanos":N}}, without what is zero.
Instant take_time(json::object& job, std::string_view name) {
  json::value value;
  if (const auto member = job.find(name); member != job.end()) {
    value = member->value();
    job.erase(member);
  }
  const json::object* nullable = value.if_object();
  if (nullable == nullptr || !nullable->contains("has_value")) return {};
  return nullable->contains("time") ? timestamp_of(*nullable, "time") : Instant::from_unix(0);
}

// {"log":{"config":{"forward":"true"}}}: the API has no `config` between.
void flatten_processors(json::object& job) {
  json::value* processors = job.if_contains("processors");
  if (processors == nullptr || !processors->is_object()) return;
  for (auto& [name, value] : processors->get_object()) {
    json::object flat;
    if (json::object* message = value.if_object()) {
      if (json::value* config = message->if_contains("config");
          config != nullptr && config->is_object())
        flat = std::move(config->get_object());
    }
    value = std::move(flat);
  }
}

}  // namespace

Result<model::Job> read_stored_job(std::string_view text) {
  boost::system::error_code error;
  json::value value = json::parse(text, error);
  if (error || !value.is_object()) return fail(ErrorCode::Corrupt, "the job is not a JSON object");
  json::object& object = value.get_object();
  const Instant starts_at = take_time(object, "starts_at");
  const json::value* expiry = object.if_contains("expires_at");
  const bool expires =
      expiry != nullptr && expiry->is_object() && expiry->get_object().contains("has_value");
  Instant expires_at = take_time(object, "expires_at");
  // Dkron 4 treats the zero time as expired, whereas here it means "never".
  if (expires && expires_at.is_zero()) expires_at = Instant::from_unix(1);
  const Instant last_success = take_time(object, "last_success");
  const Instant last_error = take_time(object, "last_error");
  const Instant next = timestamp_of(object, "next");
  object.erase("next");
  flatten_processors(object);
  auto job = model::parse_job(json::serialize(object), true);
  if (!job) return job;
  job->starts_at = starts_at;
  job->expires_at = expires_at;
  job->last_success = last_success;
  job->last_error = last_error;
  job->next = next;
  return job;
}

Result<model::Execution> read_stored_execution(std::string_view text) {
  boost::system::error_code error;
  const json::value value = json::parse(text, error);
  if (error || !value.is_object())
    return fail(ErrorCode::Corrupt, "the execution is not a JSON object");
  const json::object& object = value.get_object();
  auto output = decode_base64(codec::string_of(object, "output"));
  if (!output) return fail(output.error());
  model::Execution execution;
  execution.job_name = codec::string_of(object, "job_name");
  execution.node_name = codec::string_of(object, "node_name");
  execution.output = std::move(*output);
  execution.success = object.contains("success") && object.at("success") == json::value(true);
  execution.group = signed_number_of(object, "group");
  execution.attempt = static_cast<std::uint32_t>(signed_number_of(object, "attempt"));
  execution.started_at = timestamp_of(object, "started_at");
  execution.finished_at = timestamp_of(object, "finished_at");
  return execution;
}

}  // namespace dkron::dkron4
