// The parts of a job's `executor_config` that its runs leave out.
//
// A job that would add one is refused. A stored job that has one can be saved unchanged, and needs
// attention. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "extensions/executor/registry.h"

namespace dkron::executor {

// Which unknown settings count. Dkron 4's clients send unrelated ones, so only job files use `All`.
enum class UnknownKeys : std::uint8_t { NearMisses, All };

std::vector<Dropped> find_dropped(const Descriptor& descriptor, const Config& config,
                                  UnknownKeys unknown);
// Empty for an executor that the registry lacks.
std::vector<Dropped> find_dropped(const Registry& registry, const model::Job& job,
                                  UnknownKeys unknown = UnknownKeys::NearMisses);
// The value of Job::dropped_setting.
std::string describe_dropped(const Registry& registry, const model::Job& job);

// The texts of those that `stored` does not have with the same value. It is null for a new job.
std::vector<std::string> find_new_drops(const Registry& registry, const model::Job& job,
                                        const model::Job* stored, UnknownKeys unknown);
// The error for a job with such texts. It passes if there are none.
Result<void> refuse_drops(const std::vector<std::string>& texts);

}  // namespace dkron::executor
