#include "tools/jobfile/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "core/state/calendars/calendars.h"
#include "domain/model/calendars/dates.h"
#include "domain/model/jobs/job_defaults.h"
#include "domain/model/jobs/job_needs.h"
#include "domain/model/jobs/job_warnings.h"
#include "domain/model/jobs/passed_timer.h"
#include "domain/model/jobs/pipeline_warnings.h"
#include "extensions/executor/dropped.h"
#include "lib/base/try.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/check.h"
#include "tools/jobfile/destinations.h"
#include "tools/jobfile/job_graph.h"
#include "tools/jobfile/unmet_needs.h"

namespace dkron::jobfile {
namespace {

class UnknownCluster final : public ClusterView {
 public:
  Result<Stored<model::Job>> find_job(const std::string&) override {
    return Stored<model::Job>{.is_unknown = true};
  }
  Result<Stored<model::Calendar>> find_calendar(const std::string&) override {
    return Stored<model::Calendar>{.is_unknown = true};
  }
  Result<std::vector<model::Job>> list_set(const std::string&) override { return {}; }
};

using Calendars = std::map<std::string, Stored<model::Calendar>>;

std::vector<std::string> calendar_names(const model::Job& job) {
  std::vector<std::string> names = job.only_on;
  names.insert(names.end(), job.not_on.begin(), job.not_on.end());
  return names;
}

void resolve_days(const Calendars& calendars, model::Job* job) {
  const std::vector<std::string> names = calendar_names(*job);
  if (names.empty()) return;
  cron::Days days = job->only_on.empty() ? cron::Days::all() : cron::Days();
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto& calendar = calendars.at(names[i]).value;
    if (!calendar) return;
    days = i < job->only_on.size() ? days.with(calendar->days) : days.without(calendar->days);
  }
  job->days = std::make_shared<const cron::Days>(std::move(days));
}

std::string recurring_events(const model::Calendar& calendar) {
  std::string events = calendar.recurrence ? calendar.recurrence->events : "";
  std::erase(events, '\r');
  return events;
}

CalendarStep compare_calendar(const CalendarDefinition& wanted,
                              const std::optional<model::Calendar>& stored, Instant now) {
  const model::Calendar& after = wanted.calendar;
  CalendarStep step{Action::Create, wanted.name, wanted.source.file, after.days, {}, after};
  if (!stored) return step;
  // Recurring events are expanded from last year on, so older days depend on when that was done.
  const std::int32_t last_year =
      model::first_day_of_year(model::day_of_second(now.unix_seconds()), -1);
  const cron::Days past = after.recurrence || stored->recurrence
                              ? cron::Days({{INT32_MIN, last_year - 1}})
                              : cron::Days();
  step.added = after.days.without(stored->days).without(past);
  step.removed = stored->days.without(after.days).without(past);
  step.was_complete = stored->is_complete;
  const bool is_same = step.added.ranges().empty() && step.removed.ranges().empty() &&
                       after.is_complete == stored->is_complete &&
                       recurring_events(after) == recurring_events(*stored);
  step.action = is_same ? Action::Keep : Action::Update;
  return step;
}

// A destination without an address in the files takes the format of the stored one.
Result<void> keep_stored_address(const Stored<store::Destination>& stored,
                                 store::Destination* row) {
  if (stored.is_absent()) {
    return invalid(fmt::format(
        "it is not on the server, and has no url; create it with `dkron notify add {} URL`, or add "
        "url to the file",
        row->name()));
  }
  if (!stored.value) return {};
  const std::string& format = stored.value->format();
  if (!row->format().empty() && row->format() != format)
    return invalid("its format is " + format + "; to change that, also give its url");
  row->set_format(format);
  return alerts::Destination::parse(*row).transform([](auto&&) {});
}

class Planner {
 public:
  Planner(const Definitions& definitions, const PlanOptions& options,
          const executor::Registry& executors, ClusterView& cluster)
      : definitions_(definitions), options_(options), executors_(executors), cluster_(cluster) {}

