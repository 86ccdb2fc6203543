#include "tools/cli/conventions/run_operands.h"

#include <algorithm>

#include "roles/api/runs/run_id.h"
#include "tools/cli/conventions/operands.h"

namespace dkron::cli {
namespace {

// The operands of such a command are the jobs to search.
void expand_run_flag(config::Flags* flags) {
  const auto id = api::parse_run_id(flags->get("run", {}));
  if (!id || !id->hash.empty()) return;
  if (!flags->positional.empty() && !std::ranges::contains(flags->positional, id->job)) return;
  flags->given["run"] = {std::to_string(id->run)};
  flags->positional = {id->job};
}

}  // namespace

Result<void> expand_run_operands(const Found& found, config::Flags* flags) {
  if (found.is_within("runs") && flags->has("run")) expand_run_flag(flags);
  std::vector<std::string>& given = flags->positional;
  if (given.empty()) return {};
  if (argument_word(*found.command, 1) != "RUN") {
    const auto named = found.is_within("job") && argument_word(*found.command, 0) == "NAME"
                           ? api::parse_run_id(given.front())
                           : std::nullopt;
    if (!named || !named->hash.empty()) return {};
    return usage_error("this command takes a job, not a run; that run belongs to job " +
                       named->job);
  }
  const auto id = api::parse_run_id(given.back(), given.front());
  if (!id) return {};
  if (given.size() == 1 && !id->hash.empty())
    return usage_error("this DKRON_RUN_ID is a hash, so put the job's name before it");
  if (given.size() == 1 || given.front() == id->job) given = {id->job, std::to_string(id->run)};
  return {};
}

}  // namespace dkron::cli
