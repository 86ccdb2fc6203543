// `dkron completion SHELL`, and the hidden commands that its scripts ask. Their answers have the
// form of the reference's, so that scripts which it has installed go on working (spec cli 10.7).
#include <array>
#include <boost/json.hpp>
#include <cstdio>

#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/completion_scripts.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

using config::Option;

constexpr std::array kCompletionOptions{
    Option{"no-descriptions", config::Type::Bool, "", "Omit descriptions from the completions"}};
constexpr int kFiles = 0;  // What the shell does by itself.
constexpr int kNoFiles = 4;

class Candidates {
 public:
  Candidates(std::string prefix, bool with_texts)
      : prefix_(std::move(prefix)), with_texts_(with_texts) {}

  void offer(const std::string& name, std::string_view text) const {
    if (!name.starts_with(prefix_)) return;
    const std::string line(text.substr(0, text.find('\n')));
    std::printf("%s%s%s\n", name.c_str(), with_texts_ ? "\t" : "", with_texts_ ? line.c_str() : "");
  }

 private:
  std::string prefix_;
  bool with_texts_;
};

int offer_flags(const std::vector<Option>& options, const Candidates& candidates) {
  candidates.offer("--help", "Show help for this command");
  for (const Option& option : options) {
    if (option.is_flag) candidates.offer("--" + std::string(option.name), option.usage);
  }
  return kNoFiles;
}

// Offers nothing if no server responds in time: a shell has no place for an error.
int offer_job_names(const Flags& flags, const std::string& prefix, const Candidates& candidates) {
  const auto body = client_of(flags).call(
      "GET", "/v1/jobs?_start=0&_end=1000&q=" + net::encode_segment(prefix), {}, seconds(2));
  const auto jobs = parse(body.value_or("[]"));
  if (!jobs || !jobs->is_array()) return kNoFiles;
  for (const json::value& value : jobs->as_array()) {
    if (const json::object* job = value.if_object())
      candidates.offer(text_of(*job, "name"), job_trigger(*job));
  }
  return kNoFiles;
}

bool takes_job_name(const Found& found, std::size_t position) {
  const std::string& names = found.command->arguments;
  if (!found.path.starts_with("dkron job ")) return false;
  return names == "NAME..." || names == "[NAME...]" ||
         (position == 0 && (names.starts_with("NAME") || names.starts_with("[NAME")));
}

// `words`: those of the command line up to the cursor, of which the last one is to be completed.
int complete(const Command& root, std::vector<std::string> words, bool with_texts) {
  const std::string current = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  const Found found = find_command(root, &words);
  const Candidates candidates(current, with_texts);
  // Behind a flag that wants a value, a word is passed over as that value.
  const std::array last{words.empty() ? std::string() : words.back(), std::string("probe")};
  if (find_word(last, found.options()) == last.size()) return kFiles;
  if (current.starts_with("-")) return offer_flags(found.options(), candidates);
  if (const auto flags = config::parse_flags(words, found.options());
      flags && takes_job_name(found, flags->positional.size()))
    return offer_job_names(*flags, current, candidates);
  for (const Command& sub : found.command->commands) {
    if (!sub.is_hidden) candidates.offer(sub.name, sub.summary);
  }
  return found.command->commands.empty() ? kFiles : kNoFiles;
}

Command script_command(const ShellScript& script) {
  Command command;
  command.name = script.shell;
  command.summary = "Generate the completion script for " + command.name;
  command.description =
      "Generates the completion script for " + command.name + ".\n" + script.how_to_load;
  command.options = kCompletionOptions;
  command.takes = Command::Arguments::None;
  command.reads_config = false;
  command.run = [&script](const config::Flags& flags) -> Result<int> {
    const bool is_short = config::read_bool(flags.get("no-descriptions", kCompletionOptions));
    const std::string mark = "%ask%";
    std::string text = script.text;
    text.replace(text.find(mark), mark.size(), is_short ? "__completeNoDesc" : "__complete");
    std::fputs(text.c_str(), stdout);
    return 0;
  };
  return command;
}

}  // namespace

Command completion_command() {
  Command group;
  group.name = "completion";
  group.summary = "Generate a shell completion script";
  group.description = "Generates a script that completes dkron's commands and flags in a shell.";
  for (const ShellScript& script : kShellScripts) group.commands.push_back(script_command(script));
  return group;
}

Command complete_command(const Command& root, bool with_texts) {
  Command command;
  command.name = with_texts ? "__complete" : "__completeNoDesc";
  command.is_hidden = true;
  command.takes = Command::Arguments::Raw;
  command.run = [&root, with_texts](const config::Flags& flags) -> Result<int> {
    std::printf(":%d\n", complete(root, flags.positional, with_texts));
    return 0;
  };
  return command;
}

}  // namespace dkron::cli
