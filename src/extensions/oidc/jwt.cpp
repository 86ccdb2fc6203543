#include "extensions/oidc/jwt.h"

#include <algorithm>
#include <array>

#include "extensions/oidc/encoding.h"

namespace dkron::oidc {
namespace {

struct Algorithm {
  std::string_view name;
  std::string_view key_type;
};
constexpr auto kAlgorithms = std::to_array<Algorithm>({{"RS256", "RSA"},
                                                       {"RS384", "RSA"},
                                                       {"RS512", "RSA"},
                                                       {"PS256", "RSA"},
                                                       {"PS384", "RSA"},
                                                       {"PS512", "RSA"},
                                                       {"ES256", "P-256"},
                                                       {"ES384", "P-384"},
                                                       {"ES512", "P-521"}});

std::optional<boost::json::object> parse_jwt_part(std::string_view part) {
  const auto json = decode_base64url(part);
  return json ? parse_object(*json) : std::nullopt;
}

}  // namespace

std::unexpected<Error> refuse_jwt(const std::string& reason) {
  return fail(ErrorCode::Unauthenticated, "the JWT is not valid: " + reason);
}

Result<Jwt> parse_jwt(std::string_view text) {
  if (text.size() > Jwt::kLimitBytes) return refuse_jwt("it is longer than 64 KiB");
  if (std::ranges::count(text, '.') != 2) return refuse_jwt("it does not have three parts");
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  const auto header = parse_jwt_part(text.substr(0, first));
  auto claims = parse_jwt_part(text.substr(first + 1, last - first - 1));
  const auto signature = decode_base64url(text.substr(last + 1));
  if (!header || !claims || !signature) return refuse_jwt("it is malformed");
  std::string algorithm = string_of(*header, "alg");
  const auto* known = std::ranges::find(kAlgorithms, algorithm, &Algorithm::name);
  if (known == kAlgorithms.end()) {
    return refuse_jwt("the algorithm " + quote_briefly(algorithm) +
                      " is not allowed; use RS256, PS256, ES256 or their longer forms");
  }
  if (header->contains("crit"))
    return refuse_jwt("its header requires extensions (crit), which are not supported");
  return Jwt{std::string(text),         std::move(algorithm), std::string(known->key_type),
             string_of(*header, "kid"), signature->size(),    std::move(*claims)};
}

}  // namespace dkron::oidc
