// OwnRuns: the runs of this node: taken from the leader, wherever it is, and brought back as
// results.
//
// Owns this node's NodeRuns. Orders come from the leader on this node or over a RunStream;
// the same order may come often, by different leaders, and starts one process. A result stays with
// the node until it is committed (or refused, since its job is gone); until then it is delivered
// again. A leader of the original gets it with the stream's last message instead. Main loop's
// thread.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/rpc/calls.h"
#include "core/state/changes.h"
#include "roles/node/node_runs.h"
#include "roles/node/run_streams.h"

namespace dkron::node {

class OwnRuns {
 public:
  // Pause before results that could not be delivered are delivered again; doubled up to the limit
  // until one is taken. A new leader that orders the run again has its result at once.
  static constexpr Duration kAgain = milliseconds(100);
  static constexpr Duration kAgainLimit = seconds(10);
  // Results on their way at a time. A disk that takes long for an entry of the log takes more of
  // them with it; calls to another node are not as cheap.
  static constexpr std::size_t kDeliveriesOfServer = node::NodeRuns::kShortResultsInMemory;
  static constexpr std::size_t kDeliveriesOfAgent = 64;

  struct Options {
    node::NodeRuns::Environment environment;
    std::uint64_t cluster_id = 0;  // 0: none yet; set_cluster_id() follows.
    // Brings a result to where it is committed, and answers when it is (NotFound: there is no such
    // job any more).
    std::function<void(rpc::RunResult, rpc::ServerService::OnResult)> deliver{};
    // A run ordered by the leader on this node has begun, and lasts longer; null on agents.
    std::function<void(std::uint64_t uid, const model::Execution&)> on_began{};
    std::function<void(std::uint64_t uid, const model::Execution&)> on_started{};
    std::function<void(bool)> on_journal_stall{};  // See NodeRuns::Callbacks::on_stall.
    bool has_traces = false;                       // Shell jobs learn their place (run_spans.h).
    // A run that this process has started is over; once for each.
    std::function<void(const model::Execution&)> on_over{};
    // Whether a server from this recovery epoch on is there; null: as if one were.
    std::function<bool(std::uint64_t epoch)> is_epoch_alive{};
    std::size_t deliveries_at_once = kDeliveriesOfAgent;
    // Wraps the callback of each delivery, for metrics; may be null.
    std::function<rpc::OnDone(const model::Execution&, rpc::OnDone)> observe_delivery{};
  };
  static Result<std::unique_ptr<OwnRuns>> open(Options options);

  // Results may be delivered from now on.
  void resume() { runs_->resume(); }
  void set_cluster_id(std::uint64_t id) { options_.cluster_id = id; }
  // Orders of others are answered with Unavailable from now on: the node is going down.
  void refuse_new() { is_stopping_ = true; }

  void order(const state::AttemptOpened& attempt, const model::RunSecrets& secrets = {},
             Instant start_by = {});
  void order(const rpc::RunRequest& request, std::shared_ptr<rpc::RunStream> stream);

  // See rpc::NodeService.
  bool stop(const node::RunKey& key, const std::string& why);
  Result<bool> stop(const rpc::StopOrder& order);
  void read_output(const node::RunKey& key, std::uint64_t offset, std::uint64_t newest_bytes,
                   rpc::NodeService::OnOutput done);

  const node::NodeRuns& runs() const { return *runs_; }

 private:
  explicit OwnRuns(Options options) : options_(std::move(options)) {}
  Result<void> check_name(const std::string& meant) const;
  Result<node::RunOrder> read_order(const rpc::RunRequest& request);
  node::NodeRuns::Known start(node::RunOrder order);
  void on_began(const node::RunKey& key, const model::Execution& execution);
  void on_started(const node::RunKey& key, Instant started_at);
  void on_finished(const node::RunKey& key, model::Execution execution);
  void deliver_next();
  void on_delivered(const node::RunKey& key, const Result<void>& answer);
  void deliver_again_later();

  Options options_;
  std::unique_ptr<node::NodeRuns> runs_;
  std::optional<RunStreams> streams_;
  struct Delivery {
    node::RunKey key;
    model::Execution execution;
  };
  std::deque<Delivery> to_deliver_;
  // Runs whose start was logged, and whose end was not yet.
  boost::unordered_flat_set<node::RunKey, RunKeyHash> told_;
  // Of the leader that orders runs. Those from before it are not obeyed while it is there.
  std::uint64_t recovery_epoch_ = 0;
  // Of runs that a leader ordered though they were over: its job's name.
  std::map<node::RunKey, std::string> untaken_ends_;
  // In to_deliver_, or being delivered.
  boost::unordered_flat_set<node::RunKey, RunKeyHash> on_the_way_;
  std::size_t delivering_ = 0;
  std::unique_ptr<Timer> again_timer_;
  Duration again_pause_ = kAgain;
  bool again_armed_ = false;
  bool is_stopping_ = false;
};

}  // namespace dkron::node
