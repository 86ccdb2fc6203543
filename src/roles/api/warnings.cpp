#include "roles/api/warnings.h"

#include "domain/secrets/vault.h"
#include "lib/base/log.h"

namespace dkron::api {
namespace {

std::optional<std::string> find_secret_obstacle(const Services& services, const model::Job& job) {
  if (services.vault == nullptr) return std::nullopt;
  const std::string error = services.vault->find_obstacle(job.secrets);
  if (error.empty()) return std::nullopt;
  return "runs will fail: " + error;
}

}  // namespace

std::vector<std::string> find_warnings(const Services& services, const model::Job& stored,
                                       const model::JobReview& review) {
  std::vector<std::string> warnings = services.jobs.warnings(stored, review);
  if (auto obstacle = find_secret_obstacle(services, stored))
    warnings.push_back(std::move(*obstacle));
  return warnings;
}

std::optional<std::string> find_run_obstacle(const Services& services, const model::Job& job,
                                             const model::JobReview& review) {
  if (auto obstacle = services.jobs.find_run_obstacle(job, review)) return obstacle;
  return find_secret_obstacle(services, job);
}

void log_warnings(const std::string& job_name, const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) {
    log::warning("api: Accepted job with a warning", {{"job", job_name}, {"warning", warning}});
  }
}

void add_warning_header(const ExchangePtr& exchange, const std::vector<std::string>& warnings) {
  constexpr std::string_view kMore = " ... and more";
  std::string all;
  for (const std::string& warning : warnings) {
    all += (all.empty() ? "" : "; ") + warning;
    if (all.size() <= kWarningLimitBytes) continue;
    all.replace(kWarningLimitBytes - kMore.size(), std::string::npos, kMore);
    break;
  }
  // A header's value may hold printable ASCII only.
  for (char& c : all) c = c >= ' ' && c < 0x7f ? c : '?';
  if (!all.empty()) exchange->add_header("X-Dkron-Warning", std::move(all));
}

}  // namespace dkron::api
