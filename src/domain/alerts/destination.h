// Destination: a stored destination, and the rules for what it gets. An immutable value.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "domain/alerts/address.h"
#include "domain/alerts/selector.h"

namespace dkron::alerts {

// Stored as a number.
enum class Severity : std::uint8_t { Info, Warning, Error, Critical };
inline constexpr std::array<std::string_view, 4> kSeverityNames{"info", "warning", "error",
                                                                "critical"};
inline std::string to_string(Severity severity) {
  return std::string(kSeverityNames.at(static_cast<std::size_t>(severity)));
}

// The first four are problems, which open incidents. The others are events of single runs.
enum class Event : std::uint8_t {
  Owed,
  Deadline,
  Job,
  Cluster,
  Success,
  Failure,
  Late,
  TooLong,
  TooShort
};
inline constexpr std::array<std::string_view, 9> kEventNames{
    "owed", "deadline", "job", "cluster", "success", "failure", "late", "too_long", "too_short"};
inline std::string to_string(Event event) {
  return std::string(kEventNames.at(static_cast<std::size_t>(event)));
}

// How a job takes part in the choice of its destinations.
struct JobAudience {
  std::string name;                  // Empty: the cluster.
  std::vector<std::string> named{};  // Its field `notify`.
  bool is_quiet = false;             // It asks for no notifications, so only those count.
};
JobAudience audience_of(const model::Job& job);

class Destination {
 public:
  static constexpr std::size_t kNameLimitBytes = 64;
  static constexpr std::size_t kTemplateLimitBytes = 16'384;

  // Checks everything but the address and the syntax of the template.
  static Result<Destination> parse(store::Destination row);

  const store::Destination& row() const { return row_; }
  const std::string& name() const { return row_.name(); }
  Format format() const { return format_; }
  const JobSelector& jobs() const { return jobs_; }
  Severity min_severity() const { return min_severity_; }

  bool gets(Event event) const { return (events_ & auth::bit(event)) != 0; }
  bool gets_run_events() const { return events_ >= auth::bit(Event::Success); }
  bool covers(const JobAudience& job) const;
  // A disabled destination wants nothing. The events of runs have no severity.
  bool wants(const JobAudience& job, Event event, Severity severity = Severity::Critical) const;
  bool is_for_operators() const { return !row_.is_of_team(); }

  // "owed work, deadlines and cluster problems, for all jobs".
  std::string describe() const;

 private:
  Destination() = default;

  store::Destination row_;
  Format format_ = Format::Webhook;
  JobSelector jobs_;
  unsigned events_ = 0;
  Severity min_severity_ = Severity::Warning;
};
using Destinations = std::vector<Destination>;

// How the outbox names a stored destination.
inline constexpr std::string_view kChannelPrefix = "destination ";
inline std::string channel_of(std::string_view name) {
  return std::string(kChannelPrefix).append(name);
}

Result<void> check_destination_name(const std::string& name);
// Null if there is none.
const Destination* find_destination(const Destinations& all, std::string_view name);

}  // namespace dkron::alerts
