#include "world/rest_api.h"

#include <future>
#include <utility>

#include "roles/api/api.h"

namespace dkron::sim::world {

// The leader of a cluster that has nothing to say about its members.
class RestApi::Backend final : state::Control,
                               api::ClusterBackend,
                               api::JobBackend,
                               api::RunBackend,
                               api::StatusBackend {
 public:
  explicit Backend(SimServer& server)
      : server_(server),
        authenticator_(server.clock(), {}),
        audit_(loop_, server.clock(), {.is_enabled = false}),
        api_({.loop = loop_,
              .workers = workers_,
              .clock = server.clock(),
              .control = *this,
              .index = server.index(),
              .store = server.store(),
              .executors = executors_,
              .cluster = *this,
              .jobs = *this,
              .runs = *this,
              .status = *this,
              .node_name = server.name(),
              .ui_enabled = false},
             {authenticator_, audit_}) {}

  void begin(net::Request request) {
    inbox_ = std::make_shared<Inbox>();
    api_.handle(std::move(request), net::Responder(inbox_));
    has_work_ = true;
  }

  std::optional<net::Response> poll() {
    // No handler goes from the loop to a worker and back as often without a write in between.
    constexpr int kTurns = 5;
    if (!std::exchange(has_work_, false)) return inbox_->response;
    for (int turn = 0; turn < kTurns; ++turn) {
      wait_for_worker();
      if (inbox_->response) break;
      loop_.post([this] { loop_.stop(); });
      loop_.run();
    }
    wait_for_worker();
    return inbox_->response;
  }

 private:
  struct Inbox final : net::Responder::Sink {
    void send(net::Response sent) override { response = std::move(sent); }
    std::optional<net::Response> response;
  };

  void wait_for_worker() {
    const auto idle = std::make_shared<std::promise<void>>();
    const std::future<void> reached = idle->get_future();
    const bool is_posted = workers_.try_post([idle] { idle->set_value(); });
    DK_ASSERT(is_posted);
    reached.wait();
  }

  void handle(state::Request request, state::OnResponse done) override {
    server_.control().handle(std::move(request), [this, done](const auto& response) {
      loop_.post([done, response] { done(Result(response)); });
      has_work_ = true;
    });
  }
  bool is_leader() const override { return true; }
  std::string leader_name() const override { return server_.name(); }

  Result<void> validate(const model::Job& job) const override {
    return server_.control().validate(job);
  }
  model::JobReview review(const model::SharedJob& job) const override {
    return server_.control().review(job);
  }
  void peers(OnPeers done) override {
    done({.servers =
              {{server_.name(), server_.name(), server_.name(), true, true, "", "alive", {}, {}}},
          .index = 0,
          .answered_by = server_.name(),
          .why_no_leader = "",
          .recoveries = {}});
  }
  cluster::ClusterFacts cluster_facts(const model::RaftConfiguration& all) const override {
    return {all};
  }
  void catch_up(state::OnDone done) override { done({}); }
  api::Health health() const override { return {}; }

  // The users of the world depend on none of the rest.
  std::vector<api::Member> members() override { return {}; }
  api::GossipStatus gossip_status() override { return {}; }
  void manage_keys(gossip::KeyAction, const std::string&, OnKeyReport) override {}
  model::ClusterVersions versions() const override { return {}; }
  void leave(bool, OnDone) override {}
  void remove_peer(const std::string&, bool, OnDone) override {}
  void remove_failed_node(const std::string&, bool, OnDone) override {}
  void transfer_leadership(const std::string&, OnDone) override {}
  std::vector<std::string> warnings(const model::Job&, const model::JobReview&) const override {
    return {};
  }
  std::optional<std::string> find_run_obstacle(const model::Job&,
                                               const model::JobReview&) const override {
    return {};
  }
  bool is_paused() const override { return false; }
  void busy(std::function<void(api::Busy)> done) override { done({}); }
  void read_output(const std::string&, const RunKey&, std::uint64_t, std::uint64_t,
                   OnOutput) override {}
  void cancel_jobless(const std::string&, const std::string&,
                      std::function<void(Result<std::uint32_t>)> done) override {
    done(0);
  }
  archive::Meta describe_state() const override { return {}; }
  std::function<std::string()> variables() const override { return {}; }
  Result<Settings> settings() const override { return {}; }

  SimServer& server_;
  net::Loop loop_;
  net::WorkerPool workers_{1};
  executor::Registry executors_;
  auth::Authenticator authenticator_;
  auth::AuditLog audit_;
  api::Api api_;
  std::shared_ptr<Inbox> inbox_;
  bool has_work_ = false;
};

RestApi::RestApi(SimServer& server) : backend_(std::make_unique<Backend>(server)) {}
RestApi::~RestApi() = default;

void RestApi::begin(net::Request request) {
  backend_->begin(std::move(request));
}

std::optional<net::Response> RestApi::poll() {
  return backend_->poll();
}

}  // namespace dkron::sim::world
