// On how many nodes a job runs. The functions are declared in job.h.
#include <algorithm>

#include "domain/model/jobs/job.h"
#include "lib/base/text/numbers.h"

namespace dkron::model {

std::optional<std::uint32_t> count_in_tags(const Job& job) {
  std::optional<std::uint32_t> smallest;
  if (!job.tags) return smallest;
  for (const auto& [key, value] : *job.tags) {
    if (const auto count = parse_tag_filter(value).value_or(TagFilter()).count)
      smallest = std::min(*count, smallest.value_or(*count));
  }
  return smallest;
}

std::optional<std::uint32_t> node_count(const Job& job) {
  const auto own = whole_number<std::uint32_t>(job.nodes);
  return own ? own : count_in_tags(job);
}

const std::optional<StringMap>& counted_tags(const Job& job, std::optional<StringMap>* copy) {
  // Every node that takes runs has this tag.
  static const std::optional<StringMap> kAnyOneNode = StringMap{{"role", "dkron:1"}};
  if (job.nodes.empty() || job.nodes == "all") return job.tags;
  if (!has_tags(job) && job.nodes == "1") return kAnyOneNode;
  *copy = has_tags(job) ? job.tags : kAnyOneNode;
  std::string& value = (*copy)->begin()->second;
  value = value.substr(0, value.find(':')) + ':' + job.nodes;
  return *copy;
}

Result<void> validate_node_choice(const Job& job) {
  const auto own = whole_number<std::uint32_t>(job.nodes);
  if (!job.nodes.empty() && job.nodes != "all" && (!own || *own == 0 || *own > Job::kNodesLimit))
    return invalid(R"(nodes must be "all", or a number from 1 to 100000)");
  const auto in_tags = count_in_tags(job);
  if (own && in_tags && own != in_tags) {
    return invalid("nodes is " + job.nodes + ", but a tag has the count " +
                   std::to_string(*in_tags) + "; remove one of them");
  }
  const bool chooses = (job.prefer_tags && !job.prefer_tags->empty()) ||
                       (!job.placement.empty() && job.placement != "random");
  const bool gets_one = job.nodes.empty() && !job.has_former_defaults && !has_tags(job);
  if (chooses && !own && !in_tags && !gets_one) {
    return invalid(
        "placement and prefer_tags require a number of nodes, such as nodes: 1; without one, the "
        "job runs on every matching node");
  }
  return {};
}

}  // namespace dkron::model
