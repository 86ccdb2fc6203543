// The settings of a docker job, read and checked. Pure functions, thread-safe.
#pragma once

#include <string>

#include "extensions/executor/remote.h"

namespace dkron::executor {

inline constexpr const char* kAttemptLabel = "dkron.attempt-id";
inline constexpr const char* kOwnerLabel = "dkron.owner";

// What is needed to find and stop a container, also after a restart.
struct DockerIdentity {
  std::string name;
  std::string attempt_id;  // The value of kAttemptLabel.
  std::string owner;       // The value of kOwnerLabel, which identifies the node.
  Duration kill_grace{0};
};

struct DockerLaunch {
  enum class Pull { Missing, Always, Never };

  std::string image;
  Pull pull = Pull::Missing;
  std::string registry_auth;  // USER:PASSWORD, or empty.
  bool is_privileged = false;
  std::string request;  // The body of POST /containers/create.
};

Result<DockerIdentity> read_docker_identity(const RunContext& context);
Result<DockerLaunch> read_docker_launch(const RunContext& context, const DockerIdentity& identity);

}  // namespace dkron::executor