  Result<Plan> run();

 private:
  Result<void> add_pool(const PoolDefinition& definition);
  Result<void> add_destination(const DestinationDefinition& definition);
  Result<void> load_calendar(const std::string& name);
  Result<void> add_job(const JobDefinition& definition);
  void keep_server_fields(const JobDefinition& definition, JobStep* step);
  Result<void> link_calendars(const JobDefinition& definition, JobStep* step);
  Result<void> check_pool(const JobDefinition& definition, JobStep* step);
  Result<void> check_destinations(const JobDefinition& definition);
  Result<void> find_deletions();
  Result<void> load_ancestors();
  void check_parents(const JobDefinition& definition);
  void check_pipelines();
  std::string why_skipped(const JobStep& step, const std::set<std::string>& skipped) const;
  void order_steps();
  void report(std::vector<std::string>* list, const JobDefinition& definition,
              std::string_view text) const {
    const std::string name = definition.job.name.substr(0, model::kNameLimitBytes);
    list->push_back(fmt::format("{}: {}{}", definition.source.to_string(),
                                name.empty() ? "" : "job " + name + ": ", text));
  }

  const Definitions& definitions_;
  const PlanOptions& options_;
  const executor::Registry& executors_;
  ClusterView& cluster_;
  Plan plan_;
  Calendars calendars_before_;
  Calendars calendars_after_;
  std::map<std::string, std::set<std::string>> calendar_users_;  // In the files.
  std::map<std::string, Stored<store::Pool>> pools_;
  std::set<std::string> new_pools_;
  std::map<std::string, bool> lacks_destination_;  // After the plan, by name.
  std::map<std::string, const JobDefinition*> defined_;
  std::map<std::string, JobStep> steps_;
  std::map<std::string, model::Job> deleted_;
  std::map<std::string, model::Job> ancestors_;  // Those that are only on the server.
  JobGraph graph_;  // The jobs of the files and their ancestors, as they will be.
  std::set<std::string> unknown_parents_;
};

Result<Plan> Planner::run() {
  for (const PoolDefinition& pool : definitions_.pools) DK_TRY(add_pool(pool));
  for (const DestinationDefinition& destination : definitions_.destinations)
    DK_TRY(add_destination(destination));
  for (const CalendarDefinition& calendar : definitions_.calendars) {
    DK_TRY(load_calendar(calendar.name));
    plan_.calendars.push_back(
        compare_calendar(calendar, calendars_before_[calendar.name].value, options_.now));
    plan_.calendars.back().is_unreadable = calendars_before_[calendar.name].is_denied;
    calendars_after_[calendar.name] = {calendar.calendar};
  }
  for (const JobDefinition& definition : definitions_.jobs) {
    defined_[definition.job.name] = &definition;
    DK_TRY(add_job(definition));
  }
  if (auto done = find_deletions().and_then([this] { return load_ancestors(); }); !done)
    return fail(done.error());
  for (const JobDefinition& definition : definitions_.jobs) {
    if (steps_.contains(definition.job.name)) check_parents(definition);
  }
  check_pipelines();
  order_steps();
  return std::move(plan_);
}

Result<void> Planner::add_pool(const PoolDefinition& definition) {
  const store::Pool& pool = definition.pool;
  DK_ASSIGN(const auto stored, cluster_.find_pool(pool.name()));
  PoolStep step{Action::Create, pool.name(), definition.source.file,
                stored.value,   pool,        stored.is_denied};
  step.says_unlimited = definition.says_unlimited;
  if (step.before) {
    const bool is_same = pool_request_body(*step.before) == pool_request_body(pool);
    step.action = is_same ? Action::Keep : Action::Update;
  } else {
    new_pools_.insert(pool.name());
  }
  pools_[pool.name()] = {pool};
  plan_.pools.push_back(std::move(step));
  return {};
}

Result<void> Planner::add_destination(const DestinationDefinition& definition) {
  const std::string& name = definition.request.row.name();
  DK_ASSIGN(const auto stored, cluster_.find_destination(name));
  lacks_destination_[name] = false;
  DestinationStep step{Action::Create, name, definition.source.file, stored.value,
                       definition.request};
  if (stored.is_denied) step.why_not_compared = describe_denial("destination", name);
  if (!step.after.address) {
    if (const auto kept = keep_stored_address(stored, &step.after.row); !kept) {
      plan_.errors.push_back(fmt::format("{}: destination {}: {}", definition.source.to_string(),
                                         name, kept.error().message));
    }
  } else if (step.before && step.before->format() == step.after.row.format()) {
    DK_ASSIGN(const auto address, cluster_.compare_address(step.after));
    if (!address.differs) step.after.address.reset();
    if (!address.refusal.empty())
      step.why_not_compared = "the address of destination " + name + ": " + address.refusal;
  }
  if (step.before) {
    const bool is_same = !step.after.address && has_same_settings(*step.before, step.after.row);
    step.action = is_same ? Action::Keep : Action::Update;
  }
  plan_.destinations.push_back(std::move(step));
  return {};
}

Result<void> Planner::load_calendar(const std::string& name) {
  if (calendars_before_.contains(name)) return {};
  DK_ASSIGN(const auto stored,
            model::validate_name(name) ? cluster_.find_calendar(name) : Stored<model::Calendar>());
  calendars_before_[name] = calendars_after_[name] = stored;
  return {};
}

Result<void> Planner::add_job(const JobDefinition& definition) {
  const model::Job& job = definition.job;
  if (const auto valid = check_job(job, executors_); !valid) {
    report(&plan_.errors, definition, valid.error().message);
    graph_.add(job.name, {});
    return {};
  }
  graph_.add(job.name, job.all_parents(), model::needed_jobs(job));
  DK_ASSIGN(auto stored, cluster_.find_job(job.name));
  JobStep step{Action::Create,          job.name, definition.source.file,
               std::move(stored.value), job,      stored.is_unknown};
  keep_server_fields(definition, &step);
  if (step.before)
    step.action = is_same_job(*step.before, *step.after) ? Action::Keep : Action::Update;
  // What the caller may not read is left to the server.
  const std::vector<std::string> drops =
      stored.is_denied
          ? std::vector<std::string>()
          : executor::find_new_drops(executors_, job, step.before ? &*step.before : nullptr,
                                     executor::UnknownKeys::All);
  for (const std::string& drop : drops) report(&plan_.errors, definition, drop);
  if (step.action == Action::Update && step.before->is_confined) {
    report(&plan_.file_warnings, definition,
           "a confined token saved it; unless yours is confined too, this update lets its file "
           "settings name the node's credentials, so review them");
  }
  DK_TRY(check_pool(definition, &step));
  DK_TRY(check_destinations(definition));
  DK_TRY(link_calendars(definition, &step));
  for (const std::string& warning : find_job_warnings(*step.after, executors_, options_.now)) {
    if (std::ranges::none_of(drops,
                             [&warning](const auto& drop) { return warning.ends_with(drop); }))
      report(is_converted(job) ? &plan_.converted_warnings : &plan_.warnings, definition, warning);
  }
  steps_.emplace(job.name, std::move(step));
  return {};
}

// A file that omits a field leaves alone what the server itself has written there.
void Planner::keep_server_fields(const JobDefinition& definition, JobStep* step) {
  model::Job& after = *step->after;
  const std::string written = set_of(after);
  const std::string stored = step->before ? set_of(*step->before) : "";
  const std::string& wanted = options_.set;
  if (!wanted.empty() && !written.empty() && written != wanted) {
    report(&plan_.errors, definition,
           fmt::format("metadata.{} is {}, but --set is {}", kSetKey, written, wanted));
  } else if (!wanted.empty() && written.empty() && !stored.empty() && stored != wanted) {
    report(&plan_.errors, definition,
           fmt::format("it belongs to the set {}; to move it, add \"{}: {}\" to its metadata",
                       stored, kSetKey, wanted));
  }
  // A new job with the key is a copy of another one, which a prune must not delete.
  const bool has_key =
      after.metadata && after.metadata->contains(kSetKey) && (step->before || step->may_exist);
  const std::string& without_flag = has_key ? written : stored;
  assign_set(wanted.empty() ? without_flag : wanted, &after);
  const bool was_disabled = step->before && step->before->disabled;
  const bool was_by_file = was_disabled && step->before->disabled_by_file;
  step->stays_disabled = was_disabled && !was_by_file && !definition.sets_disabled;
  after.disabled |= step->stays_disabled;
  after.disabled_by_file = after.disabled && (was_disabled ? was_by_file : options_.applies_files);
  if (!step->before) return;
  model::keep_omitted_settings(*step->before, &after);
  if (!definition.sets_owner && after.owner != step->before->owner && cluster_.fills_in_owner())
    after.owner = step->before->owner;
}

// A team may not define the pool that is its quota, so an unknown one must not fail --strict.
Result<void> Planner::check_pool(const JobDefinition& definition, JobStep* step) {
  const std::string& name = definition.job.pool;
  if (!model::validate_name(name)) return {};
  step->has_new_pool = new_pools_.contains(name);
  if (!pools_.contains(name)) {
    DK_ASSIGN(pools_[name], cluster_.find_pool(name));
  }
  if (pools_[name].is_absent()) {
    report(&plan_.errors, definition,
           fmt::format("pool {0} is not on the server; create it with `dkron pool apply {0}`, or "
                       "add it to the files with \"kind: pool\"",
                       name));
  }
  return {};
}

// It is only a warning, because a destination can be deleted while jobs still name it.
Result<void> Planner::check_destinations(const JobDefinition& definition) {
  for (const std::string& name : definition.job.notify) {
    if (!lacks_destination_.contains(name)) {
      DK_ASSIGN(const auto stored, cluster_.find_destination(name));
      lacks_destination_[name] = stored.is_absent();
    }
    if (!lacks_destination_[name]) continue;
    report(&plan_.file_warnings, definition,
           fmt::format("destination {0} is neither in the files nor on the server; create it with "
                       "`dkron notify add {0} URL`",
                       name));
  }
  return {};
}

Result<void> Planner::link_calendars(const JobDefinition& definition, JobStep* step) {
  for (const std::string& name : calendar_names(*step->after)) {
    DK_TRY(load_calendar(name));
    const Stored<model::Calendar>& calendar = calendars_after_[name];
    std::set<std::string>& users = calendar_users_[name];
    if (users.insert(step->after->name).second && users.size() == state::kCalendarJobsLimit + 1) {
      report(&plan_.errors, definition,
             fmt::format("more than {} jobs use calendar {}, which is the limit",
                         state::kCalendarJobsLimit, name));
    }
    if (calendar.is_absent()) {
      report(&plan_.errors, definition,
             fmt::format("calendar {} is neither in the files nor on the server", name));
    } else if (calendar.is_denied) {
      report(&plan_.warnings, definition,
             describe_denial("calendar", name) + ", so the next runs are unknown");
    } else if (calendar.is_unknown) {
      report(&plan_.warnings, definition,
             fmt::format("calendar {} is not in the files, so it must be on the server", name));
    }
  }
  resolve_days(calendars_after_, &*step->after);
  if (!step->before) return {};
  for (const std::string& name : calendar_names(*step->before)) {
    DK_TRY(load_calendar(name));
  }
  resolve_days(calendars_before_, &*step->before);
  return {};
}

Result<void> Planner::find_deletions() {
  if (!options_.prune) return {};
  if (definitions_.jobs.empty() && !options_.allow_empty) {
    plan_.errors.push_back(
        fmt::format("the files define no job, so --prune would delete every job of the set {}; "
                    "to do that, add --allow-empty",
                    options_.set));
    return {};
  }
  DK_ASSIGN(const auto members, cluster_.list_set(options_.set));
  for (const model::Job& job : members) {
    if (!defined_.contains(job.name)) deleted_.emplace(job.name, job);
  }
  for (const auto& [name, job] : deleted_) {
    std::vector<std::string> dependents = job.dependent_jobs;
    dependents.insert(dependents.end(), job.needed_by.begin(), job.needed_by.end());
    for (const std::string& child : dependents) {
      if (defined_.contains(child) || deleted_.contains(child)) continue;
      plan_.errors.push_back(fmt::format(
          "job {} cannot be pruned, because job {} depends on it; change or delete that job first",
          name, child));
    }
  }
  return {};
}

Result<void> Planner::load_ancestors() {
  std::vector<std::string> open;
  const auto visit = [&open](const model::Job& job) {
    for (std::string& parent : model::prerequisites_of(job)) open.push_back(std::move(parent));
  };
  for (const auto& [name, step] : steps_) visit(*step.after);
  std::set<std::string> seen;
  while (!open.empty()) {
    const std::string name = std::move(open.back());
    open.pop_back();
    if (graph_.contains(name) || deleted_.contains(name) || !model::validate_name(name) ||
        !seen.insert(name).second)
      continue;
    DK_ASSIGN(const auto stored, cluster_.find_job(name));
    if (stored.is_unknown) unknown_parents_.insert(name);
    if (!stored.value) continue;
    graph_.add(name, stored.value->all_parents(), model::needed_jobs(*stored.value));
    visit(*stored.value);
    ancestors_.emplace(name, *stored.value);
  }
  return {};
}

void Planner::check_parents(const JobDefinition& definition) {
  const model::Job& job = definition.job;
  const std::string_view role = job.is_child() ? "parent" : "needed job";
  for (const std::string& parent : model::prerequisites_of(job)) {
    if (unknown_parents_.contains(parent)) {
      report(
          &plan_.warnings, definition,
          fmt::format("its {} {} is not in the files, so it must be on the server", role, parent));
    } else if (!graph_.contains(parent)) {
      report(&plan_.errors, definition,
             fmt::format("its {} {} {}", role, parent,
                         deleted_.contains(parent) ? "would be pruned; add it to the files"
                                                   : "is neither in the files nor on the server"));
    }
  }
  if (job.parents_needed != "any" && graph_.lack_common_ancestor(job.parents)) {
    report(&plan_.errors, definition,
           "its parents have no common ancestor; give them one, or set parents_needed to \"any\"");
  }
}

void Planner::check_pipelines() {
  std::map<std::string, std::vector<std::string>> children;
  for (const auto& [name, step] : steps_) {
    for (const std::string& parent : step.after->all_parents()) children[parent].push_back(name);
  }
  const auto list_children = [&children](const std::string& name) {
    return children.contains(name) ? children.at(name) : std::vector<std::string>();
  };
  const auto find = [this](const std::string& name) -> std::optional<model::Job> {
    if (steps_.contains(name)) return steps_.at(name).after;
    if (ancestors_.contains(name)) return ancestors_.at(name);
    return std::nullopt;
  };
  const model::PipelineLookups lookups{find, list_children, [](const auto&) { return true; }};
  for (auto& [name, step] : steps_) {
    step.notices = find_job_notices(*step.after, options_.now);
    for (std::string& notice : model::find_default_notices(*step.after, lookups))
      step.notices.push_back(std::move(notice));
    if (const auto warning = model::find_blocking_warning(*step.after, find))
      report(&plan_.warnings, *defined_[name], *warning);
    if (const auto warning = model::find_deadline_warning(*step.after, find))
      report(&plan_.warnings, *defined_[name], *warning);
    for (const std::string& warning : find_unmet_needs(*step.after, find, options_.now))
      report(&plan_.warnings, *defined_[name], warning);
    if (step.after->is_child() || !children.contains(name)) continue;
    // A server gets the root before its new steps, so it cannot give this warning.
    if (const auto warning = model::find_size_warning(name, list_children))
      report(step.may_exist ? &plan_.warnings : &plan_.file_warnings, *defined_[name], *warning);
  }
}

// Empty for a step that is carried out.
std::string Planner::why_skipped(const JobStep& step, const std::set<std::string>& skipped) const {
  if (step.before || step.may_exist) return "";
  for (const std::string& parent : model::prerequisites_of(*step.after)) {
    if (skipped.contains(parent)) return "it depends on job " + parent;
  }
  const auto schedule = model::parse_schedule(*step.after, TimeZone::utc());
  const bool is_past = schedule && !model::find_passed_time(*step.after, *schedule, options_.now);
  return is_past ? "its time is past" : "";
}

void Planner::order_steps() {
  const JobGraph::Order order = graph_.parents_first();
  for (const std::string& name : order.in_cycles) {
    if (steps_.contains(name))
      report(&plan_.errors, *defined_[name],
             fmt::format("its {} form a cycle; remove one of the links",
                         defined_[name]->job.is_child() ? "ancestors" : "needs"));
  }
  std::set<std::string> skipped;
  for (const std::string& name : order.names) {
    auto step = steps_.extract(name);
    if (!step) continue;
    if (std::string why = why_skipped(step.mapped(), skipped); !why.empty()) {
      skipped.insert(name);
      plan_.skipped.push_back({name, step.mapped().file, std::move(why)});
    } else {
      plan_.jobs.push_back(std::move(step.mapped()));
    }
  }
  JobGraph deletions;
  for (const auto& [name, job] : deleted_) deletions.add(name, model::prerequisites_of(job));
  const std::vector<std::string> names = deletions.parents_first().names;
  for (auto name = names.rbegin(); name != names.rend(); ++name)
    plan_.jobs.push_back({.action = Action::Delete, .name = *name, .before = deleted_[*name]});
}

}  // namespace

