#include "core/state/definitions/job_rows.h"

#include <utility>

#include "core/state/typed_rows.h"
#include "domain/model/rows.h"

namespace dkron::state {

Result<std::optional<FoundJob>> find_job_rows(const store::Reader& reader,
                                              const std::string& name) {
  DK_ASSIGN(auto definition,
            find_message<store::JobDefinition>(reader, store::keys::definition(name)));
  if (!definition) return std::nullopt;
  DK_ASSIGN(auto state,
            find_message<store::JobState>(reader, store::keys::state(definition->uid())));
  if (!state) return fail(ErrorCode::Corrupt, "store: job " + name + " has no state row");
  return FoundJob{std::move(*definition), std::move(*state)};
}

Result<std::optional<FoundJob>> find_job_rows(const store::Reader& reader, std::uint64_t uid) {
  DK_ASSIGN(auto state, find_message<store::JobState>(reader, store::keys::state(uid)));
  if (!state) return std::nullopt;
  DK_ASSIGN(auto definition,
            find_message<store::JobDefinition>(reader, store::keys::definition(state->name())));
  if (!definition)
    return fail(ErrorCode::Corrupt, "store: job " + state->name() + " has no definition");
  return FoundJob{std::move(*definition), std::move(*state)};
}

Result<std::set<std::string>> with_ancestors(const store::Reader& reader,
                                             std::vector<std::string> jobs) {
  std::set<std::string> found(jobs.begin(), jobs.end());
  while (!jobs.empty()) {
    DK_ASSIGN(const auto job,
              read_message<store::JobDefinition>(reader, store::keys::definition(jobs.back())));
    jobs.pop_back();
    for (const std::string& parent : model::parents_of(job)) {
      if (found.insert(parent).second) jobs.push_back(parent);
    }
  }
  return found;
}

}  // namespace dkron::state
