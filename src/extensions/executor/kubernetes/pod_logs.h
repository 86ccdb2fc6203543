// PodLogs: copies the logs of a pod's containers into a run's output. Blocking; for one thread.
//
// If the pod has several containers, the line "==> NAME <==" precedes each stretch of one's output.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "extensions/executor/kubernetes/kube_api.h"
#include "extensions/executor/kubernetes/pod_state.h"
#include "extensions/executor/timestamped_log.h"

namespace dkron::executor {

class PodLogs {
 public:
  // Copies what is new. While only one container can produce output, it follows that log for up to
  // a minute. Errors are left to finish(), if they last until then.
  void follow(RemoteCall& call, const KubeTarget& target, const PodState& pod);
  // Copies the rest, and ends the output unless that fails. `is_urgent` shortens the retries.
  Result<void> finish(RemoteCall& call, const KubeTarget& target, const PodState& pod,
                      bool is_urgent);

 private:
  enum class Read { Available, Stream, Last };
  struct Log {
    TimestampedLog entries;
    bool is_complete = false;
  };

  Result<void> copy_all(RemoteCall& call, const KubeTarget& target, const PodState& pod,
                        bool is_last);
  Result<void> copy(RemoteCall& call, const KubeTarget& target, const PodState& pod,
                    const std::string& container, Read read);
  void write(RemoteCall& call, const PodState& pod, const std::string& container,
             std::string_view output);

  std::map<std::string, Log> logs_;  // By container.
  std::string last_writer_;
  bool is_line_open_ = false;
  cloud::Backoff backoff_;
  Duration next_read_{0};
};

}  // namespace dkron::executor
