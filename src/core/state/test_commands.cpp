#include "core/state/test_commands.h"

#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <algorithm>

#include "backfill.pb.h"
#include "core/state/alerts/test_commands.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/index/due_index.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/owed/test_commands.h"
#include "core/state/pipelines/resume_plan.h"
#include "core/state/reports/test_commands.h"
#include "core/state/runs/ledger_notes.h"
#include "core/state/runs/lost_attempts.h"
#include "core/state/start/waiting_times.h"
#include "core/state/subject.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "secrets.pb.h"
#include "security.pb.h"
#include "storage/store/row_bytes.h"

namespace dkron::state::testing_support {
namespace {

constexpr std::size_t kRandomJobs = 6;

// Makes a command from protobuf's text format, in which <> encloses a nested message.
template <class... Values>
raft::Command from_text(Kind kind, std::string_view text, const Values&... values) {
  const std::unique_ptr<google::protobuf::Message> message(find_command(kind)->prototype->New());
  DK_ASSERT(google::protobuf::TextFormat::ParseFromString(
      fmt::vformat(text, fmt::make_format_args(values...)), message.get()));
  return make_command(kind, *message);
}

bool has_ended(const store::Backfill& backfill) {
  return backfill.id() == 0 || (backfill.status() != store::Backfill::RUNNING &&
                                backfill.launched() == backfill.succeeded() + backfill.failed());
}

}  // namespace

RandomCommands::RandomCommands(const store::Reader& state, std::uint64_t seed,
                               std::uint64_t version, std::uint64_t last_version)
    : state_(state), random_(seed), version_(version), last_version_(last_version) {
  planned_ = {from_text(Kind::InitCluster, "cluster_id: 7"),
              from_text(Kind::SetClusterVersion, "version: {}", version)};
}

std::string RandomCommands::name(const std::string& prefix, std::size_t count) {
  return "'" + prefix + std::to_string(below(count)) + "'";
}

std::string RandomCommands::time(std::int64_t ahead_s) const {
  return fmt::format("<seconds: {}>", now_s_ + ahead_s);
}

std::string RandomCommands::new_run() {
  std::string text = fmt::format("group: {}000000000", now_s_);
  for (auto count = one_in(12) ? 0 : 1 + below(4) / 3; count > 0; --count)
    text += " targets: " + name("n", 3) + (version_ >= kUnstartedRunsVersion ? " journals: 1" : "");
  return text;
}

template <class Message>
Message RandomCommands::any(const std::string& prefix) {
  const auto rows = list_messages<Message>(state_, prefix).value();
  return rows.empty() ? Message() : rows[below(rows.size())];
}

std::vector<raft::Command> RandomCommands::next_entry() {
  std::vector<raft::Command> entry;
  for (const std::size_t size = 1 + below(3); entry.size() < size;) {
    raft::Command command = next();
    if (requirement_of(command).version > version_) continue;
    if (one_in(40)) command.request_id = random_.next();
    entry.push_back(command);
    if (command.request_id != 0) entry.push_back(command);
  }
  return entry;
}

raft::Command RandomCommands::next() {
  ++now_s_;
  if (!planned_.empty()) {
    raft::Command command = std::move(planned_.front());
    planned_.pop_front();
    return command;
  }
  if (version_ >= 9 && one_in(10)) return report_command();
  if (version_ >= kRunReportsVersion && one_in(25)) return run_report_command();
  if (version_ >= 9 && one_in(25)) return resume_or_hold();
  if (version_ >= 9 && one_in(30)) return node_command();
  if (version_ >= 9 && one_in(40))
    return from_text(one_in(3) ? Kind::DeletePool : Kind::SetPool, "name: {}", name("p", 3));
  if (version_ >= kPoolPauseVersion && one_in(60))
    return from_text(Kind::PausePool, "name: {} paused: {}", name("p", 3), one_in(3));
  if (version_ >= kPartialRestoreVersion && one_in(25)) return partial_restore_command();
  if (version_ >= kPipelineGraphVersion && one_in(10)) return pipeline_command();
  if (version_ >= kOwedVersion && one_in(10))
    return random_owed_command(state_, random_, Instant::from_unix(now_s_));
  if (version_ >= kOwedVersion && one_in(30))
    return random_alert_command(random_, Instant::from_unix(now_s_));
  const std::uint32_t share = below(100);
  if (share < 14) return job_command();
  if (share < 44) return launch_command();
  if (share < 80) return attempt_command();
  if (share < 86) return backfill_command();
  if (share < 88) return calendar_command();
  if (share < 92) return cluster_command();
  if (share < 95) return access_command();
  return share < 97 ? secret_command() : restore_command();
}

raft::Command RandomCommands::save_job() {
  std::string job = fmt::format("name: {} schedule: '@every 1s' keep_executions: {}",
                                name("j", kRandomJobs), 2 + below(4));
  const char* policies[] = {"allow", "replace", "forbid", "queue", "queue"};
  const auto policy = below(std::size(policies));
  job += fmt::format(" concurrency: '{}' retries: {}", policies[policy], below(3));
  if (policy >= 2 && one_in(2)) job += " concurrency_key: " + name("key", 2);
  if (policy >= 2 && one_in(3)) job += " concurrency_scope: 'node'";
  for (const char* option :
       {" ephemeral: true", " disabled: true", " on_parent: 'always'", " jitter_ns: 1"}) {
    if (one_in(8)) job += option;
  }
  if (version_ >= 7 && one_in(5)) job += " disable_after_failures: 2";
  if (version_ >= 7 && one_in(4)) job += " expect_success_within_ns: 9000000000";
  if (version_ >= kDeadlinesVersion && one_in(4)) job += " finish_by: '9s'";
  if (version_ >= 9 && one_in(4)) job += " pool: " + name("p", 2);
  if (version_ >= 9 && one_in(8)) job += " placement: 'sticky'";
  if (one_in(12)) job += " expires_at " + time(60);
  if (one_in(16)) job += " starts_at " + time(30);
  if (one_in(4)) job += fmt::format(" missed_runs <policy: {} window_ns: 30000000000>", below(3));
  const bool has_calendar = one_in(8);
  if (has_calendar) job += " not_on: 'days'";
  const bool is_child = one_in(3);
  if (is_child) job += one_in(3) ? " parents: ['j0', 'j1']" : " parent_job: " + name("j", 2);
  if (version_ >= kPipelineGraphVersion && one_in(3)) {
    const bool has_condition = job.find("on_parent") != std::string::npos;
    job += !is_child                    ? " max_active_runs: 2"
           : has_condition || one_in(2) ? " parents_needed: 'any'"
                                        : " on_parent: 'finally'";
  }
  if (version_ >= kOwedVersion && !is_child && one_in(2)) job += " must_succeed: 'each'";
  if (version_ >= kNeedsVersion && !is_child && one_in(4))
    job += " max_wait_ns: 20000000000 needs <within_ns: 90000000000 job: " + name("j", 3) + ">";
  return from_text(Kind::SetJob, "definition <{}> now {} {} calendars_revision: {}", job, time(),
                   is_child ? "" : "next " + time(1),
                   has_calendar ? any<store::Calendar>("c/").revision() : 0);
}

raft::Command RandomCommands::job_command() {
  const auto job = any<store::JobDefinition>("j/");
  if (!job.finish_by().empty() && one_in(3)) {
    return from_text(Kind::UpdateDeadlines,
                     "uid: {0} job_revision: {1} now: {3}000000000 deadlines <revision: {2} "
                     "cursor: {3}000000000 open <scheduled_at: {3}000000000 is_at_risk: {4}>> "
                     "reports <text: 'late'>",
                     job.uid(), job.revision(),
                     any<store::JobDeadlines>(deadlines_key(job.uid())).revision(), now_s_,
                     one_in(2));
  }
  switch (below(14)) {
    case 0: return from_text(Kind::DeleteJob, "name: '{}'", job.name());
    case 1:
      return from_text(
          Kind::ToggleJob,
          "name: '{}' wish: {} now {} next_if_enabled {} overdue <schedule_revision: {}>",
          job.name(), below(2), time(), time(1), job.schedule_revision());
    case 2: return from_text(Kind::DeleteExecutions, "name: '{}'", job.name());
    case 3: {
      const std::int64_t step_s = one_in(3) ? -400 : 0;
      return from_text(Kind::SetNext,
                       "uid: {} schedule_revision: {} now {} next {} clock_went_back: {}",
                       job.uid(), job.schedule_revision(), time(step_s), time(1), step_s < 0);
    }
    case 4:
      return from_text(Kind::ImportHistory,
                       "name: '{0}' now {1} adds_to_counters: true results <success_count: 3> "
                       "executions <row <group: {2}000000000 node: 'old' attempt: 1 finished_at "
                       "{1}> output: 'x'>",
                       job.name(), time(), now_s_);
    case 5:
      if (one_in(3)) return from_text(Kind::ReviewRuns, "uid: {} now {}", job.uid(), time());
      if (one_in(3))
        return from_text(Kind::ForgetFinishedJobs, "names: '{}' before {}", job.name(), time());
      return from_text(Kind::TrimLedger, "uid: {} now {}", job.uid(), time(30 * 86'400 - 200));
    case 6:
      if (version_ >= kSafeDefaultsVersion && one_in(2))
        return from_text(Kind::AdoptDefaults, "jobs <uid: {} revision: {} nodes: 'all'>", job.uid(),
                         job.revision());
      if (one_in(2))
        return from_text(Kind::MarkNodeWait, "uid: {} is_waiting: {}", job.uid(), below(2));
      return from_text(
          Kind::SuccessOverdue, "uid: {} deadline <seconds: {}>", job.uid(),
          any<store::JobState>(store::keys::state(job.uid())).success_deadline().seconds());
    case 7: {
      store::TransactionCommand transaction;
      transaction.add_conditions()->set_job("j0");
      for (int count = 0; count < 3; ++count) {
        auto* step = transaction.add_steps();
        step->set_kind(static_cast<std::uint32_t>(Kind::SetJob));
        step->set_version(kCommandVersion);
        step->set_payload(save_job().payload);
      }
      return make_command(Kind::Transaction, transaction);
    }
    default: return save_job();
  }
}

std::string RandomCommands::needs_text(const store::JobDefinition& job) {
  return fmt::format(" job_revision: {} needs <state: {} need <job: 'j0' max_wait_ns: {}>>",
                     job.revision(), one_in(2) ? "SUCCEEDED" : "FAILED", job.max_wait_ns());
}

raft::Command RandomCommands::launch_command() {
  std::string run = new_run() + " now " + time();
  if (one_in(4)) run += " other_journals: 1 others: " + name("n", 3);
  if (version_ >= 9 && one_in(8)) run += " has_limited_node: true";
  if (const auto due = any<store::FollowUp>("f/"); !due.children().empty() && one_in(2)) {
    return from_text(Kind::DependentRun, "name: '{}' parent_uid: {} parent_group: {} {}",
                     due.children(0), due.uid(), due.group(), run);
  }
  if (version_ >= kNeedsVersion && one_in(4)) {
    const auto waiting = any<store::WaitingTime>(std::string(kWaitingTimeRows));
    if (const auto waiter = find_job_rows(state_, waiting.uid()).value()) {
      return from_text(Kind::SettleNeeds, "uid: {} time <seconds: {}> now {} {}", waiting.uid(),
                       waiting.time().seconds(), time(), needs_text(waiter->definition));
    }
  }
  const auto job = any<store::JobDefinition>("j/");
  const auto state = any<store::JobState>(store::keys::state(job.uid()));
  if (!state.has_next() || one_in(8))
    return from_text(Kind::ManualRun, "name: '{}' respect_concurrency: {} {}", job.name(),
                     !one_in(4), run);
  const std::string step = fmt::format("uid: {} schedule_revision: {} next {}", job.uid(),
                                       job.schedule_revision(), time(1));
  if (one_in(8)) {
    return from_text(Kind::Miss,
                     "{0} first <seconds: {1}> last {2} now {2} count: 3 reason: OVERLOAD", step,
                     state.next().seconds(), time());
  }
  if (one_in(4)) run += " waits_for_conflicts: true";
  if (one_in(4)) run += " is_drained: true";
  return from_text(Kind::Launch, "{} instant <seconds: {}> late: {} {}", step,
                   state.next().seconds(), one_in(4), run);
}

raft::Command RandomCommands::attempt_command() {
  const auto finish = [this](std::uint64_t uid, std::int64_t group, const auto& attempt) {
    const auto end = below(5);
    const bool never_started = version_ >= kUnstartedRunsVersion && end == 4 && one_in(2);
    return from_text(Kind::Done,
                     "uid: {0} group: {1} node: '{2}' attempt: {3} success: {4} lost: {5} "
                     "output: 'x' finished_at {6} now {6} never_started: {7}",
                     uid, group, attempt.node(), attempt.attempt(), end < 3, end == 3, time(),
                     never_started);
  };
  const auto deleted = any<store::DeletedRuns>(std::string(store::keys::kDeletedRunsByUid));
  if (!deleted.list().empty() && one_in(8))
    return finish(deleted.list(0).uid(), deleted.list(0).group(), deleted.list(0));
  const auto group = any<store::OpenGroup>("g/");
  if (group.targets().empty() || one_in(10)) {
    const std::uint64_t uid = any<store::JobState>("s/").uid();
    const auto recorded = any<store::Execution>(store::keys::executions_of(uid));
    return finish(uid, recorded.group(), recorded);
  }
  const store::Target& target = group.targets(static_cast<int>(below(6)) % group.targets_size());
  const std::string run =
      fmt::format("uid: {} group: {} node: '{}'", group.uid(), group.group(), target.node());
  if (one_in(12)) return from_text(Kind::CancelRuns, "{} by: 'user'", run);
  if (one_in(30)) return from_text(Kind::TooLong, run);
  if (target.phase() == store::Target::WAITING) {
    const std::string job = any<store::JobState>(store::keys::state(group.uid())).name();
    const auto revision = any<store::JobDefinition>(store::keys::definition(job)).revision();
    return from_text(Kind::EndWait, "{} attempt: {} job_revision: {} now {} reason: POOL_FULL {}",
                     run, target.attempt(), revision, time(),
                     one_in(5) ? "failure: 'x'" : "chosen_node: " + name("n", 3));
  }
  const bool is_open = target.phase() == store::Target::OPEN;
  if (!is_open || one_in(30)) {
    return from_text(Kind::Retry, "{} attempt: {} is_move: {} others: {} other_journals: 1 now {}",
                     run, target.attempt() + (is_open ? 0 : 1), is_open, name("n", 3), time());
  }
  if (one_in(6))
    return from_text(Kind::Started, "{} attempt: {} started_at {}", run, target.attempt(), time());
  return finish(group.uid(), group.group(), target);
}

raft::Command RandomCommands::report_command() {
  if (version_ >= kUnstartedRunsVersion && one_in(3)) {
    const auto lost = any<store::LostAttempt>(std::string(kLostAttemptRows));
    const std::string attempt = fmt::format("uid: {} group: {} node: '{}' attempt: {}", lost.uid(),
                                            lost.group(), lost.node(), lost.attempt());
    if (one_in(4)) return from_text(Kind::ForgetLostAttempts, "attempts <{}>", attempt);
    return from_text(Kind::Done, "{0} never_started: true finished_at {1} now {1}", attempt,
                     time());
  }
  if (one_in(20)) return from_text(Kind::RaiseFence, "now {}", time());
  const std::uint64_t uid = any<store::JobState>("s/").uid();
  if (!one_in(3)) {
    const auto run = any<store::Execution>(store::keys::executions_of(uid));
    return from_text(Kind::ReopenRuns, "node: '{}' attempts <uid: {} group: {} attempt: {}>",
                     run.node(), uid, run.group(), run.attempt());
  }
  std::string text = "now " + time();
  for (auto count = below(4); count > 0; --count) {
    text += " attempts <node: " + name("n", 3);
    text += fmt::format(" attempt: {}", 1 + below(3));
    text += fmt::format(" target_number: {}>", below(3));
  }
  if (one_in(2)) text += " scheduled_at " + time();
  const auto open = any<store::OpenGroup>(store::keys::groups_of(uid));
  const std::int64_t group = open.uid() == 0 || one_in(3) ? now_s_ * 1'000'000'000 : open.group();
  return from_text(Kind::RecallRun, "uid: {} group: {} cause: {} {}", uid, group, below(6), text);
}

raft::Command RandomCommands::run_report_command() {
  const auto job = any<store::JobState>("s/");
  if (one_in(8))
    return from_text(Kind::DismissTimes, "uid: {} dismissals <first {} last {}>", job.uid(),
                     time(-50), time());
  if (one_in(8))
    return settle_command(any<store::UncertainTimes>(std::string(kUncertainTimesRows)));
  if (version_ >= 12 && one_in(2)) return random_node_facts(random_, Instant::from_unix(now_s_));
  std::int64_t group = one_in(2)
                           ? any<store::OpenGroup>(store::keys::groups_of(job.uid())).group()
                           : any<store::Execution>(store::keys::executions_of(job.uid())).group();
  if (group == 0 || one_in(4)) group = now_s_ * 1'000'000'000;
  std::string attempts;
  for (auto count = below(4); count > 0; --count) {
    attempts += fmt::format(" attempts <row <group: {} node: {}", group, name("n", 3));
    attempts += fmt::format(" attempt: {}", 1 + below(2));
    if (!one_in(5)) attempts += fmt::format(" finished_at {} success: {}", time(), one_in(2));
    attempts += ">>";
  }
  const std::string scheduled_at = time(-std::int64_t{below(50)});
  return from_text(Kind::ReportRuns,
                   "reporter: 's0' is_fenced_server: {0} is_last: true now {1} "
                   "launches <uid: {2} job: '{3}' scheduled_at {4} run <group: {5}>> "
                   "runs <uid: {2} job: '{3}' group: {5} lacks_values: true {6}>",
                   !one_in(3), time(), job.uid(), job.name(), scheduled_at, group, attempts);
}

raft::Command RandomCommands::resume_or_hold() {
  if (one_in(2)) {
    const std::string end = one_in(2) ? " until " + time(40) : "";
    const std::string hold = one_in(3) ? "hold <reason: 'x' since " + time() + end + ">" : "";
    return from_text(Kind::HoldJob, "name: {} now {} {}", name("j", kRandomJobs), time(), hold);
  }
  const auto run = any<store::PipelineRun>("y/p/");
  const ResumePlan plan = plan_resume(state_, run, Instant::from_unix(now_s_)).value();
  store::ResumePipelineCommand resume;
  *resume.mutable_root() = run.root();
  resume.mutable_jobs()->Assign(plan.jobs.begin(), plan.jobs.end());
  resume.mutable_now()->set_seconds(now_s_);
  return make_command(Kind::ResumePipeline, resume);
}

raft::Command RandomCommands::pipeline_command() {
  auto run = any<store::PipelineRun>("y/p/");
  for (int tries = 0; tries < 3 && run.open_runs() == 0; ++tries)
    run = any<store::PipelineRun>("y/p/");
  const auto step = any<store::PipelineStep>(step_key(run.root(), ""));
  store::ResumePipelineCommand resume;
  ResumeRequest& request = *resume.mutable_request();
  switch (below(7)) {
    case 0: {
      const auto due = any<store::FollowUp>("f/");
      return from_text(Kind::AdvancePipeline, "uid: {} number: {} now {}", due.uid(), due.group(),
                       time());
    }
    case 1:
      return from_text(Kind::CancelPipeline, "root <{}> by: 'user' now {}",
                       run.root().ShortDebugString(), time());
    case 2: {
      const auto row = any<store::Execution>(store::keys::executions_of(step.uid()));
      return from_text(Kind::ManualRun, "name: '{}' repeats: '{}' now {} {}", step.job(),
                       model::to_execution(row, {}).id(), time(), new_run());
    }
    case 3: {
      const auto previous = any<store::Backfill>(store::keys::backfill(run.root().uid()));
      if (step.job() == run.job() || !has_ended(previous)) break;
      return from_text(Kind::StartBackfill,
                       "name: '{}' uid: {} previous_id: {} now {} request <parallel: 2 "
                       "include_dependents: true from_step: '{}'> times <steps_ns: [1, 1]>",
                       run.job(), run.root().uid(), previous.id(), time(), step.job());
    }
    case 4: request.set_from_step(step.job()); break;
    default: request.set_marked_step(step.job());
  }
  const ResumePlan plan = plan_resume(state_, run, Instant::from_unix(now_s_), request).value();
  *resume.mutable_root() = run.root();
  resume.set_revision(run.revision());
  resume.mutable_jobs()->Assign(plan.jobs.begin(), plan.jobs.end());
  resume.mutable_now()->set_seconds(now_s_);
  return make_command(Kind::ResumePipeline, resume);
}

raft::Command RandomCommands::backfill_command() {
  const auto job = any<store::JobDefinition>("j/");
  const auto backfill = any<store::Backfill>(store::keys::backfill(job.uid()));
  if (has_ended(backfill)) {
    return from_text(Kind::StartBackfill,
                     "name: '{}' uid: {} previous_id: {} now {} request <parallel: 2 "
                     "include_dependents: {}> times <steps_ns: [1, 1]>",
                     job.name(), job.uid(), backfill.id(), time(), version_ >= 9 && one_in(2));
  }
  if (one_in(8))
    return from_text(Kind::CancelBackfill, "name: '{}' by: 'user' now {}", job.name(), time());
  const auto rows = find_job_rows(state_, job.uid()).value();
  const std::string needs =
      rows && !rows->definition.needs().empty() ? needs_text(rows->definition) : "";
  return from_text(Kind::BackfillRun,
                   "uid: {0} id: {1} position: {2} scheduled_at <seconds: 1{2}> {3}", job.uid(),
                   backfill.id(), backfill.launched(), new_run() + needs);
}

raft::Command RandomCommands::calendar_command() {
  if (one_in(4)) return from_text(Kind::DeleteCalendar, "name: 'days'");
  std::string moves;
  const auto jobs = list_messages<store::JobDefinition>(state_, "j/").value();
  for (const auto& job : jobs) {
    if (job.not_on().empty()) continue;
    moves += fmt::format(" moves <uid: {} schedule_revision: {} next {}>", job.uid(),
                         job.schedule_revision(), time(1));
  }
  return from_text(Kind::SetCalendar, "name: 'days' calendar <days <last: {}> changed_at {}> {}",
                   below(9), time(), moves);
}

raft::Command RandomCommands::cluster_command() {
  if (version_ >= kBackupRecordsVersion && one_in(6)) {
    if (one_in(2)) {
      return from_text(Kind::RecordTenure, "tenure <id: {} node: {} is_copy: {}>", below(20),
                       name("s", 2), below(2));
    }
    return from_text(Kind::RecordDrill, "number: {} drill <finished_at_ns: {}>", below(3),
                     below(2));
  }
  if (version_ >= kOutboxVersion && one_in(5)) {
    if (one_in(3))
      return from_text(Kind::RetryNotifications, "ids: {} discards: {} now {}", below(9), below(2),
                       time());
    return from_text(Kind::UpdateOutbox,
                     "has_destinations: true updated <id: {} deliveries <>> erased: {} dropped: {} "
                     "report_overflow_at {}",
                     below(9), below(9), below(9), time());
  }
  if (version_ >= kDueIndexVersion && one_in(12))
    return from_text(Kind::IndexDueTimes, "blocks: 0 blocks: {}", below(3));
  if (version_ >= kOutagesVersion && one_in(12)) {
    return from_text(Kind::ReportOutage,
                     "outage <since_ns: {}000000000 until_ns: {}000000000 until_term: 2 cause: {} "
                     "servers: {}> is_from_leader: {}",
                     1 + below(50), 1 + below(99), below(7), name("s", 3), below(2));
  }
  if (version_ >= kAnnouncedFindingsVersion && one_in(8)) {
    return from_text(Kind::AnnounceFindings,
                     "updates <finding <key: {} code: 'disk_low'> is_cleared: {} text: 'low'>",
                     name("k", 4), below(2));
  }
  if (version_ >= 9 && one_in(3)) {
    if (one_in(4)) return from_text(Kind::RecordBacklog, "seen_at_ns: {}000000000", now_s_);
    if (one_in(2)) return from_text(Kind::SwitchRegion, "to: {}", name("r", 3));
    return from_text(Kind::UpdateRegions,
                     "servers <name: 's0' region: 'r0'> servers <name: 's1' region: 'r1'> "
                     "leader_region: {} completes_switch: true now {}",
                     name("r", 2), time());
  }
  switch (below(12)) {
    case 0:
      planned_ = {save_job(), from_text(Kind::SetPause, "paused: false")};
      return from_text(Kind::SetPause, "paused: true");
    case 1:
      return from_text(Kind::PauseScheduler, "now {} by: 'user' holds_all: {}", time(), one_in(2));
    case 2:
    case 3: return from_text(Kind::SetNodeDrain, "node <name: 'n0'> drained: {}", one_in(3));
    case 4:
      return from_text(Kind::SetFencedServer, "server <name: {}> forget: {}", name("s", 2),
                       one_in(2));
    case 5:
      return from_text(Kind::RecordRecovery, "recovery <epoch: {} at {} node: {}>", now_s_, time(),
                       name("s", 3));
    case 6:
      version_ = std::min(version_ + 1, last_version_);
      return from_text(Kind::SetClusterVersion, "version: {}", version_);
    default: return from_text(Kind::ResumeScheduler, "now {} skips_missed: {}", time(), one_in(4));
  }
}

raft::Command RandomCommands::access_command() {
  const std::string id = name("a", 3);
  switch (below(7)) {
    case 0: return from_text(Kind::SetPolicy, "policy <name: {} rules: '{{}}'>", id);
    case 1: return from_text(Kind::DeletePolicy, "name: {}", id);
    case 2: return from_text(Kind::DeleteToken, "accessor: {}", id);
    case 3:
      return from_text(Kind::AppendAudit, "records <kind: {} source: 1 sequence: {}>", below(6),
                       now_s_);
    case 4:
      return from_text(Kind::AdoptRevocations,
                       "revocations <accessor: {} secret_hash: {} created_at {} index: {}>", id,
                       name("hash", 6), time(), below(400));
    default:
      return from_text(Kind::SetToken,
                       "token <accessor: {} secret_hash: {} created_at {} expires_at {}>", id,
                       name("hash", 6), time(), time(300 - 86'400));
  }
}

raft::Command RandomCommands::node_command() {
  const std::string hash = name("hash", 2);
  const std::string node = name("n", 3);
  const std::string key = name("key", 20);
  switch (below(6)) {
    case 0:
      return from_text(Kind::CreateJoinToken,
                       "secret_hash: {} uses: 1 created_at: {} expires_at: {}", hash, now_s_,
                       now_s_ + 500);
    case 1: return from_text(Kind::DeleteJoinToken, "id: {}", hash);
    case 2: return from_text(Kind::RemoveNode, "name: {} keys: {}", node, key);
    default:
      return from_text(
          Kind::RegisterNode,
          "node <identity <name: {}> keys: {} joined_at: {}> secret_hash: {} proof: {}", node, key,
          now_s_, hash, below(3));
  }
}

raft::Command RandomCommands::secret_command() {
  const std::string id = name("secret", 2);
  const std::string value = fmt::format(
      "value <key_id: '{:012}' nonce: '{:024}' ciphertext: '{:020}'>", below(2), 0, now_s_);
  switch (below(4)) {
    case 0: return from_text(Kind::DeleteSecret, "name: {}", id);
    case 1:
      return from_text(Kind::ReencryptSecrets, "entries <name: {} replaced_nonce: '{:024}' {}>", id,
                       0, value);
    default: return from_text(Kind::SetSecret, "name: {} now {} {}", id, time(), value);
  }
}

// The leader prepares this command from the uploaded rows, so the upload comes in earlier entries.
raft::Command RandomCommands::partial_restore_command() {
  const auto restore = any<store::RestoreState>(std::string(store::keys::kRestore));
  if (restore.id() == 0 || one_in(5)) {
    store::RestoreRowsCommand page;
    page.set_id(static_cast<std::uint64_t>(now_s_));
    page.set_page(1);
    page.set_rows(archive_);
    planned_ = {make_command(Kind::RestoreRows, page),
                from_text(Kind::DeleteJob, "name: {}", name("j", kRandomJobs))};
    return from_text(Kind::BeginRestore, "id: {}", now_s_);
  }
  std::string chosen = "jobs: " + name("j", kRandomJobs);
  if (one_in(2)) chosen += " jobs: " + name("j", kRandomJobs);
  if (one_in(8)) chosen = "object: " + name("pools/p", 3);
  raft::Command command =
      from_text(Kind::RestoreObjects, "id: {} {} replaces: {}", restore.id(), chosen, one_in(2));
  const auto payload =
      find_command(Kind::RestoreObjects)
          ->prepare({state_, Instant::from_unix(now_s_), TimeZone::utc(), "ann"}, command.payload);
  if (!payload) return job_command();
  command.payload = *payload;
  return command;
}

raft::Command RandomCommands::restore_command() {
  if (archive_.empty() || !one_in(10)) {
    archive_.clear();
    DK_ASSERT(state_.scan("", "\xff", [this](std::string_view key, std::string_view value) {
      if (is_archived(key)) store::append_row(&archive_, key, value);
      return true;
    }));
    const auto restore = any<store::RestoreState>(std::string(store::keys::kRestore));
    return from_text(Kind::EraseRows, "generation: {}",
                     restore.doomed().empty() ? 0 : restore.doomed(0));
  }
  store::RestoreRowsCommand page;
  page.set_id(static_cast<std::uint64_t>(now_s_));
  page.set_page(1);
  page.set_rows(archive_);
  planned_ = {make_command(Kind::RestoreRows, page),
              from_text(Kind::SettleRestore, "id: {} now {}", now_s_, time()),
              one_in(4) ? from_text(Kind::GiveUpRestore, "id: {}", now_s_)
                        : from_text(Kind::FinishRestore, "id: {} pages: 1 decided_until {}", now_s_,
                                    time())};
  return from_text(Kind::BeginRestore, "id: {}", now_s_);
}

}  // namespace dkron::state::testing_support
