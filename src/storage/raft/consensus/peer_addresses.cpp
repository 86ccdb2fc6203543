#include "storage/raft/consensus/peer_addresses.h"

#include "lib/base/assert.h"

namespace dkron::raft {

void PeerAddresses::on_message(std::uint64_t server_id, const char* announced) {
  DK_ASSERT(announced != nullptr);
  known_[server_id].announced = announced;
}

const char* PeerAddresses::find_announced(std::uint64_t server_id, const char* configured) {
  Known& known = known_[server_id];
  if (configured != nullptr && known.configured != configured) {
    if (!known.configured.empty()) known.announced.clear();
    known.configured = configured;
  }
  return known.announced.empty() ? nullptr : known.announced.c_str();
}

}  // namespace dkron::raft
