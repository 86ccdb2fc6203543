// The two ends of the connection between a Spawner and the reaper: messages of proto/reaper.proto,
// each behind its length.
//
// Blocking sends; both ends read all the time, the Spawner's on its loop. Free functions and values
// without thread.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>

#include "lib/base/error.h"
#include "lib/base/file.h"
#include "lib/process/process.h"
#include "reaper.pb.h"

namespace dkron::process {

template <class Message>
void append_message(const Message& message, std::string* out) {
  const auto size_bytes = static_cast<std::uint32_t>(message.ByteSizeLong());
  out->append(reinterpret_cast<const char*>(&size_bytes), sizeof size_bytes);
  message.AppendToString(out);
}

// False when the other end is gone.
bool send_all(int socket, const std::string& bytes);

// What has arrived and was not taken yet.
class Inbox {
 public:
  // Reads what there is, without waiting; false when the other end is gone.
  bool fill(int socket);

  template <class Message>
  bool take(Message* message) {
    std::uint32_t size_bytes = 0;
    if (bytes_.size() - taken_ < sizeof size_bytes) return false;
    std::memcpy(&size_bytes, bytes_.data() + taken_, sizeof size_bytes);
    if (bytes_.size() - taken_ - sizeof size_bytes < size_bytes) return false;
    message->ParseFromArray(bytes_.data() + taken_ + sizeof size_bytes,
                            static_cast<int>(size_bytes));
    taken_ += sizeof size_bytes + size_bytes;
    return true;
  }

 private:
  std::string bytes_;
  std::size_t taken_ = 0;
};

// Both directions of what is told and stored of an end.
reaper::Exit to_message(const Exit& exit);
Exit from_message(const reaper::Exit& exit);
// NotFound: the output is gone, so nobody will ask how the process ended.
Result<void> write_exit(const Path& output_path, const reaper::Exit& exit);
// Whether the reaper that owns the running process has said so in that file.
bool reaper_handles_shutdown(const Path& output_path);

}  // namespace dkron::process
