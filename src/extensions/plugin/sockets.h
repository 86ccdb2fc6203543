// Descriptors between an agent and its plugins. All of them are non-blocking.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "extensions/plugin/handshake.h"
#include "lib/base/file.h"
#include "lib/net/loop.h"

namespace dkron::plugin {

Result<UniqueFd> connect_to(const Endpoint& endpoint);
Result<UniqueFd> listen_on(const Path& path);

// Reads up to 64 KiB. Empty if there is nothing yet, and nothing at the end or after an error.
std::optional<std::string> read_some(int fd);

// Calls back whenever the descriptor is readable, until the callback returns false. Lives on the
// loop's thread, and must not be destroyed by its callback.
class ReadWatch {
 public:
  ReadWatch(net::Loop& loop, UniqueFd fd, std::function<bool(int fd)> on_readable);
  ReadWatch(const ReadWatch&) = delete;
  ReadWatch& operator=(const ReadWatch&) = delete;
  int fd() const { return fd_.get(); }

 private:
  void arm();

  net::Loop& loop_;
  UniqueFd fd_;
  std::function<bool(int)> on_readable_;
  std::unique_ptr<net::Loop::Watch> watch_;
};

}  // namespace dkron::plugin
