// JobReview: the warnings about a job that follow from its definition alone. Finding them can take
// long, so it is done apart from what depends on the cluster's nodes and secrets.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace dkron::model {

struct JobReview {
  static constexpr std::size_t kWarningsLimit = 100;  // Of each list.

  // These two hold only if this server has the same executor as the nodes that run the job.
  std::optional<std::string> executor_failure{};  // Why every run fails.
  std::vector<std::string> executor_warnings{};
  std::vector<std::string> other_warnings{};
};

}  // namespace dkron::model
