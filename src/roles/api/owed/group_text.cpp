// The words and the commands for a group of owed work (owed_groups.h).
#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "core/state/needs/judge.h"
#include "core/state/reasons.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "roles/api/owed/owed_groups.h"
#include "roles/api/pipelines/resume_caveats.h"

namespace dkron::api {
namespace {

using state::OwedEntry;
using OwedAction = runner::OwedAdvice::Action;
using CommandWords = std::vector<std::string>;

std::string group_time(std::int64_t time) {
  return format_rfc3339(Instant::from_unix_nanos(time));
}

std::string_view action_name(OwedAction action) {
  switch (action) {
    case OwedAction::Finish: return "finish";
    case OwedAction::Dismiss: return "dismiss";
    case OwedAction::Wait: return "wait";
    case OwedAction::Release: return "release";
    case OwedAction::Enable: return "enable";
    case OwedAction::CancelRun: return "cancel_run";
    case OwedAction::ResumeScheduler: return "resume_scheduler";
    case OwedAction::ResumePool: return "resume_pool";
    case OwedAction::Inspect: break;
  }
  return "inspect";
}

bool has_hidden_target(const OwedView& view, const runner::OwedAdvice& advice) {
  return !advice.target.empty() && advice.action != OwedAction::ResumePool &&
         !view.is_shown(advice.target);
}

// Consent and dismissals must not extend to times that become owed after the advice was read.
CommandWords owed_command(const std::string& verb, const OwedGroup& group) {
  CommandWords words{"owed", verb};
  if (group.job_count > group.jobs.size()) {
    words.emplace_back("--all");
  } else {
    words.insert(words.end(), group.jobs.begin(), group.jobs.end());
  }
  const bool consents = verb == "finish" && state::needs_consent(group.example);
  if (!group.has_all_entries) words.insert(words.end(), {"--since", group_time(group.first)});
  if (!group.has_all_entries || consents || verb == "dismiss")
    words.insert(words.end(), {"--until", group_time(group.last)});
  if (!group.has_all_entries)
    words.insert(words.end(), {"--cause", std::string(state::cause_name(group.example))});
  if (consents) words.emplace_back("--include-may-have-run");
  return words;
}

std::string command_text(const CommandWords& words) {
  return "`dkron " + joined(words, " ") + "`";
}

OwedNextStep advise_command(const std::string& start, const CommandWords& words) {
  return {start + command_text(words), {words}};
}

Result<std::string> advise_on_needed_time(const OwedView& view, const store::NeedStatus& need) {
  if (!need.has_time()) return "Check its schedule. ";
  const std::string& name = need.need().job();
  DK_ASSIGN(const auto entry, state::find_owed_need(view.reader(), need));
  if (entry) return "First finish that work, which `dkron owed " + name + "` lists. ";
  // A step can be marked only in a pipeline run.
  if (!need.root().empty() && need.pipeline_run() == 0)
    return "First run its pipeline for that time, with a backfill that includes the dependents. ";
  return fmt::format(
      "First repeat that time with a backfill, or accept it with `dkron owed mark {} {} --reason "
      "TEXT`. ",
      name, format_rfc3339(model::get_time(need.time())));
}

// "It needs ...". Empty if its needs are met, or will be without anybody's help.
Result<std::string> describe_unmet_need(const OwedView& view, const OwedGroup& group, Instant now) {
  if (group.job_count > 1 || group.example.pipeline_run() != 0 ||
      group.example.kind() == OwedEntry::MANUAL)
    return "";
  DK_ASSIGN(const auto job, state::read_message<store::JobDefinition>(
                                view.reader(), store::keys::definition(group.jobs.front())));
  if (job.needs().empty()) return "";
  const bool is_latest = group.example.kind() == OwedEntry::LATEST;
  DK_ASSIGN(const auto needs,
            state::preview_needs(view.reader(), job,
                                 Instant::from_unix_nanos(is_latest ? group.last : group.first),
                                 TimeZone::local(), now));
  if (needs.state == state::NeedsState::Met || state::may_still_succeed(needs.unmet)) return "";
  if (!view.is_shown(needs.unmet.need().job())) return "A job that it needs has not succeeded. ";
  DK_ASSIGN(const auto remedy, advise_on_needed_time(view, needs.unmet));
  return "A need is not met: " + state::describe_need(needs.unmet) + ". " + remedy;
}

OwedNextStep advise_finish(const OwedGroup& group) {
  const OwedEntry& entry = group.example;
  const CommandWords finish = owed_command("finish", group);
  if (state::needs_consent(entry) && !state::is_uncertain(entry))
    return advise_command("Fix the cause. To repeat it on all of its nodes, run ", finish);
  if (state::needs_consent(entry)) {
    constexpr std::uint64_t kFewTimes = 10;
    return advise_command(
        fmt::format("Check whether the work was done. If so, {}; if not, run ",
                    group.times <= kFewTimes ? "mark it as done"
                                             : "mark each job's times at once, with --all-steps"),
        finish);
  }
  if (entry.reason() == store::LedgerRow::DRAINED)
    return advise_command("Use `dkron node undrain` for a node that can run it, then run ", finish);
  if (entry.reason() == store::LedgerRow::NO_TARGET) {
    // The entry of a pipeline run has this reason also if the nodes are drained.
    return advise_command(
        entry.pipeline_run() == 0
            ? "Start a node that can run it, or correct its tags; then run "
            : "Start a node that can run it or undrain one, or correct its tags; then run ",
        finish);
  }
  if (entry.reason() == store::LedgerRow::NO_NODE)
    return advise_command("Once a node can run it again, run ", finish);
  const bool has_failed = entry.cause() == OwedEntry::FAILED && !entry.has_root_success();
  return advise_command(has_failed ? "Fix the cause, then run " : "Run ", finish);
}

OwedNextStep advise_with_caveats(const OwedView& view, const OwedGroup& group) {
  const runner::OwedAdvice& advice = group.advice;
  const auto name_of = std::bind_front(&OwedView::name_of, &view);
  if (!advice.merged.empty() && !state::needs_consent(group.example))
    return {"Fix the cause. Note that " + describe_merged_step(advice.merged, name_of)};
  OwedNextStep step = advise_finish(group);
  const std::int64_t run = group.times == 1 ? group.example.pipeline_run() : 0;
  for (const std::string& caveat :
       list_resume_caveats(advice.merged, advice.passed_over, group.jobs.front(), run, name_of))
    step.text += ". Note that " + caveat;
  return step;
}

// A fenced server keeps the results of its own runs until it has rejoined.
Result<std::string> advise_on_fenced_node(const OwedView& view, const OwedEntry& entry) {
  if (!entry.attempt().lost()) return "";
  DK_ASSIGN(const auto fenced, state::read_fenced_servers(view.reader()));
  const std::string& node = entry.attempt().node();
  if (!std::ranges::contains(fenced, node, &store::FencedServer::name)) return "";
  return "Rejoin the fenced server " + node + " first, because it may have the result. ";
}

OwedNextStep advise_on_obstacle(const runner::OwedAdvice& advice, Instant now) {
  const std::string run = std::to_string(advice.target_run);
  switch (advice.action) {
    case OwedAction::Release:
      return advise_command("When it may run again, run ", {"job", "release", advice.target});
    case OwedAction::Enable:
      return advise_command("Fix the cause, then run ", {"job", "enable", advice.target});
    case OwedAction::ResumePool: return advise_command("Run ", {"pool", "resume", advice.target});
    case OwedAction::ResumeScheduler: return advise_command("Run ", {"scheduler", "resume"});
    default: break;
  }
  DK_ASSERT(advice.target_run != 0);
  const Duration age =
      now.floor_seconds() - Instant::from_unix_nanos(advice.target_run).floor_seconds();
  return advise_command(fmt::format("A run of {} has lasted {}. If it hangs, run ", advice.target,
                                    format_duration(age)),
                        {"job", "cancel", advice.target, run});
}

// This command also takes a step that has been deleted.
std::string mark_alternative(const OwedGroup& group) {
  if (group.advice.target.empty() || group.example.pipeline_run() == 0) return "";
  return fmt::format(
      ", or continue below it with `dkron pipeline mark {} {} --pipeline {} --done --reason TEXT`",
      group.advice.target, group.example.pipeline_run(), group.jobs.front());
}

// What following the next step would do besides.
std::string caveat_of(const OwedGroup& group) {
  if (group.reaches_other_groups && state::needs_consent(group.example))
    return ". That also selects other times of this period, so check its plan with --dry-run";
  return "";
}

std::string group_title(const OwedGroup& group) {
  if (group.job_count > 1) return fmt::format("{} times of {} jobs", group.times, group.job_count);
  const std::string last = format_rfc3339(Instant::from_unix_nanos(group.last).floor_seconds());
  if (group.example.kind() == OwedEntry::MANUAL)
    return fmt::format(
        "{}, {} {}", group.jobs.front(),
        group.times == 1 ? "manual run of" : std::to_string(group.times) + " manual runs until",
        last);
  if (group.times == 1) return group.jobs.front() + ", " + last;
  return fmt::format("{}, {} times until {}", group.jobs.front(), group.times, last);
}

}  // namespace

Result<OwedNextStep> describe_next_step(const OwedView& view, const OwedGroup& group, Instant now) {
  DK_ASSERT(!group.jobs.empty());
  const runner::OwedAdvice& advice = group.advice;
  if (has_hidden_target(view, advice))
    return OwedNextStep{"A job that you may not read is in the way; ask its owner"};
  if (advice.action == OwedAction::Dismiss)
    return advise_command("Run a backfill for those that you need, then ",
                          owed_command("dismiss", group));
  if (advice.can_backfill_root && group.example.kind() != OwedEntry::MANUAL &&
      !state::needs_consent(group.example)) {
    const std::string time =
        group_time(group.example.kind() == OwedEntry::LATEST ? group.last : group.first);
    OwedNextStep step = advise_command(
        "Fix any cause. To start the job outside its period, run ",
        {"job", "backfill", advice.target, "--from", time, "--to", time, "--job-only"});
    step.text += ", and check the status again when it has ended";
    return step;
  }
  if (advice.action == OwedAction::Inspect)
    return OwedNextStep{(advice.target.empty() ? "It cannot be finished"
                                               : "Step " + advice.target + " cannot start") +
                        ", because " + advice.detail + ". If that lasts, give it up with " +
                        command_text(owed_command("dismiss", group)) + mark_alternative(group)};
  if (advice.action == OwedAction::Wait || advice.action == OwedAction::Finish) {
    DK_ASSIGN(const auto need, describe_unmet_need(view, group, now));
    if (advice.action == OwedAction::Wait)
      return OwedNextStep{need.empty() ? "None; " + advice.detail : need + "It then continues"};
    DK_ASSIGN(const auto rejoin, advise_on_fenced_node(view, group.example));
    OwedNextStep step = advise_with_caveats(view, group);
    step.text.insert(0, need + rejoin);
    return step;
  }
  OwedNextStep step = advise_on_obstacle(advice, now);
  // The canceled time becomes owed only when its run has ended, and is the first to finish.
  if (advice.target_run != 0) {
    step.text += ", and check the status again when it has ended";
    return step;
  }
  if (group.example.progress() != OwedEntry::IDLE || state::needs_consent(group.example))
    return step;
  step.commands.push_back(owed_command("finish", group));
  step.text += ", and then " + command_text(step.commands.back());
  return step;
}

Result<std::optional<OwedGroupText>> describe_owed_group(OwedView& view, const OwedGroup& group,
                                                         Instant now) {
  DK_ASSIGN(const auto job, state::find_job_rows(view.reader(), group.jobs.front()));
  if (!job) return std::nullopt;
  DK_ASSIGN(const auto cause, view.cause_of(*job, group.example));
  DK_ASSIGN(auto step, describe_next_step(view, group, now));
  return OwedGroupText{group_title(group),
                       group.is_mixed ? "several causes, most recently: " + cause : cause,
                       step.text + caveat_of(group), std::move(step.commands)};
}

Result<void> write_owed_group(JsonWriter& json, OwedView& view, const OwedGroup& group,
                              Instant now) {
  DK_ASSIGN(const auto text, describe_owed_group(view, group, now));
  if (!text) return {};
  json.begin_object().field("title", text->title);
  json.field("code", state::cause_name(group.example)).field("cause", text->cause);
  json.field("times", group.times).field("job_count", group.job_count).field("jobs", group.jobs);
  json.field("first", group_time(group.first)).field("last", group_time(group.last));
  if (group.job_count == 1) view.write_run(json, group.example);
  if (const PastOutage* outage = view.outage_of(group.example))
    json.field("outage", RawJson{outage->to_json()});
  json.field("next_step", text->next_step).field("commands", text->commands);
  const runner::OwedAdvice advice = has_hidden_target(view, group.advice)
                                        ? runner::OwedAdvice{OwedAction::Inspect}
                                        : group.advice;
  json.field("action", action_name(advice.action)).field_if_set("target", advice.target);
  if (advice.target_run != 0) json.field("target_run", std::to_string(advice.target_run));
  json.key("request").begin_object().field("code", state::cause_name(group.example));
  if (group.job_count > group.jobs.size()) {
    json.field("all", true);
  } else {
    json.field("jobs", group.jobs);
  }
  json.field("since", group_time(group.first)).field("until", group_time(group.last)).end().end();
  return {};
}

}  // namespace dkron::api
