// RouterSource: keeps a server's notify::Router current with its settings, its keys and the
// destinations of its replica. It needs neither a leader nor the log. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/state/changes.h"
#include "extensions/notify/router.h"
#include "storage/store/store.h"

namespace dkron::leader {

class RouterSource {
 public:
  struct Services {
    const store::Store& store;
    std::function<const secrets::Keyring&()> keys;
    std::function<std::uint64_t()> cluster_id;
  };
  // Blocks for a short read.
  RouterSource(Services services, config::Notifications settings);

  void set(config::Notifications settings);
  void on_change(const state::SecretChanged& change);
  void on_change(const state::StateReplaced&);

  notify::RouterPtr get() const;
  const config::Notifications& settings() const { return *settings_; }
  // Whether nothing but a job's own webhook can want any event of a run.
  bool is_silent() const { return is_silent_; }
  // The same for its success.
  bool ignores_successes() const { return ignores_successes_; }

 private:
  void forget_router();

  const Services services_;
  std::shared_ptr<const config::Notifications> settings_;
  alerts::Destinations stored_;
  bool is_silent_ = true;
  bool ignores_successes_ = true;
  // A cache, with what it was made of.
  mutable notify::RouterPtr router_;
  mutable std::vector<std::string> key_ids_;
  mutable std::uint64_t cluster_id_ = 0;
};

}  // namespace dkron::leader
