// Composer: finds the destinations of stored notifications, and makes their messages. It is
// immutable and reads the disk: worker threads only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "extensions/notify/router.h"
#include "extensions/processor/pro_processors.h"
#include "roles/leader/notifications/transport.h"

namespace dkron::leader {

class Composer {
 public:
  struct Composed {
    notify::Notification notification;
    std::string target;
  };

  Composer(notify::RouterPtr router, const processor::EntriesPtr& entries, std::string node_name);

  Result<void> route(const store::Reader& reader, store::Notification* notification) const;
  // Uses the current addresses, so that correcting one also helps the pending messages.
  Result<Composed> compose(const store::Reader& reader, const OutgoingMessage& message) const;

 private:
  Result<Composed> compose_incident(const store::AlertMessage& message) const;
  Result<std::vector<notify::Destination>> route_event(const store::Reader& reader,
                                                       const store::NotificationEvent& event) const;
  std::vector<notify::Destination> processor_destinations(const model::Job& job) const;
  Result<notify::Destination> find_destination(const notify::Report& report,
                                               const std::string& channel) const;
  Result<void> update_addresses(const store::Reader& reader, const std::string& channel,
                                std::vector<notify::Report>* reports) const;

  const notify::RouterPtr router_;
  const std::string node_name_;
  std::vector<std::unique_ptr<processor::AlertProcessor>> processors_;
};

}  // namespace dkron::leader
