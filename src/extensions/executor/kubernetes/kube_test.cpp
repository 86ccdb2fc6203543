// The failures that a real API server cannot be made to produce. The rest is tested in
// tests/peers/test_kubernetes.py.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <boost/json.hpp>
#include <deque>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/container_settings.h"
#include "extensions/executor/containers.h"
#include "extensions/executor/kubernetes/kube_access.h"
#include "lib/base/clock.h"
#include "lib/cloud/cloud_test_support.h"

namespace dkron::executor {
namespace {

TEST(KubeSettings, a_wrong_setting_is_named) {
  net::Loop loop;
  const Descriptor descriptor = kubernetes_descriptor(loop);
  const std::string spec = R"({"spec": {"containers": [{"name": "a"}], )";
  const std::multimap<std::string, std::string> wrong = {
      {"namespace", "../other"},
      {"cpu", "two"},
      {"memory", "1 GB"},
      {"memory", "512m"},
      {"start_timeout", "soon"},
      {"template", "spec: {}"},
      {"template", spec + R"("restartPolicy": "Always"}})"},
      {"template", spec + R"("terminationGracePeriodSeconds": 300}})"}};
  for (const auto& [key, value] : wrong) {
    const auto checked = descriptor.check_plan({{"image", "app"}, {key, value}});
    ASSERT_FALSE(checked) << value;
    EXPECT_THAT(checked.error().message, testing::StartsWith(key));
  }
}

class KubeTest : public cloud::test::CloudTest {
 protected:
  static constexpr const char* kLogRoute = "GET /api/v1/namespaces/ns/pods/pod/log";

  KubeTest() {
    ::setenv("KUBECONFIG", kubeconfig_.c_str(), 1);
    write_kubeconfig("token: a");
    const auto follow_script = [script = script_](const net::Request& request) {
      const bool is_watch = request.target.find("watch=1") != std::string::npos;
      auto& responses = (*script)[is_watch ? "WATCH" : request.method_text];
      if (responses.empty()) return says(200, "");
      const auto [status, body] = responses.front();
      if (responses.size() > 1) responses.pop_front();
      return says(status, body);
    };
    on("GET /api/v1/namespaces/ns/pods", follow_script);
    on("POST /apis/batch/v1/namespaces/ns/jobs", follow_script);
    on(kLogRoute, log_of_container);
  }

