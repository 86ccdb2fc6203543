// Adding and ending silences. Those that are over stay stored until the next one is added.
#include <algorithm>

#include "core/state/alerts/rules.h"
#include "domain/alerts/silence.h"

namespace dkron::state {

Result<void> prepare_add_silence(const PrepareContext& context, store::Silence* silence) {
  DK_TRY(alerts::validate_silence(*silence));
  silence->set_since_ns(context.now.unix_nanos());
  silence->set_until_ns(context.now.unix_nanos() + silence->length_ns());
  silence->set_by(context.by);
  return {};
}

Result<Outcome> apply_add_silence(Txn& txn, const store::Silence& command) {
  DK_ASSIGN(const auto stored, txn.read<store::Silences>(kSilencesKey));
  store::Silences kept;
  std::uint64_t id = txn.index();
  for (const store::Silence& silence : stored.list()) {
    id = std::max(id, silence.id() + 1);
    if (alerts::is_in_force(silence, Instant::from_unix_nanos(command.since_ns())))
      *kept.add_list() = silence;
  }
  if (kept.list_size() >= alerts::kSilencesLimit)
    return refuse(ErrorCode::Conflict, "there are already 200 silences, which is the limit");
  store::Silence& added = *kept.add_list() = command;
  added.set_id(id);
  txn.put(kSilencesKey, kept);
  return accept(added);
}

Result<Outcome> apply_delete_silence(Txn& txn, const store::DeleteSilenceCommand& command) {
  DK_ASSIGN(auto stored, txn.read<store::Silences>(kSilencesKey));
  const auto found = std::ranges::find(stored.list(), command.id(), &store::Silence::id);
  if (found == stored.list().end())
    return refuse(ErrorCode::NotFound, "silence " + std::to_string(command.id()) + " not found");
  stored.mutable_list()->erase(found);
  txn.put(kSilencesKey, stored);
  return Outcome{};
}

}  // namespace dkron::state
