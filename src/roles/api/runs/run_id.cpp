#include "roles/api/runs/run_id.h"

#include <algorithm>

#include "lib/base/text/base64.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/net/http/http.h"

namespace dkron::api {
namespace {

constexpr std::size_t kRunHashBytes = 32;
constexpr std::size_t kStartTimeDigits = 19;

std::optional<RunId> parse_run_hash(std::string_view text) {
  if (text.size() != kRunHashCharacters) return std::nullopt;
  // A query string turns an unencoded plus sign into a space.
  std::string hash(text);
  std::ranges::replace(hash, ' ', '+');
  const auto bytes = decode_base64(hash);
  if (!bytes || bytes->size() != kRunHashBytes) return std::nullopt;
  return RunId{.hash = std::move(hash)};
}

// An execution's ID is START-NODE, and the name of a node may contain slashes.
bool begins_like_execution_id(std::string_view text) {
  return text.find_first_not_of("0123456789") == kStartTimeDigits && text[kStartTimeDigits] == '-';
}

}  // namespace

std::optional<RunId> parse_run_id(std::string_view text, std::string_view named_job) {
  if (auto hashed = parse_run_hash(text)) return hashed;
  const std::vector<std::string_view> parts = split_at(text, '/');
  if (parts.size() != 3 || parts[0].empty() || parts[2].empty()) return std::nullopt;
  RunId id{.run = whole_number<std::int64_t>(parts[1]).value_or(0)};
  // A job's name has no percent sign, so it does no harm if the router has already decoded it.
  if (id.run <= 0 || !net::decode_segment(parts[0], &id.job)) return std::nullopt;
  if (id.job != named_job && begins_like_execution_id(text)) return std::nullopt;
  return id;
}

}  // namespace dkron::api
