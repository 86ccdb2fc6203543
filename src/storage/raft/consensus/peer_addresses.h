// PeerAddresses: one address for all messages to a server.
//
// libraft sends requests to the address in the configuration, and responses to the one that the
// server has announced. They differ once the server has moved. At each change between them, libraft
// closes the connection and drops the messages that wait for it, such as a vote request.
//
// Owned by Guards; raft thread only.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>

namespace dkron::raft {

class PeerAddresses {
 public:
  void on_message(std::uint64_t server_id, const char* announced);
  // Null if the server has announced nothing since its configured address last changed.
  // `configured` is null for a server outside the configuration. Valid until the next call.
  const char* find_announced(std::uint64_t server_id, const char* configured);

 private:
  struct Known {
    std::string configured;
    std::string announced;
  };
  std::unordered_map<std::uint64_t, Known> known_;
};

}  // namespace dkron::raft
