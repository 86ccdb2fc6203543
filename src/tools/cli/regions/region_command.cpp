// `dkron region`: shows the regions, and starts and follows a switch. The leader does the work.
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <cstdio>
#include <iostream>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/regions/region_text.h"

namespace dkron::cli {
namespace {

constexpr Duration kSwitchPollInterval = milliseconds(200);
constexpr Duration kSwitchRequestTimeout = seconds(5);
constexpr Duration kSwitchReplicationLimit = seconds(20);
constexpr const char* kSwitchPath = "/v1/regions/switch";
constexpr std::array kRegionSwitchOptions{
    kApiAddr, Option{"dry-run", Type::Bool, "", "Show the plan, and change nothing"},
    Option{"timeout", Type::Duration, "2m", "How long to wait. The switch continues afterwards."},
    Option{"yes", Type::Bool, "", "Do not ask for confirmation"}};

Result<Reply> show_regions(const Flags& flags) {
  const auto body = client_of(flags).call("GET", "/v1/regions");
  DK_ASSIGN(const auto federation, object_from(body));
  if (!federation.contains("regions"))
    return fail(ErrorCode::Corrupt, "the server's response has no regions");
  bool has_standby = false;
  bool are_ready = true;
  for (const json::value& region : array_in(federation, "regions")) {
    if (codec::find_text(region.if_object(), "role") != "standby") continue;
    has_standby = true;
    are_ready = are_ready && is_true(region.get_object(), "failover_ready");
  }
  return Reply{.data = federation,
               .body = *body,
               .text = regions_report(federation) +
                       (has_standby ? "" : "\nThere is no standby region to fail over to."),
               .status = has_standby && are_ready ? 0 : 1};
}

std::string switch_request(const std::string& region, bool is_dry_run) {
  return json::serialize(json::object{{"region", region}, {"dry_run", is_dry_run}});
}

Result<void> confirm_switch(const Flags& flags) {
  if (flags.is_on("yes")) return {};
  if (::isatty(STDIN_FILENO) == 0)
    return invalid("nothing was changed. Without a terminal, confirm the switch with --yes");
  std::fputs("Type \"yes\" to switch: ", stderr);
  std::string answer;
  if (std::getline(std::cin, answer) && answer == "yes") return {};
  return invalid("the switch was not confirmed, so nothing was changed");
}

// In this class, the error Unavailable means that a later attempt may succeed.
class SwitchFollower {
 public:
  SwitchFollower(ApiClient client, std::string region)
      : client_(std::move(client)), region_(std::move(region)) {}

  // Starts the switch if necessary, and succeeds once it is complete.
  Result<void> advance() {
    if (!has_started_) {
      // The request is idempotent, so it can be repeated if its response was lost.
      DK_TRY(call("POST", kSwitchPath, switch_request(region_, false)));
      has_started_ = true;
    }
    DK_ASSIGN(const auto federation, read_federation());
    const std::string_view target =
        codec::find_text(codec::find_object(&federation, "switch"), "to");
    const std::string active = text_of(federation, "active");
    if (target.empty() && active == region_) return {};
    if (target == region_) {
      seen_at_ = client_.base_url();
      polls_without_switch_ = 0;
      return fail(ErrorCode::Unavailable, "the servers of " + region_ + " have not taken over yet");
    }
    // Any other server may simply not have heard of the switch yet.
    polls_without_switch_ = has_leader_ ? polls_without_switch_ + 1 : 0;
    if ((seen_at_ == client_.base_url() && target == active) ||
        polls_without_switch_ * kSwitchPollInterval > kSwitchReplicationLimit)
      return fail(ErrorCode::Conflict, "another request reversed the switch to " + region_);
    return fail(ErrorCode::Unavailable, "the server reports that " + active + " is active");
  }

  // The current server may be cut off from the leader, so the next request looks for a ready one.
  void choose_server_again() { client_.forget_server(); }
  bool has_started() const { return has_started_; }

