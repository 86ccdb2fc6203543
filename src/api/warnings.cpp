#include "api/warnings.h"

#include "base/log.h"
#include "secrets/vault.h"

namespace dkron::api {

std::vector<std::string> find_warnings(const Services& services, const model::Job& stored) {
  std::vector<std::string> warnings = services.jobs.warnings(stored);
  if (services.vault == nullptr) return warnings;
  if (const std::string error = services.vault->open(stored.secrets).error; !error.empty())
    warnings.push_back("runs will fail: " + error);
  return warnings;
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
