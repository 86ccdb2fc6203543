#include "fleet.h"

#include <algorithm>

#include "coordination/rpc/client/client.h"
#include "report.h"

namespace dkron::sim {

namespace {

// The machine outlives the program, whose registry owns its executors.
class MachineExecutor final : public executor::Executor {
 public:
  explicit MachineExecutor(SimMachine& machine) : machine_(machine) {}
  std::unique_ptr<executor::Run> start(executor::RunContext context,
                                       executor::Events events) override {
    return machine_.start(std::move(context), std::move(events));
  }
  std::unique_ptr<executor::Run> adopt(executor::RunContext context, const executor::Handle& handle,
                                       executor::Events events) override {
    return machine_.adopt(std::move(context), handle, std::move(events));
  }

 private:
  SimMachine& machine_;
};

}  // namespace

// One life of an agent's process.
struct Fleet::Program {
  Program(SimTime& time, Random& random, const Faults& faults)
      : loop(time), workers(loop, random, faults) {}
  ~Program() { loop.kill(); }

  SimLoop loop;
  SimWorkers workers;
  executor::Registry executors;
  std::unique_ptr<node::OwnRuns> own;
};

Fleet::Fleet(SimTime& time, Random& random, const Clock& clock, const Faults& faults,
             const SimNetwork& network, std::size_t nodes, std::size_t limit,
             const std::vector<std::string>& servers)
    : paced(limit),
      time_(time),
      random_(random),
      clock_(clock),
      faults_(faults),
      network_(network) {
  for (std::size_t i = 0; i < nodes + servers.size(); ++i) {
    Node& node = *nodes_.emplace_back(std::make_unique<Node>());
    node.name = i < nodes ? "node" + std::to_string(i + 1) : servers[i - nodes];
    node.machine = std::make_shared<SimMachine>(time, random);
    node.machine->on_process = [this, &node](const RunKey& key, std::uint64_t fence) {
      ++started_;
      paced.remove(node.name, key);
      on_process(node.name, key, fence);
    };
    node.machine->on_values = [this](const ProcessValues& process) { on_values(process); };
  }
  start_all();
}

Fleet::~Fleet() = default;

std::vector<std::string> Fleet::names() const {
  std::vector<std::string> names;
  for (const auto& node : nodes_) names.push_back(node->name);
  return names;
}

std::size_t Fleet::index_of(const std::string& name) const {
  const auto node = std::ranges::find(nodes_, name, &Node::name);
  if (node == nodes_.end()) fail_simulation(name + " was called, which is no node");
  return static_cast<std::size_t>(node - nodes_.begin());
}

// ---- Calls

void Fleet::order(const std::string& name, rpc::RunRequest request,
                  std::shared_ptr<rpc::RunStream> stream) {
  Node& node = *nodes_[index_of(name)];
  const RunKey key{request.launch->uid, request.execution.group, request.execution.attempt};
  const bool is_for_this_disk = request.launch->journal == node.journal;
  const bool is_new =
      node.ordered_in.try_emplace(key, is_for_this_disk ? node.machine->boot() : 0).second;
  const bool is_scheduled = !request.launch->scheduled_at.is_zero();
  const node::NodeRuns& runs = node.program->own->runs();
  // The dispatch for a deleted job has no executor, so nothing can be reattached after a crash.
  if (request.job.executor.empty() && !runs.is_known(key)) node.ordered_in[key] = 0;
  const std::size_t before = runs.waiting();
  node.program->own->order(std::move(request), std::move(stream));
  if (is_new && is_scheduled && runs.waiting() > before) paced.add(name, key);
  most_waiting_ = std::max(most_waiting_, waiting());
}

Result<bool> Fleet::stop(const rpc::StopOrder& order) {
  Node& node = *nodes_[index_of(order.node_name)];
  paced.remove(node.name, order.run);
  return node.program->own->stop(order);
}

const node::NodeRuns& Fleet::runs(const std::string& node) const {
  return nodes_[index_of(node)]->program->own->runs();
}

// A server that dies does not answer, and no answer crosses a link that was cut meanwhile.
void Fleet::deliver(Node& node, rpc::RunResult result, rpc::ServerService::OnResult done) {
  const RunKey key{result.uid, result.execution.group, result.execution.attempt};
  paced.remove(node.name, key);
  node.machine->check_result(key, result.execution, node.ordered_in.at(key));
  SimLoop& loop = node.program->loop;
  const auto answer = [post = loop.poster(),
                       done = std::make_shared<decltype(done)>(std::move(done))](ErrorCode code) {
    post([done, code] {
      const auto first = std::exchange(*done, nullptr);
      if (first)
        first(code == ErrorCode::Ok ? Result<rpc::RunResultAnswer>() : fail(code, "not taken"));
    });
  };
  loop.post_after(rpc::Client::kCallLimit, [answer] { answer(ErrorCode::OutcomeUnknown); });
  time_.after(any_duration(random_, microseconds(50), milliseconds(5)),
              [this, &node, result, answer] {
                Headquarters* headquarters = find_headquarters(node.name);
                if (headquarters == nullptr) return answer(ErrorCode::Unavailable);
                headquarters->report(result.uid, result.execution,
                                     [this, &node, answer, server = headquarters->name(),
                                      is_lost = result.execution.lost](bool is_settled) {
                                       if (!network_.is_open(server, node.name)) return;
                                       if (is_settled && is_lost) ++lost_;
                                       answer(is_settled ? ErrorCode::Ok : ErrorCode::Unavailable);
                                     });
              });
}

// ---- Lives

void Fleet::crash(std::size_t i, Loss loss) {
  Node& node = *nodes_[i];
  ++crashes_;
  node.machine->kill_program();
  node.program.reset();
  paced.remove_all(node.name);
  if (loss != Loss::Program) node.machine->lose_power();
  if (loss == Loss::Disk) node.machine->lose_disk();
}

void Fleet::start(std::size_t i) {
  Node& node = *nodes_[i];
  node.program = std::make_unique<Program>(time_, random_, faults_);
  Program& program = *node.program;
  program.executors.add(
      {"shell", [&node] { return std::make_unique<MachineExecutor>(*node.machine); }});
  node::OwnRuns::Options options{.environment = {program.loop, program.workers, clock_, random_,
                                                 node.name, node.machine, program.executors}};
  options.deliver = std::bind_front(&Fleet::deliver, this, std::ref(node));
  auto own = node::OwnRuns::open(std::move(options));
  if (!own) fail_simulation(node.name + " does not start: " + own.error().message);
  program.own = std::move(*own);
  node.journal = program.own->runs().journal_id();
  program.own->resume();
}

void Fleet::start_all() {
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (!is_up(i)) start(i);
  }
}

std::size_t Fleet::waiting() const {
  std::size_t waiting = 0;
  for (const auto& node : nodes_) {
    if (node->program != nullptr) waiting += node->program->own->runs().waiting();
  }
  return waiting;
}

bool Fleet::is_idle() const {
  return std::ranges::all_of(nodes_, [](const auto& node) {
    return node->program->own->runs().unsettled() == 0 && node->machine->is_idle();
  });
}

}  // namespace dkron::sim