std::string describe_denial(std::string_view noun, std::string_view name) {
  return fmt::format("{0} {1} cannot be read without the \"read\" capability on /v1/{0}s/{1}", noun,
                     name);
}

std::size_t Plan::count(Action action) const {
  return static_cast<std::size_t>(
      std::ranges::count(pools, action, &PoolStep::action) +
      std::ranges::count(destinations, action, &DestinationStep::action) +
      std::ranges::count(calendars, action, &CalendarStep::action) +
      std::ranges::count(jobs, action, &JobStep::action));
}

std::vector<std::string> Plan::notices() const {
  JobNotices notices;
  for (const JobStep& step : jobs) {
    if (step.action == Action::Keep) continue;
    for (const std::string& notice : step.notices) notices[notice].push_back(step.name);
  }
  return describe_notices(notices);
}

std::vector<std::string> describe_notices(const JobNotices& notices) {
  std::vector<std::string> texts;
  texts.reserve(notices.size());
  for (const auto& [notice, all] : notices) {
    texts.push_back(fmt::format("job {}{}: {}", all.front(),
                                all.size() == 1 ? "" : fmt::format(" and {} more", all.size() - 1),
                                notice));
  }
  return texts;
}

Result<Plan> make_plan(const Definitions& definitions, const PlanOptions& options,
                       const executor::Registry& executors, ClusterView& cluster) {
  return Planner(definitions, options, executors, cluster).run();
}

Result<Plan> make_rollback_plan(model::Job earlier, const std::string& label, Instant now,
                                const executor::Registry& executors, ClusterView& cluster) {
  DK_ASSIGN(const auto current, cluster.find_job(earlier.name));
  if (!current.value) return fail(ErrorCode::NotFound, "job " + earlier.name + " not found");
  earlier.disabled = current.value->disabled;
  assign_set(set_of(*current.value), &earlier);
  Definitions definitions;
  definitions.jobs.push_back({{label, 0}, std::move(earlier), true, true});
  return make_plan(definitions, {.now = now}, executors, cluster);
}

Plan make_offline_plan(const Definitions& definitions, Instant now,
                       const executor::Registry& executors) {
  UnknownCluster cluster;
  return make_plan(definitions, {.now = now}, executors, cluster).value();
}

}  // namespace dkron::jobfile
