// /v1/scheduler: pausing and resuming scheduled launches; see state/scheduler_pause.h.
#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/due_jobs.h"
#include "core/state/cluster/run_reports.h"
#include "core/state/start/doubt.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kResumeBodyLimitBytes = 1'024;

// The JSON object is left open for further fields.
JsonWriter pause_json_head(const store::SchedulerPause& pause) {
  auto json = JsonWriter::object();
  json.field("paused", true).field("since", model::get_time(pause.since())).field("by", pause.by());
  return json;
}

// Every value of `missed` in the query and the body. A resume launches jobs and cannot be undone,
// so a misspelled name is an error.
Result<std::vector<std::string>> read_missed_values(const net::Request& request) {
  std::vector<std::string> values;
  for (const net::QueryParameter& parameter : request.query) {
    const std::string& name = parameter.name;
    if (name == "missed") {
      values.push_back(parameter.value);
    } else if (name != "by" && name != "pretty") {
      return invalid("unknown parameter " + go::quote(name) + "; did you mean \"missed\"?");
    }
  }
  // The server drops a parameter with a malformed escape.
  if (values.empty() && request.target.contains("missed="))
    return invalid("missed must be \"policy\" or \"skip\"");
  if (request.body.empty()) return values;
  if (request.body.size() > kResumeBodyLimitBytes)
    return invalid("the body is longer than " + std::to_string(kResumeBodyLimitBytes) + " bytes");
  boost::json::error_code error;
  const boost::json::value body = boost::json::parse(request.body, error);
  if (error || !body.is_object())
    return invalid("the body must be a JSON object such as {\"missed\": \"skip\"}");
  for (const auto& field : body.as_object()) {
    const std::string name(field.key());
    if (name != "missed")
      return invalid("unknown field " + go::quote(name) + "; the only field is \"missed\"");
    if (!field.value().is_string()) return invalid("missed must be \"policy\" or \"skip\"");
    values.emplace_back(field.value().as_string());
  }
  return values;
}

Result<bool> read_skips_missed(const net::Request& request) {
  DK_ASSIGN(const auto values, read_missed_values(request));
  for (const std::string& value : values) {
    if (value != "policy" && value != "skip")
      return invalid("missed must be \"policy\" or \"skip\", not " + go::quote(value));
    if (value != values.front()) return invalid("missed is given twice with different values");
  }
  return !values.empty() && values.front() == "skip";
}

struct SchedulerStatus {
  std::optional<store::SchedulerPause> pause;
  std::vector<runner::DueJob> due_jobs{};  // Only while it is paused.
  bool awaits_reports = false;
  std::vector<runner::PendingRun> pending{};
  bool lacks_reports = false;
  std::vector<std::string> running_jobs{};
};

std::string pending_runs_json(const std::vector<runner::PendingRun>& runs) {
  auto json = JsonWriter::array();
  for (const runner::PendingRun& run : runs) {
    json.begin_object().field("job", run.job).field("kind", run.kind);
    json.field_if_set("may_have_run", run.may_have_run).end();
  }
  return json.take();
}

// Made on a worker thread, because the list can be long.
struct DueJobsJson {
  explicit DueJobsJson(const SchedulerStatus& status = {})
      : list(runner::due_jobs_json(status.due_jobs)),
        pending(status.pending.empty() ? "" : pending_runs_json(status.pending)),
        may_have_run(status.awaits_reports),
        lacks_reports(status.lacks_reports),
        running_jobs(status.running_jobs) {}

  std::string complete(JsonWriter head) const {
    if (!pending.empty()) head.field("pending", RawJson{pending});
    head.field_if_set("lacks_reports", lacks_reports).field_if_set("running_jobs", running_jobs);
    return head.field("due_jobs", RawJson{list}).field_if_set("may_have_run", may_have_run).take();
  }

  std::string list;
  std::string pending;
  bool may_have_run;
  bool lacks_reports;
  std::vector<std::string> running_jobs;
};

Result<std::vector<std::string>> list_running_jobs(const store::Reader& reader,
                                                   const auth::Grant& grant) {
  constexpr std::size_t kLimit = 100;
  DK_ASSIGN(const auto busy, state::find_busy_jobs(reader, ""));
  std::vector<std::string> jobs;
  for (const std::string& job : busy) {
    if (jobs.size() < kLimit && grant.allows(auth::Capability::Read, job)) jobs.push_back(job);
  }
  return jobs;
}

