// GzipDecoder: decompresses a gzip stream piece by piece, in constant memory. It reads concatenated
// members, and its errors are those of Go's compress/gzip. Used by one thread at a time.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "lib/base/error.h"

struct z_stream_s;

namespace dkron::net {

class GzipDecoder {
 public:
  using Sink = std::function<bool(std::string_view)>;

  GzipDecoder();
  ~GzipDecoder();

  // Returns false as soon as `sink` does.
  Result<bool> decode(std::string_view bytes, const Sink& sink);
  // False if the input so far ends inside a member.
  bool is_complete() const { return is_complete_; }

 private:
  std::unique_ptr<z_stream_s> stream_;
  bool is_complete_ = true;
};

}  // namespace dkron::net
