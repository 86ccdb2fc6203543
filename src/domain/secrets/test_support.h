// Keys for tests.
#pragma once

#include <string>
#include <string_view>

#include "domain/secrets/keyring.h"
#include "lib/base/text/base64.h"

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
