// Child: one process of a plugin, with its pipes and a private directory for sockets.
//
// It is a child of the loop's thread, not of the reaper, because it must not outlive the agent:
// the kernel kills it when that thread ends. Lives on that thread, and must not be destroyed by
// its callbacks. Destroying it kills its process group.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "extensions/plugin/log_forwarder.h"
#include "extensions/plugin/sockets.h"
#include "lib/base/scratch.h"
#include "lib/process/launch.h"

namespace dkron::plugin {

class Child {
 public:
  static constexpr std::size_t kHandshakeLimitBytes = std::size_t{64} * 1024;

  struct Events {
    std::function<void(const std::string& line)> on_first_line;
    std::function<void(const std::string& status)> on_exit;
  };
  Child(net::Loop& loop, LogForwarder& log, Events events);
  Result<void> start(const Path& program, const Path& working_directory);

  int pid() const { return process_->id().pid; }
  const Path& directory() const { return directory_->path(); }
  void kill() const;

 private:
  bool read_stdout(int fd);
  bool read_stderr(int fd);
  void on_exit();

  net::Loop& loop_;
  LogForwarder& log_;
  Events events_;
  std::unique_ptr<Scratch> directory_;
  std::optional<process::Started> process_;
  std::optional<std::string> first_line_{std::in_place};  // Nothing once it is complete.
  std::optional<ReadWatch> stdout_;
  std::optional<ReadWatch> stderr_;
  std::unique_ptr<net::Loop::Watch> exit_watch_;
};

}  // namespace dkron::plugin
