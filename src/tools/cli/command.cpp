#include "tools/cli/command.h"

#include <algorithm>
#include <cstdio>

#include "domain/config/mistakes.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/credentials.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/usage.h"

namespace dkron::cli {
namespace {

void print_to(std::FILE* stream, const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stream);
}

std::string hint(const Found& found) {
  return "Run '" + found.path + " --help' for usage.\n";
}

// The usage text is long: it would push a message about a value out of sight.
int report(const Found& found, const Error& error, bool is_about_flags) {
  if (error.message.empty()) return found.command->error_status;
  const bool is_usage_error = is_about_flags || error.code == ErrorCode::InvalidArgument;
  print_to(stderr, "Error: " + escape_control_characters_in_lines(error.message) + "\n" +
                       (is_about_flags && !found.is_ours ? usage_text(found)
                        : is_usage_error                 ? hint(found)
                                                         : ""));
  return found.command->error_status;
}

int report_unknown(const Found& group, const std::string& word) {
  print_to(stderr, "Error: unknown command " + go::quote(word) + " for " + go::quote(group.path) +
                       "\n" + suggestions(*group.command, word) + hint(group));
  return 1;
}

// Accepts "-n x", "-n=x" and "-nx". A TIME argument such as -2h becomes now-2h, which is no flag.
void expand_short_flags(const Command& command, std::span<const config::Option> options,
                        std::vector<std::string>* arguments) {
  const auto short_flags = short_flags_of(command);
  if (short_flags.empty()) return;
  for (std::size_t i = 0; i < arguments->size() && (*arguments)[i] != "--"; ++i) {
    std::string& word = (*arguments)[i];
    if (word.size() > 1 && word[0] == '-' && word[1] >= '0' && word[1] <= '9' &&
        command.arguments.find("TIME") != std::string::npos)
      word.insert(0, "now");
    if (const auto found = short_flags.find(word.substr(0, 2)); found != short_flags.end()) {
      if (word.size() > 2 && word[2] != '=') word.insert(2, "=");
      word.replace(0, 2, found->second);
    }
    const bool is_boolean = std::ranges::any_of(options, [&word](const config::Option& option) {
      return option.type == config::Type::Bool && word == std::string("--").append(option.name);
    });
    if (word.starts_with("--") && word.find('=') == std::string::npos && !is_boolean) ++i;
  }
}

Result<config::Flags> read_flags(const Found& found, std::vector<std::string> arguments) {
  if (found.command->takes == Command::Arguments::Raw) {
    config::Flags flags;
    flags.positional = std::move(arguments);
    return flags;
  }
  expand_short_flags(*found.command, found.options(), &arguments);
  auto flags = config::parse_flags(arguments, found.options());
  if (!flags || flags->wants_help || flags->positional.empty()) return flags;
  if (found.command->takes == Command::Arguments::None) {
    return usage_error("unknown command " + go::quote(flags->positional.front()) + " for " +
                       go::quote(found.path));
  }
  return flags;
}

Result<void> check_argument_count(const Found& found, const config::Flags& flags) {
  const Command& command = *found.command;
  const std::string& names = command.arguments;
  if (command.takes != Command::Arguments::Declared || names.find("...") != names.npos) return {};
  const std::size_t limit =
      names.empty() ? 0 : static_cast<std::size_t>(std::ranges::count(names, ' ')) + 1;
  if (flags.positional.size() <= limit) return {};
  return usage_error("unexpected argument " + go::quote(flags.positional[limit]) + ": `" +
                     found.path + "` takes " + (names.empty() ? "no arguments" : "only " + names) +
                     (command.argument_advice.empty() ? "" : ". " + command.argument_advice));
}

Result<void> check_flag_rules(const Found& found, const config::Flags& flags) {
  const std::vector<config::Option> options = found.options();
  const auto is_set = [&](const std::string& name) {
    const auto option = std::ranges::find_if(
        options, [&name](const config::Option& candidate) { return candidate.name == name; });
    if (option == options.end() || !flags.has(name)) return false;
    return option->type != config::Type::Bool || config::read_bool(flags.get(name, options));
  };
  for (const FlagRule& rule : found.command->rules) {
    const bool is_required = rule.kind == FlagRule::Kind::Requires;
    if (!is_set(rule.flag) || is_set(rule.other) == is_required) continue;
    return usage_error("--" + rule.flag +
                       (is_required ? " requires --" : " cannot be used with --") + rule.other);
  }
  return {};
}

// For other flags the last value wins, as it does in Dkron 4.
Result<void> check_targets(const Found& found, const config::Flags& flags) {
  for (const auto& [name, values] : flags.given) {
    const bool is_address_list = name == "api-addr";
    if (!is_address_list && std::ranges::count(found.command->target_flags, name) == 0) continue;
    if (std::ranges::count(values, values.front()) != std::ssize(values)) {
      return usage_error("--" + name + " is given more than once: " +
                         (is_address_list ? "separate several addresses with commas"
                                          : "the command takes only one value"));
    }
    if (!is_address_list) continue;
    if (auto checked = check_api_addresses(split_api_addresses(values.front())); !checked)
      return checked;
  }
  return {};
}

Result<void> add_api_variable(const Command& command, config::Flags* flags) {
  const auto forbids_it = [flags](const FlagRule& rule) {
    return rule.kind == FlagRule::Kind::Excludes && rule.other == "api-addr" &&
           flags->has(rule.flag);
  };
  if (std::ranges::any_of(command.rules, forbids_it)) return {};
  return selected_api_address(*flags).map([flags](const std::string& address) {
    if (!address.empty()) flags->given.try_emplace("api-addr", std::vector{address});
  });
}

void warn_of_missing_units(const Found& found, const config::Flags& flags) {
  // A node logs these warnings itself, with those about its other sources of settings.
  if (found.command->options.data() == config::agent_options().data()) return;
  std::vector<std::string> warnings;
  for (const config::Option& option : found.options()) {
    if (option.type != config::Type::Duration || !flags.has(option.name)) continue;
    config::warn_of_missing_unit(std::string("--").append(option.name), flags.get(option.name, {}),
                                 &warnings);
  }
  for (const std::string& warning : warnings) print_to(stderr, "warning: " + warning + "\n");
}

int run_command(const Found& found, std::vector<std::string> arguments) {
  auto flags = read_flags(found, std::move(arguments));
  if (!flags) return report(found, flags.error(), true);
  if (flags->wants_help || !found.command->run) {
    print_to(stdout, help_text(found));
    return 0;
  }
  auto checked = check_argument_count(found, *flags);
  if (checked && found.command->takes_api_variable)
    checked = add_api_variable(*found.command, &*flags);
  if (checked) checked = check_flag_rules(found, *flags);
  if (checked) checked = check_targets(found, *flags);
  if (!checked) return report(found, checked.error(), false);
  // Refusing it would break wrappers that pass --config to every command.
  if (flags->has("config") && !found.command->reads_config)
    print_to(stderr, "warning: ignoring --config: `" + found.path + "` reads no settings\n");
  warn_of_missing_units(found, *flags);
  const auto status = found.command->run(*flags);
  return status ? *status : report(found, status.error(), false);
}

const config::Option* find_option(std::span<const config::Option> options, std::string_view name) {
  const auto found = std::find_if(options.begin(), options.end(),
                                  [&](const config::Option& o) { return o.name == name; });
  return found == options.end() ? nullptr : &*found;
}

Found enter(const Found& group, const Command& sub) {
  Found found{&sub, group.path + " " + sub.name, group.inherited, group.is_ours || sub.is_ours};
  found.inherited.insert(found.inherited.end(), group.command->shared.begin(),
                         group.command->shared.end());
  // What a command defines itself is shown and read as its own.
  std::erase_if(found.inherited, [&sub](const config::Option& option) {
    return find_option(sub.options, option.name) != nullptr;
  });
  const std::vector<config::Option> options = found.options();
  if (find_option(options, "api-addr") == nullptr && find_option(options, "rpc-addr") == nullptr)
    return found;
  for (const config::Option& option : kCredentialOptions) {
    if (find_option(options, option.name) == nullptr) found.inherited.push_back(option);
  }
  return found;
}

}  // namespace

