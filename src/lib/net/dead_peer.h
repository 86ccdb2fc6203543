// Socket options that end a TCP connection whose peer has vanished without closing it.
//
// Without them, an idle connection stays open forever, and one with unacknowledged data retransmits
// for 15 minutes, at intervals of up to two minutes. They have no effect on other kinds of socket.
#pragma once

#include "lib/base/time.h"

namespace dkron::net {

// For connections to other systems.
inline constexpr Duration kDeadPeerTimeout = minutes(1);
// The same for gRPC, which also applies the timeout to unacknowledged data. By default, gRPC
// servers close a connection that pings more often than every five minutes.
inline constexpr int kForeignPingIntervalMs = 310'000;
inline constexpr int kForeignPingTimeoutMs = kDeadPeerTimeout / milliseconds(1);

// Ends an idle connection once the peer's host has not responded for about `timeout`.
void probe_idle_peer(int fd, Duration timeout);

// Also ends it if connecting takes that long, or if sent data stays unacknowledged for that long.
// That includes a live peer whose buffers are full because it does not read.
void drop_dead_peer(int fd, Duration timeout);

}  // namespace dkron::net
