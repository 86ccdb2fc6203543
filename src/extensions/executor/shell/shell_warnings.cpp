// Settings of a shell job that do not do what they seem to.
#include <algorithm>
#include <cctype>
#include <map>

#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/shell_config.h"
#include "extensions/executor/shell/shell_words.h"
#include "lib/base/text/base64.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

constexpr std::string_view kUseShell = R"(; set "shell": "true" to run it in a shell)";
constexpr std::uint64_t kSmallestUsefulMemoryBytes = std::uint64_t{1} << 20;

bool is_variable_name(std::string_view name) {
  return !name.empty() && !go::is_digit(name.front()) && std::ranges::all_of(name, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
  });
}

bool is_assignment(std::string_view word) {
  const std::size_t equals = word.find('=');
  return equals != word.npos && is_variable_name(word.substr(0, equals));
}

// Whether the program evaluates its arguments, so that `$` is meant to reach it as text.
bool is_interpreter(std::string_view word) {
  static constexpr std::string_view kPrograms[] = {"sh",  "bash", "dash", "zsh", "ssh",  "su",
                                                   "awk", "perl", "php",  "jq",  "pwsh", "mongosh"};
  return std::ranges::contains(kPrograms, word.substr(word.rfind('/') + 1));
}

void check_words(const ShellWords& split, std::vector<std::string>* warnings) {
  static constexpr std::pair<char, std::string_view> kEffects[] = {
      {'$', "the command's $ is passed on as text, so nothing is substituted"},
      {'`', "the command's backquotes are passed on as text, so nothing is substituted"},
      {'*', "the command's pattern is passed on as text, so it matches no files"},
      {'~', "the command's ~ is passed on as text, not as the home directory"},
      {'#', "the command's # starts no comment, so the words after it become arguments"}};
  static constexpr std::string_view kBuiltins[] = {"cd",   "export", "source", ".",    "exec",
                                                   "set",  "ulimit", "umask",  "if",   "for",
                                                   "exit", "eval",   "while",  "unset"};
  for (const auto& [character, effect] : kEffects) {
    if (split.literal_syntax.contains(character))
      warnings->push_back(std::string(effect) + std::string(kUseShell));
  }
  if (split.literal_syntax.contains('\\')) {
    warnings->emplace_back(
        "a backslash in the command is removed, or changes the next character; put the argument "
        "in single quotes to keep it");
  }
  if (split.literal_syntax.contains('"') && std::ranges::none_of(split.words, is_interpreter)) {
    warnings->push_back(
        "the command's $ or backquotes are passed on as text, even in double quotes" +
        std::string(kUseShell));
  }
  if (split.words.empty()) return;
  const std::string& program = split.words.front();
  if (is_assignment(program) || std::ranges::find(kBuiltins, program) != std::end(kBuiltins))
    warnings->push_back("the command starts with shell syntax, not a program" +
                        std::string(kUseShell));
}

void check_pasted_text(const Config& config, std::vector<std::string>* warnings) {
  const std::string_view command = find_value(config, "command");
  const bool has_plain_quotes = command.find_first_of("\"'") != command.npos;
  if (!has_plain_quotes &&
      (command.find(" \u201c") != command.npos || command.find(" \u2018") != command.npos))
    warnings->emplace_back("typographic quotes do not group words; use straight quotes");
  const std::string_view first_line = go::trim_space(command.substr(0, command.find('\n')));
  if (first_line.starts_with("#!") && !first_line.ends_with("/sh") &&
      !first_line.ends_with(" sh")) {
    warnings->emplace_back(
        "the command's #! line does not choose an interpreter; call it, as in bash -c '...'");
  }
  if (!decode_base64(find_value(config, "payload")))
    warnings->emplace_back("payload must be encoded in Base64");
}

// `entry` is NAME=value. `is_list`: it comes from the comma-separated form.
void check_variable(std::string_view entry, bool is_list, std::vector<std::string>* warnings) {
  const std::string_view name = entry.substr(0, entry.find('='));
  const std::string_view value = entry.substr(name.size() + 1);
  const std::string subject = "env: the value of " + go::quote(name.substr(0, 64));
  if (go::fields(name).size() != 1 || go::trim_space(name) != name ||
      name.find_first_of("\"[{") != name.npos) {
    warnings->push_back("env: the variable name " + go::quote(name.substr(0, 64)) +
                        " includes blanks, quotes or brackets; write A=1,B=2");
  } else if (name.starts_with("DKRON_")) {
    static constexpr std::string_view kSetByRuns[] = {"JOB_NAME", "EXECUTION_ID", "EXECUTION_GROUP",
                                                      "ATTEMPT",  "FENCE",        "NODE_NAME"};
    if (std::ranges::find(kSetByRuns, name.substr(6)) != std::end(kSetByRuns))
      warnings->push_back(subject + " is replaced by dkron's own; use another name");
  }
  if (value.find("$" + std::string(name)) != value.npos || value.find("${") != value.npos ||
      value.starts_with("$HOME") || value.find("$PATH") != value.npos || value.starts_with("~/"))
    warnings->push_back(subject + " is not expanded; write it out in full");
  if (!is_list) return;
  if (value.starts_with('"') || value.starts_with('\''))
    warnings->push_back(subject + " keeps its quotes; remove them, or write env as a JSON object");
  const std::size_t gap = value.find_first_of(" \n;");
  if (gap != value.npos && !value.starts_with('-') && value.find('=') > gap &&
      is_assignment(go::trim_space(value.substr(gap + 1)))) {
    warnings->push_back(subject +
                        " includes what looks like another variable; separate "
                        "variables with commas");
  }
}

