#include "coordination/recover/outlook.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "coordination/recover/json_members.h"
#include "core/runner/deadlines/deadline_list.h"
#include "core/runner/node_waits.h"
#include "core/scheduler/plan.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/cluster/backlog.h"
#include "core/state/cluster/regions.h"
#include "core/state/index/due_index.h"
#include "core/state/start/facts.h"
#include "core/state/subject.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/lists.h"

namespace dkron::recover {
namespace {

bool will_run(const runner::DueJob& job) {
  return job.runs > 0;
}

runner::DueJob read_due_job(Members* fields) {
  runner::DueJob job;
  job.name = fields->text("name");
  job.first_due = parse_rfc3339(fields->text("first_due")).value_or(Instant());
  job.due_count = static_cast<std::uint32_t>(fields->number("due_count"));
  job.count_is_minimum = fields->flag("count_is_minimum");
  job.runs = static_cast<std::uint32_t>(fields->number("runs"));
  job.is_one_off = fields->flag("one_off");
  if (!fields->value("needs").is_null()) job.needs = fields->text("needs");
  job.may_have_run = fields->value("may_have_run") == true;
  return job;
}

Outlook::Pending read_pending_run(Members* fields) {
  Outlook::Pending run{fields->text("job"), fields->text("kind"),
                       fields->value("may_have_run") == true};
  if (!fields->value("due_at").is_null())
    run.due_at = parse_rfc3339(fields->text("due_at")).value_or(Instant());
  return run;
}

json::array pending_runs_value(const std::vector<Outlook::Pending>& runs) {
  json::array list;
  for (const Outlook::Pending& run : runs) {
    json::object fields{{"job", run.job}, {"kind", run.kind}};
    if (run.may_have_run) fields["may_have_run"] = true;
    if (!run.due_at.is_zero()) fields["due_at"] = format_rfc3339(run.due_at);
    list.push_back(std::move(fields));
  }
  return list;
}

void parse_hosts(Members* fields, Outlook* outlook) {
  outlook->derives_doubt = !fields->value("hosts").is_null();
  if (!outlook->derives_doubt) return;
  for (const json::value& element : fields->list("hosts")) {
    Members entry(element);
    outlook->hosts[entry.text("job")].insert(entry.text("node"));
    fields->take_error(entry);
  }
  for (const json::value& element : fields->list("steps")) {
    Members entry(element);
    outlook->steps.push_back(read_pending_run(&entry));
    fields->take_error(entry);
  }
}

// Zero if the job's only run is a queued one, which does not expire.
Instant find_deadline(const model::Job& job, const store::SchedulerBacklog& backlog, Instant now) {
  const auto schedule = model::parse_schedule(job, TimeZone::local());
  if (!schedule || job.next.is_zero() || job.next > now) return {};
  const model::MissedRuns missed = runner::missed_runs_with_wait(job.missed(), job.node_wait());
  const model::MissedRuns extended =
      runner::missed_runs_with_wait(state::missed_runs_at(job, backlog, now), job.node_wait());
  const scheduler::Step launch =
      scheduler::plan({*schedule, extended, job.next, now, job.expires_at}).back();
  if (!launch.is_launch) return {};
  Duration window = std::max(missed.window, scheduler::kOnTime);
  if (schedule->kind() == cron::Schedule::Kind::After) window = schedule->grace();
  if (missed.policy == model::MissedPolicy::Skip) window = std::min(window, scheduler::kOnTime);
  Instant horizon = now + kLongestValidity;
  if (!job.expires_at.is_zero()) horizon = std::min(horizon, job.expires_at);
  // A job that runs only its latest time keeps that run while a newer time arrives in each window.
  Instant time = launch.first;
  while (missed.policy != model::MissedPolicy::All && time < horizon) {
    const Instant newer = scheduler::newest_due(*schedule, time, std::min(time + window, horizon));
    if (newer == time) break;
    time = newer;
  }
  Instant deadline = time + window;
  if (extended.window > missed.window && schedule->kind() != cron::Schedule::Kind::After) {
    deadline = std::max(deadline, Instant::from_unix_nanos(backlog.seen_at_ns()) +
                                      model::MissedRuns::kDefaultWindow);
  }
  return deadline.floor_seconds();
}

Result<void> read_deadlines(const store::Reader& state, Instant now, Outlook* outlook) {
  DK_ASSIGN(const auto scheduler, state::read_scheduler(state));
  for (const runner::DueJob& due : outlook->due_jobs) {
    DK_ASSIGN(const auto job, state::find_job(state, due.name));
    const Instant deadline =
        job && will_run(due) ? find_deadline(*job, scheduler.backlog(), now) : Instant();
    if (!deadline.is_zero()) outlook->deadlines[due.name] = deadline;
  }
  return {};
}

Result<void> read_pending(const store::Reader& state, Instant now, Outlook* outlook) {
  DK_ASSIGN(const auto pause, state::read_scheduler_pause(state));
  outlook->is_paused = pause.has_value();
  DK_ASSIGN(outlook->pending, runner::list_pending_runs(state, now));
  outlook->pending_total = outlook->pending.size();
  outlook->pending.resize(std::min(outlook->pending.size(), kOutlookJobsLimit));
  return {};
}

Result<void> read_backfills(const store::Reader& state, Outlook* outlook) {
  DK_ASSIGN(const auto running, state::list_running_backfills(state));
  for (const store::Backfill& backfill : running) {
    if (!state::has_pending(backfill) || ++outlook->backfills_total > kOutlookJobsLimit) continue;
    DK_ASSIGN(const auto job, state.get(store::keys::name_of(backfill.uid())));
    outlook->backfills.push_back(
        {job.value_or(""), backfill.total() - backfill.launched(), backfill.total()});
  }
  return {};
}

void parse_backfills(Members* fields, Outlook* outlook) {
  if (fields->value("backfills").is_null()) return;
  for (const json::value& element : fields->list("backfills")) {
    Members entry(element);
    outlook->backfills.push_back(
        {entry.text("job"), entry.number("remaining"), entry.number("total")});
    fields->take_error(entry);
  }
  outlook->backfills_total = fields->number("backfills_total");
}

Result<void> read_endangered(const store::Reader& state, runner::ForecastOptions::Resume resume,
                             Outlook* outlook) {
  DK_ASSIGN(const auto list, runner::list_deadlines(
                                 state, {.forecast = {outlook->read_at, TimeZone::local(), resume},
                                         .limit = kOutlookJobsLimit,
                                         .only_in_danger = true}));
  outlook->endangered_total = list.total;
  outlook->endangered.clear();
  for (const runner::DeadlineView& view : list.deadlines) {
    std::string cause = runner::describe_cause(view);
    if (!view.expected_end.is_zero())
      cause += "; expected end " + format_rfc3339(view.expected_end);
    outlook->endangered.push_back({view.job, view.finish_by, std::move(cause)});
  }
  return {};
}

void parse_endangered(Members* fields, Outlook* outlook) {
  if (fields->value("endangered").is_null()) return;
  for (const json::value& element : fields->list("endangered")) {
    Members entry(element);
    outlook->endangered.push_back({entry.text("job"),
                                   parse_rfc3339(entry.text("finish_by")).value_or(Instant()),
                                   entry.text("cause")});
    fields->take_error(entry);
  }
  outlook->endangered_total = fields->number("endangered_total");
}

Result<void> count_objects(const store::Reader& state, Outlook* outlook) {
  for (const state::RowKind* kind : state::object_kinds())
    outlook->objects[std::string(kind->json_name)] = 0;
  // Jobs can be very many, and are counted faster by themselves.
  DK_ASSIGN(outlook->objects["jobs"], state::count_jobs(state));
  const std::string jobs = store::keys::definition("");
  const std::string after_jobs = store::keys::end_of(jobs);
  const auto add = [outlook](std::string_view key, std::string_view value) {
    ++outlook->objects[std::string(state::find_row_kind(key)->json_name)];
    state::count_secret(key, value, &outlook->secrets);
    return true;
  };
  DK_TRY(state::visit_objects(state, "", [&](std::string_view key, std::string_view value) {
    return key < jobs && add(key, value);
  }));
  return state::visit_objects(state, after_jobs, add);
}

std::map<std::string, std::uint64_t> read_counts(Members* fields, std::string_view name) {
  std::map<std::string, std::uint64_t> counts;
  Members numbers(fields->value(name));
  if (const json::object* object = fields->value(name).if_object()) {
    for (const auto& field : *object) counts[field.key()] = numbers.number(field.key());
  }
  fields->take_error(numbers);
  return counts;
}

// The reports of release 1.0.0 lack these fields.
void read_later_fields(Members* fields, Outlook* outlook) {
  if (fields->value("objects").is_null()) return;
  for (const json::value& element : fields->list("deadlines")) {
    Members entry(element);
    outlook->deadlines[entry.text("job")] = parse_rfc3339(entry.text("at")).value_or(Instant());
    fields->take_error(entry);
  }
  for (const json::value& element : fields->list("pending")) {
    Members entry(element);
    outlook->pending.push_back(read_pending_run(&entry));
    fields->take_error(entry);
  }
  outlook->pending_total = fields->number("pending_total");
  outlook->is_paused = fields->flag("paused");
  outlook->objects = read_counts(fields, "objects");
  outlook->secrets = read_counts(fields, "secrets_by_key");
  if (fields->value("takeover").is_null()) return;
  Members entry(fields->value("takeover"));
  Outlook::Takeover takeover{entry.text("from"), entry.text("to"),
                             parse_rfc3339(entry.text("synced_at")).value_or(Instant())};
  if (auto jobs = json::try_value_to<std::vector<std::string>>(entry.value("running")))
    takeover.running = std::move(*jobs);
  takeover.skips_steps = entry.value("skips_steps") == true;
  outlook->takeover = std::move(takeover);
  fields->take_error(entry);
}

bool can_promise(Instant deadline, Instant now) {
  return deadline >= now + kShortestValidity + kRecoveryTime;
}

std::string limited_lines(std::vector<std::string> lines, std::uint64_t total) {
  lines.resize(std::min(lines.size(), runner::kDueJobLinesLimit));
  if (total > lines.size())
    lines.push_back("and " + std::to_string(total - lines.size()) + " more");
  return joined(lines, "", [](const std::string& line) { return "  " + line + "\n"; });
}

std::string describe_uncertain_job(const runner::DueJob& job, Instant deadline) {
  return job.name + (job.is_one_off ? " (one-off)" : "") + ": may run " +
         (job.runs == 1 ? "once" : "up to " + std::to_string(job.runs) + " times") +
         (job.needs.empty() ? "" : " if job " + job.needs + " succeeds") +
         "; a run is missed unless the scheduler starts by " + format_rfc3339(deadline);
}

std::string describe_pending(const Outlook& outlook) {
  if (outlook.pending.empty()) return {};
  std::vector<std::string> lines;
  lines.reserve(outlook.pending.size());
  for (const Outlook::Pending& run : outlook.pending) lines.push_back(runner::describe(run));
  return "Pending runs, which start unless a reachable node has run them (--paused holds them):\n" +
         limited_lines(lines, outlook.pending_total) +
         (outlook.derives_doubt ? "" : runner::describe_repeat_risk(outlook.pending));
}

std::string describe_doubt(const Outlook& outlook) {
  if (!outlook.derives_doubt) return {};
  std::vector<std::string> steps;
  for (const Outlook::Pending& step : outlook.steps) {
    if (step.may_have_run) steps.push_back(step.job);
  }
  const std::string listed =
      "Steps that may have run, if their turn came before the lost servers stopped:\n" +
      limited_lines(steps, steps.size());
  return (steps.empty() ? "" : listed) +
         "Work that may have run does not start without your consent; `dkron owed` lists it. That\n"
         "includes the work of any agent that does not report its runs after the recovery.\n";
}

std::string describe_backfills(const Outlook& outlook) {
  if (outlook.backfills.empty()) return {};
  std::vector<std::string> lines;
  lines.reserve(outlook.backfills.size());
  for (const auto& [job, remaining, total] : outlook.backfills)
    lines.push_back(fmt::format("{}: {} of {} times are left", job, remaining, total));
  return "Backfills that the recovery cancels (`dkron owed` then lists what is left of them):\n" +
         limited_lines(lines, outlook.backfills_total);
}

std::string describe_endangered(const Outlook& outlook) {
  if (outlook.endangered.empty()) return {};
  std::vector<std::string> lines;
  lines.reserve(outlook.endangered.size());
  for (const auto& [job, finish_by, cause] : outlook.endangered)
    lines.push_back(fmt::format("{}: finish by {}; {}", job, format_rfc3339(finish_by), cause));
  return "Deadlines in danger, even if scheduling starts now:\n" +
         limited_lines(lines, outlook.endangered_total);
}

std::string describe_due_jobs(const Outlook& outlook, Instant now) {
  if (outlook.is_paused) {
    std::vector<std::string> names;
    for (const runner::DueJob& job : outlook.due_jobs) {
      if (job.may_have_run) names.push_back(job.name);
    }
    return "Jobs that will run at once:\n  none; the scheduler is paused\n" +
           (names.empty() ? ""
                          : "Jobs that may have run, if the lost servers were resumed:\n" +
                                limited_lines(names, names.size()));
  }
  if (outlook.due_jobs.empty()) return "Jobs that will run at once:\n  none are due\n";
  std::vector<runner::DueJob> certain;
  std::vector<std::string> uncertain;
  for (const runner::DueJob& job : outlook.due_jobs) {
    const auto deadline = outlook.deadlines.find(job.name);
    if (deadline == outlook.deadlines.end() || can_promise(deadline->second, now)) {
      certain.push_back(job);
    } else {
      uncertain.push_back(describe_uncertain_job(job, deadline->second));
    }
  }
  std::string text = "Jobs that are due, and what happens to them at once:\n" +
                     limited_lines(uncertain, uncertain.size()) + runner::due_jobs_text(certain);
  if (outlook.due_total > outlook.due_jobs.size())
    text += "  (" + std::to_string(outlook.due_total) + " jobs are due in total)\n";
  if (outlook.derives_doubt || !will_run(outlook.due_jobs.front())) return text;
  return text +
         "  If the lost servers already ran these jobs, they might run a second time. Runs that a\n"
         "  reachable node remembers are not repeated. To decide later, recover with --paused.\n";
}

std::string describe_takeover(const Outlook& outlook, const Outlook::Takeover& takeover) {
  std::vector<std::string> lines;
  lines.reserve(outlook.due_jobs.size());
  std::uint64_t total = outlook.due_total;
  for (const runner::DueJob& job : outlook.due_jobs) {
    if (!outlook.stopped_at.is_zero() && !job.may_have_run) {
      total -= std::min<std::uint64_t>(total, 1);
      continue;
    }
    lines.push_back(job.name + (job.is_one_off ? " (one-off)" : "") + ": due " +
                    (job.count_is_minimum ? "at least " : "") +
                    (job.due_count == 1 ? "at " : std::to_string(job.due_count) + " times since ") +
                    format_rfc3339(job.first_due));
  }
  std::string text = "Jobs that may have run in region " + takeover.from +
                     " (`dkron owed` then lists these times):\n" +
                     (lines.empty() ? "  none are due\n" : limited_lines(lines, total));
  if (!lines.empty()) text += "  Their child jobs may have run too.\n";
  if (std::ranges::contains(outlook.pending, "queued run", &Outlook::Pending::kind))
    text += "  The same holds for the queued runs below, if they are for a scheduled time.\n";
  if (outlook.is_paused)
    text += "  The scheduler was paused at the last contact, but may have been resumed since.\n";
  text +=
      "`dkron region status` shows whether every job has a node in region " + takeover.to + ".\n";
  if (takeover.running.empty()) return text;
  if (outlook.derives_doubt) {
    return text +
           "Jobs that were running (they count as running until lost-run-timeout, and are then "
           "owed):\n" +
           limited_lines(takeover.running, takeover.running.size());
  }
  return text +
         "Jobs that were running (until lost-run-timeout they count as running; then they may be "
         "retried,\n" +
         (takeover.skips_steps ? "and their next steps are owed,"
                               : "or start their failure and `finally` steps,") +
         " unless the old servers have reported):\n" +
         limited_lines(takeover.running, takeover.running.size());
}

std::string describe_interrupted(const Outlook& outlook, const std::vector<raft::Server>& lost) {
  std::set<std::string> jobs;
  for (const raft::Server& server : lost) {
    const auto busy = outlook.busy_jobs.find(server.node_name);
    if (busy != outlook.busy_jobs.end()) jobs.insert(busy->second.begin(), busy->second.end());
  }
  if (jobs.empty()) return {};
  return "Jobs that were running on a lost server (if such a run is recorded as lost, it may\n"
         "be retried, or start its failure and `finally` steps):\n" +
         limited_lines({jobs.begin(), jobs.end()}, jobs.size());
}

}  // namespace

Result<Outlook> read_outlook(const store::Reader& state, const std::vector<raft::Server>& servers,
                             Instant now) {
  auto due = runner::list_due_jobs(state, now, TimeZone::local());
  if (!due) return fail(due.error());
  // A repeated one-off job does the most harm, so the limit never hides it behind others.
  std::ranges::stable_partition(*due, &runner::DueJob::is_one_off);
  std::ranges::stable_partition(*due, will_run);
  Outlook outlook{true, std::move(*due)};
  outlook.due_total = outlook.due_jobs.size();
  outlook.due_jobs.resize(std::min(outlook.due_jobs.size(), kOutlookJobsLimit));
  for (const raft::Server& server : servers) {
    const auto busy = state::find_busy_jobs(state, server.node_name);
    if (!busy) return fail(busy.error());
    std::vector<std::string> names(busy->begin(), busy->end());
    names.resize(std::min(names.size(), kOutlookJobsLimit));
    if (!names.empty()) outlook.busy_jobs[server.node_name] = std::move(names);
  }
  DK_TRY(read_pending(state, now, &outlook));
  DK_TRY(read_hosts(state, servers, &outlook));
  DK_TRY(read_backfills(state, &outlook));
  DK_TRY(count_objects(state, &outlook));
  outlook.read_at = now;
  DK_TRY(read_endangered(state, runner::ForecastOptions::Resume::ByPolicy, &outlook));
  if (!outlook.is_paused) DK_TRY(read_deadlines(state, now, &outlook));
  return outlook;
}

Result<void> read_takeover(const store::Reader& state, const std::string& survivor,
                           Outlook* outlook, bool is_fenced) {
  DK_ASSIGN(const auto regions, state::read_regions(state));
  if (!state::is_takeover(regions, survivor, is_fenced)) return {};
  auto& takeover = outlook->takeover.emplace(
      Outlook::Takeover{regions.active(), state::listed_server(regions, survivor).region(),
                        model::get_time(regions.updated_at())});
  if (takeover.from == takeover.to && regions.has_unfinished_switch())
    takeover.from = regions.unfinished_switch().to();
  for (const store::Regions::Server& server : regions.servers()) {
    if (takeover.from == takeover.to) takeover.from = server.region();
  }
  outlook->deadlines.clear();
  DK_TRY(read_endangered(state, runner::ForecastOptions::Resume::SkipsDue, outlook));
  for (runner::DueJob& job : outlook->due_jobs) job.runs = 0;
  DK_ASSIGN(const auto cluster, state::read_cluster(state));
  takeover.skips_steps = state::cluster_version_of(cluster) >= state::kUnreportedStepsVersion;
  for (Outlook::Pending& run : outlook->pending)
    run.may_have_run = takeover.skips_steps && run.is_step;
  DK_ASSIGN(const auto running, state::find_busy_jobs(state, ""));
  takeover.running.assign(running.begin(), running.end());
  takeover.running.resize(std::min(running.size(), kOutlookJobsLimit));
  return {};
}

json::value to_value(const Outlook& outlook) {
  if (!outlook.is_known) return nullptr;
  json::array running;
  for (const auto& [server, jobs] : outlook.busy_jobs) {
    for (const std::string& job : jobs) running.push_back({{"job", job}, {"node", server}});
  }
  json::array deadlines;
  for (const auto& [job, deadline] : outlook.deadlines)
    deadlines.push_back({{"job", job}, {"at", format_rfc3339(deadline)}});
  json::object fields{
      {"due_jobs", parse_json(runner::due_jobs_json(outlook.due_jobs)).value_or(nullptr)},
      {"due_total", outlook.due_total},
      {"running", std::move(running)},
      {"deadlines", std::move(deadlines)},
      {"pending", pending_runs_value(outlook.pending)},
      {"pending_total", outlook.pending_total},
      {"paused", outlook.is_paused},
      {"objects", json::value_from(outlook.objects)},
      {"secrets_by_key", json::value_from(outlook.secrets)}};
  json::array backfills, endangered, hosts;
  for (const auto& [job, servers] : outlook.hosts) {
    for (const std::string& server : servers) hosts.push_back({{"job", job}, {"node", server}});
  }
  if (outlook.derives_doubt) {
    fields["hosts"] = std::move(hosts);
    fields["steps"] = pending_runs_value(outlook.steps);
  }
  for (const auto& [job, remaining, total] : outlook.backfills)
    backfills.push_back({{"job", job}, {"remaining", remaining}, {"total", total}});
  if (!backfills.empty()) {
    fields["backfills"] = std::move(backfills);
    fields["backfills_total"] = outlook.backfills_total;
  }
  for (const auto& [job, finish_by, cause] : outlook.endangered)
    endangered.push_back(
        {{"job", job}, {"finish_by", format_rfc3339(finish_by)}, {"cause", cause}});
  if (!endangered.empty()) {
    fields["endangered"] = std::move(endangered);
    fields["endangered_total"] = outlook.endangered_total;
  }
  if (const auto& takeover = outlook.takeover) {
    fields["takeover"] = {{"from", takeover->from},
                          {"to", takeover->to},
                          {"synced_at", format_rfc3339(takeover->synced_at)},
                          {"running", json::value_from(takeover->running)},
                          {"skips_steps", takeover->skips_steps}};
  }
  return fields;
}

Result<Outlook> parse_outlook(const json::value& value) {
  if (value.is_null()) return Outlook();
  Members fields(value);
  Outlook outlook{true, {}, fields.number("due_total")};
  for (const json::value& element : fields.list("due_jobs")) {
    Members job(element);
    outlook.due_jobs.push_back(read_due_job(&job));
    fields.take_error(job);
  }
  for (const json::value& element : fields.list("running")) {
    Members run(element);
    outlook.busy_jobs[run.text("node")].push_back(run.text("job"));
    fields.take_error(run);
  }
  read_later_fields(&fields, &outlook);
  parse_hosts(&fields, &outlook);
  parse_backfills(&fields, &outlook);
  parse_endangered(&fields, &outlook);
  if (auto read = fields.result(); !read) return fail(read.error());
  return outlook;
}

Instant valid_until(const Outlook& outlook, Instant now) {
  Instant first;
  for (const auto& [job, deadline] : outlook.deadlines) {
    if (can_promise(deadline, now) && (first.is_zero() || deadline < first)) first = deadline;
  }
  return first.is_zero() ? first
                         : std::min(first - kRecoveryTime, now + kLongestValidity).floor_seconds();
}

Result<void> check_not_outdated(Instant valid_until, Instant now) {
  if (valid_until.is_zero() || now <= valid_until) return {};
  return fail(ErrorCode::Conflict,
              "recovery refused: the plan is outdated. It was valid until " +
                  format_rfc3339(valid_until) +
                  ", and a run that it promised could now be missed. Make a new plan, or recover "
                  "with --paused");
}

std::string describe_objects(const Outlook& outlook) {
  return joined(outlook.objects, ", ",
                [](const auto& kind) { return kind.first + ": " + std::to_string(kind.second); });
}

std::string describe(const Outlook& outlook, const std::vector<raft::Server>& lost, Instant now) {
  if (outlook.takeover)
    return describe_takeover(outlook, *outlook.takeover) + describe_pending(outlook) +
           describe_doubt(outlook) + describe_backfills(outlook) + describe_endangered(outlook);
  if (outlook.is_known) {
    return describe_due_jobs(outlook, now) + describe_pending(outlook) + describe_doubt(outlook) +
           describe_interrupted(outlook, lost) + describe_backfills(outlook) +
           describe_endangered(outlook);
  }
  return "Jobs that will run at once:\n  unknown; to check them first, recover with --paused\n";
}

}  // namespace dkron::recover
