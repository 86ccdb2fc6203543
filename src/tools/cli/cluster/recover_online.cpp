// `dkron recover --api-addr`: the recovery of running servers.
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <thread>

#include "lib/base/try.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Option kOnlineAddress{"api-addr", Type::String, "",
                                "Recover running servers, through the HTTP API of any survivor"};
constexpr Option kOnlineDryRun{"dry-run", Type::Bool, "", "Show the plan, and change nothing"};
constexpr Option kOnlineYes{"yes", Type::Bool, "", "Apply the plan without asking"};
constexpr std::array kOnlineOptions{kOnlineAddress, kDataDir,   kOnlineDryRun, kRecoverPaused,
                                    kIgnoreBackup,  kStoppedAt, kOnlineYes};

// Each survivor verifies the checksums of its whole state first.
constexpr Duration kPlanTimeout = minutes(3);
constexpr Duration kLeaderTimeout = minutes(1);
constexpr Duration kLeaderPoll = milliseconds(100);
constexpr Duration kPollTimeout = seconds(2);

json::object object_in(const Result<net::FetchResult>& response) {
  const auto value = response ? parse(response->body) : fail(response.error());
  return value && value->is_object() ? value->get_object() : json::object();
}

std::string last_error_of(const ApiClient& client) {
  return text_of(object_in(client.ask("GET", "/v1/recovery", {}, kPollTimeout)), "last_error");
}

std::string with_plan_options(json::object body, const Flags& flags, const std::string& stop_time) {
  body["ignore_backup"] = flags.is_on("ignore-backup");
  if (!stop_time.empty()) body["stopped_at"] = stop_time;
  return json::serialize(body);
}

Result<json::object> request_plan(const ApiClient& client, const Flags& flags, Instant stopped_at) {
  const std::string body =
      with_plan_options({}, flags, stopped_at.is_zero() ? "" : format_rfc3339(stopped_at));
  auto plan = client.call("POST", "/v1/recovery/plan", body, kPlanTimeout).and_then(parse);
  if (!plan) return failed(plan.error());
  if (!plan->is_object() || !plan->get_object().contains("chosen") ||
      !plan->at("chosen").is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not a recovery plan");
  return std::move(plan->get_object());
}

bool is_takeover(const json::object& plan) {
  const json::value* outlook = plan.if_contains("outlook");
  return outlook != nullptr && outlook->is_object() && outlook->get_object().contains("takeover");
}

bool has_doubtful_times(const json::object& plan) {
  const json::value* outlook = plan.if_contains("outlook");
  return outlook != nullptr && outlook->is_object() &&
         std::ranges::any_of(array_in(outlook->get_object(), "due_jobs"), [](const auto& job) {
           return job.is_object() && is_true(job.get_object(), "may_have_run");
         });
}

// Replaces the plan if the operator knows when the lost servers stopped.
void offer_stop_time(const ApiClient& client, const Flags& flags, json::object* plan) {
  while (!plan->contains("stopped_at") && has_doubtful_times(*plan)) {
    const Instant stopped_at = ask_stop_time();
    if (stopped_at.is_zero()) return;
    auto narrower = request_plan(client, flags, stopped_at);
    print_line(narrower ? "\n" + with_shown_times(text_of(*narrower, "text"))
                        : "  " + narrower.error().message);
    if (narrower) *plan = std::move(*narrower);
  }
}

Result<void> apply_online(const ApiClient& client, const json::object& plan, bool is_paused,
                          const Flags& flags) {
  const std::string chosen = text_of(plan.at("chosen").get_object(), "node");
  const auto accepted =
      client.call("POST", "/v1/recovery/apply?by=" + net::encode_query(recover::operator_name()),
                  with_plan_options({{"id", text_of(plan, "id")}, {"paused", is_paused}}, flags,
                                    text_of(plan, "stopped_at")),
                  kPlanTimeout);
  if (!accepted) return failed(accepted.error());
  print_line("Recovering from " + chosen + "...");
  const bool has_only_witnesses = is_true(plan, "only_witnesses");
  const auto leader = wait_for_leader(client, has_only_witnesses);
  if (!leader) {
    return failed({leader.error().code, leader.error().message + ". Check the log of " + chosen +
                                            " and `dkron status`"});
  }
  if (has_only_witnesses) {
    print_line("Recovered the data on " + chosen + ". Nothing runs yet; see the warning above.");
    return {};
  }
  print_line("Recovered the cluster from " + chosen + ". The leader is " + *leader + ".");
  if (is_paused) print_line("The scheduler is paused. Start it with `dkron scheduler resume`.");
  print_line(
      "Each survivor keeps its previous data in recovery.backup-<time>/ in its data directory.");
  print_line(is_takeover(plan)
                 ? "When the lost region returns, it is fenced. `dkron recover rejoin` makes it "
                   "the standby."
                 : "Next, replace the lost servers with ones that have empty data directories.");
  return {};
}

}  // namespace

