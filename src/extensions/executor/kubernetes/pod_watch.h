// PodWatch: the pods of this node's runs in one namespace, kept current by a single watch.
//
// Thread-safe. run() occupies a thread until the watch has no subscribers or is stopped.
#pragma once

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "extensions/executor/kubernetes/kube_api.h"
#include "extensions/executor/kubernetes/pod_state.h"

namespace dkron::executor {

class PodWatch {
 public:
  PodWatch(KubeTarget target, std::string node_id)
      : node_id_(std::move(node_id)), target_(std::move(target)) {}

  void run();
  void stop();

  // False if run() has ended, so that a new watch is needed.
  bool subscribe(const std::string& attempt_id);
  void unsubscribe(const std::string& attempt_id);
  bool has_ended();

  // With the defaults that applied when the watch began, so that runs stay in their cluster and
  // namespace if the kubeconfig's current context changes.
  KubeTarget target();

  // Nothing if the attempt has no pod. Fails while the knowledge may be stale: with Canceled before
  // the first response, and otherwise with Forbidden, RateLimited or Unavailable.
  Result<std::optional<PodState>> find(const std::string& attempt_id);

 private:
  static constexpr Duration kLongestWatchBackoff = seconds(5);

  Result<void> list();
  Result<void> watch();
  void update(PodState pod);
  std::string pods_path() const;

  const std::string node_id_;
  // Only for run().
  std::string resource_version_;  // Empty when the pods must be listed.
  cloud::Backoff backoff_{kLongestWatchBackoff};

  std::atomic<bool> is_stopped_{false};
  std::mutex mutex_;
  std::condition_variable has_stopped_;
  KubeTarget target_;
  std::set<std::string> subscribers_;
  std::map<std::string, PodState> pods_;  // By attempt. Deleted ones stay while it is subscribed.
  Result<void> health_ = fail(ErrorCode::Canceled, "the pods have not been listed yet");
};

}  // namespace dkron::executor
