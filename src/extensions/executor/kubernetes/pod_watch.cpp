#include "extensions/executor/kubernetes/pod_watch.h"

#include <algorithm>
#include <boost/json.hpp>

#include "extensions/executor/kubernetes/kube_access.h"
#include "lib/codec/json_fields.h"
#include "lib/net/http/http.h"

namespace dkron::executor {
namespace {

constexpr int kPodPageLimit = 200;

std::string_view kube_metadata(const boost::json::object* object, std::string_view key) {
  return codec::find_text(codec::find_object(object, "metadata"), key);
}

}  // namespace

void PodWatch::run() {
  if (const auto access = load_kube_access(target().context)) {
    const std::lock_guard lock(mutex_);
    target_.context = access->context;
    if (target_.name_space.empty()) target_.name_space = access->default_namespace;
  }
  for (;;) {
    const bool must_list = resource_version_.empty();
    const Result<void> outcome = must_list ? list() : watch();
    std::unique_lock lock(mutex_);
    health_ = outcome;
    if (!outcome) {
      resource_version_.clear();
      if (outcome.error().code != ErrorCode::Forbidden &&
          outcome.error().code != ErrorCode::RateLimited)
        health_.error().code = ErrorCode::Unavailable;
    }
    if (outcome && !must_list) backoff_ = cloud::Backoff(kLongestWatchBackoff);
    if (!outcome || !must_list)
      has_stopped_.wait_for(lock, backoff_.next(), [this] { return is_stopped_.load(); });
    if (subscribers_.empty()) is_stopped_ = true;
    if (is_stopped_) return;
  }
}

void PodWatch::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  has_stopped_.notify_all();
}

bool PodWatch::subscribe(const std::string& attempt_id) {
  const std::lock_guard lock(mutex_);
  if (is_stopped_) return false;
  subscribers_.insert(attempt_id);
  return true;
}

void PodWatch::unsubscribe(const std::string& attempt_id) {
  const std::lock_guard lock(mutex_);
  subscribers_.erase(attempt_id);
  pods_.erase(attempt_id);
}

bool PodWatch::has_ended() {
  return is_stopped_;
}

KubeTarget PodWatch::target() {
  const std::lock_guard lock(mutex_);
  return target_;
}

Result<std::optional<PodState>> PodWatch::find(const std::string& attempt_id) {
  const std::lock_guard lock(mutex_);
  const auto found = pods_.find(attempt_id);
  if (found != pods_.end() && found->second.exit) return found->second;  // That cannot go stale.
  if (!health_) return fail(health_.error());
  return found == pods_.end() ? std::nullopt : std::optional(found->second);
}

std::string PodWatch::pods_path() const {
  return "/pods?labelSelector=" + net::encode_query(kPodNodeLabel + ("=" + node_id_));
}

Result<void> PodWatch::list() {
  std::set<std::string> listed;
  std::string next;
  for (int pages = 0; pages < kPodPageLimit; ++pages) {
    const std::string path =
        pods_path().append("&limit=250&continue=").append(net::encode_query(next));
    const auto body = send_to_kube(target(), {"cannot list pods", "GET", "/api/v1", path},
                                   is_stopped_, &backoff_);
    if (!body) return fail(body.error());
    const auto page = codec::parse_object(*body);
    const boost::json::array* items = codec::find_array(page ? &*page : nullptr, "items");
    if (items == nullptr)
      return fail(ErrorCode::Corrupt, "cannot list pods: the response is not a list");
    for (const boost::json::value& item : *items) {
      PodState pod = read_pod_state(item.if_object());
      listed.insert(pod.attempt_id);
      update(std::move(pod));
    }
    next = kube_metadata(&*page, "continue");
    if (!next.empty()) continue;
    resource_version_ = kube_metadata(&*page, "resourceVersion");
    if (resource_version_.empty())
      return fail(ErrorCode::Corrupt, "cannot list pods: the list has no version");
    const std::lock_guard lock(mutex_);
    for (auto& [id, pod] : pods_) pod.is_deleted = !listed.contains(id);
    std::erase_if(pods_, [this](const auto& entry) {
      return entry.second.is_deleted && !subscribers_.contains(entry.first);
    });
    return {};
  }
  return fail(ErrorCode::TooLarge, "cannot list pods: this node has more than 50,000");
}

Result<void> PodWatch::watch() {
  KubeRequest request{
      .what = "cannot watch pods",
      .method = "GET",
      .api = "/api/v1",
      .path = pods_path() + "&watch=1&allowWatchBookmarks=true&timeoutSeconds=60&resourceVersion=" +
              net::encode_query(resource_version_),
      .timeout = seconds(90)};
  request.on_line = [this](std::string_view line) {
    const auto event = codec::parse_object(line);
    const std::string_view type = codec::find_text(event ? &*event : nullptr, "type");
    const boost::json::object* object = codec::find_object(event ? &*event : nullptr, "object");
    // An error, such as that of an expired watch, has no version, and so leads to a new list.
    resource_version_ = type == "ERROR" ? "" : kube_metadata(object, "resourceVersion");
    if (resource_version_.empty()) return false;
    if (type == "BOOKMARK") return true;
    PodState pod = read_pod_state(object);
    pod.is_deleted = type == "DELETED";
    update(std::move(pod));
    return true;
  };
  const auto ended = send_to_kube(target(), request, is_stopped_, &backoff_);
  return ended || resource_version_.empty() ? Result<void>() : fail(ended.error());
}

void PodWatch::update(PodState pod) {
  const std::lock_guard lock(mutex_);
  const std::string id = pod.attempt_id;
  const auto known = pods_.find(id);
  if (known != pods_.end() && known->second.name != pod.name) return;  // Only the first pod counts.
  if (known != pods_.end()) continue_pod_state(known->second, &pod);
  if (pod.is_deleted && !subscribers_.contains(id)) {
    pods_.erase(id);
  } else {
    pods_[id] = std::move(pod);
  }
}

}  // namespace dkron::executor
