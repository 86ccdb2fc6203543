// Keys for tests.
#pragma once

#include <string>
#include <string_view>

#include "base/base64.h"
#include "secrets/keyring.h"

namespace dkron::secrets::testing_support {

inline std::string key_line(char letter) {
  return encode_base64(std::string(32, letter)) + "\n";
}

// One key for each letter.
inline Keyring keys_of(std::string_view letters) {
  std::string file;
  for (const char letter : letters) file += key_line(letter);
  return Keyring::parse(file).value();
}

}  // namespace dkron::secrets::testing_support
