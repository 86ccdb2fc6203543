#include "domain/secrets/quota.h"

#include <algorithm>
#include <map>
#include <utility>

namespace dkron::secrets {

Result<Quota::Reservation> Quota::reserve(const SecretTable& table, const std::string& caller,
                                          const std::string& name, std::size_t size_bytes) {
  std::map<std::string, std::size_t> sizes;
  const std::string prefix = caller + " from ";
  for (const auto& [stored, secret] : table) {
    if (secret.changed_by().starts_with(prefix))
      sizes.emplace_hint(sizes.end(), stored, plain_size_of(secret.value()).value_or(0));
  }
  std::erase_if(unfinished_, [](const auto& write) { return write.expired(); });
  for (const auto& weak : unfinished_) {
    if (const Reservation write = weak.lock(); write != nullptr && write->caller == caller)
      sizes[write->name] = std::max(sizes[write->name], write->size_bytes);
  }
  const bool is_new = !sizes.contains(name);
  const bool grows = size_bytes > std::exchange(sizes[name], size_bytes);
  std::size_t total_bytes = 0;
  for (const auto& entry : sizes) total_bytes += entry.second;
  const auto refuse = [&caller](const std::string& limit) {
    return fail(ErrorCode::Conflict, "the secrets that " + caller + " has set would exceed " +
                                         limit + "; delete unused ones, or use a management token");
  };
  if (is_new && sizes.size() > kSecretsLimit) return refuse("its limit of 1000 secrets");
  if (grows && total_bytes > kLimitBytes) return refuse("its limit of 4 MiB");
  auto reservation = std::make_shared<const Write>(Write{caller, name, size_bytes});
  unfinished_.push_back(reservation);
  return reservation;
}

}  // namespace dkron::secrets
