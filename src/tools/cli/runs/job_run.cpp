// `dkron job run` and `dkron job replay`: start a run and tell its group; with --wait also its
// executions and its end.
#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "tools/cli/history/pipeline_calls.h"
#include "tools/cli/history/pipeline_text.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Option kRespectConcurrency{
    "respect-concurrency", Type::Bool, "",
    "Apply the job's concurrency policy, and fail if it blocks the run.\n"
    "This is the default; --respect-concurrency=false starts the run anyway."};
constexpr Option kWait{
    "wait", Type::Bool, "",
    "Stream the run's output until it finishes, and exit with status 1 if it fails"};
constexpr Option kQuiet{"quiet", Type::Bool, "", "With --wait, do not show the run's output"};
constexpr std::array kReplayOptions{
    kApiAddr, kRespectConcurrency, kWait, kQuiet,
    Option{"yes", Type::Bool, "",
           "Replay a failed step or a marked time even if its work is done"}};
constexpr std::array kRunOptions{
    kApiAddr,
    Option{"env", Type::String, "",
           "Environment variable for this run, as NAME=VALUE. Can be repeated."},
    kRespectConcurrency,
    Option{"wait", Type::Bool, "",
           "Stream the run's output, and then follow the jobs that depend on it.\n"
           "Exit with status 1 unless the pipeline run succeeds, apart from\n"
           "disabled steps and those that they block."},
    Option{"job-only", Type::Bool, "",
           "With --wait, wait only for this job. The jobs that depend on it still run.\n"
           "(environment: DKRON_WAIT=job)"},
    kQuiet};

// For so long a server may be away that somebody waits at.
constexpr Duration kAwayLimit = minutes(2);
constexpr Duration kSilentRetryTime = seconds(3);  // Longer than a failover.
constexpr Duration kAgainPause = seconds(1);
// A start is recorded within a fifth of a second, unless its node is in trouble.
constexpr Duration kRecordLimit = seconds(1);
constexpr Duration kRecordPause = milliseconds(40);
constexpr Duration kRunPollInterval = milliseconds(100);

std::string describe_execution(const json::object& execution) {
  return "execution " + text_of(execution, "id") + ", attempt " + text_of(execution, "attempt") +
         ": " + execution_result(execution);
}

// Prints the run's executions, oldest first, and gives the result of the last attempt on each node.
std::map<std::string, std::string> show_executions(const json::array& executions,
                                                   const std::string& group) {
  std::map<std::string, std::string> results;
  std::map<std::string, std::string> attempts;  // The last one of each node.
  for (const json::value& value : executions) {
    const json::object* execution = value.if_object();
    if (execution == nullptr || text_of(*execution, "group_id") != group) continue;
    print_line(describe_execution(*execution));
    std::fflush(stdout);
    if (execution->contains("cause")) {
      print_notes("  ", {text_of(*execution, "cause") +
                         (is_true(*execution, "success") ? ", which the job accepts" : "")});
    } else if (!is_true(*execution, "success") && execution->contains("exit_code")) {
      print_notes("  exit code ", {text_of(*execution, "exit_code")});
    }
    const std::string node = text_of(*execution, "node_name");
    const std::string attempt = text_of(*execution, "attempt");
    if (attempt != "1" && results.count(node) == 0) {
      // A retry that has left a node that was lost: what became of it there does not count.
      const auto left = std::find_if(results.begin(), results.end(), [&](const auto& result) {
        return result.second != "success" &&
               std::stoi(attempts[result.first]) + 1 == std::stoi(attempt);
      });
      if (left != results.end()) results.erase(left);
    }
    results[node] = execution_result(*execution);
    attempts[node] = attempt;
  }
  return results;
}

int show_end(const std::string& name, const std::map<std::string, std::string>& results) {
  std::string worst = "success";
  for (const auto& [node, result] : results) {
    if (result != "success") worst = result;
  }
  print_line("job " + name + ": " + worst);
  return worst == "success" ? 0 : 1;
}

