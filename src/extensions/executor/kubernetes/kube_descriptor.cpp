// The settings and checks of the kubernetes executor.
#include <map>
#include <utility>

#include "extensions/executor/blocking_threads.h"
#include "extensions/executor/container_settings.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/kubernetes/kube_access.h"
#include "extensions/executor/kubernetes/kube_job.h"

namespace dkron::executor {
namespace {

// In addition to kill_grace.
constexpr Duration kKubeStopLimit = seconds(60);
constexpr std::size_t kPodWatchLimit = 256;

std::vector<Setting> kube_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"image", "Image", Text, Common, "The image to run. Required unless template names one."},
      {"command", "Command", MultilineText, Common,
       "Replaces the image's entry point. Quotes group words, or use a JSON list."},
      {"args", "Arguments", Text, Rare, "Replaces the image's arguments, in the same syntax."},
      {"namespace", "Namespace", Text, Common,
       "The default is that of the node's service account or kubeconfig."},
      {"cpu", "CPU", Text, Rare, "The CPU request, such as 500m.", "", false, "cpus"},
      {"memory", "Memory", Text, Rare, "The memory request and limit, such as 512Mi.", "", false,
       "mem_limit"},
      {"serviceAccount", "Service account", Text, Rare, "The pod's service account.", "", false,
       "serviceAccountName service_account"},
      {"template", "Pod template", MultilineText, Rare,
       "A pod template as JSON, with spec and optionally metadata. The other settings apply to its "
       "first container. Every container must succeed.",
       "", false, "podTemplate pod_template"},
      {"context", "Context", Text, Rare,
       "A context of the node's kubeconfig, instead of its current one."},
      {"start_timeout", "Time limit for starting", Duration, Rare,
       "How long the pod may wait for a container to start while none is working. 0 means no "
       "limit.",
       "5m"},
      {"kill_grace", "Grace period", Duration, Rare, "The pod's termination grace period.", "10s"},
  };
}

// One watch per context and namespace that has runs. Main loop's thread.
class PodWatches {
 public:
  ~PodWatches() {
    for (const auto& [target, watch] : watches_) watch->stop();
  }

  Result<std::shared_ptr<PodWatch>> subscribe(const KubeIdentity& identity) {
    const auto found = watches_.find(identity.target);
    if (found != watches_.end() && found->second->subscribe(identity.attempt_id))
      return found->second;
    std::erase_if(watches_, [](const auto& entry) { return entry.second->has_ended(); });
    if (watches_.size() == kPodWatchLimit)
      return invalid("this node already watches 256 namespaces");
    auto watch = std::make_shared<PodWatch>(identity.target, identity.node_id);
    watch->subscribe(identity.attempt_id);
    if (auto posted = threads_.post("watches", [watch] { watch->run(); }); !posted)
      return fail(posted.error());
    return watches_[identity.target] = std::move(watch);
  }

 private:
  std::map<KubeTarget, std::shared_ptr<PodWatch>> watches_;
  BlockingThreads threads_{{.threads = kPodWatchLimit, .threads_per_destination = kPodWatchLimit}};
};

// With `watches` null, it only checks the settings.
Result<RemotePlan> plan_kube_run(const RunContext& context, bool is_adopted, PodWatches* watches) {
  auto identity = read_kube_identity(context);
  if (!identity) return fail(identity.error());
  auto rules = read_remote_rules(context.config);
  if (!rules) return fail(rules.error());
  rules->stop_limit = identity->kill_grace + kKubeStopLimit;
  auto manifest = is_adopted ? std::string() : make_kube_job(context, *identity, rules->timeout);
  if (!manifest) return fail(manifest.error());
  if (watches == nullptr) return RemotePlan{};
  auto watch = watches->subscribe(*identity);
  if (!watch) return fail(watch.error());
  return RemotePlan{make_kube_work(std::move(*watch), std::move(*identity), std::move(*manifest)),
                    std::move(*rules)};
}

}  // namespace

Descriptor kubernetes_descriptor(TaskLoop& loop) {
  const auto make = [&loop] {
    return make_remote_executor(
        loop, {.name = "kubernetes",
               .noun = "Job",
               .plan =
                   [watches = std::make_shared<PodWatches>()](const RunContext& context,
                                                              const Handle* adopted) {
                     return plan_kube_run(context, adopted != nullptr, watches.get());
                   },
               .config_to_keep =
                   [](const Config& config) {
                     return keep_settings(config,
                                          {"context", "namespace", "start_timeout", "kill_grace"});
                   }});
  };
  return make_container_descriptor(
      {.name = "kubernetes",
       .make = make,
       .settings = kube_settings(),
       .is_usable_here = has_kube_access},
      [](const RunContext& context) {
        return plan_kube_run(context, false, nullptr).transform([](const RemotePlan&) {});
      });
}

}  // namespace dkron::executor
