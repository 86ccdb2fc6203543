// What was accepted though it is probably not meant, as the client (`X-Dkron-Warning`) and the log
// are told. Main loop's thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "roles/api/exchange.h"
#include "roles/api/services.h"

namespace dkron::api {

// Clients refuse answers whose headers are much longer; what does not fit is left out, visibly.
inline constexpr std::size_t kWarningLimitBytes = 4'096;

inline constexpr std::string_view kMalformedText =
    "the request is not valid UTF-8; invalid characters were replaced with U+FFFD";

// JobBackend::review(), and the warnings about the job's pipeline. It belongs on a worker thread
// unless is_quick_to_review().
model::JobReview review_job(const Services& services, const model::SharedJob& shared);
bool is_quick_to_review(const Services& services, const model::Job& job);

// Those of a job as it is stored.
std::vector<std::string> find_warnings(const Services& services, const model::Job& stored,
                                       const model::JobReview& review);

// Why the job cannot run now. If find_warnings() reports the same cause, the texts are equal.
std::optional<std::string> find_run_obstacle(const Services& services, const model::Job& job,
                                             const model::JobReview& review);

// find_warnings(), and why no node can run the job unless it is disabled.
std::vector<std::string> find_save_warnings(const Services& services, const model::Job& stored,
                                            const model::JobReview& review);

// `job_name` may be "": of no single job.
void log_warnings(const std::string& job_name, const std::vector<std::string>& warnings);

// Does nothing when there are none.
void add_warning_header(const ExchangePtr& exchange, const std::vector<std::string>& warnings);

// Reads the store unless is_quick_to_review().
std::vector<std::string> find_slow_notices(const Services& services, const auth::Grant& grant,
                                           const model::SharedJob& stored);
// One X-Dkron-Notice for each of those and of the job's own, up to kWarningLimitBytes in all.
// `asked_at` is a time before the save.
void add_notice_headers(const Services& services, const ExchangePtr& exchange,
                        const model::Job& stored, Instant asked_at,
                        std::vector<std::string> slow_notices);

}  // namespace dkron::api
