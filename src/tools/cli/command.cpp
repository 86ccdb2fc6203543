#include "tools/cli/command.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>

#include "domain/config/mistakes.h"
#include "lib/base/text/boolean.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/conventions/context_flag.h"
#include "tools/cli/conventions/misspellings.h"
#include "tools/cli/conventions/operands.h"
#include "tools/cli/conventions/run_operands.h"
#include "tools/cli/conventions/spellings.h"
#include "tools/cli/conventions/watch.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/help/manual_links.h"
#include "tools/cli/output/printing.h"
#include "tools/cli/usage.h"

namespace dkron::cli {
namespace {

void print_to(std::FILE* stream, const std::string& text) {
  std::fwrite(text.data(), 1, text.size(), stream);
}

std::string hint(const Found& found) {
  return "Run '" + found.path + " --help' for usage.\n";
}

// The usage text is long, so only the commands of Dkron 4 print it.
int report_flag_error(const Found& found, const Error& error) {
  constexpr std::string_view kUnknown = "unknown flag: --";
  std::string message = escape_control_characters_in_lines(error.message);
  if (found.is_ours && message.starts_with(kUnknown)) {
    std::vector<std::string> names;
    for (const config::Option& option : found.options()) names.emplace_back(option.name);
    message = with_suggestion(message, nearest_names(message.substr(kUnknown.size()), names, "--"));
  }
  print_to(stderr, "Error: " + message + "\n" + (found.is_ours ? hint(found) : usage_text(found)));
  return found.command->error_status;
}

int report(const Found& found, const config::Flags& flags, const Error& error) {
  if (error.message.empty()) return found.command->error_status;
  std::string text = "Error: " + error.message + "\n";
  if (error.code == ErrorCode::InvalidArgument) {
    text += hint(found);
  } else if (::isatty(STDERR_FILENO) == 1) {
    // A script may take the last line for the error.
    text += "Manual: " + error_link(found, flags, error) + "\n";
  }
  print_to(stderr, escape_control_characters_in_lines(text));
  return found.command->error_status;
}

int report_unknown(const Found& group, const std::string& word) {
  print_to(stderr, "Error: unknown command " + go::quote(word) + " for " + go::quote(group.path) +
                       "\n" + suggestions(*group.command, word) + hint(group));
  return 1;
}

// Accepts "-n x", "-n=x" and "-nx". A TIME argument such as -2h becomes now-2h, which is no flag.
void expand_short_flags(const Found& found, std::vector<std::string>* arguments) {
  const Command& command = *found.command;
  const std::vector<config::Option> options = found.options();
  const auto short_flags = short_flags_of(found);
  if (short_flags.empty()) return;
  for (std::size_t i = 0; i < arguments->size() && (*arguments)[i] != "--"; ++i) {
    std::string& word = (*arguments)[i];
    if (word.size() > 1 && word[0] == '-' && word[1] >= '0' && word[1] <= '9' &&
        command.operands.usage.find("TIME") != std::string::npos)
      word.insert(0, "now");
    if (const auto flag = short_flags.find(word.substr(0, 2)); flag != short_flags.end()) {
      if (word.size() > 2 && word[2] != '=') word.insert(2, "=");
      word.replace(0, 2, flag->second);
    }
    const bool is_boolean = std::ranges::any_of(options, [&word](const config::Option& option) {
      return option.type == config::Type::Bool && word == std::string("--").append(option.name);
    });
    if (word.starts_with("--") && word.find('=') == std::string::npos && !is_boolean) ++i;
  }
}

// In `--flag false`, the word is an argument. Reading it as the value would change the meaning of
// `job run --wait no`, and would turn an installed server into an agent at its next upgrade.
void warn_of_detached_booleans(const Found& found, std::vector<std::string> arguments) {
  if (found.command->takes == Command::Arguments::Raw) return;
  expand_short_flags(found, &arguments);
  const std::vector<config::Option> options = found.options();
  for (std::size_t i = 0; i + 1 < arguments.size() && arguments[i] != "--"; ++i) {
    const std::string& word = arguments[i];
    const auto option = std::ranges::find_if(options, [&word](const config::Option& one) {
      return word.starts_with("--") && word.substr(2) == one.name;
    });
    if (option == options.end()) continue;
    if (option->type != config::Type::Bool) {
      ++i;
    } else if (!parse_boolean(arguments[i + 1]).value_or(true)) {
      print_to(stderr, fmt::format("warning: {0} is on, because \"{1}\" after a space is not its "
                                   "value. To turn it off, write {0}={1}\n",
                                   word, arguments[i + 1]));
    }
  }
}

Result<void> check_flag_rules(const Found& found, const config::Flags& flags) {
  for (const FlagRule& rule : found.command->rules) {
    const bool is_required = rule.kind == FlagRule::Kind::Requires;
    if (!found.is_set(flags, rule.flag) || found.is_set(flags, rule.other) == is_required) continue;
    return usage_error("--" + rule.flag +
                       (is_required ? " requires --" : " cannot be used with --") + rule.other);
  }
  return {};
}

// For other flags the last value wins, as it does in Dkron 4.
Result<void> check_targets(const Found& found, const config::Flags& flags) {
  for (const auto& [name, values] : flags.given) {
    const bool is_address_list = name == "api-addr";
    if (!is_address_list && name != "context" &&
        std::ranges::count(found.command->target_flags, name) == 0)
      continue;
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
  return selected_api_address(*flags).transform([flags](const std::string& address) {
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

// A list such as `dkron runs` has no subcommands, but accepts `ls` unless a job has that name.
void drop_list_word(const Found& found, config::Flags* flags) {
  if (!is_view(found) || found.words() != found.command->name || flags->positional.empty()) return;
  const std::string& word = flags->positional.front();
  if (word != "ls" && word != "list") return;
  const auto operand = find_name_operand(found, argument_word(*found.command, 0));
  if (operand && name_exists(found, *flags, operand->kind, word).value_or(true)) return;
  flags->positional.erase(flags->positional.begin());
}

// Checks the command line, and rewrites it into the form that the command reads.
Result<void> prepare_flags(const Found& found, config::Flags* flags) {
  DK_TRY(apply_context_flag(found, *flags));
  drop_list_word(found, flags);
  DK_TRY(check_extra_operands(found, *flags));
  DK_TRY(rename_range_flags(found, flags));
  sign_time_offsets(found, flags);
  DK_TRY(expand_run_operands(found, flags));
  if (found.command->takes_api_variable) DK_TRY(add_api_variable(*found.command, flags));
  DK_TRY(check_flag_rules(found, *flags));
  DK_TRY(check_targets(found, *flags));
  DK_TRY(check_required_operands(found, *flags));
  return check_format(*found.command, *flags);
}

Result<int> run_prepared(const Found& found, const config::Flags& flags) {
  DK_TRY(check_filter_names(found, flags));
  if (is_view(found) && flags.is_on(kWatchOption.name)) return watch_command(found, flags);
  return run_and_print(*found.command, flags);
}

int run_command(const Found& found, std::vector<std::string> arguments) {
  warn_of_detached_booleans(found, arguments);
  auto flags = read_flags(found, std::move(arguments));
  if (!flags) return report_flag_error(found, flags.error());
  if (flags->wants_help || !found.command->run) {
    print_to(stdout, help_text(found, *flags));
    return 0;
  }
  if (const auto prepared = prepare_flags(found, &*flags); !prepared)
    return report(found, *flags, prepared.error());
  // Refusing it would break wrappers that pass --config to every command.
  if (flags->has("config") && !found.command->reads_config)
    print_to(stderr, "warning: ignoring --config: `" + found.path + "` reads no settings\n");
  warn_of_missing_units(found, *flags);
  const auto status = run_prepared(found, *flags);
  return status ? *status : report(found, *flags, suggest_names(found, *flags, status.error()));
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
  add_conventional_flags(&found);
  return found;
}

}  // namespace

std::unexpected<Error> usage_error(std::string message) {
  return fail(ErrorCode::InvalidArgument, std::move(message));
}

std::map<std::string, std::string> short_flags_of(const Found& found) {
  std::map<std::string, std::string> flags = found.command->short_flags;
  if (found.has_option("format")) flags.emplace("-o", "--format");
  if (found.has_option("watch")) flags.emplace("-w", "--watch");
  return flags;
}

Result<config::Flags> read_flags(const Found& found, std::vector<std::string> arguments) {
  if (found.command->takes == Command::Arguments::Raw) {
    config::Flags flags;
    flags.positional = std::move(arguments);
    return flags;
  }
  expand_short_flags(found, &arguments);
  auto flags = config::parse_flags(arguments, found.options());
  if (!flags || flags->wants_help || flags->positional.empty()) return flags;
  if (found.command->takes == Command::Arguments::None) {
    return usage_error("unknown command " + go::quote(flags->positional.front()) + " for " +
                       go::quote(found.path));
  }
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
  std::vector<config::Option> all = own_options();
  all.insert(all.end(), inherited.begin(), inherited.end());
  return all;
}

std::vector<config::Option> Found::own_options() const {
  std::vector<config::Option> own(command->options.begin(), command->options.end());
  own.insert(own.end(), command->shared.begin(), command->shared.end());
  own.insert(own.end(), added.begin(), added.end());
  return own;
}

bool Found::has_option(std::string_view name) const {
  return find_option(options(), name) != nullptr;
}

bool Found::is_set(const config::Flags& flags, std::string_view name) const {
  const std::vector<config::Option> all = options();
  const config::Option* option = find_option(all, name);
  if (option == nullptr || !flags.has(name)) return false;
  return option->type != config::Type::Bool || flags.is_on(name);
}

std::string_view Found::words() const {
  const std::size_t space = path.find(' ');
  return space == path.npos ? std::string_view() : std::string_view(path).substr(space + 1);
}

bool Found::is_within(std::string_view scope) const {
  return scope.empty() || words() == scope || words().starts_with(std::string(scope) + " ");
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
    const std::string& name = (*words)[at];
    const auto sub = std::ranges::find_if(commands, [&](const Command& one) {
      return one.name == name ||
             std::ranges::count(aliases_of(found.path + " " + one.name), name) > 0;
    });
    if (sub == commands.end()) break;
    words->erase(words->begin() + static_cast<std::ptrdiff_t>(at));
    found = enter(found, *sub);
  }
  return found;
}

int dispatch(const Command& root, std::vector<std::string> arguments) {
  const Found found = find_command(root, &arguments);
  if (found.command->commands.empty()) return run_command(found, std::move(arguments));
  const auto& commands = found.command->commands;
  const auto fallback = std::ranges::find(commands, found.command->default_command, &Command::name);
  const auto is_help = [](const std::string& word) { return word == "--help" || word == "-h"; };
  if (fallback != commands.end() && std::ranges::none_of(arguments, is_help))
    return run_command(enter(found, *fallback), std::move(arguments));
  const std::size_t unknown = find_word(arguments, found.options());
  if (unknown < arguments.size()) return report_unknown(found, arguments[unknown]);
  return run_command(found, std::move(arguments));
}

}  // namespace dkron::cli
