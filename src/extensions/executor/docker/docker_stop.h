// Finds out whether a container was stopped from outside. A program that handles SIGTERM can exit
// with 0 before its work is done, and only the engine's events show that. Blocking; thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "extensions/executor/docker/docker_engine.h"

namespace dkron::executor {

struct StoppedContainer {
  std::string id;
  Instant created_at;
  bool has_own_stop_signal = false;
};

// From the engine's description of the container. It does no I/O.
StoppedContainer read_stopped_container(const boost::json::object& container);

// Marks `exit` as failed or lost. An error means that the engine should be asked again; if it
// refuses to show its events, the run gets a warning instead.
Result<void> note_outside_stop(DockerEngine& engine, RemoteCall& call,
                               const StoppedContainer& container, RemoteExit* exit);

}  // namespace dkron::executor
