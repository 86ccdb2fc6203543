#include "tools/cli/history/pipeline_calls.h"

#include <unistd.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <functional>
#include <map>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Duration kPipelinePollInterval = milliseconds(200);
constexpr Duration kPipelinePollIntervalLimit = seconds(5);
constexpr Duration kPipelineOutageLimit = minutes(2);

Result<json::object> poll_pipeline_run(const ApiClient& client, const PipelineRunRef& run) {
  const Duration deadline = system_clock().steady() + kPipelineOutageLimit;
  for (;; let_pass(kPipelinePollInterval)) {
    const auto response = client.ask_for_list("GET", run.path() + "?consistent=true", {});
    if (is_server_away(response) && system_clock().steady() < deadline) continue;
    if (!response) return fail(ErrorCode::Io, response.error().message, response.error().detail);
    if (ApiClient::is_success(*response)) return object_from(response->body);
    return ApiClient::failure(*response,
                              response->status == 404 ? ErrorCode::NotFound : ErrorCode::Io);
  }
}

// `shown` has the last line of each step. Waiting for a parent is not worth a line.
void print_step_changes(const json::object& run, std::map<std::string, std::string>* shown) {
  for (const json::value& value : array_in(run, "steps")) {
    const json::object* step = value.if_object();
    if (step == nullptr || !array_in(*step, "waiting_for").empty()) continue;
    const std::string job = text_of(*step, "job");
    const std::string line = job + ": " + with_shown_times(text_of(*step, "text"));
    if (std::exchange((*shown)[job], line) != line) print_notes("step ", {line});
  }
}

struct HeldRun {
  std::string job;   // One of the released jobs.
  std::string time;  // Under which it is owed.
  std::string resumes;
  bool may_be_finished = false;
};
using HeldRuns = std::map<std::string, HeldRun>;  // By ID, which puts the oldest first.

Result<HeldRuns> find_held_runs(const ApiClient& client, const std::vector<std::string>& jobs) {
  HeldRuns held;
  for (const std::string& job : jobs) {
    DK_ASSIGN(const auto response,
              client.get_list(job_path(job) + "/pipeline-runs?held=true&consistent=true"));
    DK_ASSIGN(const auto runs, array_from(response.body));
    for (const json::value& value : runs) {
      const json::object* run = value.if_object();
      if (run == nullptr) return fail(ErrorCode::Corrupt, "the server's response is not a run");
      const char* time = text_of(*run, "scheduled_at").empty() ? "started_at" : "scheduled_at";
      held.emplace(text_of(*run, "id"), HeldRun{job, text_of(*run, time), text_of(*run, "resumes"),
                                                is_true(*run, "may_have_been_finished")});
    }
  }
  return held;
}

// Has the leader finish the runs even if this command is interrupted. Each is named by its time,
// because the step may also be owed for failures. The command still resumes them itself if the
// caller may not run the root.
void request_finish(const ApiClient& client, HeldRuns::const_iterator first,
                    HeldRuns::const_iterator end) {
  for (; first != end; ++first) {
    const HeldRun& run = first->second;
    const json::object request{
        {"jobs", json::array(1, json::value(run.job))}, {"since", run.time}, {"until", run.time}};
    if (!client.call("POST", "/v1/owed/finish", json::serialize(request))) return;
  }
}

// Waits for as long as only max_active_runs is in the way. Returns the steps that have started.
Result<std::vector<std::string>> resume_within_limit(const ApiClient& client, const std::string& id,
                                                     const HeldRun& held,
                                                     const std::function<void()>& on_wait) {
  const PipelineRunRef run{held.job, id};
  const auto is_resumed = [&held](const json::object& now) {
    return text_of(now, "resumes") != held.resumes;
  };
  for (bool is_first = true;; is_first = false) {
    DK_ASSIGN(auto current, poll_pipeline_run(client, run));
    if (!is_resumed(current) && !is_true(current, "can_resume_later")) {
      const auto resumed = change_pipeline_run(client, run, "resume", {});
      if (resumed) return strings_in(*resumed, "steps");
      // The leader can resume it first, or a scheduled time can take the place.
      current = poll_pipeline_run(client, run).value_or(current);
      if (!is_resumed(current) && !is_true(current, "can_resume_later"))
        return fail(resumed.error());
    }
    if (is_resumed(current)) return std::vector<std::string>{held.job};
    on_wait();
    std::fflush(stdout);
    if (is_first)
      print_notes("note: ",
                  {"pipeline run " + run.id + " waits for another to finish (max_active_runs)"});
    let_pass(kPipelinePollInterval);
  }
}

