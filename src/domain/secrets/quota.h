// Quota: limits the secrets of one caller, so that one token cannot use up the space for all.
//
// A secret counts for the caller who set it last. The server that receives a write checks it
// against its own copy of the secrets and its own unfinished writes. Main loop's thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "domain/secrets/vault.h"

namespace dkron::secrets {

class Quota {
 public:
  static constexpr std::size_t kSecretsLimit = 1'000;
  static constexpr std::size_t kLimitBytes = std::size_t{4} * 1024 * 1024;

  struct Write {
    std::string caller;
    std::string name;
    std::size_t size_bytes = 0;
  };
  // The write counts for as long as its reservation exists.
  using Reservation = std::shared_ptr<const Write>;

  // `caller` is what `changed_by` starts with, such as "token ci". Conflict if the write would
  // exceed a limit. A caller may always replace one of its values by one that is no larger.
  Result<Reservation> reserve(const SecretTable& table, const std::string& caller,
                              const std::string& name, std::size_t size_bytes);

 private:
  std::vector<std::weak_ptr<const Write>> unfinished_;
};

}  // namespace dkron::secrets