Result<SchedulerStatus> read_scheduler_status(const Services& services, const auth::Grant& grant) {
  const auto reader = services.store.snapshot();
  DK_ASSIGN(auto pause, state::read_scheduler_pause(*reader));
  if (!pause) return SchedulerStatus{};
  DK_ASSIGN(auto due_jobs,
            runner::list_due_jobs(*reader, services.clock.wall(), TimeZone::local()));
  std::erase_if(due_jobs, [&grant](const runner::DueJob& job) {
    return !grant.allows(auth::Capability::Read, job.name);
  });
  DK_ASSIGN(const bool awaits_reports, state::awaits_run_reports(*reader));
  DK_ASSIGN(const bool lacks_reports, state::is_paused_without_reports(*reader));
  DK_ASSIGN(auto pending, runner::list_pending_runs(*reader, services.clock.wall()));
  // A queued run for a scheduled time is among the due jobs.
  std::erase_if(pending, [&](const runner::PendingRun& run) {
    return !grant.allows(auth::Capability::Read, run.job) ||
           (run.kind == "queued run" &&
            std::ranges::binary_search(due_jobs, run.job, {}, &runner::DueJob::name));
  });
  DK_ASSIGN(const auto lost, state::find_lost_history(*reader));
  SchedulerStatus status{std::move(pause), std::move(due_jobs), awaits_reports, std::move(pending),
                         lacks_reports && !lost};
  if (lacks_reports && !awaits_reports) {
    DK_ASSIGN(status.running_jobs, list_running_jobs(*reader, grant));
  }
  return status;
}

Reply submit_resume(const Services& services, const ExchangePtr& exchange, bool skips_missed,
                    DueJobsJson due_jobs) {
  store::ResumeSchedulerCommand command;
  command.set_skips_missed(skips_missed);
  return submit_and_respond<store::SchedulerAnswer>(
      services, exchange, state::Kind::ResumeScheduler, command,
      [exchange, skips_missed, due_jobs = std::move(due_jobs)](const auto& answer) {
        exchange->audit().detail = skips_missed ? "missed=skip" : "missed=policy";
        exchange->audit().set_changed(answer.changed());
        auto json = JsonWriter::object();
        json.field("paused", false).field("changed", answer.changed());
        json.field("missed", skips_missed ? "skip" : "policy");
        return Response::json(
            200, answer.changed() ? due_jobs.complete(json) : DueJobsJson().complete(json));
      });
}

// The due jobs are listed first, because they are launched as soon as the resume commits.
Reply list_and_resume(const Services& services, const ExchangePtr& exchange, bool skips_missed) {
  return on_worker(services, exchange, [&services, skips_missed](const ExchangePtr& e) -> Reply {
    DK_ASSIGN(auto status, read_scheduler_status(services, e->grant()));
    if (skips_missed) {
      for (runner::DueJob& job : status.due_jobs) job.runs = 0;
    }
    return on_loop(services, e, [&services, e, skips_missed, due = DueJobsJson(status)] {
      return submit_resume(services, e, skips_missed, due);
    });
  });
}

Reply get_scheduler(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto status, read_scheduler_status(services, exchange->grant()));
  if (!status.pause) return Response::json(200, JsonWriter::object().field("paused", false).take());
  return Response::json(200, DueJobsJson(status).complete(pause_json_head(*status.pause)));
}

Reply pause_scheduler(const Services& services, const ExchangePtr& exchange) {
  return submit_and_respond<store::SchedulerAnswer>(
      services, exchange, state::Kind::PauseScheduler, store::PauseSchedulerCommand(),
      [exchange](const auto& answer) {
        exchange->audit().set_changed(answer.changed());
        return Response::json(
            200, pause_json_head(answer.pause()).field("changed", answer.changed()).take());
      });
}

Reply resume_scheduler(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto skips, read_skips_missed(exchange->request()));
  return after_catch_up(services, exchange, [&services, exchange, skips] {
    return list_and_resume(services, exchange, skips);
  });
}

}  // namespace

void add_scheduler_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/scheduler", auth::kByPath,
             worker_handler(services, get_scheduler));
  router.add(net::Method::Post, "/v1/scheduler/pause", auth::kByPath,
             loop_handler(services, pause_scheduler));
  router.add(net::Method::Post, "/v1/scheduler/resume", auth::kByPath,
             loop_handler(services, resume_scheduler));
}

}  // namespace dkron::api
