// MemoryCourier: delivers the notifications that are not stored, through a DeliveryQueue in memory.
//
// What it drops or gives up is logged and counted, and so is what is left when it is destroyed. The
// thread that ends a try starts the next one, so deliveries continue after the loop has stopped;
// only retries need the loop. It lives on the loop's thread, but add() is thread-safe.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "core/runner/engine/term.h"
#include "extensions/notify/notifications.h"
#include "lib/base/clock.h"
#include "lib/telemetry/metrics.h"
#include "roles/leader/notifications/delivery_queue.h"

namespace dkron::leader {

// Logs and counts a notification that is lost before its last try.
void report_dropped_notification(const std::string& what, const std::string& job_name,
                                 const telemetry::Counter& lost);

class MemoryCourier {
 public:
  // Of the messages for one destination, and also of all that have had a failed try.
  static constexpr std::size_t kMessagesLimit = 10'000;
  static constexpr std::size_t kBytesLimit = std::size_t{64} << 20;
  static constexpr std::size_t kAllBytesLimit = 4 * kBytesLimit;
  static constexpr Duration kPollInterval = milliseconds(250);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    // Runs a blocking task later, on a thread for that destination. It may drop tasks only at a
    // shutdown, and all of them must have ended before the courier is destroyed.
    std::function<void(const std::string& destination, Task)> run;
    telemetry::Counter lost;
  };
  explicit MemoryCourier(Services services);
  ~MemoryCourier();
  MemoryCourier(const MemoryCourier&) = delete;
  MemoryCourier& operator=(const MemoryCourier&) = delete;

  void add(notify::Notification notification, const std::string& job_name);
  // Ends the tries in progress within a second or so.
  void cancel() { is_canceled_ = true; }

 private:
  struct Message {
    std::shared_ptr<const notify::Notification> notification;
    std::string job_name;
    std::uint64_t destination = 0;
    bool has_failed = false;
  };
  struct Load {
    std::size_t messages = 0;
    std::size_t bytes = 0;

    bool has_room(std::size_t more_bytes) const {
      return messages < kMessagesLimit && bytes + more_bytes <= kBytesLimit;
    }
    void add(std::size_t size_bytes);
    void remove(std::size_t size_bytes);
  };

  Instant now() const;
  void finish(const OutgoingMessage& outgoing, const notify::SendResult& sent);
  void poll();
  // These three need the mutex.
  void send_due(std::optional<std::uint64_t> destination);
  void await_retry(std::uint64_t id);
  void erase(std::uint64_t id);

  const Services services_;
  const Post post_;
  runner::Term term_{services_.loop};  // Lasts as long as this object.
  Task poll_;
  std::atomic<bool> is_canceled_ = false;

  std::mutex mutex_;  // Guards all that follows.
  DeliveryQueue queue_{kMemoryPolicy};
  std::map<std::uint64_t, Message> messages_;  // By the IDs of their rows in the queue.
  std::map<std::uint64_t, Load> loads_;        // By destination.
  Load retries_;
  std::size_t all_bytes_ = 0;
  std::uint64_t last_id_ = 0;
  bool is_polling_ = false;
};

}  // namespace dkron::leader
