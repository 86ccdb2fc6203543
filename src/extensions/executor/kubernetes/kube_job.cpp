#include "extensions/executor/kubernetes/kube_job.h"

#include <algorithm>
#include <utility>

#include "extensions/executor/kubernetes/job_status.h"
#include "extensions/executor/kubernetes/pod_events.h"
#include "extensions/executor/kubernetes/pod_logs.h"
#include "lib/base/clock.h"
#include "lib/base/try.h"

namespace dkron::executor {
namespace {

constexpr Duration kPodCheckInterval = milliseconds(250);
// How often the Job itself is requested while it has no pod.
constexpr Duration kPodlessCheckInterval = seconds(30);
// The first wait before its events are requested. The waits double up to the interval above.
constexpr Duration kFirstEventCheck = milliseconds(500);
// In a burst of pods, the kubelet reports errors that pass, such as "pull QPS exceeded".
constexpr Duration kPodStartErrorLimit = minutes(1);
constexpr Duration kPodObstacleTimeout = seconds(5);
constexpr Duration kPodDeletionMargin = minutes(1);
// For a refused connection or token: the API server may be restarting, or the token rotating.
constexpr int kKubeAccessTries = 4;

class KubeJob final : public RemoteWork {
 public:
  KubeJob(std::shared_ptr<PodWatch> watch, KubeIdentity identity, std::string manifest)
      : watch_(std::move(watch)),
        identity_(std::move(identity)),
        manifest_(std::move(manifest)),
        may_exist_(manifest_.empty()) {}
  ~KubeJob() override { watch_->unsubscribe(identity_.attempt_id); }

  Result<std::string> launch(RemoteCall& call) override {
    // Without the permission to watch pods, the Job would run and its result would be lost.
    Result<std::optional<PodState>> pod;
    do {
      pod = watch_->find(identity_.attempt_id);
    } while (!pod && pod.error().code == ErrorCode::Canceled && call.pause(milliseconds(20)));
    if (!pod && pod.error().code == ErrorCode::Forbidden) return fail(pod.error());
    cloud::Backoff backoff;
    for (int tries = 1;; ++tries) {
      const auto created = send(call, {"cannot create the Job", "POST", "/apis/batch/v1",
                                       "/jobs?fieldValidation=Strict", manifest_});
      const ErrorCode code = created ? ErrorCode::Ok : created.error().code;
      if (created || code == ErrorCode::Conflict || code == ErrorCode::OutcomeUnknown)
        may_exist_ = true;
      if (created || code == ErrorCode::Conflict) return identity_.name;
      const bool may_pass = code == ErrorCode::Unavailable || code == ErrorCode::Unauthenticated
                                ? tries < kKubeAccessTries
                                : is_temporary_kube_error(created.error());
      if (may_pass && !is_start_overdue() && call.pause(backoff.next())) continue;
      if (!may_exist_) return fail(created.error());
      creation_error_ = created.error().message;
      return identity_.name;  // follow() finds out.
    }
  }

  Result<std::optional<RemoteExit>> follow(RemoteCall& call) override {
    const auto found = watch_->find(identity_.attempt_id);
    // Time in which the pod cannot be seen is not held against it.
    if (!found && found.error().code == ErrorCode::RateLimited) restart_start_timeout();
    if (!found && found.error().code != ErrorCode::Canceled) return fail(found.error());
    if (!found) return wait(call);
    if (!*found) return follow_without_pod(call);
    const PodState& pod = **found;
    if (pod.exit || pod.is_deleted) return finish(call, pod);
    if (!pod.deletion_deadline.is_zero() &&
        system_clock().wall() > pod.deletion_deadline + kPodDeletionMargin)
      return fail(ErrorCode::Unavailable, "the pod was deleted, but its node does not respond");
    if (const auto reason = find_start_failure(call, pod)) {
      static_cast<void>(logs_.finish(call, watch_->target(), pod, true));
      return abandon(call, *reason);
    }
    logs_.follow(call, watch_->target(), pod);
    // A log stream lasts as long as its container works.
    if (!pod.is_starting) restart_start_timeout();
    return wait(call);
  }

  Result<void> stop(RemoteCall& call) override {
    is_ending_ = true;
    const auto pod = watch_->find(identity_.attempt_id);
    // After a restart, the pod may turn out to have finished in time.
    if (!pod && pod.error().code == ErrorCode::Canceled) return fail(pod.error());
    if (pod && *pod && (*pod)->exit) return {};
    auto removed = remove(call);
    if (removed || removed.error().code == ErrorCode::OutcomeUnknown) has_sent_stop_ = true;
    if (removed && pod && *pod && (*pod)->is_starting)
      call.warn("the pod had not started" + explain_wait(call, **pod));
    return removed;
  }

