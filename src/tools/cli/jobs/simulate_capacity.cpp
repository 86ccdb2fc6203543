#include "tools/cli/jobs/simulate_capacity.h"

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "core/state/pools/pools.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/api_command.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/jobs/simulate_input.h"

namespace dkron::cli {
namespace {

Result<void> add_pools_of_cluster(const ApiClient& client, simulate::Scenario* scenario) {
  const auto pools = fetch_objects(client, "/v1/pools");
  if (!pools) return fail(pools.error());
  for (const json::value& value : *pools) {
    const json::object& fields = value.as_object();
    store::Pool& pool = scenario->pools[text_of(fields, "name")];
    pool.set_max_running(leading_number<std::uint32_t>(text_of(fields, "max_running")));
    pool.set_max_starts_per_second(
        codec::find_number(&fields, "max_starts_per_second").value_or(0));
    DK_ASSIGN(const Duration max_wait, parse_duration(text_of(fields, "max_wait")));
    pool.set_max_wait_ns(max_wait.count());
    if (const auto* pause = fields.if_contains("pause"); pause != nullptr && !pause->is_null())
      warn_about_input("the pool " + text_of(fields, "name") +
                       " is paused; the simulation assumes that it has been resumed");
  }
  return {};
}

// Leaves the scenario without nodes if neither a limit nor a placement needs them.
Result<void> add_nodes_of_cluster(const ApiClient& client, simulate::Scenario* scenario) {
  DK_ASSIGN(const json::array members, fetch_objects(client, "/v1/members"));
  bool needs_nodes = std::ranges::any_of(scenario->jobs, [](const simulate::SimulatedJob& one) {
    return !one.job.placement.empty() || one.job.prefer_tags.has_value();
  });
  simulate::SimulatedNodes nodes;
  for (const json::value& value : members) {
    const json::object& member = value.as_object();
    const json::object* tags = codec::find_object(&member, "Tags");
    if (tags == nullptr || text_of(member, "statusText") != "alive" || is_true(member, "drained"))
      continue;
    simulate::SimulatedNode& node = nodes[text_of(member, "Name")];
    for (const auto& tag : *tags) node.tags.emplace(tag.key(), text_of(*tags, tag.key()));
    node.max_running_jobs = leading_number<std::uint32_t>(text_of(*tags, cluster::kMaxJobsTag));
    needs_nodes = needs_nodes || node.max_running_jobs != 0;
  }
  if (!needs_nodes) return {};
  DK_ASSIGN(const json::object leader, object_from(client.call("GET", "/v1/leader")));
  const std::string_view region = codec::find_text(codec::find_object(&leader, "Tags"), "region");
  for (auto& [name, node] : nodes) {
    if (node.tags["region"] == region) scenario->nodes[name] = std::move(node);
  }
  return {};
}

// NAME,KEY=VALUE,...
struct NamedSettings {
  std::string name;
  model::StringMap values;
};

Result<NamedSettings> parse_named_settings(const std::string& text) {
  const auto parts = split_trimmed(text, ',');
  if (parts.empty() || parts[0].find('=') != text.npos) return invalid("it must start with a name");
  NamedSettings settings{parts[0], {}};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const std::size_t equals = parts[i].find('=');
    if (equals == text.npos || equals == 0) return invalid("write NAME,KEY=VALUE,KEY=VALUE");
    std::string key = parts[i].substr(0, equals);
    if (key.starts_with("max_running") || key == "max_wait" || key == "max_starts_per_second")
      std::ranges::replace(key, '_', '-');  // As the API spells it.
    if (!settings.values.emplace(key, parts[i].substr(equals + 1)).second)
      return invalid(go::quote(key) + " is given twice");
  }
  return settings;
}

Result<void> add_given_pool(const std::string& text, simulate::Scenario* scenario) {
  DK_ASSIGN(const NamedSettings given, parse_named_settings(text));
  store::Pool& pool = scenario->pools[given.name];
  pool.set_name(given.name);
  for (const auto& [key, value] : given.values) {
    const auto count = whole_number<std::uint32_t>(value);
    const auto rate = whole_number<double>(value);
    const Duration wait = parse_duration(value).value_or(Duration(0));
    if (key == "max-running" && count) {
      pool.set_max_running(*count);
    } else if (key == "max-starts-per-second" && rate) {
      pool.set_max_starts_per_second(*rate);
    } else if (key == "max-wait" && wait > Duration(0)) {
      pool.set_max_wait_ns(wait.count());
    } else {
      return invalid("use max-running=N, max-starts-per-second=RATE and max-wait=DURATION");
    }
  }
  if (std::ranges::none_of(scenario->jobs,
                           [&pool](const auto& one) { return one.job.pool == pool.name(); }))
    warn_about_input("no job uses the pool " + given.name);
  return state::validate_pool(pool);
}

Result<void> add_given_node(const std::string& text, simulate::Scenario* scenario) {
  DK_ASSIGN(const NamedSettings given, parse_named_settings(text));
  simulate::SimulatedNode node{given.values};
  if (const auto setting = node.tags.extract("max-running-jobs")) {
    const auto limit = whole_number<std::uint32_t>(setting.mapped());
    if (!limit || *limit > 1'000'000)
      return invalid("max-running-jobs must be between 0 and 1000000");
    node.max_running_jobs = *limit;
  }
  if (node.tags.contains("max-running")) return invalid("the limit of a node is max-running-jobs");
  node.tags.insert({{"role", "dkron"}, {"dc", "dc1"}, {"region", "global"}});
  if (scenario->nodes.emplace(given.name, std::move(node)).second) return {};
  return invalid("that node is already defined");
}

}  // namespace

Result<void> add_pools_and_nodes(const config::Flags& flags, const ApiClient* cluster,
                                 simulate::Scenario* scenario) {
  const auto has_pool = [](const simulate::SimulatedJob& one) { return !one.job.pool.empty(); };
  if (cluster != nullptr && std::ranges::any_of(scenario->jobs, has_pool)) {
    if (const auto read = add_pools_of_cluster(*cluster, scenario); !read)
      warn_about_input("cannot read the pools: " + read.error().message);
  }
  if (cluster != nullptr && !flags.has("node")) {
    if (const auto read = add_nodes_of_cluster(*cluster, scenario); !read)
      warn_about_input("cannot read the nodes, so their limits are ignored: " +
                       read.error().message);
  }
  for (const auto& [flag, add] : {std::pair("pool", &add_given_pool), {"node", &add_given_node}}) {
    if (!flags.has(flag)) continue;
    for (const std::string& text : flags.given.at(flag)) {
      if (const auto added = add(text, scenario); !added) {
        return usage_error("invalid value " + go::quote(text) + " for --" + flag + ": " +
                           added.error().message);
      }
    }
  }
  return {};
}

}  // namespace dkron::cli
