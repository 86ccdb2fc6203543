// Router: all destinations of a server at one moment, those of its settings and the stored ones. It
// decides which of them get an event, and makes their messages. Immutable and thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "domain/alerts/destination.h"
#include "domain/alerts/silence.h"
#include "extensions/notify/notifications.h"

namespace dkron::notify {

class Router {
 public:
  explicit Router(std::shared_ptr<const config::Notifications> settings,
                  alerts::Destinations stored = {}, secrets::Keyring keys = {},
                  std::uint64_t cluster_id = 0);

  const config::Notifications& settings() const { return *settings_; }
  const alerts::Destinations& stored() const { return stored_; }
  std::string cluster_name() const;
  // Whether any destination but a job's own may want the events of runs.
  bool has_destinations() const;
  bool reports_cluster_problems() const;
  // The same for the failures of jobs that have no destination of their own.
  bool reports_failures() const;

  // Whether the channel is that of a stored destination which has been deleted or disabled.
  bool has_lost(std::string_view channel) const;
  // All that the report's job has, and those of them that want this event.
  std::vector<Destination> list(const Report& report) const;
  std::vector<Destination> route(const Report& report, const alerts::SilenceSet& silences) const;
  // The channels that would learn of a failure of the first job. The others are the jobs above it.
  std::vector<std::string> find_recipients(const std::vector<model::Job>& jobs) const;

  Result<Notification> compose(const Report& report, const Destination& destination) const;
  // For all that want it. One whose message cannot be made fails when it is sent.
  std::vector<Notification> compose_all(Report report, const alerts::SilenceSet& silences) const;
  // NotFound if its destination does not exist.
  Result<Notification> compose(const store::AlertMessage& message) const;

  // A message that has only its addressing. `series` and `sequence` decide its ID.
  store::AlertMessage start_message(const store::Incident& incident) const;

 private:
  const std::shared_ptr<const config::Notifications> settings_;
  const alerts::Destinations stored_;
  const secrets::Keyring keys_;
  const std::uint64_t cluster_id_;
};
using RouterPtr = std::shared_ptr<const Router>;

inline const std::string& shown_key_of(const store::Incident& incident) {
  return incident.shown_key().empty() ? incident.key() : incident.shown_key();
}

Destination destination_of(const alerts::Destination& stored);

}  // namespace dkron::notify
