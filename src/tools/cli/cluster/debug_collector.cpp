#include "tools/cli/cluster/debug_collector.h"

#include <array>
#include <boost/json.hpp>

#include "domain/config/secrets.h"
#include "domain/model/jobs/job_fields.h"
#include "domain/model/jobs/job_json.h"

namespace dkron::cli {
namespace {

namespace json = boost::json;

constexpr Duration kFirstRequestTimeout = seconds(5);
constexpr Duration kDebugRequestTimeout = seconds(30);
constexpr std::size_t kReasonLimitBytes = 1'000;
constexpr std::size_t kJobsPerPage = 1'000;

struct Endpoint {
  const char* file;
  const char* path;
};

// These responses hold no secrets, so they are stored as they are.
constexpr std::array kPublicEndpoints{Endpoint{"version.json", "/v1"},
                                      Endpoint{"cluster-health.json", "/v1/cluster/health"},
                                      Endpoint{"cluster-version.json", "/v1/cluster/version"},
                                      Endpoint{"peers.json", "/v1/peers"},
                                      Endpoint{"members.json", "/v1/members"},
                                      Endpoint{"recoveries.json", "/v1/recoveries"},
                                      Endpoint{"recovery.json", "/v1/recovery"},
                                      Endpoint{"config.json", "/v1/agent/config"}};

// An allow-list, so that a field that is added to jobs later stays out of the archive.
json::object public_job_fields(const json::value& job) {
  json::object kept;
  if (!job.is_object()) return kept;
  for (const model::JobField& field : model::job_fields()) {
    const json::value* value = job.get_object().if_contains(field.name);
    if (value != nullptr && field.has(model::kNotSensitive)) kept[field.name] = *value;
  }
  return kept;
}

// The error page of a proxy may repeat the request's credentials, so only dkron's text is kept.
std::string describe_status(const net::FetchResult& response) {
  std::string status = "status " + std::to_string(response.status);
  if (net::find_header(response.headers, "X-Whom").empty()) return status;
  return status + ": " + response.body.substr(0, kReasonLimitBytes);
}

class Collector {
 public:
  explicit Collector(const ApiClient& client) : client_(client) {}

  ServerDiagnostics run() {
    add_readiness();
    if (!result_.has_responded) return std::move(result_);
    for (const Endpoint& endpoint : kPublicEndpoints) {
      const auto value = get_json(endpoint.path);
      if (succeeded(endpoint.path, value)) add_json(endpoint.file, *value);
    }
    if (const auto variables = get_json("/debug/vars"); succeeded("/debug/vars", variables)) {
      add_json("variables.json", *variables);
    }
    if (auto metrics = get("/metrics"); succeeded("/metrics", metrics))
      result_.files.push_back({"metrics.txt", std::move(*metrics)});
    add_jobs();
    return std::move(result_);
  }

 private:
  // Status 503 is a valid response here: its body says why the server is not ready.
  void add_readiness() {
    const std::string path = "/health/ready";
    const auto response = client_.ask("GET", path, {}, kFirstRequestTimeout);
    if (!succeeded(path, response)) return;
    result_.has_responded = true;
    const auto value = response->status == 200 || response->status == 503
                           ? parse_json(response->body)
                           : fail(ErrorCode::Internal, describe_status(*response));
    if (succeeded(path, value)) add_json("ready.json", *value);
  }

  void add_jobs() {
    json::array jobs;
    const Result<void> listed = list_jobs(&jobs);
    if (succeeded("/v1/jobs", listed) || !jobs.empty()) add_json("jobs.json", std::move(jobs));
  }

  Result<void> list_jobs(json::array* jobs) const {
    std::size_t page_size = kJobsPerPage;
    while (true) {
      const auto page = get_json("/v1/jobs?_start=" + std::to_string(jobs->size()) +
                                 "&_end=" + std::to_string(jobs->size() + page_size));
      if (!page && page.error().code == ErrorCode::TooLarge && page_size > 1) {
        page_size /= 10;
        continue;
      }
      if (!page) return fail(page.error());
      if (!page->is_array()) return fail(ErrorCode::Corrupt, "the response is not a list");
      for (const json::value& job : page->get_array()) {
        if (jobs->size() == kDebugJobLimit) {
          return fail(ErrorCode::TooLarge,
                      "only the first " + std::to_string(kDebugJobLimit) + " jobs are included");
        }
        jobs->push_back(public_job_fields(job));
      }
      if (page->get_array().size() != page_size) return {};
    }
  }

  Result<std::string> get(const std::string& path) const {
    auto response = client_.ask("GET", path, {}, kDebugRequestTimeout);
    if (!response) return fail(response.error());
    if (!ApiClient::is_success(*response))
      return fail(ErrorCode::Internal, describe_status(*response));
    if (response->body_truncated)
      return fail(ErrorCode::TooLarge, "the response is larger than 16 MiB");
    return std::move(response->body);
  }

  Result<json::value> get_json(const std::string& path) const {
    return get(path).and_then(parse_json);
  }

  static Result<json::value> parse_json(const std::string& text) {
    json::error_code error;
    json::value value = json::parse(text, error);
    if (error) return fail(ErrorCode::Corrupt, "the response is not valid JSON");
    return value;
  }

  // Records the failure of a request.
  template <class T>
  bool succeeded(const std::string& path, const Result<T>& outcome) {
    if (!outcome) result_.failures.push_back("GET " + path + ": " + outcome.error().message);
    return outcome.has_value();
  }

  void add_json(std::string name, const json::value& value) {
    result_.files.push_back({std::move(name), model::pretty(json::serialize(value)) + "\n"});
  }

  const ApiClient& client_;
  ServerDiagnostics result_;
};

}  // namespace

ServerDiagnostics collect_diagnostics(const ApiClient& client) {
  return Collector(client).run();
}

}  // namespace dkron::cli
