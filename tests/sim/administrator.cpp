#include "administrator.h"

#include <algorithm>

#include "backfill.pb.h"
#include "core/state/pools/pools.h"
#include "core/state/subject.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "owed/requests.h"
#include "pipelines/requests.h"
#include "random_job.h"
#include "report.h"
#include "restore.pb.h"
#include "storage/store/row_bytes.h"

namespace dkron::sim {

using state::make_write;

void Administrator::create_calendars() {
  const auto today = static_cast<std::int32_t>(env_.clock.wall().unix_seconds() / 86'400);
  const auto create = [&](const char* name, std::int32_t first, std::int32_t last) {
    store::SetCalendarCommand command;
    command.set_name(name);
    store::Calendar::Range* range = command.mutable_calendar()->add_days();
    range->set_first(today + first);
    range->set_last(today + last);
    submit(make_write(state::Kind::SetCalendar, command));
  };
  create("workdays", -2, 2);
  create("today", 0, 0);
  create("tomorrow", 1, 1);
}

void Administrator::create_pools() {
  for (const std::string name : {"small", "paced"}) {
    if (must(state::find_pool(env_.reader, name))) continue;
    store::Pool pool;
    pool.set_name(name);
    pool.set_max_running(name == "small" ? 2 : 20);
    pool.set_max_starts_per_second(name == "small" ? 0 : 2);
    pool.set_max_wait_ns(Duration(seconds(20)).count());
    submit(make_write(state::Kind::SetPool, pool));
  }
}

void Administrator::act() {
  if (cluster_version() < state::kMaxClusterVersion) return;
  create_pools();
  Random& random = env_.random;
  if (state::Control* leader = env_.find_leader())
    request_pipeline_change(random, env_.reader, env_.clock.wall(), *leader,
                            env_.scenario.backfills);
  if (state::Control* leader = env_.find_leader(); leader != nullptr && env_.scenario.backfills)
    request_owed_change(random, env_.reader, *leader);
  // A hold matters most while times are pending.
  const bool is_paused = must(state::read_scheduler(env_.reader)).has_pause();
  if (env_.scenario.pauses && random.below(is_paused ? 2 : 6) == 0)
    hold_job(job_name(random.below(env_.scenario.jobs)));
  const std::uint64_t kind = random.below(20);
  if (kind < 7) {
    if (env_.scenario.backfills) change_backfill();
  } else if (kind < 12) {
    if (env_.scenario.pauses) set_paused(random.below(4) == 0);
  } else if (kind < 17) {
    const std::string& node = env_.nodes[random.below(env_.nodes.size())];
    if (env_.scenario.drains) set_drained(node, random.below(3) == 0);
  } else if (env_.scenario.restores) {
    if (kind < 18 || snapshot_pages_.empty()) return save_snapshot();
    restore(random.next() | 1, snapshot_pages_, 0);
  }
}

void Administrator::end_maintenance() {
  if (cluster_version() < state::kMaxClusterVersion) return;
  set_paused(false);
  for (const std::string& node : env_.nodes) set_drained(node, false);
  // The end of a hold can be days away, because the leader's clock may differ from this one.
  must(state::visit_jobs(env_.reader, [this](const model::Job& job) {
    store::HoldJobCommand release;
    release.set_name(job.name);
    if (!job.held_since.is_zero()) submit(make_write(state::Kind::HoldJob, release));
    return true;
  }));
}

std::uint64_t Administrator::cluster_version() const {
  return must(state::read_cluster(env_.reader)).cluster_version();
}

void Administrator::submit(state::Write write) {
  if (state::Control* leader = env_.find_leader())
    leader->submit(std::move(write), [](const auto&) {});
}

void Administrator::change_backfill() {
  Random& random = env_.random;
  const std::string name = draw_job_to_backfill();
  if (random.below(4) == 0) {
    store::CancelBackfillCommand cancel;
    cancel.set_name(name);
    return submit(make_write(state::Kind::CancelBackfill, cancel));
  }
  store::StartBackfillCommand start;
  start.set_name(name);
  store::BackfillRequest& request = *start.mutable_request();
  const Instant to = env_.clock.wall() - seconds(random.below(180));
  model::set_time(request.mutable_from(), to - seconds(random.below(30)));
  model::set_time(request.mutable_to(), to);
  request.set_missed_only(random.below(3) == 0);
  request.set_include_dependents(random.below(3) == 0);
  request.set_parallel(1 + static_cast<std::uint32_t>(random.below(3)));
  submit(make_write(state::Kind::StartBackfill, start));
  if (random.below(2) == 0) hold_when_waiting(env_.time.now() + seconds(3));
}

// Most jobs have no times in a short range, so it often picks a frequent one that needs a slot.
std::string Administrator::draw_job_to_backfill() {
  std::vector<std::string> names;
  must(state::visit_jobs(env_.reader, [&names](const model::Job& job) {
    const bool is_frequent = job.schedule.starts_with('*') || job.schedule.starts_with("@every");
    if (is_frequent && !job.is_child() && !job.pool.empty()) names.push_back(job.name);
    return true;
  }));
  if (names.empty() || env_.random.below(2) == 0)
    return job_name(env_.random.below(env_.scenario.jobs));
  return names[env_.random.below(names.size())];
}

// Waits for a slot are too brief for a hold at a random moment.
void Administrator::hold_when_waiting(Duration until) {
  const store::Reader& reader = env_.reader;
  const state::OpenWork work = must(state::list_open_work(reader));
  for (const store::OpenGroup& run : work.groups) {
    if (run.kind() == store::OpenGroup::BACKFILL &&
        std::ranges::count(run.targets(), store::Target::WAITING, &store::Target::phase) > 0)
      return hold_job(must(state::find_job(reader, run.uid())).value().name);
  }
  if (env_.time.now() < until)
    env_.time.after(milliseconds(50), [this, until] { hold_when_waiting(until); });
}

void Administrator::hold_job(const std::string& name) {
  store::HoldJobCommand command;
  command.set_name(name);
  command.mutable_hold()->set_reason("maintenance");
  model::set_time(command.mutable_hold()->mutable_until(),
                  env_.clock.wall() + seconds(1 + env_.random.below(20)));
  submit(make_write(state::Kind::HoldJob, command));
}

void Administrator::set_paused(bool paused) {
  if (paused)
    return submit(make_write(state::Kind::PauseScheduler, store::PauseSchedulerCommand()));
  store::ResumeSchedulerCommand resume;
  resume.set_skips_missed(env_.random.below(3) == 0);
  submit(make_write(state::Kind::ResumeScheduler, resume));
}

void Administrator::set_drained(const std::string& node, bool drained) {
  store::SetNodeDrainCommand command;
  command.mutable_node()->set_name(node);
  command.set_drained(drained);
  submit(make_write(state::Kind::SetNodeDrain, command));
}

std::vector<std::string> read_snapshot_pages(const store::Reader& reader) {
  constexpr std::size_t kPageBytes = 50'000;
  std::vector<std::string> pages{""};
  must(reader.scan("", "\xff", [&pages](std::string_view key, std::string_view value) {
    if (!state::is_archived(key)) return true;
    if (pages.back().size() > kPageBytes) pages.emplace_back();
    store::append_row(&pages.back(), key, value);
    return true;
  }));
  return pages;
}

void Administrator::restore_jobs(std::uint64_t id) {
  for (std::uint64_t number = 0; number < env_.scenario.jobs; ++number) {
    store::RestoreObjectsCommand command;
    command.set_id(id);
    command.add_jobs(job_name(number));
    command.set_replaces(env_.random.below(8) == 0);
    submit(make_write(state::Kind::RestoreObjects, command));
  }
}

void Administrator::restore(std::uint64_t id, const std::vector<std::string>& pages,
                            std::uint64_t step) {
  state::Control* leader = env_.find_leader();
  if (leader == nullptr) return;
  if (step > pages.size() && env_.random.below(2) == 0) return restore_jobs(id);
  using enum state::RestoreStep::Kind;
  state::RestoreStep request{step == 0 ? Begin : Finish, id, pages.size(), ""};
  if (step > 0 && step <= pages.size()) request = {Rows, id, step, pages[step - 1]};
  leader->submit(state::RestoreSnapshot{std::move(request)}, [this, id, pages,
                                                              step](const Result<void>& done) {
    if (!done && done.error().code == ErrorCode::InvalidArgument)
      fail_simulation("the cluster rejects its own snapshot: " + done.error().message);
    if (done && step <= pages.size()) restore(id, pages, step + 1);
  });
}

}  // namespace dkron::sim
