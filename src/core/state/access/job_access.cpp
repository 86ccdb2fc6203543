#include "core/state/access/job_access.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/state/views.h"
#include "domain/model/credentials/masks.h"
#include "domain/model/credentials/processor_paths.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

using auth::Capability;

Result<bool> may_write_key_holders(const store::Reader& reader, const auth::Principal& principal,
                                   const std::string& key) {
  DK_ASSIGN(const auto holders, read_keyed_jobs(reader, key));
  for (const std::uint64_t uid : holders.uids()) {
    DK_ASSIGN(const auto name, reader.get(store::keys::name_of(uid)));
    if (name && !auth::may(principal, Capability::Write, *name)) return false;
  }
  return true;
}

// The name of the key is checked too, or a team could take a key before its owner uses it.
Result<void> authorize_key(const store::Reader& reader, const auth::Grant& grant,
                           const model::Job& job) {
  const std::string& key = job.concurrency_key;
  if (grant.lists_concurrency_key(key)) return {};
  const auth::Principal& principal = grant.principal();
  if (auth::may(principal, Capability::Write, key)) {
    const auto is_own = may_write_key_holders(reader, principal, key);
    if (!is_own || *is_own) return is_own.transform([](bool) {});
  }
  return auth::deny(principal, "may not use the concurrency key " + go::quote(key) +
                                   ". A key must be named like the jobs that it may write, and no "
                                   "other job may have it");
}

Result<void> authorize_paths(const auth::Grant& grant,
                             const std::vector<model::ProcessorPath>& paths,
                             const model::Job& stored) {
  const auto kept = model::find_privileged_paths(stored);
  for (const model::ProcessorPath& path : paths) {
    if (std::ranges::contains(kept, path)) continue;
    const std::string allowed = path.processor == "files"
                                    ? "a directory in " + std::string(model::kLogDirectory)
                                    : "a network address";
    return auth::deny(grant.principal(), "may not set " + path.setting + " of the processor " +
                                             path.processor + " to " +
                                             go::quote(path.value.substr(0, 256)) + ". Use " +
                                             allowed + ", or have an administrator save the job");
  }
  return {};
}

}  // namespace

Result<void> authorize_save(const store::Reader& reader, const auth::Grant& grant,
                            const model::Job& job) {
  DK_TRY(grant.check_definition(job));
  if (grant.principal().is_admin) return {};
  const auto paths = model::find_privileged_paths(job);
  if (!job.is_child() && job.needs.empty() && job.concurrency_key.empty() && paths.empty())
    return {};
  DK_ASSIGN(const auto found, find_job(reader, job.name));
  const model::Job stored = found.value_or(model::Job());
  DK_TRY(authorize_paths(grant, paths, stored));
  const std::vector<std::string> earlier_parents = stored.all_parents();
  for (const std::string& parent : job.all_parents()) {
    if (!std::ranges::contains(earlier_parents, parent) &&
        !auth::may(grant.principal(), Capability::Write, parent)) {
      return auth::deny(grant.principal(), "needs the \"write\" capability on job " +
                                               go::quote(parent) + " to make it a parent");
    }
  }
  for (const model::Need& need : job.needs) {
    if (!std::ranges::contains(stored.needs, need) &&
        !auth::may(grant.principal(), Capability::Read, need.job)) {
      return auth::deny(grant.principal(), "needs the \"read\" capability on job " +
                                               go::quote(need.job) + " to wait for it");
    }
  }
  // With "replace", a run would cancel those of the other jobs.
  const bool keeps_key =
      job.concurrency_key == stored.concurrency_key && job.concurrency == stored.concurrency;
  if (job.concurrency_key.empty() || keeps_key) return {};
  return authorize_key(reader, grant, job);
}

bool needs_store(const auth::Grant& grant, const model::RunInputsPtr& inputs) {
  return !grant.principal().is_admin && inputs != nullptr && !inputs->is_empty();
}

