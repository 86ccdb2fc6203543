// An Inspection as JSON, for people's files and for plans: what `dkron recover inspect --format
// json` prints, GET /v1/recovery/report answers, and `dkron recover plan` reads.
//
// Numbers beyond 2^53 are texts. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "coordination/recover/inspect.h"

namespace dkron::recover {

inline constexpr int kReportFormat = 3;
inline constexpr std::size_t kReportLimitBytes = std::size_t{16} * 1024 * 1024;

std::string to_json(const Inspection& inspection);
std::string to_json(const std::vector<ToldEntry>& entries);
// InvalidArgument says what is missing or odd.
Result<Inspection> parse_report(std::string_view text);

}  // namespace dkron::recover
