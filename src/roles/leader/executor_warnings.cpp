#include "roles/leader/executor_warnings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "core/state/features.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/config_warnings.h"
#include "extensions/executor/secret_settings.h"
#include "lib/base/text/go_text.h"
#include "roles/leader/run_requirement.h"

namespace dkron::leader {
namespace {

// The settings that the executors of Dkron 4 read.
constexpr auto kDkron4Settings = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"shell", "command shell env cwd payload timeout mem_limit su"},
     {"http",
      "url method headers body timeout expectCode expectBody debug tlsNoVerifyPeer "
      "tlsCertificateFile tlsCertificateKeyFile tlsRootCAsFile"},
     {"grpc", "url body headers timeout expectCode"},
     {"kafka",
      "brokerAddress topic key message tlsEnable tlsInsecureSkipVerify saslUsername saslPassword "
      "saslMechanism debug"},
     {"gcppubsub", "project topic data attributes"},
     {"nats", "url subject message userName password debug"},
     {"rabbitmq",
      "url queue.name queue.create queue.durable queue.auto_delete queue.exclusive exchange "
      "message.content_type message.delivery_mode message.messageId message.body "
      "message.base64Body"}});

std::vector<std::string> ignored_by_dkron4(const model::Job& job,
                                           const executor::Descriptor* descriptor) {
  std::vector<std::string> ignored;
  const executor::Config config = job.executor_config.value_or(executor::Config());
  const auto* const row =
      std::ranges::find(kDkron4Settings, job.executor, [](const auto& one) { return one.first; });
  if (descriptor != nullptr && row != kDkron4Settings.end()) {
    const auto known = go::fields(row->second);
    for (const executor::Setting& setting : descriptor->settings) {
      const std::string_view value = executor::find_value(config, setting.name);
      // Dkron 4 behaves as the default says, and strict is checked when the job is saved.
      if (value.empty() || value == setting.default_value || setting.name == "strict") continue;
      if (std::ranges::count(known, setting.name) == 0) ignored.emplace_back(setting.name);
    }
  }
  if (job.executor == "shell" &&
      go::trim_space(executor::find_value(config, "env")).starts_with('{'))
    ignored.emplace_back("env as JSON");
  // Both would have to stop a run.
  if (job.concurrency == "replace") ignored.emplace_back("concurrency replace");
  if (job.max_run_time > Duration(0)) ignored.emplace_back("max_run_time");
  return ignored;
}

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
  const executor::Config config = executor::config_with_examples(executors, job);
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
  const state::ClusterVersion version = state::requirement_to_run(job).version;
  if (!peers.select(job.tags, system_random(), nullptr, version, need).empty()) return std::nullopt;
  return "no live node can run the job: " +
         peers.explain_no_match(job.tags.value_or(model::StringMap()), need);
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
  // A job that needs a newer node is never sent to Dkron 4.
  if (state::requirement_to_run(job).version > state::kFirstClusterVersion) return warnings;
  const std::string agent = peers.find_dkron4_agent(job.tags.value_or(model::StringMap()));
  if (agent.empty()) return warnings;
  if (const auto ignored = ignored_by_dkron4(job, executors.find(job.executor)); !ignored.empty()) {
    warnings.push_back(fmt::format("the job can run on {}, a Dkron 4 agent, which ignores {}",
                                   go::quote(agent), fmt::join(ignored, ", ")));
  }
  return warnings;
}

}  // namespace dkron::leader
