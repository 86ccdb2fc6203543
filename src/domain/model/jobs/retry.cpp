#include "domain/model/jobs/retry.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"

namespace dkron::model {
namespace {

constexpr std::int32_t kLastExitCode = 255;

struct ExitCodes {
  std::int32_t first = 0;
  std::int32_t last = 0;
};

std::optional<std::int32_t> parse_exit_code(std::string_view text) {
  const auto code = whole_number<std::int32_t>(text);
  if (!code || *code < 0 || *code > kLastExitCode) return std::nullopt;
  return code;
}

// "75" or "100-120".
std::optional<ExitCodes> parse_exit_codes(std::string_view text) {
  const auto dash = text.find('-');
  const auto first = parse_exit_code(text.substr(0, dash));
  const auto last = dash == text.npos ? first : parse_exit_code(text.substr(dash + 1));
  if (!first || !last || *last < *first) return std::nullopt;
  return ExitCodes{*first, *last};
}

// A process that was killed at its time limit has an exit code, too, but that is not why it ended.
bool fits(std::string_view entry, const Execution& failed) {
  if (failed.lost) return entry == "lost";
  if (failed.timed_out) return entry == "timeout";
  const auto codes = parse_exit_codes(entry);
  return codes && failed.exit_code && codes->first <= *failed.exit_code &&
         *failed.exit_code <= codes->last;
}

}  // namespace

Duration RetryPauses::before(std::uint32_t attempt, std::uint32_t chance) const {
  Duration pause = std::min(delay, max_delay);
  for (std::uint32_t i = 2; i < attempt && pause > Duration(0) && pause < max_delay; ++i) {
    if (factor_percent <= 100) break;
    // No overflow: a day in nanoseconds times the largest factor.
    pause = std::min(max_delay, pause * std::int64_t{factor_percent} / 100);
  }
  const std::int64_t moved = 2 * std::int64_t{jitter_percent} * chance / 1000 - jitter_percent;
  return pause + pause * moved / 100;
}

Result<void> validate(const RetryPauses& pauses) {
  const auto is_delay = [](Duration d) {
    return d >= Duration(0) && d <= RetryPauses::kDelayLimit;
  };
  if (!is_delay(pauses.delay) || !is_delay(pauses.max_delay))
    return invalid("retry: delay and max_delay must be between 0s and 24h");
  if (pauses.factor_percent < 100 || pauses.factor_percent > RetryPauses::kFactorLimitPercent)
    return invalid("retry: factor must be between 1 and 100");
  if (pauses.jitter_percent > 100) return invalid("retry: jitter must be between 0 and 1");
  return {};
}

Result<void> validate_retry_on(const std::vector<std::string>& retry_on) {
  if (retry_on.size() > kRetryOnLimit)
    return invalid("retry_on must not have more than " + std::to_string(kRetryOnLimit) +
                   " entries");
  for (const std::string& entry : retry_on) {
    if (entry != "timeout" && entry != "lost" && !parse_exit_codes(entry)) {
      return invalid("retry_on: " + go::quote(entry) +
                     " is not valid; use \"timeout\", \"lost\", an exit code from 0 to 255, or a "
                     "range such as \"100-120\"");
    }
  }
  return {};
}

bool is_retried(const std::vector<std::string>& retry_on, const Execution& failed) {
  return retry_on.empty() || std::any_of(retry_on.begin(), retry_on.end(),
                                         [&failed](const auto& e) { return fits(e, failed); });
}

}  // namespace dkron::model
