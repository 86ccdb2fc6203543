// `dkron demo`: a temporary cluster, and the prompt that controls it.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "lib/base/text/lists.h"
#include "lib/base/text/manual.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/demo/demo_cluster.h"
#include "tools/cli/demo/line_editor.h"
#include "tools/cli/table.h"
#include "tools/jobfile/convert/conversion.h"

namespace dkron::cli {
namespace {

constexpr std::array kDemoOptions{
    Option{"address", Type::String, "127.0.0.1", "Loopback address on which the nodes listen"},
    Option{"port", Type::Uint16, "",
           "First of 12 consecutive ports, which is the HTTP port of server1.\n"
           "By default, the demo looks for free ports from 18080 on"},
    Option{"empty", Type::Bool, "", "Start without the example jobs"},
    Option{"no-prompt", Type::Bool, "", "Read no input, and run until interrupted"}};

struct DemoAction {
  std::string_view name;
  Result<void> (DemoCluster::*run)(DemoNode&);
  std::string_view help;
};

constexpr std::array kDemoActions{
    DemoAction{"stop", &DemoCluster::stop, "Shut down gracefully, and keep the data"},
    DemoAction{"kill", &DemoCluster::kill, "Crash, and keep the data and the running jobs"},
    DemoAction{"freeze", &DemoCluster::freeze, "Stop responding, like a machine that hangs"},
    DemoAction{"thaw", &DemoCluster::thaw, "Continue after a freeze"},
    DemoAction{"destroy", &DemoCluster::destroy, "Crash, and lose the data and the running jobs"},
    DemoAction{"start", &DemoCluster::start, "Start again; a destroyed node starts empty"},
    DemoAction{"restart", &DemoCluster::restart, "Stop if necessary, and start"}};

// These act on this machine's own installation, whatever the address of the API is.
constexpr std::string_view kMachineCommands[] = {"agent", "demo", "init", "join", "stop-jobs"};

void print_demo_help(const DemoCluster& cluster) {
  std::vector<std::vector<std::string>> rows{
      {"dkron ...", "Use the demo cluster, as in `dkron job list`"},
      {"nodes", "List the nodes, with their addresses and logs"}};
  for (const DemoAction& action : kDemoActions)
    rows.push_back({fmt::format("{} NODE...", action.name), std::string(action.help)});
  rows.push_back({"quit", "Stop the nodes and delete everything (also Ctrl-D)"});
  print(format_table({"COMMAND", "EFFECT"}, rows));
  print_line("\nNODE is a name, or `leader`. Any other line runs in a new shell, in " +
             cluster.work_directory().string());
}

void print_demo_nodes(DemoCluster& cluster) {
  const std::string leader = cluster.find_leader();
  std::vector<std::vector<std::string>> rows;
  for (const DemoNode& node : cluster.nodes()) {
    rows.push_back({node.name, node.state() + (node.name == leader ? " (leader)" : ""),
                    node.is_server ? cluster.url_of(node) + "/ui/" : "-",
                    cluster.log_of(node).lexically_relative(cluster.work_directory())});
  }
  print(format_table({"NODE", "STATE", "WEB UI", "LOG"}, rows));
}

Result<void> run_demo_action(DemoCluster& cluster, const DemoAction& action,
                             std::span<const std::string> names) {
  const std::string choices = joined(cluster.nodes(), ", ", &DemoNode::name) + " or leader";
  if (names.empty()) return invalid(fmt::format("{} needs a node: {}", action.name, choices));
  std::vector<DemoNode*> nodes;
  for (const std::string& word : names) {
    const std::string name = word == "leader" ? cluster.find_leader() : word;
    if (name.empty()) return invalid("there is no leader at the moment");
    const auto node = std::ranges::find(cluster.nodes(), name, &DemoNode::name);
    if (node == cluster.nodes().end())
      return invalid(fmt::format("there is no node {}; use {}", name, choices));
    if (!std::ranges::contains(nodes, &*node)) nodes.push_back(&*node);
  }
  for (DemoNode* node : nodes) {
    if (const auto done = (cluster.*action.run)(*node); !done)
      return invalid(fmt::format("cannot {}: {}", action.name, done.error().message));
    print_line(node->name + " is " + node->state());
  }
  return {};
}

Result<void> run_demo_shell(DemoCluster& cluster, const std::string& line,
                            const std::vector<std::string>& words) {
  if (words[0] == "sudo" && std::ranges::contains(words, "dkron"))
    return invalid("with sudo, dkron would use this machine's own node; the demo needs no root");
  if ((words[0] == "cd" || words[0] == "export") && line.find_first_of(";&") == line.npos)
    return invalid("each line runs in a new shell, so write `" + line + " && COMMAND`");
  // On a terminal, Ctrl-C ends the command and not the demo.
  struct sigaction before{};
  ::sigaction(SIGINT, nullptr, &before);
  if (::isatty(STDIN_FILENO) != 0) ::signal(SIGINT, SIG_IGN);
  const auto status = cluster.run_shell(line);
  ::sigaction(SIGINT, &before, nullptr);
  constexpr int kNotFoundStatus = 127;
  if (status == kNotFoundStatus) print_line("Type `help` for the commands of the demo.");
  return status.transform([](int) {});
}

// Returns false when the user quits.
Result<bool> run_demo_line(DemoCluster& cluster, std::string line) {
  // A line that is copied from the manual may include the prompt.
  if (line.starts_with("demo> ") || line.starts_with("$ ")) line.erase(0, line.find(' ') + 1);
  const std::vector<std::string> words = split_trimmed(line, ' ');
  if (words.empty()) return true;
  if (words[0] == "quit" || words[0] == "exit") return false;
  const auto action = std::ranges::find(kDemoActions, words[0], &DemoAction::name);
  if (action != kDemoActions.end()) {
    DK_TRY(run_demo_action(cluster, *action, std::span(words).subspan(1)));
  } else if (words[0] == "help" || words[0] == "?") {
    print_demo_help(cluster);
  } else if (words[0] == "nodes") {
    if (words.size() > 1) return invalid("nodes takes no arguments");
    print_demo_nodes(cluster);
  } else {
    DK_TRY(run_demo_shell(cluster, line, words));
  }
  return true;
}

void run_demo_prompt(DemoCluster& cluster) {
  print_line("Try `dkron job list` or `stop leader`. Type `help` for more, and `quit` to finish.");
  LineEditor editor;
  for (bool was_interrupted = false;;) {
    const auto continues = editor.read("demo> ").and_then([&cluster](const auto& line) {
      return line ? run_demo_line(cluster, *line) : Result<bool>(false);
    });
    const bool is_interrupted = !continues && continues.error().code == ErrorCode::Canceled;
    if (!continues.value_or(true) || (is_interrupted && was_interrupted)) return;
    was_interrupted = is_interrupted;
    if (is_interrupted) {
      print_line("Press Ctrl-C again to end the demo.");
    } else if (!continues) {
      std::fflush(stdout);
      std::fprintf(stderr, "Error: %s\n",
                   escape_control_characters_in_lines(continues.error().message).c_str());
    }
  }
}

Result<Reply> run_demo(const Flags& flags) {
  std::optional<int> port;
  if (flags.has("port")) port = static_cast<int>(config::read_int(flags.get("port", kDemoOptions)));
  DK_ASSIGN(DemoPorts ports, DemoPorts::reserve(flags.get("address", kDemoOptions), port));
  DK_ASSIGN(const auto directory, DemoDirectory::make());
  print_line("Starting three servers and an agent. Everything is deleted when the demo ends.");
  DemoCluster cluster(*directory, std::move(ports));
  DK_TRY(cluster.bootstrap());
  if (!flags.is_on("empty")) DK_TRY(cluster.load_examples());
  const std::string url = cluster.ui_url();
  print(
      fmt::format("\nWeb UI:           {}/ui/\nTutorial:         {}\nDirectory:        {}\n"
                  "Other terminals:  export DKRON_CONFIG={}\n"
                  "                  export DKRON_API_ADDR={}\n\n",
                  url, manual_url(url, "docs/tutorial.md"), cluster.work_directory().string(),
                  jobfile::shell_quote(cluster.client_file().string()), cluster.api_addresses()));
  if (flags.is_on("no-prompt")) {
    print_line("Press Ctrl-C to end the demo.");
    std::fflush(stdout);
    for (;;) ::pause();
  }
  run_demo_prompt(cluster);
  print_line("Stopping the nodes and deleting their data.");
  return Reply{};
}

}  // namespace

void restrict_at_demo_prompt(Command* root) {
  if (std::getenv(DemoCluster::kPromptVariable) == nullptr) return;
  for (Command& command : root->commands) {
    if (!std::ranges::contains(kMachineCommands, command.name)) continue;
    command.operands.if_missing.clear();
    command.takes = Command::Arguments::Any;
    command.run = [name = command.name](const Flags&) -> Result<Reply> {
      return invalid("`dkron " + name + "` acts on this machine, so run it outside the demo");
    };
  }
}

Command demo_command() {
  Command command;
  command.name = "demo";
  command.summary = "Try dkron on a temporary cluster";
  command.description =
      "Starts three servers and an agent with example jobs, on loopback and in a temporary\n"
      "directory. At its prompt you can run dkron commands, and stop, freeze, destroy and\n"
      "restart nodes. It ignores this machine's dkron settings, and leaves nothing behind.\n"
      "It has no authentication, so other users of this machine can run jobs as you.";
  command.options = kDemoOptions;
  command.run = run_demo;
  command.output = no_data_because("it is an interactive prompt");
  command.is_ours = true;
  command.reads_config = false;
  return command;
}

}  // namespace dkron::cli
