// What clients ask about definitions (see control.h).
#include <iterator>
#include <set>

#include "core/state/author.h"
#include "core/state/calendars/calendars.h"
#include "core/state/commands.h"
#include "core/state/definitions/cluster_defaults.h"
#include "core/state/jobs/plan_save.h"
#include "core/state/jobs/transaction.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_needs.h"
#include "domain/model/jobs/job_warnings.h"
#include "domain/model/rows.h"
#include "extensions/executor/dropped.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/try.h"
#include "roles/leader/control.h"
#include "roles/leader/executor_warnings.h"

namespace dkron::leader {

using model::set_time;
using state::OnDone;
using state::OnJob;

namespace {

// Whether the main loop may handle these jobs itself.
bool is_quick(const executor::Registry& executors, const std::vector<model::SharedJob>& jobs) {
  return jobs.size() == 1 && executor::is_quick_to_check(executors, *jobs.front());
}

bool has_calendars(const model::SharedJob& job) {
  return !job->only_on.empty() || !job->not_on.empty();
}

bool has_run_history(const model::Job& job) {
  return model::to_restored(job).ByteSizeLong() > 0;
}

// The old and new parents outside the write count in full, because their rows can be large. Other
// links cost about a hundredth of that.
std::size_t count_links(const std::vector<model::SharedJob>& jobs,
                        const std::map<std::string, model::Job>& stored) {
  std::set<std::string> outside;
  std::size_t links = 0;
  const auto add = [&](const model::Job& job) {
    const std::vector<std::string> parents = model::prerequisites_of(job);
    outside.insert(parents.begin(), parents.end());
    links += parents.size();
  };
  for (const model::SharedJob& job : jobs) add(*job);
  for (const auto& [name, job] : stored) add(job);
  for (const model::SharedJob& job : jobs) outside.erase(job->name);
  return outside.size() + links / 100;
}

// A processor that the stored job has too can be saved again.
Result<void> refuse_misspelled_processors(const auto& check, const model::Job& job,
                                          const model::Job* stored) {
  std::vector<std::string> texts;
  for (const auto& processor : job.processors) {
    if (stored != nullptr && std::ranges::contains(stored->processors, processor)) continue;
    const auto checked = check(processor.first, processor.second);
    if (!checked && checked.error().code == ErrorCode::NotFound)
      texts.push_back(checked.error().message);
  }
  return executor::refuse_drops(texts);
}

}  // namespace

Result<void> LeaderControl::validate(const model::Job& job) const {
  DK_TRY(model::validate(job, services_.runner.server_zone));
  return executor::check_job_settings(services_.executors, job);
}

model::JobReview LeaderControl::review(const model::SharedJob& job) const {
  constexpr std::size_t kLimit = model::JobReview::kWarningsLimit;
  model::JobReview review;
  review_executor(*job, services_.executors, &review);
  review.other_warnings =
      model::job_warnings(job, services_.runner.server_zone, services_.runner.clock.wall());
  for (const auto& [name, settings] : job->processors) {
    if (const auto checked = services_.check_processor(name, settings); !checked)
      review.other_warnings.push_back(checked.error().message);
  }
  for (auto* warnings : {&review.executor_warnings, &review.other_warnings}) {
    if (warnings->size() <= kLimit) continue;
    warnings->resize(kLimit);
    warnings->emplace_back("further warnings are omitted");
  }
  return review;
}

std::vector<std::string> LeaderControl::warnings(const model::Job& job,
                                                 const model::JobReview& review) const {
  std::vector<std::string> warnings =
      executor_warnings(job, review, services_.executors, services_.peers);
  warnings.insert(warnings.end(), review.other_warnings.begin(), review.other_warnings.end());
  return warnings;
}

std::optional<std::string> LeaderControl::find_run_obstacle(const model::Job& job,
                                                            const model::JobReview& review) const {
  return leader::find_run_obstacle(job, review, services_.executors, services_.peers);
}

void LeaderControl::validate_all(Jobs jobs, OnDone done) {
  const bool is_quick_check = is_quick(services_.executors, jobs);
  auto check = [this, jobs = std::move(jobs)]() -> Result<void> {
    for (const model::SharedJob& job : jobs) {
      DK_TRY(model::validate(job, services_.runner.server_zone));
      DK_TRY(executor::check_job_settings(services_.executors, *job));
    }
    return {};
  };
  if (is_quick_check) return done(check());
  Workers& workers =
      services_.check_workers != nullptr ? *services_.check_workers : services_.runner.workers;
  if (!run_on_worker(workers, services_.runner.loop, std::move(check), done))
    done(fail(ErrorCode::Overloaded, "too many jobs are waiting to be checked; retry later"));
}

void LeaderControl::execute(state::SaveJob request, state::OnResponseTo<state::SaveJob> respond) {
  OnJob done = state::respond_to_save(request, std::move(respond));
  Jobs jobs{request.job};
  validate_all(std::move(jobs), [this, request = std::move(request),
                                 done = std::move(done)](const Result<void>& valid) mutable {
    if (!valid) return done(fail(valid.error()));
    save_valid(std::move(request), std::move(done));
  });
}

void LeaderControl::execute(state::RestoreJobs request, OnDone done) {
  Jobs jobs(std::make_move_iterator(request.jobs.begin()),
            std::make_move_iterator(request.jobs.end()));
  validate_all(jobs, [this, jobs, options = request.options,
                      done = std::move(done)](const Result<void>& valid) mutable {
    if (!valid) return done(valid);
    restore_valid(std::move(jobs), options, std::move(done));
  });
}

void LeaderControl::save_valid(state::SaveJob request, OnJob done) {
  using enum model::JobOrigin;
  if (request.is_restore) return propose_job(std::move(request), CarriedOver, std::move(done));
  if (!has_run_history(*request.job))
    return propose_job(std::move(request), Request, std::move(done));
  // A new job keeps its history and an update ignores it. The index can be overtaken by another
  // create, so the history is written only under the condition that the job is still absent.
  using Kind = state::Condition::Kind;
  const Kind condition = request.options.only_if.kind;
  state::SaveJob first = request;
  state::JobRef ref;
  first.is_restore =
      condition == Kind::Absent ||
      (condition == Kind::None && !services_.runner.index.find(request.job->name, &ref));
  if (first.is_restore) first.options.only_if.kind = Kind::Absent;
  if (condition != Kind::None) return propose_job(std::move(first), Request, std::move(done));
  // The first result is remembered under the request's ID. The next ID is that of runoncreate.
  if (request.options.repeatable.request_id != 0) request.options.repeatable.request_id += 2;
  propose_job(
      std::move(first), Request,
      [this, request = std::move(request), done = std::move(done)](Result<model::Job> stored) {
        if (stored || !state::is_failed_condition(stored.error())) return done(std::move(stored));
        propose_job(request, Request, done);
      });
}

void LeaderControl::propose_job(state::SaveJob request, model::JobOrigin origin, OnJob done) {
  OnCommands propose = [this, name = request.job->name, write = request.options,
                        done = std::move(done)](Result<Commands> commands) mutable {
    if (!commands) return done(fail(commands.error()));
    auto start =
        [this, name, command = state::with_options(std::move(commands->list.front()), name, write)](
            OnJob then) mutable { propose_for_job(std::move(command), name, std::move(then)); };
    pacer_.run(commands->links, std::move(start), std::move(done));
  };
  make_set_commands({std::move(request.job)}, origin, request.is_restore, request.options.by,
                    std::move(propose));
}

void LeaderControl::restore_valid(Jobs jobs, const state::WriteOptions& options, OnDone done) {
  const std::string by =
      options.by.empty() ? "the restore of a backup" : options.by + ", restoring a backup";
  OnCommands propose = [this, options, by,
                        done = std::move(done)](const Result<Commands>& commands) {
    if (!commands) return done(fail(commands.error()));
    store::TransactionCommand all;
    for (const raft::Command& command : commands->list) state::add_step(command, &all);
    all.set_fingerprint(options.repeatable.fingerprint);
    raft::Command write = state::with_author(
        state::make_command(state::Kind::Transaction, all, options.repeatable.request_id), by);
    pacer_.run(commands->links,
               std::bind_front(&LeaderControl::propose_void, this, std::move(write)), done);
  };
  make_set_commands(std::move(jobs), model::JobOrigin::CarriedOver, true, by, std::move(propose));
}

// What is stored of the jobs decides about their activations; new ones cost no look at the store.
void LeaderControl::make_set_commands(Jobs jobs, model::JobOrigin origin, bool is_restore,
                                      const std::string& by, OnCommands callback) {
  const runner::Services& runner = services_.runner;
  if (!defaults_.is_timezone_stored) {
    auto read = state::read_cluster_defaults(runner.store.reader(), runner.server_zone);
    if (!read) return callback(fail(read.error()));
    defaults_ = std::move(*read);
  }
  const auto make = [this, cluster = defaults_, origin, is_restore, by](
                        const Jobs& all, const StoredJobs& stored) -> Result<Commands> {
    const AdmissionRules rules{services_.executors,           cluster, services_.runner.server_zone,
                               services_.runner.clock.wall(), origin,  is_restore};
    Commands commands{.links = count_links(all, stored)};
    for (const model::SharedJob& job : all) {
      const auto known = stored.find(job->name);
      if (origin == model::JobOrigin::Request && !cluster.are_former) {
        DK_TRY(refuse_misspelled_processors(services_.check_processor, *job,
                                            known == stored.end() ? nullptr : &known->second));
      }
      DK_ASSIGN(auto command,
                make_set_command(rules, job, known == stored.end() ? nullptr : &known->second, by));
      commands.list.push_back(std::move(command));
    }
    return commands;
  };
  std::vector<std::string> known;
  state::JobRef ref;
  for (const model::SharedJob& job : jobs) {
    if (services_.runner.index.find(job->name, &ref)) known.push_back(job->name);
  }
  if (known.empty() && is_quick(services_.executors, jobs) && !has_calendars(jobs.front()))
    return callback(make(jobs, {}));
  look_up<Commands>(
      [make, jobs = std::move(jobs),
       known](const store::Reader& reader) mutable -> Result<Commands> {
        for (model::SharedJob& job : jobs) {
          if (!has_calendars(job)) continue;
          model::Job with_days = *job;
          DK_TRY(state::read_days(reader, &with_days));
          job = std::move(with_days);
        }
        DK_ASSIGN(const auto stored, find_jobs(reader, known));
        return make(jobs, stored);
      },
      std::move(callback));
}

Result<raft::Command> LeaderControl::make_set_command(const AdmissionRules& rules,
                                                      const model::SharedJob& job,
                                                      const model::Job* stored,
                                                      const std::string& by) {
  DK_ASSIGN(const auto admitted, admit_job(rules, job, stored));
  DK_ASSIGN(auto&& command, state::plan_save(admitted.job, stored, rules.server_zone, rules.now));
  if (!admitted.passed_time.is_zero()) set_time(command.mutable_next(), admitted.passed_time);
  if (!rules.cluster.is_timezone_stored) command.set_cluster_timezone(rules.cluster.timezone);
  command.mutable_definition()->set_changed_by(state::caller_text(by));
  command.set_is_restore(rules.has_history);
  if (rules.has_history) *command.mutable_restored() = model::to_restored(*job);
  return state::make_command(state::Kind::SetJob, command);
}

void LeaderControl::execute(const state::DeleteJob& request, OnDone done) {
  store::DeleteJobCommand command;
  command.set_name(request.name);
  const auto start =
      std::bind_front(&LeaderControl::propose_void, this,
                      state::with_options(state::make_command(state::Kind::DeleteJob, command),
                                          request.name, request.options));
  const state::JobIndex& index = services_.runner.index;
  state::JobRef ref;
  state::JobSummary summary;
  if (!index.find(request.name, &ref) || !index.find(ref.uid, &summary) || !summary.has_parent)
    return start(std::move(done));
  read_job(request.name, [this, start, done = std::move(done)](const Result<model::Job>& job) {
    pacer_.run(job ? model::prerequisites_of(*job).size() : LinkPacer::kLinksAtOnce, start, done);
  });
}

// The activation is computed from the schedule as it was read; the state machine refuses it for
// another.
void LeaderControl::execute(const state::ToggleJob& request, OnJob done, int tries) {
  read_job(
      request.name, [this, request, tries, done = std::move(done)](Result<model::Job> job) mutable {
        if (!job) return done(std::move(job));
        const state::ToggleWish wish = request.wish;
        store::ToggleJobCommand command;
        command.set_name(request.name);
        command.set_wish(wish == state::ToggleWish::Flip     ? store::ToggleJobCommand::FLIP
                         : wish == state::ToggleWish::Enable ? store::ToggleJobCommand::ENABLE
                                                             : store::ToggleJobCommand::DISABLE);
        command.set_by(state::caller_text(request.options.by));
        const Instant now = services_.runner.clock.wall();
        set_time(command.mutable_now(), now);
        const auto schedule = model::parse_or_estimate_schedule(*job, services_.runner.server_zone);
        *command.mutable_overdue() = state::find_overdue(*job, schedule, now);
        model::Job enabled = std::move(*job);
        enabled.disabled = false;
        if (schedule) {
          const Instant next = model::next_activation(enabled, *schedule, now);
          if (!next.is_zero()) set_time(command.mutable_next_if_enabled(), next);
        }
        propose_for_job(state::with_options(state::make_command(state::Kind::ToggleJob, command),
                                            request.name, request.options),
                        request.name,
                        [this, request, tries, done = std::move(done)](Result<model::Job> answer) {
                          const bool overtaken = !answer &&
                                                 answer.error().code == ErrorCode::Conflict &&
                                                 !state::is_failed_condition(answer.error());
                          if (overtaken && tries > 1) {
                            execute(request, done, tries - 1);
                          } else {
                            done(std::move(answer));
                          }
                        });
      });
}

void LeaderControl::execute(const state::DeleteExecutions& request, OnDone done) {
  store::DeleteExecutionsCommand command;
  command.set_name(request.name);
  propose_void(state::with_options(state::make_command(state::Kind::DeleteExecutions, command),
                                   request.name, request.options),
               std::move(done));
}

}  // namespace dkron::leader
