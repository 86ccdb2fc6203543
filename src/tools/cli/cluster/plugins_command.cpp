// `dkron plugins`: the plugins of a server, over the REST API.
#include <array>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/names.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

std::string plugin_state_cell(const json::object& plugin, std::string_view field) {
  const std::string state = text_of(plugin, field);
  return state == "overridden" ? "overridden by built-in" : state;
}

constexpr Column kPluginColumns[] = {
    {"NAME", "name"},         {"KIND", "kind"}, {"STATE", "state", plugin_state_cell},
    {"FAILURES", "failures"}, {"PATH", "path"}, {"LAST ERROR", "last_error"}};
constexpr Table kPluginTable{"Plugin", kPluginColumns, "name"};

Result<Reply> list_plugins(const Flags& flags) {
  return fetch_list(flags, "/v1/plugins");
}

}  // namespace

Command plugins_command() {
  Command group;
  group.name = "plugins";
  group.summary = "Show executor and processor plugins";
  group.is_ours = true;
  group.commands = {
      get_entry_command(NameKind::Plugin, "Show a plugin"),
      {"list", "List the plugins of a server",
       "Lists the plugin files that the server found when it started, and their state.\n"
       "A plugin is idle until a job uses it.",
       "", kPlainOptions, list_plugins, list_of(kPluginTable)},
  };
  return group;
}

}  // namespace dkron::cli
