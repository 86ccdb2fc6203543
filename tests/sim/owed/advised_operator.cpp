#include "owed/advised_operator.h"

#include <fmt/format.h>

#include <vector>

#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "report.h"

namespace dkron::sim {
namespace {

using Advised = runner::OwedAdvice::Action;

std::vector<state::OwedEntry> read_owed(const store::Reader& reader, std::uint64_t uid) {
  return must(state::list_messages<state::OwedEntry>(reader, state::owed_rows_of(uid)));
}

}  // namespace

template <class Command>
std::string AdvisedOperator::request(const char* what, state::Kind kind, const Command& command) {
  ++requests_[what];
  const auto response = cluster_.write(kind, command);
  if (!response)
    fail_simulation(fmt::format("the advice to {} is refused: {}: {}", what,
                                response.error().message, command.ShortDebugString()));
  return *response;
}

void AdvisedOperator::attend_to(const JobFamily& family) {
  const state::FoundJob job = *must(state::find_job_rows(cluster_.reader(), family.root().name));
  for (const state::OwedEntry& entry : read_owed(cluster_.reader(), job.state.uid())) {
    const runner::OwedAdvice advice = ask(job, entry);
    if (advice.action >= Advised::Release) return remove_obstacle(advice);
    if (advice.action == Advised::Dismiss) fail_simulation("the advice gives up work");
    if (advice.action == Advised::Finish &&
        !(state::needs_consent(entry) && workload_.has_unreported_work(family)))
      finish(job.state.uid(), entry);
  }
  // `dkron status` advises this apart from the list, which gets the job's times only then.
  if (job.definition.disabled()) enable(job.state.name());
}

runner::OwedAdvice AdvisedOperator::ask(const state::FoundJob& job,
                                        const state::OwedEntry& entry) const {
  const auto running = must(state::TimesInProgress::read(cluster_.reader(), job.state));
  return must(runner::advise_on_owed(cluster_.reader(), job, running, entry, cluster_.now()));
}

void AdvisedOperator::finish(std::uint64_t uid, const state::OwedEntry& entry) {
  store::ChangeOwedCommand command;
  command.set_uid(uid);
  command.set_include_may_have_run(state::needs_consent(entry));
  store::OwedRange& range = *command.add_ranges();
  range.set_kind(entry.kind());
  range.set_first(entry.first());
  range.set_last(entry.last());
  store::OwedAnswer answer;
  if (!answer.ParseFromString(request("finish", state::Kind::ChangeOwed, command)) ||
      answer.times() == 0)
    fail_simulation("the advice finishes nothing: " + entry.ShortDebugString());
}

void AdvisedOperator::remove_obstacle(const runner::OwedAdvice& advice) {
  if (advice.action == Advised::Release) {
    store::HoldJobCommand release;
    release.set_name(advice.target);
    request("release", state::Kind::HoldJob, release);
  } else if (advice.action == Advised::ResumePool) {
    store::PausePoolCommand resume;
    resume.set_name(advice.target);
    request("resume", state::Kind::PausePool, resume);
  } else if (advice.action == Advised::ResumeScheduler) {
    request("resume", state::Kind::ResumeScheduler, store::ResumeSchedulerCommand());
  } else if (advice.action == Advised::Enable) {
    enable(advice.target);
  } else {
    cancel(advice);
  }
}

void AdvisedOperator::cancel(const runner::OwedAdvice& advice) {
  if (workload_.is_working_normally(advice.target_run))
    fail_simulation("the advice cancels a healthy run of " + advice.target);
  const std::uint64_t uid = must(state::find_job(cluster_.reader(), advice.target))->uid;
  store::CancelRunsCommand command;
  command.set_uid(uid);
  command.set_group(advice.target_run);
  command.set_by("the operator");
  request("cancel", state::Kind::CancelRuns, command);
}

void AdvisedOperator::enable(const std::string& name) {
  model::Job job = *must(state::find_job(cluster_.reader(), name));
  job.disabled = false;
  store::ToggleJobCommand command;
  command.set_name(name);
  command.set_wish(store::ToggleJobCommand::ENABLE);
  command.mutable_overdue()->set_schedule_revision(job.schedule_revision);
  model::set_time(command.mutable_now(), cluster_.now());
  if (!job.is_child()) {
    const auto schedule = must(model::parse_schedule(job, TimeZone::utc()));
    model::set_time(command.mutable_next_if_enabled(),
                    model::next_activation(job, schedule, cluster_.now()));
  }
  request("enable", state::Kind::ToggleJob, command);
}

std::string AdvisedOperator::describe_list() const {
  std::string text;
  for (const JobFamily& family : workload_.families()) {
    const state::FoundJob job = *must(state::find_job_rows(cluster_.reader(), family.root().name));
    const auto entries = read_owed(cluster_.reader(), job.state.uid());
    if (entries.empty()) continue;
    const runner::OwedAdvice advice = ask(job, entries.front());
    text += fmt::format("\n{}\n  {}\n  advice {} {}: {}", job.definition.ShortDebugString(),
                        entries.front().ShortDebugString(), static_cast<int>(advice.action),
                        advice.target, advice.detail);
  }
  return text;
}

std::string AdvisedOperator::summary() const {
  std::string text = "advice:";
  for (const auto& [what, count] : requests_) text += fmt::format(" {} {}", what, count);
  return text;
}

}  // namespace dkron::sim
