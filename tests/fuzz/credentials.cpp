// Any bytes as an Authorization header, a proof and a request for a token. None of them may get
// access without the secret.
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "domain/auth/authenticator.h"
#include "roles/api/access/token_request.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace auth = dkron::auth;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const dkron::ManualClock clock(dkron::Instant::from_unix(1'780'000'000));
  const auto request = dkron::api::read_token_request(text, clock.wall());
  if (!request && request.error().message.empty()) std::abort();

  auth::Authenticator authenticator(clock, {"user", "password", true});
  authenticator.table().set_token({.accessor = "accessor", .secret_hash = auth::hash_secret("s")});
  authenticator.table().confirms(text);
  const auto credentials = auth::parse_authorization(text);
  if (!credentials) return 0;
  authenticator.authenticate(*credentials, text, [&credentials](const auto& principal) {
    const bool is_known = principal && (*principal)->kind != auth::Principal::Kind::Anonymous;
    if (is_known && credentials->secret != "s" && credentials->secret != "user:password")
      std::abort();
  });
  return 0;
}
