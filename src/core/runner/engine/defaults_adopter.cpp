#include "core/runner/engine/defaults_adopter.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/state/calendars/calendars.h"
#include "core/state/commands.h"
#include "core/state/definitions/cluster_defaults.h"
#include "core/state/definitions/job_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::runner {
namespace {

struct AdoptionSource {
  const store::Store& store;
  TimeZone server_zone;
  std::function<std::string(const model::Job&)> describe_dropped;
  Instant now;
};

// The stored next time follows the former dst_policy, and may lie beyond the time that the clocks
// skip. A time that is about to come due is left to the launcher.
std::optional<store::SetNextCommand> plan_moved_next(const AdoptionSource& source,
                                                     const model::Job& before,
                                                     const model::Job& after) {
  const Instant soon = source.now + minutes(1);
  if (!before.dst_policy.empty() || before.next < soon) return std::nullopt;
  const auto former = model::parse_schedule(before, source.server_zone);
  if (!former || !former->has_fixed_hours() ||
      model::next_activation(before, *former, source.now) != before.next)
    return std::nullopt;
  const auto current = model::parse_schedule(after, source.server_zone);
  const Instant next = current ? model::next_activation(after, *current, source.now) : before.next;
  if (next == before.next || next < soon) return std::nullopt;
  store::SetNextCommand command;
  command.set_uid(before.uid);
  command.set_schedule_revision(before.schedule_revision);
  model::set_time(command.mutable_now(), source.now);
  model::set_time(command.mutable_next(), next);
  return command;
}

// Nullopt if the cluster version is too low.
using Adoption = std::optional<std::vector<raft::Command>>;

Result<Adoption> plan_default_changes(const AdoptionSource& source,
                                      const std::vector<std::uint64_t>& uids) {
  const store::Reader& reader = source.store.reader();
  DK_ASSIGN(const auto cluster, state::read_cluster_defaults(reader, source.server_zone));
  if (cluster.are_former) return Adoption();
  std::vector<raft::Command> commands;
  store::AdoptDefaultsCommand command;
  command.set_cluster_timezone(cluster.timezone);
  for (const std::uint64_t uid : uids) {
    DK_ASSIGN(const auto rows, state::find_job_rows(reader, uid));
    if (!rows || rows->definition.has_version12_defaults()) continue;
    model::Job before = model::to_job(rows->definition, rows->state);
    const bool has_days = state::read_days(reader, &before).has_value();
    model::Job after = before;
    model::settle_defaults(cluster, nullptr, model::JobOrigin::CarriedOver, &after);
    store::AdoptDefaultsCommand::Job& adopted = *command.add_jobs();
    adopted.set_uid(uid);
    adopted.set_revision(before.revision);
    adopted.set_nodes(after.nodes);
    if (after.executor_config && after.executor_config != before.executor_config)
      adopted.set_pipefail(after.executor_config->at("pipefail"));
    adopted.set_cluster_timezone(after.cluster_timezone);
    adopted.set_default_window_ns(model::stored_default_window(after).count());
    adopted.set_dropped_setting(source.describe_dropped(after));
    if (const auto next = has_days ? plan_moved_next(source, before, after) : std::nullopt)
      commands.push_back(state::make_command(state::Kind::SetNext, *next));
  }
  if (!command.jobs().empty())
    commands.insert(commands.begin(), state::make_command(state::Kind::AdoptDefaults, command));
  return commands;
}

}  // namespace

DefaultsAdopter::DefaultsAdopter(const Services& services) : services_(services) {
  find_jobs();
}

void DefaultsAdopter::find_jobs() {
  term_.begin();
  is_allowed_ = services_.describe_dropped != nullptr;
  is_busy_ = false;
  pending_.clear();
  if (!is_allowed_) return;
  services_.index.visit([this](const state::JobSummary& job) {
    if (job.has_former_defaults) pending_.push_back(job.uid);
  });
  adopt_next();
}

void DefaultsAdopter::on_job_loaded(const state::JobSummary& job) {
  if (!job.has_former_defaults || !is_allowed_) return;
  pending_.push_back(job.uid);
  // The other jobs of the same entry or restore then share a proposal.
  if (!std::exchange(is_busy_, true)) term_.after(Duration(0), [this] { adopt_next(); });
}

void DefaultsAdopter::adopt_next() {
  is_busy_ = !pending_.empty();
  if (!is_busy_) return;
  const auto first = pending_.end() - std::min(std::ssize(pending_), std::ptrdiff_t{kJobsPerEntry});
  const std::vector<std::uint64_t> uids(first, pending_.end());
  pending_.erase(first, pending_.end());
  const AdoptionSource source{services_.store, services_.server_zone, services_.describe_dropped,
                              services_.clock.wall()};
  const auto then = [this, uids](Result<Adoption> planned) {
    if (!planned) return retry_later(uids);
    if (!*planned) {
      is_allowed_ = is_busy_ = false;
      return pending_.clear();
    }
    if ((*planned)->empty()) return adopt_next();
    term_.propose(std::move(**planned), [this, uids](const auto& outcomes) {
      outcomes ? adopt_next() : retry_later(uids);
    });
  };
  if (!term_.read([source, uids] { return plan_default_changes(source, uids); }, then))
    retry_later(uids);
}

void DefaultsAdopter::retry_later(const std::vector<std::uint64_t>& uids) {
  pending_.insert(pending_.end(), uids.begin(), uids.end());
  term_.after(kRetryPause, [this] { adopt_next(); });
}

}  // namespace dkron::runner
