// Host: the plugins of this node.
//
// A plugin costs nothing until its first call, which gives it a thread of its own. A slow or noisy
// plugin therefore delays no other, and never the main loop. The list is fixed at construction.
// Thread-safe.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "extensions/plugin/call.h"
#include "extensions/plugin/discovery.h"
#include "extensions/plugin/status.h"

namespace dkron::plugin {

class Plugin {
 public:
  explicit Plugin(PluginFile file);
  ~Plugin();  // Waits for the process to end.

  const PluginFile& file() const { return file_; }
  Status status() const;
  void mark_overridden();

  // After stop(), `done` is called from inside.
  CallId call(Call call);
  void cancel(CallId id, std::string reason);
  // Fails all calls and asks the process to exit, without waiting for either.
  void stop();

 private:
  struct Thread;
  void publish(const Status& status);

  const PluginFile file_;
  mutable std::mutex mutex_;
  Status status_;
  CallId last_id_ = 0;
  bool is_stopped_ = false;
  std::unique_ptr<Thread> thread_;
};

class Host {
 public:
  explicit Host(const std::vector<PluginFile>& files);

  const std::vector<std::unique_ptr<Plugin>>& plugins() const { return plugins_; }
  // One for each plugin that is down, in Dkron 4's words.
  std::vector<std::string> health_issues() const;
  void stop();

 private:
  std::vector<std::unique_ptr<Plugin>> plugins_;
};

}  // namespace dkron::plugin
