#include "coordination/trust/join_token.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "core/state/nodes/registry.h"
#include "domain/auth/token.h"
#include "domain/config/address.h"
#include "domain/config/config.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::trust {
namespace {

constexpr std::size_t kTokenTagsLimitBytes = 180;
constexpr std::string_view kChecksumMark = "xsumx";
constexpr std::size_t kChecksumDigits = 8;

std::string token_checksum(const std::string& text) {
  return net::sha256_hex(text).substr(0, kChecksumDigits);
}

bool ends_with_address_checksum(const JoinToken& token) {
  return token.secret.ends_with(token_checksum(joined(token.addresses, ",")));
}

bool has_intact_secret(const JoinToken& token) {
  const std::size_t end = token.secret.size() - 2 * kChecksumDigits;
  return token.secret.substr(end, kChecksumDigits) ==
         token_checksum(token.authority + token.secret.substr(0, end));
}

std::unexpected<Error> damaged_token(std::string_view sign) {
  return invalid(
      fmt::format("the join token is truncated or mistyped ({}); copy the whole output of `dkron "
                  "join-token create`",
                  sign));
}

Result<store::NodeIdentity> read_grant(const std::vector<std::string>& words, std::string* secret) {
  DK_ASSIGN(const JoinToken token, parse_join_token(words.front()));
  *secret = token.secret;
  store::NodeIdentity grant = token.role();
  for (std::size_t i = 1; i < words.size(); ++i) {
    const std::size_t equals = words[i].find('=');
    if (equals == std::string::npos) return invalid("a tag must have the form KEY=VALUE");
    (*grant.mutable_tags())[words[i].substr(0, equals)] = words[i].substr(equals + 1);
  }
  DK_TRY(check_token_tags(grant));
  return grant;
}

}  // namespace

std::string JoinToken::text() const {
  return fmt::format("dkron1.{}.{}.{}@{}", state::role_of(role()), authority, secret,
                     joined(addresses, ","));
}

void JoinToken::add_checksums() {
  secret += kChecksumMark;
  secret += token_checksum(authority + secret);
  secret += token_checksum(joined(addresses, ","));
}

// The mark itself may be mistyped.
bool JoinToken::has_checksums() const {
  return secret.contains(kChecksumMark) || ends_with_address_checksum(*this);
}

bool JoinToken::has_altered_addresses() const {
  return has_checksums() && !ends_with_address_checksum(*this);
}

store::NodeIdentity JoinToken::role() const {
  store::NodeIdentity identity;
  identity.set_is_server(is_server);
  identity.set_is_witness(is_witness);
  return identity;
}

Result<void> JoinToken::restrict_to_witness() {
  if (!is_server) {
    return invalid(
        "the join token is for an agent; create one with `dkron join-token create --witness`");
  }
  is_witness = true;
  return {};
}

Result<JoinToken> parse_join_token(std::string saved) {
  static const RE2 kToken(
      R"(\s*dkron1\.(server|witness|agent)\.([0-9a-f]{64})\.([[:alnum:]]{32,128}))"
      R"(@([\w.:,\[\]-]+)\s*)");
  if (saved.size() > JoinToken::kLimitBytes) return invalid("the join token is longer than 8 KiB");
  DK_ASSIGN(const std::string text, decode_saved_text(std::move(saved)));
  JoinToken token;
  std::string role;
  std::string addresses;
  if (!RE2::FullMatch(text, kToken, &role, &token.authority, &token.secret, &addresses))
    return damaged_token("it is malformed");
  token.is_server = role != "agent";
  token.is_witness = role == "witness";
  token.addresses = split_nonempty(addresses, ',');
  const auto is_address = [](const std::string& one) {
    const auto split = config::split_host_port(one, JoinToken::kDefaultPort);
    return split && !split->host.empty();
  };
  if (token.addresses.empty() || token.addresses.size() > JoinToken::kAddressesLimit ||
      !std::ranges::all_of(token.addresses, is_address))
    return damaged_token("it must have 1 to 16 addresses of the form HOST:PORT");
  if (token.has_checksums() && !has_intact_secret(token))
    return damaged_token("its checksum is wrong");
  return token;
}

Result<void> check_token_tags(const store::NodeIdentity& grant) {
  std::size_t size_bytes = 0;
  for (const auto& [key, value] : grant.tags()) {
    size_bytes += key.size() + value.size() + 2;
    if (size_bytes > kTokenTagsLimitBytes) return invalid("the tags are longer than 180 bytes");
    if (key.empty() || escape_control_characters(key + value) != key + value)
      return invalid("a tag needs a name, and cannot contain control characters");
    if (config::is_reserved_tag(key) || key.starts_with("dkron:"))
      return invalid("the tag " + go::quote(key) + " is reserved by dkron; use another name");
  }
  return {};
}

Result<std::optional<store::NodeIdentity>> find_preshared(std::string file,
                                                          std::string_view secret) {
  DK_ASSIGN(std::string text, decode_saved_text(std::move(file)));
  std::ranges::replace(text, '\t', ' ');
  std::optional<store::NodeIdentity> found;
  int number = 0;
  for (const std::string_view line : split_at(text, '\n')) {
    ++number;
    const auto words = split_trimmed(line, ' ');
    if (words.empty() || words.front().starts_with('#')) continue;
    std::string listed;
    auto grant = read_grant(words, &listed);
    if (!grant) return invalid(fmt::format("line {}: {}", number, grant.error().message));
    if (auth::is_same_secret(listed, secret)) found = std::move(*grant);
  }
  return found;
}

}  // namespace dkron::trust
