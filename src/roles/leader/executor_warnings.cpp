#include "roles/leader/executor_warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "extensions/executor/config_warnings.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/text/go_text.h"
#include "roles/leader/executor_need.h"

namespace dkron::leader {
namespace {

enum class ExecutorPresence {
  Described,        // This server has its descriptor, or knows that no node has it.
  OnlyOnNodes,      // A matching node may have it, but this server cannot check its settings.
  OnlyOnOtherNodes  // A plugin that no live node with the job's tags has.
};

ExecutorPresence find_executor_presence(const model::Job& job, const executor::Registry& executors,
                                        const cluster::PeerTable& peers) {
  const executor::Descriptor* descriptor = executors.find(job.executor);
  if (descriptor != nullptr && !descriptor->is_plugin) return ExecutorPresence::Described;
  if (!job.executor.empty() &&
      peers.has_plugin(job.tags.value_or(model::StringMap()), job.executor))
    return descriptor != nullptr ? ExecutorPresence::Described : ExecutorPresence::OnlyOnNodes;
  return peers.knows_plugin(job.executor) ? ExecutorPresence::OnlyOnOtherNodes
                                          : ExecutorPresence::Described;
}

std::string describe_unreachable_plugin(const model::Job& job) {
  return "no live node with the job's tags has the plugin " + job.executor + ", so runs will fail";
}

}  // namespace

void review_executor(const model::Job& job, const executor::Registry& executors,
                     model::JobReview* review) {
  executor::Config copy;
  const executor::Config& config = executor::config_with_examples(executors, job, &copy);
  review->executor_failure = executor::find_config_failure(executors, job.executor, config);
  review->executor_warnings = executor::setting_warnings(executors, job.executor, config);
}

std::optional<std::string> find_run_obstacle(const model::Job& job, const model::JobReview& review,
                                             const executor::Registry& executors,
                                             const cluster::PeerTable& peers) {
  const ExecutorPresence presence = find_executor_presence(job, executors, peers);
  if (presence == ExecutorPresence::OnlyOnOtherNodes) return describe_unreachable_plugin(job);
  if (presence == ExecutorPresence::Described && review.executor_failure)
    return review.executor_failure;
  const cluster::ExecutorNeed need = executor_need(job, executors, peers);
  const needs::Needs needs = needs::of_run(job);
  if (!peers.select(job.tags, system_random(), nullptr, needs, need).empty()) return std::nullopt;
  return "no live node can run the job: " +
         peers.explain_no_match(job.tags.value_or(model::StringMap()), need, needs);
}

std::vector<std::string> executor_warnings(const model::Job& job, const model::JobReview& review,
                                           const executor::Registry& executors,
                                           const cluster::PeerTable& peers) {
  std::vector<std::string> warnings;
  const ExecutorPresence presence = find_executor_presence(job, executors, peers);
  if (presence == ExecutorPresence::OnlyOnOtherNodes) {
    warnings.push_back(describe_unreachable_plugin(job));
  } else if (presence == ExecutorPresence::Described) {
    warnings = review.executor_warnings;
    if (review.executor_failure) warnings.insert(warnings.begin(), *review.executor_failure);
  }
  std::ranges::move(describe_unmet_needs(job, {.has_inputs = !job.inputs.empty()}, peers),
                    std::back_inserter(warnings));
  return warnings;
}

std::vector<std::string> describe_unmet_needs(const model::Job& job, const needs::RunTraits& run,
                                              const cluster::PeerTable& peers) {
  const auto older = peers.find_older_nodes(job.tags.value_or(model::StringMap()));
  if (older.empty()) return {};
  const needs::Needs all = needs::of_run(job, run);
  std::vector<std::string> texts;
  for (const auto& [program, name] : older) {
    const std::string node =
        go::quote(name) + (program.is_dkron4 ? ", a Dkron 4 agent" : ", an older dkron node");
    const std::string required = needs::list_unmet(all, needs::Strength::Required, program);
    const std::string preferred = needs::list_unmet(all, needs::Strength::Preferred, program);
    if (!required.empty()) {
      texts.push_back(fmt::format("runs that depend on {} do not go to {}", required, node));
    } else if (!preferred.empty()) {
      texts.push_back(
          fmt::format("the job can run on {}, which does not support {}", node, preferred));
    }
  }
  return texts;
}

}  // namespace dkron::leader
