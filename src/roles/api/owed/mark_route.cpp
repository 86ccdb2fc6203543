// POST /v1/jobs/:job/mark: counts one scheduled time of a job or of a step as a success.
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/owed/rules.h"
#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "roles/api/owed/owed_selection.h"
#include "roles/api/owed/routes.h"
#include "roles/api/pipelines/mark_request.h"
#include "roles/api/pipelines/needed_values.h"
#include "roles/api/pipelines/resume_caveats.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

using state::OwedEntry;

struct MarkedTime {
  std::int64_t time = 0;
  std::optional<store::PipelineRun> run{};
  bool hides_steps = false;  // Later steps may have run too, without a record.
};

// Without a time, the job must owe exactly one. A time without a fraction stands for its second.
Result<MarkedTime> find_marked_time(const store::Reader& reader, const OwedRoots& roots,
                                    const std::string& name, std::optional<std::int64_t> time) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  OwedSelection selection;
  if (time) selection.since = selection.until = *time;
  if (time && *time % kSecond == 0 && *time < INT64_MAX - kSecond) selection.until += kSecond - 1;
  std::vector<MarkedTime> owed;
  MarkedTime unlisted{selection.since};
  for (const auto& [root, named] : roots) {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, root));
    if (!job) continue;
    const std::uint64_t uid = job->state.uid();
    const auto add = [&](const OwedEntry& entry, bool) -> Result<bool> {
      if (entry.kind() == OwedEntry::MERGED || entry.last() > selection.until) return true;
      DK_ASSIGN(const auto run,
                state::find_pipeline(reader, state::pipeline_root(uid, entry.pipeline_run())));
      for (const std::int64_t one : std::set{state::time_to_finish(entry), entry.last()})
        owed.push_back(
            {one, run, !entry.is_root_only() && (entry.is_stale() || (entry.is_lost() && !run))});
      return owed.size() < 2;
    };
    DK_TRY(visit_selected(reader, job->state, named, selection, "", add));
    if (time && !unlisted.run) {
      DK_ASSIGN(unlisted.run,
                state::find_pipeline_at(reader, uid, Instant::from_unix_nanos(*time)));
    }
  }
  if (owed.size() == 1) return owed.front();
  if (owed.empty() && time) return unlisted;
  if (time)
    return fail(ErrorCode::Conflict,
                "step " + name +
                    " is owed for that time in several pipelines; use `dkron pipeline mark " +
                    name + " RUN`");
  return fail(ErrorCode::Conflict,
              owed.empty()
                  ? "job " + name + " owes nothing; name the scheduled time to mark"
                  : "job " + name + " owes several times; name one of those that `dkron owed " +
                        name + "` lists");
}

Result<state::Write> plan_step_mark(const Exchange& exchange, const PipelineView& view,
                                    const state::ResumeRequest& mark, Instant now,
                                    std::vector<std::string>* warnings) {
  const store::PipelineRun& run = view.pipeline().run();
  DK_ASSIGN(const auto plan, state::plan_resume(view.reader(), run, now, mark));
  *warnings = view.obstacles_in(plan);
  if (!plan.refusal.empty()) {
    const std::string& undone = run.failed_step();
    const bool is_other = !undone.empty() && undone != mark.marked_step() && view.is_shown(undone);
    return fail(ErrorCode::Conflict,
                warnings->front() + (is_other ? ". The undone step is " + undone : ""));
  }
  DK_TRY(check_mark_values(view, mark, UnknownValues::Refuse, warnings));
  const auto name_of = std::bind_front(&PipelineView::name_of, &view);
  for (const std::string& caveat :
       list_resume_caveats(plan.merged, plan.passed_over, run.job(), run.root().group(), name_of))
    warnings->push_back(caveat);
  store::ResumePipelineCommand command;
  *command.mutable_root() = run.root();
  *command.mutable_request() = mark;
  command.mutable_jobs()->Add(plan.jobs.begin(), plan.jobs.end());
  command.set_revision(run.revision());
  return write_of(exchange, state::Kind::ResumePipeline, command);
}

Result<state::Write> plan_manual_mark(const Exchange& exchange, const store::Reader& reader,
                                      const model::Job& job, const state::ResumeRequest& mark,
                                      const OwedEntry& entry) {
  if (!mark.marked_values().empty())
    return invalid("that run of job " + job.name + " has no steps that could receive values");
  DK_ASSIGN(const auto job_state,
            state::read_message<store::JobState>(reader, store::keys::state(job.uid)));
  DK_ASSIGN(const auto running, state::TimesInProgress::read(reader, job_state));
  DK_ASSIGN(const bool is_running, running.has(entry));
  if (is_running) return fail(ErrorCode::Conflict, "a repeat of that run is in progress");
  store::ChangeOwedCommand command;
  command.set_uid(job.uid);
  command.set_action(store::ChangeOwedCommand::MARK);
  command.set_reason(mark.mark_reason());
  store::OwedRange& range = *command.add_ranges();
  range.set_kind(OwedEntry::MANUAL);
  range.set_first(entry.first());
  range.set_last(entry.last());
  return write_of(exchange, state::Kind::MarkOwed, command);
}

