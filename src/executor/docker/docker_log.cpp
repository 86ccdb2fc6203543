#include "executor/docker/docker_log.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kDockerFrameHeaderBytes = 8;

}  // namespace

DockerLog::DockerLog(const std::vector<std::string>& secrets)
    : streams_{Stream{process::Masker(process::mask_patterns(secrets))},
               Stream{process::Masker(process::mask_patterns(secrets))}} {}

void DockerLog::begin_response() {
  buffer_.clear();
  for (Stream& stream : streams_) {
    stream.frames_to_skip = stream.frames_at_last_time;
    stream.is_catching_up = true;
  }
}

Result<std::string> DockerLog::feed(std::string_view bytes) {
  buffer_.append(bytes);
  std::string output;
  std::string_view rest = buffer_;
  while (rest.size() >= kDockerFrameHeaderBytes) {
    std::size_t size = 0;
    for (const char byte : rest.substr(4, 4)) size = size << 8U | static_cast<unsigned char>(byte);
    if (size > kFrameLimitBytes) return fail(ErrorCode::TooLarge, "a line is longer than 16 MiB");
    if (rest.size() < kDockerFrameHeaderBytes + size) break;
    output +=
        read_frame(streams_[rest[0] == 1 ? 0 : 1], rest.substr(kDockerFrameHeaderBytes, size));
    rest.remove_prefix(kDockerFrameHeaderBytes + size);
  }
  buffer_.erase(0, buffer_.size() - rest.size());
  return output;
}

std::string DockerLog::finish() {
  const std::string first = streams_[0].masker.finish();
  return first + streams_[1].masker.finish();
}

std::string DockerLog::read_frame(Stream& stream, std::string_view frame) {
  const std::size_t space = frame.find(' ');
  const auto time = parse_rfc3339(frame.substr(0, space));
  // The engine's own error messages have no timestamp.
  if (!time || space == std::string_view::npos) return stream.masker.feed(frame);
  if (stream.is_catching_up && *time < stream.last_time) return "";
  if (stream.is_catching_up && *time == stream.last_time && stream.frames_to_skip > 0) {
    --stream.frames_to_skip;
    return "";
  }
  stream.is_catching_up = false;
  stream.frames_at_last_time = *time == stream.last_time ? stream.frames_at_last_time + 1 : 1;
  stream.last_time = *time;
  return stream.masker.feed(frame.substr(space + 1));
}

}  // namespace dkron::executor
