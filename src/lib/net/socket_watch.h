// SocketWatch: an epoll set for sockets that are watched again and again, as pooled ones are.
//
// Adding and removing a socket for each request costs more than modifying its entry once, so a
// socket stays in the set until it is closed or has an event that nobody asked for. One thread.
#pragma once

#include <cstdint>
#include <vector>

#include "lib/base/file.h"

namespace dkron::net {

class SocketWatch {
 public:
  struct Event {
    int fd = -1;
    std::uint32_t events = 0;  // As in epoll_event.
  };

  SocketWatch();

  void watch(int fd, std::uint32_t events);
  // The same for a socket that was watched before, without a system call if nothing has changed.
  void watch_again(int fd, std::uint32_t events);
  // Call it before closing the socket.
  void ignore(int fd);
  // May return early without events. A negative timeout never expires.
  const std::vector<Event>& wait(int timeout_ms);

 private:
  struct Entry {
    std::uint32_t events = 0;  // Those in the epoll set.
    bool is_watched = false;
  };

  UniqueFd epoll_;
  std::vector<Entry> entries_;  // By descriptor.
  std::vector<Event> ready_;
};

}  // namespace dkron::net
