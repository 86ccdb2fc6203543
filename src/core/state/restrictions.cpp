#include "core/state/restrictions.h"

#include <array>

#include "core/state/subject_builder.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr std::string_view kDrainObjects = "~drains/";
// The value is a store::SchedulerPause, which is empty for the pause of job submissions.
constexpr std::string_view kPauseObjects = "~pauses/";

std::string hold_content(std::string_view value) {
  auto hold = parse_as<store::JobState::Hold>(value);
  hold.clear_by();
  hold.clear_since();
  return to_row_bytes(hold);
}

std::string hold_summary(std::string_view value) {
  const auto hold = parse_as<store::JobState::Hold>(value);
  return "held by " + hold.by() +
         (hold.has_until() ? " until " + format_rfc3339(model::get_time(hold.until())) : "") +
         ": " + hold.reason();
}

Write copy_hold(std::string_view name, std::string_view value) {
  store::HoldJobCommand command;
  command.set_name(std::string(name));
  parse_into(value, command.mutable_hold());
  return make_write(Kind::HoldJob, command, command.hold().by());
}

// A drain or a pause has no settings, so only its existence matters.
std::string no_content(std::string_view) {
  return {};
}

template <class Message>
std::string author_summary(std::string_view value) {
  const auto message = parse_as<Message>(value);
  return message.by().empty() ? "" : "by " + message.by();
}

Write copy_drain(std::string_view, std::string_view value) {
  store::SetNodeDrainCommand command;
  parse_into(value, command.mutable_node());
  command.set_drained(true);
  return make_write(Kind::SetNodeDrain, command, command.node().by());
}

Write copy_pause(std::string_view name, std::string_view value) {
  if (name == "scheduler") {
    return make_write(Kind::PauseScheduler, store::PauseSchedulerCommand(),
                      parse_as<store::SchedulerPause>(value).by());
  }
  store::SetPauseCommand command;
  command.set_paused(true);
  return make_write(Kind::SetPause, command);
}

constexpr std::array kRestrictionKinds{
    RowKind{.prefix = kDrainObjects,
            .json_name = "drains",
            .content = no_content,
            .summary = author_summary<store::DrainedNode>,
            .copy = copy_drain},
    RowKind{.prefix = kHoldObjects,
            .json_name = "holds",
            .content = hold_content,
            .summary = hold_summary,
            .copy = copy_hold},
    RowKind{.prefix = kPauseObjects,
            .json_name = "pauses",
            .content = no_content,
            .summary = author_summary<store::SchedulerPause>,
            .copy = copy_pause},
};

}  // namespace

Result<std::map<std::string, std::string>> list_restrictions(const store::Reader& reader,
                                                             Instant now) {
  std::map<std::string, std::string> found;
  const auto add = [&found](std::string_view prefix, std::string_view name, const auto& message) {
    found[std::string(prefix).append(name)] = to_row_bytes(message);
  };
  // A fenced server has no leader to release the holds that have ended.
  DK_TRY(scan_prefix<store::JobState>(reader, "s/", [&](std::string_view, const auto& job) {
    if (job.has_hold() && facts_of({}, job).is_on_hold(now))
      add(kHoldObjects, job.name(), job.hold());
    return true;
  }));
  DK_ASSIGN(const auto drained, read_drained_nodes(reader));
  for (const store::DrainedNode& node : drained.list()) add(kDrainObjects, node.name(), node);
  DK_ASSIGN(const auto scheduler, read_scheduler(reader));
  if (scheduler.has_pause()) add(kPauseObjects, "scheduler", scheduler.pause());
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster.paused()) add(kPauseObjects, "submissions", store::SchedulerPause());
  return found;
}

const RowKind* find_object_kind(std::string_view key) {
  for (const RowKind& kind : kRestrictionKinds) {
    if (key.starts_with(kind.prefix)) return &kind;
  }
  const RowKind* kind = find_row_kind(key);
  return kind != nullptr && kind->content != nullptr ? kind : nullptr;
}

}  // namespace dkron::state