Result<state::Write> plan_time_mark(const Exchange& exchange, const store::Reader& reader,
                                    const state::ResumeRequest& mark, std::int64_t time,
                                    Instant now) {
  DK_ASSIGN(const auto job, state::require_job(reader, mark.marked_step()));
  DK_ASSIGN(const auto manual, state::find_owed_from(reader, job.uid, OwedEntry::MANUAL, time));
  if (manual && manual->last() == time)
    return plan_manual_mark(exchange, reader, job, mark, *manual);
  if (job.is_child())
    return fail(ErrorCode::Conflict,
                "no pipeline run has step " + job.name + " for " +
                    format_rfc3339(Instant::from_unix_nanos(time)) +
                    ". To run the other steps, hold this one, finish the time, and then mark it");
  store::MarkTimeCommand command;
  command.set_uid(job.uid);
  command.set_time(time);
  command.set_reason(mark.mark_reason());
  *command.mutable_values() = mark.marked_values();
  command.set_doubts_steps(mark.doubts_blocked_steps());
  DK_TRY(state::check_markable({reader, now, TimeZone::local(), ""}, command));
  DK_ASSIGN(const auto entry, state::find_owed_time(reader, job.uid, time));
  if (!entry || !(entry->is_root_only() || entry->has_root_success() || entry->has_root_repeat()))
    DK_TRY(check_root_mark_values(reader, exchange.grant().principal(), mark));
  return write_of(exchange, state::Kind::MarkTime, command);
}

Reply mark_time(const Services& services, const ExchangePtr& exchange) {
  const std::string& name = exchange->parameter(0);
  const auth::Principal& caller = exchange->grant().principal();
  DK_ASSIGN(const auto fields,
            read_body_fields(exchange->request(),
                             {"time", "reason", "values", "include_may_have_run", "dry_run"}));
  DK_ASSIGN(const bool is_dry_run, bool_field(fields, "dry_run"));
  DK_ASSIGN(auto mark, read_mark(caller, fields, name));
  DK_ASSIGN(const bool has_consent, bool_field(fields, "include_may_have_run"));
  mark.set_include_may_have_run(has_consent);
  DK_ASSIGN(const auto text, string_field(fields, "time"));
  std::optional<std::int64_t> time;
  if (!text.empty()) DK_TRY(read_owed_time("time", text, &time.emplace()));
  const Instant now = services.clock.wall();
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto named, state::require_job(*reader, name));
  // The right to run a step is enough to mark it, whoever owns its root.
  DK_ASSIGN(const auto above, state::with_ancestors(*reader, {name}));
  OwedRoots roots;
  for (const std::string& job : above) roots[job] = {name};
  DK_ASSIGN(const auto former, find_former_roots(*reader, services.index, name, roots));
  for (const std::string& job : former) roots[job] = {name};
  DK_ASSIGN(auto marked, find_marked_time(*reader, roots, name, time));
  // The root has succeeded in the pipeline run, so only its backfill is left to mark.
  DK_ASSIGN(const auto own, state::find_owed_time(*reader, named.uid, marked.time));
  if (own && own->has_root_repeat()) marked = MarkedTime{marked.time};
  mark.set_doubts_blocked_steps(marked.hides_steps && !named.dependent_jobs.empty() &&
                                !has_consent);
  const Instant at = Instant::from_unix_nanos(marked.time);
  auto json = JsonWriter::object();
  json.field("job", name).field("time", at);
  std::vector<std::string> warnings;
  state::Write write;
  if (marked.run) {
    DK_ASSIGN(const auto view, PipelineView::read(*reader, caller, *marked.run, 0));
    DK_ASSIGN(write, plan_step_mark(*exchange, view, mark, now, &warnings));
    json.field("pipeline_run", view.id());
  } else {
    DK_ASSIGN(write, plan_time_mark(*exchange, *reader, mark, marked.time, now));
    if (mark.doubts_blocked_steps())
      warnings.push_back("the steps below job " + name +
                         " may have run too, so they do not start. They stay owed until you mark "
                         "or finish them; see `dkron owed " +
                         name + "`");
  }
  exchange->audit().detail =
      is_dry_run ? "dry run" : format_rfc3339(at) + " marked as done: " + mark.mark_reason();
  if (is_dry_run) exchange->audit().set_changed(false);
  add_warning_header(exchange, warnings);
  const auto respond = [body = json.take()](const Result<void>&) -> Reply {
    return Response::json(200, body);
  };
  if (is_dry_run) return respond({});
  return on_loop(services, exchange, [&services, exchange, write, respond] {
    return submit_write(services, exchange, write, [&services, exchange, respond]() -> Reply {
      services.status.catch_up(on_result(exchange, respond));
      return Response::later();
    });
  });
}

}  // namespace

void add_mark_route(Router& router, const Services& services) {
  router.add(net::Method::Post, "/v1/jobs/:job/mark", auth::on_job(auth::Capability::Run),
             owed_write_handler(services, mark_time), {.body_limit_bytes = kMarkBodyLimitBytes});
}

}  // namespace dkron::api
