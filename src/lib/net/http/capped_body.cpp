#include "lib/net/http/capped_body.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace dkron::net {

bool CappedBody::append(std::string_view bytes) {
  const std::size_t room = limit_ - bytes_.size();
  const std::size_t fitting = std::min(room, bytes.size());
  bytes_.append(bytes.substr(0, fitting));
  bytes.remove_prefix(fitting);
  if (bytes.empty()) return true;
  is_truncated_ = true;
  if (keep_tail_) overwrite(bytes);
  return keep_tail_;
}

// The buffer is full: the oldest bytes make place.
void CappedBody::overwrite(std::string_view bytes) {
  if (bytes.size() > limit_) bytes.remove_prefix(bytes.size() - limit_);
  while (!bytes.empty()) {
    const std::size_t size = std::min(bytes.size(), limit_ - oldest_);
    std::memcpy(bytes_.data() + oldest_, bytes.data(), size);
    oldest_ = (oldest_ + size) % limit_;
    bytes.remove_prefix(size);
  }
}

void CappedBody::clear() {
  bytes_.clear();
  oldest_ = 0;
  is_truncated_ = false;
}

std::string CappedBody::take() {
  std::rotate(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(oldest_), bytes_.end());
  oldest_ = 0;
  return std::move(bytes_);
}

}  // namespace dkron::net
