// JobWrites: takes jobs that people save at this server to the one that leads.
//
// A call costs more than what it carries, so writes share one if they arrive in the same turn of
// the loop, or while kCallsAtOnce calls to the address are in progress. Each write has its own
// outcome; a failed call fails all of its writes. Main loop's thread.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coordination/rpc/client/client_call.h"
#include "core/state/control.h"

namespace dkron::rpc {

class JobWrites {
 public:
  static constexpr std::size_t kCallsAtOnce = 2;
  static constexpr std::size_t kWritesOfCall = 64;
  static constexpr std::size_t kBytesOfCall = std::size_t{1} << 20;  // One write may be longer.

  JobWrites(std::shared_ptr<ClientCore> core, Metadata metadata);
  ~JobWrites();
  void set(const std::string& address, const state::SaveJob& request, state::OnJob done);

 private:
  struct Write;
  struct Lane {
    std::deque<std::unique_ptr<Write>> waiting;
    std::size_t calls = 0;  // Under way.
  };
  void send(const std::string& address);

  const std::shared_ptr<ClientCore> core_;
  const Metadata metadata_;            // Of every call.
  std::map<std::string, Lane> lanes_;  // By address; those that are busy.
};

}  // namespace dkron::rpc