 private:
  Result<json::object> call(const std::string& method, const std::string& path,
                            std::string body = {}) const {
    DK_ASSIGN(const auto response,
              client_.ask(method, path, std::move(body), kSwitchRequestTimeout));
    if (ApiClient::is_success(response)) return object_from(response.body);
    return ApiClient::failure(
        response, response.status >= 500 ? ErrorCode::Unavailable : ErrorCode::Internal);
  }

  // The health report is cheaper, but it has the regions only while there is a standby.
  Result<json::object> read_federation() {
    DK_ASSIGN(const auto health, call("GET", "/v1/cluster/health"));
    has_leader_ = !text_of(health, "leader").empty();
    if (const json::object* found = codec::find_object(&health, "federation")) return *found;
    return call("GET", "/v1/regions");
  }

  ApiClient client_;
  std::string region_;
  std::string seen_at_;  // The last server that reported this switch.
  bool has_started_ = false;
  bool has_leader_ = false;
  int polls_without_switch_ = 0;
};

Result<void> complete_switch(SwitchFollower follower, Duration timeout) {
  const Duration start = system_clock().steady();
  while (true) {
    auto outcome = follower.advance();
    if (outcome || outcome.error().code != ErrorCode::Unavailable) return outcome;
    if (system_clock().steady() - start >= timeout) {
      return fail(
          ErrorCode::Unavailable,
          "gave up waiting for the switch: " + outcome.error().message +
              (follower.has_started() ? "\nIt continues" : "\nIf it started, it continues") +
              " by itself. See `dkron region status`",
          outcome.error().detail);
    }
    let_pass(kSwitchPollInterval);
    follower.choose_server_again();
  }
}

Result<Reply> switch_region(const Flags& flags) {
  DK_ASSIGN(const Duration timeout,
            config::read_duration(flags.get("timeout", kRegionSwitchOptions)));
  if (timeout <= Duration(0)) return usage_error("--timeout must be positive");
  const std::string& region = flags.positional.front();
  const ApiClient client = client_of(flags);
  DK_ASSIGN(auto plan, object_from(client.call("POST", kSwitchPath, switch_request(region, true))));
  if (!plan.contains("changed"))
    return fail(ErrorCode::Corrupt, "the server's response has no plan");
  print_line(switch_plan_text(plan));
  std::fflush(stdout);
  plan["dry_run"] = flags.is_on("dry-run");
  if (!is_true(plan, "changed")) return Reply{.data = plan};
  if (flags.is_on("dry-run"))
    return Reply{.data = plan, .text = "\nThis was a dry run, so nothing was changed."};
  DK_TRY(confirm_switch(flags));
  print_line("\nSwitching to " + region + "...");
  std::fflush(stdout);
  DK_TRY(complete_switch(SwitchFollower(client, region), timeout));
  return Reply{.data = plan,
               .text = "The switch is complete. The active region is " + region + "."};
}

}  // namespace

Command region_command() {
  Command status;
  status.name = "status";
  status.summary = "Show the regions, and whether a failover would work";
  status.description =
      "Shows the regions, their servers and their lag. Exits with 0 if every standby region is\n"
      "ready for a failover, 1 if one is not or there is none, and 2 after an error.";
  status.options = kPlainOptions;
  status.run = show_regions;
  status.output = list_of(kRegionTable, kRegionServerTable);
  status.error_status = 2;
  Command group;
  group.name = "region";
  group.summary = "Show the regions, or move the cluster to a standby region";
  group.is_ours = true;
  group.commands = {
      status,
      {"switch",
       "Make a standby region the active one",
       "Moves the votes, the leader and new runs to a standby region while the cluster runs.\n"
       "It shows the plan, asks for confirmation, and waits until the switch is complete.\n"
       "Name the active region to reverse an unfinished switch. If the active region is lost,\n"
       "use `dkron recover` instead.",
       {"NAME", "expected exactly one region name"},
       kRegionSwitchOptions,
       switch_region,
       {}}};
  return group;
}

}  // namespace dkron::cli
