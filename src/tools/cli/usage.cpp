#include "tools/cli/usage.h"

#include <algorithm>
#include <cctype>

#include "lib/base/text/edit_distance.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kNameColumn = 11;  // Least width of the names in a list of commands.
constexpr std::size_t kSuggestionDistance = 2;

std::string list_commands(const Command& group) {
  std::size_t width = kNameColumn;
  for (const Command& sub : group.commands) {
    if (!sub.is_hidden) width = std::max(width, sub.name.size());
  }
  std::string text;
  for (const Command& sub : group.commands) {
    if (sub.is_hidden) continue;
    text += "  " + sub.name + std::string(width - sub.name.size() + 1, ' ') + sub.summary + "\n";
  }
  return text;
}

std::vector<config::Option> own_options(const Command& command) {
  std::vector<config::Option> options(command.options.begin(), command.options.end());
  options.insert(options.end(), command.shared.begin(), command.shared.end());
  return options;
}

}  // namespace

std::string usage_line(const Found& found) {
  const Command& command = *found.command;
  if (!command.commands.empty()) return found.path + " [command]";
  return found.path + (command.arguments.empty() ? "" : " " + command.arguments) + " [flags]";
}

std::string usage_text(const Found& found) {
  const Command& command = *found.command;
  std::string text = "Usage:\n  " + usage_line(found) + "\n";
  if (!command.commands.empty()) text += "\nAvailable Commands:\n" + list_commands(command);
  text += "\nFlags:\n" + config::describe_flags(own_options(command), command.name);
  for (const auto& [letter, name] : short_flags_of(command)) {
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

std::string help_text(const Found& found) {
  const Command& command = *found.command;
  return (command.description.empty() ? command.summary : command.description) + "\n\n" +
         usage_text(found);
}

std::string suggestions(const Command& group, const std::string& word) {
  std::string text;
  for (const Command& sub : group.commands) {
    const bool is_near =
        edit_distance(sub.name, word) <= kSuggestionDistance || sub.name.starts_with(word);
    if (is_near && !sub.is_hidden) text += "\t" + sub.name + "\n";
  }
  return text.empty() ? "" : "\nDid you mean this?\n" + text + "\n";
}

}  // namespace dkron::cli
