// The text of a join token: dkron1.ROLE.CA.SECRET@ADDRESS,ADDRESS. Pure functions, whose errors
// never quote a token.
//
// A generated SECRET ends with "xsumx" and two checksums of eight hex digits: one of the CA and the
// rest of the secret, and one of the addresses. Earlier releases take them as part of the secret.
// Their tokens, and those of the Helm chart, have none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "trust.pb.h"

namespace dkron::trust {

struct JoinToken {
  static constexpr std::size_t kLimitBytes = 8'192;
  static constexpr std::size_t kAddressesLimit = 16;
  static constexpr std::uint16_t kDefaultPort = 6868;

  bool is_server = false;
  std::string authority{};  // The CA's fingerprint.
  std::string secret{};
  std::vector<std::string> addresses{};  // Of servers' RPC ports.
  bool is_witness = false;               // Implies `is_server`.

  std::string text() const;
  // Appends them to the secret, once the other fields are set.
  void add_checksums();
  bool has_checksums() const;
  // Scripts may replace the addresses, so such a token is still tried.
  bool has_altered_addresses() const;
  store::NodeIdentity role() const;
  // Makes a join with a server's token ask for the role of a witness.
  Result<void> restrict_to_witness();
};

inline constexpr const char* kAlteredAddressesText =
    "the join token is truncated or mistyped, unless you changed the addresses after its @; copy "
    "the whole output of `dkron join-token create`";

// It accepts the text as editors save it.
Result<JoinToken> parse_join_token(std::string saved);

// The tags must leave room for dkron's own in gossip.
Result<void> check_token_tags(const store::NodeIdentity& grant);

// The role and tags that the text of a preshared-join-tokens-file grants to this secret.
Result<std::optional<store::NodeIdentity>> find_preshared(std::string file,
                                                          std::string_view secret);

}  // namespace dkron::trust