  void write_kubeconfig(const std::string& user, const std::string& name_space = "ns") {
    const Path next = directory_.path() / "next";
    std::ofstream(next) << "{current-context: c, clusters: [{name: k, cluster: {server: '" << url_
                        << "'}}], contexts: [{name: c, context: {cluster: k, user: u, namespace: "
                        << name_space << "}}], users: [{name: u, user: {" << user << "}}]}";
    std::filesystem::rename(next, kubeconfig_);
  }
  // The last response to a verb is repeated.
  void respond(const std::string& verb, const std::string& body, int status = 200) {
    (*script_)[verb].emplace_back(status, body);
  }
  void list_pods(const std::string& items) {
    respond("GET", R"({"metadata": {"resourceVersion": "1"}, "items": [)" + items + "]}");
  }
  static net::Response log_of_container(const net::Request& request) {
    return says(200, "2026-01-01T00:00:00Z from " + request.find_query("container")->value + "\n");
  }
  static std::string id() {
    RunContext context;
    context.job_name = "job";
    context.node_name = "node";
    context.group = 7;
    return attempt_id(context);
  }
  // Each argument is a list of JSON fields. The main container is "a".
  static std::string pod(const std::string& status,
                         const std::string& spec = R"("containers": [{"name": "a"}])",
                         const std::string& metadata = R"("uid": "1")") {
    return R"({"metadata": {"name": "pod", "resourceVersion": "2", "labels": {"dkron.io/attempt-id": ")" +
           id() + R"("}, "annotations": {"dkron.io/container": "a"}, )" + metadata +
           R"(}, "spec": {)" + spec + R"(}, "status": {)" + status + "}}";
  }
  static std::string evicted_pod() { return pod(R"("phase": "Failed", "reason": "Evicted")"); }
  static std::string running(const std::string& name) {
    return R"({"name": ")" + name + R"(", "state": {"running": {}}})";
  }
  static std::string ended(const std::string& name, int code, const std::string& reason = "Error") {
    return fmt::format(R"({{"name": "{}", "state": {{"terminated": {{"exitCode": {}, )"
                       R"("reason": "{}", "finishedAt": "2026-01-01T00:00:20Z"}}}}}})",
                       name, code, reason);
  }
  static std::string phase(const std::string& name, const std::string& containers,
                           const std::string& init_containers = "") {
    return R"("phase": ")" + name + R"(", "containerStatuses": [)" + containers +
           R"(], "initContainerStatuses": [)" + init_containers + "]";
  }
  static std::string disruption(const std::string& reason) {
    return R"(, "conditions": [{"type": "DisruptionTarget", "status": "True", "reason": ")" +
           reason + R"("}])";
  }
  // The watch reports `next` once logs have been requested this often.
  void change_after_reads(int reads, const std::string& next,
                          const std::string& type = "MODIFIED") {
    const std::string event = R"({"type": ")" + type + R"(", "object": )" + next + "}\n";
    on(kLogRoute, [reads, event, script = script_](const net::Request& request) mutable {
      if (--reads == 0) (*script)["WATCH"].emplace_back(200, event);
      return log_of_container(request);
    });
  }
  RunResult run(Config config = {}) {
    config.emplace("image", "app");
    const auto executor = kubernetes_descriptor(loop_).make();
    TestRun attempt(loop_, *executor, std::move(config));
    RunResult result = attempt.wait();
    output_ = attempt.output();
    return result;
  }
  std::string error_of_run(const std::string& start_timeout = "1m") {
    return run({{"start_timeout", start_timeout}}).error;
  }
  RunResult run_with(const std::string& only_pod, Config config = {}) {
    on("GET /api/v1/namespaces/ns/pods", [only_pod](const net::Request& request) {
      if (request.find_query("watch") != nullptr) return says(200, "");
      return says(200, R"({"metadata": {"resourceVersion": "1"}, "items": [)" + only_pod + "]}");
    });
    return run(std::move(config));
  }
  void refuse_pod(const std::string& message) {
    on("GET /api/v1/namespaces/ns/events", R"({"items": [{"message": ")" + message + R"("}]})");
  }
  // The tests give it the texts of kubelet 1.34.
  static std::string event(const std::string& type, const std::string& reason,
                           const std::string& message, const std::string& container = "") {
    const std::string path = container.empty() ? "" : "spec.containers{" + container + "}";
    return boost::json::serialize(
        boost::json::object{{"type", type},
                            {"reason", reason},
                            {"message", message},
                            {"involvedObject", boost::json::object{{"fieldPath", path}}}});
  }
  void list_events(const std::string& items, int status = 200) {
    on("GET /api/v1/namespaces/ns/events", R"({"items": [)" + items + "]}", status);
  }

  using Script = std::map<std::string, std::deque<std::pair<int, std::string>>>;
  std::shared_ptr<Script> script_ = std::make_shared<Script>();
  const Path kubeconfig_ = directory_.path() / "kubeconfig";
  net::Loop loop_;
  std::string output_;
};

TEST_F(KubeTest, a_pod_that_the_kubelet_stops_has_failed_whatever_its_exit_code) {
  const std::string stopped = disruption("TerminationByKubelet");
  EXPECT_EQ(run_with(pod(phase("Failed", ended("a", 0)) + stopped)).error,
            "kubernetes: TerminationByKubelet");
  EXPECT_EQ(output_, "from a\n");
  EXPECT_FALSE(run_with(pod(phase("Succeeded", ended("a", 0)) + stopped)).success);
  EXPECT_EQ(run_with(pod(phase("Failed", ended("a", 0)))).error, "kubernetes: the pod failed");
  const Config lenient = {{"success_codes", "0,143"}};
  EXPECT_TRUE(run_with(pod(phase("Failed", ended("a", 143))), lenient).success);
  EXPECT_EQ(
      run_with(pod(phase("Failed", ended("a", 143)) + R"(, "reason": "Evicted")"), lenient).error,
      "exit status 143: Evicted");
}

TEST_F(KubeTest, a_container_that_a_probe_stops_has_failed_whatever_its_exit_code) {
  const std::string spec = R"("containers": [{"name": "a", "livenessProbe": {}}])";
  const std::string clean = pod(phase("Succeeded", ended("a", 0, "Completed")), spec);
  const std::string unhealthy = event("Warning", "Unhealthy", "Liveness probe failed: no\n", "a");
  const std::string killing = event("Normal", "Killing", "Stopping container a", "a");
  list_events(unhealthy + "," + killing);
  EXPECT_EQ(run_with(clean).error,
            "kubernetes: the container a was stopped because its liveness probe failed: no");
  list_events(killing);
  EXPECT_EQ(run_with(pod(phase("Failed", ended("a", 143)), spec), {{"success_codes", "143"}}).error,
            "exit status 143: the container a was stopped by the kubelet while it ran");
  list_events(unhealthy + "," + event("Normal", "Killing", "Stopping container proxy", "proxy"));
  EXPECT_TRUE(run_with(clean).success);
  EXPECT_THAT(run_with(clean).trailer, testing::HasSubstr("a probe of the container failed"));
  list_events(event("Normal", "Started", "Started container a", "a"));
  EXPECT_EQ(run_with(clean).trailer, "");
  for (const int status : {200, 403}) {
    list_events("", status);
    const RunResult result = run_with(clean);
    EXPECT_TRUE(result.success);
    EXPECT_THAT(result.trailer, testing::HasSubstr("Warning: it is unknown whether a probe"));
  }
}

