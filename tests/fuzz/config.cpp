// Any bytes as a configuration file of each format: an error for people, or values. They are also
// read with their second line repeated, since mutation alone rarely reaches the limits on nesting.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "domain/config/address_template.h"
#include "domain/config/file.h"

namespace {

using namespace dkron;

void read_in_every_format(const std::string& text) {
  for (const char* name : {"a.yaml", "a.toml", "a.json", "a.env"}) {
    const auto file = config::parse_config(name, text);
    const ErrorCode code = file ? ErrorCode::InvalidArgument : file.error().code;
    if (code != ErrorCode::InvalidArgument && code != ErrorCode::TooLarge) std::abort();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kRepeatedLimitBytes = 8;
  constexpr int kRepeats = 1'100;  // More than any limit on nesting.
  const std::string text(reinterpret_cast<const char*>(data), size);
  read_in_every_format(text);
  const auto address = config::evaluate_pipeline(text, {{"eth0", {}, 8, 0, true}});
  if (!address && address.error().message.empty()) std::abort();

  const std::size_t first = text.find('\n');
  const std::size_t second = first == text.npos ? first : text.find('\n', first + 1);
  if (second == text.npos || second - first > kRepeatedLimitBytes) return 0;
  std::string deep = text.substr(0, first);
  for (int i = 0; i < kRepeats; ++i) deep.append(text, first + 1, second - first - 1);
  read_in_every_format(deep + text.substr(second + 1));
  return 0;
}
