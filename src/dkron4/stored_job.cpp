#include "dkron4/stored_job.h"

#include <boost/json.hpp>
#include <cstdint>
#include <string>

#include "model/job_json.h"

namespace dkron::dkron4 {
namespace {

namespace json = boost::json;

std::int64_t signed_number_of(const json::object& object, std::string_view name) {
  const json::value* value = object.if_contains(name);
  return value != nullptr && value->is_int64() ? value->get_int64() : 0;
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
  const json::value* time = nullable->if_contains("time");
  if (time == nullptr || !time->is_object()) return Instant::from_unix(0);
  const json::object& parts = time->get_object();
  return Instant::from_unix(signed_number_of(parts, "seconds"),
                            static_cast<std::int32_t>(signed_number_of(parts, "nanos")));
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
  const Instant expires_at = take_time(object, "expires_at");
  for (const char* computed : {"next", "last_success", "last_error"}) object.erase(computed);
  flatten_processors(object);
  auto job = model::parse_job(json::serialize(object));
  if (!job) return job;
  job->starts_at = starts_at;
  job->expires_at = expires_at;
  return job;
}

}  // namespace dkron::dkron4
