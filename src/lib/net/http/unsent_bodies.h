// UnsentBodies: what the answers weigh that wait for their clients to read them.
//
// A client may take as long as it likes while it reads on, but all of them together take
// kLimitBytes at most: beyond it the connection is closed whose answer has been waiting for
// longest. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

namespace dkron::net {

class UnsentBodies {
 public:
  static constexpr std::size_t kLimitBytes = std::size_t{128} * 1024 * 1024;
  using Ticket = std::uint64_t;  // Never 0.

  // `give_up` must lead to remove(). The newest is never given up.
  Ticket add(std::size_t bytes, std::function<void()> give_up) {
    const Ticket ticket = ++last_ticket_;
    waiting_.emplace(ticket, Entry{bytes, std::move(give_up)});
    bytes_ += bytes;
    while (bytes_ > kLimitBytes && waiting_.size() > 1) {
      const auto give_up_oldest = waiting_.begin()->second.give_up;  // Ends with the entry.
      give_up_oldest();
    }
    return ticket;
  }
  void remove(Ticket ticket) {
    const auto found = waiting_.find(ticket);
    if (found == waiting_.end()) return;
    bytes_ -= found->second.bytes;
    waiting_.erase(found);
  }
  std::size_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::size_t bytes;
    std::function<void()> give_up;
  };
  std::map<Ticket, Entry> waiting_;
  std::size_t bytes_ = 0;
  Ticket last_ticket_ = 0;
};

}  // namespace dkron::net
