// ResponseReader: turns the bytes of a connection into one HTTP response, with Beast's parser.
//
// It reads only responses in the usual form, on which Beast and libcurl agree. At the first head,
// chunk size or trailer that is anything else, it stops, and a CurlReader reads the remainder.
// No socket and no clock. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/net/http/http.h"

namespace dkron::net {

// Of all heads and trailers of a response. Newer versions of libcurl stop at 300 KB.
inline constexpr std::size_t kResponseHeaderLimitBytes = std::size_t{256} * 1024;

class ResponseSink {
 public:
  virtual ~ResponseSink() = default;
  virtual void take_head(int status, Headers headers) = 0;
  // libcurl reports heads and trailers line by line instead. False stops the reader.
  virtual bool take_line(int status, std::string_view line) = 0;
  virtual bool take_body(std::string_view part) = 0;  // False stops the reader.
};

class ResponseReader {
 public:
  enum class State : std::uint8_t {
    Reading,
    Complete,
    Stopped,  // By the sink.
    Unusual,
    Empty,  // The connection ended before the response began.
    Cut,    // It ended within the response.
  };

  struct Remainder {
    // Brings another reader to the same point of a response. It is not meant for the sink.
    std::string preamble;
    std::string bytes;  // Received, but not yet passed to the sink.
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
  // After Unusual.
  Remainder remainder() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dkron::net
