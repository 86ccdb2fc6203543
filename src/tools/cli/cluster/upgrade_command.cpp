// `dkron upgrade check`: what an upgrade of a cluster to this release will change. It only reads.
#include <fmt/format.h>

#include <boost/json.hpp>
#include <map>
#include <tuple>

#include "agent/addresses.h"
#include "agent/setting_changes.h"
#include "coordination/cluster/peer_table.h"
#include "core/state/features.h"
#include "domain/config/safe_defaults.h"
#include "domain/model/jobs/job_defaults.h"
#include "domain/model/jobs/job_json.h"
#include "extensions/executor/config_text.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/access/access_changes.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_store.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/migrate/default_changes.h"

namespace dkron::cli {
namespace {

using migrate::DefaultChange;
using migrate::Effect;

// The names of what each change affects, by the change and their kind.
using UpgradeReport = std::map<std::pair<DefaultChange, std::string>, std::vector<std::string>>;

constexpr std::size_t kUpgradeNamesShown = 20;

// What depends on clients, which the cluster does not know.
constexpr std::pair<const char*, const char*> kClientChanges[] = {
    {"a new job without tags runs on one node", "send nodes: all, or the tag role: dkron"},
    {"a pipe in a new job fails if any part does", "send pipefail: false"},
    {"a job with a cut command or a misspelled setting is refused, as is any unknown key in a file",
     "run `dkron job validate` on your files"},
    {"a new @at job in the past runs at once within its window, and is otherwise refused",
     "send a later time"},
    {"POST /v1/restore has an error status if a job was not stored", "handle 422 and 503"},
    {"a prune is refused for a job that owes work, and only --set puts a new job into a set",
     "dismiss what you give up"},
    {"a destination with a placeholder such as ${KEY} is refused", "fill it in"},
    {"a token needs a policy", "add --policy default"},
    {"0 slots no longer remove the limit of a pool", "write unlimited"},
    {"a script of a step always gets DKRON_SCHEDULED_AT", "do not rely on an empty value"},
    {"commands fail on a redirect or a sign-in page", "use the final address"},
    {"a restore as a new cluster starts paused", "run `dkron scheduler resume`"}};

std::vector<std::string> texts_in(const json::object& object, std::string_view field) {
  std::vector<std::string> texts;
  for (const json::value& one : array_in(object, field)) {
    if (one.is_string()) texts.emplace_back(one.get_string());
  }
  return texts;
}

// Empty without access control.
Result<json::array> list_for_upgrade(const ApiClient& client, const std::string& path) {
  DK_ASSIGN(const auto response, client.ask("GET", path));
  if (response.status == 409) return json::array();
  DK_ASSIGN(const auto all, client.get_list(path));
  DK_ASSIGN(json::value list, parse(all.body));
  if (!list.is_array() || !std::ranges::all_of(list.get_array(), &json::value::is_object))
    return fail(ErrorCode::Corrupt, "the server's response is not a list of objects");
  return std::move(list.get_array());
}

Result<void> add_access_changes(const ApiClient& client, std::span<const model::Job> jobs,
                                UpgradeReport* report) {
  DK_ASSIGN(const auto listed_policies, list_for_upgrade(client, "/v1/acl/policies"));
  DK_ASSIGN(const auto listed_tokens, list_for_upgrade(client, "/v1/acl/tokens"));
  std::vector<ListedPolicy> policies;
  for (const json::value& value : listed_policies) {
    const json::object& one = value.get_object();
    policies.push_back({text_of(one, "Name"), text_of(one, "Rules"), is_true(one, "Builtin")});
  }
  std::vector<auth::Token> tokens;
  for (const json::value& value : listed_tokens) {
    const json::object& one = value.get_object();
    if (is_true(one, "expired")) continue;
    tokens.push_back({.accessor = text_of(one, "accessor"),
                      .name = text_of(one, "name"),
                      .is_management = text_of(one, "type") == "management",
                      .policies = texts_in(one, "policies"),
                      .is_session = is_true(one, "session")});
  }
  for (const AccessChange& one :
       find_access_changes(policies, tokens, jobs, executors_for_checks()))
    (*report)[{{Effect::Changes, one.change, one.step}, one.kind}].push_back(one.name);
  return {};
}

// The members that can run a job now, and after they have restarted with the checked files.
struct UpgradeMember {
  std::string name;
  std::string address;
  json::object tags;
  std::optional<std::vector<std::string>> next_executors;

