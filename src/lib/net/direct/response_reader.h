// ResponseReader: turns the bytes of a connection into one HTTP response, with Beast's parser.
//
// Beast is stricter than libcurl, and a request cannot be repeated with another client. So what
// libcurl tolerates, such as bare line feeds or padded chunk sizes, is first rewritten in standard
// form. Interim responses and trailers are skipped. No socket and no clock. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "lib/net/http/http.h"

namespace dkron::net {

// Of all heads and trailers of a response. Newer versions of libcurl stop at 300 KB.
inline constexpr std::size_t kResponseHeaderLimitBytes = std::size_t{256} * 1024;

class ResponseSink {
 public:
  virtual ~ResponseSink() = default;
  virtual void take_head(int status, Headers headers) = 0;
  virtual bool take_body(std::string_view part) = 0;  // False stops the reader.
};

class ResponseReader {
 public:
  enum class State : std::uint8_t {
    Reading,
    Complete,
    Stopped,  // By the sink.
    TooLarge,
    BadHead,
    BadChunkSize,
    BadChunkEnd,
    Empty,  // The connection ended before the response began.
    Cut,    // It ended within the response.
  };

  // The sink outlives the reader.
  ResponseReader(ResponseSink& sink, bool is_head_request);
  ~ResponseReader();

  // Both only while the state is Reading.
  State read(std::string_view bytes);
  State read_end();

  // After Complete.
  int status() const;
  bool allows_reuse() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dkron::net
