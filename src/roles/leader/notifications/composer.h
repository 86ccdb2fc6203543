// Composer: finds the destinations of stored notifications, and makes their messages. It is
// immutable and reads the disk: worker threads only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "extensions/processor/pro_processors.h"
#include "roles/leader/notifications/transport.h"

namespace dkron::leader {

class Composer {
 public:
  struct Composed {
    notify::Notification notification;
    std::string target;
  };

  Composer(std::shared_ptr<const config::Notifications> settings,
           const processor::EntriesPtr& entries, std::string node_name);

  Result<void> route(const store::Reader& reader, store::Notification* notification) const;
  // Uses the current addresses, so that correcting one also helps the pending messages.
  Result<Composed> compose(const store::Reader& reader, const OutgoingMessage& message) const;

 private:
  std::vector<notify::Destination> processor_destinations(const model::Job& job) const;
  Result<notify::Destination> find_destination(const notify::Report& report,
                                               const std::string& channel) const;
  Result<void> update_addresses(const store::Reader& reader, const std::string& channel,
                                std::vector<notify::Report>* reports) const;

  const std::shared_ptr<const config::Notifications> settings_;
  const std::string node_name_;
  std::vector<std::unique_ptr<processor::AlertProcessor>> processors_;
};

}  // namespace dkron::leader
