#include "domain/alerts/silence.h"

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::alerts {
namespace {

constexpr std::size_t kSilenceReasonBytes = 500;
constexpr Duration kLongestSilence = hours(30 * 24);

Result<JobSelector> selector_of(const store::Silence& silence) {
  return JobSelector::parse({silence.jobs().begin(), silence.jobs().end()});
}

}  // namespace

Result<void> validate_silence(const store::Silence& silence) {
  if (silence.jobs().empty() && !silence.has_cluster())
    return invalid("a silence must select jobs, the cluster's problems, or both");
  DK_TRY(selector_of(silence));
  const Duration length(silence.length_ns());
  if (length < seconds(1) || length > kLongestSilence)
    return invalid("a silence must last between 1s and 720h");
  if (go::trim_space(silence.reason()).empty() || silence.reason().size() > kSilenceReasonBytes)
    return invalid("a silence needs a reason of up to 500 bytes");
  return {};
}

bool is_in_force(const store::Silence& silence, Instant now) {
  return now.unix_nanos() < silence.until_ns() &&
         (now + hours(1)).unix_nanos() > silence.since_ns();
}

SilenceSet::SilenceSet(const store::Silences& stored, Instant now) {
  for (const store::Silence& silence : stored.list()) {
    if (!is_in_force(silence, now)) continue;
    has_cluster_ = has_cluster_ || silence.has_cluster();
    selectors_.push_back(selector_of(silence).value_or(JobSelector()));
  }
}

bool SilenceSet::mutes(std::string_view job) const {
  if (job.empty()) return has_cluster_;
  return std::ranges::any_of(selectors_, [job](const auto& one) { return one.matches(job); });
}

}  // namespace dkron::alerts
