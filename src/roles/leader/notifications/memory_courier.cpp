#include "roles/leader/notifications/memory_courier.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"

namespace dkron::leader {

void report_dropped_notification(const std::string& what, const std::string& job_name,
                                 const telemetry::Counter& lost) {
  lost.add();
  log::error("notifier: Dropped an unsent notification",
             {{"notification", what}, {"job_name", job_name}});
}

void MemoryCourier::Load::add(std::size_t size_bytes) {
  ++messages;
  bytes += size_bytes;
}

void MemoryCourier::Load::remove(std::size_t size_bytes) {
  DK_ASSERT(messages > 0 && bytes >= size_bytes);
  --messages;
  bytes -= size_bytes;
}

MemoryCourier::MemoryCourier(Services services)
    : services_(std::move(services)), post_(services_.loop.poster()) {
  term_.begin();
  poll_ = term_.guard([this] { poll(); });
}

MemoryCourier::~MemoryCourier() {
  for (const auto& [id, message] : messages_)
    report_dropped_notification(message.notification->what, message.job_name, services_.lost);
}

// Nothing here is stored, so a step of the wall clock need not change any pause.
Instant MemoryCourier::now() const {
  return Instant::from_unix(0) + services_.clock.steady();
}

void MemoryCourier::add(notify::Notification notification, const std::string& job_name) {
  const std::uint64_t destination = checksum64(notification.destination);
  const std::size_t size_bytes = notification.size_bytes;
  const std::lock_guard lock(mutex_);
  const auto load = loads_.find(destination);
  if (!(load == loads_.end() ? Load() : load->second).has_room(size_bytes) ||
      all_bytes_ + size_bytes > kAllBytesLimit)
    return report_dropped_notification(notification.what, job_name, services_.lost);
  loads_[destination].add(size_bytes);
  all_bytes_ += size_bytes;
  const std::uint64_t id = ++last_id_;
  messages_[id] = {std::make_shared<const notify::Notification>(std::move(notification)), job_name,
                   destination};
  store::Notification row;
  row.set_id(id);
  row.set_topic(id);
  row.add_deliveries()->set_destination(destination);
  queue_.adopt(std::move(row), now(), Duration(0));
  send_due(destination);
}

void MemoryCourier::send_due(std::optional<std::uint64_t> destination) {
  for (OutgoingMessage& outgoing : queue_.take_due(now(), destination)) {
    const auto notification = messages_.at(outgoing.ids.front()).notification;
    services_.run(notification->destination, [this, notification, outgoing = std::move(outgoing)] {
      finish(outgoing, notification->send(is_canceled_));
    });
  }
}

void MemoryCourier::finish(const OutgoingMessage& outgoing, const notify::SendResult& sent) {
  if (!sent && sent.error().code == ErrorCode::Canceled) return;
  const DeliveryResult result = sent ? DeliveryResult() : failed_result(sent.error());
  const std::uint64_t id = outgoing.ids.front();
  const std::uint64_t destination = outgoing.delivery.destination();
  const std::lock_guard lock(mutex_);
  queue_.finish(outgoing, result, now());
  const std::vector<std::uint64_t> failed = queue_.take_failed(destination);
  const bool is_given_up = std::ranges::contains(failed, id);
  if (!sent) {
    const Message& message = messages_.at(id);
    const Duration pause = kMemoryPolicy.pause_after(outgoing.delivery.tries() + 1, result);
    log::error("notifier: error sending " + message.notification->what,
               {{"job_name", message.job_name},
                {"error", sent.error().message},
                {"next_try", is_given_up ? "none" : format_duration(pause)}});
  }
  for (const std::uint64_t other : failed) {
    if (other == id) continue;
    const Message& message = messages_.at(other);
    report_dropped_notification(message.notification->what, message.job_name, services_.lost);
    erase(other);
  }
  if (is_given_up) services_.lost.add();
  sent || is_given_up ? erase(id) : await_retry(id);
  // A destination that has failed may be paused, so even its new messages need the timer.
  if (!sent && !std::exchange(is_polling_, true)) post_(poll_);
  send_due(destination);
}

void MemoryCourier::await_retry(std::uint64_t id) {
  Message& message = messages_.at(id);
  if (message.has_failed) return;
  if (retries_.has_room(message.notification->size_bytes)) {
    message.has_failed = true;
    return retries_.add(message.notification->size_bytes);
  }
  report_dropped_notification(message.notification->what, message.job_name, services_.lost);
  queue_.forget(id);
  queue_.forget_if_idle(message.destination);
  erase(id);
}

void MemoryCourier::erase(std::uint64_t id) {
  const auto entry = messages_.extract(id);
  DK_ASSERT(!entry.empty());
  const Message& message = entry.mapped();
  const std::size_t size_bytes = message.notification->size_bytes;
  Load& load = loads_.at(message.destination);
  load.remove(size_bytes);
  if (load.messages == 0) loads_.erase(message.destination);
  if (message.has_failed) retries_.remove(size_bytes);
  all_bytes_ -= size_bytes;
}

void MemoryCourier::poll() {
  const std::lock_guard lock(mutex_);
  send_due(std::nullopt);
  is_polling_ = !messages_.empty();
  if (is_polling_) term_.after(kPollInterval, [this] { poll(); });
}

}  // namespace dkron::leader
