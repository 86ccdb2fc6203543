// `dkron completion SHELL`, and the hidden commands that its scripts ask. Their answers have the
// form of the reference's, so that scripts which it has installed go on working (spec cli 10.7).
#include <array>
#include <cstdio>

#include "lib/base/text/saved_text.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/completion_scripts.h"
#include "tools/cli/conventions/context_flag.h"
#include "tools/cli/conventions/operands.h"
#include "tools/cli/conventions/spellings.h"
#include "tools/cli/output/printing.h"

namespace dkron::cli {
namespace {

using config::Option;

constexpr std::array kCompletionOptions{
    Option{"no-descriptions", config::Type::Bool, "", "Omit descriptions from the completions"}};
constexpr int kFiles = 0;  // What the shell does by itself.
constexpr int kNoFiles = 4;

class Candidates {
 public:
  // `lead` is the part of the current word before `prefix`, such as "--pool=".
  Candidates(std::string prefix, std::string lead, bool with_texts)
      : prefix_(std::move(prefix)), lead_(std::move(lead)), with_texts_(with_texts) {}

  const std::string& prefix() const { return prefix_; }

  void offer(const std::string& name, std::string_view text) const {
    if (!name.starts_with(prefix_)) return;
    const std::string line = escape_control_characters(text.substr(0, text.find('\n')));
    print(lead_ + escape_control_characters(name) +
          (with_texts_ && !line.empty() ? "\t" + line : "") + "\n");
  }

 private:
  std::string prefix_;
  std::string lead_;
  bool with_texts_;
};

// Offers one word for the command: its name, or else an alias that fits.
void offer_command(const Found& group, const Command& sub, const Candidates& candidates) {
  std::string word = sub.name;
  for (const std::string& alias : aliases_of(group.path + " " + sub.name)) {
    if (!word.starts_with(candidates.prefix())) word = alias;
  }
  candidates.offer(word, sub.summary);
}

int offer_flags(const std::vector<Option>& options, const Candidates& candidates) {
  candidates.offer("--help", "Show help for this command");
  for (const Option& option : options) {
    if (option.is_flag) candidates.offer("--" + std::string(option.name), option.usage);
  }
  return kNoFiles;
}

// `word` is a flag or a word of the usage line, and `before` is the command line up to it. Offers
// nothing if no server responds in time: a shell has no place for an error.
int offer_values(const Found& found, const Flags& before, const std::string& word,
                 const Candidates& candidates) {
  if (word == "--format") {
    for (const auto format : formats_of(*found.command)) candidates.offer(std::string(format), "");
    return kNoFiles;
  }
  const auto operand = find_name_operand(found, word);
  if (!operand) return is_time_operand(found, word) ? kNoFiles : kFiles;
  if (!apply_context_flag(found, before)) return kNoFiles;
  if (const auto names = list_names(found, before, operand->kind, candidates.prefix())) {
    for (const KnownName& known : *names) candidates.offer(known.name, known.description);
  }
  return kNoFiles;
}

// Removes the last word and returns its long form, if it is a flag that still needs its value.
std::string take_open_flag(const Found& found, std::vector<std::string>* words) {
  if (words->empty()) return "";
  const auto short_flags = short_flags_of(found);
  const auto known = short_flags.find(words->back());
  std::string flag = known == short_flags.end() ? words->back() : known->second;
  for (const Option& option : found.options()) {
    if (option.type == Type::Bool || flag != std::string("--").append(option.name)) continue;
    words->pop_back();
    return flag;
  }
  return "";
}

// `words`: those of the command line up to the cursor, of which the last one is to be completed.
int complete(const Command& root, std::vector<std::string> words, bool with_texts) {
  std::string current = words.empty() ? "" : words.back();
  if (!words.empty()) words.pop_back();
  if (!words.empty() && words.front() == "help") words.erase(words.begin());
  Found found = find_command(root, &words);
  // --context may come before the command that takes it.
  if (!found.command->run && !words.empty() && !found.has_option(kContextOption.name))
    found.inherited.push_back(kContextOption);
  std::string lead;
  if (const std::size_t equals = current.find('=');
      current.starts_with("--") && equals != current.npos) {
    words.push_back(current.substr(0, equals));
    lead = words.back() + "=";
    current.erase(0, lead.size());
  } else if (current == "=") {  // Bash makes that sign a word of its own.
    current.clear();
  }
  const Candidates candidates(current, lead, with_texts);
  const std::string flag = take_open_flag(found, &words);
  if (flag.empty() && !lead.empty()) return kNoFiles;
  if (flag.empty() && current.starts_with("-")) return offer_flags(found.options(), candidates);
  if (flag.empty() && !found.command->commands.empty()) {
    for (const Command& sub : found.command->commands) {
      if (!sub.is_hidden) offer_command(found, sub, candidates);
    }
    return kNoFiles;
  }
  const auto before = read_flags(found, words);
  if (!before) return kFiles;
  const std::string argument = argument_word(*found.command, before->positional.size());
  return offer_values(found, *before, flag.empty() ? argument : flag, candidates);
}

Command script_command(const ShellScript& script) {
  Command command;
  command.name = script.shell;
  command.summary = "Generate the completion script for " + command.name;
  command.description =
      "Generates the completion script for " + command.name + ".\n" + script.how_to_load;
  command.options = kCompletionOptions;
  command.takes = Command::Arguments::None;
  command.output = no_data_because("it prints a script for a shell");
  command.reads_config = false;
  command.run = [&script](const config::Flags& flags) -> Result<Reply> {
    const bool is_short = config::read_bool(flags.get("no-descriptions", kCompletionOptions));
    const std::string mark = "%ask%";
    std::string text = script.text;
    text.replace(text.find(mark), mark.size(), is_short ? "__completeNoDesc" : "__complete");
    std::fputs(text.c_str(), stdout);
    return Reply{};
  };
  return command;
}

}  // namespace

Command completion_command() {
  Command group;
  group.name = "completion";
  group.summary = "Generate a shell completion script";
  group.description = "Generates a script that completes commands, flags and names in a shell.";
  for (const ShellScript& script : kShellScripts) group.commands.push_back(script_command(script));
  return group;
}

Command complete_command(const Command& root, bool with_texts) {
  Command command;
  command.name = with_texts ? "__complete" : "__completeNoDesc";
  command.is_hidden = true;
  command.takes = Command::Arguments::Raw;
  command.output = no_data_because("the completion scripts read its lines");
  command.run = [&root, with_texts](const config::Flags& flags) -> Result<Reply> {
    std::printf(":%d\n", complete(root, flags.positional, with_texts));
    return Reply{};
  };
  return command;
}

}  // namespace dkron::cli
