#include "lib/net/socket_watch.h"

#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <chrono>

namespace dkron::net {
namespace {

UniqueFd make_readable_descriptor() {
  return UniqueFd(::eventfd(1, EFD_CLOEXEC));
}

TEST(SocketWatch, an_ignored_socket_has_no_events_and_ends_only_one_wait_early) {
  SocketWatch sockets;
  const UniqueFd socket = make_readable_descriptor();
  sockets.watch(socket.get(), EPOLLIN);
  ASSERT_EQ(sockets.wait(0).size(), 1U);

  sockets.ignore(socket.get());
  EXPECT_TRUE(sockets.wait(0).empty());
  const auto began = std::chrono::steady_clock::now();
  EXPECT_TRUE(sockets.wait(20).empty());
  EXPECT_GE(std::chrono::steady_clock::now() - began, std::chrono::milliseconds(20));

  sockets.watch(socket.get(), EPOLLIN);
  EXPECT_EQ(sockets.wait(0).size(), 1U);
}

TEST(SocketWatch, a_new_socket_with_the_number_of_a_closed_one_is_watched) {
  SocketWatch sockets;
  for (int round = 0; round < 2; ++round) {
    const UniqueFd socket = make_readable_descriptor();
    sockets.watch(socket.get(), EPOLLIN);
    const auto& ready = sockets.wait(0);
    ASSERT_EQ(ready.size(), 1U);
    EXPECT_EQ(ready[0].fd, socket.get());
    sockets.ignore(socket.get());
  }
}

}  // namespace
}  // namespace dkron::net
