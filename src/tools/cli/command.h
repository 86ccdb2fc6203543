// Command: one word of the command line, its help and what it does.
//
// The tree is built in commands.cpp; dispatch() finds the command, reads its flags and runs it, or
// prints help. Layout and words follow the reference's (spec cli 1, 2); an error is printed once,
// on stderr, with the usage text only when the flags were wrong; commands that the reference does
// not have name their --help instead. What all commands have in common is in conventions/, how
// they print is in output/, and their examples and links to the manual are in help/.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "domain/config/flags.h"
#include "lib/base/error.h"
#include "tools/cli/output/output.h"

namespace dkron::cli {

// A flag that has an effect only with, or only without, another one. A Boolean flag that is set to
// false counts as absent.
struct FlagRule {
  enum class Kind { Requires, Excludes };
  std::string flag;
  Kind kind = Kind::Requires;
  std::string other;
};

// The arguments of a command that are not flags. dispatch() checks them, so the command can rely on
// those that are required: they are there, and not empty.
struct Operands {
  // Without an error for missing operands, none is required.
  Operands(const char* words = "", const char* error = "") : usage(words), if_missing(error) {}

  Operands unless(std::vector<std::string> flags) && {
    alternatives = std::move(flags);
    return std::move(*this);
  }
  Operands refusing_empty(const char* error) && {
    if_empty = error;
    return std::move(*this);
  }
  Operands never_quoted() && {
    may_be_secret = true;
    return std::move(*this);
  }

  // As the help shows them: "NAME [EXECUTION]" or "FILE...". Those before the first bracket are
  // required, and at least one if there is an `if_missing`.
  std::string usage;
  std::string if_missing;
  std::vector<std::string> alternatives{};  // With one of these flags, none is required.
  std::string if_empty{};                   // If set, no operand at all may be empty.
  bool may_be_secret = false;               // One too many is reported with `if_missing`.
};

struct Command {
  std::string name;
  std::string summary;      // One line for the list of commands.
  std::string description;  // Head of the help text; empty: the summary.
  Operands operands;
  std::span<const config::Option> options;
  // An Error becomes "Error: ..." and status 1; one without a text was told already.
  std::function<Result<Reply>(const config::Flags&)> run;  // Null for a group.
  Output output{};
  std::vector<Command> commands{};
  std::span<const config::Option> shared{};  // Flags of this command and of all below it.
  bool is_ours = false;    // The reference has no such command; counts for those below, too.
  bool is_hidden = false;  // Not in lists.
  enum class Arguments {
    Declared,  // Those that `operands` declares.
    Any,       // The command handles any number.
    None,      // An argument is reported as an unknown command.
    Raw        // Flags are passed as arguments too.
  };
  Arguments takes = Arguments::Declared;
  std::vector<FlagRule> rules{};  // dispatch() refuses a command line that breaks one.
  std::string argument_advice{};  // Added to the error about an unexpected argument.
  // Flags that name the command's target. Repeating one is refused, as it is for --api-addr.
  std::vector<std::string> target_flags{};
  bool reads_config = true;  // If false, --config is accepted with a warning.
  std::map<std::string, std::string> short_flags{};  // "-n" stands for "--name".
  int error_status = 1;  // For a command whose status 1 means something else.
  // DKRON_API_ADDR or the context counts as --api-addr, unless `rules` forbid that.
  bool takes_api_variable = false;
  bool takes_context = true;  // False: it has connection flags, but no context can apply.
  std::string default_command{};  // Of a group: it runs if no other is named.
};

// A command and what leads to it.
struct Found {
  const Command* command;
  std::string path;                       // "dkron raft list-peers"
  std::vector<config::Option> inherited;  // Shared flags of the commands above.
  bool is_ours = false;
  std::vector<config::Option> added{};  // Flags that it has by convention, such as --watch.

  std::vector<config::Option> options() const;  // All that it takes.
  std::vector<config::Option> own_options() const;  // Those that are not inherited.
  bool has_option(std::string_view name) const;
  // Whether the flag is given, and is not a Boolean one that is set to false.
  bool is_set(const config::Flags& flags, std::string_view name) const;
  std::string_view words() const;  // "raft list-peers"
  // Whether it is the command with these words, or one below that.
  bool is_within(std::string_view scope) const;
};

// Those that the command declares, -o if it has --format, and -w if it has --watch.
std::map<std::string, std::string> short_flags_of(const Found& found);
// `arguments` are what find_command() has left.
Result<config::Flags> read_flags(const Found& found, std::vector<std::string> arguments);

// Follows `words`, among which flags may stand; those that lead to a command are taken out. Stops
// at the first word that names none.
Found find_command(const Command& root, std::vector<std::string>* words);
// The place of the first word that is neither a flag nor the value of one; their number: none.
std::size_t find_word(std::span<const std::string> words, std::span<const config::Option> options);

int dispatch(const Command& root, std::vector<std::string> arguments);

// The items of a list flag, which may be repeated and may hold several, separated by commas.
std::vector<std::string> list_values(const config::Flags& flags, std::string_view name);

// An error of the user's command line: dispatch() says behind it where the help is.
std::unexpected<Error> usage_error(std::string message);

}  // namespace dkron::cli
