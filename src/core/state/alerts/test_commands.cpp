#include "core/state/alerts/test_commands.h"

#include "alerts.pb.h"

namespace dkron::state::testing_support {
namespace {

raft::Command random_destination_command(Random& random, const std::string& name) {
  store::SetDestinationCommand command;
  store::Destination& row = *command.mutable_destination();
  row.set_name(name);
  row.set_format("webhook");
  row.set_address_id(random.below(2));
  row.mutable_plain_address()->set_url("https://example.com/" + name);
  command.set_keeps_address(random.below(4) == 0);
  return make_command(Kind::SetDestination, command);
}

raft::Command random_incident_command(Random& random, const std::string& name) {
  store::UpdateIncidentsCommand command;
  auto& change = *command.add_changes();
  change.set_previous_sequence(static_cast<std::uint32_t>(random.below(2)));
  change.set_erases(random.below(3) == 0);
  change.mutable_incident()->set_destination(name);
  change.mutable_incident()->set_key("outage");
  change.mutable_incident()->set_sequence(change.previous_sequence() + 1);
  change.mutable_message()->set_destination(name);
  if (random.below(3) == 0) command.mutable_state()->set_outage_series(random.below(2));
  return make_command(Kind::UpdateIncidents, command);
}

}  // namespace

raft::Command random_alert_command(Random& random, Instant now) {
  const std::string name = "d" + std::to_string(random.below(3));
  store::DeleteDestinationCommand remove;
  remove.set_name(name);
  store::Silence silence;
  silence.set_since_ns(now.unix_nanos());
  silence.set_until_ns((now + minutes(1)).unix_nanos());
  store::DeleteSilenceCommand end;
  end.set_id(random.below(100));
  store::OutageAlert alert;
  alert.set_sent_at_ns(now.unix_nanos());
  alert.add_accepted_by(name);
  switch (random.below(8)) {
    case 0: return make_command(Kind::DeleteDestination, remove);
    case 1: return make_command(Kind::AddSilence, silence);
    case 2: return make_command(Kind::DeleteSilence, end);
    case 3: return make_command(Kind::ReportOutageAlert, alert);
    case 4:
    case 5: return random_incident_command(random, name);
    default: return random_destination_command(random, name);
  }
}

}  // namespace dkron::state::testing_support
