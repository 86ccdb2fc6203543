// Calendars, and the jobs that name them. Each row counts its jobs, so that no change of its days
// misses one, and none is deleted under a job.
#include <algorithm>
#include <set>

#include "core/state/calendars/calendars.h"
#include "core/state/calendars/rules.h"
#include "core/state/index/rules.h"
#include "domain/model/rows.h"
#include "storage/store/keys.h"

namespace dkron::state {

namespace keys = store::keys;
using model::get_time;

std::set<std::string> calendars_of(const store::JobDefinition& definition) {
  std::set<std::string> names(definition.only_on().begin(), definition.only_on().end());
  names.insert(definition.not_on().begin(), definition.not_on().end());
  return names;
}

Result<Outcome> apply_set_calendar(Txn& txn, const store::SetCalendarCommand& command) {
  const auto overtaken = [] {
    return refuse(ErrorCode::Conflict,
                  "a job that uses the calendar was changed at the same time; try again");
  };
  const std::string key = keys::calendar(command.name());
  DK_ASSIGN(auto stored, txn.find<store::Calendar>(key));
  store::Calendar calendar = command.calendar();
  if (calendar.revision() != 0 && (!stored || stored->revision() != calendar.revision()))
    return refuse(ErrorCode::Conflict, "the calendar was changed at the same time; try again");
  calendar.set_revision(txn.index());
  calendar.set_jobs(stored ? stored->jobs() : 0);
  if (static_cast<std::uint32_t>(command.moves_size()) != calendar.jobs()) return overtaken();
  txn.put(key, calendar);
  for (const auto& move : command.moves()) {
    DK_ASSIGN(auto found, txn.find_job(move.uid()));
    if (!found || found->definition.schedule_revision() != move.schedule_revision() ||
        calendars_of(found->definition).count(command.name()) == 0)
      return overtaken();
    auto& [definition, state] = *found;
    // What is due by now was so by the days of before, and has its turn yet.
    // With on_closed, it moves like any other time, or it would run on both days.
    const bool is_moved = move.has_decided_until() && move.has_next() &&
                          get_time(move.next()) > get_time(state.last_instant());
    const bool is_due =
        !is_moved && state.has_next() && get_time(state.next()) <= get_time(calendar.changed_at());
    if (!is_due && move.has_decided_until())
      DK_TRY(set_decided_until(txn, get_time(move.decided_until()), &state));
    if (!is_due) state.clear_next();
    if (!is_due && move.has_next()) DK_TRY(set_next_time(txn, &state, move.next()));
    definition.set_schedule_revision(txn.index());
    txn.put_job(definition, &state);
  }
  return Outcome{};
}

Result<Outcome> apply_delete_calendar(Txn& txn, const store::DeleteCalendarCommand& command) {
  const std::string key = keys::calendar(command.name());
  DK_ASSIGN(const auto stored, txn.find<store::Calendar>(key));
  if (!stored) return refuse(ErrorCode::NotFound, "calendar " + command.name() + " not found");
  if (const std::uint32_t jobs = stored->jobs(); jobs > 0) {
    return refuse(ErrorCode::Conflict, "the calendar " + command.name() + " is used by " +
                                           std::to_string(jobs) + (jobs == 1 ? " job" : " jobs"));
  }
  txn.batch().erase(key);
  return Outcome{};
}

// `before` and `after` are the job's definitions; null: there is none. `planned_with`: the newest
// revision of the calendars by which its next activation was computed.
Result<Outcome> move_to_calendars(Txn& txn, const store::JobDefinition* before,
                                  const store::JobDefinition* after,
                                  std::optional<std::uint64_t> planned_with) {
  const auto old_names = before == nullptr ? std::set<std::string>() : calendars_of(*before);
  const auto new_names = after == nullptr ? std::set<std::string>() : calendars_of(*after);
  std::uint64_t revision = 0;
  std::set<std::string> all = old_names;
  all.insert(new_names.begin(), new_names.end());
  for (const std::string& name : all) {
    DK_ASSIGN(auto calendar, txn.find<store::Calendar>(keys::calendar(name)));
    const bool is_named = new_names.count(name) != 0;
    if (!calendar && is_named)
      return refuse(ErrorCode::NotFound, "calendar " + name + " not found");
    if (!calendar) continue;
    if (is_named) revision = std::max(revision, calendar->revision());
    if (is_named == (old_names.count(name) != 0)) continue;
    const std::uint32_t jobs = calendar->jobs();
    if (const auto room = check_room_in_calendar(name, *calendar); is_named && !room)
      return refuse(room.error().code, room.error().message);
    calendar->set_jobs(is_named ? jobs + 1 : std::max(jobs, 1U) - 1);
    txn.put(keys::calendar(name), *calendar);
  }
  if (planned_with && *planned_with != revision)
    return refuse(ErrorCode::Conflict,
                  "a calendar that the job uses was changed at the same time; try again");
  return Outcome{};
}

Result<void> prepare_set_calendar(const PrepareContext& context,
                                  store::SetCalendarCommand* command) {
  DK_TRY(model::validate_name(command->name()));
  const store::Calendar& wanted = command->calendar();
  DK_ASSIGN(auto planned,
            plan_change(context.reader,
                        {command->name(), get_days(wanted), context.by, get_recurrence(wanted),
                         wanted.revision(), wanted.is_complete()},
                        context.server_zone, context.now));
  *command = std::move(planned);
  return {};
}

Result<void> prepare_delete_calendar(const PrepareContext&, store::DeleteCalendarCommand* command) {
  return model::validate_name(command->name());
}

}  // namespace dkron::state
