#include "tools/cli/conventions/spellings.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "tools/cli/conventions/context_flag.h"
#include "tools/cli/conventions/operands.h"
#include "tools/cli/conventions/watch.h"
#include "tools/cli/credentials.h"
#include "tools/cli/output/printing.h"

namespace dkron::cli {
namespace {

// The last words of a command, and another word for it.
constexpr std::pair<std::string_view, std::string_view> kCommandAliases[] = {
    {" list", "ls"},
    {" list-peers", "ls"},
    {" region status", "list"},
    {" region status", "ls"},
    {" info", "get"},
    {" show", "get"},
    {" snapshot inspect", "get"},
    {" remove", "delete"},
    {" remove-peer", "delete"},
    {" discard", "delete"},
    {" join-token revoke", "delete"}};

constexpr std::string_view kViewNames[] = {
    "audit",  "deadlines", "destinations", "executions", "history", "incidents",
    "ledger", "list",      "list-peers",   "log",        "members", "next",
    "runs",   "show",      "silences",     "status",     "waiting"};

constexpr std::pair<config::Option, const char*> kRangeFlags[] = {
    {{"since", config::Type::String, "", "The same as --from"}, "from"},
    {{"until", config::Type::String, "", "The same as --to"}, "to"}};

}  // namespace

std::vector<std::string> aliases_of(const std::string& path) {
  std::vector<std::string> aliases;
  for (const auto& [ending, alias] : kCommandAliases) {
    if (path.ends_with(ending)) aliases.emplace_back(alias);
  }
  return aliases;
}

bool is_view(const Found& found) {
  return std::ranges::contains(kViewNames, found.command->name) || found.is_within("recover diff");
}

void add_conventional_flags(Found* found) {
  if (const auto format = format_option_of(*found->command)) found->added.push_back(*format);
  if (is_view(*found)) found->added.push_back(kWatchOption);
  if (is_time_operand(*found, "--from")) {
    for (const auto& flag : kRangeFlags) found->added.push_back(flag.first);
  }
  if (found->has_option("api-addr") || found->has_option("rpc-addr")) {
    for (const config::Option& option : kCredentialOptions) {
      if (!found->has_option(option.name)) found->inherited.push_back(option);
    }
    if (!found->has_option(kContextOption.name)) found->inherited.push_back(kContextOption);
  }
  if (found->command->takes_context) return;
  std::erase_if(found->inherited,
                [](const config::Option& option) { return option.name == kContextOption.name; });
}

Result<void> rename_range_flags(const Found& found, config::Flags* flags) {
  if (!is_time_operand(found, "--from")) return {};
  for (const auto& [option, name] : kRangeFlags) {
    const auto given = flags->given.find(option.name);
    if (given == flags->given.end()) continue;
    if (!flags->given.try_emplace(name, given->second).second)
      return usage_error("--" + given->first + " cannot be used with --" + name);
    flags->given.erase(given);
  }
  return {};
}

}  // namespace dkron::cli