  bool runs_now(const model::Job& job) const {
    const std::string allowed = text_of(tags, cluster::kExecutorsTag);
    return (allowed.empty() || ("," + allowed + ",").contains("," + job.executor + ",")) &&
           std::ranges::all_of(job.tags.value_or(model::StringMap()), [this](const auto& tag) {
             const auto filter = model::parse_tag_filter(tag.second);
             return filter && filter->value == text_of(tags, tag.first);
           });
  }
  bool will_refuse(const model::Job& job) const {
    return next_executors && !std::ranges::contains(*next_executors, job.executor);
  }
};

Result<std::vector<UpgradeMember>> list_upgrade_members(const ApiClient& client) {
  DK_ASSIGN(const auto listed, list_for_upgrade(client, "/v1/members"));
  std::vector<UpgradeMember> members;
  for (const json::value& value : listed) {
    const json::object& one = value.get_object();
    const json::value* tags = one.if_contains("Tags");
    if (text_of(one, "statusText") != "alive" || tags == nullptr || !tags->is_object()) continue;
    members.push_back({text_of(one, "Name"), text_of(one, "Addr"), tags->get_object(), {}});
  }
  return members;
}

// What the settings of the nodes mean for a job.
std::vector<DefaultChange> find_changes_by_nodes(const model::Job& job,
                                                 std::span<const UpgradeMember> members) {
  std::vector<DefaultChange> changes;
  std::vector<std::string> refusing;
  bool has_other_node = false;
  for (const UpgradeMember& member : members) {
    if (!member.runs_now(job)) continue;
    if (member.will_refuse(job)) refusing.push_back(member.name);
    has_other_node |= !member.will_refuse(job);
  }
  if (!refusing.empty()) {
    changes.push_back({has_other_node ? Effect::Changes : Effect::Fails,
                       fmt::format("it no longer runs on {}{}", joined(refusing),
                                   has_other_node ? "" : ", and no other node can run it"),
                       "add " + job.executor + " to executors-allow there, or add an agent"});
  }
  if (job.executor != "shell" || !job.executor_config) return changes;
  static const auto kWithheld = config::own_variables(config::Config());
  for (const std::string& pattern : kWithheld) {
    const std::string name = pattern.substr(0, pattern.find('*'));
    if (!executor::find_value(*job.executor_config, "command").contains(name)) continue;
    changes.push_back({Effect::MayChange, "it no longer inherits " + pattern + " from its node",
                       "name it in shell-env-pass, or give the job a secret"});
  }
  return changes;
}

// Without its file, a node is still known to be open if the API answers a stranger.
void add_open_nodes(const ApiClient& client, std::span<const UpgradeMember> members,
                    UpgradeReport* report) {
  if (client.base_url().contains('@')) return;
  const ApiClient stranger(client.base_url(), {client.trusted_file(), "", ""});
  if (!stranger.call("GET", "/v1/jobs?_start=0&_end=1")) return;
  for (const UpgradeMember& member : members) {
    if (agent::is_loopback_host(member.address) || !member.tags.contains("dkron_cv")) continue;
    (*report)[{{Effect::Fails, "it is on the network without authentication, so it will not start",
                "secure the cluster, or set allow-insecure-cluster; then check again with a file "
                "that has the node's settings"},
               "node"}]
        .push_back(member.name);
  }
}

Result<void> add_stored_changes(const ApiClient& client, std::span<const UpgradeMember> members,
                                UpgradeReport* report) {
  const Instant now = system_clock().wall();
  const TimeZone zone = JobStore(client, now).guess_server_zone();
  DK_ASSIGN(const auto listed, list_for_upgrade(client, "/v1/jobs?_start=0"));
  std::vector<model::Job> jobs;
  for (const json::value& value : listed) {
    DK_ASSIGN(model::Job job, model::parse_job(json::serialize(value), true));
    job.dependent_jobs = texts_in(value.get_object(), "dependent_jobs");
    job.disabled_reason = text_of(value.get_object(), "disabled_reason");
    std::vector<DefaultChange> changes = migrate::find_default_changes(job, zone, now);
    changes.append_range(migrate::find_drop_changes(job, executors_for_checks()));
    changes.append_range(find_changes_by_nodes(job, members));
    if (value.get_object().contains("ignored_http_status") && model::accepts_any_http_status(job)) {
      changes.push_back({Effect::Fails,
                         "its last run got a status of 400 or above, which will fail",
                         "repair the endpoint, or add that status to expectCode"});
    }
    for (DefaultChange& change : changes) (*report)[{std::move(change), "job"}].push_back(job.name);
    jobs.push_back(std::move(job));
  }
  return add_access_changes(client, jobs, report);
}

void add_node_changes(const std::string& file, std::span<UpgradeMember> members,
                      UpgradeReport* report) {
  config::Sources sources;
  sources.flags.given["config"] = {file};
  std::error_code ignored;
  sources.working_directory = std::filesystem::current_path(ignored);
  const auto changes = agent::find_setting_changes(sources);
  if (!changes) {
    return (*report)[{{Effect::Fails, changes.error().message, "correct the file"}, "node"}]
        .push_back(file);
  }
  for (UpgradeMember& member : members) {
    if (member.name == changes->node_name) member.next_executors = changes->allowed_executors;
  }
  for (const config::SettingChange& one : changes->settings) {
    (*report)[{{one.prevents_start ? Effect::Fails : Effect::Changes,
                one.setting + ": " + one.change, one.step},
               "node"}]
        .push_back(file);
  }
}

Result<UpgradeReport> make_upgrade_report(const Flags& flags) {
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto versions, object_from(client.call("GET", "/v1/cluster/version")));
  const json::value* number = versions.if_contains("cluster_version");
  const std::int64_t version = number != nullptr && number->is_int64() ? number->get_int64() : 0;
  UpgradeReport report;
  if (std::cmp_less(version, state::kOldestLiveVersion)) {
    report[{{Effect::Fails, "a rolling upgrade needs cluster version 11",
             "upgrade to 1.3.0 first, or stop all nodes and upgrade them together"},
            "cluster"}];
  }
  DK_ASSIGN(auto members, list_upgrade_members(client));
  for (const std::string& file : flags.positional) add_node_changes(file, members, &report);
  if (std::cmp_less(version, state::kSafeDefaultsVersion)) {
    if (flags.positional.empty()) add_open_nodes(client, members, &report);
    DK_TRY(add_stored_changes(client, members, &report));
    for (const auto& [change, step] : kClientChanges)
      report[{{Effect::MayChange, change, step}, "clients"}];
  }
  report[{{Effect::MayChange,
           flags.positional.empty() ? "no configuration file was checked"
                                    : "flags, variables and the kind of service were not checked",
           "run `dkron agent --check-config` with the new program, as each node is started"},
          "nodes"}];
  return report;
}

std::pair<std::string_view, std::string_view> code_and_title(Effect effect) {
  if (effect == Effect::Fails) return {"fails", "Will fail"};
  if (effect == Effect::Written) return {"written", "Will be stored, and behave as before"};
  if (effect == Effect::MayChange) return {"may_change", "May change, but cannot be checked"};
  return {"changes", "Will change"};
}

Result<Reply> check_upgrade(const Flags& flags) {
  DK_ASSIGN(const UpgradeReport report, make_upgrade_report(flags));
  json::array entries;
  std::string text;
  std::string_view section;
  for (const auto& [key, names] : report) {
    const auto& [one, kind] = key;
    const auto [code, title] = code_and_title(one.effect);
    entries.push_back({{"effect", code},
                       {"kind", kind},
                       {"names", json::value_from(names)},
                       {"change", one.change},
                       {"step", one.step}});
    if (std::exchange(section, title) != title)
      text += fmt::format("{}{}:\n", text.empty() ? "" : "\n", title);
    const std::size_t shown = std::min(names.size(), kUpgradeNamesShown);
    std::string subject = kind + (shown > 0 ? " " : "") + joined(std::span(names).first(shown));
    if (shown < names.size()) subject += fmt::format(" and {} more", names.size() - shown);
    text += fmt::format("  {}\n    {}\n    Step: {}\n", escape_control_characters(subject),
                        escape_control_characters(one.change), escape_control_characters(one.step));
  }
  const bool fails = report.begin()->first.first.effect == Effect::Fails;
  text += fails ? "\nDo not upgrade yet: take the steps under \"Will fail\"."
          : flags.positional.empty()
              ? "\nNo job will fail. The nodes were not checked; name their files."
              : "\nNo node or job that was checked will fail.";
  return Reply{.data = std::move(entries), .text = std::move(text), .status = fails ? 1 : 0};
}

}  // namespace

Command upgrade_command() {
  return {.name = "upgrade",
          .summary = "Prepare an upgrade of a cluster",
          .description = "",
          .operands = {},
          .options = {},
          .run = nullptr,
          .commands =
              {{.name = "check",
                .summary = "Show what an upgrade to this release will change",
                .description =
                    "Run it with the new program against a cluster of the previous release, as\n"
                    "an administrator. Each FILE is the configuration file of a node. It lists\n"
                    "the jobs, policies, tokens and settings whose behavior will change, and\n"
                    "changes nothing. The exit status is 1 if a node would not start or a job\n"
                    "would begin to fail, and 2 on an error. JSON has all names.",
                .operands = {"[FILE...]"},
                .options = kPlainOptions,
                .run = check_upgrade,
                .error_status = 2}},
          .is_ours = true};
}

}  // namespace dkron::cli
