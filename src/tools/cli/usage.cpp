#include "tools/cli/usage.h"

#include <algorithm>
#include <cctype>

#include "lib/base/text/edit_distance.h"
#include "lib/base/text/lists.h"
#include "tools/cli/conventions/spellings.h"
#include "tools/cli/help/examples.h"
#include "tools/cli/help/manual_links.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kNameColumn = 11;  // Least width of the names in a list of commands.
constexpr std::size_t kSuggestionDistance = 2;

struct HelpGroup {
  std::string_view parent;
  const char* title;
  std::string_view commands;
};

// The commands that most users need. The rest is listed under one heading for other commands.
constexpr HelpGroup kHelpGroups[] = {
    {"", "Setup", "demo init join agent context import"},
    {"", "Job", "job runs pipeline deadlines owed catch-up pool calendar secret notify simulate"},
    {"", "Cluster", "status node scheduler region"},
    {"", "Backup and Recovery", "snapshot drill recover recovery-kit"},
    {"", "Security", "login logout acl audit join-token rotate"},
    {"job", "Basic", "create list get edit delete"},
    {"job", "Run", "run cancel replay backfill enable disable hold release"},
    {"job", "Inspection", "status explain logs next history"},
    {"job", "Job File", "apply diff validate export convert rollback"}};

std::string list_commands(const Found& found) {
  std::size_t width = kNameColumn;
  std::vector<const Command*> rest;
  for (const Command& sub : found.command->commands) {
    if (sub.is_hidden) continue;
    width = std::max(width, sub.name.size());
    rest.push_back(&sub);
  }
  const auto line = [width](const Command* sub) {
    return "  " + sub->name + std::string(width - sub->name.size() + 1, ' ') + sub->summary + "\n";
  };
  std::string text;
  for (const HelpGroup& group : kHelpGroups) {
    if (group.parent != found.words()) continue;
    text.append("\n").append(group.title).append(" Commands:\n");
    for (const std::string_view name : split_at(group.commands, ' ')) {
      const auto sub = std::ranges::find(rest, name, &Command::name);
      if (sub == rest.end()) continue;
      text += line(*sub);
      rest.erase(sub);
    }
  }
  if (rest.empty()) return text;
  if (!text.empty()) std::ranges::sort(rest, {}, &Command::name);
  return text + (text.empty() ? "\nAvailable" : "\nOther") + " Commands:\n" +
         joined(rest, "", line);
}

std::string commands_and_flags(const Found& found) {
  const Command& command = *found.command;
  std::string text = list_commands(found);
  text += "\nFlags:\n" + config::describe_flags(found.own_options(), command.name);
  for (const auto& [letter, name] : short_flags_of(found)) {
    const std::size_t at = text.find(std::string("\n      ").append(name).append(" "));
    if (at != std::string::npos) text.replace(at + 3, 3, letter + ",");
  }
  if (!found.inherited.empty())
    text += "\nGlobal Flags:\n" + config::describe_flags(found.inherited, "");
  if (!command.commands.empty()) {
    text += "\nUse \"" + found.path + " [command] --help\" for more information about a command.\n";
  }
  return text;
}

}  // namespace

std::string usage_line(const Found& found) {
  const Command& command = *found.command;
  if (!command.commands.empty()) return found.path + " [command]";
  return found.path + (command.operands.usage.empty() ? "" : " " + command.operands.usage) +
         " [flags]";
}

std::string usage_text(const Found& found) {
  return "Usage:\n  " + usage_line(found) + "\n" + commands_and_flags(found);
}

std::string help_text(const Found& found, const config::Flags& flags) {
  const Command& command = *found.command;
  std::string text = command.description.empty() ? command.summary : command.description;
  text += "\n\nUsage:\n  " + usage_line(found) + "\n";
  if (const auto aliases = aliases_of(found.path); !aliases.empty())
    text += "\nAliases:\n  " + command.name + ", " + joined(aliases) + "\n";
  if (const std::string examples = examples_text(found, "  "); !examples.empty())
    text += "\nExamples:\n" + examples;
  return text + commands_and_flags(found) + "\nManual: " + help_link(found, flags) + "\n";
}

std::string suggestions(const Command& group, const std::string& word) {
  std::string text;
  for (const Command& sub : group.commands) {
    const bool is_near =
        edit_distance(sub.name, word) <= kSuggestionDistance || sub.name.starts_with(word);
    if (is_near && !sub.is_hidden) text += "\t" + sub.name + "\n";
    // The user may have left out the noun, as in `dkron logs`.
    for (const Command& verb : sub.commands) {
      const auto aliases = aliases_of(" " + sub.name + " " + verb.name);
      if (sub.is_ours && (verb.name == word || std::ranges::count(aliases, word) > 0))
        text.append("\t").append(sub.name).append(" ").append(word).append("\n");
    }
  }
  return text.empty() ? "" : "\nDid you mean this?\n" + text + "\n";
}

}  // namespace dkron::cli
