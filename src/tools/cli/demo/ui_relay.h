// UiRelay: one address for the demo's web UI, which works as long as any server is running.
//
// A helper process copies the bytes of each connection to a server and back. It keeps using the
// same server until that one refuses a connection or is frozen. The helper ends when its socket
// closes, so that also happens if this process is killed. Only for a process with one thread.
#pragma once

#include <sys/types.h>

#include <memory>
#include <utility>

#include "lib/base/file.h"
#include "tools/cli/demo/demo_ports.h"

namespace dkron::cli {

class UiRelay {
 public:
  static Result<std::unique_ptr<UiRelay>> start(const DemoPorts& ports);
  ~UiRelay();
  UiRelay(const UiRelay&) = delete;
  UiRelay& operator=(const UiRelay&) = delete;

  // The kernel accepts connections for a frozen server, so the relay must be told to avoid it.
  void set_frozen(int server, bool is_frozen) const;

 private:
  UiRelay(pid_t helper, UniqueFd socket) : helper_(helper), socket_(std::move(socket)) {}

  pid_t helper_;
  UniqueFd socket_;
};

}  // namespace dkron::cli