Result<void> authorize_inputs(const store::Reader& reader, const auth::Grant& grant,
                              const std::string& job, const model::RunInputsPtr& inputs) {
  if (!needs_store(grant, inputs)) return {};
  DK_TRY(model::check_not_masked(*inputs));
  DK_ASSIGN(const auto stored, find_job(reader, job));
  if (!stored) return fail(ErrorCode::NotFound, "job " + job + " not found");
  if (!stored->inputs.empty()) return model::check_run(stored->inputs, inputs);
  if (grant.check_definition(*stored)) return {};
  return auth::deny(grant.principal(), "may pass only the inputs that job " + go::quote(job) +
                                           " declares, and it declares none");
}

void stamp_with_caller(const auth::Grant& grant, model::Job* job) {
  using Caller = auth::Principal::Kind;
  const auth::Principal& principal = grant.principal();
  job->is_confined = job->is_confined || grant.is_confined();
  if (!job->owner.empty()) return;
  if (principal.kind == Caller::Token) job->owner = principal.accessor;
  if (principal.kind == Caller::Session || principal.kind == Caller::Jwt)
    job->owner = principal.name;
}

bool may_see_credentials(const auth::Grant& grant, std::string_view job) {
  return auth::may(grant.principal(), Capability::Write, job);
}

void redact(const auth::Grant& grant, model::Execution* execution) {
  if (!grant.allows(Capability::Logs, execution->job_name)) execution->output.clear();
  if (!may_see_credentials(grant, execution->job_name)) model::mask_credentials(execution);
}

std::optional<model::Job> redacted(const auth::Grant& grant, const model::Job& job) {
  auto visible = without_hidden_jobs(grant, job);
  if (may_see_credentials(grant, job.name)) return visible;
  if (!visible) visible = job;
  model::mask_credentials(&*visible);
  return visible;
}

std::optional<model::Job> without_hidden_jobs(const auth::Grant& grant, const model::Job& job) {
  if (grant.allows_all(Capability::Read)) return std::nullopt;
  const auto is_hidden = [&grant](const std::string& name) {
    return !auth::may(grant.principal(), Capability::Read, name);
  };
  if (is_hidden(job.name) && !grant.allows(Capability::Write, job.name)) {
    model::Job results;
    results.name = job.name;
    results.disabled = job.disabled;
    results.revision = job.revision;
    results.status = job.status;
    results.success_count = job.success_count;
    results.error_count = job.error_count;
    results.last_success = job.last_success;
    results.last_error = job.last_error;
    return results;
  }
  const bool hides_blocker = !job.blocked_by.empty() && is_hidden(job.blocked_by);
  const bool hides_step = !job.failed_pipeline_step.empty() && is_hidden(job.failed_pipeline_step);
  if (!hides_blocker && !hides_step && std::ranges::none_of(job.dependent_jobs, is_hidden) &&
      std::ranges::none_of(job.needed_by, is_hidden))
    return std::nullopt;
  model::Job visible = job;
  if (hides_blocker) visible.blocked_by = "(hidden)";
  if (hides_step) visible.failed_pipeline_step = "(hidden)";
  std::erase_if(visible.dependent_jobs, is_hidden);
  std::ranges::replace_if(visible.needed_by, is_hidden, std::string("(hidden)"));
  return visible;
}

// Literal names and prefixes become ranges, so that a page costs no more than an unfiltered one.
void confine(const auth::Grant& grant, auth::Capability capability, IndexQuery* query) {
  using Shape = auth::Glob::Alternative::Kind;
  if (grant.allows_all(capability)) return;
  std::vector<NameRange> ranges;
  bool are_ranges_exact = true;
  for (const auth::Glob* pattern : grant.patterns(capability)) {
    for (const auth::Glob::Alternative& one : pattern->expand()) {
      ranges.push_back({one.prefix, one.prefix + (one.kind == Shape::Literal ? '\0' : '\xff')});
      are_ranges_exact = are_ranges_exact && one.kind != Shape::General;
    }
  }
  std::ranges::sort(ranges, {}, &NameRange::from);
  std::vector<NameRange>& merged = query->ranges.emplace();
  for (NameRange& range : ranges) {
    if (merged.empty() || merged.back().to < range.from) {
      merged.push_back(std::move(range));
    } else {
      merged.back().to = std::max(merged.back().to, range.to);
    }
  }
  if (are_ranges_exact) return;
  query->filter = [grant, capability, other = std::move(query->filter)](const JobSummary& job) {
    return grant.allows(capability, job.name) && (!other || other(job));
  };
}

}  // namespace dkron::state
