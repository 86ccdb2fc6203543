#include "roles/api/jobs/deletion_warning.h"

#include <fmt/format.h>

#include "lib/base/assert.h"

namespace dkron::api {

std::vector<std::string> deletion_warnings(std::string_view owner, std::uint64_t owed_times,
                                           bool is_dry_run) {
  DK_ASSERT(!owner.empty());
  if (owed_times == 0) return {};
  return {fmt::format("{} still {} {} scheduled time{}, which {} never be finished", owner,
                      is_dry_run ? "owes" : "owed", owed_times, owed_times == 1 ? "" : "s",
                      is_dry_run ? "would" : "will")};
}

}  // namespace dkron::api
