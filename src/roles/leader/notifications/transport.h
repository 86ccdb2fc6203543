// Transport: what the delivery of notifications needs of the settings and the network. The
// simulator has its own. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/time.h"
#include "outbox.pb.h"
#include "storage/store/store.h"

namespace dkron::leader {

// Values of store::Delivery::digest. Any higher one names a digest.
inline constexpr std::uint64_t kUndecidedDigest = 0;
inline constexpr std::uint64_t kNoDigest = 1;

// One try of one notification or digest.
struct OutgoingMessage {
  std::vector<std::uint64_t> ids;  // Oldest first.
  store::Delivery delivery;        // Of the first, like the job.
  std::string job_name;
  bool is_failing = false;  // The last try at its destination failed.
};

struct DeliveryResult {
  enum class Kind : std::uint8_t { Delivered, Temporary, Refused, Redirected };
  Kind kind = Kind::Delivered;
  std::string response{};
  std::string body{};
  std::optional<Duration> retry_after{};
  std::vector<std::string> reached{};  // By this try; see store::Delivery.
  std::string target{};                // Empty: unchanged.
  bool is_revoked = false;             // The receiver would refuse any other message too.
};

class Transport {
 public:
  // Adds the deliveries of a new notification. Blocks, and runs on a worker thread.
  using Router = std::function<Result<void>(const store::Reader&, store::Notification*)>;

  virtual ~Transport() = default;
  virtual bool has_destinations() const = 0;
  virtual Duration digest_window() const = 0;
  virtual Router router() const = 0;
  // Calls `done` once, and never from inside this call.
  virtual void send(const OutgoingMessage& message, std::function<void(DeliveryResult)> done) = 0;
};

}  // namespace dkron::leader
