// Yamux: the client side of HashiCorp's stream multiplexer, without any I/O.
//
// A frame is a 12-byte header in big endian, followed by `length` bytes if it is a data frame:
//
//   version (1) | type (1) | flags (2) | stream id (4) | length (4)
//
// Received data is handed over at once, so nothing but one incomplete frame is buffered. Streams
// that the other side opens are refused. One thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/error.h"

namespace dkron::plugin {

class Yamux {
 public:
  static constexpr std::uint32_t kWindowBytes = 256U * 1024U;
  // More unsent bytes than this end the session: the other side has stopped reading.
  static constexpr std::size_t kUnsentLimitBytes = std::size_t{16} << 20;

  std::uint32_t open();
  // What exceeds the stream's window is held back until the other side extends it.
  void write(std::uint32_t stream_id, std::string_view bytes);

  // Any error ends the session. Unavailable means that the other side closed it or a stream.
  using OnData = std::function<Result<void>(std::uint32_t stream_id, std::string_view bytes)>;
  Result<void> feed(std::string_view bytes, const OnData& on_data);

  // The bytes to send. The caller removes those that it has sent.
  std::string& output() { return output_; }

 private:
  enum class Type : std::uint8_t { Data, WindowUpdate, Ping, GoAway };
  struct Header {
    Type type = Type::Data;
    std::uint32_t flags = 0;
    std::uint32_t stream_id = 0;
    std::uint32_t length = 0;
  };
  struct Stream {
    std::uint64_t send_window = kWindowBytes;
    std::uint32_t uncredited_bytes = 0;
    std::string unsent;
  };

  Result<void> on_frame(const Header& header, std::string_view data, const OnData& on_data);
  void flush(std::uint32_t stream_id, Stream* stream);
  void send(const Header& header);

  std::map<std::uint32_t, Stream> streams_;
  std::uint32_t next_id_ = 1;
  std::string input_;
  std::string output_;
};

}  // namespace dkron::plugin