TEST_F(KubeTest, a_program_that_never_started_has_no_exit_code) {
  const RunResult result =
      run_with(pod(phase("Failed", ended("a", 128, "StartError"))), {{"success_codes", "0,128"}});
  EXPECT_EQ(result.error, "kubernetes: the container a could not start: StartError");
  EXPECT_FALSE(result.exit_code);
}

TEST_F(KubeTest, a_missing_volume_is_named_until_it_is_mounted) {
  list_pods(pod(
      phase("Pending", R"({"name": "a", "state": {"waiting": {"reason": "ContainerCreating"}}})")));
  const std::string cause = R"(MountVolume.SetUp failed for volume "v" : secret "s" not found)";
  const std::string mount = event("Warning", "FailedMount", cause);
  list_events(mount + "," + event("Warning", "MissingClusterDNS", "Falling back"));
  EXPECT_EQ(error_of_run("1ms"),
            "kubernetes: the pod did not start within 1ms: FailedMount: " + cause);
  list_events(mount + "," + event("Normal", "Created", "Created container: a", "a"));
  EXPECT_THAT(error_of_run("1ms"), testing::EndsWith("1ms: ContainerCreating"));
  list_events("", 403);
  EXPECT_THAT(error_of_run("1ms"), testing::HasSubstr("a volume may be missing (cannot list"));
}

TEST_F(KubeTest, a_pod_that_is_deleted_before_its_end_has_failed) {
  const auto deleted_at = [](const std::string& second) {
    return pod(phase("Succeeded", ended("a", 0)) + disruption("Preemption"),
               R"("containers": [{"name": "a"}])",
               R"("deletionGracePeriodSeconds": 10, "deletionTimestamp": "2026-01-01T00:00:)" +
                   second + "Z\"");
  };
  EXPECT_TRUE(run_with(deleted_at("31")).success);
  EXPECT_EQ(run_with(deleted_at("30")).error,
            "kubernetes: the pod was deleted while it ran: Preemption");
  // The kubelet's clock is slow, but the Job controller knows better.
  on("GET /apis/batch/v1/namespaces/ns/jobs/dkron-job-" + id(),
     R"({"status": {"conditions": [{"type": "Failed", "status": "True", "message": "limit"}]}})");
  EXPECT_EQ(run_with(deleted_at("31")).error,
            "kubernetes: the pod was deleted, and the Job failed: limit");
}

TEST_F(KubeTest, a_pod_whose_machine_disappears_is_lost) {
  const RunResult result =
      run_with(pod(phase("Failed", running("a")) + disruption("DeletionByPodGC")));
  EXPECT_EQ(result.error,
            "kubernetes: the pod's machine disappeared while it ran, so its exit status is "
            "unknown: DeletionByPodGC");
  EXPECT_TRUE(result.lost);
}

TEST_F(KubeTest, a_pod_that_is_deleted_by_force_is_lost_and_keeps_its_output) {
  list_pods(pod(phase("Running", running("a"))));
  change_after_reads(1, pod(phase("Running", running("a"))), "DELETED");
  EXPECT_TRUE(run().lost);
  EXPECT_EQ(output_, "from a\n");
}

TEST_F(KubeTest, every_container_runs_to_its_end_and_counts) {
  const std::string spec = R"("containers": [{"name": "a"}, {"name": "b"}])";
  list_pods(pod(phase("Running", ended("a", 0) + "," + running("b")), spec));
  change_after_reads(2, pod(phase("Failed", ended("a", 0) + "," + ended("b", 4)), spec));
  const RunResult result = run({{"success_codes", "0,4"}});
  EXPECT_EQ(result.error, "exit status 4: the container b exited with status 4");
  EXPECT_EQ(output_, "==> a <==\nfrom a\n==> b <==\nfrom b\n");
}

TEST_F(KubeTest, a_working_init_container_outlasts_the_start_timeout) {
  const std::string spec = R"("containers": [{"name": "a"}], "initContainers": [{"name": "dump"}])";
  list_pods(pod(phase("Pending", "", running("dump")), spec));
  change_after_reads(2, pod(phase("Succeeded", ended("a", 0), ended("dump", 0)), spec));
  EXPECT_EQ(error_of_run("1ms"), "");
  EXPECT_EQ(output_, "==> dump <==\nfrom dump\n==> a <==\nfrom a\n");
}

