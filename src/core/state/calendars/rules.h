// The apply rules of calendars.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "core/state/txn.h"

namespace dkron::state {

std::set<std::string> calendars_of(const store::JobDefinition& definition);
Result<Outcome> apply_set_calendar(Txn& txn, const store::SetCalendarCommand& command);
Result<Outcome> apply_delete_calendar(Txn& txn, const store::DeleteCalendarCommand& command);
Result<Outcome> move_to_calendars(Txn& txn, const store::JobDefinition* before,
                                  const store::JobDefinition* after,
                                  std::optional<std::uint64_t> planned_with);
Result<void> prepare_set_calendar(const PrepareContext& context,
                                  store::SetCalendarCommand* command);
Result<void> prepare_delete_calendar(const PrepareContext&, store::DeleteCalendarCommand* command);

}  // namespace dkron::state
