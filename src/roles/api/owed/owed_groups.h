// Owed work as the attention list shows it: one group for each outage or cause, with its advice.
// The cost depends only on the entries. Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/runner/owed/owed_advice.h"
#include "roles/api/owed/owed_view.h"

namespace dkron::api {

struct OwedGroup {
  static constexpr std::size_t kNamedJobs = 5;

  std::vector<std::string> jobs{};  // The first ones.
  std::uint64_t job_count = 0;
  std::uint64_t times = 0;
  std::int64_t first = INT64_MAX;
  std::int64_t last = 0;
  bool has_all_entries = true;        // Of its jobs, so that a command needs no period.
  bool reaches_other_groups = false;  // Its command selects more than its times.
  bool is_mixed = false;              // Its times may have run, and have several causes.
  state::OwedEntry example{};         // The latest of its first job.
  runner::OwedAdvice advice{};
};

// The most recent first. It stops after a limited number of jobs and entries.
Result<std::vector<OwedGroup>> group_owed_work(const OwedView& view,
                                               const std::vector<std::uint64_t>& jobs,
                                               bool are_all_jobs, Instant now);

struct OwedNextStep {
  std::string text{};
  std::vector<std::vector<std::string>> commands{};  // Those in the text that change something.
};
Result<OwedNextStep> describe_next_step(const OwedView& view, const OwedGroup& group, Instant now);
struct OwedGroupText {
  std::string title;
  std::string cause;
  std::string next_step;
  std::vector<std::vector<std::string>> commands;  // See OwedNextStep.
};
// Nullopt if its job no longer exists.
Result<std::optional<OwedGroupText>> describe_owed_group(OwedView& view, const OwedGroup& group,
                                                         Instant now);
Result<void> write_owed_group(JsonWriter& json, OwedView& view, const OwedGroup& group,
                              Instant now);

}  // namespace dkron::api