TEST_F(KubeTest, a_sidecar_is_neither_work_nor_part_of_the_result) {
  const std::string spec = R"("containers": [{"name": "a"}], )"
                           R"("initContainers": [{"name": "proxy", "restartPolicy": "Always"}])";
  EXPECT_TRUE(run_with(pod(phase("Succeeded", ended("a", 0), ended("proxy", 137)), spec)).success);
  EXPECT_EQ(
      run_with(pod(phase("Pending", "", running("proxy")), spec), {{"start_timeout", "1ms"}}).error,
      "kubernetes: the pod did not start within 1ms");
  EXPECT_EQ(output_, "==> proxy <==\nfrom proxy\n");
}

TEST_F(KubeTest, a_failed_init_container_is_named_and_its_output_kept) {
  const std::string spec = R"("containers": [{"name": "a"}], "initContainers": [{"name": "b"}])";
  EXPECT_EQ(run_with(pod(phase("Failed", "", ended("b", 137, "OOMKilled")), spec)).error,
            "kubernetes: the init container b exited with status 137: OOMKilled");
  EXPECT_EQ(output_, "==> b <==\nfrom b\n");
}

TEST_F(KubeTest, a_rejected_pod_is_reported_at_once_but_a_full_quota_is_waited_for) {
  list_pods("");
  refuse_pod("pods is forbidden: violates PodSecurity");
  EXPECT_EQ(error_of_run("1h"),
            "kubernetes: the pod was rejected: pods is forbidden: violates PodSecurity");
  refuse_pod("pods is forbidden: exceeded quota");
  EXPECT_EQ(error_of_run("1ms"),
            "kubernetes: no pod was created within 1ms: pods is forbidden: exceeded quota");
  on("GET /api/v1/namespaces/ns/events", "", 403);
  EXPECT_THAT(error_of_run("1ms"), testing::EndsWith("cannot list the Job's events: status 403"));
}

TEST_F(KubeTest, throttling_is_waited_out_for_as_long_as_the_server_asks) {
  on("POST /apis/batch/v1/namespaces/ns/jobs", [tries = 0](const net::Request&) mutable {
    net::Response response = says(++tries == 1 ? 429 : 201, "{}");
    response.headers.emplace_back("Retry-After", "1");
    return response;
  });
  on(kLogRoute, [tries = 0](const net::Request& request) mutable {
    return ++tries == 1 ? says(429, "") : log_of_container(request);
  });
  const Duration since = system_clock().steady();
  EXPECT_EQ(run_with(pod(phase("Succeeded", ended("a", 0))), {{"start_timeout", "1ms"}}).error, "");
  EXPECT_GE(system_clock().steady() - since, seconds(1));
  EXPECT_EQ(output_, "from a\n");
}

TEST_F(KubeTest, an_expired_or_throttled_watch_leads_to_a_new_list) {
  list_pods("");
  respond("WATCH", "{\"type\": \"ERROR\", \"object\": {\"code\": 410}}\n");
  list_pods("");
  respond("WATCH", "", 429);
  list_pods(evicted_pod());
  EXPECT_EQ(error_of_run(), "kubernetes: Evicted");
}

TEST_F(KubeTest, throttling_and_quota_conflicts_are_retried) {
  list_pods("");
  respond("POST", "", 429);
  respond("POST", R"({"reason": "Conflict"})", 409);
  respond("POST", R"({"message": "the third"})", 422);
  EXPECT_EQ(error_of_run(), "kubernetes: cannot create the Job: status 422: the third");
}

TEST_F(KubeTest, a_job_whose_creation_was_not_confirmed_is_followed) {
  list_pods(evicted_pod());
  respond("POST", "", 504);
  respond("POST", R"({"reason": "AlreadyExists"})", 409);
  EXPECT_EQ(error_of_run(), "kubernetes: Evicted");
}

TEST_F(KubeTest, a_lasting_server_error_is_reported) {
  list_pods("");
  respond("POST", R"({"message": "webhook failed"})", 500);
  EXPECT_EQ(error_of_run("100ms"), "kubernetes: cannot create the Job: status 500: webhook failed");
}

TEST_F(KubeTest, a_run_uses_a_rotated_token_but_stays_in_its_namespace) {
  list_pods(evicted_pod());
  on("POST /apis/batch/v1/namespaces/ns/jobs", [this](const net::Request& request) {
    if (net::find_header(request.headers, "Authorization") == "Bearer b") return says(201, "{}");
    write_kubeconfig("token: b", "other");
    return says(401, "");
  });
  EXPECT_EQ(error_of_run(), "kubernetes: Evicted");
}

TEST_F(KubeTest, credential_plugins_are_refused) {
  write_kubeconfig("exec: {command: aws}");
  const auto access = load_kube_access("");
  ASSERT_FALSE(access);
  EXPECT_THAT(access.error().message, testing::HasSubstr("exec is not supported"));
}

}  // namespace
}  // namespace dkron::executor
