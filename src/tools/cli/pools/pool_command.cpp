// `dkron pool`: the limits that jobs share, and the runs that wait for them.
#include <array>
#include <boost/json.hpp>
#include <sstream>
#include <utility>

#include "core/state/pools/pool_fields.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr std::array kPoolWaitingOptions{
    kApiAddr, Option{"limit", Type::Int, "100", "Maximum number of rows, up to 1000"}};
constexpr std::array kPoolApplyOptions{
    kApiAddr,
    Option{"max-running", Type::String, "", "Attempts that may run at once, or unlimited"},
    Option{"max-starts-per-second", Type::String, "",
           "Attempts that may start per second, such as 20 or 0.5, or unlimited"},
    Option{"max-wait", Type::Duration, "",
           "How long an attempt may wait before it is dropped; 1h for a new pool"}};

std::string pool_path(const std::string& name) {
  return "/v1/pools/" + net::encode_segment(name);
}

std::string pool_limit_text(const json::object& pool, std::string_view field) {
  const json::value* value = pool.if_contains(field);
  if (value == nullptr || *value == 0) return "-";
  if (!value->is_double()) return text_of(pool, field);
  return (std::ostringstream() << value->get_double()).str();
}

std::string pool_state_cell(const json::object& pool, std::string_view field) {
  return pool.contains(field) ? "paused" : "active";
}

constexpr Column kPoolColumns[] = {{"NAME", "name"},
                                   {"JOBS", "jobs"},
                                   {"RUNNING", "running"},
                                   {"WAITING", "waiting"},
                                   {"MAX RUNNING", "max_running", pool_limit_text},
                                   {"MAX STARTS/S", "max_starts_per_second", pool_limit_text},
                                   {"MAX WAIT", "max_wait", duration_of},
                                   {"STATE", "pause", pool_state_cell}};
constexpr Table kPoolTable{"Pool", kPoolColumns, "name"};

constexpr Column kWaitingColumns[] = {{"JOB", "job_name"},      {"RUN", "group_id"},
                                      {"ATTEMPT", "attempt"},   {"POOL", "pool", text_or_dash},
                                      {"PRIORITY", "priority"}, {"SINCE", "waiting_since", time_of},
                                      {"REASON", "reason"}};
constexpr Table kWaitingTable{"WaitingAttempt", kWaitingColumns, "job_name"};

Result<Reply> show_pools(const Flags& flags) {
  return fetch_list(flags, "/v1/pools");
}

Result<Reply> show_pool(const Flags& flags) {
  return fetch_document(flags, pool_path(flags.positional.front()));
}

Result<Reply> show_waiting(const Flags& flags) {
  const std::int64_t limit = config::read_int(flags.get("limit", kPoolWaitingOptions));
  if (limit < 1 || limit > 1'000) return usage_error("--limit must be between 1 and 1000");
  std::string path = "/v1/waiting?_end=" + std::to_string(limit);
  if (!flags.positional.empty()) {
    DK_ASSIGN(const auto pool, client_of(flags).ask("GET", pool_path(flags.positional.front())));
    if (pool.status == 404) return ApiClient::failure(pool, ErrorCode::NotFound);
    path += "&pool=" + net::encode_query(flags.positional.front());
  }
  return fetch_list(flags, path);
}

Result<json::value> read_pool_limit(const Flags& flags, const std::string& flag) {
  const std::string text = flags.get(flag, kPoolApplyOptions);
  if (text == state::kUnlimited) return json::value(text);
  const auto number = parse(text);
  if (!number || !number->is_number())
    return usage_error("--" + flag + " must be a number, or unlimited");
  if (number->to_number<double>() != 0) return *number;
  return usage_error(state::zero_limit_text(flags.positional.front(), "--" + flag,
                                            "use --" + flag + " unlimited"));
}

Result<Reply> apply_pool(const Flags& flags) {
  const std::string& name = flags.positional.front();
  json::object pool;
  if (flags.has("max-running")) {
    DK_ASSIGN(pool["max_running"], read_pool_limit(flags, "max-running"));
  }
  if (flags.has("max-starts-per-second")) {
    DK_ASSIGN(pool["max_starts_per_second"], read_pool_limit(flags, "max-starts-per-second"));
  }
  if (flags.has("max-wait")) {
    DK_ASSIGN(const Duration wait, config::read_duration(flags.get("max-wait", kPoolApplyOptions)));
    pool["max_wait"] = format_duration(wait);
  }

  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto stored, client.ask("GET", pool_path(name) + "?consistent=true"));
  const bool is_new = stored.status == 404;
  if (!is_new) {
    if (!ApiClient::is_success(stored)) return ApiClient::failure(stored, ErrorCode::Io);
    DK_ASSIGN(const auto before, object_from(stored.body));
    pool.insert(before.begin(), before.end());
  }
  DK_ASSIGN(const auto after,
            object_from(client.call("PUT", pool_path(name), json::serialize(pool))));
  print_line("pool " + name + (is_new ? " created" : " updated"));
  if (after.contains("pause"))
    print_notes("note: ", {"the pool stays paused until you run `dkron pool resume " + name + "`"});
  return Reply{.data = change_of("pool", name, is_new ? "created" : "updated")};
}

Result<Reply> set_pools_paused(const Flags& flags, const std::string& action) {
  const std::string result = action + "d";
  return change_each(flags, "pool", result, [&](const std::string& name) -> Result<void> {
    DK_ASSIGN(const auto pool,
              object_from(client_of(flags).call("POST", pool_path(name) + "/" + action)));
    print_line("pool " + name + " " + result + ": " + text_of(pool, "running") + " running, " +
               text_of(pool, "waiting") + " waiting");
    return {};
  });
}

Result<Reply> delete_pools(const Flags& flags) {
  return change_each(flags, "pool", "deleted", [&flags](const std::string& name) -> Result<void> {
    DK_TRY(client_of(flags).call("DELETE", pool_path(name)));
    print_line("pool " + name + " deleted");
    return {};
  });
}

}  // namespace

Command pool_command() {
  Command group;
  group.name = "pool";
  group.summary = "Manage pools, which limit the runs of several jobs together";
  group.is_ours = true;
  const Operands name("NAME", "expected exactly one pool name");
  const Operands names("NAME...", "expected at least one pool name");
  group.commands = {
      {"apply",
       "Create a pool or change its limits",
       "Creates a pool or changes its limits. A limit that you do not give keeps its value.\n"
       "`unlimited` removes a limit. To stop runs from starting, use `dkron pool pause`.",
       name,
       kPoolApplyOptions,
       apply_pool,
       {}},
      {"delete", "Delete pools that no job uses", "", names, kPlainOptions, delete_pools, {}},
      {"get", "Show a pool", "", name, kPlainOptions, show_pool, document_output()},
      {"list", "List pools and their usage", "", "", kPlainOptions, show_pools,
       list_of(kPoolTable)},
      {"pause",
       "Stop runs from starting in pools",
       "Pauses pools. No attempt starts in them, including retries and manual runs. Running\n"
       "attempts continue, and the others wait until `dkron pool resume`.",
       names,
       kPlainOptions,
       [](const Flags& flags) { return set_pools_paused(flags, "pause"); },
       {}},
      {"resume",
       "Let runs start in paused pools",
       "",
       names,
       kPlainOptions,
       [](const Flags& flags) { return set_pools_paused(flags, "resume"); },
       {}},
      {"waiting", "List the runs that wait for a slot", "", "[NAME]", kPoolWaitingOptions,
       show_waiting, list_of(kWaitingTable)},
  };
  return group;
}

}  // namespace dkron::cli
