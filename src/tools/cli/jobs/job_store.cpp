#include "tools/cli/jobs/job_store.h"

#include <boost/json.hpp>

#include "core/state/features.h"
#include "core/state/pools/pool_fields.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/destinations.h"

namespace dkron::cli {
namespace {

constexpr const char* kChangedSincePlan =
    "it was changed by another request in the meantime; run the command again";

std::string stored_calendar_path(const std::string& name) {
  return "/v1/calendars/" + net::encode_segment(name);
}

std::string stored_destination_path(const std::string& name) {
  return "/v1/destinations/" + net::encode_segment(name);
}

Result<net::FetchResult> try_destination(const ApiClient& client,
                                         const alerts::DestinationRequest& request) {
  return client.ask("PUT", "/v1/dry-run/destinations/" + net::encode_segment(request.row.name()),
                    jobfile::destination_request_body(request));
}

Result<codec::JsonValue> view_response(const std::string& body, codec::ValueKind kind) {
  std::size_t offset = 0;
  const auto value = codec::read_json_value(body, &offset);
  if (value && *value && (*value)->is(kind)) return **value;
  return fail(ErrorCode::Corrupt, "the server's response is not the expected JSON");
}

// An empty list if there is no such field.
codec::JsonValue json_field(const codec::JsonValue& map, std::string_view name) {
  for (const auto& [key, value] : map) {
    if (key.text() == name && !value.is(codec::ValueKind::Null)) return value;
  }
  return codec::JsonValue("[]");
}

Result<model::Job> read_stored_job(const codec::JsonValue& value) {
  auto job = model::read_job(value, false);
  if (!job) return fail(ErrorCode::Corrupt, "cannot read the server's job: " + job.error().message);
  job->next = parse_rfc3339(json_field(value, "next").text()).value_or(Instant());
  if (const auto reason = json_field(value, "disabled_reason"); reason.is(codec::ValueKind::String))
    job->disabled_reason = reason.text();
  for (const auto& child : json_field(value, "dependent_jobs"))
    job->dependent_jobs.push_back(child.value.text());
  for (const auto& other : json_field(value, "needed_by"))
    job->needed_by.push_back(other.value.text());
  return job;
}

template <class T, class Read>
Result<jobfile::Stored<T>> to_stored(const Result<net::FetchResult>& response, Read read) {
  if (!response) return fail(response.error());
  if (response->status == 404 || response->status == 403)
    return jobfile::Stored<T>{.is_unknown = response->status == 403,
                              .is_denied = response->status == 403};
  if (!ApiClient::is_success(*response)) return ApiClient::failure(*response, ErrorCode::Io);
  return read(response->body).transform([](T&& value) {
    return jobfile::Stored<T>{std::move(value)};
  });
}

Result<jobfile::Stored<model::Job>> to_stored_job(const Result<net::FetchResult>& response) {
  return to_stored<model::Job>(response, [](const std::string& body) {
    return view_response(body, codec::ValueKind::Map).and_then(read_stored_job);
  });
}

template <class T, class Read>
Result<std::vector<T>> fetch_each(const ApiClient& client, const std::string& path, Read read) {
  DK_ASSIGN(const auto response, client.get_list(path));
  DK_ASSIGN(const auto list, view_response(response.body, codec::ValueKind::List));
  std::vector<T> all;
  for (const auto& entry : list) {
    Result<T> item = read(entry.value);
    if (!item) return fail(item.error());
    all.push_back(std::move(*item));
  }
  return all;
}

Result<std::string> warning_of_write(const Result<net::FetchResult>& response) {
  if (!response) return fail(response.error());
  if (response->status == 412) return fail(ErrorCode::Conflict, kChangedSincePlan);
  if (!ApiClient::is_success(*response)) return ApiClient::failure(*response, ErrorCode::Io);
  return std::string(net::find_header(response->headers, "X-Dkron-Warning"));
}

Result<std::vector<std::string>> warnings_of_dry_run(const Result<net::FetchResult>& response) {
  if (!response)
    return fail(ErrorCode::Unavailable, response.error().message, response.error().detail);
  if (!ApiClient::is_success(*response)) return ApiClient::failure(*response, ErrorCode::Io);
  DK_ASSIGN(const auto body, view_response(response->body, codec::ValueKind::Map));
  std::vector<std::string> warnings;
  for (const auto& entry : json_field(body, "warnings")) warnings.push_back(entry.value.text());
  return warnings;
}

std::string request_body_of(const jobfile::PoolStep& step) {
  return jobfile::pool_request_body(step.after, step.says_unlimited ? step.before : std::nullopt);
}

}  // namespace

JobStore::JobStore(ApiClient client, Instant now) : client_(std::move(client)), now_(now) {
  client_.keep_connections();
}

Result<void> JobStore::catch_up(const std::string& job) const {
  const std::string path = job.empty() ? "/v1/jobs?_start=0&_end=1&" : job_path(job) + "?";
  const auto response = client_.ask("GET", path + "consistent=true");
  if (response && is_server_away(response)) return ApiClient::failure(*response, ErrorCode::Io);
  return {};
}

Result<jobfile::Stored<model::Job>> JobStore::find_job(const std::string& name) {
  if (const auto found = listed_.find(name); found != listed_.end())
    return jobfile::Stored<model::Job>{found->second};
  return to_stored_job(client_.ask("GET", job_path(name)));
}

Result<jobfile::Stored<model::Calendar>> JobStore::find_calendar(const std::string& name) {
  return to_stored<model::Calendar>(
      client_.ask("GET", stored_calendar_path(name)),
      [this](const std::string& body) { return model::parse_calendar(body, now_); });
}

Result<jobfile::Stored<store::Pool>> JobStore::find_pool(const std::string& name) {
  const auto read = [&name](const std::string& body) -> Result<store::Pool> {
    DK_ASSIGN(json::object all, object_from(body));
    json::object limits;  // A newer server may send fields that parse_pool() refuses.
    for (const char* key : {"max_running", "max_starts_per_second", "max_wait"})
      limits[key] = all[key];
    return state::parse_pool(name, json::serialize(limits));
  };
  return to_stored<store::Pool>(client_.ask("GET", "/v1/pools/" + net::encode_segment(name)), read);
}

Result<jobfile::Stored<store::Destination>> JobStore::find_destination(const std::string& name) {
  const auto response = client_.ask("GET", stored_destination_path(name));
  const auto read = [&name](const std::string& body) -> Result<store::Destination> {
    DK_ASSIGN(json::object all, object_from(body));
    json::object settings;  // A newer server may send fields that parse_destination() refuses.
    for (const char* key :
         {"format", "jobs", "events", "min_severity", "remind_after", "template", "disabled"})
      settings[key] = all[key];
    DK_ASSIGN(auto request, alerts::parse_destination(name, json::serialize(settings)));
    return std::move(request.row);
  };
  return to_stored<store::Destination>(response, read);
}

Result<jobfile::AddressComparison> JobStore::compare_address(
    const alerts::DestinationRequest& request) {
  DK_ASSIGN(const auto response, try_destination(client_, request));
  if (!ApiClient::is_success(response))
    return jobfile::AddressComparison{.refusal = ApiClient::error_text(response)};
  DK_ASSIGN(const json::object body, object_from(response.body));
  return jobfile::AddressComparison{.differs = is_true(body, "changes_address")};
}

Result<std::vector<model::Job>> JobStore::list_set(const std::string& set) {
  std::string path = "/v1/jobs?_start=0";
  if (!set.empty())
    path += std::string("&metadata%5B") + jobfile::kSetKey + "%5D=" + net::encode_segment(set);
  auto jobs = fetch_each<model::Job>(client_, path, read_stored_job);
  if (!jobs) return jobs;
  // What is deleted must not depend on the server's filter.
  std::erase_if(
      *jobs, [&set](const model::Job& job) { return !set.empty() && jobfile::set_of(job) != set; });
  for (const model::Job& job : *jobs) listed_[job.name] = job;
  return jobs;
}

bool JobStore::fills_in_owner() {
  if (!fills_in_owner_) {
    const auto self = object_from(client_.call("GET", "/v1/acl/self"));
    const std::string kind = self ? text_of(*self, "kind") : "";
    fills_in_owner_ = kind == "token" || kind == "session" || kind == "jwt";
  }
  return *fills_in_owner_;
}

Result<std::vector<std::string>> JobStore::list_names(const std::string& path) const {
  return fetch_each<std::string>(client_, path, [](const codec::JsonValue& entry) {
    return json_field(entry, "name").text();
  });
}

Result<std::vector<JobStore::Revision>> JobStore::list_revisions(const std::string& name) const {
  return fetch_each<Revision>(
      client_, job_path(name) + "/history?_start=0", [](const codec::JsonValue& version) {
        return read_stored_job(json_field(version, "job")).transform([&version](model::Job&& job) {
          return Revision{json_field(version, "revision").text(), std::move(job)};
        });
      });
}

// A caller who may not ask gets the result that is safe with every version.
bool JobStore::has_former_defaults() const {
  const auto versions = object_from(client_.call("GET", "/v1/cluster/version"));
  const json::value* version = versions ? versions->if_contains("cluster_version") : nullptr;
  return version == nullptr || !version->is_int64() ||
         std::cmp_less(version->get_int64(), state::kSafeDefaultsVersion);
}

TimeZone JobStore::guess_server_zone() const {
  const auto body = client_.call("GET", "/v1/schedule/preview?schedule=@daily&count=366");
  const TimeZone& local = TimeZone::local();
  if (!body) return local;
  const auto preview = view_response(*body, codec::ValueKind::Map);
  if (!preview) return local;
  std::optional<Duration> first_offset;
  for (const auto& entry : json_field(*preview, "next")) {
    const std::string text = entry.value.text();
    const auto time = parse_rfc3339(text);
    const auto as_utc = parse_rfc3339(text.substr(0, 19).append("Z"));
    if (!time || !as_utc) break;
    if (!first_offset) first_offset = *as_utc - *time;
    if (*as_utc - *time != seconds(local.to_civil(*time).utc_offset_seconds))
      return TimeZone::fixed(*first_offset);
  }
  return local;
}

Result<std::string> JobStore::carry_out(const jobfile::PoolStep& step) const {
  return warning_of_write(
      client_.ask("PUT", "/v1/pools/" + net::encode_segment(step.name), request_body_of(step)));
}

Result<std::string> JobStore::carry_out(const jobfile::CalendarStep& step) const {
  return warning_of_write(client_.ask("PUT", stored_calendar_path(step.name),
                                      jobfile::calendar_request_body(step.after)));
}

Result<std::string> JobStore::carry_out(const jobfile::JobStep& step) const {
  DK_ASSIGN(const auto condition, condition_for(step));
  const auto response =
      step.after ? client_.ask("POST", "/v1/jobs", jobfile::job_request_body(*step.after),
                               seconds(30), condition)
                 : client_.ask("DELETE", job_path(step.name) + "?keep_owed=true", {}, seconds(30),
                               condition);
  DK_ASSIGN(std::string warning, warning_of_write(response));
  for (const auto& [name, value] : response->headers) {
    if (net::is_same_header(name, "X-Dkron-Notice") && !std::ranges::contains(step.notices, value))
      notices_[value].push_back(step.name);
  }
  return warning;
}

Result<std::string> JobStore::carry_out(const jobfile::DestinationStep& step,
                                        std::string* generated_key) const {
  const auto response = client_.ask("PUT", stored_destination_path(step.name),
                                    jobfile::destination_request_body(step.after));
  DK_ASSIGN(std::string warning, warning_of_write(response));
  if (const auto saved = object_from(response->body))
    *generated_key = text_of(*saved, "generated_key");
  return warning;
}

Result<std::vector<std::string>> JobStore::try_out(const jobfile::DestinationStep& step) const {
  return warnings_of_dry_run(try_destination(client_, step.after));
}

Result<std::vector<std::string>> JobStore::try_out(const jobfile::PoolStep& step) const {
  return warnings_of_dry_run(client_.ask(
      "PUT", "/v1/dry-run/pools/" + net::encode_segment(step.name), request_body_of(step)));
}

Result<std::vector<std::string>> JobStore::try_out(const jobfile::CalendarStep& step) const {
  return warnings_of_dry_run(client_.ask("PUT",
                                         "/v1/dry-run/calendars/" + net::encode_segment(step.name),
                                         jobfile::calendar_request_body(step.after)));
}

Result<std::vector<std::string>> JobStore::try_out(const jobfile::JobStep& step) const {
  const std::string query =
      step.has_new_pool ? "?new_pool=" + net::encode_query(step.after->pool) : "";
  return warnings_of_dry_run(
      step.after
          ? client_.ask("POST", "/v1/dry-run/jobs" + query, jobfile::job_request_body(*step.after))
          : client_.ask("DELETE",
                        "/v1/dry-run/jobs/" + net::encode_segment(step.name) + "?keep_owed=true"));
}

// A list has no revisions, so the job is read again for its ETag.
Result<net::Headers> JobStore::condition_for(const jobfile::JobStep& step) const {
  if (step.may_exist) return net::Headers();
  if (!step.before) return net::Headers{{"If-None-Match", "*"}};
  const auto response = client_.ask("GET", job_path(step.name));
  DK_ASSIGN(const auto current, to_stored_job(response));
  if (!current.value || !jobfile::is_same_job(*current.value, *step.before))
    return fail(ErrorCode::Conflict, kChangedSincePlan);
  const std::string_view tag = net::find_header(response->headers, "ETag");
  return tag.empty() ? net::Headers() : net::Headers{{"If-Match", std::string(tag)}};
}

}  // namespace dkron::cli