tl::unexpected<Error> usage_error(std::string message) {
  return fail(ErrorCode::InvalidArgument, std::move(message));
}

std::map<std::string, std::string> short_flags_of(const Command& command) {
  std::map<std::string, std::string> flags = command.short_flags;
  if (find_option(command.options, "format") != nullptr) flags.emplace("-o", "--format");
  return flags;
}

std::vector<std::string> list_values(const config::Flags& flags, std::string_view name) {
  std::vector<std::string> items;
  const auto given = flags.given.find(name);
  if (given == flags.given.end()) return items;
  for (const std::string& text : given->second) {
    for (std::size_t start = 0; start <= text.size();) {
      const std::size_t end = std::min(text.find(',', start), text.size());
      items.emplace_back(go::trim_space(std::string_view(text).substr(start, end - start)));
      start = end + 1;
    }
  }
  return items;
}

std::vector<config::Option> Found::options() const {
  std::vector<config::Option> all(command->options.begin(), command->options.end());
  all.insert(all.end(), command->shared.begin(), command->shared.end());
  all.insert(all.end(), inherited.begin(), inherited.end());
  return all;
}

std::size_t find_word(std::span<const std::string> words, std::span<const config::Option> options) {
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "--") break;
    if (word.empty()) continue;
    if (word.front() != '-') return i;
    if (word == "-h" || word == "--help" || word.find('=') != word.npos) continue;
    const config::Option* option =
        find_option(options, std::string_view(word).substr(std::min<std::size_t>(2, word.size())));
    const bool stands_alone = option != nullptr && option->type == config::Type::Bool;
    if (!stands_alone) ++i;
  }
  return words.size();
}

Found find_command(const Command& root, std::vector<std::string>* words) {
  Found found{&root, root.name, {}, root.is_ours};
  while (!found.command->commands.empty()) {
    const std::size_t at = find_word(*words, found.options());
    if (at == words->size()) break;
    const auto& commands = found.command->commands;
    const std::string name = (*words)[at] == "ls" ? "list" : (*words)[at];
    const auto sub = std::ranges::find(commands, name, &Command::name);
    if (sub == commands.end()) break;
    words->erase(words->begin() + static_cast<std::ptrdiff_t>(at));
    found = enter(found, *sub);
  }
  return found;
}

int dispatch(const Command& root, std::vector<std::string> arguments) {
  const Found found = find_command(root, &arguments);
  if (found.command->commands.empty()) return run_command(found, std::move(arguments));
  const std::size_t unknown = find_word(arguments, found.options());
  if (unknown < arguments.size()) return report_unknown(found, arguments[unknown]);
  return run_command(found, std::move(arguments));
}

}  // namespace dkron::cli
