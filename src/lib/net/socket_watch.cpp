#include "lib/net/socket_watch.h"

#include <sys/epoll.h>

#include <array>
#include <cstddef>

#include "lib/base/assert.h"

namespace dkron::net {

SocketWatch::SocketWatch() : epoll_(::epoll_create1(EPOLL_CLOEXEC)) {
  DK_ASSERT(epoll_.is_open());
}

void SocketWatch::watch(int fd, std::uint32_t events) {
  const auto index = static_cast<std::size_t>(fd);
  if (index >= entries_.size()) entries_.resize(index + 1);
  entries_[index] = {events, true};
  epoll_event event{};
  event.events = events;
  event.data.fd = fd;
  // Only the kernel knows whether this is still the socket that had the number before.
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, fd, &event) != 0)
    ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event);
}

void SocketWatch::watch_again(int fd, std::uint32_t events) {
  Entry& entry = entries_.at(static_cast<std::size_t>(fd));
  entry.is_watched = true;
  if (entry.events != events) watch(fd, events);
}

void SocketWatch::ignore(int fd) {
  const auto index = static_cast<std::size_t>(fd);
  if (index < entries_.size()) entries_[index].is_watched = false;
}

const std::vector<SocketWatch::Event>& SocketWatch::wait(int timeout_ms) {
  std::array<epoll_event, 256> events;
  const int count =
      ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), timeout_ms);
  ready_.clear();
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<std::size_t>(i)];
    Entry& entry = entries_[static_cast<std::size_t>(event.data.fd)];
    if (entry.is_watched) {
      ready_.push_back({event.data.fd, event.events});
    } else {
      entry.events = 0;
      ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, event.data.fd, nullptr);
    }
  }
  return ready_;
}

}  // namespace dkron::net
