// The failures that a real API server cannot be made to produce. The rest is tested in
// tests/peers/test_kubernetes.py.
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
#include "extensions/executor/kubernetes/pod_state.h"
#include "lib/cloud/cloud_test_support.h"

namespace dkron::executor {
namespace {

PodState pod_from_json(const std::string& text) {
  const boost::json::value pod = boost::json::parse(text);
  return read_pod_state(pod.if_object());
}

TEST(KubePod, a_pod_that_is_evicted_while_it_runs_has_not_succeeded) {
  const auto exit_at = [](const std::string& time) {
    return pod_from_json(R"({"metadata": {"annotations": {"dkron.io/container": "job"},
        "deletionTimestamp": "2026-01-01T00:00:30Z", "deletionGracePeriodSeconds": 10},
        "status": {"conditions": [{"type": "DisruptionTarget", "reason": "Preemption"}],
        "containerStatuses": [{"name": "job", "state": {"terminated": {"exitCode": 0,
        "finishedAt": ")" +
                         time + R"("}}}]}})")
        .exit.value_or(RemoteExit{});
  };
  EXPECT_EQ(exit_at("2026-01-01T00:00:19Z").code, 0);
  EXPECT_EQ(exit_at("2026-01-01T00:00:20Z").code, std::nullopt);
  EXPECT_EQ(exit_at("2026-01-01T00:00:20Z").reason, "the pod was deleted while it ran: Preemption");
}

TEST(KubePod, a_failed_init_container_is_named) {
  const PodState pod = pod_from_json(R"({"status": {"phase": "Failed", "initContainerStatuses": [
      {"name": "a", "state": {"terminated": {"exitCode": 0}}},
      {"name": "b", "state": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}}]}})");
  EXPECT_EQ(pod.exit.value_or(RemoteExit{}).reason,
            "the init container b exited with status 137: OOMKilled");
}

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
  static std::string evicted_pod() {
    RunContext context;
    context.job_name = "job";
    context.node_name = "node";
    context.group = 7;
    return R"({"metadata": {"name": "pod", "labels": {"dkron.io/attempt-id": ")" +
           attempt_id(context) + R"("}}, "status": {"phase": "Failed", "reason": "Evicted"}})";
  }
  std::string error_of_run(const std::string& start_timeout = "1m") {
    const auto executor = kubernetes_descriptor(loop_).make();
    TestRun attempt(loop_, *executor, {{"image", "app"}, {"start_timeout", start_timeout}});
    return attempt.wait().error;
  }

  using Script = std::map<std::string, std::deque<std::pair<int, std::string>>>;
  std::shared_ptr<Script> script_ = std::make_shared<Script>();
  const Path kubeconfig_ = directory_.path() / "kubeconfig";
  net::Loop loop_;
};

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