void check_environment(const ShellPlan& plan, bool is_list, std::vector<std::string>* warnings) {
  std::map<std::string_view, int> counts;
  for (const std::string_view entry : plan.env) {
    if (!entry.contains('=')) continue;
    const std::string_view name = entry.substr(0, entry.find('='));
    check_variable(entry, is_list, warnings);
    if (++counts[name] == 2) {
      warnings->push_back("env: " + go::quote(name.substr(0, 64)) +
                          " is set twice; if a value contains commas, write env as a JSON object");
    }
  }
}

void add_cut_variables(const std::vector<std::string>& env, std::vector<Dropped>* dropped) {
  std::string_view previous;
  bool is_reported = false;
  for (const std::string_view entry : env) {
    if (entry.contains('=')) {
      previous = entry.substr(0, std::min<std::size_t>(entry.find('='), 64));
      is_reported = false;
    } else if (!go::trim_space(entry).empty() && !std::exchange(is_reported, true)) {
      dropped->push_back(
          {"env", previous.empty()
                      ? "env: an entry without = is dropped; write A=1,B=2"
                      : "env: the value of " + go::quote(previous) +
                            " is cut at its first comma; write env as a JSON object, as in {" +
                            go::quote(previous) + R"(: "a,b,c"})"});
    }
  }
}

}  // namespace

std::string describe_cut(std::string_view shell_operator) {
  return "the command ends at " + go::quote(shell_operator) + ", and the rest is dropped" +
         std::string(kUseShell);
}

std::vector<Dropped> find_dropped_in_shell(const Config& config, const ShellOptions& options) {
  std::vector<Dropped> dropped;
  const std::string_view command = find_value(config, "command");
  if (command.find_first_of(";&|<>\n") != command.npos &&
      !go::parse_bool(find_value(config, "shell")).value_or(false)) {
    const auto split = split_shell_words(command, options.words_of_4_0);
    if (split && !split->lossy_operator.empty())
      dropped.push_back({"command", describe_cut(split->lossy_operator), split->drops_command});
    // Such lines may be meant as arguments, so a stored job keeps running.
    if (split && split->literal_syntax.contains('\n')) {
      dropped.push_back({"command",
                         "the command's later lines do not run, but become arguments of the first; "
                         R"(join them, or set "shell": "true" to run them in a shell)"});
    }
  }
  if (const auto env = parse_env(find_value(config, "env"))) add_cut_variables(*env, &dropped);
  return dropped;
}

std::vector<std::string> shell_warnings(const Config& config, const ShellOptions& options) {
  std::vector<std::string> warnings;
  const std::string_view command = find_value(config, "command");
  if (!go::parse_bool(find_value(config, "shell")).value_or(false)) {
    const auto split = split_shell_words(command, options.words_of_4_0);
    if (split) check_words(*split, &warnings);
    if (!split)
      warnings.push_back("the command has unbalanced quotes, or parentheses" +
                         std::string(kUseShell));
  } else if (go::trim_space(command).empty()) {
    warnings.emplace_back("the command is empty, so every run succeeds without doing anything");
  } else if (command.find("\r\n") != command.npos) {
    warnings.emplace_back(
        "the command has Windows line ends, which the shell reads as part of the last word; "
        "use Unix line ends");
  }
  check_pasted_text(config, &warnings);
  const auto plan = plan_shell(config, options);
  if (!plan) return warnings;
  check_environment(*plan, find_value(config, "env").find_first_of("{[") != 0, &warnings);
  const std::string& directory = plan->working_directory;
  if (directory.starts_with('~') || directory.starts_with('$'))
    warnings.emplace_back("cwd is not expanded; write an absolute path");
  if (plan->memory_limit_bytes > 0 && plan->memory_limit_bytes < kSmallestUsefulMemoryBytes) {
    warnings.push_back("mem_limit is " + std::to_string(plan->memory_limit_bytes) +
                       " bytes, which nearly every process exceeds; write a size such as 512MB");
  }
  if (!plan->success_codes.is_possible(0, 255))
    warnings.emplace_back("success_codes must list exit codes, which range from 0 to 255");
  return warnings;
}

}  // namespace dkron::executor
