#include "roles/api/owed/owed_selection.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "core/state/history/run_index.h"
#include "core/state/pipelines/pipeline.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/try.h"

namespace dkron::api {
namespace {

using state::OwedEntry;

// Returns whether the caller has the capability on one of them.
Result<bool> add_roots_of(const store::Reader& reader, const auth::Principal& caller,
                          auth::Capability capability, const std::string& name, OwedRoots* roots) {
  if (!auth::may(caller, capability, name)) return auth::deny(caller, capability, name);
  DK_ASSIGN(const auto named, state::find_job_rows(reader, name));
  if (!named) return fail(ErrorCode::NotFound, "job " + name + " not found");
  (*roots)[name].insert(name);
  DK_ASSIGN(const auto above, state::with_ancestors(reader, {name}));
  bool has_root = false;
  for (const std::string& other : above) {
    DK_ASSIGN(const auto job, state::find_job_rows(reader, other));
    if (!job || !auth::may(caller, capability, other)) continue;
    const bool is_root = model::parents_of(job->definition).empty();
    if (is_root || job->state.has_owed()) (*roots)[other].insert(name);
    has_root = has_root || is_root;
  }
  return has_root;
}

Result<bool> has_undone_step(const store::Reader& reader, const store::JobState& root,
                             const std::set<std::string>& named, const OwedEntry& entry) {
  if (named.contains(root.name())) return true;
  if (entry.pipeline_run() == 0) return !entry.is_root_only();
  DK_ASSIGN(const auto pipeline,
            state::Pipeline::find(reader, state::pipeline_root(root.uid(), entry.pipeline_run())));
  return pipeline && std::ranges::any_of(named, [&pipeline](const std::string& step) {
           const auto id = pipeline->graph().find(step);
           return id && pipeline->phase(*id) < state::StepPhase::Succeeded;
         });
}

// Whether the job itself, and not an earlier one of its name, is an undone step of the entry.
Result<bool> is_undone_in(const store::Reader& reader, std::uint64_t root, const OwedEntry& entry,
                          const store::JobDefinition& job) {
  if (entry.pipeline_run() == 0) return false;
  DK_ASSIGN(const auto pipeline,
            state::Pipeline::find(reader, state::pipeline_root(root, entry.pipeline_run())));
  const auto id = pipeline ? pipeline->graph().find(job.name()) : std::nullopt;
  return id && pipeline->graph().is_job_of(*id, job) &&
         pipeline->phase(*id) < state::StepPhase::Succeeded;
}

// An entry that cannot be split is selected whole if the period touches it.
std::optional<OwedEntry> selected_part(const OwedEntry& entry, const OwedSelection& selection) {
  if (!selection.code.empty() && selection.code != state::cause_name(entry)) return std::nullopt;
  if (entry.kind() == OwedEntry::TIMES)
    return state::times_within(entry, selection.since, selection.until);
  if (entry.first() > selection.until || entry.last() < selection.since) return std::nullopt;
  return entry;
}

}  // namespace

Result<void> read_owed_time(const std::string& name, std::string_view text, std::int64_t* time) {
  if (text.empty()) return {};
  const auto parsed = parse_rfc3339(text);
  if (!parsed)
    return fail(ErrorCode::InvalidArgument, name + " must be a time such as 2026-01-02T03:04:05Z",
                ErrorDetail::InvalidTime);
  *time = std::min(state::index_time(*parsed), INT64_MAX - 1);
  return {};
}

Result<bool> stops_at_shown_step(const store::Reader& reader, const auth::Principal& caller,
                                 const std::vector<std::string>& roots) {
  constexpr std::size_t kExaminedLimit = 2'000;  // Of roots and entries.
  std::size_t examined = 0;
  bool is_found = false;
  for (auto name = roots.begin(); name != roots.end() && !is_found && examined++ < kExaminedLimit;
       ++name) {
    DK_ASSIGN(const auto root, state::find_job_rows(reader, *name));
    if (!root || root->state.owed().steps() == 0) continue;
    DK_TRY(state::visit_owed(reader, root->state.uid(), "", [&](const OwedEntry& entry) {
      is_found = !entry.step().empty() && auth::may(caller, auth::Capability::Read, entry.step());
      return !is_found && examined++ < kExaminedLimit;
    }));
  }
  return is_found;
}

Result<std::set<std::string>> find_former_roots(const store::Reader& reader,
                                                const state::JobIndex& index,
                                                const std::string& step, const OwedRoots& roots) {
  constexpr std::size_t kExaminedLimit = 2'000;  // Of roots and entries.
  DK_ASSIGN(const auto job, state::find_job_rows(reader, step));
  std::vector<std::uint64_t> owing;
  index.visit_owing([&](const state::JobSummary& root) {
    const auto known = roots.find(root.name);
    if (job && owing.size() < kExaminedLimit &&
        (known == roots.end() || !known->second.contains(step)))
      owing.push_back(root.uid);
  });
  std::set<std::string> found;
  std::size_t examined = 0;
  for (const std::uint64_t uid : owing) {
    DK_ASSIGN(const auto root,
              state::read_message<store::JobState>(reader, store::keys::state(uid)));
    if (root.owed().steps() == 0) continue;
    Result<bool> is_found = false;
    DK_TRY(state::visit_owed(reader, uid, "", [&](const OwedEntry& entry) {
      is_found = is_undone_in(reader, uid, entry, job->definition);
      return is_found && !*is_found && ++examined < kExaminedLimit;
    }));
    DK_TRY(is_found);
    if (*is_found) found.insert(root.name());
  }
  return found;
}

Result<OwedRoots> find_owed_roots(const store::Reader& reader, const state::JobIndex& index,
                                  const auth::Principal& caller, auth::Capability capability,
                                  const OwedSelection& selection, bool* is_hidden) {
  if (selection.jobs.size() > OwedSelection::kNamedJobsLimit)
    return invalid("a request can name at most 100 jobs");
  if (selection.since > selection.until) return invalid("since is after until");
  constexpr std::array kCodes{"", "failed", "canceled", "missed", "may_have_run"};
  if (!std::ranges::contains(kCodes, selection.code))
    return invalid("the code of a cause must be failed, canceled, missed or may_have_run");
  constexpr std::size_t kFewNames = 10;  // Each costs a search.
  OwedRoots roots;
  for (const std::string& name : selection.jobs) {
    DK_ASSIGN(const bool has_root, add_roots_of(reader, caller, capability, name, &roots));
    DK_ASSIGN(const auto former, selection.jobs.size() <= kFewNames
                                     ? find_former_roots(reader, index, name, roots)
                                     : std::set<std::string>());
    for (const std::string& root : former) {
      if (auth::may(caller, capability, root)) roots[root].insert(name);
    }
    if (has_root) continue;
    if (is_hidden == nullptr) return auth::deny(caller, capability, "(the root of " + name + ")");
    *is_hidden = true;
  }
  if (!selection.jobs.empty()) return roots;
  DK_TRY(index.check_loaded());
  index.visit_owing([&roots](const state::JobSummary& job) { roots[job.name].insert(job.name); });
  std::vector<std::string> hidden;
  for (const auto& [name, named] : roots) {
    if (!auth::may(caller, capability, name)) hidden.push_back(name);
  }
  for (const std::string& name : hidden) roots.erase(name);
  if (is_hidden != nullptr) {
    DK_ASSIGN(*is_hidden, stops_at_shown_step(reader, caller, hidden));
  }
  return roots;
}

Result<void> visit_selected(const store::Reader& reader, const store::JobState& root,
                            const std::set<std::string>& named, const OwedSelection& selection,
                            const std::string& from, const OwedVisit& visit) {
  bool follows = false;
  const auto examine = [&](const OwedEntry& entry) -> Result<bool> {
    const auto part = selected_part(entry, selection);
    DK_ASSIGN(const bool is_selected, part ? has_undone_step(reader, root, named, entry) : false);
    const bool did_follow = std::exchange(follows, is_selected);
    return part && is_selected ? visit(*part, did_follow) : true;
  };
  Result<bool> continues = true;
  DK_TRY(state::visit_owed(reader, root.uid(), from, [&](const OwedEntry& entry) {
    continues = examine(entry);
    return continues.value_or(false);
  }));
  DK_TRY(continues);
  return {};
}

}  // namespace dkron::api
