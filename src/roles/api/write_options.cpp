#include "roles/api/write_options.h"

#include <algorithm>

#include "domain/auth/rate_limit.h"
#include "lib/base/checksum.h"
#include "lib/base/text/numbers.h"

namespace dkron::api {
namespace {

constexpr std::size_t kKeyLimitBytes = 255;

std::string_view trim(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

// 0, which no job has, for the tags of others. Proxies that compress mark tags as weak, and the job
// is the same all the same.
std::uint64_t read_etag(std::string_view tag) {
  tag = trim(tag);
  if (tag.starts_with("W/")) tag.remove_prefix(2);
  if (tag.size() < 3 || tag.front() != '"' || tag.back() != '"') return 0;
  return whole_number(tag.substr(1, tag.size() - 2)).value_or(0);
}

state::Condition read_if_match(std::string_view text) {
  if (trim(text) == "*") return {state::Condition::Kind::Exists, {}};
  state::Condition condition{state::Condition::Kind::Revision, {}};
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(','), text.size());
    condition.revisions.push_back(read_etag(text.substr(0, end)));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return condition;
}

// 0 is "none".
std::uint64_t nonzero(std::uint64_t number) {
  return number == 0 ? 1 : number;
}

}  // namespace

std::string make_etag(std::uint64_t revision) {
  return '"' + std::to_string(revision) + '"';
}

std::string caller_of(const Exchange& exchange) {
  const auth::Principal& principal = exchange.grant().principal();
  const std::string name(exchange.query("by"));
  std::string address(auth::host_of(exchange.request().remote));
  if (principal.kind == auth::Principal::Kind::Anonymous)
    return name.empty() ? address : name + " from " + address;
  // The client chooses the name, so it comes last, where it cannot displace the rest.
  return principal.describe() + " from " + address + (name.empty() ? "" : " (for " + name + ")");
}

state::WriteOptions caller_options(const Exchange& exchange) {
  return {.by = caller_of(exchange), .proof = exchange.grant().principal().proof};
}

Result<state::WriteOptions> read_write_options(const Exchange& exchange) {
  const net::Request& request = exchange.request();
  state::WriteOptions options = caller_options(exchange);
  const std::string_view none_match = net::find_header(request.headers, "If-None-Match");
  const std::string_view match = net::find_header(request.headers, "If-Match");
  if (!none_match.empty()) {
    if (trim(none_match) != "*" || !match.empty()) {
      return fail(ErrorCode::InvalidArgument,
                  "on a write, If-None-Match must be * and cannot be combined with If-Match");
    }
    options.only_if.kind = state::Condition::Kind::Absent;
  } else if (!match.empty()) {
    options.only_if = read_if_match(match);
  }
  const std::string_view key = net::find_header(request.headers, "Idempotency-Key");
  if (key.empty() || request.method != net::Method::Post) return options;
  if (key.size() > kKeyLimitBytes) {
    return fail(ErrorCode::InvalidArgument, "Idempotency-Key is longer than 255 bytes");
  }
  // Each caller has its own keys, so that none can get the result of another's request.
  const auth::Principal& principal = exchange.grant().principal();
  const std::string owner = principal.accessor.empty() ? principal.name : principal.accessor;
  options.repeatable.request_id =
      nonzero(checksum64(owner + request.path + '\n' + std::string(key)));
  // The command line makes a key only to retry its own request.
  options.repeatable.fingerprint = key.starts_with("dkron-cli-")
                                       ? options.repeatable.request_id
                                       : nonzero(checksum64(request.target + '\n' + request.body));
  return options;
}

state::Repeatable continued(state::Repeatable repeatable, std::uint64_t step) {
  if (repeatable.request_id != 0) repeatable.request_id = nonzero(repeatable.request_id + step);
  return repeatable;
}

}  // namespace dkron::api