int resume_in_order(const ApiClient& client, const HeldRuns& runs) {
  int status = 0;
  bool has_waited = false;
  for (auto next = runs.begin(); next != runs.end(); ++next) {
    const std::string& id = next->first;
    const auto on_wait = [&] {
      if (!std::exchange(has_waited, true)) request_finish(client, next, runs.end());
    };
    if (const auto steps = resume_within_limit(client, id, next->second, on_wait)) {
      print_line("pipeline run " + id + " resumed from " + step_names_text(*steps));
    } else {
      print_notes("error: cannot resume " + id + ": ", {steps.error().message});
      status = 1;
    }
  }
  if (status != 0) print_notes("", {"To try again later, repeat this command with --resume."});
  return status;
}

}  // namespace

std::string PipelineRunRef::path() const {
  return job_path(job) + "/pipeline-runs/" + net::encode_segment(id);
}

Result<json::object> change_pipeline_run(const ApiClient& client, const PipelineRunRef& run,
                                         const std::string& action, const json::object& request) {
  DK_ASSIGN(const auto response,
            client.ask("POST", run.path() + "/" + action, json::serialize(request)));
  if (!ApiClient::is_success(response)) return ApiClient::failure(response, ErrorCode::Io);
  print_warning_of(response);
  return object_from(response.body);
}

Result<json::object> await_pipeline_run(const ApiClient& client, PipelineRunRef run,
                                        bool is_quiet) {
  std::fflush(stdout);
  std::map<std::string, std::string> shown;
  for (bool is_first = true;; is_first = false) {
    const Duration asked_at = system_clock().steady();
    auto current = poll_pipeline_run(client, run);
    if (!current)
      return is_first ? current
                      : fail(ErrorCode::Io, current.error().message, current.error().detail);
    run.id = text_of(*current, "id");
    if (!is_quiet) print_step_changes(*current, &shown);
    if (text_of(*current, "status") != "running") return current;
    // A large pipeline takes the server longer to describe, so it is polled less often.
    let_pass(std::clamp<Duration>((system_clock().steady() - asked_at) * 8, kPipelinePollInterval,
                                  kPipelinePollIntervalLimit));
  }
}

int report_pipeline_result(const json::object& ended, const std::string& job) {
  const std::string status = text_of(ended, "status");
  const std::string cause = with_shown_times(text_of(ended, "cause"));
  print_notes("pipeline run " + text_of(ended, "id") + ": ",
              {cause.empty() ? status : status + ": " + cause});
  print_notes("", resume_advice(ended, job));
  return status == "success" ? 0 : 1;
}

Result<int> follow_pipeline_run(const ApiClient& client, const PipelineRunRef& run, bool is_quiet) {
  DK_ASSIGN(const auto ended, await_pipeline_run(client, run, is_quiet));
  return report_pipeline_result(ended, run.job);
}

Result<int> offer_to_resume(const ApiClient& client, const std::vector<std::string>& jobs,
                            std::optional<bool> choice) {
  std::fflush(stdout);
  const bool is_requested = choice.value_or(false);
  const auto held = find_held_runs(client, jobs);
  // Without --resume, the command has done what it was asked to do.
  if (!held) return is_requested ? Result<int>(fail(held.error())) : 0;
  if (held->empty() && is_requested) print_line("no pipeline run to resume");
  if (held->empty()) return 0;
  const auto doubtful = std::ranges::count_if(
      *held, [](const HeldRuns::value_type& run) { return run.second.may_be_finished; });
  std::string what = count_text(held->size(), "pipeline run") + " that the hold blocked";
  if (doubtful > 0)
    what += ", of which " + std::to_string(doubtful) +
            " may have been finished before the restore or recovery";
  const bool asks = !choice && prints_to_terminal() && ::isatty(STDERR_FILENO) != 0;
  if (!is_requested && !(asks && confirm_bulk("resume " + what))) {
    print_notes("To resume " + what + ": ",
                {"dkron job release " + joined(jobs, " ") + " --resume"});
    return 0;
  }
  return resume_in_order(client, *held);
}

}  // namespace dkron::cli
