#include "tools/cli/conventions/misspellings.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/edit_distance.h"
#include "lib/base/text/lists.h"
#include "tools/cli/conventions/operands.h"
#include "tools/cli/conventions/spellings.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kSuggestedNameLimit = 3;
constexpr std::size_t kMisspelledLimitBytes = 512;
constexpr Duration kHistorySearchLimit = seconds(5);

// The edit distance, except that swapping two neighbours is one mistake.
std::size_t typing_distance(std::string_view word, std::string name) {
  const auto first = std::ranges::mismatch(word, name).in2;
  const std::size_t distance = edit_distance(word, name);
  if (name.end() - first < 2) return distance;
  std::iter_swap(first, first + 1);
  return std::min(distance, edit_distance(word, name) + 1);
}

bool mentions_name(std::string_view message, std::string_view name) {
  const auto is_in_word = [message](std::size_t at) {
    return at < message.size() && (std::isalnum(static_cast<unsigned char>(message[at])) != 0 ||
                                   message[at] == '-' || message[at] == '_');
  };
  for (auto at = message.find(name); at != message.npos; at = message.find(name, at + 1)) {
    if ((at == 0 || !is_in_word(at - 1)) && !is_in_word(at + name.size())) return true;
  }
  return false;
}

// If there are too many jobs to list, it searches for both halves of the name. One mistake leaves
// one of them intact.
std::vector<std::string> candidates_for(const Found& found, const Flags& flags,
                                        const GivenName& given) {
  std::vector<std::string> candidates;
  const auto search = [&](const std::string& part) {
    if (const auto names = list_names(found, flags, given.operand.kind, part)) {
      for (const KnownName& known : *names) candidates.push_back(known.name);
    }
  };
  search("");
  if (given.operand.kind != NameKind::Job || candidates.size() < kJobNameLimit) return candidates;
  if (name_exists(found, flags, NameKind::Job, given.name).value_or(true)) return {};
  search(given.name.substr(0, given.name.size() / 2));
  search(given.name.substr(given.name.size() / 2 + 1));
  return candidates;
}

// Runs and notifications outlast their job or node. True also if the server cannot tell.
bool may_be_in_history(const Found& found, const Flags& flags, const GivenName& given) {
  const ApiClient client = client_of(flags);
  const std::string filter = noun_of(given.operand.kind) + "=" + net::encode_query(given.name);
  if (given.operand.kind == NameKind::Pool) {
    const auto jobs = array_from(client.call("GET", "/v1/jobs?_start=0&_end=1&" + filter));
    return !jobs || !jobs->empty();
  }
  if (found.is_within("notify")) {
    const auto queue = object_from(client.call("GET", "/v1/notifications?_end=1&" + filter));
    return !queue || !array_in(*queue, "deliveries").empty();
  }
  const std::string path =
      "/v1/runs?limit=1&" + filter + (is_view(found) ? "" : "&outcome=running") + "&cursor=";
  std::string cursor;
  const auto deadline = system_clock().steady() + kHistorySearchLimit;
  while (system_clock().steady() < deadline) {
    const auto page = object_from(client.call("GET", path + net::encode_query(cursor)));
    if (!page || !array_in(*page, "runs").empty()) return true;
    cursor = text_of(*page, "next_cursor");
    if (cursor.empty()) return false;
  }
  print_warnings(
      {noun_of(given.operand.kind) + " " + given.name + " does not exist, and has no recent runs"});
  return true;
}

}  // namespace

std::string nearest_names(std::string_view word, std::vector<std::string> candidates,
                          const std::string& prefix) {
  if (word.size() > kMisspelledLimitBytes || std::ranges::contains(candidates, word)) return "";
  std::ranges::sort(candidates);
  const std::size_t tolerated = word.size() <= 4 ? 1 : 2;
  std::size_t best = tolerated + 1;  // The rank of a name that only contains the word.
  std::vector<std::string> nearest;
  for (const std::string& name : candidates) {
    const std::size_t rank = std::min(typing_distance(word, name), tolerated + 1);
    if (rank > best || (rank > tolerated && (word.size() < 3 || name.find(word) == name.npos)))
      continue;
    if (rank < std::exchange(best, rank)) nearest.clear();
    if (nearest.size() < kSuggestedNameLimit && (nearest.empty() || nearest.back() != name))
      nearest.push_back(name);
  }
  return joined(nearest, " or ",
                [&prefix](const std::string& name) { return go::quote(prefix + name); });
}

std::string with_suggestion(const std::string& message, const std::string& nearest) {
  if (nearest.empty()) return message;
  return std::string(go::trim_space(message)) + "\nDid you mean " + nearest + "?";
}

Result<void> check_filter_names(const Found& found, const Flags& flags) {
  for (const GivenName& given : given_names(found, flags)) {
    if (given.operand.use != NameOperand::Use::Filter) continue;
    const auto exists = name_exists(found, flags, given.operand.kind, given.name);
    if (!exists) break;
    if (*exists || may_be_in_history(found, flags, given)) continue;
    return fail(ErrorCode::NotFound, noun_of(given.operand.kind) + " " + given.name + " not found");
  }
  return {};
}

Error suggest_names(const Found& found, const Flags& flags, Error error) {
  // Another request would fail too, or count as another failed login.
  if (error.code == ErrorCode::InvalidArgument || error.code == ErrorCode::Unavailable ||
      error.detail == ErrorDetail::CredentialsRefused ||
      error.detail == ErrorDetail::OutcomeUnknown)
    return error;
  for (const GivenName& given : given_names(found, flags)) {
    const bool is_unnamed = given.operand.use == NameOperand::Use::Unnamed;
    // Only the list of jobs is likely to be allowed. Another would add a denial to the audit log.
    if (error.detail == ErrorDetail::PermissionDenied && given.operand.kind != NameKind::Job)
      continue;
    if (given.operand.use == NameOperand::Use::Free || error.message.empty() ||
        !(is_unnamed || mentions_name(error.message, given.name)))
      continue;
    const std::string nearest = nearest_names(given.name, candidates_for(found, flags, given));
    if (nearest.empty()) continue;
    // An error that Dkron 4 also reports stays on one line.
    error.message = found.is_ours ? with_suggestion(error.message, nearest)
                                  : error.message + " (hint: did you mean " + nearest + "?)";
    break;
  }
  return error;
}

}  // namespace dkron::cli
