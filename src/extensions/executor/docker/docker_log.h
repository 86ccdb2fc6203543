// DockerLog: extracts a container's output from responses to GET /containers/ID/logs?timestamps=1.
//
// A response is a sequence of frames. Each has a header of eight bytes: the stream's number, three
// zeros, and the length of the rest in big-endian order. The rest is an entry of a
// TimestampedLog. For one thread.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/timestamped_log.h"
#include "lib/base/error.h"
#include "lib/process/output_file.h"

namespace dkron::executor {

class DockerLog {
 public:
  // Receives the returned output too, by stream.
  using OnStream = std::function<void(process::StreamKind, std::string_view)>;

  // Each stream is masked separately, because the other one can interrupt a secret.
  explicit DockerLog(const std::vector<std::string>& secrets);

  void begin_response();
  // Returns the new output. Fails if a frame is too large.
  Result<std::string> feed(std::string_view bytes, const OnStream& on_stream = {});
  // Returns what the maskers have held back.
  std::string finish(const OnStream& on_stream = {});

 private:
  std::array<TimestampedLog, 2> streams_;
  std::string buffer_;
};

}  // namespace dkron::executor
