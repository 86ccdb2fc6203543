#include "tools/simulate/virtual_expiry.h"

#include <algorithm>
#include <vector>

#include "core/runner/expiry/deletion_time.h"
#include "core/state/commands.h"
#include "core/state/views.h"
#include "lib/base/try.h"
#include "tools/simulate/scenario.h"

namespace dkron::simulate {

Result<void> VirtualExpiry::watch(std::uint64_t uid, const model::Job& job) {
  watched_[uid] = {job.name, job.delete_after, services_.loop.make_timer()};
  for (std::vector<std::string> names{job.name}; !names.empty();) {
    DK_ASSIGN(const auto relative, state::find_job(services_.store.reader(), names.back()));
    names.pop_back();
    if (!relative || !affected_[relative->uid].insert(uid).second) continue;
    for (const std::string& parent : relative->all_parents()) names.push_back(parent);
  }
  return {};
}

void VirtualExpiry::set_leading(bool is_leading) {
  is_leading_ = is_leading;
  leading_since_ = services_.clock.wall();
  for (const auto& job : watched_) check_after(Duration(0), job.first);
}

void VirtualExpiry::on_job_changed(std::uint64_t uid) {
  for (const std::uint64_t other : affected_[uid]) check_after(Duration(0), other);
}

void VirtualExpiry::on_outcome(std::uint64_t uid) {
  for (const std::uint64_t other : affected_[uid]) {
    Watched& job = watched_.at(other);
    job.not_before = services_.clock.wall() + job.delete_after;
  }
}

void VirtualExpiry::check_after(Duration delay, std::uint64_t uid) {
  watched_.at(uid).timer->start(delay, [this, uid] { check(uid); });
}

void VirtualExpiry::check(std::uint64_t uid) {
  if (!is_leading_) return;
  const auto time_as_of = [this, uid](Instant time) {
    return runner::find_deletion_time(services_.store.reader(), uid, services_.server_zone,
                                      leading_since_, time)
        .value_or(Instant());
  };
  const Instant now = services_.clock.wall();
  const Instant time = time_as_of(now);
  // The time of a job that can still run moves with the clock.
  if (time.is_zero() || time > now + kRangeLimit || time != time_as_of(now + nanoseconds(1)))
    return;
  const Watched& job = watched_.at(uid);
  if (const Instant due = std::max(time, job.not_before); due > now)
    return check_after(due - now, uid);
  store::DeleteJobCommand command;
  command.set_name(job.name);
  services_.propose(
      {state::make_command(state::Kind::DeleteJob, command)}, [](const auto&) {}, false);
}

}  // namespace dkron::simulate
