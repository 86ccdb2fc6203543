// ShutdownQuery: asks systemd, once, whether the host is shutting down.
//
// Only systemd knows that from the first moment. It stops unrelated units in parallel, so other
// processes can get their signal before dkron gets one. The query runs `systemctl`, which needs
// D-Bus unless the user is root. It never waits for the response; one thread.
#pragma once

#include <sys/types.h>

#include <optional>

#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::process {

class ShutdownQuery {
 public:
  static constexpr Duration kTimeout = seconds(5);

  ShutdownQuery();
  ~ShutdownQuery();
  ShutdownQuery(const ShutdownQuery&) = delete;
  ShutdownQuery& operator=(const ShutdownQuery&) = delete;

  // Nullopt while the response is pending. False if systemd cannot be asked or does not respond.
  std::optional<bool> is_shutting_down() const;

 private:
  Duration deadline_;  // Steady time.
  UniqueFd output_;
  pid_t pid_ = 0;
};

}  // namespace dkron::process
