#include "extensions/executor/shell/shell_notices.h"

#include <algorithm>
#include <string_view>

#include "domain/model/jobs/shell_pipes.h"
#include "extensions/executor/shell/shell_config.h"
#include "extensions/executor/shell/shell_words.h"

namespace dkron::executor {
namespace {

std::string_view file_name_of(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

bool is_shell_program(std::string_view word) {
  static constexpr std::string_view kShells[] = {"sh", "bash", "dash", "ash", "ksh", "zsh"};
  return std::ranges::contains(kShells, file_name_of(word));
}

// The argument after `sh -c`, `bash -ec` and the like, which may follow `sudo` or `flock`.
std::string_view find_script(const std::vector<std::string>& words) {
  const auto shell = std::ranges::find_if(words, is_shell_program);
  const auto flag = std::find_if(shell, words.end(), [](const std::string& word) {
    return word.starts_with('-') && !word.starts_with("--") && word.ends_with('c');
  });
  return words.end() - flag > 1 ? std::string_view(*(flag + 1)) : std::string_view();
}

}  // namespace

std::vector<std::string> find_shell_notices(const model::Job& job) {
  if (job.executor != "shell" || !job.executor_config) return {};
  const std::string_view command = find_value(*job.executor_config, "command");
  if (!command.contains('|') || command.contains("pipefail")) return {};
  if (!model::has_pipe(find_script(split_shell_words(command).value_or(ShellWords()).words)))
    return {};
  return {
      "the command starts a shell of its own, in which only the last command of a pipe decides the "
      "result; add -o pipefail to it, or use \"shell\": \"true\" instead"};
}

}  // namespace dkron::executor
