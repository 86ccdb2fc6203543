// The plan for finishing, canceling or dismissing owed times. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "roles/api/owed/owed_selection.h"
#include "roles/api/owed/owed_view.h"

namespace dkron::api {

struct OwedChange {
  struct Write {
    std::string job;
    store::ChangeOwedCommand command;
  };
  std::vector<Write> writes{};  // A job can have several, oldest times first.
  std::uint64_t times = 0;
  std::uint64_t jobs = 0;
  std::uint64_t left_out = 0;
  std::uint64_t entries = 0;
  std::int64_t until = 0;
  Instant planned_at{};
  std::string entries_json{};

  std::string to_json(bool is_dry_run) const;
};

// `request` is a command without a job and ranges.
Result<OwedChange> plan_owed_change(OwedView& view, const OwedRoots& roots,
                                    const OwedSelection& selection,
                                    const store::ChangeOwedCommand& request, Instant now);

}  // namespace dkron::api
