// The descriptor of destinations, silences and incidents.
#include "core/state/alerts/rules.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

bool is_destination_row(std::string_view key, std::string_view value) {
  store::Destination row;
  return parse_into(value, &row) && key == destination_key(row.name()) && validate_destination(row);
}

std::string destination_content(std::string_view value) {
  auto row = parse_as<store::Destination>(value);
  row.clear_sealed_address();
  row.clear_plain_address();
  row.clear_created_at();
  row.clear_changed_at();
  row.clear_changed_by();
  row.clear_is_of_team();
  return to_row_bytes(row);
}

std::string destination_summary(std::string_view value) {
  const auto row = parse_as<store::Destination>(value);
  return changed_at_text(row.changed_at()) + ", " + row.format();
}

Write copy_destination(std::string_view, std::string_view value) {
  store::SetDestinationCommand command;
  *command.mutable_destination() = parse_as<store::Destination>(value);
  command.set_is_copy(true);
  return make_write(Kind::SetDestination, command);
}

Result<void> check_alerts(InvariantCheck& check) {
  check.expect(list_destinations(check.reader).has_value(), "a destination is not valid");
  return scan_prefix<store::Incident>(
      check.reader, std::string(kIncidentRows), [&check](std::string_view key, const auto& row) {
        check.expect(key == incidents_of(row.destination()) + row.key() && row.sequence() > 0,
                     "an incident has the wrong key, or no message");
        return true;
      });
}

}  // namespace

Subject alerts_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_set_destination, prepare_set_destination>(
          Kind::SetDestination, "SetDestination", kAlertsVersion, Origin::User,
          [](auto&, auto& c) {
            return "destination " + go::quote(c.destination().name()) + " saved";
          }),
      command_row<apply_delete_destination, prepare_as_sent>(
          Kind::DeleteDestination, "DeleteDestination", kAlertsVersion, Origin::User,
          [](auto&, auto& c) { return "destination " + go::quote(c.name()) + " deleted"; }),
      command_row<apply_add_silence, prepare_add_silence>(
          Kind::AddSilence, "AddSilence", kAlertsVersion, Origin::User,
          [](auto&, auto&) { return "alerts silenced"; }),
      command_row<apply_delete_silence, prepare_as_sent>(
          Kind::DeleteSilence, "DeleteSilence", kAlertsVersion, Origin::User,
          [](auto&, auto& c) { return "silence " + std::to_string(c.id()) + " ended"; }),
      command_row<apply_update_incidents>(Kind::UpdateIncidents, "UpdateIncidents", kAlertsVersion,
                                          Origin::Cluster,
                                          [](auto&, auto&) { return "incidents updated"; }),
  };
  subject.rows = {{.prefix = kDestinationRows,
                   .is_readable = is_destination_row,
                   .noun = "destination",
                   .json_name = "destinations",
                   .content = destination_content,
                   .summary = destination_summary,
                   .copy = copy_destination},
                  {.prefix = "m/alerts/", .restore = Restore::NotArchived}};
  subject.check = check_alerts;
  return subject;
}

}  // namespace dkron::state
