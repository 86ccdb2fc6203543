#include "extensions/executor/kubernetes/pod_logs.h"

#include <fmt/format.h>

#include <algorithm>

#include "lib/base/clock.h"

namespace dkron::executor {
namespace {

// A log stream hangs if its node dies, so the pod's state is checked at least this often.
constexpr Duration kPodLogStreamLimit = seconds(60);
// Between the reads of containers that run at the same time.
constexpr Duration kPodLogPollInterval = seconds(2);
constexpr int kPodLogTries = 5;
// The exit is known by then, so waiting for the output must not make the run lost.
constexpr Duration kPodLogThrottlingLimit = minutes(10);
constexpr Duration kUrgentPodLogLimit = seconds(15);

// Null unless a single container runs, and no other can start before it has ended.
const PodContainer* find_only_writer(const PodState& pod) {
  const PodContainer* running = nullptr;
  bool has_waiting = false;
  for (const PodContainer& container : pod.containers) {
    if (container.stage == PodContainer::Stage::Waiting) has_waiting = true;
    if (container.stage != PodContainer::Stage::Running) continue;
    if (running != nullptr) return nullptr;
    running = &container;
  }
  return running != nullptr && has_waiting && running->kind != PodContainer::Kind::Init ? nullptr
                                                                                        : running;
}

}  // namespace

void PodLogs::follow(RemoteCall& call, const KubeTarget& target, const PodState& pod) {
  if (system_clock().steady() < next_read_) return;
  Duration wait{0};
  if (!copy_all(call, target, pod, false)) {
    wait = backoff_.next();
  } else {
    backoff_ = cloud::Backoff();
    if (pod.is_working && find_only_writer(pod) == nullptr) wait = kPodLogPollInterval;
  }
  next_read_ = system_clock().steady() + wait;
}

Result<void> PodLogs::finish(RemoteCall& call, const KubeTarget& target, const PodState& pod,
                             bool is_urgent) {
  backoff_ = cloud::Backoff();
  Result<void> copied;
  for (int failures = 0; !(copied = copy_all(call, target, pod, true));) {
    const bool may_pass = copied.error().code == ErrorCode::RateLimited ||
                          (is_temporary_kube_error(copied.error()) && ++failures < kPodLogTries);
    const Duration wait = backoff_.next();
    if (!may_pass || backoff_.total() > (is_urgent ? kUrgentPodLogLimit : kPodLogThrottlingLimit) ||
        !call.pause(wait))
      break;
  }
  if (call.interrupted() || logs_.empty()) return copied;
  for (auto& [container, log] : logs_) write(call, pod, container, log.entries.finish());
  if (copied) call.end_output();
  return copied;
}

// One container's error does not keep the others from being read.
Result<void> PodLogs::copy_all(RemoteCall& call, const KubeTarget& target, const PodState& pod,
                               bool is_last) {
  const PodContainer* streamed = is_last ? nullptr : find_only_writer(pod);
  Result<void> outcome;
  for (const PodContainer& container : pod.containers) {
    if (!container.has_log || &container == streamed) continue;
    const bool has_ended = container.stage == PodContainer::Stage::Ended &&
                           container.kind != PodContainer::Kind::Sidecar;  // Those restart.
    if (!is_last && !has_ended && !pod.is_working) continue;
    auto copied = copy(call, target, pod, container.name,
                       is_last || has_ended ? Read::Last : Read::Available);
    if (!copied && copied.error().code == ErrorCode::RateLimited) return copied;
    if (outcome) outcome = std::move(copied);
  }
  if (streamed == nullptr || !pod.is_working) return outcome;
  const Duration since = system_clock().steady();
  auto copied = copy(call, target, pod, streamed->name, Read::Stream);
  return system_clock().steady() - since >= kPodLogStreamLimit ? Result<void>() : copied;
}

Result<void> PodLogs::copy(RemoteCall& call, const KubeTarget& target, const PodState& pod,
                           const std::string& container, Read read) {
  if (const auto known = logs_.find(container); known != logs_.end() && known->second.is_complete)
    return {};
  if (pod.is_deleted) return fail(ErrorCode::NotFound, "the pod was deleted");
  if (logs_.empty()) call.begin_output({});
  auto found = logs_.find(container);
  if (found == logs_.end())
    found = logs_.emplace(container, Log{TimestampedLog(pod.secrets)}).first;
  Log& log = found->second;
  log.entries.begin_response();
  KubeRequest request{
      .what = "cannot read the log of the container " + container,
      .method = "GET",
      .api = "/api/v1",
      .path = fmt::format("/pods/{}/log?timestamps=true&container={}{}", pod.name, container,
                          read == Read::Stream ? "&follow=true" : ""),
      .timeout = pod.exit && !pod.exit->is_lost ? Duration(hours(1)) : kPodLogStreamLimit,
      .wants_unfinished_line = read == Read::Last};
  if (!log.entries.last_time().is_zero())
    request.path += "&sinceTime=" + format_rfc3339(log.entries.last_time().floor_seconds());
  request.on_line = [&](std::string_view line) {
    write(call, pod, container, log.entries.read(line));
    return true;
  };
  const auto body = send_to_kube(target, request, call.interrupted(), &backoff_);
  if (!body) return fail(body.error());
  log.is_complete = read == Read::Last;
  if (log.is_complete) write(call, pod, container, log.entries.finish());
  return {};
}

void PodLogs::write(RemoteCall& call, const PodState& pod, const std::string& container,
                    std::string_view output) {
  if (output.empty()) return;
  if (pod.containers.size() > 1 && container != last_writer_)
    call.write(fmt::format("{}==> {} <==\n", is_line_open_ ? "\n" : "", container));
  last_writer_ = container;
  is_line_open_ = !output.ends_with('\n');
  call.write(output);
}

}  // namespace dkron::executor
