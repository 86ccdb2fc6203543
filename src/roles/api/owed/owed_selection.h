// Which owed entries a request means. Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/index/job_index.h"
#include "core/state/owed/owed_rows.h"
#include "domain/auth/authorize.h"

namespace dkron::api {

struct OwedSelection {
  static constexpr std::size_t kNamedJobsLimit = 100;

  std::vector<std::string> jobs{};  // Or steps. Empty: all.
  std::int64_t since = 0;
  std::int64_t until = INT64_MAX - 1;
  std::string code{};  // See state::cause_name(). Empty: any.
};

// Leaves `time` as it is if `text` is empty. `name` is for the error.
Result<void> read_owed_time(const std::string& name, std::string_view text, std::int64_t* time);

// Whether one of the roots owes a time because of a step that the caller may read.
Result<bool> stops_at_shown_step(const store::Reader& reader, const auth::Principal& caller,
                                 const std::vector<std::string>& roots);

// The jobs that can have selected entries, each with the named jobs that led to it.
using OwedRoots = std::map<std::string, std::set<std::string>>;
// The roots that owe a time because of the step, which has since got other parents. It searches a
// limited number of entries, and only if its present `roots` owe nothing.
Result<std::set<std::string>> find_former_roots(const store::Reader& reader,
                                                const state::JobIndex& index,
                                                const std::string& step, const OwedRoots& roots);
// A named job must exist, and the caller needs the capability on it. If it has that on none of the
// job's roots, `is_hidden` is set, or without that the request is denied. Without named jobs, it is
// set if a root that is left out owes a time because of a step that the caller may read.
Result<OwedRoots> find_owed_roots(const store::Reader& reader, const state::JobIndex& index,
                                  const auth::Principal& caller, auth::Capability capability,
                                  const OwedSelection& selection, bool* is_hidden = nullptr);

// Calls `visit` with the selected part of each of the root's entries from a position on, until it
// returns false. `follows` says that nothing was left out since the previous call.
using OwedVisit = std::function<Result<bool>(const state::OwedEntry& entry, bool follows)>;
Result<void> visit_selected(const store::Reader& reader, const store::JobState& root,
                            const std::set<std::string>& named, const OwedSelection& selection,
                            const std::string& from, const OwedVisit& visit);

}  // namespace dkron::api
