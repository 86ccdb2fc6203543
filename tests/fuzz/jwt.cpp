// A key set on the first line and a JWT on the second, as a provider and a caller may send them.
#include <cstdint>

#include "extensions/oidc/claims.h"
#include "extensions/oidc/key_set.h"
#include "lib/base/assert.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace oidc = dkron::oidc;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::size_t line_end = input.find('\n');
  const auto keys = oidc::KeySet::parse(input.substr(0, line_end));
  const std::string_view rest = input.substr(line_end + 1);
  const auto jwt = oidc::parse_jwt(rest.substr(0, rest.find('\n')));
  if (!jwt) return 0;
  if (keys && keys->verify(*jwt)) DK_ASSERT(jwt->signature_bytes >= 64);

  const auto now = dkron::Instant::from_unix(1'800'000'000);
  for (const char* claim : {"groups", "/realm/roles"}) {
    const auto identity = oidc::identify(jwt->claims,
                                         {.url = "https://id.test",
                                          .audience = "dkron",
                                          .groups_claim = claim,
                                          .policies_by_group = {{"ops", "operator"}},
                                          .is_audience_client = true},
                                         now);
    if (!identity) continue;
    DK_ASSERT(identity->expires_at > now && identity->policies.size() == 1);
    DK_ASSERT(identity->name.size() <= dkron::auth::Token::kNameLimitBytes);
  }
  return 0;
}
