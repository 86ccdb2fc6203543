#include "tools/cli/conventions/context_flag.h"

#include <algorithm>
#include <cstdlib>

#include "lib/base/try.h"
#include "tools/cli/contexts.h"
#include "tools/cli/conventions/misspellings.h"
#include "tools/cli/default_addresses.h"

namespace dkron::cli {
namespace {

Result<void> check_no_other_target(const Found& found, const config::Flags& flags) {
  std::vector<std::string> excluded{"config", "rpc-addr"};
  for (const FlagRule& rule : found.command->rules) {
    if (rule.kind != FlagRule::Kind::Excludes) continue;
    if (rule.flag == "api-addr") excluded.push_back(rule.other);
    if (rule.other == "api-addr") excluded.push_back(rule.flag);
  }
  for (const std::string& name : excluded) {
    if (found.is_set(flags, name)) return usage_error("--context cannot be used with --" + name);
  }
  return {};
}

}  // namespace

Result<void> apply_context_flag(const Found& found, const config::Flags& flags) {
  // `dkron init` has its own flag of this name.
  if (!flags.has("context") ||
      !std::ranges::contains(found.inherited, kContextOption.name, &config::Option::name))
    return {};
  DK_TRY(check_no_other_target(found, flags));
  const std::string name = flags.get("context", {});
  const auto context = read_context(name);
  if (!context) {
    return fail(context.error().code,
                with_suggestion(context.error().message, nearest_names(name, context_names())),
                context.error().detail);
  }
  if (flags.has("api-addr") && !context->covers(flags.get("api-addr", {})))
    return usage_error("--api-addr is not among the addresses of the context " + name);
  const std::string exported = api_address_variable();
  const bool is_other_cluster = !exported.empty() && !context->covers(exported);
  ::setenv("DKRON_CONTEXT", name.c_str(), 1);
  for (const char* variable : {"DKRON_API_ADDR", "DKRON_RPC_ADDR", "DKRON_CONFIG"})
    ::unsetenv(variable);
  if (is_other_cluster || !context->trusted_file.empty()) ::unsetenv("DKRON_TRUSTED_CA_FILE");
  if (!is_other_cluster && context->token.empty()) return {};
  for (const char* variable : {"DKRON_TOKEN", "DKRON_USERNAME", "DKRON_PASSWORD"})
    ::unsetenv(variable);
  return {};
}

}  // namespace dkron::cli