  Result<void> clean_up(RemoteCall& call) override {
    return may_exist_ ? remove(call) : Result<void>();
  }

 private:
  // It waits out throttling.
  Result<std::string> send(RemoteCall& call, const KubeRequest& request) {
    for (cloud::Backoff backoff;;) {
      auto body = send_to_kube(watch_->target(), request, call.interrupted(), &backoff);
      if (body || body.error().code != ErrorCode::RateLimited) return body;
      const Duration since = system_clock().steady();
      if (!call.wait_out(backoff, body.error())) return body;
      waiting_since_ += system_clock().steady() - since;
    }
  }

  void restart_start_timeout() { waiting_since_ = system_clock().steady(); }

  bool is_start_overdue() const {
    return identity_.start_timeout > Duration(0) &&
           system_clock().steady() - waiting_since_ >= identity_.start_timeout;
  }

  static std::optional<RemoteExit> wait(RemoteCall& call) {
    call.pause(kPodCheckInterval);
    return std::nullopt;
  }

  Result<void> remove(RemoteCall& call) {
    const auto removed = send(call, {"cannot delete the Job", "DELETE", "/apis/batch/v1",
                                     "/jobs/" + identity_.name + "?propagationPolicy=Background"});
    if (!removed && removed.error().code != ErrorCode::NotFound) return fail(removed.error());
    may_exist_ = false;
    return {};
  }

  // The Job is deleted first, so that it cannot start after the run has failed.
  Result<std::optional<RemoteExit>> abandon(RemoteCall& call, std::string reason) {
    if (auto removed = remove(call); !removed) return fail(removed.error());
    return RemoteExit{.reason = std::move(reason)};
  }

  std::optional<std::string> find_start_failure(RemoteCall& call, const PodState& pod) {
    const Duration now = system_clock().steady();
    if (!pod.has_start_error) {
      start_error_.clear();
    } else if (start_error_.empty()) {
      // The first message has the cause; later ones may only mention the backoff.
      start_error_ = pod.waiting_reason;
      start_error_since_ = now;
    }
    const bool is_overdue = pod.is_starting && is_start_overdue();
    if (!start_error_.empty() && (is_overdue || now - start_error_since_ >= kPodStartErrorLimit))
      return "the pod cannot start: " + start_error_;
    if (!is_overdue) return std::nullopt;
    return "the pod did not start within " + format_duration(identity_.start_timeout) +
           explain_wait(call, pod);
  }

  static KubeRequest events_request(const PodState& pod) {
    return {"cannot list the pod's events", "GET", "/api/v1", pod_events_path(pod)};
  }

  // ": REASON", if there is one. The run fails in any case, so the events get one short try.
  std::string explain_wait(const RemoteCall& call, const PodState& pod) const {
    const std::string& reason = pod.waiting_reason;
    if (reason != "ContainerCreating" && reason != "PodInitializing")
      return reason.empty() ? "" : ": " + reason;
    KubeRequest request = events_request(pod);
    request.timeout = kPodObstacleTimeout;
    cloud::Backoff backoff;
    const auto events = send_to_kube(watch_->target(), request, call.interrupted(), &backoff);
    if (!events)
      return ": " + reason + "; a volume may be missing (" + events.error().message + ")";
    const std::string obstacle = read_pod_events(*events, pod).obstacle;
    return ": " + (obstacle.empty() ? reason : obstacle);
  }

  // A program that handles SIGTERM can exit with 0 before its work is done.
  Result<void> note_kubelet_kill(RemoteCall& call, const PodState& pod, RemoteExit* exit) {
    const bool has_cause =
        exit->has_failed && (!pod.disruption.empty() || !pod.deletion_deadline.is_zero());
    if (!exit->code || exit->was_stopped || has_cause ||
        std::ranges::none_of(pod.containers, &PodContainer::may_be_killed))
      return {};
    const auto listed = send(call, events_request(pod));
    if (!listed && listed.error().code != ErrorCode::Forbidden &&
        listed.error().code != ErrorCode::NotFound)
      return fail(listed.error());
    const PodEvents events = read_pod_events(listed.value_or(""), pod);
    if (!events.kill.empty()) {
      exit->has_failed = true;
      exit->reason = events.kill + (exit->reason.empty() ? "" : "; ") + exit->reason;
    } else if (events.has_failed_probe) {
      call.warn(
          "a probe of the container failed. No event says that it was stopped, but Kubernetes can "
          "drop events");
    } else if (!events.has_container_events) {
      call.warn("it is unknown whether a probe or a hook stopped the container: " +
                (listed ? "Kubernetes has no events of it" : listed.error().message));
    }
    return {};
  }

