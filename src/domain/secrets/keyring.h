// Keyring: the keys of a server's secrets-key-file. The first one encrypts, and all of them
// decrypt.
//
// A value is bound to the name of its secret, so a row that is copied to another name cannot be
// decrypted. An immutable value; thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "secrets.pb.h"

namespace dkron::secrets {

// The size of the plain value. InvalidArgument if this is not what Keyring::seal() makes.
Result<std::size_t> plain_size_of(const store::SealedValue& value);

class Keyring {
 public:
  static constexpr std::size_t kKeysLimit = 16;
  static constexpr std::size_t kFileLimitBytes = std::size_t{16} * 1024;

  // One key per line, in Base64. Blank lines and lines that start with # are skipped. Errors never
  // quote the file.
  static Result<Keyring> parse(std::string file);

  Keyring followed_by(const Keyring& other) const;

  bool is_empty() const { return keys_.empty(); }
  // The ID of a key is derived from it, and reveals nothing about it.
  const std::string& first_id() const { return keys_.front().id; }
  std::vector<std::string> ids() const;
  bool has_id(std::string_view id) const { return find(id) != nullptr; }
  bool has_key(std::string_view bytes) const;

  // The keyring must not be empty.
  store::SealedValue seal(std::string_view name, std::string_view value) const;
  // NotFound if it lacks the key, Corrupt if the value was altered.
  Result<std::string> open(std::string_view name, const store::SealedValue& value) const;

 private:
  struct Key {
    std::string id;
    std::string bytes;
  };
  const Key* find(std::string_view id) const;

  std::vector<Key> keys_;
};

}  // namespace dkron::secrets
