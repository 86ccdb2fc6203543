#include "fleet.h"

#include <algorithm>

#include "report.h"

namespace dkron::sim {

Fleet::Fleet(SimTime& time, Random& random, const Clock& clock, const SimNetwork& network,
             std::size_t nodes, std::size_t limit)
    : time_(time), random_(random), clock_(clock), network_(network), nodes_(nodes), limit_(limit) {
  for (std::size_t i = 0; i < nodes; ++i) {
    nodes_[i].name = std::string("node") + static_cast<char>('1' + i);
    nodes_[i].pace = microseconds(200);
  }
  tick();
}

std::vector<std::string> Fleet::names() const {
  std::vector<std::string> names;
  for (const Node& node : nodes_) names.push_back(node.name);
  return names;
}

std::size_t Fleet::index_of(const std::string& name) const {
  const auto node = std::ranges::find(nodes_, name, &Node::name);
  if (node == nodes_.end()) fail_simulation(name + " was called, which is no node");
  return static_cast<std::size_t>(node - nodes_.begin());
}

void Fleet::order(const Order& order, Stream stream) {
  const std::size_t i = index_of(order.node);
  const auto [entry, is_new] = nodes_[i].runs.try_emplace(order.key);
  Run& run = entry->second;
  end_stream(run, fail(ErrorCode::OutcomeUnknown, "another leader follows it"));
  run.stream = std::move(stream);
  if (is_new) {
    run.order = order;
    nodes_[i].queue.push_back(order.key);
    ++waiting_;
    count_waiting(order);
    start_next(i);
  } else if (run.phase == Phase::Barred) {
    run.order = order;
    ++active_;
    finish(i, order.key, false, false);
  } else if (run.phase == Phase::Running) {
    run.stream->on_message(describe(nodes_[i], run));
  } else if (run.phase == Phase::Acknowledged) {
    end_stream(run, {});
  }
}

void Fleet::end_stream(Run& run, const Result<void>& end) {
  if (const auto stream = std::exchange(run.stream, std::nullopt)) stream->on_end(end);
}

void Fleet::leave_queue(const Order& order) {
  --waiting_;
  if (order.is_first_of_scheduled()) --scheduled_waiting_;
  ++active_;
}

void Fleet::count_waiting(const Order& order) {
  most_waiting_ = std::max(most_waiting_, waiting_);
  if (!order.is_first_of_scheduled()) return;
  if (++scheduled_waiting_ > limit_) {
    fail_simulation(std::to_string(scheduled_waiting_) + " scheduled runs wait for a process");
  }
}

void Fleet::start_next(std::size_t i) {
  Node& node = nodes_[i];
  if (!node.up || node.is_starting || node.queue_at == node.queue.size()) return;
  node.is_starting = true;
  time_.after(node.pace, [this, i, boot = node.boot] {
    Node& own = nodes_[i];
    if (own.boot != boot) return;
    own.is_starting = false;
    launch(i, own.runs.at(own.queue[own.queue_at++]));
    start_next(i);
  });
}

void Fleet::launch(std::size_t i, Run& run) {
  if (run.phase != Phase::Waiting) return;  // Stopped meanwhile.
  leave_queue(run.order);
  on_process(run.order);
  ++started_;
  run.phase = Phase::Running;
  run.started_at = clock_.wall();
  if (run.stream) run.stream->on_message(describe(nodes_[i], run));
  time_.after(any_run_time(), [this, i, boot = nodes_[i].boot, key = run.order.key] {
    const bool is_running = nodes_[i].runs.at(key).phase == Phase::Running;
    if (nodes_[i].boot == boot && is_running) finish(i, key, happens(random_, 850), false);
  });
}

Duration Fleet::any_run_time() {
  const std::uint64_t kind = random_.below(100);
  if (kind < 70) return any_duration(random_, milliseconds(2), milliseconds(300));
  if (kind < 97) return any_duration(random_, milliseconds(300), seconds(6));
  return any_duration(random_, seconds(6), seconds(90));
}

void Fleet::finish(std::size_t i, const RunKey& key, bool success, bool lost) {
  Run& run = nodes_[i].runs.at(key);
  run.phase = Phase::Finished;
  run.finished_at = clock_.wall();
  run.success = success;
  run.lost = lost;
  if (lost) ++lost_;
  nodes_[i].open.push_back(key);
  if (!nodes_[i].up) return;
  if (Headquarters* headquarters = find_headquarters(nodes_[i].name)) {
    deliver(i, run, *headquarters);
  }
}

bool Fleet::stop(const std::string& node, const RunKey& key) {
  const std::size_t i = index_of(node);
  const auto [entry, is_new] = nodes_[i].runs.try_emplace(key);
  Run& run = entry->second;
  if (is_new) run.phase = Phase::Barred;
  const bool waits = run.phase == Phase::Waiting;
  if (waits) leave_queue(run.order);
  if (waits || run.phase == Phase::Running) finish(i, key, false, false);
  return is_new || waits;
}

void Fleet::crash(std::size_t i) {
  Node& node = nodes_[i];
  node.up = false;
  ++node.boot;
  node.is_starting = false;
  for (auto& [key, run] : node.runs) {
    if (run.phase == Phase::Running) finish(i, key, false, true);
    run.delivering_to = 0;
    end_stream(run, fail(ErrorCode::OutcomeUnknown, "connection reset"));
  }
}

void Fleet::start(std::size_t i) {
  nodes_[i].up = true;
  start_next(i);
  deliver(i);
}

void Fleet::start_all() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!nodes_[i].up) start(i);
  }
}

void Fleet::tick() {
  time_.after(kAgain, [this] {
    deliver();
    tick();
  });
}

void Fleet::deliver() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) deliver(i);
}

void Fleet::deliver(std::size_t i) {
  Node& node = nodes_[i];
  Headquarters* headquarters = node.up ? find_headquarters(node.name) : nullptr;
  if (headquarters == nullptr) return;
  const auto done = [&](const RunKey& key) {
    return node.runs.at(key).phase == Phase::Acknowledged;
  };
  node.open.erase(std::remove_if(node.open.begin(), node.open.end(), done), node.open.end());
  for (const RunKey& key : node.open) deliver(i, node.runs.at(key), *headquarters);
}

void Fleet::deliver(std::size_t i, Run& run, Headquarters& headquarters) {
  if (run.delivering_to == headquarters.life()) return;
  run.delivering_to = headquarters.life();
  headquarters.report(run.order.key.uid, describe(nodes_[i], run),
                      [this, i, key = run.order.key, life = headquarters.life(),
                       server = headquarters.name()](bool is_settled) {
                        Run& own = nodes_[i].runs.at(key);
                        if (own.delivering_to == life) own.delivering_to = 0;
                        if (!network_.is_open(server, nodes_[i].name)) return;
                        if (!is_settled || own.phase == Phase::Acknowledged) return;
                        own.phase = Phase::Acknowledged;
                        --active_;
                        end_stream(own, {});
                      });
}

model::Execution Fleet::describe(const Node& node, const Run& run) {
  model::Execution e;
  e.job_name = run.order.job_name;
  e.node_name = node.name;
  e.group = run.order.key.group;
  e.attempt = run.order.key.attempt;
  e.scheduled_at = run.order.scheduled_at;
  e.started_at = run.started_at;
  e.finished_at = run.finished_at;
  e.success = run.success;
  e.lost = run.lost;
  return e;
}

}  // namespace dkron::sim
