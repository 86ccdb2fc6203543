#include "extensions/executor/kubernetes/kube_job.h"

#include <algorithm>
#include <utility>

#include "extensions/executor/timestamped_log.h"
#include "lib/base/clock.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr Duration kPodCheckInterval = milliseconds(250);
// How often the Job itself is requested while it has no pod.
constexpr Duration kPodlessCheckInterval = seconds(30);
// A log stream hangs if its node dies, so the pod's state is checked at least this often.
constexpr Duration kPodLogStreamLimit = seconds(60);
constexpr Duration kLongestKubeBackoff = seconds(10);
// In a burst of pods, the kubelet reports errors that pass, such as "pull QPS exceeded".
constexpr Duration kPodStartErrorLimit = minutes(1);
constexpr Duration kPodDeletionMargin = minutes(1);
constexpr int kPodLogTries = 5;
// For a refused connection or token: the API server may be restarting, or the token rotating.
constexpr int kKubeAccessTries = 4;

bool is_temporary_kube_error(const Error& error) {
  return error.code == ErrorCode::Overloaded || error.code == ErrorCode::OutcomeUnknown;
}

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
    Duration backoff = kPodCheckInterval;
    for (int tries = 1;; ++tries, backoff = std::min(2 * backoff, kLongestKubeBackoff)) {
      const auto created = send(call, {"cannot create the Job", "POST", "/apis/batch/v1",
                                       "/jobs?fieldValidation=Strict", manifest_});
      const ErrorCode code = created ? ErrorCode::Ok : created.error().code;
      if (created || code == ErrorCode::Conflict || code == ErrorCode::OutcomeUnknown)
        may_exist_ = true;
      if (created || code == ErrorCode::Conflict) return identity_.name;
      const bool may_pass = code == ErrorCode::Unavailable || code == ErrorCode::Unauthenticated
                                ? tries < kKubeAccessTries
                                : is_temporary_kube_error(created.error());
      if (may_pass && !is_start_overdue() && call.pause(backoff)) continue;
      if (!may_exist_) return fail(created.error());
      creation_error_ = created.error().message;
      return identity_.name;  // follow() finds out.
    }
  }

  Result<std::optional<RemoteExit>> follow(RemoteCall& call) override {
    const auto found = watch_->find(identity_.attempt_id);
    if (!found && found.error().code != ErrorCode::Canceled) return fail(found.error());
    if (!found) return wait(call);
    if (!*found) return follow_without_pod(call);
    const PodState& pod = **found;
    if (pod.exit || pod.is_deleted) return finish(call, pod);
    if (!pod.deletion_deadline.is_zero() &&
        system_clock().wall() > pod.deletion_deadline + kPodDeletionMargin)
      return fail(ErrorCode::Unavailable, "the pod was deleted, but its node does not respond");
    if (pod.has_started) {
      // Errors are reported after the exit, if they last until then.
      const auto copied = copy_log(call, pod);
      call.pause(copied ? kPodCheckInterval : Duration(seconds(1)));
      return std::nullopt;
    }
    return follow_waiting_pod(call, pod);
  }

  Result<void> stop(RemoteCall& call) override {
    const auto pod = watch_->find(identity_.attempt_id);
    // After a restart, the pod may turn out to have finished in time.
    if (!pod && pod.error().code == ErrorCode::Canceled) return fail(pod.error());
    if (pod && *pod && (*pod)->exit) return {};
    auto removed = remove(call);
    if (removed || removed.error().code == ErrorCode::OutcomeUnknown) has_sent_stop_ = true;
    return removed;
  }

  Result<void> clean_up(RemoteCall& call) override {
    return may_exist_ ? remove(call) : Result<void>();
  }

 private:
  Result<std::string> send(const RemoteCall& call, const KubeRequest& request) const {
    return send_to_kube(watch_->target(), request, call.interrupted());
  }

  bool is_start_overdue() const {
    return identity_.start_timeout > Duration(0) &&
           system_clock().steady() - created_at_ >= identity_.start_timeout;
  }

  static std::optional<RemoteExit> wait(RemoteCall& call) {
    call.pause(kPodCheckInterval);
    return std::nullopt;
  }

  Result<void> remove(const RemoteCall& call) {
    const auto removed = send(call, {"cannot delete the Job", "DELETE", "/apis/batch/v1",
                                     "/jobs/" + identity_.name + "?propagationPolicy=Background"});
    if (!removed && removed.error().code != ErrorCode::NotFound) return fail(removed.error());
    may_exist_ = false;
    return {};
  }

  // The Job is deleted first, so that it cannot start after the run has failed.
  Result<std::optional<RemoteExit>> abandon(const RemoteCall& call, std::string reason) {
    if (auto removed = remove(call); !removed) return fail(removed.error());
    return RemoteExit{.reason = std::move(reason)};
  }

  Result<std::optional<RemoteExit>> follow_waiting_pod(RemoteCall& call, const PodState& pod) {
    const Duration now = system_clock().steady();
    if (!pod.has_start_error) {
      start_error_.clear();
    } else if (start_error_.empty()) {
      // The first message has the cause; later ones may only mention the backoff.
      start_error_ = pod.waiting_reason;
      start_error_since_ = now;
    }
    if (!start_error_.empty() &&
        (is_start_overdue() || now - start_error_since_ >= kPodStartErrorLimit))
      return abandon(call, "the pod cannot start: " + start_error_);
    if (!is_start_overdue()) return wait(call);
    return abandon(call, "the pod did not start within " +
                             format_duration(identity_.start_timeout) +
                             (pod.waiting_reason.empty() ? "" : ": ") + pod.waiting_reason);
  }

  Result<std::optional<RemoteExit>> follow_without_pod(RemoteCall& call) {
    if (has_sent_stop_) return RemoteExit{.was_stopped = true};
    if (is_start_overdue() && !creation_error_.empty()) return abandon(call, creation_error_);
    if (is_start_overdue()) {
      return abandon(call, "no pod was created within " + format_duration(identity_.start_timeout) +
                               "; check the namespace's quota, service accounts and events");
    }
    if (system_clock().steady() < next_job_check_) return wait(call);
    const auto body =
        send(call, {"cannot get the Job", "GET", "/apis/batch/v1", "/jobs/" + identity_.name});
    if (!body && body.error().code == ErrorCode::NotFound && !creation_error_.empty())
      return RemoteExit{.reason = creation_error_};
    if (!body) return fail(body.error());
    next_job_check_ = system_clock().steady() + kPodlessCheckInterval;
    const auto job = codec::parse_object(*body);
    const boost::json::object* status = codec::find_object(job ? &*job : nullptr, "status");
    const boost::json::object* failed = codec::find_item(status, "conditions", "type", "Failed");
    const boost::json::object* complete =
        codec::find_item(status, "conditions", "type", "Complete");
    // Its pod may have been deleted while the node was down.
    if (failed != nullptr)
      return RemoteExit{.reason =
                            "the Job failed: " + std::string(codec::find_text(failed, "message"))};
    if (complete == nullptr) return std::nullopt;
    call.warn("there is no output, because the pod has been deleted");
    return RemoteExit{.code = 0};
  }

  std::optional<RemoteExit> finish(RemoteCall& call, const PodState& pod) {
    RemoteExit exit = pod.exit.value_or(RemoteExit{.reason = "the pod was deleted"});
    exit.was_stopped = has_sent_stop_;
    if (!pod.has_started) return exit;
    Result<void> copied =
        pod.is_deleted ? fail(ErrorCode::NotFound, "the pod was deleted") : copy_log(call, pod);
    for (int tries = 1; !copied && is_temporary_kube_error(copied.error()) &&
                        tries < kPodLogTries && call.pause(tries * kPodCheckInterval);
         ++tries)
      copied = copy_log(call, pod);
    if (call.interrupted()) return std::nullopt;
    if (log_) call.write(log_->finish());
    if (copied) {
      call.end_output();
    } else if (!has_sent_stop_) {
      call.warn("the output may be incomplete: " + copied.error().message);
    }
    return exit;
  }

  Result<void> copy_log(RemoteCall& call, const PodState& pod) {
    if (!log_) {
      log_.emplace(pod.secrets);
      call.begin_output({});
    }
    log_->begin_response();
    KubeRequest request{.what = "cannot read the pod's log",
                        .method = "GET",
                        .api = "/api/v1",
                        .path = "/pods/" + pod.name + "/log?timestamps=true&container=" +
                                pod.container + (pod.exit ? "" : "&follow=true"),
                        .timeout = pod.exit ? Duration(hours(1)) : kPodLogStreamLimit,
                        .wants_unfinished_line = pod.exit.has_value()};
    if (!log_->last_time().is_zero())
      request.path += "&sinceTime=" + format_rfc3339(log_->last_time().floor_seconds());
    request.on_line = [&](std::string_view line) {
      call.write(log_->read(line));
      return true;
    };
    return send(call, request).map([](const std::string&) {});
  }

  const std::shared_ptr<PodWatch> watch_;
  const KubeIdentity identity_;
  const std::string manifest_;
  const Duration created_at_ = system_clock().steady();
  // A new Job normally gets its pod before this.
  Duration next_job_check_ =
      created_at_ + (manifest_.empty() ? Duration(0) : kPodlessCheckInterval);
  std::optional<TimestampedLog> log_;
  std::string creation_error_;  // Set if it is unknown whether the Job was created.
  std::string start_error_;
  Duration start_error_since_{0};
  bool may_exist_;
  bool has_sent_stop_ = false;
};

}  // namespace

std::unique_ptr<RemoteWork> make_kube_work(std::shared_ptr<PodWatch> watch, KubeIdentity identity,
                                           std::string manifest) {
  return std::make_unique<KubeJob>(std::move(watch), std::move(identity), std::move(manifest));
}

}  // namespace dkron::executor
