#include "extensions/executor/shell/shell_secrets.h"

#include <algorithm>
#include <set>

#include "lib/base/text/go_text.h"
#include "lib/process/masker.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kMaskedWordsLimit = 256;  // Of one value.
constexpr std::size_t kMaskedDirectoriesLimit = 32;

void add_word_patterns(std::string_view value, std::string_view separators,
                       std::set<std::string>* patterns) {
  value = go::trim_space(value);
  if (value.find_first_of(separators) == std::string_view::npos) return;
  for (std::size_t count = 0; !value.empty() && count < kMaskedWordsLimit;) {
    const std::string_view word = value.substr(0, value.find_first_of(separators));
    value.remove_prefix(std::min(word.size() + 1, value.size()));
    if (word.size() < process::kShortestMaskedBytes) continue;
    patterns->insert(std::string(word) + ":");
    ++count;
  }
}

void add_path_patterns(const std::string& path, std::vector<std::string>* patterns) {
  for (std::string& pattern : process::mask_patterns({path}))
    patterns->push_back(std::move(pattern));
  patterns->push_back(go::quote(path));
  std::size_t slash = 0;
  for (std::size_t count = 0; count < kMaskedDirectoriesLimit; ++count) {
    slash = path.find('/', slash + 1);
    if (slash == std::string::npos) break;
    // Without the opening quote, because the working directory may come first.
    patterns->push_back(go::quote(path.substr(0, slash)).substr(1));
  }
}

}  // namespace

std::vector<std::string> shell_mask_patterns(const SecretValues& secrets, const ShellPlan& plan) {
  std::vector<std::string> values = secrets.all();
  if (secrets.config.contains("payload")) values.push_back(plan.input);
  std::set<std::string> words;
  for (const std::string& value : values) {
    add_word_patterns(value, " \t\n", &words);
    // Inside `sh -c` or `eval`, operators and quotes also end a word.
    add_word_patterns(value, " \t\n;&|()<>`'\"", &words);
  }
  std::vector<std::string> patterns = process::mask_patterns(values);
  patterns.insert(patterns.end(), words.begin(), words.end());
  return patterns;
}

std::vector<std::string> start_failure_patterns(const SecretValues& secrets,
                                                const ShellPlan& plan) {
  std::vector<std::string> patterns;
  if (secrets.config.contains("command") && !plan.is_shell_text)
    add_path_patterns(plan.argv.front(), &patterns);
  if (secrets.config.contains("cwd")) add_path_patterns(plan.working_directory, &patterns);
  return patterns;
}

}  // namespace dkron::executor
