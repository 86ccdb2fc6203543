// Members of the gossip pool, in the form that the API reports them. Plain values.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace dkron::model {

struct Member {
  std::string name;
  std::string address;
  std::uint16_t port = 0;
  std::map<std::string, std::string> tags;
  int status = 1;  // 0 none, 1 alive, 2 leaving, 3 left, 4 failed
  // Protocol minimum, maximum, current of memberlist, then of Serf.
  std::array<int, 6> versions{1, 5, 2, 2, 5, 4};
  std::string refused{};  // Why it is no member, although it tries to be; empty: it is one.
};

// Of the gossip layer, as GET /v1 shows it.
struct GossipStatus {
  std::size_t members = 1;  // Failed and left ones too.
  std::size_t failed = 0;
  std::size_t left = 0;
  int health_score = 0;
  bool is_encrypted = false;
  std::uint64_t member_time = 1;
  std::uint64_t event_time = 1;
  std::uint64_t query_time = 1;
  std::size_t intent_queue = 0;
  std::size_t event_queue = 0;
  std::size_t query_queue = 0;
};

}  // namespace dkron::model
