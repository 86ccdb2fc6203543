// `dkron plugins`: the plugins of a server, over the REST API.
#include <array>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/names.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kPluginsOptions{kApiAddr, kFormat};

std::string plugin_table(const json::array& plugins) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : plugins) {
    if (!value.is_object()) continue;
    const json::object& plugin = value.get_object();
    const std::string state = text_of(plugin, "state");
    rows.push_back({text_of(plugin, "name"), text_of(plugin, "kind"),
                    state == "overridden" ? "overridden by built-in" : state,
                    text_of(plugin, "failures"), text_of(plugin, "path"),
                    text_of(plugin, "last_error")});
  }
  return format_table({"NAME", "KIND", "STATE", "FAILURES", "PATH", "LAST ERROR"}, rows);
}

Result<int> list_plugins(const Flags& flags) {
  return print_list(flags, kPluginsOptions, "/v1/plugins", plugin_table);
}

}  // namespace

Command plugins_command() {
  Command group;
  group.name = "plugins";
  group.summary = "Show executor and processor plugins";
  group.is_ours = true;
  group.commands = {
      get_entry_command(NameKind::Plugin, "Show a plugin"),
      {"list",
       "List the plugins of a server",
       "Lists the plugin files that the server found when it started, and their state.\n"
       "A plugin is idle until a job uses it.",
       "",
       kPluginsOptions,
       list_plugins,
       {}},
  };
  return group;
}

}  // namespace dkron::cli
