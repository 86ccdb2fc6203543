#include "roles/api/alerts/destination_change.h"

#include <optional>
#include <utility>

#include "core/state/alerts/alert_rows.h"
#include "extensions/notify/formats/formats.h"
#include "lib/base/random.h"
#include "lib/base/text/base64.h"
#include "lib/net/http/webhook_signature.h"

namespace dkron::api {
namespace {

constexpr std::size_t kGeneratedKeyBytes = 32;

// A destination shows its holder what it gets, and makes the leader connect to its address.
Result<void> check_destination_access(const auth::Grant& grant,
                                      const alerts::Destination& destination) {
  DK_TRY(destination.jobs().check_allowed(grant, auth::Capability::Read));
  DK_TRY(destination.jobs().check_allowed(grant, auth::Capability::Logs));
  const auth::Action health{auth::kByPath, auth::bit(auth::Verb::Read), "/v1/cluster/health"};
  if (destination.gets(alerts::Event::Cluster) &&
      !auth::authorize(grant.shared_principal(), health))
    return auth::deny(grant.principal(),
                      "may not read the cluster's problems; set events without cluster");
  const bool is_email = destination.format() == alerts::Format::Email;
  return grant.check_receiver(is_email ? std::optional(destination.row().target()) : std::nullopt);
}

Result<void> choose_address(const DestinationKeys& keys,
                            const std::optional<store::Destination>& stored,
                            std::optional<store::DestinationAddress> address,
                            DestinationChange* change) {
  store::Destination& row = *change->command.mutable_destination();
  const bool has_format = stored && stored->format() == row.format();
  if (!address && !has_format)
    return invalid(stored ? "changing the format requires url" : "a new destination requires url");
  const auto current = has_format ? alerts::open_address(keys.keyring, *stored)
                                  : Result<store::DestinationAddress>(store::DestinationAddress());
  if (address && address->key().empty() && alerts::format_of(row) == alerts::Format::Webhook) {
    if (!current || current->url() != address->url()) {
      change->generated_key =
          std::string(net::kSigningSecretPrefix) + encode_base64(random_bytes(kGeneratedKeyBytes));
    }
    address->set_key(change->generated_key.empty() ? current->key() : change->generated_key);
  }
  change->changes_address =
      address && (!current || current->SerializeAsString() != address->SerializeAsString());
  if (change->changes_address) {
    if (keys.keyring.is_empty()) DK_TRY(keys.may_store_plain);
    alerts::set_address(keys.keyring, *address, &row);
    return {};
  }
  const bool can_encrypt_now = stored->has_plain_address() && !keys.keyring.is_empty();
  if (can_encrypt_now) alerts::set_address(keys.keyring, stored->plain_address(), &row);
  change->command.set_keeps_address(!can_encrypt_now);
  row.set_address_id(stored->address_id());
  row.set_target(stored->target());
  return {};
}

}  // namespace

Result<DestinationChange> plan_destination_change(const store::Reader& reader,
                                                  const auth::Grant& grant,
                                                  const DestinationKeys& keys,
                                                  alerts::DestinationRequest request) {
  DestinationChange change;
  store::Destination& row = *change.command.mutable_destination() = std::move(request.row);
  DK_ASSIGN(const auto stored,
            state::find_message<store::Destination>(reader, state::destination_key(row.name())));
  if (row.format().empty() && stored) row.set_format(stored->format());
  row.set_is_of_team(stored ? stored->is_of_team() : grant.is_team());
  if (request.has_default_url && stored && stored->format() == row.format()) {
    DK_ASSIGN(const auto current, alerts::open_address(keys.keyring, *stored));
    request.address->set_url(current.url());
  }
  DK_TRY(choose_address(keys, stored, std::move(request.address), &change));
  DK_ASSIGN(const auto destination, alerts::Destination::parse(row));
  DK_TRY(check_destination_access(grant, destination));
  if (!row.body_template().empty()) DK_TRY(notify::check_alert_template(row.body_template()));
  if (!stored) return change;
  change.replaces_key = !change.generated_key.empty();
  DK_ASSIGN(const auto open, state::count_rows(reader, state::incidents_of(row.name())));
  if (open > 0 && change.changes_address)
    change.warnings.emplace_back(
        "its open incidents are sent to the new address, and are not resolved at the old one");
  if (row.is_of_team() && !grant.is_team() && change.changes_address)
    change.warnings.emplace_back(
        "a team has added it, so its failures do not stop the heartbeat; to change that, remove it "
        "and add it again");
  if (open > 0 && row.disabled() && !stored->disabled())
    change.warnings.emplace_back(
        "its open incidents are not resolved at the receiver until you enable it");
  return change;
}

}  // namespace dkron::api
