// DockerSweeper: removes the containers that a node could not remove after their runs,
// because it crashed or the engine was unreachable. One per executor; thread-safe.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "extensions/executor/docker/docker_engine.h"

namespace dkron::executor {

class DockerSweeper {
 public:
  static constexpr Duration kInterval = seconds(600);

  // The container of a protected attempt is never swept.
  void protect(const std::string& attempt_id);
  void unprotect(const std::string& attempt_id);

  // True the first time, and then once per kInterval.
  bool claim_turn();
  // Failures are left to the next sweep.
  void sweep(DockerEngine& engine, const RemoteCall& call, const std::string& owner);

 private:
  bool is_protected(const std::string& attempt_id);

  std::mutex mutex_;
  std::set<std::string> protected_;
  std::optional<Duration> last_turn_;
};

// Also removes its anonymous volumes, and kills it if it is running. A missing one is no error.
Result<void> remove_container(DockerEngine& engine, const RemoteCall& call, const std::string& id);

}  // namespace dkron::executor
