// Saving and deleting destinations. The state machine sees an address only as it is stored.
#include <utility>

#include "core/state/alerts/rules.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// The vault follows the encrypted addresses, and the leader's duties follow the destinations.
void publish_destination(Txn& txn, const std::string& name, std::string row) {
  txn.publish(SecretChanged{std::string(alerts::kSecretNamePrefix) + name, std::move(row)});
}

void keep_address(const store::Destination& stored, store::Destination* row) {
  row->clear_sealed_address();
  row->clear_plain_address();
  if (stored.has_sealed_address()) *row->mutable_sealed_address() = stored.sealed_address();
  if (stored.has_plain_address()) *row->mutable_plain_address() = stored.plain_address();
  row->set_target(stored.target());
}

}  // namespace

Result<alerts::Destinations> list_destinations(const store::Reader& reader) {
  DK_ASSIGN(auto rows, list_messages<store::Destination>(reader, kDestinationRows));
  alerts::Destinations all;
  for (store::Destination& row : rows) {
    DK_ASSIGN(auto destination, alerts::Destination::parse(std::move(row)));
    all.push_back(std::move(destination));
  }
  return all;
}

Result<void> validate_destination(const store::Destination& row) {
  DK_TRY(alerts::Destination::parse(row));
  if (row.has_sealed_address() == row.has_plain_address() ||
      row.target().size() > alerts::kUrlLimitBytes)
    return invalid("a destination needs exactly one address");
  if (row.has_sealed_address())
    return secrets::plain_size_of(row.sealed_address()).map([](auto) {});
  return alerts::complete_address(alerts::format_of(row), row.plain_address()).map([](auto&&) {});
}

Result<void> prepare_set_destination(const PrepareContext& context,
                                     store::SetDestinationCommand* command) {
  store::Destination& row = *command->mutable_destination();
  if (!command->is_copy()) {
    model::set_time(row.mutable_changed_at(), context.now);
    row.set_changed_by(context.by);
  }
  if (!command->keeps_address()) return validate_destination(row);
  return alerts::Destination::parse(row).map([](auto&&) {});
}

Result<Outcome> apply_set_destination(Txn& txn, const store::SetDestinationCommand& command) {
  store::Destination row = command.destination();
  const std::string key = destination_key(row.name());
  DK_ASSIGN(const auto stored, txn.find<store::Destination>(key));
  DK_ASSIGN(const auto count, count_rows(txn.batch(), kDestinationRows));
  if (!stored && count >= kDestinationsLimit)
    return refuse(ErrorCode::Conflict, "there are already 200 destinations, which is the limit");
  if (command.keeps_address()) {
    if (!stored || stored->address_id() != row.address_id() || stored->format() != row.format())
      return refuse(ErrorCode::Conflict, "destination " + row.name() + " has just been changed");
    keep_address(*stored, &row);
  }
  *row.mutable_created_at() = stored ? stored->created_at() : row.changed_at();
  txn.put(key, row);
  publish_destination(txn, row.name(), to_row_bytes(row));
  if (row.has_sealed_address()) row.mutable_sealed_address()->clear_ciphertext();
  row.clear_plain_address();
  return accept(row);
}

Result<Outcome> apply_delete_destination(Txn& txn, const store::DeleteDestinationCommand& command) {
  const std::string& name = command.name();
  DK_ASSIGN(const auto stored, txn.find<store::Destination>(destination_key(name)));
  if (!stored) return refuse(ErrorCode::NotFound, "destination " + name + " not found");
  txn.batch().erase(destination_key(name));
  DK_ASSIGN(const auto open, list_messages<store::Incident>(txn.batch(), incidents_of(name)));
  for (const store::Incident& incident : open)
    txn.batch().erase(incidents_of(name) + incident.key());
  publish_destination(txn, name, "");
  return Outcome{};
}

}  // namespace dkron::state
