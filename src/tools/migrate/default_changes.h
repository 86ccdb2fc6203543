// How the current defaults change a job of release 1.3.0 or of Dkron 4. `dkron upgrade check` and
// `dkron import --check` share these rules. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"

namespace dkron::migrate {

// In the order of a report.
enum class Effect : std::uint8_t {
  Fails,
  Changes,
  ChangesAll,  // Nearly every job has it.
  Written,     // A setting is stored, so that the behavior stays.
  MayChange,   // It depends on something that cannot be seen from here.
};

struct DefaultChange {
  Effect effect = Effect::Changes;
  std::string change;
  std::string step;
  auto operator<=>(const DefaultChange&) const = default;
};

// `server_zone` is that of the job's leader.
std::vector<DefaultChange> find_default_changes(const model::Job& job, const TimeZone& server_zone,
                                                Instant now);
// Those of settings that its runs leave out. A server reports them as warnings.
std::vector<DefaultChange> find_drop_changes(const model::Job& job,
                                             const executor::Registry& executors);

}  // namespace dkron::migrate
