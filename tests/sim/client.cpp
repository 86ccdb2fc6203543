#include "client.h"

#include "report.h"

namespace dkron::sim {
namespace {

// Saves within one minute get the same time, as those of a file that is applied repeatedly do.
model::Job repeated_timer(const model::Job& drawn, Instant now) {
  model::Job job;
  job.name = drawn.name;
  job.displayname = drawn.displayname;
  job.executor = drawn.executor;
  job.executor_config = drawn.executor_config;
  job.tags = drawn.tags;
  job.schedule = "@at " + format_rfc3339(Instant::from_unix(now.unix_seconds() / 60 * 60 + 20));
  job.ephemeral = true;
  return job;
}

}  // namespace

void Client::act(state::Control& control) {
  const std::uint64_t kind = random_.below(100);
  if (kind < 40) {
    set_job(control, random_.below(jobs_));
  } else if (kind < 58) {
    const auto wish = static_cast<state::ToggleWish>(random_.below(3));
    control.submit(state::ToggleJob{any_name(), wish}, [](const Result<model::Job>&) {});
  } else if (kind < 65) {
    control.submit(state::DeleteJob{any_name()}, [](const Result<void>&) {});
  } else if (kind < 68) {
    control.submit(state::DeleteExecutions{any_name()}, [](const Result<void>&) {});
  } else if (kind < 72) {
    store::SetPauseCommand pause;
    pause.set_paused(random_.below(4) == 0);
    control.submit(state::make_write(state::Kind::SetPause, pause), [](const auto&) {});
  } else if (kind < 76) {
    control.submit(state::CancelRuns{any_name(), 0, "", {.by = "a client"}},
                   [](const Result<std::uint32_t>&) {});
  } else {
    state::RunJob request{"", random_.below(2) == 0, random_.below(4) == 0};
    if (request.respect_concurrency == true && random_.below(2) == 0)
      request.respect_concurrency.reset();
    request.name = any_name();
    control.submit(request, [this](const Result<state::StartedRun>& run) {
      if (run) runs_.push_back({run->group});
    });
  }
}

void Client::set_job(state::Control& control, std::size_t number) {
  model::Job job =
      random_job(random_, {number, "write-" + std::to_string(writes_.size()), clock_.wall(),
                           witness_.cluster_version(), shares_one_key_});
  if (number + 1 == jobs_ && random_.below(3) != 0) job = repeated_timer(job, clock_.wall());
  const std::size_t i = writes_.size();
  writes_.push_back({job.displayname, Told::Nothing});
  state::WriteOptions options;
  using Kind = state::Condition::Kind;
  if (random_.below(4) == 0)
    options.only_if.kind = random_.below(3) == 0 ? Kind::Absent : Kind::Exists;
  if (random_.below(8) == 0) options.repeatable = {random_.next() | 1, 1};
  control.submit(
      state::SaveJob{std::move(job), std::move(options)},
      [this, i](const Result<model::SharedJob>& answer) { writes_[i].told = told_by(answer); });
}

Client::Told Client::told_by(const Result<model::SharedJob>& answer) {
  if (answer) return Told::Done;
  return answer.error().code == ErrorCode::OutcomeUnknown ? Told::Unknown : Told::Refused;
}

void Client::check_answers() const {
  for (const Write& write : writes_) {
    const bool is_there = witness_.has_written(write.mark);
    if (write.told == Told::Done && !is_there)
      fail_simulation(write.mark + " was confirmed and is not in the log");
    if (write.told == Told::Refused && is_there)
      fail_simulation(write.mark + " was refused and yet took effect");
  }
  for (const Run& run : runs_) {
    if (!witness_.has_opened(run.group))
      fail_simulation("a manual run was confirmed and never opened");
  }
}

}  // namespace dkron::sim
