// DockerLog: extracts a container's output from responses to GET /containers/ID/logs?timestamps=1.
//
// A response is a sequence of frames. Each has a header of eight bytes: the stream's number, three
// zeros, and the length of the rest in big-endian order. The rest is a timestamp, a space and the
// output. Every response starts with the oldest output that the engine still has, so the timestamps
// tell which frames are new. For one thread.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/time.h"
#include "process/masker.h"

namespace dkron::executor {

class DockerLog {
 public:
  static constexpr std::size_t kFrameLimitBytes = std::size_t{16} * 1024 * 1024;

  // Each stream is masked separately, because the other one can interrupt a secret.
  explicit DockerLog(const std::vector<std::string>& secrets);

  void begin_response();
  // Returns the new output. Fails if a frame is too large.
  Result<std::string> feed(std::string_view bytes);
  // Returns what the maskers have held back.
  std::string finish();

 private:
  struct Stream {
    process::Masker masker;
    Instant last_time{};
    std::size_t frames_at_last_time = 0;
    std::size_t frames_to_skip = 0;  // Of those at last_time.
    bool is_catching_up = false;
  };

  static std::string read_frame(Stream& stream, std::string_view frame);

  std::array<Stream, 2> streams_;
  std::string buffer_;
};

}  // namespace dkron::executor
