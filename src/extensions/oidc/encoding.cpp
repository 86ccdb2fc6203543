#include "extensions/oidc/encoding.h"

#include <sodium.h>

#include <boost/json.hpp>

#include "lib/base/text/go_text.h"

namespace dkron::oidc {
namespace {

constexpr int kBase64Variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
constexpr std::size_t kQuotedLimitBytes = 100;

}  // namespace

std::optional<std::string> decode_base64url(std::string_view text) {
  std::string bytes(text.size(), '\0');
  std::size_t size = 0;
  if (!text.empty() &&
      sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                        text.size(), nullptr, &size, nullptr, kBase64Variant) != 0)
    return std::nullopt;
  bytes.resize(size);
  return bytes;
}

std::string quote_briefly(std::string_view text) {
  return go::quote(text.substr(0, kQuotedLimitBytes));
}

}  // namespace dkron::oidc
