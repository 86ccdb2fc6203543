// CappedBody: the first or the last `limit` bytes of what is appended to it, in no more memory than
// that. Used by one thread at a time.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace dkron::net {

class CappedBody {
 public:
  CappedBody(std::size_t limit, bool keep_tail) : limit_(limit), keep_tail_(keep_tail) {}

  // False when nothing that still comes can be of use.
  bool append(std::string_view bytes);
  bool is_truncated() const { return is_truncated_; }
  void clear();
  std::string take();

 private:
  void overwrite(std::string_view bytes);

  std::size_t limit_;
  bool keep_tail_;
  bool is_truncated_ = false;
  std::string bytes_;
  std::size_t oldest_ = 0;
};

}  // namespace dkron::net
