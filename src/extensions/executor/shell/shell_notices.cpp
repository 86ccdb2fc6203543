#include "extensions/executor/shell/shell_notices.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/shell_config.h"
#include "extensions/executor/shell/shell_words.h"
#include "lib/base/text/go_text.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kShownProgramBytes = 64;

std::string_view file_name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_shell_program(std::string_view word) {
  static constexpr std::string_view kShells[] = {"sh", "bash", "dash", "ash", "ksh", "zsh"};
  return std::ranges::contains(kShells, file_name_of(word));
}

// Whether the script has the operator `|`, outside of quotes, comments and the patterns of `case`.
bool has_pipe(std::string_view script) {
  char quote = 0;
  int parentheses = 0;
  for (std::size_t i = 0; i < script.size(); ++i) {
    const char c = script[i];
    const char before = i == 0 ? ' ' : script[i - 1];
    const bool is_or = quote == 0 && script.substr(i).starts_with("||");
    if (is_or || (c == '\\' && quote != '\'')) {
      ++i;
    } else if (quote == '"' && script.substr(i).starts_with("$(")) {
      const std::size_t end = std::min(script.find(')', i), script.size());
      const std::string_view inner = script.substr(i, end - i);
      if (inner.find(" | ") != inner.npos) return true;
      i = end;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c == '#' && (before == ' ' || before == '\t' || before == '\n')) {
      i = std::min(script.find('\n', i), script.size());
    } else if (c == '(' || c == ')') {
      parentheses = std::max(0, parentheses + (c == '(' ? 1 : -1));
    } else if (c == '|' && before != '>') {
      const std::size_t end = script.find_first_of("();\n'\"", i);
      const bool is_pattern = parentheses == 0 && end != script.npos && script[end] == ')';
      if (!is_pattern) return true;
      i = end;
    }
  }
  return false;
}

// The argument after `sh -c`, `bash -ec` and the like, which may follow `sudo` or `flock`.
std::string_view find_script(const std::vector<std::string>& words) {
  const auto shell = std::ranges::find_if(words, is_shell_program);
  const auto flag = std::find_if(shell, words.end(), [](const std::string& word) {
    return word.starts_with('-') && !word.starts_with("--") && word.ends_with('c');
  });
  return words.end() - flag > 1 ? std::string_view(*(flag + 1)) : std::string_view();
}

bool sets_path(const model::Job& job) {
  const auto entries = parse_env(find_value(*job.executor_config, "env"));
  return job.secrets.env.contains("PATH") ||
         (entries && std::ranges::any_of(*entries, [](const std::string& entry) {
            return entry.starts_with("PATH=");
          }));
}

}  // namespace

std::vector<std::string> find_shell_notices(const model::Job& job) {
  std::vector<std::string> notices;
  if (job.executor != "shell" || !job.executor_config) return notices;
  const std::string_view command = find_value(*job.executor_config, "command");
  const bool may_pipe =
      command.find('|') != command.npos && command.find("pipefail") == command.npos;
  const bool has_path = sets_path(job);
  if (!may_pipe && !has_path) return notices;
  const bool has_shell = go::parse_bool(find_value(*job.executor_config, "shell")).value_or(false);
  const std::vector<std::string> words = split_shell_words(command).value_or(ShellWords()).words;
  if (may_pipe && ((has_shell && has_pipe(command)) || has_pipe(find_script(words)))) {
    notices.emplace_back(
        "only the last command of a pipe decides the result, so the job succeeds when an earlier "
        "one fails; run it as bash -o pipefail -c 'COMMAND'");
  }
  // A shell, like env, looks up the actual program in the job's PATH.
  if (has_shell || !has_path || words.empty() || words.front().contains('/') ||
      words.front() == "env" || is_shell_program(words.front()))
    return notices;
  const std::string program = go::quote(words.front().substr(0, kShownProgramBytes));
  notices.push_back(program +
                    " is looked up in the node's PATH, not in the job's; write its full path, or "
                    R"(set "shell": "true")");
  return notices;
}

}  // namespace dkron::executor