Result<int> report_end(const ApiClient& client, const std::string& name, const std::string& group,
                       const json::object& job) {
  // Consistent, since a follower may not know of the end yet.
  const auto answer = client.ask("GET", job_path(name) +
                                            "/executions?_sort=attempt&_order=ASC&"
                                            "output_size_limit=0&consistent=true");
  if (!answer) return fail(answer.error());
  if (answer->status == 404) {
    // An ephemeral job goes behind its success, and its history with it.
    const bool is_ephemeral = is_true(job, "ephemeral");
    print_line("job " + name + (is_ephemeral ? ": success" : ": deleted while running"));
    return is_ephemeral ? 0 : 1;
  }
  if (!ApiClient::is_success(*answer)) return ApiClient::failure(*answer);
  const auto executions = parse(answer->body);
  if (!executions || !executions->is_array())
    return fail(ErrorCode::Corrupt, "the server's response is not a list");
  const auto results = show_executions(executions->get_array(), group);
  if (results.empty())
    return fail(ErrorCode::NotFound, "the executions of run " + group + " are no longer stored");
  return show_end(name, results);
}

// The server may restart and the leader change while the run goes on: then the same is asked again,
// and its key makes it one run.
Result<net::FetchResult> run_to_the_end(const ApiClient& client, const std::string& path,
                                        const std::string& body) {
  if (auto reached = client.ask("GET", "/health/live"); !reached) return reached;
  const net::Headers key = {
      {"Idempotency-Key", "dkron-cli-" + std::to_string(system_random().next())}};
  Duration away_since = system_clock().steady();
  for (bool is_announced = false;;) {
    const Duration asked_at = system_clock().steady();
    auto answer = client.ask("POST", path, body, Duration(0), key);
    const Duration now = system_clock().steady();
    if (now - asked_at > kAgainPause) away_since = now;  // It was there all the time.
    if (!is_server_away(answer) || now - away_since >= kAwayLimit) return answer;
    if (now - away_since >= kSilentRetryTime && !std::exchange(is_announced, true)) {
      const std::string cause = answer ? ApiClient::error_text(*answer) : answer.error().message;
      print_notes("note: ", {"retrying for up to " + format_duration(kAwayLimit) + ": " + cause});
    }
    let_pass(kAgainPause);
  }
}

// True if the server does not say, so that the request itself reports the error.
bool has_capability(const ApiClient& client, const std::string& name, const char* capability) {
  const auto self =
      client.call("GET", "/v1/acl/self?job=" + net::encode_query(name)).and_then(parse);
  json::error_code error;
  const json::value* capabilities = self ? self->find_pointer("/jobs/" + name, error) : nullptr;
  return capabilities == nullptr || !capabilities->is_array() ||
         std::ranges::count(capabilities->get_array(), json::value(capability)) > 0;
}

void note_waiting(const std::string& group) {
  std::fflush(stdout);
  print_notes("note: ", {"run " + group + " is waiting for a slot; see `dkron pool waiting`"});
}

// So that `dkron job logs` in the next line of a script finds this run, not the one before.
void await_record(const ApiClient& client, const std::string& name, const std::string& group) {
  const auto is_ours = [&group](const json::value& execution) {
    return execution.is_object() && text_of(execution.get_object(), "group_id") == group;
  };
  const Duration give_up_at = system_clock().steady() + kRecordLimit;
  while (system_clock().steady() < give_up_at) {
    const auto body =
        client.call("GET", job_path(name) + "/executions?_start=0&_end=20&output_size_limit=0");
    if (!body) return;
    const auto list = parse(*body);
    if (!list || !list->is_array() || std::ranges::any_of(list->get_array(), is_ours)) return;
    let_pass(kRecordPause);
  }
  const auto run = object_from(client.call("GET", job_path(name) + "/runs/" + group));
  if (run && is_true(*run, "waiting")) note_waiting(group);
}

// Prints the output of the run's executions that are not in `shown`, one after another.
void stream_new_executions(const ApiClient& client, const std::string& name,
                           const std::string& group, std::set<std::string>* shown) {
  const std::string path = job_path(name) + "/executions";
  const auto executions =
      array_from(client.get_list(path + "?_order=ASC&output_size_limit=0&consistent=true")
                     .transform(take_body));
  for (const json::value& value : executions.value_or(json::array())) {
    const json::object* execution = value.if_object();
    if (execution == nullptr || text_of(*execution, "group_id") != group) continue;
    const std::string title =
        text_of(*execution, "node_name") + ", attempt " + text_of(*execution, "attempt");
    if (!shown->insert(title).second) continue;
    std::fflush(stdout);
    if (shown->size() > 1) print_notes("--- ", {title});
    const std::string id = net::encode_segment(text_of(*execution, "id"));
    if (auto printed = print_output_until_end(client, std::string(path).append("/").append(id));
        !printed)
      print_warnings({"the output is incomplete: " + printed.error().message});
  }
}

