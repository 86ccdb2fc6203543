// NetworkTransport: sends the messages of the outbox on its own threads. Main loop's thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "lib/net/lanes.h"
#include "lib/telemetry/metrics.h"
#include "roles/leader/notifications/composer.h"
#include "roles/leader/notifications/router_source.h"

namespace dkron::leader {

class NetworkTransport final : public Transport {
 public:
  struct Services {
    Post post;
    const store::Store& store;
    const RouterSource& router;
    processor::EntriesPtr entries;
    std::string node_name;
    telemetry::CounterFamily processor_failures;
  };
  explicit NetworkTransport(Services services) : services_(std::move(services)) {}
  ~NetworkTransport() override { is_stopping_ = true; }

  bool has_destinations() const override;
  Duration digest_window() const override { return services_.router.settings().digest; }
  Router router() const override;
  void send(const OutgoingMessage& message, std::function<void(DeliveryResult)> done) override;
  // One try of a message that is not in the outbox. It reads nothing from the disk.
  void send(const store::AlertMessage& message, std::function<void(DeliveryResult)> done);

 private:
  static constexpr std::size_t kLanes = 5;

  std::shared_ptr<const Composer> make_composer() const;
  DeliveryResult try_once(const Composer& composer, const OutgoingMessage& message) const;
  void report_failure(const OutgoingMessage& message, const std::string& what,
                      const std::string& error) const;

  const Services services_;
  std::atomic<bool> is_stopping_ = false;
  // Jobs can name any number of destinations that hang. Those must not delay the others.
  net::Lanes servers_lanes_{kLanes};
  net::Lanes jobs_lanes_{kLanes};
  net::Lanes failing_lanes_{kLanes};
};

}  // namespace dkron::leader