  Result<std::optional<RemoteExit>> follow_without_pod(RemoteCall& call) {
    if (has_sent_stop_) return RemoteExit{.was_stopped = true};
    if (is_start_overdue() && !creation_error_.empty()) return abandon(call, creation_error_);
    if (system_clock().steady() >= next_job_check_) {
      const auto job = get_job(call);
      if (!job && job.error().code == ErrorCode::NotFound && !creation_error_.empty())
        return RemoteExit{.reason = creation_error_};
      if (!job) return fail(job.error());
      next_job_check_ = system_clock().steady() + kPodlessCheckInterval;
      // Its pod may have been deleted while the node was down.
      if (job->failure) return RemoteExit{.reason = *job->failure + "; its pod no longer exists"};
      if (job->is_complete) {
        call.warn("there is no output, because the pod has been deleted");
        return RemoteExit{.code = 0};
      }
    }
    const bool is_overdue = is_start_overdue();
    if (is_overdue || system_clock().steady() >= next_event_check_) check_events(call);
    if (refusal_.is_permanent) return abandon(call, "the pod was rejected: " + refusal_.message);
    if (!is_overdue) return wait(call);
    return abandon(call, "no pod was created within " + format_duration(identity_.start_timeout) +
                             (refusal_.message.empty() ? "; check the namespace's events"
                                                       : ": " + refusal_.message));
  }

  // Only an event says why the Job controller cannot create the pod.
  void check_events(RemoteCall& call) {
    const auto events = send(call, {"cannot list the Job's events", "GET", "/api/v1",
                                    pod_refusals_path(identity_.name)});
    refusal_ = events ? read_pod_refusal(*events) : PodRefusal{events.error().message};
    event_interval_ = std::min(2 * event_interval_, kPodlessCheckInterval);
    next_event_check_ = system_clock().steady() + event_interval_;
  }

  Result<JobStatus> get_job(RemoteCall& call) {
    return send(call, {"cannot get the Job", "GET", "/apis/batch/v1", "/jobs/" + identity_.name})
        .transform(read_job_status);
  }

  Result<std::optional<RemoteExit>> finish(RemoteCall& call, const PodState& pod) {
    RemoteExit exit = final_pod_exit(pod);
    exit.was_stopped = has_sent_stop_;
    // The deletion may have begun before the pod's end, and the Job controller has seen which it
    // was.
    if (exit.code == 0 && !exit.has_failed && !exit.was_stopped &&
        !pod.deletion_deadline.is_zero()) {
      const auto job = get_job(call);
      if (!job && job.error().code != ErrorCode::NotFound) return fail(job.error());
      if (job && job->failure) exit = {.reason = "the pod was deleted, and " + *job->failure};
    }
    DK_TRY(note_kubelet_kill(call, pod, &exit));
    const auto copied = logs_.finish(call, watch_->target(), pod, is_ending_);
    if (call.interrupted()) return std::nullopt;
    if (!copied && !has_sent_stop_)
      call.warn("the output may be incomplete: " + copied.error().message);
    return exit;
  }

  const std::shared_ptr<PodWatch> watch_;
  const KubeIdentity identity_;
  const std::string manifest_;
  Duration waiting_since_ = system_clock().steady();  // The start of start_timeout.
  // A new Job normally gets its pod before these.
  Duration next_job_check_ =
      waiting_since_ + (manifest_.empty() ? Duration(0) : kPodlessCheckInterval);
  Duration next_event_check_ = waiting_since_ + kFirstEventCheck;
  Duration event_interval_ = kFirstEventCheck / 2;
  PodRefusal refusal_;
  PodLogs logs_;
  std::string creation_error_;  // Set if it is unknown whether the Job was created.
  std::string start_error_;
  Duration start_error_since_{0};
  bool may_exist_;
  bool is_ending_ = false;  // By a timeout or cancellation.
  bool has_sent_stop_ = false;
};

}  // namespace

std::unique_ptr<RemoteWork> make_kube_work(std::shared_ptr<PodWatch> watch, KubeIdentity identity,
                                           std::string manifest) {
  return std::make_unique<KubeJob>(std::move(watch), std::move(identity), std::move(manifest));
}

}  // namespace dkron::executor