std::span<const Option> recover_options() {
  return kOnlineOptions;
}

// The server closes its port for a moment while it changes its data directory.
Result<std::string> wait_for_leader(const ApiClient& client, bool accepts_witness) {
  const Duration deadline = system_clock().steady() + kLeaderTimeout;
  // The server that responds first is still the one from before the change.
  bool was_unreachable = false;
  std::string reason;
  while (system_clock().steady() < deadline) {
    const auto response = client.ask("GET", "/health/ready", {}, kPollTimeout);
    const json::object health = object_in(response);
    if (text_of(health, "status") == "ready" ||
        (accepts_witness && !text_of(health, "leader").empty()))
      return text_of(health, "leader");
    was_unreachable = was_unreachable || !response;
    reason = response ? response->body : response.error().message;
    if (const json::value* issues = health.if_contains("issues");
        issues != nullptr && issues->is_array() && !issues->get_array().empty() &&
        issues->at(0).is_string())
      reason = issues->at(0).get_string();
    const std::string error = was_unreachable && response ? last_error_of(client) : "";
    if (!error.empty()) return fail(ErrorCode::Internal, "the change failed: " + error);
    std::this_thread::sleep_for(kLeaderPoll);
  }
  return fail(ErrorCode::Timeout,
              "the server is not ready after " + format_duration(kLeaderTimeout) + ": " + reason);
}

Result<Reply> recover_online(const Flags& flags) {
  const ApiClient servers = client_of(flags);
  DK_ASSIGN(const Instant stopped_at, read_stop_time(flags));
  auto plan = request_plan(servers, flags, stopped_at);
  if (!plan) return fail(plan.error());
  // Which of several servers responds is chance, and must not decide that a recovery is undone.
  if (servers.base_urls().size() > 1 && text_of(*plan, "overruled_epoch") != "0") {
    return failed({ErrorCode::Conflict,
                   "the server that responded is fenced, so this would undo a recovery. Give only "
                   "addresses of the side that you want to recover, and only one if it is fenced"});
  }
  const ApiClient client = servers.pinned_to(servers.base_url());
  print_line(with_shown_times(text_of(*plan, "text")));
  const bool is_dry_run = config::read_bool(flags.get("dry-run", kOnlineOptions));
  const bool has_yes = config::read_bool(flags.get("yes", kOnlineOptions));
  if (!is_dry_run && !has_yes && ::isatty(STDIN_FILENO) != 0)
    offer_stop_time(client, flags, &*plan);
  json::object result{{"applied", false}, {"plan", *plan}};
  const bool is_paused = paused_flag(flags).value_or(is_takeover(*plan));
  if (is_paused && !is_takeover(*plan))
    print_line("With --paused, none of these runs starts until you resume the scheduler.");
  if (is_dry_run)
    return Reply{.data = result, .text = "\nThis was a dry run. Nothing was changed."};
  print_line(
      "\nThe recovery is final. Lost servers that come back with their old data are fenced.");
  if (!has_yes && ::isatty(STDIN_FILENO) == 0)
    return failed(
        {ErrorCode::Canceled, "no terminal to confirm on: add --yes. Nothing was changed"});
  if (!has_yes && !says_yes("Recover the cluster now?"))
    return Reply{.data = result, .text = "Nothing was changed.", .status = 1};
  DK_TRY(apply_online(client, *plan, is_paused, flags));
  result["applied"] = true;
  return Reply{.data = result};
}

}  // namespace dkron::cli