Result<void> stream_run(const ApiClient& client, const std::string& name,
                        const std::string& group) {
  const std::string path = job_path(name) + "/runs/" + group + "?consistent=true";
  std::set<std::string> shown;
  Duration reached_at = system_clock().steady();
  Duration note_at = reached_at + kRecordLimit;
  for (;; let_pass(kRunPollInterval)) {
    const auto response = client.ask("GET", path);
    if (is_server_away(response) && system_clock().steady() - reached_at < kAwayLimit) continue;
    if (!response) return fail(response.error());
    if (response->status == 404) return {};  // The job has been deleted.
    if (!ApiClient::is_success(*response)) return ApiClient::failure(*response);
    const auto run = object_from(response->body);
    if (!run) return fail(run.error());
    if (is_true(*run, "waiting") && reached_at >= note_at) {
      note_waiting(group);
      note_at = Duration::max();
    }
    stream_new_executions(client, name, group, &shown);
    if (text_of(*run, "result") != "running") return {};
    reached_at = system_clock().steady();
  }
}

// `started` is the response to the request for the run. Returns the exit status.
Result<int> await_job(const ApiClient& client, const std::string& name,
                      const net::FetchResult& started, bool streams) {
  const std::string group(net::find_header(started.headers, "X-Dkron-Group"));
  if (streams) {
    std::fflush(stdout);
    DK_TRY(stream_run(client, name, group));
  } else if (const std::string result(net::find_header(started.headers, "X-Dkron-Result"));
             !result.empty()) {
    return show_end(name, {{"", result}});
  }
  const auto job = parse(started.body);
  if (!job || !job->is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not a job");
  return report_end(client, name, group, job->get_object());
}

// The server's cause names the first unsuccessful step. If a step is merely disabled, which does
// not count here, this gives the first that failed or was held. Otherwise it is empty.
std::string find_failure_beside_disabled_step(const json::object& ended) {
  if (!text_of(ended, "cancelled_by").empty()) return "";
  bool has_disabled_step = false;
  for (const json::value& entry : array_in(ended, "steps")) {
    const json::object* step = entry.if_object();
    if (step == nullptr) continue;
    const std::string reason = text_of(*step, "reason");
    has_disabled_step |= reason == "disabled";
    if (!text_of(*step, "outcome").ends_with("failed") && reason != "held") continue;
    if (!has_disabled_step) return "";
    return "step " + text_of(*step, "job") + (reason == "held" ? " was " : " ") +
           text_of(*step, "text");
  }
  return "";
}

// It writes only to standard error, because scripts read the job's output and its last line.
Result<int> await_dependents(const ApiClient& client, const PipelineRunRef& run, int job_status,
                             bool is_quiet) {
  if (!has_capability(client, run.job, "read")) {
    print_warnings({"this is the result of " + run.job +
                    " alone; waiting for its dependent jobs needs the capability read"});
    return job_status;
  }
  if (!is_quiet)
    print_notes("note: ",
                {"waiting for the jobs below " + run.job + "; --job-only turns this off"});
  auto ended = await_pipeline_run(client, run, is_quiet);
  if (!ended) {
    if (ended.error().code != ErrorCode::NotFound) return fail(ended.error());
    print_notes("warning: this is the result of " + run.job + " alone: ", {ended.error().message});
    return job_status;
  }
  if (const std::string cause = find_failure_beside_disabled_step(*ended); !cause.empty())
    (*ended)["cause"] = cause;
  const int status = report_pipeline_result(*ended, run.job);
  if (!is_true(*ended, "only_disabled_steps")) return status;
  print_notes("note: ", {"steps that are disabled, or blocked by a disabled step, do not count "
                         "for the exit status"});
  return job_status;
}

Result<bool> waits_for_job_only(const Flags& flags) {
  const char* variable = std::getenv("DKRON_WAIT");
  const std::string_view scope = variable == nullptr ? "" : variable;
  if (!scope.empty() && scope != "job" && scope != "pipeline") {
    return invalid("DKRON_WAIT is " + go::quote(scope.substr(0, 64)) +
                   ", but must be job or pipeline. The job was not started");
  }
  return flags.has("job-only") ? flags.is_on("job-only") : scope == "job";
}

struct ReplayConsent {
  bool has_warned = false;
  bool is_confirmed = false;
};

// If the preview fails, the replay itself reports the error.
Result<ReplayConsent> warn_before_replay(const Flags& flags, const ApiClient& client,
                                         const std::string& path) {
  const auto preview = object_from(client.call("GET", path + "?consistent=true"));
  if (!preview) return ReplayConsent{false, flags.is_on("yes")};
  const bool is_duplicate = is_true(*preview, "needs_confirmation");
  if (is_duplicate) print_warnings({text_of(*preview, "refusal")});
  print_warnings(strings_in(*preview, "warnings"));
  if (is_duplicate && !flags.is_on("yes")) DK_TRY(confirm_bulk("replay it anyway"));
  return ReplayConsent{true, is_duplicate || flags.is_on("yes")};
}

Result<Reply> start_run(const Flags& flags, const std::string& name, const std::string& action,
                        std::string body) {
  const bool waits = config::read_bool(flags.get("wait", kReplayOptions));
  const bool is_quiet = config::read_bool(flags.get("quiet", kReplayOptions));
  if (is_quiet && !waits) return usage_error("--quiet requires --wait");
  if (flags.is_on("job-only") && !waits) return usage_error("--job-only requires --wait");
  const bool may_follow = waits && action == "/run";
  DK_ASSIGN(const bool is_job_only, may_follow ? waits_for_job_only(flags) : false);
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto consent, action == "/run"
                                    ? ReplayConsent()
                                    : warn_before_replay(flags, client, job_path(name) + action));
  const bool streams = waits && !is_quiet && has_capability(client, name, "logs");
  const std::string path = job_path(name) + action +
                           "?wait=" + (waits && !streams ? "true" : "false") +
                           concurrency_query(flags) + (consent.is_confirmed ? "&confirm=true" : "");
  const auto answer =
      waits ? run_to_the_end(client, path, body) : client.ask("POST", path, std::move(body));
  if (!answer) return fail(answer.error());
  if (!ApiClient::is_success(*answer)) return ApiClient::failure(*answer);
  if (!consent.has_warned) print_warning_of(*answer);
  const std::string group(net::find_header(answer->headers, "X-Dkron-Group"));
  // Scripts read the number after the word "group".
  print_line("job " + name + " started, " + (prints_to_terminal() ? "run " : "group ") +
             (group.empty() ? "unknown" : group));
  const PipelineRunRef pipeline{
      name, std::string(net::find_header(answer->headers, "X-Dkron-Pipeline-Run"))};
  json::object started{{"job", name}, {"run_id", group}};
  if (!pipeline.id.empty()) started["pipeline_run"] = pipeline.id;
  if (!waits) {
    // A refused request would be audited as a denial.
    if (has_capability(client, name, "logs")) await_record(client, name, group);
    return Reply{.data = std::move(started)};
  }
  Result<int> status = await_job(client, name, *answer, streams);
  std::fflush(stdout);
  const bool has_steps = status && !pipeline.id.empty() && !is_job_only;
  if (has_steps && may_follow) {
    status = await_dependents(client, pipeline, *status, is_quiet);
  } else if (has_steps) {
    print_notes("note: ", {"to wait for the whole pipeline run: dkron pipeline show " + name + " " +
                           pipeline.id + " --wait"});
  }
  return after_waiting(std::move(started), status);
}

// The body of a request that gives a run its variables; "" without any.
Result<std::string> read_env(const Flags& flags) {
  DK_ASSIGN(auto env, read_pairs_flag(flags, "env"));
  if (env.empty()) return std::string();
  return json::serialize(json::object{{"env", std::move(env)}});
}

}  // namespace

std::span<const Option> run_options() {
  return kRunOptions;
}

std::span<const Option> replay_options() {
  return kReplayOptions;
}

Result<Reply> run_job(const Flags& flags) {
  auto body = read_env(flags);
  if (!body) return fail(body.error());
  return start_run(flags, flags.positional.front(), "/run", std::move(*body));
}

Result<Reply> replay_run(const Flags& flags) {
  const std::string action = "/executions/" + net::encode_segment(flags.positional[1]) + "/replay";
  return start_run(flags, flags.positional[0], action, {});
}

}  // namespace dkron::cli
