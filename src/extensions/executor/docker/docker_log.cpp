#include "extensions/executor/docker/docker_log.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kDockerFrameHeaderBytes = 8;

}  // namespace

DockerLog::DockerLog(const std::vector<std::string>& secrets)
    : streams_{TimestampedLog(secrets), TimestampedLog(secrets)} {}

void DockerLog::begin_response() {
  buffer_.clear();
  for (TimestampedLog& stream : streams_) stream.begin_response();
}

Result<std::string> DockerLog::feed(std::string_view bytes, const OnStream& on_stream) {
  buffer_.append(bytes);
  std::string output;
  std::string_view rest = buffer_;
  while (rest.size() >= kDockerFrameHeaderBytes) {
    std::size_t size = 0;
    for (const char byte : rest.substr(4, 4)) size = size << 8U | static_cast<unsigned char>(byte);
    if (size > TimestampedLog::kEntryLimitBytes)
      return fail(ErrorCode::TooLarge, "a line is longer than 16 MiB");
    if (rest.size() < kDockerFrameHeaderBytes + size) break;
    const std::size_t stream = rest[0] == 1 ? 0 : 1;
    const std::string part = streams_[stream].read(rest.substr(kDockerFrameHeaderBytes, size));
    if (on_stream) on_stream(process::kStreams[stream], part);
    output += part;
    rest.remove_prefix(kDockerFrameHeaderBytes + size);
  }
  buffer_.erase(0, buffer_.size() - rest.size());
  return output;
}

std::string DockerLog::finish(const OnStream& on_stream) {
  std::string output;
  for (std::size_t stream = 0; stream < streams_.size(); ++stream) {
    const std::string part = streams_[stream].finish();
    if (on_stream) on_stream(process::kStreams[stream], part);
    output += part;
  }
  return output;
}

}  // namespace dkron::executor
