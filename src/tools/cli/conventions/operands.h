// Operands: whether a command has those that it declares, and which arguments and flags hold a name
// or a time.
//
// One table answers for all commands, so completion, suggestions and the forms of a time need no
// code in a command. It goes by the words of the usage line: JOB and --job name a job everywhere,
// and NAME does so below `dkron job`. Pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/cli/command.h"
#include "tools/cli/conventions/names.h"

namespace dkron::cli {

struct NameOperand {
  enum class Use {
    Target,   // The command fails if nothing has the name, and its error repeats the name.
    Unnamed,  // The same, but the error does not repeat it.
    Filter,   // The command would select nothing, so the dispatcher checks the name first.
    Free      // The name may be new, or belong to something else. It is only completed.
  };
  NameKind kind{};
  Use use = Use::Target;
};

struct GivenName {
  NameOperand operand;
  std::string name;
};

// Both apply the command's Operands, and fail with a usage error.
Result<void> check_extra_operands(const Found& found, const config::Flags& flags);
Result<void> check_required_operands(const Found& found, const config::Flags& flags);

// The word of the usage line for the argument at `position`, such as "NAME". Empty if there is
// none.
std::string argument_word(const Command& command, std::size_t position);
// `word` is such a word, or a flag with its dashes.
std::optional<NameOperand> find_name_operand(const Found& found, std::string_view word);
std::vector<GivenName> given_names(const Found& found, const config::Flags& flags);

bool is_time_operand(const Found& found, std::string_view word);
// Turns "2h" into "-2h" or "+2h", depending on whether the operand looks back or ahead.
void sign_time_offsets(const Found& found, config::Flags* flags);

}  // namespace dkron::cli
